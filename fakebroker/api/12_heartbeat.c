/* Heartbeat (12) of a member that uses the classic protocol. */
#include "fakebroker/api/group.h"
#include "fakebroker/group/classic.h"
#include "fakebroker/group/migration.h"

enum fb_outcome fb_heartbeat(struct fb_request *req)
{
	const struct kw_HeartbeatRequest *body = req->body;
	struct kw_HeartbeatResponse *response = req->response;
	struct fb_group_call call = fb_group_begin(req);
	struct fb_member *member;
	int16_t error = fb_group_open_member(&call, body->groupId, body->memberId, body->groupInstanceId,
					     body->generationId, &member);

	if (!error)
		error = member->group->type == FB_GROUP_CLASSIC ? fb_classic_heartbeat(member)
								: fb_migration_heartbeat(member);
	response->errorCode = error;
	return fb_group_end(req);
}
