/* ShareGroupHeartbeat (76): validates the request's fields; group/ does the rest. */
#include "fakebroker/api/group.h"
#include "fakebroker/group/share.h"

/* NULL, or the message of INVALID_REQUEST. */
static const char *check_fields(const struct kw_ShareGroupHeartbeatRequest *body)
{
	if (fb_is_blank(body->memberId))
		return "MemberId can't be empty.";
	if (fb_is_blank(body->groupId))
		return "GroupId can't be empty.";
	if (fb_is_blank(body->rackId))
		return "RackId can't be empty.";
	if (body->memberEpoch == FB_EPOCH_JOIN && body->subscribedTopicNames.n <= 0)
		return "SubscribedTopicNames must be set in first request.";
	return body->memberEpoch < FB_EPOCH_LEAVE ? "MemberEpoch is invalid." : NULL;
}

static int16_t validate(struct fb_group_call *call, const struct kw_ShareGroupHeartbeatRequest *body)
{
	if (!fb_share_enabled(call))
		return KW_ERR_UNSUPPORTED_VERSION;
	if (fb_share_check_member_id(call, body->memberId))
		return KW_ERR_INVALID_REQUEST;
	call->message = check_fields(body);
	return call->message ? KW_ERR_INVALID_REQUEST : 0;
}

enum fb_outcome fb_share_group_heartbeat(struct fb_request *req)
{
	struct kw_ShareGroupHeartbeatResponse *response = req->response;
	struct fb_group_call call = fb_group_begin(req);
	int16_t error = validate(&call, req->body);

	response->errorCode = error ? error : fb_share_heartbeat(&call, req->body, response);
	response->errorMessage = kw_str(call.message);
	return fb_group_end(req);
}
