/* A share consumer of group g on partition 0 of topic t. */
#ifndef KASSAY_FAKEBROKER_TESTS_SHARE_H
#define KASSAY_FAKEBROKER_TESTS_SHARE_H

#include "fakebroker/tests/support/talk.h"

#define SHARE_JOIN "{'groupId': 'g', 'memberId': '%s', 'subscribedTopicNames': ['t']}"
#define SHARE_SESSION "'groupId': 'g', 'memberId': '%s', 'shareSessionEpoch': %d"
#define THREE_RECORDS "{'batches': [{'records': [{'value': 'v', 'repeat': 3}]}]}"

enum { ACCEPT = 1, RELEASE, REJECT, RENEW };

struct sharer {
	struct running *run;
	struct kc_conn *conn;
	const char *id, *topic_id;
	int epoch;
};

static inline struct sharer share_join(struct running *r, struct kc_conn *conn, const char *id)
{
	struct sharer member = {.run = r, .conn = conn, .id = id};
	json_t *response;

	json_decref(talk(r, conn, "FindCoordinator", 3, "{'key': 'g'}"));
	response = talk(r, conn, "ShareGroupHeartbeat", 1, SHARE_JOIN, id);
	member.topic_id = kw_sprintf(&r->arena, "%s", str_at(response, "assignment.topicPartitions.0.topicId"));
	json_decref(response);
	return member;
}

static inline const char *share_topics(const struct sharer *member, const char *acks)
{
	return kw_sprintf(&member->run->arena, "{'topicId': '%s', 'partitions': [{'acknowledgementBatches': [%s]}]}",
			  member->topic_id, acks);
}

static inline void share_send_fetch(struct sharer *member, int wait_ms, const char *acks)
{
	tell(member->run, member->conn, "ShareFetch", 2,
	     "{" SHARE_SESSION ", 'maxWaitMs': %d, 'minBytes': 1, 'maxRecords': 9, 'batchSize': 9, 'topics': [%s]}",
	     member->id, member->epoch, wait_ms, member->epoch == 0 || *acks ? share_topics(member, acks) : "");
	member->epoch++;
}

/* The response's errors, and its acquired ranges as FIRST-LASTxCOUNT. */
static inline const char *share_receive(const struct sharer *member)
{
	json_t *response = hear(member->run, member->conn, "ShareFetch", 2), *range;
	json_t *partition = at(response, "responses.0.partitions.0");
	json_t *errors[] = {at(response, "errorCode"), at(partition, "errorCode"),
			    at(partition, "acknowledgeErrorCode")};
	struct kw_arena *arena = &member->run->arena;
	const char *text = "";
	size_t i;

	for (i = 0; i < sizeof errors / sizeof *errors; i++)
		if (json_integer_value(errors[i]))
			text = kw_sprintf(arena, "%s %s", text, kw_error_name((int)json_integer_value(errors[i])));
	json_array_foreach (at(partition, "acquiredRecords"), i, range)
		text = kw_sprintf(arena, "%s %d-%dx%d", text, (int)num_at(range, "firstOffset"),
				  (int)num_at(range, "lastOffset"), (int)num_at(range, "deliveryCount"));
	json_decref(response);
	return *text ? text + 1 : text;
}

static inline const char *share_fetch(struct sharer *member, const char *acks)
{
	share_send_fetch(member, 0, acks);
	return share_receive(member);
}

/* The partition's error code. */
static inline int64_t share_ack(struct sharer *member, int first, int last, int type)
{
	const char *acks =
		kw_sprintf(&member->run->arena, "{'firstOffset': %d, 'lastOffset': %d, 'acknowledgeTypes': [%d]}",
			   first, last, type);

	return ask_num(member->run, member->conn, "responses.0.partitions.0.errorCode", "ShareAcknowledge", 2,
		       "{" SHARE_SESSION ", 'isRenewAck': %s, 'topics': [%s]}", member->id, member->epoch++,
		       type == RENEW ? "true" : "false", share_topics(member, acks));
}

#endif
