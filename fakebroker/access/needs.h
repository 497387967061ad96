/* The table of the ACL operations that each API needs. */
#ifndef KASSAY_FAKEBROKER_ACCESS_NEEDS_H
#define KASSAY_FAKEBROKER_ACCESS_NEEDS_H

#include "fakebroker/request/targets.h"
#include "lib/wire/acl.h"

enum { FB_MAX_NEEDS = 3 };

/* Which resources a need is checked for, and the effect of a denial. */
enum fb_need_kind {
	FB_NEED_END,
	FB_NEED_NOTHING,
	FB_NEED_NAMED,	      /* those of the request's targets; a denied target fails, and the handler never sees it */
	FB_NEED_SUBSCRIBED,   /* all subscribed topics, or the request fails */
	FB_NEED_SOME,	      /* any one, or the request fails with the cluster's error code */
	FB_NEED_RESOLVED,     /* topics that the handler checks with fb_topic_denied(); see access.h */
	FB_NEED_AUTO_CREATED, /* topics that the handler would create: it calls fb_creation_denied() */
	FB_NEED_LISTED,	      /* those in the response's lists, from which the denied ones are removed */
	FB_NEED_ASSIGNED,     /* all topics that are assigned in a described group, or that group fails */
	FB_NEED_CONFIGS,      /* created topics, whose configuration is otherwise left out of the response */
};

struct fb_need {
	enum fb_need_kind kind;
	enum kw_acl_operation operation;
	enum kw_acl_resource resource;
	enum kw_acl_operation or_cluster;	      /* this operation on the cluster suffices too; or 0 */
	bool (*when)(struct fb_request *req);	      /* NULL: for all requests */
	bool (*only)(const struct fb_target *target); /* NULL: for all targets */
};

/* The API's needs in Kafka's order of checks, up to FB_NEED_END. An API without a row has only that. */
const struct fb_need *fb_needs_of(int api_key);

#endif
