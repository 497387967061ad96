/* Inside access/: checks of one need. All run under the cluster's lock. */
#ifndef KASSAY_FAKEBROKER_ACCESS_CHECK_H
#define KASSAY_FAKEBROKER_ACCESS_CHECK_H

#include "fakebroker/access/needs.h"
#include "fakebroker/auth/authorizer.h"

struct fb_access {
	struct fb_client client;
	const struct fb_need *needs[FB_MAX_NEEDS]; /* those that apply to this request */
	const void *denied[FB_MAX_NEEDS];	   /* for each, a body with the targets that it denies, or NULL */
	size_t nneeds;
	const void *allowed; /* the body for the handler, or NULL */
};

/* The name is ignored for the cluster. */
bool fb_client_may(const struct fb_request *req, enum kw_acl_operation operation, enum kw_acl_resource resource,
		   struct kw_str name);
/* A need on a topic is met by a target without one, and by an unknown topic id, which the handler rejects. */
bool fb_need_met(const struct fb_request *req, const struct fb_need *need, const struct fb_target *target);
/* The opposite, which also logs the denial. */
bool fb_need_denies(const struct fb_request *req, const struct fb_need *need, const struct fb_target *target);

#endif
