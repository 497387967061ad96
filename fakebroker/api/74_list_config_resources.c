/* ListConfigResources (74). Version 0 lists client metrics subscriptions only. */
#include "fakebroker/api/admin.h"

static bool is_wanted(const struct fb_request *req, enum fb_scope type)
{
	const struct kw_ListConfigResourcesRequest *body = req->body;

	if (req->version == 0)
		return type == FB_CLIENT_METRICS;
	return body->resourceTypes.n == 0 || memchr(body->resourceTypes.v, (int)type, (size_t)body->resourceTypes.n);
}

/* Skips a repetition of the last resource. */
static void add(struct fb_request *req, enum fb_scope type, struct kw_str name)
{
	struct kw_ListConfigResourcesResponse *response = req->response;
	struct kw_ListConfigResourcesResponse_ConfigResource *out =
		&response->configResources.v[response->configResources.n];

	if (response->configResources.n > 0 && out[-1].resourceType == (int8_t)type &&
	    kw_str_eq(out[-1].resourceName, name))
		return;
	if (!is_wanted(req, type))
		return;
	out->resourceType = (int8_t)type;
	out->resourceName = kw_str_dup(&req->arena, name);
	response->configResources.n++;
}

static bool count_value(void *count, const struct fb_change *value)
{
	(void)value;
	++*(size_t *)count;
	return true;
}

/* Groups and subscriptions are resources only while they have configs. */
static bool add_configured(void *req, const struct fb_change *value)
{
	if (value->resourceType == FB_GROUP || value->resourceType == FB_CLIENT_METRICS)
		add(req, (enum fb_scope)value->resourceType, value->resourceName);
	return true;
}

static void add_all(struct fb_request *req)
{
	const struct fb_cluster *cluster = req->cluster;

	fb_configs_each(cluster->configs, add_configured, req);
	for (size_t i = 0; i < cluster->nbrokers; i++) {
		struct kw_str id = kw_str(kw_sprintf(&req->arena, "%d", cluster->brokers[i]->view.id));

		add(req, FB_BROKER_LOGGER, id);
		add(req, FB_BROKER, id);
	}
	for (size_t i = 0; i < cluster->ntopics; i++)
		add(req, FB_TOPIC, kw_str(cluster->topics[i]->name));
}

enum fb_outcome fb_list_config_resources(struct fb_request *req)
{
	const struct kw_ListConfigResourcesRequest *body = req->body;
	struct kw_ListConfigResourcesResponse *response = req->response;
	struct fb_config_facts facts;
	size_t most;

	pthread_rwlock_rdlock(&req->cluster->lock);
	facts = fb_cluster_facts(req->cluster, req->node);
	for (int32_t i = 0; i < body->resourceTypes.n; i++)
		if (!fb_describe_knows(&facts, body->resourceTypes.v[i]))
			response->errorCode = KW_ERR_UNSUPPORTED_VERSION;
	most = req->cluster->ntopics + 2 * req->cluster->nbrokers;
	fb_configs_each(req->cluster->configs, count_value, &most);
	response->configResources.v = kw_alloc(&req->arena, most * sizeof *response->configResources.v);
	if (!response->errorCode && response->configResources.v)
		add_all(req);
	return fb_admin_end(req);
}
