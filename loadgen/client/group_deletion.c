#include "loadgen/client/group_deletion.h"

#include <sys/param.h>

#include "lib/wire/errors.h"
#include "loadgen/client/admin.h"

enum { LEAVE_MAX = 2, LEAVE_EPOCH = -1, CALL_MS = 5000 };

/* A member that has gone already gets an error code, which does not matter. */
static void leave(struct kc_cluster *cluster, struct kc_request request, const struct lg_doomed_group *group,
		  struct kw_str member, struct kw_arena *arena, struct kt_err *err)
{
	struct kw_LeaveGroupRequest classic = {.groupId = kw_str(group->id), .memberId = member};
	struct kw_ConsumerGroupHeartbeatRequest heartbeat;

	kw_set_defaults(kw_request(KW_API_ConsumerGroupHeartbeat)->root, &heartbeat);
	heartbeat.groupId = kw_str(group->id);
	heartbeat.memberId = member;
	heartbeat.memberEpoch = LEAVE_EPOCH;
	request.api = group->consumer_protocol ? KW_API_ConsumerGroupHeartbeat : KW_API_LeaveGroup;
	request.max_version = group->consumer_protocol ? -1 : LEAVE_MAX;
	request.body = group->consumer_protocol ? (const void *)&heartbeat : &classic;
	kc_cluster_call(cluster, &request, MAX(request.retry_until, kc_now_ms() + CALL_MS), arena, err);
}

int lg_group_delete(struct kc_cluster *cluster, const struct lg_doomed_group *group, int64_t deadline,
		    struct kt_err *err)
{
	struct kw_str id = kw_str(group->id);
	struct kw_DeleteGroupsRequest body = {.groupsNames = {&id, 1}};
	int code = KW_ERR_NONE;
	struct kc_request request = {.route = {.role = KC_GROUP_COORDINATOR, .name = group->id},
				     .api = KW_API_DeleteGroups,
				     .max_version = -1,
				     .body = &body,
				     .retry_until = deadline,
				     .code = &code};
	struct kt_err why = {0};
	struct kw_arena arena;

	kw_arena_init(&arena, 16 << 20);
	for (int i = 0; i < group->nmembers && !why.code; i++)
		if (group->members[i].n > 0)
			leave(cluster, request, group, group->members[i], &arena, &why);
	/* A member without an id yet is removed only when its request ends. */
	request.also_retries = KW_ERR_NON_EMPTY_GROUP;
	if (!why.code && kc_cluster_call(cluster, &request, MAX(deadline, kc_now_ms() + CALL_MS), &arena, &why) &&
	    code && code != KW_ERR_GROUP_ID_NOT_FOUND)
		lg_rejected("DeleteGroups", code, KW_NULL_STR, &why);
	kw_arena_fini(&arena);
	return why.code ? kt_fail(err, why.code, "%s", why.text) : 0;
}
