#include "fakebroker/rules/remote_hooks.h"

#include "fakebroker/net/barrier.h"

void fb_remote_hooks_init(struct fb_remote_hooks *hooks)
{
	static char name[] = "hooks";

	pthread_mutex_init(&hooks->holds.lock, NULL);
	hooks->taken = json_array();
	hooks->rule.name = name;
	hooks->rule.refs = 1; /* never given back */
}

void fb_remote_hooks_fini(struct fb_remote_hooks *hooks)
{
	json_decref(hooks->taken);
	fb_senders_free(hooks->senders);
	pthread_mutex_destroy(&hooks->holds.lock);
}

/* The rule releases no ticket, so only a release by id ends a hold. */
struct fb_hit fb_remote_hooks_hit(struct fb_remote_hooks *hooks)
{
	return (struct fb_hit){.rule = &hooks->rule, .ticket = 1};
}

bool fb_awaits_observers(const struct fb_request *req)
{
	return req->cluster->recorder && fb_recorder_reader_lags(req->cluster->recorder);
}

/* Observers get a response whole, and its records take about 40 times their size as JSON, or far more if they are
 * compressed. A broker may return less than a consumer asks for, so the request's limit is lowered. From version 3 on,
 * a Fetch still gets a first batch that exceeds it. */
void fb_limit_fetch_for_observers(struct fb_request *req)
{
	enum { FETCH_BYTES = 32 << 10, FIRST_SOFT_LIMIT = 3 };
	int32_t *limit = NULL;

	if (req->api->key == KW_API_Fetch && req->version >= FIRST_SOFT_LIMIT)
		limit = &((struct kw_FetchRequest *)req->body)->maxBytes;
	else if (req->api->key == KW_API_ShareFetch)
		limit = &((struct kw_ShareFetchRequest *)req->body)->maxBytes;
	if (!limit || *limit <= FETCH_BYTES || !fb_rules_remote_hooks(req->cluster->rules)->has_observers)
		return;
	*limit = FETCH_BYTES;
	req->edited = true;
}

/* A request that had arrived before the validators' end needs a verdict even afterwards, and so is never applied. */
bool fb_awaits_validators(const struct fb_request *req)
{
	const struct fb_remote_hooks *hooks = fb_rules_remote_hooks(req->cluster->rules);

	return req->api->key == KW_API_Produce &&
	       (hooks->validates || (hooks->validates_due && fb_conn_request_is_due(req->conn)));
}
