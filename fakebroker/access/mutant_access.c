#include "fakebroker/access/mutant_access.h"

#include "fakebroker/auth/mutant_acls.h"
#include "fakebroker/base/mutants.h"

/* Decides on one need at a time, until one applies to the request. */
static bool decide_first(struct fb_request *req, const struct fb_need *needs, fb_decider *decide)
{
	struct fb_need *alone = kw_alloc(&req->arena, 2 * sizeof *alone);

	if (!alone)
		return false;
	alone[1].kind = FB_NEED_END;
	do {
		alone[0] = *needs++;
		if (!decide(req, alone))
			return false;
	} while (req->access->nneeds == 0 && needs->kind != FB_NEED_END);
	return true;
}

bool fb_mutant_decide(struct fb_request *req, const struct fb_need *needs, fb_decider *decide)
{
	static const struct fb_need nothing = {.kind = FB_NEED_NOTHING};

	if (!(fb_mutant(FB_M_ACL_FIRST_CHECK_ONLY) ? decide_first(req, needs, decide) : decide(req, needs)))
		return false;
	if (fb_mutant(FB_M_ACL_DENIAL_APPLIED))
		req->access->allowed = req->body;
	for (size_t i = 0; i < req->access->nneeds; i++)
		if (fb_mutant(FB_M_ACL_LISTS_UNFILTERED) && req->access->needs[i]->kind == FB_NEED_LISTED)
			req->access->needs[i] = &nothing;
	return true;
}

bool fb_mutant_client_may(const struct fb_request *req, enum kw_acl_operation operation, enum kw_acl_resource resource,
			  struct kw_str name)
{
	static const enum fb_mutant unchecked[] = {
		[KW_ACL_TOPIC] = FB_M_ACL_TOPICS_UNCHECKED,
		[KW_ACL_GROUP] = FB_M_ACL_GROUPS_UNCHECKED,
		[KW_ACL_CLUSTER] = FB_M_ACL_CLUSTER_UNCHECKED,
		[KW_ACL_TRANSACTIONAL_ID] = FB_M_ACL_TRANSACTIONS_UNCHECKED,
	};

	if (fb_mutant(unchecked[resource]))
		return true;
	if (fb_mutant(FB_M_ACL_EXISTENCE_REVEALED) && resource == KW_ACL_TOPIC && operation == KW_ACL_DESCRIBE &&
	    name.n >= 0 && !fb_topic_find(req->cluster, name))
		return true;
	return fb_mutant_authorize(req->cluster->authorizer, &req->access->client, operation, resource, name);
}
