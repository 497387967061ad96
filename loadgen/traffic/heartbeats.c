/* The ConsumerGroupHeartbeat by which a workload's members join and stay in a group of KIP-848. As in Java, a heartbeat
 * has only the members that have changed, and all of them after a failure. */
#include <inttypes.h>

#include "lib/wire/errors.h"
#include "loadgen/traffic/internal.h"

static bool add_partitions(struct lg_traffic *traffic, const struct lg_consumer *member,
			   struct kw_ConsumerGroupHeartbeatRequest *request)
{
	struct kw_ConsumerGroupHeartbeatRequest_TopicPartitions *topics =
		LG_NEW(ConsumerGroupHeartbeatRequest_TopicPartitions, member->group->ntopics);
	int32_t *partitions = kw_alloc(&traffic->scratch, (size_t)(member->nassigned + 1) * sizeof *partitions), n = 0;

	for (int32_t i = 0; i < member->nassigned && topics && partitions; i++) {
		const struct lg_slot *slot = &traffic->slots[member->assigned[i]->slot];

		if (lg_consumer_begins_topic(traffic, member, i)) {
			topics[n].topicId = traffic->roles.topic_ids[slot->topic];
			topics[n++].partitions.v = &partitions[i];
		}
		topics[n - 1].partitions.n++;
		partitions[i] = slot->partition;
	}
	request->topicPartitions.v = topics;
	request->topicPartitions.n = n;
	return topics && partitions;
}

/* The member chooses its own id, and keeps it for life. */
static bool choose_id(struct lg_traffic *traffic, struct lg_consumer *member)
{
	char id[32];

	snprintf(id, sizeof id, "%016" PRIx64 "%06d", lg_mix((uint64_t)lg_wall(), 0, 0),
		 (int)(member->client - traffic->clients));
	return member->id.n > 0 || lg_consumer_set_id(member, kw_str(id), &(struct kt_err){0}) == 0;
}

static void *build(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	struct lg_consumer *member = exchange->client->consumer;
	struct kw_ConsumerGroupHeartbeatRequest *request = LG_NEW(ConsumerGroupHeartbeatRequest, 1);
	bool is_full = member->state == LG_MUST_JOIN || member->must_resend;

	if (!request || !choose_id(traffic, member))
		return NULL;
	request->groupId = kw_str(member->group->id);
	request->memberId = member->id;
	request->memberEpoch = member->state == LG_MUST_JOIN ? 0 : member->generation;
	request->subscribedTopicNames.n = request->topicPartitions.n = -1;
	exchange->offset = member->generation;
	if (is_full) {
		request->rebalanceTimeoutMs = LG_REBALANCE_MS;
		request->subscribedTopicNames.v = lg_group_topic_names(traffic, member->group);
		request->subscribedTopicNames.n = member->group->ntopics;
	}
	if ((is_full && !request->subscribedTopicNames.v) ||
	    ((is_full || member->must_acknowledge) && !add_partitions(traffic, member, request)))
		return NULL;
	return request;
}

static void fail(struct lg_traffic *traffic, struct lg_exchange *exchange, const struct kt_err *cause)
{
	struct lg_consumer *member = exchange->client->consumer;

	(void)cause;
	member->is_pending = false;
	member->must_resend = member->must_beat = true;
	member->retry_at = lg_now() + LG_RETRY_PAUSE;
	lg_client_wake(traffic, exchange->client);
}

/* A coordinator repeats the assignment after a heartbeat with all members, which needs no acknowledgement. */
static int take_assignment(struct lg_traffic *traffic, struct lg_consumer *member,
			   const struct kw_ConsumerGroupHeartbeatResponse_Assignment *assignment, struct kt_err *err)
{
	int32_t before = member->nassigned, kept = 0;

	lg_consumer_revoke(member);
	for (int32_t t = 0, nth = 0; t < assignment->topicPartitions.n && !err->code; t++) {
		const struct kw_ConsumerGroupHeartbeatResponse_TopicPartitions *topic =
			&assignment->topicPartitions.v[t];

		nth = lg_group_find_topic(traffic, member->group, KW_NULL_STR, &topic->topicId, nth < 0 ? 0 : nth);
		lg_consumer_claim(member, nth, topic->partitions.v, topic->partitions.n, err);
	}
	for (int32_t i = 0; i < before; i++)
		kept += member->assigned[i]->owner == member;
	lg_consumer_list(member);
	member->must_acknowledge = kept != before || kept != member->nassigned;
	member->must_read_offsets |= member->nassigned > kept;
	return err->code;
}

static int take(struct lg_traffic *traffic, struct lg_exchange *exchange, const void *body, int64_t now,
		struct kt_err *err)
{
	const struct kw_ConsumerGroupHeartbeatResponse *response = body;
	struct lg_consumer *member = exchange->client->consumer;

	if (response->errorCode) {
		fail(traffic, exchange, NULL);
		return lg_consumer_complain(traffic, exchange, response->errorCode, err);
	}
	if (member->state == LG_MUST_JOIN)
		member->group->joined_at = now;
	member->state = LG_MEMBER;
	member->is_pending = member->must_resend = member->must_acknowledge = false;
	member->generation = response->memberEpoch;
	member->beat_interval = response->heartbeatIntervalMs * LG_MS;
	if (response->memberId.n > 0)
		lg_consumer_set_id(member, response->memberId, err);
	if (response->assignment)
		take_assignment(traffic, member, response->assignment, err);
	lg_group_review(traffic, member->group, now);
	lg_client_wake(traffic, exchange->client);
	return err->code;
}

const struct lg_request_type lg_group_heartbeat_type = {LG_GROUP_HEARTBEAT, LG_TO_GROUP, build, take, fail};
