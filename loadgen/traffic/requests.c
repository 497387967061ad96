/* The frequent requests of a workload. Each names its topics both ways, and the version decides which is encoded. */
#include <sys/param.h>

#include "lib/text/array.h"
#include "lib/wire/batch.h"
#include "loadgen/traffic/internal.h"

enum { PARTITION_MAX_BYTES = 1 << 20, FETCH_MAX_BYTES = 50 << 20, BATCH_LENGTH_AT = 8 };

/* All partitions of a request need the same leader. Where that broker leads too few of a topic's, the next topics make
 * up for them, and where there are no more, the batches grow. So the request has its size on any cluster. */
static bool choose_batches(const struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	const struct lg_producer_class *class = exchange->source->class;
	int32_t ntopics = traffic->workload->topics, npartitions = traffic->workload->partitions;
	int32_t wanted = class->topics * class->partitions, records = wanted * exchange->source->records, n = 0;

	if (!KT_RESERVE(exchange->batches, exchange->batch_capacity, (size_t)wanted))
		return false;
	exchange->batches[n++].slot = exchange->slot;
	for (int32_t t = 0; t < ntopics && n < wanted; t++) {
		int32_t base = (exchange->slot / npartitions + t) % ntopics * npartitions;
		int32_t limit = MIN(wanted, (t == 0 ? 0 : n) + class->partitions);

		for (int32_t i = t == 0; i < npartitions && n < limit; i++) {
			int32_t slot = base + (exchange->slot + i) % npartitions;

			if (traffic->roles.leaders[slot] == exchange->node)
				exchange->batches[n++].slot = slot;
		}
	}
	for (int32_t i = 0; i < n; i++)
		exchange->batches[i].records = records / n + (i < records % n);
	for (exchange->nbatches = 0; exchange->nbatches < n; exchange->nbatches++)
		exchange->batches[exchange->nbatches].sequence = -1;
	return true;
}

void *lg_build_produce(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	int32_t npartitions = traffic->workload->partitions, n = 0;
	struct kw_ProduceRequest_PartitionProduceData *partitions;
	struct kw_ProduceRequest_TopicProduceData *topics;
	struct kw_ProduceRequest *request;
	const uint8_t *batch;
	struct kt_err err;

	if (!choose_batches(traffic, exchange) || !(request = LG_NEW(ProduceRequest, 1)) ||
	    !(topics = LG_NEW(ProduceRequest_TopicProduceData, exchange->nbatches)) ||
	    !(partitions = LG_NEW(ProduceRequest_PartitionProduceData, exchange->nbatches)))
		return NULL;
	kt_err_init(&err);
	kw_buf_clear(&traffic->batches);
	for (int32_t i = 0; i < exchange->nbatches; i++)
		if (lg_batch_put(traffic, exchange, &exchange->batches[i], &err))
			return NULL;
	batch = traffic->batches.p;
	for (int32_t i = 0; i < exchange->nbatches; batch += partitions[i++].records.n) {
		int32_t topic = exchange->batches[i].slot / npartitions;

		if (i == 0 || topic != exchange->batches[i - 1].slot / npartitions) {
			topics[n].name = traffic->topics[topic];
			topics[n].topicId = traffic->roles.topic_ids[topic];
			topics[n++].partitionData.v = &partitions[i];
		}
		topics[n - 1].partitionData.n++;
		partitions[i].index = exchange->batches[i].slot % npartitions;
		partitions[i].records.p = batch;
		partitions[i].records.n =
			(int32_t)(BATCH_LENGTH_AT + sizeof(uint32_t) + kw_rd32(batch + BATCH_LENGTH_AT));
		exchange->batches[i].bytes = partitions[i].records.n;
	}
	traffic->stored += (int64_t)traffic->batches.n;
	request->transactionalId = KW_NULL_STR;
	request->acks = (int16_t)exchange->source->class->acks;
	request->timeoutMs = LG_REQUEST_TIMEOUT_MS;
	request->topicData.v = topics;
	request->topicData.n = n;
	return request;
}

/* Reads the client's partitions on this broker from where its last Fetch ended, or is going to end. It does not wait,
 * so its latency is the broker's work. Fetches that overlap ask only for the new bytes, or each would read all records
 * that arrive before the broker serves it. */
void *lg_build_fetch(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	struct lg_client *client = exchange->client;
	struct kw_FetchRequest *request = LG_NEW(FetchRequest, 1);
	struct kw_FetchRequest_FetchTopic *topics = LG_NEW(FetchRequest_FetchTopic, client->ntopics);
	struct kw_FetchRequest_FetchPartition *partition = LG_NEW(FetchRequest_FetchPartition, client->nassigned);
	int32_t n = 0, topic = -1;

	client->fetches++;
	if (!request || !topics || !partition)
		return NULL;
	for (struct lg_assigned *assigned = client->assigned; assigned < client->assigned + client->nassigned;
	     assigned++) {
		int32_t slot = lg_assigned_slot(traffic, assigned);

		if (slot != exchange->slot && traffic->roles.leaders[slot] != exchange->node)
			continue;
		if (assigned->topic != topic) {
			topic = assigned->topic;
			topics[n].topic = traffic->topics[topic];
			topics[n].topicId = traffic->roles.topic_ids[topic];
			topics[n++].partitions.v = partition;
		}
		topics[n - 1].partitions.n++;
		partition->partition = assigned->partition;
		partition->fetchOffset = assigned->position < 0 ? traffic->ends[slot] : assigned->position;
		assigned->asked = MAX(assigned->asked, partition->fetchOffset);
		partition++->partitionMaxBytes =
			client->fetches == 1
				? PARTITION_MAX_BYTES
				: (int32_t)MIN(traffic->bytes[slot] - assigned->bytes + 1, PARTITION_MAX_BYTES);
		assigned->bytes = traffic->bytes[slot];
		assigned->position = MAX(assigned->position, traffic->ends[slot]);
	}
	request->maxBytes = FETCH_MAX_BYTES;
	request->topics.v = topics;
	request->topics.n = n;
	return request;
}

void *lg_build_commit(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	struct lg_client *client = exchange->client;
	struct kw_OffsetCommitRequest *request = LG_NEW(OffsetCommitRequest, 1);
	struct kw_OffsetCommitRequest_OffsetCommitRequestTopic *topics =
		LG_NEW(OffsetCommitRequest_OffsetCommitRequestTopic, client->ntopics);
	struct kw_OffsetCommitRequest_OffsetCommitRequestPartition *partitions =
		LG_NEW(OffsetCommitRequest_OffsetCommitRequestPartition, client->nassigned);
	int32_t n = 0;

	if (!request || !topics || !partitions)
		return NULL;
	for (int32_t i = 0; i < client->nassigned; i++) {
		int32_t topic = client->assigned[i].topic;

		if (i == 0 || topic != client->assigned[i - 1].topic) {
			topics[n].name = traffic->topics[topic];
			topics[n].topicId = traffic->roles.topic_ids[topic];
			topics[n++].partitions.v = &partitions[i];
		}
		topics[n - 1].partitions.n++;
		partitions[i].partitionIndex = client->assigned[i].partition;
		partitions[i].committedOffset = MAX(client->assigned[i].position, 0);
	}
	lg_commit_begin(client);
	request->groupId = kw_str(client->group->id);
	request->generationIdOrMemberEpoch = client->generation;
	request->memberId = client->member;
	request->topics.v = topics;
	request->topics.n = n;
	return request;
}

void *lg_build_heartbeat(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	struct kw_HeartbeatRequest *request = LG_NEW(HeartbeatRequest, 1);

	if (!request)
		return NULL;
	request->groupId = kw_str(exchange->client->group->id);
	request->generationId = exchange->client->generation;
	request->memberId = exchange->client->member;
	return request;
}

void *lg_build_metadata(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	const struct lg_client *client = exchange->client;
	struct kw_MetadataRequest *request = LG_NEW(MetadataRequest, 1);
	struct kw_MetadataRequest_MetadataRequestTopic *topics =
		LG_NEW(MetadataRequest_MetadataRequestTopic, client->ntopics);

	if (!request || !topics)
		return NULL;
	for (int32_t t = 0; t < client->ntopics; t++)
		topics[t].name = traffic->topics[lg_client_topic(traffic, client, t)];
	request->allowAutoTopicCreation = false;
	request->topics.v = topics;
	request->topics.n = exchange->source->asks_all_topics ? -1 : client->ntopics;
	return request;
}
