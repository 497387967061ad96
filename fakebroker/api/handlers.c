#include "fakebroker/api/handlers.h"

#include "fakebroker/access/access.h"
#include "fakebroker/api/mutant_handlers.h"
#include "fakebroker/base/mutants.h"

static fb_handler *const handlers[] = {
#define X(key, name, min, max, adv, listeners, by, handler) [key] = handler,
#include "fakebroker/request/apis.def"
#undef X
};

static enum fb_outcome call(struct fb_request *req)
{
	fb_handler *handler = handlers[req->api->key];

	if (req->muted)
		return FB_CLOSE;
	return fb_mutated() && !req->dry_run ? fb_mutant_handle(req, handler) : fb_request_lead(req, handler);
}

enum fb_outcome fb_call_handler(struct fb_request *req)
{
	return req->cluster->authorizer ? fb_access_call(req, call) : call(req);
}
