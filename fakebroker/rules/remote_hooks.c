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

/* A request that had arrived before the validators' end needs a verdict even afterwards, and so is never applied. */
bool fb_awaits_validators(const struct fb_request *req)
{
	const struct fb_remote_hooks *hooks = fb_rules_remote_hooks(req->cluster->rules);

	return req->api->key == KW_API_Produce &&
	       (hooks->validates || (hooks->validates_due && fb_conn_request_is_due(req->conn)));
}
