/* Joining a group and staying in it: the classic protocol with eager rebalances, and the consumer protocol (KIP-848).
 */
#include <sys/param.h>

#include "loadgen/client/consumer_protocol.h"
#include "loadgen/group/member.h"
#include "loadgen/workload/clock.h"

enum { REBALANCE_MS = 300000, HEARTBEATS_PER_SESSION = 6, LEAVE_EPOCH = -1 };

static void take_id(struct lg_member *member, struct kw_str id)
{
	if (id.n > 0)
		snprintf(member->id, sizeof member->id, "%.*s", id.n, id.s);
}

static bool *new_assignment(struct lg_member *member)
{
	return lg_member_alloc(member, (size_t)member->group->history.npartitions, sizeof(bool));
}

static void add_partitions(const struct lg_member *member, bool *assigned, const int32_t *partitions, int32_t n)
{
	for (int32_t i = 0; i < n; i++)
		if (partitions[i] >= 0 && partitions[i] < member->group->history.npartitions)
			assigned[partitions[i]] = true;
}

/* ---- the classic protocol ---- */

static const struct kw_JoinGroupResponse *send_join(struct lg_member *member)
{
	struct kw_str topic = kw_str(member->group->history.topic);
	const struct kw_JoinGroupRequest *request =
		lg_join_request(member->group->id, kw_str(member->id), &topic, 1,
				(int32_t)(member->group->spec->session * 1e3), REBALANCE_MS, &member->arena);

	return request ? lg_member_call(member, KW_API_JoinGroup, request) : NULL;
}

/* The partitions rotate with the generation, so that every rebalance moves them. */
static void assign_all(struct lg_member *member, const struct kw_JoinGroupResponse *join,
		       struct kw_SyncGroupRequest *request)
{
	const struct lg_history *history = &member->group->history;
	int32_t n = MAX(join->members.n, 0);
	int32_t *partitions = lg_member_alloc(member, (size_t)history->npartitions, sizeof *partitions);

	request->assignments.v = lg_member_alloc(member, (size_t)n, sizeof *request->assignments.v);
	for (int32_t i = 0; partitions && request->assignments.v && i < n; i++) {
		struct kw_ConsumerProtocolAssignment_TopicPartition topic = {.topic = kw_str(history->topic),
									     .partitions = {partitions, 0}};
		struct kw_ConsumerProtocolAssignment assignment = {.assignedPartitions = {&topic, 1}};

		for (int64_t p = ((int64_t)i + (uint32_t)join->generationId) % n; p < history->npartitions; p += n)
			partitions[topic.partitions.n++] = (int32_t)p;
		request->assignments.v[request->assignments.n++] =
			(struct kw_SyncGroupRequest_SyncGroupRequestAssignment){
				.memberId = join->members.v[i].memberId,
				.assignment = lg_consumer_protocol_encode(&kw_msg_ConsumerProtocolAssignment,
									  &assignment, &member->arena, NULL)};
	}
}

static void take_assignment(struct lg_member *member, struct kw_bytes bytes, int64_t asked)
{
	const struct kw_ConsumerProtocolAssignment *assignment = lg_consumer_assignment_decode(bytes, &member->arena);
	bool *assigned = new_assignment(member);

	member->joined = true;
	if (!assigned || !assignment) {
		lg_history_error(&member->group->history, "SyncGroup", "no valid assignment");
		return;
	}
	for (int32_t t = 0; t < assignment->assignedPartitions.n; t++)
		add_partitions(member, assigned, assignment->assignedPartitions.v[t].partitions.v,
			       assignment->assignedPartitions.v[t].partitions.n);
	lg_member_assign(member, assigned, asked);
}

static void join_classic(struct lg_member *member)
{
	int64_t asked = lg_now();
	const struct kw_JoinGroupResponse *join = send_join(member);
	struct kw_SyncGroupRequest request = {.groupId = kw_str(member->group->id),
					      .groupInstanceId = KW_NULL_STR,
					      .protocolType = KW_NULL_STR,
					      .protocolName = KW_NULL_STR};
	const struct kw_SyncGroupResponse *sync;

	if (join && join->errorCode == KW_ERR_MEMBER_ID_REQUIRED) {
		take_id(member, join->memberId);
		join = send_join(member);
	}
	if (!join || lg_member_handle(member, KW_API_JoinGroup, join->errorCode))
		return;
	take_id(member, join->memberId);
	request.memberId = kw_str(member->id);
	request.generationId = member->generation = join->generationId;
	if (kw_str_is(join->leader, member->id))
		assign_all(member, join, &request);
	sync = lg_member_call(member, KW_API_SyncGroup, &request);
	if (sync && !lg_member_handle(member, KW_API_SyncGroup, sync->errorCode))
		take_assignment(member, sync->assignment, asked);
}

static void heartbeat_classic(struct lg_member *member)
{
	int64_t asked = lg_now();
	struct kw_HeartbeatRequest request = {.groupId = kw_str(member->group->id),
					      .generationId = member->generation,
					      .memberId = kw_str(member->id),
					      .groupInstanceId = KW_NULL_STR};
	const struct kw_HeartbeatResponse *response = lg_member_call(member, KW_API_Heartbeat, &request);

	if (!response || lg_member_handle(member, KW_API_Heartbeat, response->errorCode))
		return;
	member->steady_at = asked;
	member->heartbeat_at = asked + (int64_t)(member->group->spec->session * 1e9) / HEARTBEATS_PER_SESSION;
}

/* ---- the consumer protocol ---- */

/* Every request has all fields, so that a lost response needs no special care. */
static const struct kw_ConsumerGroupHeartbeatResponse *send_heartbeat(struct lg_member *member, int32_t epoch)
{
	const struct lg_history *history = &member->group->history;
	struct kw_ConsumerGroupHeartbeatRequest_TopicPartitions owned = {.topicId = member->topic_id};
	struct kw_str topic = kw_str(history->topic);
	struct kw_ConsumerGroupHeartbeatRequest request = {.groupId = kw_str(member->group->id),
							   .memberEpoch = epoch,
							   .instanceId = KW_NULL_STR,
							   .rackId = KW_NULL_STR,
							   .rebalanceTimeoutMs = REBALANCE_MS,
							   .subscribedTopicNames = {&topic, 1},
							   .subscribedTopicRegex = KW_NULL_STR,
							   .serverAssignor = KW_NULL_STR};

	if (!*member->id) {
		struct kw_uuid id;

		kw_uuid_random(&id);
		kw_uuid_text(id, member->id);
	}
	request.memberId = kw_str(member->id);
	owned.partitions.v = lg_member_alloc(member, (size_t)history->npartitions, sizeof *owned.partitions.v);
	for (int32_t p = 0; owned.partitions.v && p < history->npartitions; p++)
		if (member->owned[p].assigned)
			owned.partitions.v[owned.partitions.n++] = p;
	request.topicPartitions.v = &owned;
	request.topicPartitions.n = owned.partitions.n > 0;
	return lg_member_call(member, KW_API_ConsumerGroupHeartbeat, &request);
}

static void heartbeat_consumer(struct lg_member *member)
{
	int64_t asked = lg_now();
	const struct kw_ConsumerGroupHeartbeatResponse *response =
		send_heartbeat(member, member->joined ? member->generation : 0);
	bool *assigned = new_assignment(member);

	if (!response || !assigned || lg_member_handle(member, KW_API_ConsumerGroupHeartbeat, response->errorCode))
		return;
	take_id(member, response->memberId);
	member->joined = true;
	member->generation = response->memberEpoch;
	member->heartbeat_at = lg_now() + response->heartbeatIntervalMs * LG_MS;
	for (int32_t t = 0; response->assignment && t < response->assignment->topicPartitions.n; t++) {
		const struct kw_ConsumerGroupHeartbeatResponse_TopicPartitions *topic =
			&response->assignment->topicPartitions.v[t];

		member->topic_id = topic->topicId;
		add_partitions(member, assigned, topic->partitions.v, topic->partitions.n);
	}
	if (response->assignment && lg_member_assign(member, assigned, asked))
		member->heartbeat_at = 0; /* to acknowledge it */
	else
		member->steady_at = asked;
}

/* ---- either ---- */

void lg_member_keep_membership(struct lg_member *member)
{
	if (member->joined && lg_now() < member->heartbeat_at)
		return;
	if (member->group->spec->protocol != LG_CLASSIC) {
		heartbeat_consumer(member);
		return;
	}
	if (member->joined)
		heartbeat_classic(member);
	if (!member->joined)
		join_classic(member);
}

/* An eager rebalance stops all partitions. With KIP-848, only the broker knows the session timeout. */
void lg_member_await_expiry(const struct lg_member *member)
{
	const struct lg_group_spec *spec = member->group->spec;
	bool is_classic = spec->protocol == LG_CLASSIC;
	double renewal = is_classic ? MIN(2 * spec->session, spec->max_stall) : spec->max_stall;

	lg_history_await(&member->group->history, is_classic ? LG_ALL_MEMBERS : member->number,
			 (int64_t)(renewal * 1e9));
}

static bool leave_classic(struct lg_member *member)
{
	struct kw_LeaveGroupRequest request = {.groupId = kw_str(member->group->id), .memberId = kw_str(member->id)};
	const struct kw_LeaveGroupResponse *response = lg_member_call(member, KW_API_LeaveGroup, &request);

	return response && !lg_member_handle(member, KW_API_LeaveGroup, response->errorCode);
}

static bool leave_consumer(struct lg_member *member)
{
	const struct kw_ConsumerGroupHeartbeatResponse *response = send_heartbeat(member, LEAVE_EPOCH);

	return response && !lg_member_handle(member, KW_API_ConsumerGroupHeartbeat, response->errorCode);
}

/* Sends one leave request. Unless it succeeds, the member stays in the group until its session expires. The wait for
 * that begins first, so that it includes a coordinator move during the request. */
void lg_member_leave(struct lg_member *member)
{
	bool is_ordered = member->order == LG_LEAVE, has_left;

	lg_member_reset(member);
	if (!*member->id)
		return;
	if (is_ordered)
		lg_member_await_expiry(member);
	has_left = member->group->spec->protocol == LG_CLASSIC ? leave_classic(member) : leave_consumer(member);
	if (is_ordered && has_left)
		lg_history_await(&member->group->history, LG_NO_MEMBER, 0);
}
