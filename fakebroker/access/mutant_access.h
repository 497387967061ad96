/* Mutants of the checks of a request: the correct code gets other needs, or its decision is changed. */
#ifndef KASSAY_FAKEBROKER_ACCESS_MUTANT_ACCESS_H
#define KASSAY_FAKEBROKER_ACCESS_MUTANT_ACCESS_H

#include "fakebroker/access/check.h"

/* Sets req->access from the needs, which end with FB_NEED_END. False without memory. */
typedef bool fb_decider(struct fb_request *req, const struct fb_need *needs);

/* Like decide(req, needs). */
bool fb_mutant_decide(struct fb_request *req, const struct fb_need *needs, fb_decider *decide);
/* Like fb_authorize() for the request's client. */
bool fb_mutant_client_may(const struct fb_request *req, enum kw_acl_operation operation, enum kw_acl_resource resource,
			  struct kw_str name);

#endif
