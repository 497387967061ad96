/* SyncGroup (14): followers block until the leader sends the assignment. */
#include "fakebroker/api/group.h"
#include "fakebroker/group/classic.h"
#include "fakebroker/group/migration.h"

enum { FIRST_WITH_PROTOCOL = 5 };

static int16_t sync_member(struct fb_request *req, const struct fb_group_call *call, struct fb_member *member)
{
	const struct kw_SyncGroupRequest *body = req->body;
	const struct fb_group *group = member->group;
	bool classic = group->type == FB_GROUP_CLASSIC;

	if (req->kept)
		return fb_classic_sync_result(call, member, req->response);
	if (req->version >= FIRST_WITH_PROTOCOL &&
	    (!kw_str_eq(body->protocolType, group->protocol_type) ||
	     !kw_str_eq(body->protocolName, classic ? group->protocol : member->protocols->name)))
		return KW_ERR_INCONSISTENT_GROUP_PROTOCOL;
	return classic ? fb_classic_sync(call, member, body, req->response)
		       : fb_migration_sync(call, member, body, req->response);
}

enum fb_outcome fb_sync_group(struct fb_request *req)
{
	const struct kw_SyncGroupRequest *body = req->body;
	struct kw_SyncGroupResponse *response = req->response;
	struct fb_group_call call = fb_group_begin(req);
	struct fb_member *member = NULL;
	int16_t error = KW_ERR_INCONSISTENT_GROUP_PROTOCOL;

	if (req->version < FIRST_WITH_PROTOCOL || (body->protocolType.n >= 0 && body->protocolName.n >= 0))
		error = fb_group_open_member(&call, body->groupId, body->memberId, body->groupInstanceId,
					     body->generationId, &member);
	if (!error)
		error = sync_member(req, &call, member);
	if (error == FB_GROUP_BLOCKED)
		return fb_group_block(req, member->group);
	response->errorCode = error;
	return fb_group_end(req);
}
