/* The Fetch requests of a workload's members.
 *
 * A member has at most one in flight to each broker, and a partition is in at most one. The next follows the response,
 * unless the class has a least time between fetches. With a session, a request lists only the partitions whose offset
 * or leader epoch has changed. If a partition leaves the session, a new one replaces it. */
#include <math.h>
#include <sys/param.h>

#include "lib/wire/errors.h"
#include "loadgen/client/admin.h"
#include "loadgen/traffic/internal.h"

/* Java's defaults. */
enum { PARTITION_MAX_BYTES = 1 << 20, FETCH_MAX_BYTES = 50 << 20 };
enum { SESSIONS_SINCE = 7, TOPIC_IDS_SINCE = 13, NO_SESSION_EPOCH = -1 };

static const struct lg_request_type fetch_type, close_type, reset_type;

/* ---- the least time between fetches ---- */

void lg_consumer_pace(struct lg_consumer *member, double fetch_at)
{
	struct lg_readers *readers = member->group->readers;

	member->may_fetch = false;
	member->fetch_at = fetch_at;
	member->next_paced = NULL;
	*(readers->first_paced ? &readers->last_paced->next_paced : &readers->first_paced) = member;
	readers->last_paced = member;
}

int64_t lg_fetches_pace(struct lg_traffic *traffic, int64_t now)
{
	const struct lg_pace *pace = &traffic->pace;
	double time = lg_traffic_time(traffic, now), soonest = INFINITY;

	for (int c = 0; c < traffic->workload->nconsumers; c++) {
		struct lg_consumer *member;

		while ((member = traffic->readers[c].first_paced) && member->fetch_at <= time) {
			traffic->readers[c].first_paced = member->next_paced;
			member->may_fetch = true;
			lg_client_wake(traffic, member->client);
		}
		soonest = member ? fmin(soonest, member->fetch_at - pace->at_arrival) : soonest;
	}
	if (pace->speed == 0 || soonest >= 1 / traffic->workload->rate)
		return INT64_MAX;
	return pace->intended + (int64_t)(soonest / pace->speed * 1e9) + 1;
}

/* ---- sending ---- */

static bool is_fetchable(const struct lg_reading *reading, int64_t now)
{
	return !reading->is_fetching && !reading->is_out_of_range && now >= reading->retry_at;
}

/* NULL without memory. */
static struct lg_fetch_session *fetcher_for(struct lg_traffic *traffic, struct lg_consumer *member, int32_t node)
{
	struct lg_fetch_session *fetcher = member->fetchers;

	while (fetcher && fetcher->node != node)
		fetcher = fetcher->next;
	if (fetcher || !(fetcher = kw_alloc(&traffic->arena, sizeof *fetcher)))
		return fetcher;
	*fetcher = (struct lg_fetch_session){.next = member->fetchers, .node = node};
	return member->fetchers = fetcher;
}

static void submit(struct lg_traffic *traffic, const struct lg_request_type *type, struct lg_consumer *member,
		   struct lg_fetch_session *fetcher, int64_t now)
{
	const struct lg_consumer_class *class = member->group->class;
	struct lg_exchange request = lg_request_of(type, member->client, NULL, now);

	request.lane = member->fetch_lane;
	request.is_background = traffic->load || lg_fetches_follow_data(class) || traffic->stage != LG_RUNNING;
	request.wait_ms = type == &fetch_type ? class->max_wait_ms : 0;
	request.context = fetcher;
	fetcher->is_pending = true;
	fetcher->sent_at = now;
	lg_sender_submit(traffic->sender, &request);
}

static void reset_position(struct lg_traffic *traffic, struct lg_consumer *member, struct lg_reading *reading,
			   int64_t now)
{
	struct lg_exchange request = lg_request_of(&reset_type, member->client, NULL, now);

	request.lane = member->fetch_lane;
	request.is_background = true;
	request.slot = reading->slot;
	request.context = reading;
	reading->is_resetting = true;
	lg_sender_submit(traffic->sender, &request);
}

/* With a least time between fetches, the brokers take turns, and a fetch that is a little late keeps the rhythm. In a
 * drain, such members fetch at once, but only while they are behind. */
void lg_fetches_act(struct lg_traffic *traffic, struct lg_consumer *member, int64_t now)
{
	const struct lg_consumer_class *class = member->group->class;
	bool is_paced = class->fetch_interval > 0 && traffic->stage == LG_RUNNING;
	bool skips_ends = traffic->stage == LG_DRAINING && (class->fetch_interval > 0 || class->max_wait_ms == 0);
	struct lg_fetch_session *next = NULL;

	for (struct lg_fetch_session *it = member->fetchers; it && traffic->stage == LG_CLOSING; it = it->next)
		if (it->session_id && !it->is_pending)
			submit(traffic, &close_type, member, it, now);
	if (!lg_group_is_reading(traffic, member->group, now) || (is_paced && !member->may_fetch))
		return;
	for (int32_t i = 0; i < member->nassigned; i++) {
		struct lg_reading *reading = member->assigned[i];
		int32_t node = traffic->roles.leaders[reading->slot];
		struct lg_fetch_session *fetcher;

		if (reading->is_out_of_range && !reading->is_resetting && now >= reading->retry_at)
			reset_position(traffic, member, reading, now);
		if (node < 0 || !is_fetchable(reading, now) ||
		    (skips_ends && reading->position >= lg_reading_end(traffic, reading)) ||
		    !(fetcher = fetcher_for(traffic, member, node)) || fetcher->is_pending)
			continue;
		if (!is_paced)
			submit(traffic, &fetch_type, member, fetcher, now);
		else if (!next || fetcher->sent_at < next->sent_at)
			next = fetcher;
	}
	if (!next)
		return;
	lg_consumer_pace(member, fmax(member->fetch_at, lg_traffic_time(traffic, now) - class->fetch_interval) +
					 class->fetch_interval);
	submit(traffic, &fetch_type, member, next, now);
}

/* A request in flight is obsolete once one of its partitions has another leader, and one that waits once its broker
 * leads none of the member's. */
int32_t lg_fetch_route(const struct lg_traffic *traffic, const struct lg_exchange *exchange)
{
	const struct lg_consumer *member = exchange->client->consumer;
	const struct lg_fetch_session *fetcher = exchange->context;

	for (int32_t i = 0; i < exchange->nparts; i++) {
		int32_t leader = traffic->roles.leaders[((const struct lg_reading *)exchange->parts[i].subject)->slot];

		if (leader >= 0 && leader != fetcher->node)
			return LG_OBSOLETE;
	}
	for (int32_t i = 0; i < member->nassigned; i++)
		if (traffic->roles.leaders[member->assigned[i]->slot] == fetcher->node)
			return fetcher->node;
	return exchange->sent || exchange->type == &close_type ? fetcher->node : LG_OBSOLETE;
}

/* Each part keeps the offset up to which its response must have records. Without a session, the first partition
 * changes, so that a full response starves none. Returns how many of them the session has, or -1 without memory. */
static int32_t add_parts(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	const struct lg_consumer *member = exchange->client->consumer;
	struct lg_fetch_session *fetcher = exchange->context;
	int32_t at = fetcher->was_full && member->nassigned > 0 ? lg_traffic_draw(traffic, member->nassigned) : 0;
	int32_t known = 0;
	int64_t now = lg_now();

	for (int32_t i = 0; i < member->nassigned; i++, at = at + 1 < member->nassigned ? at + 1 : 0) {
		struct lg_reading *reading = member->assigned[at];

		if (traffic->roles.leaders[reading->slot] != fetcher->node || !is_fetchable(reading, now))
			continue;
		if (!lg_exchange_add_part(exchange, reading, lg_reading_visible_end(traffic, member->group, reading)))
			return -1;
		reading->is_fetching = true;
		known += reading->session == fetcher && reading->session_request == fetcher->requests;
	}
	return known;
}

static bool add_partitions(struct lg_traffic *traffic, const struct lg_exchange *exchange,
			   struct kw_FetchRequest *request)
{
	struct lg_fetch_session *fetcher = exchange->context;
	struct kw_FetchRequest_FetchPartition *partition;
	int32_t n = 0, topic = -1;

	for (int32_t i = 0; i < exchange->nparts; i++) {
		struct lg_reading *reading = exchange->parts[i].subject;

		reading->is_listed = request->sessionEpoch <= 0 || reading->session != fetcher ||
				     reading->session_request != fetcher->requests ||
				     reading->session_offset != reading->position ||
				     reading->session_epoch != traffic->roles.epochs[reading->slot];
		reading->session = fetcher;
		reading->session_request = fetcher->requests + 1;
		reading->session_offset = reading->position;
		reading->session_epoch = traffic->roles.epochs[reading->slot];
		n += reading->is_listed;
	}
	request->topics.v = LG_NEW(FetchRequest_FetchTopic, MAX(n, 1));
	partition = LG_NEW(FetchRequest_FetchPartition, MAX(n, 1));
	for (int32_t i = 0; i < exchange->nparts && request->topics.v && partition; i++) {
		const struct lg_reading *reading = exchange->parts[i].subject;

		if (!reading->is_listed)
			continue;
		if (lg_reading_topic(traffic, reading) != topic) {
			struct kw_FetchRequest_FetchTopic *added = &request->topics.v[request->topics.n++];

			topic = lg_reading_topic(traffic, reading);
			added->topic = traffic->names[topic];
			added->topicId = traffic->roles.topic_ids[topic];
			added->partitions.v = partition;
		}
		request->topics.v[request->topics.n - 1].partitions.n++;
		partition->partition = traffic->slots[reading->slot].partition;
		partition->currentLeaderEpoch = reading->session_epoch;
		partition->fetchOffset = reading->position;
		partition++->partitionMaxBytes = PARTITION_MAX_BYTES;
	}
	return request->topics.v && partition;
}

static void *build_fetch(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	const struct lg_consumer_class *class = exchange->client->consumer->group->class;
	struct lg_fetch_session *fetcher = exchange->context;
	struct kw_FetchRequest *request = LG_NEW(FetchRequest, 1);
	int32_t known = add_parts(traffic, exchange);

	if (!request || known < 0)
		return NULL;
	if (known < fetcher->session_size)
		fetcher->session_epoch = 0;
	if (class->has_sessions && exchange->version >= SESSIONS_SINCE) {
		request->sessionId = fetcher->session_id;
		request->sessionEpoch = fetcher->session_epoch;
	}
	request->maxWaitMs = class->max_wait_ms;
	request->minBytes = class->min_bytes;
	request->maxBytes = FETCH_MAX_BYTES;
	request->isolationLevel = (int8_t) class->reads_committed;
	if (!add_partitions(traffic, exchange, request))
		return NULL;
	fetcher->requests++;
	fetcher->session_size = exchange->nparts;
	return request;
}

/* ---- responses ---- */

static void pause_reading(struct lg_reading *reading, int64_t now)
{
	reading->retry_at = now + LG_RETRY_PAUSE;
}

static void take_failure(const struct lg_traffic *traffic, const struct lg_exchange *exchange,
			 struct lg_reading *reading, int weight, int64_t now)
{
	if (reading->position < lg_reading_end(traffic, reading))
		lg_reading_withhold(reading, exchange->node, weight, now);
	pause_reading(reading, now);
}

/* A measurement's consumers go on behind the records that were trimmed. A new leader epoch only asks for a lookup. */
static int take_error(struct lg_traffic *traffic, struct lg_exchange *exchange, struct lg_reading *reading, int code,
		      int64_t now, struct kt_err *err)
{
	take_failure(traffic, exchange, reading, 1, now);
	if (code == KW_ERR_OFFSET_OUT_OF_RANGE) {
		exchange->has_failed = true;
		reading->is_out_of_range = reading->position == reading->session_offset;
		return 0;
	}
	if (code != KW_ERR_FENCED_LEADER_EPOCH && code != KW_ERR_UNKNOWN_LEADER_EPOCH)
		return lg_traffic_complain(traffic, exchange, reading->slot, code, KW_NULL_STR, err);
	traffic->roles.is_stale = true;
	return 0;
}

static int take_topic(struct lg_traffic *traffic, struct lg_exchange *exchange, int32_t nth,
		      const struct kw_FetchResponse_FetchableTopicResponse *topic, int64_t now, struct kt_err *err)
{
	const struct lg_group *group = exchange->client->consumer->group;

	for (const struct kw_FetchResponse_PartitionData *data = topic->partitions.v;
	     data < topic->partitions.v + topic->partitions.n && !err->code; data++) {
		struct lg_reading *reading = lg_group_reading(group, nth, data->partitionIndex);

		if (!reading || !reading->is_fetching || reading->session != exchange->context)
			return kt_fail(err, KT_ECORRUPT, "the Fetch response lists a partition that was not requested");
		if (data->errorCode)
			take_error(traffic, exchange, reading, data->errorCode, now, err);
		else
			lg_reading_take(traffic, group, reading, data, now, err);
	}
	return err->code;
}

/* A broker may evict a session at any time. */
static int take_session(struct lg_traffic *traffic, struct lg_exchange *exchange,
			const struct kw_FetchResponse *response, int64_t now, struct kt_err *err)
{
	struct lg_fetch_session *fetcher = exchange->context;
	int code = response->errorCode;
	bool was_evicted = fetcher->session_epoch > 0 &&
			   (code == KW_ERR_FETCH_SESSION_ID_NOT_FOUND || code == KW_ERR_INVALID_FETCH_SESSION_EPOCH);

	fetcher->session_id = code ? 0 : response->sessionId;
	fetcher->session_epoch = fetcher->session_id ? fetcher->session_epoch % INT32_MAX + 1 : 0;
	if (!code || was_evicted)
		return 0;
	for (int32_t i = 0; i < exchange->nparts; i++)
		take_failure(traffic, exchange, exchange->parts[i].subject, 1, now);
	return lg_traffic_complain(traffic, exchange, -1, code, KW_NULL_STR, err);
}

static void end_fetch(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	struct lg_fetch_session *fetcher = exchange->context;

	for (int32_t i = 0; i < exchange->nparts; i++)
		((struct lg_reading *)exchange->parts[i].subject)->is_fetching = false;
	fetcher->is_pending = false;
	lg_client_wake(traffic, exchange->client);
}

static bool is_left_out(const struct lg_part *part, int64_t now)
{
	const struct lg_reading *reading = part->subject;

	return reading->position == reading->session_offset && now >= reading->retry_at &&
	       reading->position < MAX(part->offset, reading->reported_end);
}

/* A response with records may leave out a partition for lack of room, so only one without any withholds them. A broker
 * that has said that there are records would respond again at once. */
static void note_left_out(const struct lg_exchange *exchange, bool has_records, int64_t now)
{
	struct lg_fetch_session *fetcher = exchange->context;

	fetcher->was_full = false;
	for (const struct lg_part *part = exchange->parts; part < exchange->parts + exchange->nparts; part++) {
		struct lg_reading *reading = part->subject;

		if (!is_left_out(part, now))
			continue;
		fetcher->was_full = has_records;
		if (!has_records)
			lg_reading_withhold(reading, exchange->node, 1, now);
		if (!has_records && reading->position < reading->reported_end)
			pause_reading(reading, now);
	}
}

static bool has_advanced(const struct lg_exchange *exchange)
{
	for (int32_t i = 0; i < exchange->nparts; i++) {
		const struct lg_reading *reading = exchange->parts[i].subject;

		if (reading->position != reading->session_offset)
			return true;
	}
	return false;
}

static int take_fetch(struct lg_traffic *traffic, struct lg_exchange *exchange, const void *body, int64_t now,
		      struct kt_err *err)
{
	const struct kw_FetchResponse *response = body;
	const struct lg_group *group = exchange->client->consumer->group;
	struct lg_fetch_session *fetcher = exchange->context;

	take_session(traffic, exchange, response, now, err);
	for (int32_t t = 0, nth = 0; t < response->responses.n && !err->code; t++) {
		const struct kw_FetchResponse_FetchableTopicResponse *topic = &response->responses.v[t];

		nth = lg_group_find_topic(traffic, group, topic->topic,
					  exchange->version >= TOPIC_IDS_SINCE ? &topic->topicId : NULL, MAX(nth, 0));
		take_topic(traffic, exchange, nth, topic, now, err);
	}
	if (err->code && err->code != KT_EPEER)
		return err->code;
	if (exchange->throttle_ms > 0)
		fetcher->throttled_until = now + MIN(exchange->throttle_ms, LG_THROTTLE_MAX_MS) * LG_MS;
	else
		note_left_out(exchange, has_advanced(exchange), now);
	end_fetch(traffic, exchange);
	return err->code;
}

static void fail_fetch(struct lg_traffic *traffic, struct lg_exchange *exchange, const struct kt_err *cause)
{
	struct lg_fetch_session *fetcher = exchange->context;

	for (int32_t i = 0; i < exchange->nparts && cause; i++)
		take_failure(traffic, exchange, exchange->parts[i].subject,
			     cause->code == KT_ETIMEOUT ? LG_FRUITLESS_PROOF : 1, lg_now());
	if (exchange->sent)
		fetcher->session_epoch = 0;
	end_fetch(traffic, exchange);
}

static const struct lg_request_type fetch_type = {LG_FETCH, LG_TO_FETCHER, build_fetch, take_fetch, fail_fetch};

/* ---- closing a session ---- */

static void *build_close(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	struct kw_FetchRequest *request = LG_NEW(FetchRequest, 1);

	if (!request)
		return NULL;
	request->sessionId = ((const struct lg_fetch_session *)exchange->context)->session_id;
	request->sessionEpoch = NO_SESSION_EPOCH;
	return request;
}

static void fail_close(struct lg_traffic *traffic, struct lg_exchange *exchange, const struct kt_err *cause)
{
	(void)cause;
	((struct lg_fetch_session *)exchange->context)->session_id = 0;
	end_fetch(traffic, exchange);
}

static int take_close(struct lg_traffic *traffic, struct lg_exchange *exchange, const void *response, int64_t now,
		      struct kt_err *err)
{
	(void)response, (void)now, (void)err;
	fail_close(traffic, exchange, NULL);
	return 0;
}

static const struct lg_request_type close_type = {LG_FETCH, LG_TO_FETCHER, build_close, take_close, fail_close};

/* ---- a position that is out of range ---- */

static void *build_reset(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	return lg_build_list_offsets(traffic, exchange->slot, KW_EARLIEST_TIMESTAMP);
}

static void fail_reset(struct lg_traffic *traffic, struct lg_exchange *exchange, const struct kt_err *cause)
{
	struct lg_reading *reading = exchange->context;

	(void)traffic, (void)cause;
	reading->is_resetting = false;
	pause_reading(reading, lg_now());
}

/* Only a log start beyond the position explains the error. */
static int take_reset(struct lg_traffic *traffic, struct lg_exchange *exchange, const void *response, int64_t now,
		      struct kt_err *err)
{
	struct lg_reading *reading = exchange->context;
	struct lg_exchange fetch = {.api = LG_FETCH, .type = &fetch_type, .client = exchange->client};
	struct kt_err why = {0};
	int64_t start;
	int code = KW_ERR_NONE;

	(void)now;
	fail_reset(traffic, exchange, NULL);
	if (lg_offset_query_result(response, &start, &code, &why))
		return code ? lg_traffic_complain(traffic, exchange, reading->slot, code, KW_NULL_STR, err)
			    : kt_fail(err, KT_ECORRUPT, "%s", why.text);
	reading->is_out_of_range = false;
	if (start > reading->session_offset || reading->position > reading->session_offset)
		return lg_reading_skip(traffic, exchange->client->consumer->group, reading, start, err);
	return lg_traffic_complain(traffic, &fetch, -1, KW_ERR_OFFSET_OUT_OF_RANGE, KW_NULL_STR, err);
}

static const struct lg_request_type reset_type = {LG_LIST_OFFSETS, LG_TO_LEADER, build_reset, take_reset, fail_reset};
