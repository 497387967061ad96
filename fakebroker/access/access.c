#include "fakebroker/access/access.h"

#include "fakebroker/access/check.h"
#include "fakebroker/access/mutant_access.h"
#include "fakebroker/access/response.h"
#include "fakebroker/base/mutants.h"
#include "fakebroker/request/results.h"
#include "lib/wire/fields.h"

static bool is_denied(struct fb_request *req, const struct fb_target *target, const void *need)
{
	return fb_need_denies(req, need, target);
}

static bool is_allowed(struct fb_request *req, const struct fb_target *target, const void *need)
{
	return fb_need_met(req, need, target);
}

static bool denies_subscription(const struct fb_request *req, const struct fb_need *need)
{
	const struct kw_arr *list =
		kw_field_at(kw_field_find(kw_request(req->api->key)->root, "subscribedTopicNames"), req->body);
	const struct kw_str *names = list->v;

	for (int32_t i = 0; i < list->n; i++)
		if (fb_need_denies(req, need, &(struct fb_target){FB_ROLE_TOPIC, .topic = names[i]}))
			return true;
	return false;
}

/* Returns a body with the targets that the need denies, or NULL. Leaves the others in req->body, or NULL. */
static const void *split(struct fb_request *req, const struct fb_need *need)
{
	const void *denied = NULL, *allowed = NULL;

	if (need->kind == FB_NEED_NAMED || need->kind == FB_NEED_SOME)
		denied = fb_targets_filter(req, is_denied, need, true);
	else if (need->kind == FB_NEED_SUBSCRIBED && denies_subscription(req, need))
		denied = req->body;
	if (!denied)
		return NULL;
	if (need->kind == FB_NEED_NAMED)
		allowed = fb_targets_filter(req, is_allowed, need, true);
	/* Even if all topics are denied, the handler may have an error for the request, such as an unknown group. */
	if (!allowed && need->resource == KW_ACL_TOPIC &&
	    fb_error_field(kw_response(req->api->key)->root, req->version))
		allowed = fb_targets_none(req);
	req->body = allowed;
	return denied;
}

static bool applies(struct fb_request *req, const struct fb_need *need)
{
	if (need->when && !need->when(req))
		return false;
	return !need->or_cluster || !fb_client_may(req, need->or_cluster, KW_ACL_CLUSTER, KW_NULL_STR);
}

/* Sets req->access. False without memory. */
static bool decide(struct fb_request *req, const struct fb_need *needs)
{
	struct fb_access *access = kw_alloc(&req->arena, sizeof *access);
	const void *whole = req->body;

	if (!access)
		return false;
	access->client = fb_client_of(kw_str(req->session->principal.data), kw_str(fb_conn_address(req->conn)));
	req->access = access;
	pthread_rwlock_rdlock(&req->cluster->lock);
	for (const struct fb_need *need = needs; need->kind != FB_NEED_END && req->body; need++) {
		if (!applies(req, need))
			continue;
		access->needs[access->nneeds] = need;
		access->denied[access->nneeds++] = split(req, need);
	}
	pthread_rwlock_unlock(&req->cluster->lock);
	access->allowed = req->body;
	req->body = whole;
	return !req->arena.failed;
}

enum fb_outcome fb_access_call(struct fb_request *req, fb_handler *handler)
{
	const struct fb_need *needs = fb_needs_of(req->api->key);
	const void *whole = req->body;
	enum fb_outcome outcome;
	int16_t error;

	if (needs->kind == FB_NEED_NOTHING)
		return handler(req);
	/* An API without a row is served to nobody. */
	if (needs->kind == FB_NEED_END)
		return FB_CLOSE;
	/* A request that has waited keeps its decision. */
	if (!req->access && !(fb_mutated() ? fb_mutant_decide(req, needs, decide) : decide(req, needs)))
		return FB_CLOSE;
	req->body = req->access->allowed;
	outcome = req->body ? handler(req) : FB_REPLY;
	req->body = whole;
	if (outcome == FB_WAIT || outcome == FB_CLOSE)
		return outcome;
	error = fb_access_complete(req);
	if (!error)
		return outcome;
	fb_request_list_traffic(req);
	return fb_results_outcome(req, error);
}
