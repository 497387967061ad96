/* JoinGroup in a classic group: new, returning and restarted static members. */
#include "fakebroker/group/classic.h"

#include "fakebroker/group/subscription.h"

enum { FIRST_WITH_SKIP_ASSIGNMENT = 9, MAX_ID_PREFIX = 32000 };

struct join {
	const struct fb_group_call *call;
	struct fb_group *group;
	const struct kw_JoinGroupRequest *request;
	struct kw_JoinGroupResponse *response;
};

/* "<instance id or client id>-<UUID>"; null without memory. */
static struct kw_str new_member_id(const struct join *join)
{
	struct kw_str prefix =
		join->request->groupInstanceId.n >= 0 ? join->request->groupInstanceId : join->call->client_id;
	struct kw_uuid id;

	kw_uuid_random(&id);
	return kw_str(kw_sprintf(join->call->arena, "%.*s-%08x-%04x-%04x-%04x-%04x%08x",
				 prefix.n < MAX_ID_PREFIX ? prefix.n : 0, prefix.s, kw_rd32(id.b), kw_rd16(id.b + 4),
				 kw_rd16(id.b + 6), kw_rd16(id.b + 8), kw_rd16(id.b + 10), kw_rd32(id.b + 12)));
}

static void list_members(const struct fb_group *group, struct kw_arena *arena, struct kw_JoinGroupResponse *response)
{
	response->members.v =
		kw_new_array(&kw_JoinGroupResponse_JoinGroupResponseMember_struct, fb_group_size(group), arena);
	FB_HASH_EACH (member, group->members) {
		const struct fb_join_protocol *protocol = fb_member_protocol(member, group->protocol);

		/* The next rebalance may have begun before the leader's request was retried. */
		if (!response->members.v || !protocol || member->epoch != group->epoch)
			continue;
		response->members.v[response->members.n++] = (struct kw_JoinGroupResponse_JoinGroupResponseMember){
			.memberId = kw_str_dup(arena, member->id),
			.groupInstanceId = kw_str_dup(arena, member->instance_id),
			.metadata = fb_str_as_bytes(kw_str_dup(arena, protocol->metadata)),
		};
	}
}

int16_t fb_classic_join_result(const struct fb_group_call *call, const struct fb_member *member,
			       struct kw_JoinGroupResponse *response)
{
	const struct fb_group *group = member->group;

	if (member->joining)
		return FB_GROUP_BLOCKED;
	if (group->type != FB_GROUP_CLASSIC || !group->leader || member->epoch != group->epoch)
		return KW_ERR_REBALANCE_IN_PROGRESS;
	response->generationId = group->epoch;
	response->protocolType = kw_str_dup(call->arena, group->protocol_type);
	response->protocolName = kw_str_dup(call->arena, group->protocol);
	response->leader = kw_str_dup(call->arena, group->leader->id);
	if (member == group->leader)
		list_members(group, call->arena, response);
	return 0;
}

/* Removes the member if the request cannot be stored. */
static bool update(const struct join *join, struct fb_member *member)
{
	bool changed = false;

	if (!fb_member_set_protocols(member, join->call, join->request, &changed) ||
	    !fb_group_set_str(&join->call->groups->memory, &join->group->protocol_type, join->request->protocolType)) {
		fb_classic_remove(member);
		return false;
	}
	join->response->memberId = kw_str_dup(join->call->arena, member->id);
	fb_classic_touch(member);
	return true;
}

static int16_t await_rebalance(const struct join *join, struct fb_member *member)
{
	member->joining = true;
	member->epoch = -1;
	fb_classic_rebalance(join->group);
	member = fb_member_find(join->group, join->response->memberId);
	return member ? fb_classic_join_result(join->call, member, join->response) : KW_ERR_UNKNOWN_SERVER_ERROR;
}

/* Kafka's default of 3 s would only slow tests down, so the delay applies only when it is set. */
static int64_t initial_delay(const struct fb_group_call *call)
{
	static const char name[] = "group.initial.rebalance.delay.ms";

	return fb_configs_static(call->groups->cluster->configs, call->node, kw_str(name)).n < 0
		       ? 0
		       : fb_group_config(call, name, 0);
}

static int16_t add_member(const struct join *join, struct kw_str id)
{
	struct fb_group *group = join->group;
	struct fb_member *member = fb_member_new(group, id, join->request->groupInstanceId, false);
	int64_t delay = initial_delay(join->call);

	if (!member || !update(join, member))
		return KW_ERR_UNKNOWN_SERVER_ERROR;
	if (delay > 0 && (group->state == FB_EMPTY || group->delaying))
		fb_classic_delay(member, delay);
	return await_rebalance(join, member);
}

static int16_t reserve_id(const struct join *join, struct kw_str id)
{
	struct fb_member *member = fb_member_new(join->group, id, KW_NULL_STR, true);

	if (!member)
		return KW_ERR_UNKNOWN_SERVER_ERROR;
	member->session_ms = join->request->sessionTimeoutMs;
	fb_classic_touch(member);
	join->response->memberId = id;
	return KW_ERR_MEMBER_ID_REQUIRED;
}

/* A restarted static member gets its old assignment without a rebalance. */
static int16_t replace_static(const struct join *join, struct fb_member *old, struct kw_str id)
{
	struct kw_str old_id = kw_str_dup(join->call->arena, old->id);
	struct fb_member *member = fb_member_replace(old, id);
	struct fb_group *group = join->group;
	int16_t error;

	if (!member || !update(join, member))
		return KW_ERR_UNKNOWN_SERVER_ERROR;
	if (group->state != FB_STABLE || !kw_str_eq(fb_classic_vote(group), group->protocol))
		return await_rebalance(join, member);
	error = fb_classic_join_result(join->call, member, join->response);
	if (member == group->leader && join->call->version >= FIRST_WITH_SKIP_ASSIGNMENT) {
		join->response->skipAssignment = true;
	} else if (member == group->leader) { /* it would compute an assignment if it knew that it leads */
		join->response->leader = old_id;
		join->response->members.n = 0;
	}
	return error;
}

static int16_t join_without_id(const struct join *join)
{
	struct fb_member *old = fb_member_find_static(join->group, join->request->groupInstanceId);
	struct kw_str id = new_member_id(join);

	if (old)
		return replace_static(join, old, id);
	if (join->request->groupInstanceId.n < 0 && join->call->version >= FB_JOIN_FIRST_REQUIRING_ID)
		return reserve_id(join, id);
	return add_member(join, id);
}

static bool same_protocols(const struct fb_member *member, const struct kw_JoinGroupRequest *request)
{
	if (member->nprotocols != request->protocols.n)
		return false;
	for (int32_t i = 0; i < member->nprotocols; i++)
		if (!kw_str_eq(member->protocols[i].name, request->protocols.v[i].name) ||
		    !kw_str_eq(member->protocols[i].metadata, fb_bytes_as_str(request->protocols.v[i].metadata)))
			return false;
	return true;
}

static int16_t join_with_id(const struct join *join)
{
	const struct kw_JoinGroupRequest *request = join->request;
	struct fb_group *group = join->group;
	struct fb_member *member = fb_member_find_reserved(group, request->memberId);
	int16_t error;

	if (member && request->groupInstanceId.n < 0) {
		fb_member_free(member);
		return add_member(join, request->memberId);
	}
	error = fb_member_identify(group, request->memberId, request->groupInstanceId, &member);
	if (error)
		return error;
	/* A repeated request gets the current generation, but the leader of a stable group may force a rebalance. */
	if (same_protocols(member, request) &&
	    (group->state == FB_COMPLETING_REBALANCE || (group->state == FB_STABLE && member != group->leader)))
		return fb_classic_join_result(join->call, member, join->response);
	return update(join, member) ? await_rebalance(join, member) : KW_ERR_UNKNOWN_SERVER_ERROR;
}

/* During a rebalance only members that have rejoined count. */
static bool has_room(const struct join *join, const struct fb_member *known)
{
	bool preparing = join->group->state == FB_PREPARING_REBALANCE;
	int64_t others = 0, limit = fb_group_config(join->call, "group.max.size", INT32_MAX);

	if (fb_group_size(join->group) < limit)
		return true;
	FB_HASH_EACH (member, join->group->members)
		others += member != known && (member->joining || !preparing);
	return others < limit;
}

int16_t fb_classic_join(const struct fb_group_call *call, struct fb_group *group,
			const struct kw_JoinGroupRequest *request, struct kw_JoinGroupResponse *response)
{
	const struct join join = {call, group, request, response};
	struct fb_member *known = fb_member_find(group, request->memberId);

	if (!has_room(&join, known)) {
		if (known)
			fb_classic_remove(known);
		response->memberId = kw_str("");
		return KW_ERR_GROUP_MAX_SIZE_REACHED;
	}
	if (!fb_group_accepts_protocols(group, request))
		return KW_ERR_INCONSISTENT_GROUP_PROTOCOL;
	return request->memberId.n == 0 ? join_without_id(&join) : join_with_id(&join);
}
