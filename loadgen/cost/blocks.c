#include "loadgen/cost/blocks.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "kw_messages.h"
#include "lib/client/retry.h"
#include "lib/wire/batch.h"
#include "lib/wire/errors.h"
#include "loadgen/workload/clock.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/consumer_protocol.h"

enum { PRODUCE_MAX = 12, FETCH_MAX = 12 };   /* from version 13 on topics are named by id */
enum { CORRELATION_AT = 8 };                 /* in a frame: behind size, key and version */
enum { CLIENT_ID_AT = 14 };
enum { KEYS_MAX = 1024 };                    /* distinct generated keys */

static int64_t soon(void)
{
	return kc_now_ms() + LG_BLOCK_MS;
}

/* ---- encoding ---- */

/* Generated values carry no stamp, so that they can be of any size. */
static void put_record(const struct lg_requests *requests, struct lg_stamp *stamp, const struct kw_bytes *value,
		       int32_t index, struct kw_buf *area)
{
	uint8_t unused[LG_STAMP_SIZE];
	struct lg_draft draft;

	stamp->seed = lg_mix(0, 0, (uint64_t)stamp->sequence);
	lg_draft_make(&draft, &requests->shape, stamp, 1, unused);
	stamp->sequence++;
	kw_record_put(area, &(struct kw_record){.offsetDelta = index, .key = draft.key, .headers = draft.headers,
						.nheaders = draft.nheaders, .value = value ? *value : draft.value});
}

/* The nth batch. Its values are the payloads in turn, unless a value is given. */
static int put_batch(const struct lg_requests *requests, size_t nth, const struct kw_bytes *value,
		     struct kw_buf *batch, struct kt_err *err)
{
	struct lg_stamp stamp = {.topic = lg_topic_id(requests->topic), .intended = lg_wall(),
				 .sequence = (int64_t)nth * requests->records};
	struct kw_batch_spec spec = kw_batch_spec_default;
	struct kw_buf area = {0}, letters = {0};
	struct kw_bytes generated;

	for (int i = 0; i < requests->size; i++)
		kw_put_u8(&letters, (uint8_t)('a' + i % 26));
	generated = (struct kw_bytes){letters.p, (int32_t)letters.n};
	for (int i = 0; i < requests->records; i++)
		put_record(requests, &stamp, value || requests->shape.values.n > 0 ? value : &generated, i, &area);
	spec.attributes = (int16_t)requests->codec;
	spec.baseTimestamp = spec.maxTimestamp = stamp.intended / LG_MS;
	kw_buf_clear(batch);
	if (area.failed || letters.failed)
		kt_fail(err, KT_ENOMEM, "out of memory for a record batch");
	else
		kw_batch_wrap(&spec, area.p, area.n, requests->records, requests->records - 1, batch, err);
	kw_buf_fini(&area);
	kw_buf_fini(&letters);
	return err->code;
}

/* The number of records after which payloads and keys repeat. */
static size_t distinct_records(const struct lg_requests *requests)
{
	size_t keys = requests->shape.key_mode == LG_KEY_NONE ? 1 : KEYS_MAX, values = MAX(requests->shape.values.n, 1);

	return requests->api == LG_BLOCK_FETCH ? 1 : MAX(values, keys / values * values);
}

static int put_produce(struct lg_blocks *blocks, const struct kw_buf *batch, struct kw_buf *out, struct kt_err *err)
{
	int32_t n = blocks->requests->partitions;
	struct kw_ProduceRequest_PartitionProduceData *data;
	struct kw_ProduceRequest_TopicProduceData topic = {.name = kw_str(blocks->topic)};
	struct kw_ProduceRequest request = {
		.transactionalId = KW_NULL_STR, .acks = (int16_t)blocks->requests->acks, .timeoutMs = LG_BLOCK_MS,
		.topicData = {&topic, 1},
	};

	kw_arena_reset(&blocks->arena);
	data = kw_new_array(&kw_ProduceRequest_PartitionProduceData_struct, n, &blocks->arena);
	if (!data)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	for (int32_t i = 0; i < n; i++) {
		data[i].index = i;
		data[i].records = (struct kw_records){.p = batch->p, .n = (int32_t)batch->n};
	}
	topic.partitionData.v = data;
	topic.partitionData.n = n;
	return kc_encode(blocks->conn, LG_BLOCK_PRODUCE, blocks->version, &request, out, NULL, err);
}

/* Asks each partition for the one batch that was written to it. */
static int put_fetch(struct lg_blocks *blocks, int version, const struct kw_buf *batch, struct kt_err *err)
{
	int32_t n = blocks->requests->partitions;
	struct kw_FetchRequest_FetchPartition *data = kw_alloc(&blocks->arena, (size_t)n * sizeof *data);
	struct kw_FetchRequest_FetchTopic topic = {.topic = kw_str(blocks->topic), .partitions = {data, n}};
	struct kw_FetchRequest request = lg_fetch_request(&topic, 1, 1 << 28);

	if (!data)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	for (int32_t i = 0; i < n; i++)
		data[i] = lg_fetch_partition(i, blocks->partitions[i].next - blocks->requests->records,
					     (int32_t)batch->n);
	return kc_encode(blocks->conn, LG_BLOCK_FETCH, version, &request, &blocks->frames, NULL, err);
}

static void put_frame(struct lg_blocks *blocks, int32_t correlation, struct kw_buf *out)
{
	uint8_t *frame = blocks->frames.p + blocks->cursor;
	size_t size = sizeof(uint32_t) + kw_rd32(frame);

	kw_wr32(frame + CORRELATION_AT, (uint32_t)correlation);
	memcpy(frame + CLIENT_ID_AT, blocks->client_id, sizeof blocks->client_id - 1);
	kw_put(out, frame, size);
	blocks->cursor = (blocks->cursor + size) % blocks->frames.n;
}

/* ---- answers ---- */

static int judge_batch(struct lg_blocks *blocks, const struct kw_ProduceResponse_PartitionProduceResponse *partition,
		       struct kt_err *err)
{
	struct lg_written *written;

	if (partition->index < 0 || partition->index >= blocks->requests->partitions)
		return kt_fail(err, KT_ECORRUPT, "the Produce response lists partition %d, which was not expected",
			       (int)partition->index);
	blocks->got_invalid_record |= partition->errorCode == KW_ERR_INVALID_RECORD;
	if (partition->errorCode)
		return lg_rejected("Produce", partition->errorCode, partition->errorMessage, err);
	written = &blocks->partitions[partition->index];
	written->records += blocks->requests->records;
	written->end = MAX(written->end, MIN(partition->baseOffset, INT64_MAX / 2) + blocks->requests->records);
	if (written->next + written->records == written->end)
		*written = (struct lg_written){.next = written->end};
	blocks->written = true;
	return 0;
}

static int check_no_gaps(struct lg_blocks *blocks, struct kt_err *err)
{
	for (int i = 0; i < blocks->requests->partitions; i++) {
		const struct lg_written *written = &blocks->partitions[i];

		if (written->records > 0)
			return kt_fail(err, KT_EPEER, "another client wrote to topic \"%s\" during the measurement: "
				       "in partition %d, a batch got offset %lld instead of %lld", blocks->topic, i,
				       (long long)(written->end - written->records), (long long)written->next);
	}
	return 0;
}

static int judge_produce(struct lg_blocks *blocks, const struct kw_ProduceResponse *response, struct kt_err *err)
{
	if (response->responses.n != 1 || response->responses.v[0].partitionResponses.n != blocks->requests->partitions)
		return kt_fail(err, KT_ECORRUPT, "the Produce response does not list the requested partitions");
	for (int32_t i = 0; i < blocks->requests->partitions; i++)
		if (judge_batch(blocks, &response->responses.v[0].partitionResponses.v[i], err))
			return err->code;
	return 0;
}

static int judge_fetch(const struct lg_blocks *blocks, const struct kw_FetchResponse *response, struct kt_err *err)
{
	if (response->errorCode)
		return lg_rejected("Fetch", response->errorCode, KW_NULL_STR, err);
	if (response->responses.n != 1 || response->responses.v[0].partitions.n != blocks->requests->partitions)
		return kt_fail(err, KT_ECORRUPT, "the Fetch response does not list the requested partitions");
	for (int32_t i = 0; i < blocks->requests->partitions; i++) {
		const struct kw_FetchResponse_PartitionData *partition = &response->responses.v[0].partitions.v[i];
		struct kw_batch batch;

		if (partition->errorCode)
			return lg_rejected("Fetch", partition->errorCode, KW_NULL_STR, err);
		if (partition->records.n < 0 ||
		    kw_batch_parse(partition->records.p, (size_t)partition->records.n, &batch, NULL) ||
		    batch.count != blocks->requests->records)
			return kt_fail(err, KT_EPEER, "the Fetch response does not contain the batch that was written");
	}
	return 0;
}

static int decode(struct lg_blocks *blocks, int api, int version, struct kw_slice frame, int32_t expected,
		  void **response, struct kt_err *err)
{
	int32_t correlation;

	kw_arena_reset(&blocks->arena);
	if (kc_decode(api, version, frame.p, frame.n, &blocks->arena, &correlation, response, err))
		return err->code;
	blocks->throttled |= kc_throttle_ms(api, *response) > 0;
	if (correlation != expected)
		return kt_fail(err, KT_ECORRUPT, "a response has correlation id %d instead of %d", (int)correlation,
			       (int)expected);
	return 0;
}

static int take_response(struct lg_blocks *blocks, const uint8_t *p, size_t n, int32_t expected, struct kt_err *err)
{
	int api = blocks->api;
	void *answer;

	if (decode(blocks, api, blocks->version, (struct kw_slice){p, n}, expected, &answer, err))
		return err->code;
	return api == LG_BLOCK_PRODUCE ? judge_produce(blocks, answer, err) : judge_fetch(blocks, answer, err);
}

int lg_blocks_send(struct lg_blocks *blocks, struct kt_err *err)
{
	const uint8_t *p;
	size_t size;

	kw_buf_clear(&blocks->out);
	put_frame(blocks, ++blocks->correlation, &blocks->out);
	if (blocks->out.failed)
		return kw_buf_fail(&blocks->out, err, "the request is too large to send; use fewer or smaller records");
	if (kc_log_in(blocks->conn, soon(), err) || kc_write(blocks->conn, blocks->out.p, blocks->out.n, soon(), err) ||
	    kc_read_frame(blocks->conn, soon(), &p, &size, err) ||
	    take_response(blocks, p, size, blocks->correlation, err))
		return err->code;
	return check_no_gaps(blocks, err);
}

static int try_invalid(struct lg_blocks *blocks, size_t i, struct kw_buf *batch, struct kt_err *err)
{
	const struct kw_ProduceResponse *response;
	int32_t correlation;
	const uint8_t *p;
	void *answer;
	size_t n;

	kw_buf_clear(&blocks->out);
	if (put_batch(blocks->requests, 0, &blocks->requests->shape.invalid.v[i], batch, err) ||
	    put_produce(blocks, batch, &blocks->out, err) || kc_log_in(blocks->conn, soon(), err) ||
	    kc_write(blocks->conn, blocks->out.p, blocks->out.n, soon(), err) ||
	    kc_read_frame(blocks->conn, soon(), &p, &n, err) ||
	    kc_decode(blocks->api, blocks->version, p, n, &blocks->arena, &correlation, &answer, err))
		return err->code;
	response = answer;
	if (response->responses.n == 1 && response->responses.v->partitionResponses.n > 0 &&
	    response->responses.v->partitionResponses.v->errorCode == KW_ERR_INVALID_RECORD)
		return 0;
	judge_produce(blocks, response, err);
	return kt_fail(err, KT_EPLUGIN, "no verdict: the validator under test (B) did not reject invalid payload "
					"number %zu (--invalid-payload-file) with INVALID_RECORD", i + 1);
}

int lg_blocks_try_invalid(struct lg_blocks *blocks, struct kt_err *err)
{
	struct kw_buf batch = {0};

	for (size_t i = 0; i < blocks->requests->shape.invalid.n && !err->code; i++)
		try_invalid(blocks, i, &batch, err);
	kw_buf_fini(&batch);
	return err->code;
}

/* ---- the feed ---- */

static void choose(struct lg_feed *feed, int role, struct lg_exchange *exchange)
{
	(void)role;
	exchange->api = ((struct lg_blocks *)feed)->api == LG_BLOCK_FETCH ? LG_FETCH : LG_PRODUCE;
}

static int32_t route(struct lg_feed *feed, const struct lg_exchange *exchange)
{
	(void)exchange;
	return feed->brokers->id;
}

static int put(struct lg_feed *feed, struct lg_exchange *exchange, const int16_t *newest, struct kw_buf *out,
	       struct kt_err *err)
{
	(void)newest;
	(void)err;
	put_frame((struct lg_blocks *)feed, exchange->correlation, out);
	return 0;
}

static int take(struct lg_feed *feed, struct lg_exchange *exchange, struct kw_slice frame, int64_t now,
		struct kt_err *err)
{
	(void)now;
	return take_response((struct lg_blocks *)feed, frame.p, frame.n, exchange->correlation, err);
}

static int settle(struct lg_feed *feed, struct kt_err *err)
{
	return check_no_gaps((struct lg_blocks *)feed, err);
}

static const struct lg_feed_ops feed_ops = {
	.choose = choose, .route = route, .put = put, .take = take, .settle = settle,
};

/* ---- life ---- */

static int pick_version(struct lg_blocks *blocks, int api, int max, struct kt_err *err)
{
	blocks->version = kc_version(blocks->conn, api, max);
	blocks->api = api;
	return blocks->version >= (api == LG_BLOCK_FETCH ? 4 : 3) ? 0 :
	       kt_fail(err, KT_EVERSION, "the broker supports no version of the %s API that loadgen can use",
		       kw_api_name(api));
}

/* Enough distinct requests for every payload. What is fetched is written first, once. */
static int prepare(struct lg_blocks *blocks, struct kw_buf *batch, struct kt_err *err)
{
	const struct lg_requests *requests = blocks->requests;
	size_t records = distinct_records(requests);

	pick_version(blocks, LG_BLOCK_PRODUCE, PRODUCE_MAX, err);
	for (size_t i = 0; i * (size_t)requests->records < records && !err->code; i++)
		if (put_batch(blocks->requests, i, NULL, batch, err) == 0)
			put_produce(blocks, batch, &blocks->frames, err);
	if (err->code || requests->api == LG_BLOCK_PRODUCE || lg_blocks_send(blocks, err) ||
	    pick_version(blocks, LG_BLOCK_FETCH, FETCH_MAX, err))
		return err->code;
	kw_buf_clear(&blocks->frames);
	return put_fetch(blocks, blocks->version, batch, err);
}

int lg_blocks_open(struct lg_blocks *blocks, const struct lg_requests *requests, const char *bootstrap,
		   const struct lg_blocks *twin, struct kt_err *err)
{
	struct kw_buf batch;
	int rc;

	*blocks = (struct lg_blocks){.requests = requests, .bootstrap = bootstrap, .client_id = LG_BLOCKS_CLIENT_ID};
	blocks->feed = (struct lg_feed){.ops = &feed_ops, .brokers = &blocks->leader, .nbrokers = 1};
	kw_buf_init(&blocks->frames, 0);
	kw_buf_init(&batch, 0);
	kw_arena_init(&blocks->arena, 64 << 20);
	rc = kc_cluster_open(bootstrap, LG_BLOCKS_CLIENT_ID, requests->login, soon(), &blocks->cluster, err);
	if (rc == 0)
		rc = lg_blocks_take_topic(blocks, twin, err);
	if (rc == 0)
		rc = prepare(blocks, &batch, err);
	kw_buf_fini(&batch);
	return rc;
}

void lg_blocks_fini(struct lg_blocks *blocks)
{
	kc_cluster_free(blocks->cluster);
	free(blocks->partitions);
	kw_buf_fini(&blocks->out);
	kw_buf_fini(&blocks->frames);
	kw_arena_fini(&blocks->arena);
}
