#include "fakebroker/access/check.h"

#include "fakebroker/access/access.h"
#include "fakebroker/access/mutant_access.h"
#include "fakebroker/auth/mutant_acls.h"
#include "fakebroker/base/mutants.h"
#include "fakebroker/cluster/log_line.h"
#include "lib/config/parse.h"

#define BIT(operation) (1 << KW_ACL_##operation)

enum {
	CONFIG_OPERATIONS = BIT(DESCRIBE_CONFIGS) | BIT(ALTER_CONFIGS),
	GROUP_OPERATIONS = BIT(READ) | BIT(DELETE) | BIT(DESCRIBE) | CONFIG_OPERATIONS,
	TOPIC_OPERATIONS = GROUP_OPERATIONS | BIT(WRITE) | BIT(CREATE) | BIT(ALTER),
	CLUSTER_OPERATIONS = BIT(CREATE) | BIT(ALTER) | BIT(DESCRIBE) | BIT(CLUSTER_ACTION) | BIT(IDEMPOTENT_WRITE) |
			     CONFIG_OPERATIONS,
};

bool fb_client_may(const struct fb_request *req, enum kw_acl_operation operation, enum kw_acl_resource resource,
		   struct kw_str name)
{
	if (!req->access)
		return true;
	if (resource == KW_ACL_CLUSTER)
		name = kw_str(KW_ACL_CLUSTER_NAME);
	if (fb_mutated())
		return fb_mutant_client_may(req, operation, resource, name);
	return fb_authorize(req->cluster->authorizer, &req->access->client, operation, resource, name);
}

static struct kw_str name_of(const struct fb_request *req, enum kw_acl_resource resource,
			     const struct fb_target *target)
{
	const struct fb_topic *topic;

	if (resource == KW_ACL_CLUSTER)
		return kw_str(KW_ACL_CLUSTER_NAME);
	if (target->config_type)
		return target->config_name;
	if (resource != KW_ACL_TOPIC)
		return resource == KW_ACL_GROUP ? target->group : target->transactional_id;
	if (target->roles & FB_ROLE_TOPIC)
		return target->topic;
	topic = fb_topic_find_id(req->cluster, target->topic_id);
	return topic ? kw_str(topic->name) : KW_NULL_STR;
}

bool fb_need_met(const struct fb_request *req, const struct fb_need *need, const struct fb_target *target)
{
	struct kw_str name = name_of(req, need->resource, target);

	if (need->kind == FB_NEED_SOME)
		return (fb_mutated() ? fb_mutant_authorize_some : fb_authorize_some)(
			req->cluster->authorizer, &req->access->client, need->operation, need->resource);
	return name.n < 0 || (need->only && !need->only(target)) ||
	       fb_client_may(req, need->operation, need->resource, name);
}

bool fb_need_denies(const struct fb_request *req, const struct fb_need *need, const struct fb_target *target)
{
	const struct fb_client *client = &req->access->client;
	struct kw_str name;

	if (fb_need_met(req, need, target))
		return false;
	name = need->kind == FB_NEED_SOME ? kw_str("(any)") : name_of(req, need->resource, target);
	fb_log_repeated(KASSAY_INFO, "%s: %.*s from %s is denied %s on %s %.*s", kw_api_name(req->api->key),
			FB_STR(client->principal), client->host, kw_acl_operations[need->operation],
			kw_acl_resources[need->resource], FB_STR(name));
	return true;
}

static const struct fb_need *find_need(const struct fb_request *req, enum fb_need_kind kind)
{
	for (size_t i = 0; req->access && i < req->access->nneeds; i++)
		if (req->access->needs[i]->kind == kind)
			return req->access->needs[i];
	return NULL;
}

bool fb_topic_denied(const struct fb_request *req, struct kw_str topic)
{
	const struct fb_need *need = find_need(req, FB_NEED_RESOLVED);

	return need && fb_need_denies(req, need, &(struct fb_target){FB_ROLE_TOPIC, .topic = topic});
}

bool fb_topic_hidden(const struct fb_request *req, struct kw_str topic)
{
	const struct fb_need *need = find_need(req, FB_NEED_RESOLVED);

	return need && !fb_need_met(req, need, &(struct fb_target){FB_ROLE_TOPIC, .topic = topic});
}

bool fb_creation_denied(const struct fb_request *req, struct kw_str topic)
{
	const struct fb_need *need = find_need(req, FB_NEED_AUTO_CREATED);

	return need && fb_need_denies(req, need, &(struct fb_target){FB_ROLE_TOPIC, .topic = topic});
}

static int32_t allowed_among(const struct fb_request *req, int32_t operations, enum kw_acl_resource resource,
			     struct kw_str name)
{
	for (enum kw_acl_operation operation = KW_ACL_READ; kw_acl_operations[operation]; operation++)
		if ((operations & 1 << operation) && !fb_client_may(req, operation, resource, name))
			operations &= ~(1 << operation);
	return operations;
}

int32_t fb_authorized_operations(const struct fb_request *req, enum kw_acl_resource resource, struct kw_str name)
{
	int32_t operations = resource == KW_ACL_TOPIC ? TOPIC_OPERATIONS : GROUP_OPERATIONS;

	if (resource == KW_ACL_GROUP && fb_release_before(req->cluster->release, "4.1"))
		operations &= ~CONFIG_OPERATIONS;
	return allowed_among(req, operations, resource, name);
}

int32_t fb_cluster_operations(const struct fb_request *req)
{
	int32_t operations = allowed_among(req, CLUSTER_OPERATIONS, KW_ACL_CLUSTER, KW_NULL_STR);

	return operations & BIT(DESCRIBE) ? operations : 0;
}
