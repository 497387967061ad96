/* The table of served APIs and their versions. */
#include "fakebroker/request/request.h"

static const struct fb_api apis[] = {
#define X(key, name, min, max, adv, listeners, by, handler) {key, min, max, adv, listeners, by},
#include "fakebroker/request/apis.def"
#undef X
};

enum { NAPIS = sizeof apis / sizeof apis[0] };

const struct fb_api *fb_api_at(size_t index)
{
	return index < NAPIS ? &apis[index] : NULL;
}

const struct fb_api *fb_api_find(int api_key)
{
	for (size_t i = 0; i < NAPIS; i++)
		if (apis[i].key == api_key)
			return &apis[i];
	return NULL;
}

static struct fb_api known[FB_API_KEYS];

static void list_known(void)
{
	for (int16_t key = 0; key < (int16_t)FB_API_KEYS; key++) {
		const struct kw_msg *request = kw_request(key);

		if (request)
			known[key] = (struct fb_api){.key = key,
						     .min = request->versions.min,
						     .max = request->versions.max,
						     .listeners = FB_ON_BROKER};
	}
}

const struct fb_api *fb_api_known(int api_key)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, list_known);
	return api_key >= 0 && api_key < FB_API_KEYS && known[api_key].listeners ? &known[api_key] : NULL;
}

struct fb_api_versions fb_api_versions_in(const struct fb_release *release, const struct fb_api *api)
{
	struct fb_range kafka = fb_release_api_versions(release, api->key);
	struct fb_api_versions versions = {kafka.min, kafka.max, kafka.min};

	/* The last version of BrokerRegistration is the kit's own. */
	if (api->max < versions.max || api->key == KW_API_BrokerRegistration)
		versions.max = api->max;
	if (api->advertised_min < api->min)
		versions.advertised_min = api->advertised_min;
	return versions;
}

struct fb_api_versions fb_api_versions_of(const struct fb_request *req, const struct fb_api *api)
{
	struct fb_api_versions versions = fb_api_versions_in(req->node->release, api);

	if (api->key == KW_API_BrokerRegistration && req->cluster->registrationVersion < versions.max)
		versions.max = (int16_t)req->cluster->registrationVersion;
	return versions;
}

struct fb_api_versions fb_api_versions_advertised(const struct fb_request *req, const struct fb_api *api)
{
	struct fb_api_versions versions = fb_api_versions_of(req, api);
	int limit = req->node->version_limit[api->key];

	if (limit > versions.min && limit <= versions.max)
		versions.max = (int16_t)(limit - 1);
	return versions;
}
