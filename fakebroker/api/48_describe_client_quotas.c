/* DescribeClientQuotas (48). */
#include "fakebroker/api/admin.h"
#include "fakebroker/cluster/quotas.h"

enum { MATCH_EXACT, MATCH_DEFAULT, MATCH_ANY };

typedef struct kw_DescribeClientQuotasRequest_ComponentData component;

struct filter {
	const component *by_type[FB_QUOTA_NTYPES];
	bool strict;
};

static int16_t add_component(struct fb_request *req, struct filter *filter, const component *wanted,
			     struct kw_str *message)
{
	int type = fb_quota_type(wanted->entityType);

	if (wanted->entityType.n == 0)
		return fb_admin_reject(req, message, KW_ERR_INVALID_REQUEST, "Invalid empty entity type.");
	if (type < 0)
		return fb_admin_reject(req, message, KW_ERR_UNSUPPORTED_VERSION, "Unsupported entity type %.*s",
				       FB_STR(wanted->entityType));
	if (filter->by_type[type])
		return fb_admin_reject(req, message, KW_ERR_INVALID_REQUEST,
				       "Entity type %s cannot appear more than once in the filter.",
				       fb_quota_types[type]);
	if (wanted->matchType < MATCH_EXACT || wanted->matchType > MATCH_ANY)
		return fb_admin_reject(req, message, KW_ERR_INVALID_REQUEST, "Unknown match type %d",
				       wanted->matchType);
	if (wanted->matchType == MATCH_EXACT && wanted->match.n < 0)
		return fb_admin_reject(req, message, KW_ERR_INVALID_REQUEST,
				       "Request specified MATCH_TYPE_EXACT, but set match string to null.");
	if (wanted->matchType != MATCH_EXACT && wanted->match.n >= 0)
		return fb_admin_reject(req, message, KW_ERR_INVALID_REQUEST,
				       "Request specified MATCH_TYPE_%s, but also specified a match string.",
				       wanted->matchType == MATCH_DEFAULT ? "DEFAULT" : "SPECIFIED");
	filter->by_type[type] = wanted;
	if (filter->by_type[FB_QUOTA_IP] && (filter->by_type[FB_QUOTA_USER] || filter->by_type[FB_QUOTA_CLIENT_ID]))
		return fb_admin_reject(req, message, KW_ERR_INVALID_REQUEST,
				       "Invalid entity filter component combination. IP filter component should "
				       "not be used with user or clientId filter component.");
	return 0;
}

static bool matches(const struct filter *filter, const struct fb_quota_entity *entity)
{
	for (int i = 0; i < FB_QUOTA_NTYPES; i++) {
		const component *wanted = filter->by_type[i];

		if (!wanted && filter->strict && entity->has[i])
			return false;
		if (wanted && (!entity->has[i] ||
			       (wanted->matchType != MATCH_ANY && !kw_str_eq(wanted->match, entity->names[i]))))
			return false;
	}
	return true;
}

static void describe(const struct fb_quota *quota, struct kw_arena *arena,
		     struct kw_DescribeClientQuotasResponse_EntryData *out)
{
	out->entity.v = kw_alloc(arena, FB_QUOTA_NTYPES * sizeof *out->entity.v);
	out->values.v = kw_alloc(arena, FB_QUOTA_NKEYS * sizeof *out->values.v);
	if (arena->failed)
		return;
	for (int i = 0; i < FB_QUOTA_NTYPES; i++)
		if (quota->entity.has[i])
			out->entity.v[out->entity.n++] = (struct kw_DescribeClientQuotasResponse_EntityData){
				.entityType = kw_str(fb_quota_types[i]),
				.entityName = kw_str_dup(arena, quota->entity.names[i])};
	for (int i = 0; i < FB_QUOTA_NKEYS; i++)
		if (quota->values[i] != 0)
			out->values.v[out->values.n++] = (struct kw_DescribeClientQuotasResponse_ValueData){
				.key = kw_str(fb_quota_keys[i].name), .value = quota->values[i]};
}

enum fb_outcome fb_describe_client_quotas(struct fb_request *req)
{
	const struct kw_DescribeClientQuotasRequest *body = req->body;
	struct kw_DescribeClientQuotasResponse *response = req->response;
	struct filter filter = {.strict = body->strict};
	size_t n = 0;

	for (int32_t i = 0; i < body->components.n && !response->errorCode; i++)
		response->errorCode = add_component(req, &filter, &body->components.v[i], &response->errorMessage);
	if (response->errorCode) {
		response->entries.n = -1;
		return FB_REPLY;
	}
	pthread_rwlock_rdlock(&req->cluster->lock);
	for (const struct fb_quota *quota = req->cluster->quotas; quota; quota = quota->next)
		n++;
	response->entries.v = kw_alloc(&req->arena, n * sizeof *response->entries.v);
	for (const struct fb_quota *quota = req->cluster->quotas; quota && response->entries.v; quota = quota->next)
		if (matches(&filter, &quota->entity))
			describe(quota, &req->arena, &response->entries.v[response->entries.n++]);
	return fb_admin_end(req);
}
