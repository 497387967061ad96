/* The request path: decode, match a rule, call the backend, respond. rules/inject.c takes a matched request through the
 * last two stages, with the actions of its rule in between. */
#include "fakebroker/api/handlers.h"
#include "fakebroker/api/share.h"
#include "fakebroker/request/parse.h"
#include "fakebroker/request/respond.h"
#include "fakebroker/request/sasl.h"
#include "fakebroker/rules/stages.h"

enum fb_outcome fb_dispatch(void *arg, struct fb_conn *conn, struct fb_frame *frame, void **state)
{
	struct fb_request *req = fb_request_new_take(arg, conn, frame);
	enum fb_outcome outcome;

	if (!req)
		return FB_CLOSE;
	if (fb_sasl_wants_token(req)) {
		outcome = fb_sasl_token(req);
		fb_request_free(req);
		return outcome;
	}
	req->watched = fb_node_watched(req->node);
	outcome = fb_request_parse(req);
	if (outcome == FB_REPLY && req->api->key == KW_API_ShareFetch && !fb_share_fetch_expand(req))
		outcome = FB_CLOSE;
	if (outcome != FB_REPLY) {
		fb_request_free(req);
		return outcome;
	}
	req->id = atomic_fetch_add(&req->node->requests, 1) + 1;
	*state = req;
	return fb_request_finish(req, fb_request_match(req) ? fb_request_advance(req, fb_call_handler) : FB_CLOSE);
}

enum fb_outcome fb_dispatch_again(void *arg, struct fb_conn *conn, void *state, bool expired)
{
	struct fb_request *req = state;

	(void)arg;
	(void)conn;
	req->watched = fb_node_watched(req->node);
	req->expired = expired;
	return fb_request_finish(req, fb_request_advance(req, fb_call_handler));
}

/* It waited, and the connection is gone. At the end of the broker nobody is shown what it no longer does. */
void fb_dispatch_drop(void *arg, void *state, bool ending)
{
	struct fb_request *req = state;

	(void)arg;
	if (ending) {
		fb_request_free(req);
		return;
	}
	req->watched = fb_node_watched(req->node);
	fb_request_finish(req, FB_CLOSE);
}
