/* The requests of a workload that depend on each other: transactions and rebalances.
 *
 * Each client repeats a cycle of requests, of which one is in flight at a time. It is the only member of its group, so
 * none of them waits for another client, and they can share the connections with all other requests. Transactions add
 * their partitions and groups explicitly, unless the cluster has KIP-890. */
#include <sys/param.h>

#include "lib/wire/batch.h"
#include "lib/wire/errors.h"
#include "loadgen/client/admin.h"
#include "loadgen/traffic/internal.h"

/* Kafka's default limit, because a transaction stays open between windows. */
enum { TRANSACTION_TIMEOUT_MS = 900000 };

/* ---- requests; each builder returns NULL when out of memory ---- */

static void *build_add_partitions(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	const struct lg_client *client = exchange->client;
	struct kw_AddPartitionsToTxnRequest *request = LG_NEW(AddPartitionsToTxnRequest, 1);
	struct kw_AddPartitionsToTxnRequest_AddPartitionsToTxnTopic *topic =
		LG_NEW(AddPartitionsToTxnRequest_AddPartitionsToTxnTopic, 1);

	if (!request || !topic)
		return NULL;
	topic->name = traffic->topics[client->assigned->topic];
	topic->partitions.v = &client->assigned->partition;
	topic->partitions.n = 1;
	request->v3AndBelowTransactionalId = kw_str(client->transactor->id);
	request->v3AndBelowProducerId = client->transactor->producer_id;
	request->v3AndBelowProducerEpoch = client->transactor->epoch;
	request->v3AndBelowTopics.v = topic;
	request->v3AndBelowTopics.n = 1;
	return request;
}

/* Adds the producer's fields to the request's only batch. */
static void *build_produce(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	struct lg_transactor *transactor = exchange->client->transactor;
	struct kw_ProduceRequest *request = lg_build_produce(traffic, exchange);
	uint8_t *batch = traffic->batches.p;

	if (!request)
		return NULL;
	request->transactionalId = kw_str(transactor->id);
	kw_wr16(batch + KW_B_ATTRIBUTES, kw_rd16(batch + KW_B_ATTRIBUTES) | KW_A_TRANSACTIONAL);
	kw_wr64(batch + KW_B_PRODUCER_ID, (uint64_t)transactor->producer_id);
	kw_wr16(batch + KW_B_PRODUCER_EPOCH, (uint16_t)transactor->epoch);
	kw_wr32(batch + KW_B_BASE_SEQUENCE, transactor->sequence & INT32_MAX);
	kw_wr32(batch + KW_B_CRC, kw_batch_crc(batch, traffic->batches.n));
	transactor->wrote =
		(struct lg_records){exchange->slot, exchange->batches->sequence, exchange->batches->records};
	return request;
}

static void *build_add_offsets(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	const struct lg_client *client = exchange->client;
	struct kw_AddOffsetsToTxnRequest *request = LG_NEW(AddOffsetsToTxnRequest, 1);

	if (!request)
		return NULL;
	request->transactionalId = kw_str(client->transactor->id);
	request->producerId = client->transactor->producer_id;
	request->producerEpoch = client->transactor->epoch;
	request->groupId = kw_str(client->group->id);
	return request;
}

static void *build_commit(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	const struct lg_client *client = exchange->client;
	struct kw_TxnOffsetCommitRequest *request = LG_NEW(TxnOffsetCommitRequest, 1);
	struct kw_TxnOffsetCommitRequest_TxnOffsetCommitRequestTopic *topic =
		LG_NEW(TxnOffsetCommitRequest_TxnOffsetCommitRequestTopic, 1);
	struct kw_TxnOffsetCommitRequest_TxnOffsetCommitRequestPartition *partition =
		LG_NEW(TxnOffsetCommitRequest_TxnOffsetCommitRequestPartition, 1);

	if (!request || !topic || !partition)
		return NULL;
	partition->partitionIndex = client->assigned->partition;
	partition->committedOffset = MAX(client->assigned->position, 0);
	topic->topicId = traffic->roles.topic_ids[client->assigned->topic];
	topic->name = traffic->topics[client->assigned->topic];
	topic->partitions.v = partition;
	topic->partitions.n = 1;
	request->transactionalId = kw_str(client->transactor->id);
	request->producerId = client->transactor->producer_id;
	request->producerEpoch = client->transactor->epoch;
	request->groupId = kw_str(client->group->id);
	request->generationIdOrMemberEpoch = client->generation;
	request->memberId = client->member;
	request->topics.v = topic;
	request->topics.n = 1;
	return request;
}

static void *build_end(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	const struct lg_client *client = exchange->client;
	struct kw_EndTxnRequest *request = LG_NEW(EndTxnRequest, 1);

	if (!request)
		return NULL;
	request->transactionalId = kw_str(client->transactor->id);
	request->producerId = client->transactor->producer_id;
	request->producerEpoch = client->transactor->epoch;
	request->committed = true;
	return request;
}

/* A new epoch aborts the producer's transaction, whichever step it has reached. */
static struct kw_InitProducerIdRequest init_request(const struct lg_traffic *traffic,
						    const struct lg_transactor *transactor)
{
	return (struct kw_InitProducerIdRequest){.transactionalId = kw_str(transactor->id),
						 .transactionTimeoutMs = traffic->transaction_ms,
						 .producerId = -1,
						 .producerEpoch = -1};
}

static void *build_init(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	struct kw_InitProducerIdRequest *request = LG_NEW(InitProducerIdRequest, 1);

	if (request)
		*request = init_request(traffic, exchange->client->transactor);
	return request;
}

/* A leader's JoinGroup starts a new generation. Its SyncGroup may not follow before the next window. */
static void *build_join(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	const struct lg_client *client = exchange->client;
	struct kw_JoinGroupRequest *request =
		lg_member_join_request(traffic, client, lg_client_seat(client), traffic->session_ms, &traffic->scratch);

	if (request)
		request->rebalanceTimeoutMs = request->sessionTimeoutMs;
	return request;
}

static void *build_sync(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	const struct lg_client *client = exchange->client;
	struct kw_SyncGroupRequest *request = lg_member_sync_request(client, lg_client_seat(client), &traffic->scratch);
	struct kw_SyncGroupRequest_SyncGroupRequestAssignment *own =
		LG_NEW(SyncGroupRequest_SyncGroupRequestAssignment, 1);
	struct kt_err err = {0};

	if (!request || !own)
		return NULL;
	own->memberId = client->member;
	own->assignment = lg_member_assignment(traffic, client, &traffic->scratch, &err);
	request->assignments.v = own;
	request->assignments.n = 1;
	return err.code ? NULL : request;
}

const struct lg_cycle_step *lg_transaction_cycle(const struct lg_traffic *traffic)
{
	static const struct lg_cycle_step with_offsets[] = {{LG_ADD_PARTITIONS, build_add_partitions},
							    {LG_PRODUCE, build_produce},
							    {LG_ADD_OFFSETS, build_add_offsets},
							    {LG_TXN_COMMIT, build_commit},
							    {LG_END_TXN, build_end},
							    {0}};
	static const struct lg_cycle_step with_implicit_offsets[] = {
		{LG_PRODUCE, build_produce}, {LG_TXN_COMMIT, build_commit}, {LG_END_TXN, build_end}, {0}};
	static const struct lg_cycle_step without_offsets[] = {
		{LG_ADD_PARTITIONS, build_add_partitions}, {LG_PRODUCE, build_produce}, {LG_END_TXN, build_end}, {0}};

	if (traffic->workload->transactions_have_offsets)
		return traffic->has_kip890 ? with_implicit_offsets : with_offsets;
	return traffic->has_kip890 ? without_offsets + 1 : without_offsets;
}

const struct lg_cycle_step lg_rebalance_cycle[] = {{LG_JOIN_GROUP, build_join}, {LG_SYNC_GROUP, build_sync}, {0}};

/* ---- progress ---- */

/* One client keeps its turn until its cycle ends, so that even a short window has each API. */
struct lg_client *lg_cycle_idle_client(const struct lg_source *source)
{
	for (int i = 0; i < source->nclients; i++) {
		struct lg_client *client = &source->clients[(source->turn + i) % source->nclients];

		if (!client->is_waiting)
			return client;
	}
	return NULL;
}

struct lg_cycle_step lg_cycle_step(const struct lg_source *source, const struct lg_client *client)
{
	if (client->transactor && client->transactor->must_abort)
		return (struct lg_cycle_step){LG_INIT_PRODUCER_ID, build_init};
	return source->cycle[client->step];
}

static void begin_epoch(struct lg_transactor *transactor, int64_t producer_id, int16_t epoch)
{
	transactor->producer_id = producer_id;
	transactor->epoch = epoch;
	transactor->sequence = 0;
	transactor->must_abort = false;
}

void lg_cycle_advance(const struct lg_exchange *exchange, const void *response)
{
	const struct kw_InitProducerIdResponse *initialized = response;
	const struct kw_EndTxnResponse *ended = response;
	struct lg_source *source = exchange->source;
	struct lg_client *client = exchange->client;

	client->is_waiting = false;
	if (exchange->api == LG_INIT_PRODUCER_ID) {
		begin_epoch(client->transactor, initialized->producerId, initialized->producerEpoch);
		return;
	}
	if (exchange->api == LG_PRODUCE)
		client->transactor->sequence += (uint32_t)client->transactor->wrote.n;
	if (exchange->api == LG_END_TXN)
		client->transactor->wrote.n = 0;
	if (exchange->api == LG_END_TXN && ended->producerId >= 0)
		begin_epoch(client->transactor, ended->producerId, ended->producerEpoch);
	if (exchange->api == LG_JOIN_GROUP)
		client->generation = ((const struct kw_JoinGroupResponse *)response)->generationId;
	client->step = source->cycle[client->step + 1].build ? client->step + 1 : 0;
	if (client->step == 0)
		source->turn = (int)(client - source->clients) + 1;
}

static void abandon(struct lg_traffic *traffic, struct lg_client *client, bool has_sent_commit)
{
	struct lg_transactor *transactor = client->transactor;
	struct lg_transaction_records records = {.v = &transactor->wrote, .n = 1};

	if (traffic->load && transactor->wrote.n > 0)
		lg_ledger_end_transaction(traffic->load->ledger, &records, has_sent_commit ? LG_UNKNOWN : LG_ABORTED);
	transactor->wrote.n = 0;
	transactor->must_abort = true;
	client->step = 0;
}

void lg_cycle_break(struct lg_traffic *traffic, const struct lg_exchange *exchange)
{
	struct lg_client *client = exchange->client;

	client->is_waiting = false;
	client->step = 0;
	if (client->transactor)
		abandon(traffic, client, exchange->api == LG_END_TXN && exchange->sent);
}

/* ---- transactional ids ---- */

static int init_producer(struct lg_traffic *traffic, struct lg_transactor *transactor, int64_t deadline,
			 struct kt_err *err)
{
	enum { INIT_MAX = 5 };
	const struct kw_InitProducerIdResponse *response;
	struct kw_InitProducerIdRequest body;
	struct kc_request request = {.route = transactor->coordinator->route,
				     .api = KW_API_InitProducerId,
				     .max_version = INIT_MAX,
				     .body = &body,
				     .retry_until = deadline};

	do {
		body = init_request(traffic, transactor);
		response = kc_cluster_call(traffic->cluster, &request, deadline, &traffic->scratch, err);
	} while (response && response->errorCode == KW_ERR_INVALID_TRANSACTION_TIMEOUT &&
		 lg_traffic_shorten(&traffic->transaction_ms));
	if (!response)
		return err->code;
	if (response->errorCode)
		return lg_rejected("InitProducerId", response->errorCode, KW_NULL_STR, err);
	begin_epoch(transactor, response->producerId, response->producerEpoch);
	return 0;
}

int lg_traffic_init_transactions(struct lg_traffic *traffic, struct kt_err *err)
{
	traffic->transaction_ms = TRANSACTION_TIMEOUT_MS;
	for (int i = 0; i < traffic->workload->clients && !err->code; i++)
		if (traffic->clients[i].transactor)
			init_producer(traffic, traffic->clients[i].transactor, kc_now_ms() + LG_ADMIN_MS, err);
	return err->code;
}

void lg_traffic_abort_transactions(struct lg_traffic *traffic, int64_t deadline)
{
	bool is_reachable = true;

	for (struct lg_client *client = traffic->clients; client < traffic->clients + traffic->workload->clients;
	     client++) {
		struct kt_err why = {0};

		if (!client->transactor ||
		    (client->step == 0 && !client->transactor->must_abort && client->transactor->wrote.n == 0))
			continue;
		abandon(traffic, client, false);
		if (is_reachable && init_producer(traffic, client->transactor, deadline, &why))
			is_reachable = why.code == KT_EPEER;
	}
}
