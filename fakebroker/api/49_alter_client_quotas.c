/* AlterClientQuotas (49). */
#include <arpa/inet.h>
#include <math.h>

#include "fakebroker/api/admin.h"
#include "fakebroker/cluster/metadata_records.h"
#include "fakebroker/cluster/quotas.h"
#include "lib/config/twins.h"
#include "fakebroker/cluster/log_line.h"

typedef struct kw_AlterClientQuotasRequest_EntryData alteration;
typedef struct kw_AlterClientQuotasRequest_OpData operation;

#define INVALID(req, message, ...) fb_admin_reject(req, message, KW_ERR_INVALID_REQUEST, __VA_ARGS__)
#define DUPLICATE "Ignoring duplicate entity ClientQuotaEntity(entries={%.*s})"

/* "user=a, client-id=b". Longer entities than there are types are invalid anyway. */
static struct kw_str entity_text(const alteration *entry, struct kw_arena *arena)
{
	const char *text = "";

	for (int32_t i = 0; text && i < entry->entity.n && i < FB_QUOTA_NTYPES; i++)
		text = kw_sprintf(arena, "%s%s%.*s=%.*s", text, i ? ", " : "", FB_STR(entry->entity.v[i].entityType),
				  FB_STR(entry->entity.v[i].entityName));
	return kw_str(text ? text : "");
}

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
			"Invalid quota entity combination, IP entity shouldnot be combined with User or ClientId");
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

static void warn_once(void)
{
	static atomic_flag warned = ATOMIC_FLAG_INIT;

	if (!atomic_flag_test_and_set(&warned))
		fb_log_line(KASSAY_WARN,
			    "fakebroker stores quotas but does not enforce them; to slow a client down, add a fault "
			    "rule with the actions \"throttle\" and \"delay\" (docs/cookbook.md, recipe 11)");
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
			return INVALID(req, message, DUPLICATE, FB_STR(entity_text(entry, &req->arena)));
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
		if (!ops[key]->remove)
			warn_once();
	}
	return error;
}

static void echo_entity(struct fb_request *req, const alteration *entry,
			struct kw_AlterClientQuotasResponse_EntryData *out)
{
	if (!FB_RESPONSE_ARRAY(req, out->entity, kw_AlterClientQuotasResponse_EntityData_struct, entry->entity.n))
		return;
	for (int32_t i = 0; i < entry->entity.n; i++) {
		out->entity.v[i].entityType = entry->entity.v[i].entityType;
		out->entity.v[i].entityName = entry->entity.v[i].entityName;
	}
}

enum fb_outcome fb_alter_client_quotas(struct fb_request *req)
{
	const struct kw_AlterClientQuotasRequest *body = req->body;
	struct kw_AlterClientQuotasResponse *response = req->response;
	size_t n = (size_t)body->entries.n;
	struct fb_named *names = kw_alloc(&req->arena, n * sizeof *names);
	const struct fb_twins *duplicates;

	for (size_t i = 0; names && i < n; i++)
		names[i].name = entity_text(&body->entries.v[i], &req->arena);
	duplicates = names ? fb_find_twins(names, n, &req->arena) : NULL;
	response->entries.v = kw_alloc(&req->arena, n * sizeof *response->entries.v);
	if (!duplicates || req->arena.failed)
		return FB_CLOSE;
	pthread_rwlock_wrlock(&req->cluster->lock);
	for (size_t i = 0; i < n; i++) {
		struct kw_AlterClientQuotasResponse_EntryData *out = &response->entries.v[response->entries.n];

		if (duplicates[i].first != i)
			continue;
		response->entries.n++;
		echo_entity(req, &body->entries.v[i], out);
		out->errorMessage = KW_NULL_STR;
		if (duplicates[i].last != i)
			out->errorCode = INVALID(req, &out->errorMessage, DUPLICATE, FB_STR(names[i].name));
		else
			out->errorCode = alter(req, &body->entries.v[i], &out->errorMessage);
	}
	fb_wrote(req->cluster);
	return fb_admin_end(req);
}
