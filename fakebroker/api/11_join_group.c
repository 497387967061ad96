/* JoinGroup (11): blocks until the join phase of the rebalance ends. */
#include "fakebroker/api/group.h"
#include "fakebroker/group/classic.h"
#include "fakebroker/group/migration.h"
#include "fakebroker/group/subscription.h"

enum { FIRST_WITH_NULL_PROTOCOL = 7 };

static int16_t join(struct fb_request *req, struct fb_group_call *call, struct fb_group **group)
{
	const struct kw_JoinGroupRequest *body = req->body;

	if (body->sessionTimeoutMs < fb_group_config(call, "group.min.session.timeout.ms", 0) ||
	    body->sessionTimeoutMs > fb_group_config(call, "group.max.session.timeout.ms", INT32_MAX))
		return KW_ERR_INVALID_SESSION_TIMEOUT;
	if (!*group && body->memberId.n > 0)
		return KW_ERR_UNKNOWN_MEMBER_ID;
	if (!*group && !(*group = fb_group_new(call->groups, body->groupId)))
		return KW_ERR_UNKNOWN_SERVER_ERROR;
	if ((*group)->type == FB_GROUP_SHARE)
		return KW_ERR_INCONSISTENT_GROUP_PROTOCOL;
	if ((*group)->type == FB_GROUP_CONSUMER) {
		if ((*group)->members)
			return fb_migration_join(call, *group, body, req->response);
		if (body->memberId.n > 0)
			return KW_ERR_UNKNOWN_MEMBER_ID;
		if (!fb_group_accepts_protocols(*group, body))
			return KW_ERR_INCONSISTENT_GROUP_PROTOCOL;
		fb_migration_reset(*group);
	}
	return fb_classic_join(call, *group, body, req->response);
}

static int16_t retry(struct fb_request *req, const struct fb_group_call *call, const struct fb_group *group)
{
	const struct kw_JoinGroupRequest *body = req->body;
	struct kw_JoinGroupResponse *response = req->response;
	struct fb_member *member;
	int16_t error = fb_member_identify(group, response->memberId, body->groupInstanceId, &member);

	return error ? error : fb_classic_join_result(call, member, response);
}

enum fb_outcome fb_join_group(struct fb_request *req)
{
	const struct kw_JoinGroupRequest *body = req->body;
	struct kw_JoinGroupResponse *response = req->response;
	struct fb_group_call call = fb_group_begin(req);
	struct fb_group *group;
	int16_t error = fb_group_open_named(&call, body->groupId, &group);

	if (!req->kept)
		response->memberId = body->memberId;
	if (!error)
		error = req->kept ? retry(req, &call, group) : join(req, &call, &group);
	if (error == FB_GROUP_BLOCKED)
		return fb_group_block(req, group);
	response->errorCode = error;
	if (error && req->version >= FIRST_WITH_NULL_PROTOCOL)
		response->protocolName = KW_NULL_STR;
	return fb_group_end(req);
}
