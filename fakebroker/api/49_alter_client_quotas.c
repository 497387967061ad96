/* AlterClientQuotas (49). */
#include <arpa/inet.h>
#include <math.h>

#include "fakebroker/api/admin.h"
#include "fakebroker/cluster/metadata_records.h"
#include "fakebroker/cluster/quotas.h"

typedef struct kw_AlterClientQuotasRequest_EntryData alteration;
typedef struct kw_AlterClientQuotasRequest_OpData operation;

#define INVALID(req, message, ...) fb_admin_reject(req, message, KW_ERR_INVALID_REQUEST, __VA_ARGS__)

/* Kafka also resolves host names, which would block the event loop. */
static bool is_address(struct kw_str name, struct kw_arena *arena)
{
	const char *text = kw_str_dup(arena, name).s;
	struct in6_addr address;

	return text && (inet_pton(AF_INET, text, &address) == 1 || inet_pton(AF_INET6, text, &address) == 1 ||
			strcmp(text, "localhost") == 0);
}

static int16_t read_entity(struct fb_request *req, const alteration *entry, struct fb_quota_entity *entity,
			   struct kw_str *message)
{
	if (entry->entity.n == 0)
		return INVALID(req, message, "Invalid empty client quota entity");
	for (int32_t i = 0; i < entry->entity.n; i++) {
		struct kw_str name = entry->entity.v[i].entityName;
		int type = fb_quota_type(entry->entity.v[i].entityType);

		if (type < 0)
			return INVALID(req, message, "Unhandled client quota entity type: %.*s",
				       FB_STR(entry->entity.v[i].entityType));
		if (name.n == 0)
			return INVALID(req, message, "Empty %s not supported", fb_quota_types[type]);
		if (type == FB_QUOTA_IP && name.n > 0 && !is_address(name, &req->arena))
			return INVALID(req, message, "%.*s is not a valid IP or resolvable host.", FB_STR(name));
		entity->has[type] = true;
		entity->names[type] = name;
	}
	if (entity->has[FB_QUOTA_IP] && (entity->has[FB_QUOTA_USER] || entity->has[FB_QUOTA_CLIENT_ID]))
		return INVALID(
			req, message,
			"Invalid quota entity combination, IP entity should not be combined with User or ClientId");
	return 0;
}

static int16_t check_value(struct fb_request *req, const operation *op, bool for_ip, struct kw_str *message)
{
	const double tolerance = 1e-6;
	int index = fb_quota_key(op->key);
	const struct fb_quota_key *key = index < 0 ? NULL : &fb_quota_keys[index];

	if (!key || key->for_ip != for_ip)
		return INVALID(req, message, "Invalid configuration key %.*s", FB_STR(op->key));
	if (!(op->value > 0))
		return INVALID(req, message, "Quota %s must be greater than 0", key->name);
	if (key->integer && op->value > (for_ip ? INT32_MAX : (double)INT64_MAX))
		return INVALID(req, message, "Proposed value for %s is too large for %s.", key->name,
			       for_ip ? "an INT" : "a LONG");
	if (key->integer && op->value - floor(op->value) > tolerance)
		return INVALID(req, message, "%s cannot be a fractional value.", key->name);
	return 0;
}

static int16_t alter(struct fb_request *req, const alteration *entry, struct kw_str *message)
{
	const struct kw_AlterClientQuotasRequest *body = req->body;
	const operation *ops[FB_QUOTA_NKEYS] = {0};
	struct fb_quota_entity entity = {0};
	int16_t error = read_entity(req, entry, &entity, message);

	for (int32_t i = 0; !error && i < entry->ops.n; i++) {
		const operation *op = &entry->ops.v[i];
		int key = fb_quota_key(op->key);

		if (key >= 0 && ops[key])
			return INVALID(req, message, "Duplicate quota key %.*s", FB_STR(op->key));
		if (key >= 0)
			ops[key] = op;
		if (!op->remove)
			error = check_value(req, op, entity.has[FB_QUOTA_IP], message);
	}
	for (int key = 0; !error && !body->validateOnly && key < FB_QUOTA_NKEYS; key++) {
		double value = ops[key] && !ops[key]->remove ? ops[key]->value : 0;

		if (!ops[key])
			continue;
		if (!fb_quota_set(&req->cluster->quotas, &entity, key, value))
			return fb_admin_reject(req, message, KW_ERR_POLICY_VIOLATION,
					       "At most %d quota entities can be stored.", FB_MAX_QUOTAS);
		fb_write_quota(req->cluster, &entity, key, value);
	}
	return error;
}

enum fb_outcome fb_alter_client_quotas(struct fb_request *req)
{
	const struct kw_AlterClientQuotasRequest *body = req->body;
	struct kw_AlterClientQuotasResponse *response = req->response;

	if (!FB_RESPONSE_ARRAY(req, response->entries, kw_AlterClientQuotasResponse_EntryData_struct, body->entries.n))
		return FB_CLOSE;
	pthread_rwlock_wrlock(&req->cluster->lock);
	for (int32_t i = 0; i < body->entries.n; i++) {
		struct kw_AlterClientQuotasResponse_EntryData *out = &response->entries.v[i];
		const alteration *entry = &body->entries.v[i];

		if (!FB_RESPONSE_ARRAY(req, out->entity, kw_AlterClientQuotasResponse_EntityData_struct,
				       entry->entity.n))
			break;
		for (int32_t k = 0; k < entry->entity.n; k++) {
			out->entity.v[k].entityType = entry->entity.v[k].entityType;
			out->entity.v[k].entityName = entry->entity.v[k].entityName;
		}
		out->errorMessage = KW_NULL_STR;
		out->errorCode = alter(req, entry, &out->errorMessage);
	}
	fb_wrote(req->cluster);
	return fb_admin_end(req);
}
