/* The record batches of a workload. A measurement repeats batches that were encoded once. A load stamps each record,
 * and writes its outcome to the ledger. */
#include <math.h>
#include <sys/param.h>

#include "lib/wire/errors.h"
#include "loadgen/engine/cursor.h"
#include "loadgen/engine/parcel.h"
#include "loadgen/traffic/internal.h"
#include "loadgen/workload/clock.h"

enum { BATCH_LENGTH_AT = 8, DISTINCT_KEYS = 1024, FITTING_ROUNDS = 8 };
/* About what a record needs besides its key and value. */
enum { RECORD_OVERHEAD = 8 };

#define RETRY_PAUSE (50 * LG_MS)

/* ---- encoding ---- */

/* In a measurement, the stamps mean nothing, and a value may be too short to hold one. */
static int encode(struct lg_traffic *traffic, const struct lg_source *source, const struct lg_sent_batch *batch,
		  int64_t intended, struct kw_buf *out, struct kt_err *err)
{
	int32_t spread = traffic->load ? lg_spread(&source->shape, traffic->workload->partitions) : 1;
	uint8_t *value = kw_buf_room(&traffic->value, (size_t)source->shape.size_max);
	struct kw_batch_spec spec = kw_batch_spec_default;
	struct lg_stamp stamp = {.intended = traffic->load ? 0 : lg_wall()};
	int64_t bytes = 0;

	kw_buf_clear(&traffic->area);
	for (int32_t i = 0; i < batch->records && value; i++) {
		struct lg_draft draft;

		stamp.sequence = batch->sequence + i;
		if (traffic->load)
			lg_load_stamp(traffic->load, batch->slot, stamp.sequence, intended, &stamp);
		else
			stamp.seed = lg_payload_seed(0, 0, stamp.sequence);
		lg_draft_make(&draft, &source->shape, &stamp, spread, value);
		if (draft.generated && !traffic->load)
			draft.value.n = source->class->size;
		kw_record_put(&traffic->area, &(struct kw_record){.offsetDelta = i,
								  .key = draft.key,
								  .value = draft.value,
								  .headers = draft.headers,
								  .nheaders = draft.nheaders});
		bytes += MAX(draft.value.n, 0);
	}
	if (!value || traffic->area.failed)
		return kt_fail(err, KT_ENOMEM, "out of memory for a record batch");
	if (traffic->load)
		traffic->load->counters.bytes += bytes;
	spec.attributes = (int16_t)source->class->codec;
	spec.baseTimestamp = spec.maxTimestamp = stamp.intended / LG_MS;
	return kw_batch_wrap(&spec, traffic->area.p, traffic->area.n, batch->records, batch->records - 1, out, err);
}

/* Enough batches for every payload, and for many keys. */
static int encode_ahead(struct lg_traffic *traffic, struct lg_source *source, struct kt_err *err)
{
	size_t keys = source->shape.key_mode == LG_KEY_NONE ? 1 : DISTINCT_KEYS,
	       values = MAX(source->shape.values.n, 1);
	struct lg_sent_batch batch = {.records = source->records};

	for (; (size_t)batch.sequence < MAX(values, keys / values * values) && !err->code;
	     batch.sequence += batch.records)
		encode(traffic, source, &batch, 0, &source->batches, err);
	return err->code;
}

static void set_class(struct lg_source *source, const struct lg_producer_class *class)
{
	source->class = class;
	source->records = class->records;
	source->shape.size_min = source->shape.size_max = MAX(class->size, LG_STAMP_SIZE);
}

/* Finds the size of values that gives a batch its class's bytes. If that cannot hold a stamp, the records get fewer. */
static int fit_bytes(struct lg_traffic *traffic, struct lg_source *source, struct kt_err *err)
{
	struct lg_producer_class *class = kw_alloc(&traffic->arena, sizeof *class);

	if (!class)
		return kt_fail(err, KT_ENOMEM, "out of memory for a record batch");
	*class = *source->class;
	class->size = MIN(MAX(class->size, LG_STAMP_SIZE), KW_WORKLOAD_VALUE_BYTES);
	set_class(source, class);
	for (int round = 0; round < FITTING_ROUNDS; round++) {
		if (encode(traffic, source, &(struct lg_sent_batch){.records = class->records}, 0, &source->batches,
			   err))
			break;
		double ratio = (double)class->bytes / (double)source->batches.n;

		if (class->size == LG_STAMP_SIZE && ratio < 1)
			class->records = MAX(1, (int)lround(class->records * ratio));
		else
			class->size =
				(int)lround(MIN(MAX(class->size * ratio, LG_STAMP_SIZE), KW_WORKLOAD_VALUE_BYTES));
		kw_buf_clear(&source->batches);
		set_class(source, class);
	}
	return err->code;
}

int lg_batches_prepare(struct lg_traffic *traffic, struct lg_source *source, const struct lg_producer_class *class,
		       struct kt_err *err)
{
	source->shape = *traffic->spec.shape;
	set_class(source, class);
	if (class->bytes > 0 && fit_bytes(traffic, source, err))
		return err->code;
	return encode_ahead(traffic, source, err);
}

/* A value must hold a stamp, so a batch of smaller values gets fewer records, and keeps its size. */
void lg_traffic_verify(struct lg_traffic *traffic, struct lg_load *load)
{
	load->topics = traffic->topics;
	load->topic_ids = traffic->topic_checksums;
	load->topic_partitions = traffic->workload->partitions;
	traffic->load = load;
	traffic->random = load->seed;
	for (struct lg_source *source = traffic->sources; source < traffic->sources + traffic->nsources; source++) {
		int32_t stamped = LG_STAMP_SIZE + RECORD_OVERHEAD;

		kw_buf_fini(&source->batches);
		if (source->class && source->class->size < LG_STAMP_SIZE && source->shape.values.n == 0)
			source->records = MAX(
				1, (source->records * (source->class->size + RECORD_OVERHEAD) + stamped / 2) / stamped);
	}
}

static int put_unverified(struct lg_traffic *traffic, struct lg_source *source, int32_t records, struct kt_err *err)
{
	const uint8_t *batch = source->batches.p + source->cursor;
	size_t size = BATCH_LENGTH_AT + sizeof(uint32_t) + kw_rd32(batch + BATCH_LENGTH_AT);

	if (records != source->records) {
		struct lg_sent_batch larger = {.records = records,
					       .sequence = (int64_t)(lg_random(&traffic->random) >> 40)};

		return encode(traffic, source, &larger, 0, &traffic->batches, err);
	}
	source->cursor = (source->cursor + size) % source->batches.n;
	kw_put(&traffic->batches, batch, size);
	return traffic->batches.failed ? kt_fail(err, KT_ENOMEM, "out of memory for a record batch") : 0;
}

int lg_batch_put(struct lg_traffic *traffic, const struct lg_exchange *exchange, struct lg_sent_batch *batch,
		 struct kt_err *err)
{
	struct lg_load *load = traffic->load;

	if (!load)
		return put_unverified(traffic, exchange->source, batch->records, err);
	batch->sequence = lg_ledger_open(load->ledger, batch->slot, batch->records);
	if (batch->sequence < 0)
		return kt_fail(err, KT_ENOMEM, "out of memory for tracking records");
	load->counters.sent += batch->records;
	return encode(traffic, exchange->source, batch, exchange->intended, &traffic->batches, err);
}

/* ---- outcomes ---- */

static void note_failure(struct lg_failed_slots *failed, int32_t slot)
{
	if (failed->v[slot].at)
		return;
	failed->v[slot].at = lg_now();
	*(failed->n++ > 0 ? &failed->v[failed->last].next : &failed->first) = slot;
	failed->last = slot;
}

int32_t lg_failed_slot_take(struct lg_failed_slots *failed, int64_t now)
{
	int32_t slot = failed->first;

	if (failed->n == 0 || now - failed->v[slot].at < RETRY_PAUSE)
		return -1;
	failed->n--;
	failed->first = failed->v[slot].next;
	failed->v[slot].at = 0;
	return slot;
}

static struct lg_parcel parcel_of(const struct lg_exchange *exchange, const struct lg_sent_batch *batch)
{
	return (struct lg_parcel){.partition = batch->slot,
				  .first = batch->sequence,
				  .n = batch->records,
				  .intended = exchange->intended,
				  .sent = exchange->sent,
				  .held = exchange->was_blocked};
}

int lg_batch_settle(struct lg_traffic *traffic, const struct lg_exchange *exchange, const struct lg_sent_batch *batch,
		    const struct kw_ProduceResponse_PartitionProduceResponse *response, int64_t now, struct kt_err *err)
{
	struct lg_parcel parcel = parcel_of(exchange, batch);
	struct lg_span span = lg_parcel_span(&parcel);
	struct lg_answer answer;

	span.broker = exchange->node;
	if (response->errorCode == KW_ERR_NONE) {
		if (lg_load_ack(traffic->load, &span, response->baseOffset, now))
			return kt_fail(err, KT_ENOMEM, "out of memory for tracking records");
	} else if (response->errorCode == KW_ERR_CONCURRENT_TRANSACTIONS && exchange->client->transactor) {
		lg_load_discard(traffic->load, &span, LG_FAILED);
	} else {
		lg_parcel_judge(&parcel, response, &answer);
		lg_parcel_settle(&parcel, traffic->load, &answer, now);
		note_failure(&traffic->failed, batch->slot);
	}
	return 0;
}

/* A request that was never sent has no batches yet, so all of its records count for its first partition. */
void lg_batches_give_up(struct lg_traffic *traffic, const struct lg_exchange *exchange, bool was_backlogged)
{
	const struct lg_source *source = exchange->source;
	struct lg_sent_batch unsent = {.slot = exchange->slot,
				       .records = source->class->topics * source->class->partitions * source->records};
	const struct lg_sent_batch *batches = exchange->sent ? exchange->batches : &unsent;

	if (!exchange->sent)
		unsent.sequence = lg_ledger_open(traffic->load->ledger, unsent.slot, unsent.records);
	for (int32_t i = 0; i < (exchange->sent ? exchange->nbatches : 1) && batches[i].sequence >= 0; i++) {
		struct lg_parcel parcel = parcel_of(exchange, &batches[i]);
		struct lg_span span = lg_parcel_span(&parcel);

		if (was_backlogged) {
			traffic->load->counters.backlogged += span.n;
			lg_load_discard(traffic->load, &span, LG_NOT_SENT);
		} else {
			lg_load_settle(traffic->load, &span, exchange->sent ? LG_UNKNOWN : LG_NOT_SENT);
			note_failure(&traffic->failed, span.partition);
		}
	}
}

/* ---- fetched records ---- */

struct reading {
	struct lg_traffic *traffic;
	int32_t slot;
};

static void on_damaged(void *arg, int64_t offset, const char *why)
{
	const struct reading *reading = arg;
	const struct lg_traffic *traffic = reading->traffic;
	int32_t npartitions = traffic->workload->partitions;
	char text[sizeof traffic->load->event];

	snprintf(text, sizeof text, "a consumer of %s-%d got a corrupt record at offset %lld: %s",
		 traffic->topics[reading->slot / npartitions].s, (int)(reading->slot % npartitions), (long long)offset,
		 why);
	lg_load_event(traffic->load, text);
	lg_ledger_see_corrupt(traffic->load->ledger, LG_LIVE, reading->slot, -1);
}

/* Nobody else writes to the workload's topics, so a record without an intact stamp is corrupt. */
static int on_record(void *arg, int64_t offset, const struct kw_batch *batch, const struct kw_record *record)
{
	const struct reading *reading = arg;
	const struct lg_traffic *traffic = reading->traffic;
	int32_t npartitions = traffic->workload->partitions;
	struct lg_received received = lg_received_in(traffic->topic_checksums[reading->slot / npartitions],
						     reading->slot % npartitions, batch, record);
	char damage[LG_DAMAGE_TEXT] = LG_NOT_SENT_TEXT;
	struct lg_stamp stamp;

	if (lg_record_check(&received, traffic->load->run, &stamp, damage) != LG_PAYLOAD_INTACT)
		on_damaged(arg, offset, damage);
	return 0;
}

int lg_batches_check(struct lg_traffic *traffic, int32_t slot, const struct kw_FetchResponse_PartitionData *data,
		     struct kt_err *err)
{
	struct reading reading = {traffic, slot};
	struct lg_cursor cursor = {.log_end = MIN(data->highWatermark, LG_OFFSET_MAX),
				   .arg = &reading,
				   .record = on_record,
				   .damaged = on_damaged};

	return traffic->load->plan->verify ? lg_cursor_read(&cursor, data, err) : 0;
}
