/* DescribeGroups (15): classic groups only; see ConsumerGroupDescribe for the others. */
#include "fakebroker/access/access.h"
#include "fakebroker/api/group.h"
#include "lib/config/parse.h"
#include "fakebroker/group/subscription.h"

enum { FIRST_WITH_NOT_FOUND = 6 };

typedef struct kw_DescribeGroupsResponse_DescribedGroup described_group;

static void describe_member(const struct fb_member *member, struct kw_arena *arena,
			    struct kw_DescribeGroupsResponse_DescribedGroupMember *out)
{
	out->memberId = kw_str_dup(arena, member->id);
	out->groupInstanceId = kw_str_dup(arena, member->instance_id);
	out->clientId = kw_str_dup(arena, member->client_id);
	out->clientHost = kw_str_dup(arena, member->host);
	out->memberAssignment = fb_str_as_bytes(kw_str_dup(arena, member->assignment));
	if (member->group->state != FB_STABLE)
		return;
	out->memberMetadata =
		fb_str_as_bytes(kw_str_dup(arena, fb_member_protocol(member, member->group->protocol)->metadata));
}

static void describe_group(struct fb_request *req, const struct fb_group *group, described_group *out)
{
	int32_t n = 0;

	out->groupState = kw_str(fb_group_state_name(group));
	out->protocolType = kw_str_dup(&req->arena, group->protocol_type);
	if (group->state == FB_STABLE)
		out->protocolData = kw_str_dup(&req->arena, group->protocol);
	if (FB_RESPONSE_ARRAY(req, out->members, kw_DescribeGroupsResponse_DescribedGroupMember_struct,
			      fb_group_size(group)))
		FB_HASH_EACH (member, group->members)
			describe_member(member, &req->arena, &out->members.v[n++]);
}

static int16_t describe(struct fb_request *req, struct fb_group_call *call, described_group *out)
{
	struct fb_group *group;
	int16_t error = fb_group_open(call, out->groupId, &group);

	if (error)
		return error;
	if (group && group->type == FB_GROUP_CLASSIC) {
		describe_group(req, group, out);
		return 0;
	}
	out->groupState = kw_str("Dead");
	if (req->version < FIRST_WITH_NOT_FOUND)
		return 0;
	return fb_group_reject(call, KW_ERR_GROUP_ID_NOT_FOUND, "Group %.*s %s.", FB_STR(out->groupId),
			       group ? "is not a classic group" : "not found");
}

enum fb_outcome fb_describe_groups(struct fb_request *req)
{
	const struct kw_DescribeGroupsRequest *body = req->body;
	struct kw_DescribeGroupsResponse *response = req->response;
	struct fb_group_call call;

	if (!FB_RESPONSE_ARRAY(req, response->groups, kw_DescribeGroupsResponse_DescribedGroup_struct, body->groups.n))
		return FB_CLOSE;
	call = fb_group_begin(req);
	for (int32_t i = 0; i < body->groups.n; i++) {
		described_group *out = &response->groups.v[i];

		call.message = NULL;
		out->groupId = body->groups.v[i];
		out->errorCode = describe(req, &call, out);
		out->errorMessage = kw_str(call.message);
		if (!out->errorCode && body->includeAuthorizedOperations)
			out->authorizedOperations = fb_authorized_operations(req, KW_ACL_GROUP, out->groupId);
	}
	return fb_group_end(req);
}
