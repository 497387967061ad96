#include "fakebroker/proxy/rewrite.h"

#include "fakebroker/proxy/brokers.h"
#include "fakebroker/proxy/topics.h"
#include "fakebroker/request/respond.h"
#include "lib/wire/errors.h"
#include "lib/wire/fields.h"

/* The lists of broker addresses. Other addresses in responses belong to controllers or to Streams applications. */
static const struct endpoints {
	const char *list, *id;
} endpoints[FB_API_KEYS] = {
	[KW_API_Produce] = {"nodeEndpoints", "nodeId"},
	[KW_API_Fetch] = {"nodeEndpoints", "nodeId"},
	[KW_API_Metadata] = {"brokers", "nodeId"},
	[KW_API_FindCoordinator] = {"coordinators", "nodeId"},
	[KW_API_DescribeCluster] = {"brokers", "brokerId"},
	[KW_API_ShareFetch] = {"nodeEndpoints", "nodeId"},
	[KW_API_ShareAcknowledge] = {"nodeEndpoints", "nodeId"},
};

bool fb_rewrite_required(int api_key)
{
	return api_key == KW_API_ApiVersions || (api_key >= 0 && api_key < FB_API_KEYS && endpoints[api_key].list);
}

void *fb_response_decode(int api_key, int version, const struct fb_frame *frame, struct kw_arena *arena,
			 struct kt_err *err)
{
	void *header, *body;
	size_t at;

	if (kw_decode(&kw_msg_ResponseHeader, kw_response_header_version(api_key, version), frame->p, frame->n, arena,
		      &header, &at, err) ||
	    kw_decode_tolerant(kw_response(api_key), version, frame->p + at, frame->n - at, arena, &body, NULL, err))
		return NULL;
	return body;
}

/* ---- addresses ---- */

static bool rewrite_address(struct fb_request *req, const struct kw_struct *st, void *entry, struct kt_err *err)
{
	const int32_t *id = kw_field_at(kw_field_find(st, endpoints[req->api->key].id), entry);
	struct kw_str *host = kw_field_at(kw_field_find(st, "host"), entry);
	int32_t *port = kw_field_at(kw_field_find(st, "port"), entry);
	const struct fb_node *node = fb_brokers_learn(req->cluster->proxy, *id, *host, *port, err);

	if (node) {
		pthread_rwlock_rdlock(&req->cluster->lock);
		fb_request_node_address(req, node, host, port);
		pthread_rwlock_unlock(&req->cluster->lock);
	}
	return node != NULL;
}

static int rewrite_addresses(struct fb_request *req, struct kt_err *err)
{
	const struct kw_struct *root = kw_response(req->api->key)->root;
	const struct kw_field *list = kw_field_find(root, endpoints[req->api->key].list);
	const struct kw_arr *entries = kw_field_at(list, req->response);
	bool changed = req->api->key == KW_API_FindCoordinator && rewrite_address(req, root, req->response, err);

	for (int32_t i = 0; i < entries->n && !err->code; i++)
		changed |= rewrite_address(req, list->sub, kw_element_at(list, entries, i), err);
	return err->code ? err->code : changed;
}

/* An upstream fakebroker advertises its control API, by which conformance would take the cluster for disposable. */
static bool hide_control_url(struct kw_DescribeConfigsResponse *response)
{
	bool changed = false;

	for (int32_t r = 0; r < response->results.n; r++) {
		struct kw_DescribeConfigsResponse_DescribeConfigsResult *result = &response->results.v[r];
		int32_t n = 0;

		for (int32_t i = 0; i < result->configs.n; i++)
			if (!kw_str_is(result->configs.v[i].name, "kit.control.url"))
				result->configs.v[n++] = result->configs.v[i];
		changed |= n < result->configs.n;
		result->configs.n = n;
	}
	return changed;
}

/* ---- versions ---- */

static bool cap_versions(struct kw_ApiVersionsResponse *response)
{
	bool changed = false;
	int32_t n = 0;

	for (int32_t i = 0; i < response->apiKeys.n; i++) {
		struct kw_ApiVersionsResponse_ApiVersion api = response->apiKeys.v[i];

		if (fb_rewrite_required(api.apiKey) && api.maxVersion > fb_api_known(api.apiKey)->max) {
			api.maxVersion = fb_api_known(api.apiKey)->max;
			changed = true;
			if (api.minVersion > api.maxVersion)
				continue;
		}
		response->apiKeys.v[n++] = api;
	}
	response->apiKeys.n = n;
	return changed;
}

/* UNSUPPORTED_VERSION comes in version 0 (KIP-511). The proxy returns it itself if only the broker knows the version.
 */
static int rewrite_api_versions(struct fb_request *req, const struct fb_frame *frame, struct kt_err *err)
{
	enum { ERROR_AT = 4 };
	bool unsupported = frame->n >= ERROR_AT + 2 && kw_rd16(frame->p + ERROR_AT) == KW_ERR_UNSUPPORTED_VERSION;
	void *response = NULL;

	if (unsupported || !req->body)
		req->header_version_override = 0;
	if (!unsupported && !req->body)
		return fb_api_versions(req) == FB_REPLY ? 1 : kt_fail(err, KT_ENOMEM, "out of memory");
	response = fb_response_decode(KW_API_ApiVersions, fb_response_version(req), frame, &req->arena,
				      unsupported ? NULL : err);
	if (response)
		req->response = response;
	else if (unsupported) /* clients tolerate a malformed one */
		((struct kw_ApiVersionsResponse *)req->response)->errorCode = KW_ERR_UNSUPPORTED_VERSION;
	return err->code ? err->code : cap_versions(req->response);
}

int fb_rewrite(struct fb_request *req, int version, const struct fb_frame *frame, struct kt_err *err)
{
	int key = req->api->key;
	void *response;

	if (key == KW_API_ApiVersions)
		return rewrite_api_versions(req, frame, err);
	response = fb_response_decode(key, version, frame, &req->arena, err);
	if (!response)
		return err->code;
	req->response = response;
	if (key == KW_API_DescribeConfigs)
		return hide_control_url(response);
	if (key == KW_API_Metadata) {
		fb_topics_learn(req->cluster, response);
		if (fb_brokers_learn_all(req->cluster->proxy, response, &req->arena, err))
			return err->code;
	}
	return endpoints[key].list ? rewrite_addresses(req, err) : 0;
}
