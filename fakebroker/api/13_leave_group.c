/* LeaveGroup (13). Admin clients remove static members by instance id alone. */
#include "fakebroker/api/group.h"
#include "fakebroker/group/classic.h"
#include "fakebroker/group/consumer.h"

enum { FIRST_BATCHED = 3 };

static int16_t leave(struct fb_group *group, struct kw_str id, struct kw_str instance_id)
{
	struct fb_member *member = NULL;
	int16_t error = 0;

	if (group && group->type == FB_GROUP_SHARE)
		return KW_ERR_UNKNOWN_MEMBER_ID;
	if (group)
		member = id.n == 0 ? fb_member_find_static(group, instance_id) : fb_member_find_reserved(group, id);
	if (!member)
		error = fb_member_identify(group, id, instance_id, &member);
	if (error)
		return error;
	if (member->group->type == FB_GROUP_CLASSIC)
		fb_classic_leave(member);
	else
		fb_consumer_remove(member);
	return 0;
}

static void leave_all(struct fb_request *req, struct fb_group *group)
{
	const struct kw_LeaveGroupRequest *body = req->body;
	struct kw_LeaveGroupResponse *response = req->response;

	if (!FB_RESPONSE_ARRAY(req, response->members, kw_LeaveGroupResponse_MemberResponse_struct, body->members.n))
		return;
	for (int32_t i = 0; i < body->members.n; i++) {
		struct kw_LeaveGroupResponse_MemberResponse *out = &response->members.v[i];

		out->memberId = body->members.v[i].memberId;
		out->groupInstanceId = body->members.v[i].groupInstanceId;
		out->errorCode = leave(group, out->memberId, out->groupInstanceId);
	}
}

enum fb_outcome fb_leave_group(struct fb_request *req)
{
	const struct kw_LeaveGroupRequest *body = req->body;
	struct kw_LeaveGroupResponse *response = req->response;
	struct fb_group_call call = fb_group_begin(req);
	struct fb_group *group;

	response->errorCode = fb_group_open_named(&call, body->groupId, &group);
	if (!response->errorCode && req->version < FIRST_BATCHED)
		response->errorCode = leave(group, body->memberId, KW_NULL_STR);
	else if (!response->errorCode)
		leave_all(req, group);
	return fb_group_end(req);
}
