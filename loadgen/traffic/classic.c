/* The requests by which a workload's members join and stay in a group of the classic protocol. */
#include "lib/client/retry.h"
#include "lib/wire/errors.h"
#include "loadgen/client/consumer_protocol.h"
#include "loadgen/traffic/internal.h"

/* ---- JoinGroup ---- */

void *lg_build_join(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	const struct lg_consumer *member = exchange->client->consumer;
	const struct lg_group *group = member->group;
	struct kw_str *topics = lg_group_topic_names(traffic, group);

	exchange->offset = member->generation;
	if (!topics || !lg_exchange_add_part(exchange, NULL, traffic->session_ms))
		return NULL;
	return lg_join_request(group->id, member->id, topics, group->ntopics, traffic->session_ms, LG_REBALANCE_MS,
			       &traffic->scratch);
}

/* The member joins again after any error. */
static int take_error(struct lg_traffic *traffic, struct lg_exchange *exchange, int code, int64_t now,
		      struct kt_err *err)
{
	struct lg_consumer *member = exchange->client->consumer;

	member->state = LG_MUST_JOIN;
	member->retry_at = now + (code == KW_ERR_REBALANCE_IN_PROGRESS ? LG_SHORT_PAUSE : LG_RETRY_PAUSE);
	return lg_consumer_complain(traffic, exchange, code, err);
}

static void list_members(struct lg_group *group, const struct kw_JoinGroupResponse *response)
{
	for (struct lg_consumer *member = group->members; member < group->members + group->nmembers; member++) {
		member->is_listed = false;
		for (int32_t i = 0; i < response->members.n && !member->is_listed; i++)
			member->is_listed = kw_str_eq(response->members.v[i].memberId, member->id);
	}
}

static int take_join(struct lg_traffic *traffic, struct lg_exchange *exchange, const void *body, int64_t now,
		     struct kt_err *err)
{
	const struct kw_JoinGroupResponse *response = body;
	struct lg_consumer *member = exchange->client->consumer;
	int code = response->errorCode;

	member->is_pending = false;
	lg_client_wake(traffic, exchange->client);
	/* Another member may have shortened the timeout since this request was sent. */
	if (code == KW_ERR_INVALID_SESSION_TIMEOUT &&
	    (exchange->parts->offset != traffic->session_ms || lg_traffic_shorten(&traffic->session_ms)))
		return 0;
	if (code && code != KW_ERR_MEMBER_ID_REQUIRED)
		return take_error(traffic, exchange, code, now, err);
	if (lg_consumer_set_id(member, response->memberId, err) || code)
		return err->code;
	member->state = LG_MUST_SYNC;
	member->generation = response->generationId;
	member->beat_interval = traffic->session_ms / 4 * LG_MS;
	member->is_leader = kw_str_eq(response->leader, response->memberId);
	if (member->is_leader)
		list_members(member->group, response);
	return 0;
}

/* ---- SyncGroup ---- */

/* Every nth of the group's partitions, from `first` on. */
static struct kw_bytes encode_assignment(struct lg_traffic *traffic, const struct lg_group *group, int32_t first,
					 int32_t nth, struct kt_err *err)
{
	struct kw_ConsumerProtocolAssignment_TopicPartition *topics =
		LG_NEW(ConsumerProtocolAssignment_TopicPartition, group->ntopics);
	struct kw_ConsumerProtocolAssignment assignment = {.assignedPartitions = {topics, 0}};
	int32_t *partition =
		kw_alloc(&traffic->scratch, (size_t)(lg_group_readings(group) / nth + 1) * sizeof *partition);
	int32_t *n = &assignment.assignedPartitions.n, topic = -1;

	if (!topics || !partition)
		kt_fail(err, KT_ENOMEM, "out of memory");
	for (int32_t i = first; i < lg_group_readings(group) && topics && partition; i += nth) {
		const struct lg_slot *slot = &traffic->slots[group->readings[i].slot];

		if (slot->topic != topic) {
			topic = slot->topic;
			topics[*n].topic = traffic->names[topic];
			topics[(*n)++].partitions.v = partition;
		}
		topics[*n - 1].partitions.n++;
		*partition++ = slot->partition;
	}
	return lg_consumer_protocol_encode(&kw_msg_ConsumerProtocolAssignment, &assignment, &traffic->scratch, err);
}

/* The leader deals the partitions to the members that the coordinator has admitted. */
static bool add_assignments(struct lg_traffic *traffic, const struct lg_group *group,
			    struct kw_SyncGroupRequest *request)
{
	struct kt_err err = {0};
	int32_t n = 0;

	for (int i = 0; i < group->nmembers; i++)
		n += group->members[i].is_listed;
	request->assignments.v = LG_NEW(SyncGroupRequest_SyncGroupRequestAssignment, group->nmembers);
	for (int i = 0; i < group->nmembers && request->assignments.v; i++) {
		struct kw_SyncGroupRequest_SyncGroupRequestAssignment *one =
			&request->assignments.v[request->assignments.n];

		if (!group->members[i].is_listed)
			continue;
		one->memberId = group->members[i].id;
		one->assignment = encode_assignment(traffic, group, request->assignments.n++, n, &err);
	}
	return request->assignments.v && !err.code;
}

void *lg_build_sync(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	const struct lg_consumer *member = exchange->client->consumer;
	struct kw_SyncGroupRequest *request = LG_NEW(SyncGroupRequest, 1);

	if (!request ||
	    (member->is_leader && member->state == LG_MUST_SYNC && !add_assignments(traffic, member->group, request)))
		return NULL;
	request->groupId = kw_str(member->group->id);
	request->generationId = member->generation;
	request->memberId = member->id;
	request->protocolType = kw_str(LG_PROTOCOL_TYPE);
	request->protocolName = kw_str(LG_ASSIGNOR);
	exchange->offset = member->generation;
	return request;
}

/* A member for which the leader had nothing gets no bytes at all. */
static int take_assignment(struct lg_traffic *traffic, struct lg_consumer *member, struct kw_bytes bytes,
			   struct kt_err *err)
{
	const struct kw_ConsumerProtocolAssignment *assignment =
		bytes.n > 0 ? lg_consumer_assignment_decode(bytes, &traffic->scratch) : NULL;

	if (bytes.n > 0 && !assignment)
		return kt_fail(err, KT_ECORRUPT, "the SyncGroup response has no valid assignment");
	for (int32_t t = 0, nth = 0; assignment && t < assignment->assignedPartitions.n && !err->code; t++) {
		const struct kw_ConsumerProtocolAssignment_TopicPartition *topic = &assignment->assignedPartitions.v[t];

		nth = lg_group_find_topic(traffic, member->group, topic->topic, NULL, nth < 0 ? 0 : nth);
		lg_consumer_claim(member, nth, topic->partitions.v, topic->partitions.n, err);
	}
	lg_consumer_list(member);
	return err->code;
}

static int take_sync(struct lg_traffic *traffic, struct lg_exchange *exchange, const void *body, int64_t now,
		     struct kt_err *err)
{
	const struct kw_SyncGroupResponse *response = body;
	struct lg_consumer *member = exchange->client->consumer;

	member->is_pending = false;
	lg_client_wake(traffic, exchange->client);
	if (response->errorCode)
		return take_error(traffic, exchange, response->errorCode, now, err);
	if (take_assignment(traffic, member, response->assignment, err))
		return err->code;
	member->state = LG_MEMBER;
	member->has_joined = true;
	member->must_read_offsets |= member->nassigned > 0 && member->group->class->reads;
	member->beat_at = now;
	lg_group_review(traffic, member->group, now);
	return 0;
}

static void fail_to_join(struct lg_traffic *traffic, struct lg_exchange *exchange, const struct kt_err *cause)
{
	struct lg_consumer *member = exchange->client->consumer;

	(void)cause;
	member->is_pending = false;
	member->state = LG_MUST_JOIN;
	member->retry_at = lg_now() + LG_RETRY_PAUSE;
	lg_consumer_revoke(member);
	lg_client_wake(traffic, exchange->client);
}

/* ---- Heartbeat ---- */

static void *build_heartbeat(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	const struct lg_consumer *member = exchange->client->consumer;
	struct kw_HeartbeatRequest *request = LG_NEW(HeartbeatRequest, 1);

	if (!request)
		return NULL;
	request->groupId = kw_str(member->group->id);
	request->generationId = member->generation;
	request->memberId = member->id;
	exchange->offset = member->generation;
	return request;
}

static void end_heartbeat(struct lg_traffic *traffic, struct lg_exchange *exchange, const struct kt_err *cause)
{
	(void)traffic, (void)cause;
	exchange->client->consumer->is_beating &= exchange->source != NULL;
}

static int take_heartbeat(struct lg_traffic *traffic, struct lg_exchange *exchange, const void *body, int64_t now,
			  struct kt_err *err)
{
	const struct kw_HeartbeatResponse *response = body;

	(void)now;
	end_heartbeat(traffic, exchange, NULL);
	return response->errorCode ? lg_consumer_complain(traffic, exchange, response->errorCode, err) : 0;
}

const struct lg_request_type lg_join_type = {LG_JOIN_GROUP, LG_TO_GROUP, lg_build_join, take_join, fail_to_join};
const struct lg_request_type lg_sync_type = {LG_SYNC_GROUP, LG_TO_GROUP, lg_build_sync, take_sync, fail_to_join};
const struct lg_request_type lg_heartbeat_type = {LG_HEARTBEAT, LG_TO_GROUP, build_heartbeat, take_heartbeat,
						  end_heartbeat};
