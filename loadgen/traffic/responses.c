/* Checks the responses of a workload, and follows the roles that they deny. */
#include <librdkafka/rdkafka.h>
#include <sys/param.h>

#include "lib/client/retry.h"
#include "lib/wire/batch.h"
#include "lib/wire/errors.h"
#include "loadgen/client/admin.h"
#include "loadgen/traffic/internal.h"
#include "loadgen/workload/clock.h"

/* From these versions on, a response names topics by their ids. */
enum { PRODUCE_IDS = 13, FETCH_IDS = 13 };

/* ---- errors ---- */

static bool ends_membership(int code)
{
	return code == KW_ERR_UNKNOWN_MEMBER_ID || code == KW_ERR_ILLEGAL_GENERATION ||
	       code == KW_ERR_REBALANCE_IN_PROGRESS;
}

/* Returns whether the code denies a role: that of the slot's leader or, without a slot, of the coordinator. */
static bool follow_role(struct lg_traffic *traffic, const struct lg_exchange *exchange, int32_t slot, int code)
{
	struct lg_coordinator *coordinator = lg_exchange_coordinator(exchange);
	int32_t *holder = coordinator ? &coordinator->node : NULL;

	return lg_roles_heed(&traffic->roles, slot >= 0 ? &traffic->roles.leaders[slot] : holder, exchange->node, code);
}

static int fail_measurement(struct lg_traffic *traffic, const struct lg_exchange *exchange, bool denies_role, int code,
			    struct kw_str message, struct kt_err *err)
{
	/* A new coordinator first loads its groups. */
	if (code == KW_ERR_COORDINATOR_LOAD_IN_PROGRESS)
		return 0;
	if (denies_role && !traffic->denial.code)
		traffic->denied_fingerprint = traffic->roles.fingerprint;
	lg_rejected(kw_api_name(lg_api_keys[exchange->api]), code, message, denies_role ? &traffic->denial : err);
	return err->code;
}

/* Handles an error of any API but Produce. A consumer gets over a lost membership or position as over a retriable
 * error. */
static int complain(struct lg_traffic *traffic, const struct lg_exchange *exchange, int32_t slot, int code,
		    struct kt_err *err)
{
	bool denies_role = follow_role(traffic, exchange, slot, code);
	char text[LG_OUTCOME_TEXT];

	if (!traffic->load)
		return fail_measurement(traffic, exchange, denies_role, code, KW_NULL_STR, err);
	if (ends_membership(code) && exchange->client->group)
		lg_group_dissolve(traffic, exchange->client->group);
	snprintf(text, sizeof text, "in a response to %s", kw_api_name(lg_api_keys[exchange->api]));
	lg_load_outcome(traffic->load, NULL, code,
			traffic->load->phase->allowed.retriable &&
				(ends_membership(code) || code == KW_ERR_OFFSET_OUT_OF_RANGE),
			text);
	return 0;
}

/* ---- Produce and Fetch ---- */

static bool is_topic(const struct lg_traffic *traffic, int32_t topic, bool by_id, struct kw_str name, struct kw_uuid id)
{
	return by_id ? kw_uuid_eq(id, traffic->roles.topic_ids[topic]) : kw_str_eq(name, traffic->topics[topic]);
}

/* Moves the partition's batch to position `at`, behind those that the response has listed so far. */
static bool find_batch(const struct lg_traffic *traffic, struct lg_exchange *exchange, int32_t at,
		       const struct kw_ProduceResponse_TopicProduceResponse *topic, int32_t partition)
{
	int32_t npartitions = traffic->workload->partitions;

	for (int32_t i = at; i < exchange->nbatches; i++) {
		struct lg_sent_batch batch = exchange->batches[i];

		if (batch.slot % npartitions != partition ||
		    !is_topic(traffic, batch.slot / npartitions, exchange->version >= PRODUCE_IDS, topic->name,
			      topic->topicId))
			continue;
		exchange->batches[i] = exchange->batches[at];
		exchange->batches[at] = batch;
		return true;
	}
	return false;
}

static bool sort_batches(const struct lg_traffic *traffic, struct lg_exchange *exchange,
			 const struct kw_ProduceResponse *response)
{
	int32_t n = 0;

	for (int32_t t = 0; t < response->responses.n; t++)
		for (int32_t i = 0; i < response->responses.v[t].partitionResponses.n; i++)
			if (!find_batch(traffic, exchange, n++, &response->responses.v[t],
					response->responses.v[t].partitionResponses.v[i].index))
				return false;
	return n == exchange->nbatches;
}

static void note_ack(struct lg_traffic *traffic, const struct lg_sent_batch *batch, int64_t offset)
{
	traffic->ends[batch->slot] = MAX(traffic->ends[batch->slot], MIN(offset, LG_OFFSET_MAX) + batch->records);
	traffic->bytes[batch->slot] += batch->bytes;
}

/* *code gets the last error. */
static int take_produce(struct lg_traffic *traffic, struct lg_exchange *exchange,
			const struct kw_ProduceResponse *response, int64_t now, int *code, struct kt_err *err)
{
	const struct lg_sent_batch *batch = exchange->batches;

	if (!sort_batches(traffic, exchange, response))
		return kt_fail(err, KT_ECORRUPT, "the Produce response does not list the requested partitions");
	for (int32_t t = 0; t < response->responses.n; t++) {
		for (int32_t i = 0; i < response->responses.v[t].partitionResponses.n; i++, batch++) {
			const struct kw_ProduceResponse_PartitionProduceResponse *one =
				&response->responses.v[t].partitionResponses.v[i];
			bool denies_role =
				one->errorCode && follow_role(traffic, exchange, batch->slot, one->errorCode);

			traffic->got_invalid_record |= one->errorCode == KW_ERR_INVALID_RECORD;
			if (one->errorCode)
				*code = one->errorCode;
			else
				note_ack(traffic, batch, one->baseOffset);
			if (traffic->load)
				lg_batch_settle(traffic, exchange, batch, one, now, err);
			else if (one->errorCode && one->errorCode != KW_ERR_CONCURRENT_TRANSACTIONS)
				fail_measurement(traffic, exchange, denies_role, one->errorCode, one->errorMessage,
						 err);
		}
	}
	exchange->nbatches = 0;
	return err->code;
}

/* The search begins at *cursor, because a response usually keeps the order of the request. */
static struct lg_assigned *find_assigned(const struct lg_traffic *traffic, const struct lg_exchange *exchange,
					 const struct kw_FetchResponse_FetchableTopicResponse *topic, int32_t partition,
					 int32_t *cursor)
{
	const struct lg_client *client = exchange->client;

	for (int32_t i = 0; i < client->nassigned; i++) {
		struct lg_assigned *assigned = &client->assigned[*cursor];

		*cursor = *cursor + 1 < client->nassigned ? *cursor + 1 : 0;
		if (assigned->partition == partition &&
		    is_topic(traffic, assigned->topic, exchange->version >= FETCH_IDS, topic->topic, topic->topicId))
			return assigned;
	}
	return NULL;
}

/* The offset after the last whole batch. Without one, the position only must not pass the high watermark. */
static int64_t position_after(const struct lg_assigned *assigned, const struct kw_FetchResponse_PartitionData *data)
{
	int64_t position = MIN(assigned->position, data->highWatermark);
	size_t size = (size_t)MAX(data->records.n, 0);
	struct kw_batch batch;

	for (size_t at = 0; at < size && kw_batch_parse(data->records.p + at, size - at, &batch, NULL) == 0;
	     at += batch.size)
		position = MIN(MAX(batch.baseOffset, 0), LG_OFFSET_MAX) + batch.lastOffsetDelta + 1;
	return position;
}

static int take_fetched(struct lg_traffic *traffic, struct lg_exchange *exchange, struct lg_assigned *assigned,
			const struct kw_FetchResponse_PartitionData *data, struct kt_err *err)
{
	int32_t slot = lg_assigned_slot(traffic, assigned);

	/* After retention or a truncation, the consumer starts again at the next acknowledgement. */
	if (data->errorCode == KW_ERR_OFFSET_OUT_OF_RANGE) {
		assigned->position = -1;
		traffic->ends[slot] = 0;
	}
	exchange->has_failed |= data->errorCode != KW_ERR_NONE;
	if (data->errorCode)
		return complain(traffic, exchange, slot, data->errorCode, err);
	traffic->has_delivered |= data->records.n > 0;
	traffic->withheld += data->records.n <= 0 && assigned->asked < data->highWatermark;
	if (exchange->client->fetches == 1)
		assigned->position = position_after(assigned, data);
	return traffic->load && data->records.n > 0 ? lg_batches_check(traffic, slot, data, err) : 0;
}

static int take_fetch(struct lg_traffic *traffic, struct lg_exchange *exchange, const struct kw_FetchResponse *response,
		      struct kt_err *err)
{
	int32_t cursor = 0;

	exchange->has_failed = response->errorCode != KW_ERR_NONE;
	if (response->errorCode)
		return complain(traffic, exchange, exchange->slot, response->errorCode, err);
	for (int32_t t = 0; t < response->responses.n; t++) {
		const struct kw_FetchResponse_FetchableTopicResponse *topic = &response->responses.v[t];

		for (int32_t i = 0; i < topic->partitions.n && !err->code; i++) {
			struct lg_assigned *assigned =
				find_assigned(traffic, exchange, topic, topic->partitions.v[i].partitionIndex, &cursor);

			if (!assigned)
				return kt_fail(err, KT_ECORRUPT,
					       "the Fetch response lists a partition that was not requested");
			take_fetched(traffic, exchange, assigned, &topic->partitions.v[i], err);
		}
	}
	return err->code;
}

/* ---- the other APIs ---- */

static int commit_error(const struct kw_OffsetCommitResponse *response)
{
	int code = 0;

	for (int32_t t = 0; t < response->topics.n; t++)
		for (int32_t i = 0; i < response->topics.v[t].partitions.n && !code; i++)
			code = response->topics.v[t].partitions.v[i].errorCode;
	return code;
}

static int metadata_error(const struct kw_MetadataResponse *response)
{
	int code = response->errorCode;

	for (int32_t t = 0; t < response->topics.n && !code; t++)
		code = response->topics.v[t].errorCode;
	return code;
}

static int error_of(const struct lg_exchange *exchange, const void *response)
{
	switch (exchange->api) {
	case LG_COMMIT:
		return commit_error(response);
	case LG_HEARTBEAT:
		return ((const struct kw_HeartbeatResponse *)response)->errorCode;
	case LG_METADATA: /* Others may be creating or deleting their own topics. */
		return exchange->source->asks_all_topics ? KW_ERR_NONE : metadata_error(response);
	case LG_LEAVE_GROUP: /* The member that it names is unknown on purpose. */
		return KW_ERR_NONE;
	default:
		return kc_first_error(lg_api_keys[exchange->api], response);
	}
}

/* A hook sees a rare request even if the broker rejects it, as an ACL may. Some have a retriable error on a healthy
 * cluster, such as a broker's first InitProducerId. */
static int take_error(struct lg_traffic *traffic, const struct lg_exchange *exchange, int code, struct kt_err *err)
{
	bool is_rare = exchange->api >= LG_FIRST_RARE && !exchange->source->cycle;

	if (code == KW_ERR_NONE || code == KW_ERR_CONCURRENT_TRANSACTIONS)
		return 0;
	if (!is_rare || (traffic->load && !kc_is_retriable(code)))
		return complain(traffic, exchange, exchange->slot, code, err);
	follow_role(traffic, exchange, exchange->slot, code);
	return 0;
}

static int32_t throttle_ms(enum lg_api api, const void *response)
{
	if (api == LG_PRODUCE)
		return ((const struct kw_ProduceResponse *)response)->throttleTimeMs;
	if (api == LG_FETCH)
		return ((const struct kw_FetchResponse *)response)->throttleTimeMs;
	return kc_throttle_ms(lg_api_keys[api], response);
}

/* A transaction succeeds with its commit, and fails with any step. */
static void note_health(struct lg_traffic *traffic, const struct lg_exchange *exchange, bool has_failed, int64_t now)
{
	lg_health_note(&traffic->health[exchange->api], has_failed, now);
	if (exchange->api == LG_COMMIT)
		lg_health_note(&exchange->client->group->commits, has_failed, now);
	if (exchange->api == LG_HEARTBEAT)
		lg_health_note(&exchange->client->group->heartbeats, has_failed, now);
	if (exchange->source->cycle && exchange->client->transactor && (has_failed || exchange->api == LG_END_TXN))
		lg_health_note(&traffic->transactions, has_failed, now);
}

int lg_traffic_take(struct lg_feed *feed, struct lg_exchange *exchange, struct kw_slice frame, int64_t now,
		    struct kt_err *err)
{
	struct lg_traffic *traffic = lg_traffic_of(feed);
	const void *response = lg_exchange_decode(exchange, frame, &traffic->scratch, err);
	int code = KW_ERR_NONE;

	if (!response)
		return err->code;
	exchange->throttle_ms = throttle_ms(exchange->api, response);
	traffic->throttled |= exchange->throttle_ms > 0;
	if (traffic->load)
		lg_load_throttled(traffic->load, exchange->node, exchange->throttle_ms);
	if (exchange->api == LG_PRODUCE)
		take_produce(traffic, exchange, response, now, &code, err);
	else if (exchange->api == LG_FETCH)
		take_fetch(traffic, exchange, response, err);
	else
		take_error(traffic, exchange, code = error_of(exchange, response), err);
	if (err->code && err->code != KT_EPEER)
		return err->code;
	exchange->client->fetches -= exchange->api == LG_FETCH;
	if (exchange->api == LG_COMMIT)
		lg_commit_end(exchange->client, code != KW_ERR_NONE);
	note_health(traffic, exchange, exchange->has_failed || code != KW_ERR_NONE, now);
	if (traffic->load)
		lg_load_respond(traffic->load, exchange->intended, exchange->sent, now);
	if (exchange->source->cycle && code == KW_ERR_NONE)
		lg_cycle_advance(exchange, response);
	else if (exchange->source->cycle && code == KW_ERR_CONCURRENT_TRANSACTIONS)
		exchange->client->is_waiting = false; /* the previous one is still ending, so the step is repeated */
	else if (exchange->source->cycle)
		lg_cycle_break(traffic, exchange);
	return err->code;
}

/* A response that cannot be decoded is no sign of unavailability, so allowing retriable errors does not cover it. */
static void count_failure(struct lg_traffic *traffic, const struct lg_exchange *exchange, const struct kt_err *cause)
{
	bool is_unavailable = kc_is_connection_error(cause->code) || cause->code == KT_ETIMEOUT;
	char text[LG_OUTCOME_TEXT];

	lg_load_outcome(traffic->load, NULL, is_unavailable ? RD_KAFKA_RESP_ERR__TRANSPORT : RD_KAFKA_RESP_ERR__BAD_MSG,
			false, kt_err_line(cause, text, sizeof text));
	if (exchange->sent)
		lg_roles_suspect(&traffic->roles, exchange->node);
}

void lg_traffic_fail(struct lg_feed *feed, struct lg_exchange *exchange, const struct kt_err *cause)
{
	struct lg_traffic *traffic = lg_traffic_of(feed);
	bool was_backlogged = cause && cause->code == KT_ELIMIT && !exchange->sent;

	exchange->client->fetches -= exchange->api == LG_FETCH && exchange->sent;
	note_health(traffic, exchange, true, lg_now());
	traffic->abandoned += !cause && exchange->api != LG_PRODUCE;
	if (traffic->load && exchange->api == LG_PRODUCE)
		lg_batches_give_up(traffic, exchange, was_backlogged);
	if (traffic->load && cause && !was_backlogged)
		count_failure(traffic, exchange, cause);
	if (exchange->source->cycle)
		lg_cycle_break(traffic, exchange);
}
