#include "loadgen/engine/txn_producer.h"

#include <librdkafka/rdkafka.h>
#include <stdlib.h>

#include "lib/wire/errors.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/dial.h"
#include "loadgen/workload/clock.h"

enum { LOOKUPS_MS = 1000, LOOKUP_PAUSE_MS = 100, ARENA_BYTES = 16 << 20 };
/* The broker's timeout ends this much earlier than the client's, so that REQUEST_TIMED_OUT can arrive. */
enum { RESPONSE_MS = 2000 };
enum { INIT_MAX = 4, ADD_PARTITIONS_MAX = 3, ADD_OFFSETS_MAX = 3, PRODUCE_MIN = 3 };
enum { KIP890_LEVEL = 2, KIP890_PRODUCE = 12, KIP890_END = 5 };

bool lg_txn_has_kip890(const struct kc_conn *conn)
{
	const struct kw_ApiVersionsResponse *versions = kc_api_versions(conn);

	if (kc_version(conn, KW_API_Produce, KIP890_PRODUCE) < KIP890_PRODUCE ||
	    kc_version(conn, KW_API_EndTxn, KIP890_END) < KIP890_END)
		return false;
	for (int32_t i = 0; i < versions->finalizedFeatures.n; i++)
		if (kw_str_is(versions->finalizedFeatures.v[i].name, "transaction.version"))
			return versions->finalizedFeatures.v[i].maxVersionLevel >= KIP890_LEVEL;
	return false;
}

int lg_txn_open(struct lg_txn_producer *producer, struct lg_txn_options options, struct kt_err *err)
{
	*producer = (struct lg_txn_producer){.options = options};
	kw_arena_init(&producer->arena, ARENA_BYTES);
	producer->partitions = calloc((size_t)options.npartitions, sizeof *producer->partitions);
	if (!producer->partitions)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	for (int32_t p = 0; p < options.npartitions; p++)
		producer->partitions[p].leader = -1;
	if (kc_cluster_new(lg_plan_brokers(options.plan), LG_CLIENT_ID, &options.plan->login, &producer->lookups, err))
		return err->code;
	return kc_cluster_new(lg_plan_brokers(options.plan), LG_CLIENT_ID, &options.plan->login, &producer->cluster,
			      err);
}

void lg_txn_close(struct lg_txn_producer *producer)
{
	kc_cluster_free(producer->cluster);
	kc_cluster_free(producer->lookups);
	kw_arena_fini(&producer->arena);
	free(producer->partitions);
}

static void count_retry(void *arg, int api, int code, const struct kt_err *err)
{
	struct lg_txn_producer *producer = arg;

	if (code == KW_ERR_CONCURRENT_TRANSACTIONS)
		return;
	producer->retries++;
	producer->options.on_retry(producer->options.arg, api, code, err);
}

/* The lookup is repeated, because that node itself may respond to it. */
bool lg_txn_was_misrouted(const struct lg_txn_producer *producer)
{
	int64_t deadline = kc_now_ms() + LOOKUPS_MS;
	int32_t node;
	int code;

	for (; producer->failed_node >= 0 && kc_now_ms() < deadline && !lg_stopped(); lg_pause(LOOKUP_PAUSE_MS * LG_MS))
		if (kc_cluster_locate(producer->lookups, producer->failed_route, kc_now_ms() + LG_ADMIN_MS, &node,
				      &code, NULL) == 0 &&
		    node != producer->failed_node)
			return true;
	return false;
}

/* Returns a successful response, or NULL and the error in *request.code. */
static const void *call(struct lg_txn_producer *producer, struct kc_request request, int32_t *node)
{
	struct kc_sticky sticky = {.watcher = producer->lookups, .on_retry = count_retry, .arg = producer};
	const void *response;
	int *code = request.code;

	producer->api = request.api;
	sticky.node = node;
	request.sticky = &sticky;
	request.retry_until = kc_now_ms() + producer->options.retry_ms;
	request.also_retries = KW_ERR_UNKNOWN_TOPIC_OR_PARTITION;
	kw_arena_reset(&producer->arena);
	kt_err_init(&producer->err);
	response = kc_cluster_call(producer->cluster, &request, kc_now_ms() + producer->options.timeout_ms,
				   &producer->arena, &producer->err);
	if (response && *code == KW_ERR_NONE)
		return response;
	producer->failed_route = request.route;
	producer->failed_node = *node;
	*node = -1;
	if (*code)
		lg_rejected(kw_api_name(request.api), *code, KW_NULL_STR, &producer->err);
	else
		*code = producer->err.code == KT_EVERSION ? KW_ERR_UNSUPPORTED_VERSION : RD_KAFKA_RESP_ERR__TRANSPORT;
	producer->is_ready = false;
	return NULL;
}

static const void *call_coordinator(struct lg_txn_producer *producer, struct kc_request request)
{
	request.route = (struct kc_route){.role = KC_TRANSACTION_COORDINATOR, .name = producer->id};
	return call(producer, request, &producer->coordinator);
}

static void begin_epoch(struct lg_txn_producer *producer, int64_t producer_id, int16_t epoch)
{
	producer->producer_id = producer_id;
	producer->epoch = epoch;
	for (int32_t p = 0; p < producer->options.npartitions; p++) {
		producer->partitions[p].sequence = 0;
		producer->partitions[p].is_added = false;
	}
}

int lg_txn_init(struct lg_txn_producer *producer)
{
	struct kw_InitProducerIdRequest body = {.transactionalId = kw_str(producer->id),
						.transactionTimeoutMs = LG_TRANSACTION_TIMEOUT_MS,
						.producerId = -1,
						.producerEpoch = -1};
	int code = KW_ERR_NONE;
	struct kc_request request = {
		.api = KW_API_InitProducerId, .max_version = INIT_MAX, .body = &body, .code = &code};
	const struct kw_InitProducerIdResponse *response;

	producer->retries = 0;
	producer->coordinator = -1; /* the id may have changed */
	response = call_coordinator(producer, request);
	if (response) {
		begin_epoch(producer, response->producerId, response->producerEpoch);
		producer->is_ready = true;
	}
	return code;
}

int lg_txn_add_partitions(struct lg_txn_producer *producer, int32_t *partitions, int32_t n)
{
	struct kw_AddPartitionsToTxnRequest_AddPartitionsToTxnTopic topic = {.name = kw_str(producer->options.topic),
									     .partitions = {partitions, n}};
	struct kw_AddPartitionsToTxnRequest body = {.v3AndBelowTransactionalId = kw_str(producer->id),
						    .v3AndBelowProducerId = producer->producer_id,
						    .v3AndBelowProducerEpoch = producer->epoch,
						    .v3AndBelowTopics = {&topic, 1}};
	int code = KW_ERR_NONE;
	struct kc_request request = {
		.api = KW_API_AddPartitionsToTxn, .max_version = ADD_PARTITIONS_MAX, .body = &body, .code = &code};

	producer->retries = 0;
	if (call_coordinator(producer, request))
		for (int32_t i = 0; i < n; i++)
			producer->partitions[partitions[i]].is_added = true;
	return code;
}

int lg_txn_add_group(struct lg_txn_producer *producer, const char *group)
{
	struct kw_AddOffsetsToTxnRequest body = {.transactionalId = kw_str(producer->id),
						 .producerId = producer->producer_id,
						 .producerEpoch = producer->epoch,
						 .groupId = kw_str(group)};
	int code = KW_ERR_NONE;
	struct kc_request request = {
		.api = KW_API_AddOffsetsToTxn, .max_version = ADD_OFFSETS_MAX, .body = &body, .code = &code};

	producer->retries = 0;
	call_coordinator(producer, request);
	return code;
}

static void make_transactional(struct lg_txn_producer *producer, struct lg_parcel *parcel)
{
	int32_t *sequence = &producer->partitions[parcel->partition].sequence;
	uint8_t *batch = parcel->batch.p;

	kw_wr16(batch + KW_B_ATTRIBUTES, (uint16_t)(kw_rd16(batch + KW_B_ATTRIBUTES) | KW_A_TRANSACTIONAL));
	kw_wr64(batch + KW_B_PRODUCER_ID, (uint64_t)producer->producer_id);
	kw_wr16(batch + KW_B_PRODUCER_EPOCH, (uint16_t)producer->epoch);
	kw_wr32(batch + KW_B_BASE_SEQUENCE, (uint32_t)*sequence);
	kw_wr32(batch + KW_B_CRC, kw_batch_crc(batch, parcel->batch.n));
	*sequence = (int32_t)(((int64_t)*sequence + parcel->n) & INT32_MAX);
}

static int produce(struct lg_txn_producer *producer, const struct lg_parcel *parcel, int64_t *offset)
{
	const char *name = producer->options.topic;
	struct kw_ProduceRequest_PartitionProduceData data = {
		.index = parcel->partition, .records = {.p = parcel->batch.p, .n = (int32_t)parcel->batch.n}};
	struct kw_ProduceRequest_TopicProduceData topic = {.name = kw_str(name), .partitionData = {&data, 1}};
	struct kw_ProduceRequest body = {.transactionalId = kw_str(producer->id),
					 .acks = -1,
					 .timeoutMs = producer->options.timeout_ms - RESPONSE_MS,
					 .topicData = {&topic, 1}};
	int code = KW_ERR_NONE;
	struct kc_request request = {.route = {KC_LEADER, name, parcel->partition},
				     .api = KW_API_Produce,
				     .min_version = producer->uses_kip890 ? KIP890_PRODUCE : PRODUCE_MIN,
				     .max_version = producer->uses_kip890 ? KIP890_PRODUCE : KIP890_PRODUCE - 1,
				     .body = &body,
				     .code = &code};
	const struct kw_ProduceResponse *response;

	response = call(producer, request, &producer->partitions[parcel->partition].leader);
	if (!response)
		return code;
	if (producer->options.load)
		lg_load_throttled(producer->options.load, producer->partitions[parcel->partition].leader,
				  response->throttleTimeMs);
	if (response->responses.n != 1 || response->responses.v->partitionResponses.n != 1) {
		kt_fail(&producer->err, KT_ECORRUPT, "the Produce response does not list exactly one partition");
		producer->is_ready = false;
		return RD_KAFKA_RESP_ERR__BAD_MSG;
	}
	*offset = response->responses.v->partitionResponses.v->baseOffset;
	if (*offset == -1 && producer->retries > 0)
		*offset = LG_NO_OFFSET;
	return KW_ERR_NONE;
}

int lg_txn_write(struct lg_txn_producer *producer, struct lg_parcel *parcel, int64_t *offset)
{
	int code = KW_ERR_NONE;

	producer->retries = 0;
	if (!producer->uses_kip890 && !producer->partitions[parcel->partition].is_added)
		code = lg_txn_add_partitions(producer, &parcel->partition, 1);
	if (code)
		return code;
	make_transactional(producer, parcel);
	return produce(producer, parcel, offset);
}

int lg_txn_resend(struct lg_txn_producer *producer, const struct lg_parcel *parcel)
{
	int code;

	producer->retries = 0;
	code = produce(producer, parcel, &(int64_t){0});
	producer->is_ready = code == KW_ERR_NONE || code == KW_ERR_DUPLICATE_SEQUENCE_NUMBER;
	return producer->is_ready ? KW_ERR_NONE : code;
}

int lg_txn_end(struct lg_txn_producer *producer, bool commit)
{
	struct kw_EndTxnRequest body = {.transactionalId = kw_str(producer->id),
					.producerId = producer->producer_id,
					.producerEpoch = producer->epoch,
					.committed = commit};
	int code = KW_ERR_NONE;
	struct kc_request request = {.api = KW_API_EndTxn,
				     .min_version = producer->uses_kip890 ? KIP890_END : 0,
				     .max_version = producer->uses_kip890 ? KIP890_END : KIP890_END - 1,
				     .body = &body,
				     .code = &code};
	const struct kw_EndTxnResponse *response;

	producer->retries = 0;
	response = call_coordinator(producer, request);
	for (int32_t p = 0; p < producer->options.npartitions; p++)
		producer->partitions[p].is_added = false;
	if (response && producer->uses_kip890 && response->producerId >= 0)
		begin_epoch(producer, response->producerId, response->producerEpoch);
	else if (producer->retries > 0)
		producer->is_ready = false;
	return code;
}
