/* Commits the offsets of a workload's members, and compares each OffsetFetch response with them.
 *
 * A group's positions only grow. So its offset must lie between the last commit that was acknowledged and the last one
 * that was sent, or be that of a commit without a response, which may take effect at any later time. Offsets are read
 * after a rebalance, from a new coordinator, with the rare requests, and at the end. */
#include <sys/param.h>

#include "lib/client/retry.h"
#include "lib/wire/errors.h"
#include "loadgen/traffic/internal.h"

/* From these versions on, OffsetFetch can wait for transactions, has a list of groups, and names topics by ids. */
enum { STABLE_SINCE = 7, GROUPS_SINCE = 8, TOPIC_IDS_SINCE = 10 };
/* A former coordinator may not know yet that it is one. So a wrong offset from a broker that has not acknowledged the
 * last commit counts only after so many reads, with a pause and a lookup between them. */
enum { CONFIRMING_READS = 4 };

#define CONFIRMATION_PAUSE (500 * LG_MS)

/* ---- OffsetCommit ---- */

void lg_commit_acknowledge(struct lg_reading *reading, int64_t offset, int32_t node)
{
	reading->committed.low = offset;
	reading->committed_at = node;
}

struct lg_exchange_queue *lg_commit_hold(const struct lg_exchange *exchange)
{
	struct lg_consumer *member = exchange->client->consumer;

	return member->must_read_offsets ? &member->held_commits : NULL;
}

static void *build_commit(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	const struct lg_consumer *member = exchange->client->consumer;
	struct kw_OffsetCommitRequest *request = LG_NEW(OffsetCommitRequest, 1);
	struct kw_OffsetCommitRequest_OffsetCommitRequestTopic *topics =
		LG_NEW(OffsetCommitRequest_OffsetCommitRequestTopic, member->group->ntopics);
	struct kw_OffsetCommitRequest_OffsetCommitRequestPartition *partitions =
		LG_NEW(OffsetCommitRequest_OffsetCommitRequestPartition, member->nassigned + 1);
	int32_t n = 0;

	if (!request || !topics || !partitions)
		return NULL;
	for (int32_t i = 0; i < member->nassigned; i++) {
		struct lg_reading *reading = member->assigned[i];
		const struct lg_slot *slot = &traffic->slots[reading->slot];

		if (lg_consumer_begins_topic(traffic, member, i)) {
			topics[n].name = traffic->names[slot->topic];
			topics[n].topicId = traffic->roles.topic_ids[slot->topic];
			topics[n++].partitions.v = &partitions[i];
		}
		topics[n - 1].partitions.n++;
		partitions[i].partitionIndex = slot->partition;
		partitions[i].committedOffset = reading->committed.high = reading->position;
		partitions[i].committedLeaderEpoch = reading->position > 0 ? traffic->roles.epochs[reading->slot] : -1;
		if (!lg_exchange_add_part(exchange, reading, reading->position))
			return NULL;
	}
	request->groupId = kw_str(member->group->id);
	request->generationIdOrMemberEpoch = member->generation;
	request->memberId = member->id;
	request->topics.v = topics;
	request->topics.n = n;
	exchange->offset = member->generation;
	return request;
}

static int take_commit(struct lg_traffic *traffic, struct lg_exchange *exchange, const void *body, int64_t now,
		       struct kt_err *err)
{
	const struct kw_OffsetCommitResponse *response = body;
	int code = KW_ERR_NONE;

	(void)now;
	for (int32_t t = 0; t < response->topics.n; t++)
		for (int32_t i = 0; i < response->topics.v[t].partitions.n && !code; i++)
			code = response->topics.v[t].partitions.v[i].errorCode;
	for (int32_t i = 0; i < exchange->nparts && !code; i++)
		lg_commit_acknowledge(exchange->parts[i].subject, exchange->parts[i].offset, exchange->node);
	return code ? lg_consumer_complain(traffic, exchange, code, err) : 0;
}

static void fail_commit(struct lg_traffic *traffic, struct lg_exchange *exchange, const struct kt_err *cause)
{
	(void)traffic, (void)cause;
	for (const struct lg_part *part = exchange->parts; part < exchange->parts + exchange->nparts; part++) {
		struct lg_offset_range *doubt = &((struct lg_reading *)part->subject)->in_doubt;

		*doubt = (struct lg_offset_range){MIN(doubt->low, part->offset), MAX(doubt->high, part->offset)};
	}
}

bool lg_start_commit(struct lg_traffic *traffic, struct lg_source *source, struct lg_client *client, int64_t intended)
{
	static const struct lg_request_type type = {LG_COMMIT, LG_TO_GROUP, build_commit, take_commit, fail_commit};
	struct lg_exchange request = lg_request_of(&type, client, source, intended);

	if (client->consumer->nassigned == 0)
		return false;
	lg_sender_submit(traffic->sender, &request);
	return true;
}

/* ---- OffsetFetch ---- */

/* The last check asks for all of the group's partitions. A part keeps the lowest offset that its response may have.
 * Until the end, the offsets of transactions may still be on their way. */
static bool add_parts(const struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	const struct lg_consumer *member = exchange->client->consumer;
	bool is_last = traffic->stage == LG_CLOSING, has_memory = true;

	for (int32_t i = 0; i < (is_last ? lg_group_readings(member->group) : member->nassigned) && has_memory; i++) {
		struct lg_reading *reading = is_last ? &member->group->readings[i] : member->assigned[i];
		bool is_binding = is_last || !exchange->client->producer;

		has_memory = lg_exchange_add_part(exchange, reading, is_binding ? reading->committed.low : INT64_MIN);
	}
	return has_memory;
}

static void *build_fetch(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	const struct lg_group *group = exchange->client->consumer->group;
	struct kw_OffsetFetchRequest *request = LG_NEW(OffsetFetchRequest, 1);
	struct kw_OffsetFetchRequest_OffsetFetchRequestGroup *one =
		LG_NEW(OffsetFetchRequest_OffsetFetchRequestGroup, 1);
	struct kw_OffsetFetchRequest_OffsetFetchRequestTopic *old =
		LG_NEW(OffsetFetchRequest_OffsetFetchRequestTopic, group->ntopics);
	struct kw_OffsetFetchRequest_OffsetFetchRequestTopics *topics =
		LG_NEW(OffsetFetchRequest_OffsetFetchRequestTopics, group->ntopics);
	int32_t *partitions = kw_alloc(&traffic->scratch, (size_t)lg_group_readings(group) * sizeof *partitions);
	int32_t n = 0, topic = -1;

	if (!request || !one || !old || !topics || !partitions || !add_parts(traffic, exchange))
		return NULL;
	for (int32_t i = 0; i < exchange->nparts; i++) {
		const struct lg_reading *reading = exchange->parts[i].subject;

		if (lg_reading_topic(traffic, reading) != topic) {
			topic = lg_reading_topic(traffic, reading);
			old[n].name = topics[n].name = traffic->names[topic];
			topics[n].topicId = traffic->roles.topic_ids[topic];
			old[n].partitionIndexes.v = topics[n].partitionIndexes.v = &partitions[i];
			n++;
		}
		old[n - 1].partitionIndexes.n = ++topics[n - 1].partitionIndexes.n;
		partitions[i] = traffic->slots[reading->slot].partition;
	}
	request->requireStable = exchange->version >= STABLE_SINCE && !exchange->source;
	if (exchange->version < GROUPS_SINCE) {
		request->groupId = kw_str(group->id);
		request->topics.v = old;
		request->topics.n = n;
		return request;
	}
	one->groupId = kw_str(group->id);
	one->topics.v = topics;
	one->topics.n = n;
	request->groups.v = one;
	request->groups.n = 1;
	return request;
}

/* Stores the offset by the partition's position among the group's. */
static void note_offset(const struct lg_group *group, int32_t nth_topic, int32_t partition, int64_t offset,
			int64_t *offsets)
{
	const struct lg_reading *reading = lg_group_reading(group, nth_topic, partition);

	if (reading)
		offsets[reading - group->readings] = offset;
}

static void read_offsets(const struct lg_traffic *traffic, const struct lg_exchange *exchange,
			 const struct kw_OffsetFetchResponse *response, int64_t *offsets)
{
	const struct lg_group *group = exchange->client->consumer->group;

	for (int32_t i = 0; i < lg_group_readings(group); i++)
		offsets[i] = -1;
	for (int32_t t = 0; t < response->topics.n; t++) {
		const struct kw_OffsetFetchResponse_OffsetFetchResponseTopic *topic = &response->topics.v[t];
		int32_t nth = lg_group_find_topic(traffic, group, topic->name, NULL, 0);

		for (int32_t i = 0; i < topic->partitions.n; i++)
			note_offset(group, nth, topic->partitions.v[i].partitionIndex,
				    topic->partitions.v[i].committedOffset, offsets);
	}
	for (int32_t t = 0; response->groups.n > 0 && t < response->groups.v->topics.n; t++) {
		const struct kw_OffsetFetchResponse_OffsetFetchResponseTopics *topic = &response->groups.v->topics.v[t];
		int32_t nth = lg_group_find_topic(traffic, group, topic->name,
						  exchange->version >= TOPIC_IDS_SINCE ? &topic->topicId : NULL, 0);

		for (int32_t i = 0; i < topic->partitions.n; i++)
			note_offset(group, nth, topic->partitions.v[i].partitionIndex,
				    topic->partitions.v[i].committedOffset, offsets);
	}
}

/* Returns false if the offsets must be read again. */
static bool compare(struct lg_traffic *traffic, const struct lg_exchange *exchange, const int64_t *offsets)
{
	struct lg_consumer *member = exchange->client->consumer;
	const struct lg_group *group = member->group;
	struct lg_load *load = traffic->load;

	for (const struct lg_part *part = exchange->parts; part < exchange->parts + exchange->nparts; part++) {
		struct lg_reading *reading = part->subject;
		int64_t offset = offsets[reading - group->readings];

		if (part->offset == INT64_MIN || reading->has_wrong_commit ||
		    (offset >= part->offset && offset <= reading->committed.high) ||
		    (offset >= reading->in_doubt.low && offset <= reading->in_doubt.high))
			continue;
		if (reading->committed_at != exchange->node && member->wrong_reads + 1 < CONFIRMING_READS)
			return false;
		reading->has_wrong_commit = true;
		if (load->wrong_commits++ == 0)
			snprintf(load->wrong_commit, sizeof load->wrong_commit,
				 "group %.250s committed offset %lld%s, but OffsetFetch returns %lld", group->id,
				 (long long)part->offset, exchange->client->producer ? " in a transaction" : "",
				 (long long)offset);
	}
	return true;
}

static void fail_fetch(struct lg_traffic *traffic, struct lg_exchange *exchange, const struct kt_err *cause)
{
	struct lg_consumer *member = exchange->client->consumer;

	(void)cause;
	if (exchange->source)
		return;
	member->is_reading_offsets = false;
	member->read_offsets_at = lg_now() + LG_SHORT_PAUSE;
	lg_client_wake_soon(traffic, exchange->client);
}

static int take_fetch(struct lg_traffic *traffic, struct lg_exchange *exchange, const void *response, int64_t now,
		      struct kt_err *err)
{
	struct lg_consumer *member = exchange->client->consumer;
	int code = kc_first_error(KW_API_OffsetFetch, response);
	int64_t *offsets = kw_alloc(&traffic->scratch, (size_t)lg_group_readings(member->group) * sizeof *offsets);

	if (code) {
		fail_fetch(traffic, exchange, NULL);
		/* Commits do not wait for a broker that rejects this request for good. */
		member->must_read_offsets &= kc_is_retriable(code) || traffic->stage == LG_CLOSING;
		return lg_traffic_complain(traffic, exchange, -1, code, KW_NULL_STR, err);
	}
	if (!offsets)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	if (!exchange->source)
		member->must_read_offsets = member->is_reading_offsets = false;
	lg_client_wake(traffic, exchange->client);
	read_offsets(traffic, exchange, response, offsets);
	if (!traffic->load || !traffic->load->plan->verify || compare(traffic, exchange, offsets)) {
		member->wrong_reads = 0;
		return 0;
	}
	member->wrong_reads += !exchange->source;
	member->must_read_offsets = true;
	member->read_offsets_at = now + CONFIRMATION_PAUSE;
	member->group->coordinator->is_doubted = traffic->roles.is_stale = true;
	return 0;
}

void lg_commits_note_coordinator(struct lg_traffic *traffic, struct lg_group *group)
{
	if (group->coordinator->node < 0 || group->coordinator->node == group->last_coordinator)
		return;
	group->last_coordinator = group->coordinator->node;
	for (int i = 0; i < group->nmembers && lg_traffic_counts(traffic) && group->class->commit_rate > 0; i++)
		group->members[i].must_read_offsets = true;
}

bool lg_start_offset_fetch(struct lg_traffic *traffic, struct lg_source *source, struct lg_client *client,
			   int64_t intended)
{
	static const struct lg_request_type type = {LG_OFFSET_FETCH, LG_TO_GROUP, build_fetch, take_fetch, fail_fetch};
	struct lg_exchange request = lg_request_of(&type, client, source, intended);

	request.is_background = !source;
	lg_sender_submit(traffic->sender, &request);
	return true;
}

void lg_commits_act(struct lg_traffic *traffic, struct lg_consumer *member, int64_t now)
{
	if (!member->must_read_offsets)
		lg_sender_release(traffic->sender, &member->held_commits, false);
	if (!member->must_read_offsets || member->is_reading_offsets)
		return;
	if (now < member->read_offsets_at) {
		lg_client_wake_soon(traffic, member->client);
		return;
	}
	member->is_reading_offsets = true;
	lg_start_offset_fetch(traffic, NULL, member->client, now);
}
