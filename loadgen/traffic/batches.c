/* The record batches of a workload. A measurement repeats batches that were encoded once. A load stamps each record,
 * and the stamps follow from the batch alone, so that a retry has the same bytes. */
#include <math.h>
#include <sys/param.h>

#include "loadgen/traffic/internal.h"
#include "loadgen/workload/shape.h"

enum { BATCH_LENGTH_AT = 8, DISTINCT_KEYS = 1024, FITTING_ROUNDS = 8 };
/* About what a record needs besides its key and value. */
enum { RECORD_OVERHEAD = 8 };

/* In a measurement, the stamps mean nothing, and a value may be too short to hold one. */
static int encode(struct lg_traffic *traffic, const struct lg_source *source, const struct lg_batch *batch,
		  struct kw_buf *out, struct kt_err *err)
{
	struct lg_load *load = traffic->load;
	int32_t slot = batch->stream ? batch->stream->slot : 0;
	int32_t spread = load ? lg_spread(&source->shape, load->slots[slot].npartitions) : 1;
	uint8_t *value = kw_buf_room(&traffic->value, (size_t)source->shape.size_max);
	struct kw_batch_spec spec = kw_batch_spec_default;
	struct lg_stamp stamp = {.intended = load ? 0 : lg_wall()};
	int64_t bytes = 0;

	kw_buf_clear(&traffic->area);
	for (int32_t i = 0; i < batch->records && value; i++) {
		struct lg_draft draft;

		stamp.sequence = batch->sequence + i;
		if (load)
			lg_load_stamp(load, slot, stamp.sequence, batch->intended, &stamp);
		else
			stamp.seed = lg_payload_seed(0, 0, stamp.sequence);
		lg_draft_make(&draft, &source->shape, &stamp, spread, value);
		if (draft.generated && !load)
			draft.value.n = source->size;
		kw_record_put(&traffic->area, &(struct kw_record){.offsetDelta = i,
								  .key = draft.key,
								  .value = draft.value,
								  .headers = draft.headers,
								  .nheaders = draft.nheaders});
		bytes += MAX(draft.value.n, 0);
	}
	if (!value || traffic->area.failed)
		return kt_fail(err, KT_ENOMEM, "out of memory for a record batch");
	if (load && !batch->sent) {
		load->counters.bytes += bytes;
		load->counters.sent += batch->records;
	}
	spec.attributes = (int16_t)source->class->codec;
	spec.baseTimestamp = spec.maxTimestamp = stamp.intended / LG_MS;
	return kw_batch_wrap(&spec, traffic->area.p, traffic->area.n, batch->records, batch->records - 1, out, err);
}

/* Enough batches for every payload, and for many keys. */
static int encode_ahead(struct lg_traffic *traffic, struct lg_source *source, struct kt_err *err)
{
	size_t keys = source->shape.key_mode == LG_KEY_NONE ? 1 : DISTINCT_KEYS,
	       values = MAX(source->shape.values.n, 1);
	struct lg_batch batch = {.records = source->records};

	for (; (size_t)batch.sequence < MAX(values, keys / values * values) && !err->code;
	     batch.sequence += batch.records)
		encode(traffic, source, &batch, &source->batches, err);
	return err->code;
}

static void set_size(struct lg_source *source, double size)
{
	source->size = (int32_t)lround(MIN(size, KW_WORKLOAD_VALUE_BYTES));
	source->shape.size_min = source->shape.size_max = MAX(source->size, LG_STAMP_SIZE);
}

/* Finds the size of values that gives a batch its class's bytes. If that cannot hold a stamp, the records get fewer. */
static int fit_bytes(struct lg_traffic *traffic, struct lg_source *source, struct kt_err *err)
{
	set_size(source, MAX(source->size, LG_STAMP_SIZE));
	for (int round = 0; round < FITTING_ROUNDS; round++) {
		if (encode(traffic, source, &(struct lg_batch){.records = source->records}, &source->batches, err))
			break;
		double ratio = (double)source->class->bytes / (double)source->batches.n;

		if (source->size == LG_STAMP_SIZE && ratio < 1)
			source->records = MAX(1, (int)lround(source->records * ratio));
		else
			set_size(source, MAX(source->size * ratio, LG_STAMP_SIZE));
		kw_buf_clear(&source->batches);
	}
	return err->code;
}

/* The command's keys replace those of the class, and its headers come first. */
int lg_batches_prepare(struct lg_traffic *traffic, struct lg_source *source, struct kt_err *err)
{
	const struct lg_shape *own = &source->class->shape;

	source->shape = *traffic->spec.shape;
	if (source->shape.key_mode == LG_KEY_NONE) {
		source->shape.key_mode = own->key_mode;
		source->shape.keys = own->keys;
	}
	for (int32_t i = 0; i < own->nheaders; i++)
		lg_shape_add_header(&source->shape, own->headers[i].name, own->headers[i].value, err);
	source->records = source->class->records;
	set_size(source, source->class->size);
	if (err->code || (source->class->bytes > 0 && fit_bytes(traffic, source, err)))
		return err->code;
	return traffic->spec.is_load ? 0 : encode_ahead(traffic, source, err);
}

/* A value must hold a stamp, so a batch of smaller values gets fewer records, and keeps its size. */
void lg_batches_stamp(struct lg_source *source)
{
	int32_t stamped = LG_STAMP_SIZE + RECORD_OVERHEAD;

	if (source->size < LG_STAMP_SIZE && source->shape.values.n == 0)
		source->records = MAX(1, (source->records * (source->size + RECORD_OVERHEAD) + stamped / 2) / stamped);
}

static int put_unverified(struct lg_traffic *traffic, struct lg_source *source, int32_t records, struct kt_err *err)
{
	const uint8_t *batch = source->batches.p + source->cursor;
	size_t size = BATCH_LENGTH_AT + sizeof(uint32_t) + kw_rd32(batch + BATCH_LENGTH_AT);

	if (records != source->records) {
		struct lg_batch other = {.records = records, .sequence = (int64_t)(lg_random(&traffic->random) >> 40)};

		return encode(traffic, source, &other, &traffic->batches, err);
	}
	source->cursor = (source->cursor + size) % source->batches.n;
	kw_put(&traffic->batches, batch, size);
	return traffic->batches.failed ? kt_fail(err, KT_ENOMEM, "out of memory for a record batch") : 0;
}

static void add_producer_fields(const struct lg_batch *batch, uint8_t *bytes, size_t size)
{
	const struct lg_producer *producer = batch->stream->client->producer;

	if (producer->transactional_id)
		kw_wr16(bytes + KW_B_ATTRIBUTES, kw_rd16(bytes + KW_B_ATTRIBUTES) | KW_A_TRANSACTIONAL);
	kw_wr64(bytes + KW_B_PRODUCER_ID, (uint64_t)producer->id);
	kw_wr16(bytes + KW_B_PRODUCER_EPOCH, (uint16_t)batch->stream->epoch);
	kw_wr32(bytes + KW_B_BASE_SEQUENCE, batch->base_sequence & INT32_MAX);
	kw_wr32(bytes + KW_B_CRC, kw_batch_crc(bytes, size));
}

int lg_batch_put(struct lg_traffic *traffic, const struct lg_batch *batch, struct kt_err *err)
{
	struct lg_source *source = batch->stream->client->producer->source;
	size_t start = traffic->batches.n;

	if (traffic->load ? encode(traffic, source, batch, &traffic->batches, err)
			  : put_unverified(traffic, source, batch->records, err))
		return err->code;
	if (source->class->is_idempotent)
		add_producer_fields(batch, traffic->batches.p + start, traffic->batches.n - start);
	return 0;
}
