/* The requests of a workload that depend on each other: transactions and rebalances.
 *
 * Each client repeats a cycle of requests, of which one is in flight at a time. It is the only member of its group, so
 * none of them waits for another client, and they can share the connections with all other requests. Transactions use
 * the explicit protocol, which every Kafka release supports. */
#include "lib/client/retry.h"
#include "lib/wire/batch.h"
#include "lib/wire/errors.h"
#include "loadgen/client/admin.h"
#include "loadgen/cost/traffic.h"

#define NEW(type) kw_new_array(&kw_##type##_struct, 1, &traffic->scratch)

/* Kafka's default limit, because a transaction stays open between windows. */
enum { TRANSACTION_TIMEOUT_MS = 900000 };

/* ---- requests; each builder returns NULL when out of memory ---- */

static void *build_add_partitions(struct lg_traffic *traffic, struct lg_source *source, struct lg_client *client)
{
	struct kw_AddPartitionsToTxnRequest *request = NEW(AddPartitionsToTxnRequest);
	struct kw_AddPartitionsToTxnRequest_AddPartitionsToTxnTopic *topic =
		NEW(AddPartitionsToTxnRequest_AddPartitionsToTxnTopic);

	(void)source;
	if (!request || !topic)
		return NULL;
	topic->name = traffic->topics[client->assigned->topic];
	topic->partitions.v = &client->assigned->partition;
	topic->partitions.n = 1;
	request->v3AndBelowTransactionalId = kw_str(client->transactional_id);
	request->v3AndBelowProducerId = client->producer_id;
	request->v3AndBelowProducerEpoch = client->producer_epoch;
	request->v3AndBelowTopics.v = topic;
	request->v3AndBelowTopics.n = 1;
	return request;
}

/* Rewrites the producer's fields in the source's batch, which is encoded before its next use. */
static void *build_produce(struct lg_traffic *traffic, struct lg_source *source, struct lg_client *client)
{
	uint8_t *batch = source->batches.p + source->cursor;
	struct kw_ProduceRequest *request = lg_traffic_build_produce(traffic, source, client);
	struct kw_ProduceRequest_PartitionProduceData *partition;

	if (!request)
		return NULL;
	request->transactionalId = kw_str(client->transactional_id);
	request->topicData.v->name = traffic->topics[client->assigned->topic];
	partition = request->topicData.v->partitionData.v;
	partition->index = client->assigned->partition;
	kw_wr16(batch + KW_B_ATTRIBUTES, kw_rd16(batch + KW_B_ATTRIBUTES) | KW_A_TRANSACTIONAL);
	kw_wr64(batch + KW_B_PRODUCER_ID, (uint64_t)client->producer_id);
	kw_wr16(batch + KW_B_PRODUCER_EPOCH, (uint16_t)client->producer_epoch);
	kw_wr32(batch + KW_B_BASE_SEQUENCE, client->sequence & INT32_MAX);
	kw_wr32(batch + KW_B_CRC, kw_batch_crc(batch, (size_t)partition->records.n));
	return request;
}

static void *build_add_offsets(struct lg_traffic *traffic, struct lg_source *source, struct lg_client *client)
{
	struct kw_AddOffsetsToTxnRequest *request = NEW(AddOffsetsToTxnRequest);

	(void)source;
	if (!request)
		return NULL;
	request->transactionalId = kw_str(client->transactional_id);
	request->producerId = client->producer_id;
	request->producerEpoch = client->producer_epoch;
	request->groupId = kw_str(client->group);
	return request;
}

static void *build_commit(struct lg_traffic *traffic, struct lg_source *source, struct lg_client *client)
{
	struct kw_TxnOffsetCommitRequest *request = NEW(TxnOffsetCommitRequest);
	struct kw_TxnOffsetCommitRequest_TxnOffsetCommitRequestTopic *topic =
		NEW(TxnOffsetCommitRequest_TxnOffsetCommitRequestTopic);
	struct kw_TxnOffsetCommitRequest_TxnOffsetCommitRequestPartition *partition =
		NEW(TxnOffsetCommitRequest_TxnOffsetCommitRequestPartition);

	(void)source;
	if (!request || !topic || !partition)
		return NULL;
	partition->partitionIndex = client->assigned->partition;
	partition->committedOffset = client->assigned->position;
	topic->name = traffic->topics[client->assigned->topic];
	topic->partitions.v = partition;
	topic->partitions.n = 1;
	request->transactionalId = kw_str(client->transactional_id);
	request->producerId = client->producer_id;
	request->producerEpoch = client->producer_epoch;
	request->groupId = kw_str(client->group);
	request->generationIdOrMemberEpoch = client->generation;
	request->memberId = client->member;
	request->topics.v = topic;
	request->topics.n = 1;
	return request;
}

static void *build_end(struct lg_traffic *traffic, struct lg_source *source, struct lg_client *client)
{
	struct kw_EndTxnRequest *request = NEW(EndTxnRequest);

	(void)source;
	if (!request)
		return NULL;
	request->transactionalId = kw_str(client->transactional_id);
	request->producerId = client->producer_id;
	request->producerEpoch = client->producer_epoch;
	request->committed = true;
	return request;
}

/* A leader's JoinGroup starts a new generation. Its SyncGroup may not follow before the next window. */
static void *build_join(struct lg_traffic *traffic, struct lg_source *source, struct lg_client *client)
{
	struct kw_JoinGroupRequest *request = lg_traffic_join_request(traffic, client);

	(void)source;
	if (request)
		request->rebalanceTimeoutMs = request->sessionTimeoutMs;
	return request;
}

static void *build_sync(struct lg_traffic *traffic, struct lg_source *source, struct lg_client *client)
{
	struct kw_SyncGroupRequest *request = lg_traffic_sync_request(traffic, client);
	struct kw_SyncGroupRequest_SyncGroupRequestAssignment *own = NEW(SyncGroupRequest_SyncGroupRequestAssignment);
	struct kt_err err = {0};

	(void)source;
	if (!request || !own)
		return NULL;
	own->memberId = client->member;
	own->assignment = lg_traffic_assignment(traffic, client, &err);
	request->assignments.v = own;
	request->assignments.n = 1;
	return err.code ? NULL : request;
}

const struct lg_cycle_step lg_transaction_cycle[] = {
	{LG_ADD_PARTITIONS, build_add_partitions},
	{LG_PRODUCE, build_produce},
	{LG_ADD_OFFSETS, build_add_offsets},
	{LG_TXN_COMMIT, build_commit},
	{LG_END_TXN, build_end},
	{0},
};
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

static int error_of(enum lg_api api, const void *response)
{
	const struct kw_AddPartitionsToTxnResponse *added = response;

	if (api == LG_ADD_PARTITIONS && added->resultsByTopicV3AndBelow.n > 0 &&
	    added->resultsByTopicV3AndBelow.v->resultsByPartition.n > 0)
		return added->resultsByTopicV3AndBelow.v->resultsByPartition.v->partitionErrorCode;
	return kc_first_error(lg_api_keys[api], response);
}

int lg_cycle_advance(const struct lg_sent *sent, const void *response)
{
	struct lg_source *source = sent->source;
	struct lg_client *client = sent->client;
	int code = error_of(sent->api, response);

	client->is_waiting = false;
	if (code == KW_ERR_NONE) {
		if (sent->api == LG_PRODUCE)
			client->sequence += (uint32_t)source->class->records;
		if (sent->api == LG_JOIN_GROUP)
			client->generation = ((const struct kw_JoinGroupResponse *)response)->generationId;
		client->step = source->cycle[client->step + 1].build ? client->step + 1 : 0;
	}
	if (client->step == 0)
		source->turn = (int)(client - source->clients) + 1;
	return code;
}

/* ---- transactional ids ---- */

static int init_producer(struct lg_traffic *traffic, struct lg_client *client, struct kt_err *err)
{
	struct kw_InitProducerIdRequest request = {.transactionalId = kw_str(client->transactional_id),
						   .transactionTimeoutMs = traffic->transaction_ms,
						   .producerId = -1,
						   .producerEpoch = -1};
	const struct kw_InitProducerIdResponse *response;
	int64_t deadline = kc_now_ms() + LG_ADMIN_MS;

	do
		response = lg_call(traffic->blocks->conn, KW_API_InitProducerId, traffic->versions[LG_INIT_PRODUCER_ID],
				   &request, &traffic->scratch, err);
	while (response && (lg_traffic_should_retry(response->errorCode, deadline) ||
			    (response->errorCode == KW_ERR_INVALID_TRANSACTION_TIMEOUT &&
			     lg_traffic_shorten(&request.transactionTimeoutMs))));
	if (!response)
		return err->code;
	traffic->transaction_ms = request.transactionTimeoutMs;
	client->producer_id = response->producerId;
	client->producer_epoch = response->producerEpoch;
	return response->errorCode ? lg_rejected("InitProducerId", response->errorCode, KW_NULL_STR, err) : 0;
}

int lg_traffic_init_transactions(struct lg_traffic *traffic, struct kt_err *err)
{
	int serial = 0;

	traffic->transaction_ms = TRANSACTION_TIMEOUT_MS;
	for (const struct lg_source *source = traffic->sources; source < traffic->sources + traffic->nsources;
	     source++) {
		for (int i = 0; source->cycle == lg_transaction_cycle && i < source->nclients; i++) {
			struct lg_client *client = &source->clients[i];

			if (lg_traffic_find_id(traffic, LG_TRANSACTIONAL_ID, &serial, &client->transactional_id, err) ||
			    init_producer(traffic, client, err))
				return err->code;
		}
	}
	return 0;
}

/* A new epoch aborts the producer's transaction, whichever step it has reached. */
void lg_traffic_abort_transactions(struct lg_traffic *traffic)
{
	for (struct lg_client *client = traffic->clients; client < traffic->clients + traffic->workload->clients;
	     client++) {
		struct kt_err why = {0};

		if (client->transactional_id && (client->step > 0 || client->is_waiting) &&
		    init_producer(traffic, client, &why) && why.code != KT_EPEER)
			return;
	}
}
