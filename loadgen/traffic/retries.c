/* The outcomes of a workload's batches.
 *
 * An idempotent producer retries a failed batch as Java does: with its first sequence numbers, alone, and before any
 * new one for that partition. Other producers do not retry, so that a duplicate is always the broker's. */
#include <sys/param.h>

#include "lib/client/retry.h"
#include "lib/wire/errors.h"
#include "loadgen/engine/parcel.h"
#include "loadgen/traffic/internal.h"

enum { TOPIC_IDS_SINCE = 13 };
/* A leader recognizes a duplicate among so many batches of a producer. */
enum { DUPLICATE_WINDOW = 5 };

static const struct lg_producer_class *class_of(const struct lg_stream *stream)
{
	return stream->client->producer->source->class;
}

/* ---- partitions with failures ---- */

/* A leader without the producer's state accepts any sequence, so the first batch goes alone. */
bool lg_stream_is_blocked(const struct lg_stream *stream, int32_t node)
{
	return class_of(stream)->is_idempotent &&
	       (stream->retries || stream->is_resending || stream->has_hole || stream->in_flight >= DUPLICATE_WINDOW ||
		(stream->in_flight > 0 && (!stream->has_ack || stream->node != node)));
}

static void note_trouble(struct lg_stream *stream)
{
	struct lg_producer *producer = stream->client->producer;

	if (stream->is_troubled)
		return;
	stream->is_troubled = true;
	stream->next_troubled = producer->troubled;
	producer->troubled = stream;
}

struct lg_exchange_queue *lg_producer_hold(const struct lg_exchange *exchange)
{
	struct lg_stream *stream = exchange->context;

	if (exchange->type != &lg_produce_type || !lg_stream_is_blocked(stream, exchange->node))
		return NULL;
	note_trouble(stream);
	return &stream->held;
}

struct lg_stream *lg_source_take_failed(struct lg_traffic *traffic, struct lg_source *source)
{
	struct lg_stream *stream = source->first_failed;

	if (!stream || lg_now() - stream->failed_at < LG_RETRY_PAUSE / 2 || stream->client->producer->step != LG_IDLE)
		return NULL;
	source->first_failed = stream->next_failed;
	traffic->slots[stream->slot].is_failing = false;
	return stream;
}

static void note_failure(struct lg_traffic *traffic, struct lg_stream *stream)
{
	struct lg_source *source = stream->client->producer->source;

	if (traffic->slots[stream->slot].is_failing)
		return;
	traffic->slots[stream->slot].is_failing = true;
	stream->failed_at = lg_now();
	stream->next_failed = NULL;
	*(source->first_failed ? &source->last_failed->next_failed : &source->first_failed) = stream;
	source->last_failed = stream;
}

/* ---- outcomes ---- */

static struct lg_parcel parcel_of(const struct lg_batch *batch)
{
	return (struct lg_parcel){.partition = batch->stream->slot,
				  .first = batch->sequence,
				  .n = batch->records,
				  .intended = batch->intended,
				  .sent = batch->sent,
				  .held = batch->was_blocked};
}

static void release(struct lg_traffic *traffic, struct lg_batch *batch)
{
	struct lg_client *client = batch->stream->client;

	client->producer->unsettled--;
	if (batch->stream->is_troubled || client->producer->transactional_id)
		lg_client_wake(traffic, client);
	batch->next = traffic->spare_batches;
	traffic->spare_batches = batch;
}

static void keep_for_retry(struct lg_traffic *traffic, struct lg_batch *batch, int64_t retry_at)
{
	struct lg_stream *stream = batch->stream;
	struct lg_batch **at = &stream->retries;

	while (*at && (int32_t)((*at)->base_sequence - batch->base_sequence) < 0)
		at = &(*at)->next;
	batch->next = *at;
	*at = batch;
	stream->retry_at = MAX(stream->retry_at, retry_at);
	traffic->unsettled++;
	note_trouble(stream);
	lg_client_wake(traffic, stream->client);
}

/* The batch leaves a hole in the sequence numbers, so the partition begins a new epoch when its other batches are
 * settled. A transaction is aborted instead. */
static void settle_failed(struct lg_traffic *traffic, struct lg_batch *batch, enum lg_fate fate)
{
	struct lg_parcel parcel = parcel_of(batch);
	struct lg_span span = lg_parcel_span(&parcel);
	struct lg_stream *stream = batch->stream;

	if (traffic->load)
		lg_load_settle(traffic->load, &span, batch->is_in_doubt ? LG_UNKNOWN : fate);
	if (class_of(stream)->is_idempotent) {
		stream->has_hole = true;
		note_trouble(stream);
	}
	stream->client->producer->has_failed = true;
	note_failure(traffic, stream);
	release(traffic, batch);
}

/* The final read finds each record at its acknowledged offset, so these offsets show the order in the log. */
static void check_order(struct lg_traffic *traffic, const struct lg_batch *batch, int64_t offset)
{
	struct lg_stream *stream = batch->stream;

	if (stream->has_ack && (batch->sequence > stream->acked_sequence) != (offset > stream->acked_offset))
		lg_ledger_note_reordered(traffic->load->ledger, stream->slot, batch->sequence, offset);
	stream->acked_sequence = batch->sequence;
	stream->acked_offset = offset;
}

static int settle_acked(struct lg_traffic *traffic, struct lg_batch *batch, int32_t node, int64_t offset, int64_t now,
			struct kt_err *err)
{
	struct lg_parcel parcel = parcel_of(batch);
	struct lg_span span = lg_parcel_span(&parcel);
	struct lg_stream *stream = batch->stream;
	struct lg_slot *slot = &traffic->slots[stream->slot];
	int64_t end = offset == LG_NO_OFFSET ? 0 : MIN(offset, LG_OFFSET_MAX) + batch->records;

	if (class_of(stream)->acks != 1 || node == slot->leader)
		slot->end = MAX(slot->end, end);
	if (class_of(stream)->acks != 1)
		slot->replicated_end = MAX(slot->replicated_end, end);
	if (slot->open_transactions == 0)
		slot->stable_end = slot->replicated_end;
	span.broker = node;
	if (traffic->load && lg_load_ack(traffic->load, &span, offset, now))
		kt_fail(err, KT_ENOMEM, "out of memory for tracking records");
	if (traffic->load && class_of(stream)->is_idempotent && offset != LG_NO_OFFSET)
		check_order(traffic, batch, offset);
	stream->has_ack = true;
	stream->client->producer->source->acked += batch->records;
	release(traffic, batch);
	return err->code;
}

/* A load's error names the rejected records. */
static void report(struct lg_traffic *traffic, struct lg_exchange *exchange, const struct lg_batch *batch,
		   const struct kw_ProduceResponse_PartitionProduceResponse *response, struct kt_err *err)
{
	struct lg_parcel parcel = parcel_of(batch);
	struct lg_answer answer;

	traffic->got_invalid_record |= response->errorCode == KW_ERR_INVALID_RECORD;
	if (!traffic->load) {
		lg_traffic_complain(traffic, exchange, parcel.partition, response->errorCode, response->errorMessage,
				    err);
		return;
	}
	lg_traffic_follow_role(traffic, exchange, parcel.partition, response->errorCode);
	lg_parcel_judge(&parcel, response, &answer);
	lg_load_outcome(traffic->load, NULL, answer.code, false, answer.text);
}

/* The partition is unavailable until a retry succeeds. */
static void retry(struct lg_traffic *traffic, struct lg_batch *batch, int64_t now)
{
	if (traffic->load && !lg_stopped())
		lg_load_stalled(traffic->load, batch->stream->slot, batch->was_blocked ? batch->intended : batch->sent);
	keep_for_retry(traffic, batch, now + LG_RETRY_PAUSE);
}

static void take_error(struct lg_traffic *traffic, struct lg_exchange *exchange, struct lg_batch *batch,
		       const struct kw_ProduceResponse_PartitionProduceResponse *response, int64_t now,
		       struct kt_err *err)
{
	const struct lg_stream *stream = batch->stream;
	int code = response->errorCode;
	enum lg_fate fate = lg_fate_of_response(code);
	bool follows_failure = exchange->type != &lg_retry_type && (stream->retries || stream->has_hole);

	exchange->has_failed = true;
	if (code == KW_ERR_OUT_OF_ORDER_SEQUENCE_NUMBER && follows_failure) {
		keep_for_retry(traffic, batch, now);
		return;
	}
	if (code == KW_ERR_CONCURRENT_TRANSACTIONS && class_of(stream)->transaction) {
		keep_for_retry(traffic, batch, now + LG_SHORT_PAUSE);
		return;
	}
	report(traffic, exchange, batch, response, err);
	batch->is_in_doubt |= fate == LG_UNKNOWN;
	if (class_of(stream)->is_idempotent && kc_is_retriable(code))
		retry(traffic, batch, now);
	else
		settle_failed(traffic, batch, fate);
}

/* Moves the partition's batch to position `at`, behind those that the response has listed so far. */
static bool find_batch(const struct lg_traffic *traffic, struct lg_exchange *exchange, int32_t at,
		       const struct kw_ProduceResponse_TopicProduceResponse *topic, int32_t partition)
{
	for (int32_t i = at; i < exchange->nparts; i++) {
		struct lg_batch *batch = exchange->parts[i].subject;
		const struct lg_slot *slot = &traffic->slots[batch->stream->slot];

		if (slot->partition != partition ||
		    !(exchange->version >= TOPIC_IDS_SINCE
			      ? kw_uuid_eq(topic->topicId, traffic->roles.topic_ids[slot->topic])
			      : kw_str_eq(topic->name, traffic->names[slot->topic])))
			continue;
		exchange->parts[i] = exchange->parts[at];
		exchange->parts[at].subject = batch;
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
	return n == exchange->nparts;
}

static struct lg_batch *land(const struct lg_exchange *exchange, int32_t nth)
{
	struct lg_batch *batch = exchange->parts[nth].subject;

	batch->stream->in_flight--;
	batch->stream->is_resending &= exchange->type != &lg_retry_type;
	batch->sent = batch->sent ? batch->sent : exchange->sent;
	return batch;
}

int lg_produce_take(struct lg_traffic *traffic, struct lg_exchange *exchange, const void *body, int64_t now,
		    struct kt_err *err)
{
	const struct kw_ProduceResponse *response = body;
	int32_t n = 0;

	if (!sort_batches(traffic, exchange, response))
		return kt_fail(err, KT_ECORRUPT, "the Produce response does not list the requested partitions");
	for (int32_t t = 0; t < response->responses.n; t++) {
		for (int32_t i = 0; i < response->responses.v[t].partitionResponses.n; i++) {
			const struct kw_ProduceResponse_PartitionProduceResponse *one =
				&response->responses.v[t].partitionResponses.v[i];
			struct lg_batch *batch = land(exchange, n++);

			if (one->errorCode == KW_ERR_DUPLICATE_SEQUENCE_NUMBER && batch->is_in_doubt)
				settle_acked(traffic, batch, exchange->node, LG_NO_OFFSET, now, err);
			else if (one->errorCode)
				take_error(traffic, exchange, batch, one, now, err);
			else
				settle_acked(traffic, batch, exchange->node, one->baseOffset, now, err);
		}
	}
	exchange->nparts = 0;
	return err->code;
}

/* A request that was never sent has no batches yet, so all of its records count for its first partition. */
static void settle_unsent(struct lg_traffic *traffic, const struct lg_exchange *exchange, bool was_backlogged)
{
	const struct lg_source *source = exchange->source;
	struct lg_span span = {.partition = exchange->slot, .requests = 1, .intended = exchange->intended};

	exchange->client->producer->is_pending = false;
	exchange->client->producer->has_failed = true;
	lg_client_wake(traffic, exchange->client);
	span.n = source->class->topics * source->class->partitions * source->records;
	if (!traffic->load || (span.first = lg_ledger_open(traffic->load->ledger, span.partition, span.n)) < 0)
		return;
	if (was_backlogged) {
		traffic->load->counters.backlogged += span.n;
		lg_load_discard(traffic->load, &span, LG_NOT_SENT);
	} else {
		lg_load_settle(traffic->load, &span, LG_NOT_SENT);
		note_failure(traffic, exchange->context);
	}
}

void lg_produce_fail(struct lg_traffic *traffic, struct lg_exchange *exchange, const struct kt_err *cause)
{
	struct lg_stream *stream = exchange->context;

	if (!exchange->sent && exchange->type == &lg_produce_type)
		settle_unsent(traffic, exchange, cause && cause->code == KT_ELIMIT);
	stream->is_resending &= exchange->type != &lg_retry_type;
	for (int32_t i = 0; i < exchange->nparts; i++) {
		struct lg_batch *batch = land(exchange, i);

		batch->is_in_doubt = true;
		if (cause && class_of(batch->stream)->is_idempotent)
			retry(traffic, batch, lg_now());
		else
			settle_failed(traffic, batch, LG_UNKNOWN);
	}
}

/* ---- retries ---- */

static void drop_retries(struct lg_traffic *traffic, struct lg_stream *stream)
{
	for (struct lg_batch *batch; (batch = stream->retries); traffic->unsettled--) {
		stream->retries = batch->next;
		settle_failed(traffic, batch, LG_FAILED);
	}
}

/* In a drain, the time before the first attempt counts too, or each held request would prolong it by the limit. */
static bool is_overdue(const struct lg_traffic *traffic, const struct lg_batch *batch, int64_t now)
{
	return now - (traffic->stage == LG_RUNNING ? batch->sent : batch->intended) > LG_RETRY_LIMIT;
}

static void recover(struct lg_traffic *traffic, struct lg_stream *stream, int64_t now)
{
	if (stream->in_flight > 0 || stream->is_resending)
		return;
	if (stream->has_hole || (stream->retries && is_overdue(traffic, stream->retries, now))) {
		drop_retries(traffic, stream);
		stream->has_hole = stream->has_ack = false;
		stream->epoch = (int16_t)MIN(stream->epoch + 1, INT16_MAX);
		stream->sequence = 0;
	} else if (stream->retries && now < stream->retry_at) {
		lg_client_wake_soon(traffic, stream->client);
	} else if (stream->retries) {
		stream->is_resending = true;
		lg_stream_submit(traffic, &lg_retry_type, stream, now);
	}
}

void lg_producer_act(struct lg_traffic *traffic, struct lg_client *client, int64_t now)
{
	struct lg_stream *stream = client->producer->troubled;

	client->producer->troubled = NULL;
	for (struct lg_stream *next; stream; stream = next) {
		next = stream->next_troubled;
		recover(traffic, stream, now);
		while (stream->held.n > 0 && !lg_stream_is_blocked(stream, traffic->roles.leaders[stream->slot])) {
			struct lg_exchange_queue oldest = {0};
			int held = stream->held.n;

			lg_exchange_push(&oldest, lg_exchange_pop(&stream->held));
			lg_sender_release(traffic->sender, &oldest, false);
			if (stream->held.n == held)
				break;
		}
		stream->is_troubled = false;
		if (stream->retries || stream->is_resending || stream->has_hole || stream->held.n > 0)
			note_trouble(stream);
	}
}

void lg_producer_give_up(struct lg_traffic *traffic, struct lg_producer *producer)
{
	for (struct lg_stream *stream = producer->troubled; stream; stream = stream->next_troubled) {
		drop_retries(traffic, stream);
		lg_sender_release(traffic->sender, &stream->held, true);
	}
}
