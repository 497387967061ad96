/* The Produce requests of a workload. A request gets its batches when it is encoded, so that they have the order in
 * which they are sent. */
#include <sys/param.h>

#include "loadgen/traffic/internal.h"

enum { BATCH_LENGTH_AT = 8 };

/* ---- choosing partitions ---- */

static struct lg_stream *stream_at(const struct lg_traffic *traffic, struct lg_client *client, int32_t nth,
				   int32_t partition)
{
	struct lg_stream *stream = &client->producer->streams[client->producer->first_streams[nth] + partition];

	stream->client = client;
	stream->nth = nth;
	stream->slot = traffic->topics[client->topics[nth]].first_slot + partition;
	return stream;
}

static double weight_of(const struct lg_traffic *traffic, int32_t slot)
{
	const double *weights = traffic->topics[traffic->slots[slot].topic].class->weights;

	return weights ? weights[traffic->slots[slot].partition] : 1;
}

/* The weights of a topic add up to its number of partitions, so a uniform draw finds the topic. */
struct lg_stream *lg_producer_choose(struct lg_traffic *traffic, struct lg_client *client)
{
	const int32_t *firsts = client->producer->first_streams;
	double at = lg_random_unit(&traffic->random) * firsts[client->ntopics];
	int32_t nth = 0, partition = 0;
	const struct lg_topic_class *class;

	for (int32_t end = client->ntopics; end - nth > 1;) {
		int32_t middle = (nth + end) / 2;

		*(at < firsts[middle] ? &end : &nth) = middle;
	}
	class = traffic->topics[client->topics[nth]].class;
	at -= firsts[nth];
	if (!class->weights)
		return stream_at(traffic, client, nth, (int32_t)at);
	while (partition < class->partitions - 1 && at >= class->weights[partition])
		at -= class->weights[partition++];
	return stream_at(traffic, client, nth, partition);
}

/* All partitions of a request need the same leader. Where that broker leads too few of a topic's, the client's next
 * topics make up for them. */
int32_t lg_producer_gather(struct lg_traffic *traffic, struct lg_stream *first, int32_t node,
			   struct lg_stream **streams)
{
	const struct lg_producer_class *class = first->client->producer->source->class;
	struct lg_client *client = first->client;
	int32_t wanted = class->topics * class->partitions, from = traffic->slots[first->slot].partition, n = 0;

	streams[n++] = first;
	for (int32_t t = 0; t < client->ntopics && n < wanted; t++) {
		int32_t nth = (first->nth + t) % client->ntopics;
		const struct lg_traffic_topic *topic = &traffic->topics[client->topics[nth]];
		int32_t limit = MIN(wanted, (t == 0 ? 0 : n) + class->partitions);

		for (int32_t i = t == 0; i < topic->class->partitions && n < limit; i++) {
			int32_t partition = (from + i) % topic->class->partitions, slot = topic->first_slot + partition;

			if (traffic->roles.leaders[slot] != node || weight_of(traffic, slot) == 0)
				continue;
			streams[n] = stream_at(traffic, client, nth, partition);
			n += !lg_stream_is_blocked(streams[n], node);
		}
	}
	return n;
}

void lg_stream_submit(struct lg_traffic *traffic, const struct lg_request_type *type, struct lg_stream *stream,
		      int64_t intended)
{
	struct lg_source *source = type == &lg_produce_type ? stream->client->producer->source : NULL;
	struct lg_exchange request = lg_request_of(type, stream->client, source, intended);

	request.slot = stream->slot;
	request.context = stream;
	lg_sender_submit(traffic->sender, &request);
}

/* A partition whose write has failed comes first, because its outage lasts until its next acknowledgement. */
bool lg_start_produce(struct lg_traffic *traffic, struct lg_source *source, struct lg_client *client, int64_t intended)
{
	struct lg_stream *stream = lg_source_take_failed(traffic, source);

	lg_stream_submit(traffic, &lg_produce_type, stream ? stream : lg_producer_choose(traffic, client), intended);
	return true;
}

/* ---- requests ---- */

/* In a load, it opens the records' entries in the ledger. NULL without memory. */
static struct lg_batch *new_batch(struct lg_traffic *traffic, const struct lg_exchange *exchange,
				  struct lg_stream *stream, int32_t records)
{
	struct lg_producer *producer = stream->client->producer;
	struct lg_batch *batch =
		traffic->spare_batches ? traffic->spare_batches : kw_alloc(&traffic->arena, sizeof *batch);

	if (!batch)
		return NULL;
	traffic->spare_batches = batch->next;
	if (stream->identity != producer->identity) {
		stream->identity = producer->identity;
		stream->epoch = producer->epoch;
		stream->sequence = 0;
		stream->has_ack = false;
	}
	*batch = (struct lg_batch){.stream = stream,
				   .records = records,
				   .base_sequence = stream->sequence,
				   .intended = exchange->intended,
				   .was_blocked = exchange->was_blocked};
	stream->sequence += (uint32_t)records;
	if (traffic->load)
		batch->sequence =
			lg_ledger_open_as(traffic->load->ledger, stream->slot, records,
					  (int)(producer->source - traffic->sources), producer->transactional_id);
	if (batch->sequence < 0 || (producer->transactional_id && !lg_transaction_add(traffic, batch)))
		return NULL;
	producer->unsettled++;
	return batch;
}

/* The batches grow where there are too few, so that the request has its size on any cluster. They follow the weights
 * of their partitions. */
static bool add_batches(struct lg_traffic *traffic, struct lg_exchange *exchange, struct lg_stream **streams, int32_t n)
{
	const struct lg_source *source = exchange->source;
	int32_t records = source->class->topics * source->class->partitions * source->records, given = 0;
	double total = 0, so_far = 0;

	for (int32_t i = 0; i < n; i++)
		total += weight_of(traffic, streams[i]->slot);
	for (int32_t i = 0; i < n; i++) {
		struct lg_batch *batch;
		int32_t end;

		so_far += weight_of(traffic, streams[i]->slot);
		end = i == n - 1 ? records : (int32_t)(records * so_far / total + 0.5);
		end = MIN(MAX(end, given + 1), records - (n - 1 - i));
		batch = new_batch(traffic, exchange, streams[i], end - given);
		if (!batch || !lg_exchange_add_part(exchange, batch, 0))
			return false;
		given = end;
	}
	return true;
}

static void *encode_request(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	struct kw_ProduceRequest *request = LG_NEW(ProduceRequest, 1);
	struct kw_ProduceRequest_TopicProduceData *topics = LG_NEW(ProduceRequest_TopicProduceData, exchange->nparts);
	struct kw_ProduceRequest_PartitionProduceData *partitions =
		LG_NEW(ProduceRequest_PartitionProduceData, exchange->nparts);
	const struct lg_producer *producer = exchange->client->producer;
	int32_t n = 0, topic = -1;
	const uint8_t *bytes;
	struct kt_err err;

	kt_err_init(&err);
	kw_buf_clear(&traffic->batches);
	for (int32_t i = 0; i < exchange->nparts; i++) {
		const struct lg_batch *batch = exchange->parts[i].subject;

		batch->stream->in_flight++;
		batch->stream->node = exchange->node;
		lg_batch_put(traffic, batch, &err);
	}
	if (!request || !topics || !partitions || err.code)
		return NULL;
	bytes = traffic->batches.p;
	for (int32_t i = 0; i < exchange->nparts; bytes += partitions[i++].records.n) {
		const struct lg_batch *batch = exchange->parts[i].subject;
		const struct lg_slot *slot = &traffic->slots[batch->stream->slot];

		if (slot->topic != topic) {
			topic = slot->topic;
			topics[n].name = traffic->names[topic];
			topics[n].topicId = traffic->roles.topic_ids[topic];
			topics[n++].partitionData.v = &partitions[i];
		}
		topics[n - 1].partitionData.n++;
		partitions[i].index = slot->partition;
		partitions[i].records.p = bytes;
		partitions[i].records.n =
			(int32_t)(BATCH_LENGTH_AT + sizeof(uint32_t) + kw_rd32(bytes + BATCH_LENGTH_AT));
	}
	traffic->stored += (int64_t)traffic->batches.n;
	request->transactionalId = producer->transactional_id ? kw_str(producer->transactional_id) : KW_NULL_STR;
	request->acks = (int16_t)producer->source->class->acks;
	request->timeoutMs = LG_REQUEST_TIMEOUT_MS;
	request->topicData.v = topics;
	request->topicData.n = n;
	return request;
}

/* A transaction has chosen its partitions already, because it may have had to add them. */
static void *build_produce(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	struct lg_producer *producer = exchange->client->producer;
	const struct lg_producer_class *class = producer->source->class;
	struct lg_stream **streams =
		kw_alloc(&traffic->scratch, (size_t) class->topics * (size_t) class->partitions * sizeof(void *));
	int32_t n = 0;

	if (!streams)
		return NULL;
	for (int32_t i = 0; i < producer->nplanned; i++)
		if (i == 0 || traffic->roles.leaders[producer->planned[i]->slot] == exchange->node)
			streams[n++] = producer->planned[i];
	if (n == 0)
		n = lg_producer_gather(traffic, exchange->context, exchange->node, streams);
	producer->is_pending = false;
	return add_batches(traffic, exchange, streams, n) ? encode_request(traffic, exchange) : NULL;
}

static void *build_retry(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	struct lg_stream *stream = exchange->context;

	if (!lg_exchange_add_part(exchange, stream->retries, 0))
		return NULL;
	stream->retries = stream->retries->next;
	traffic->unsettled--;
	return encode_request(traffic, exchange);
}

const struct lg_request_type lg_produce_type = {LG_PRODUCE, LG_TO_LEADER, build_produce, lg_produce_take,
						lg_produce_fail};
const struct lg_request_type lg_retry_type = {LG_PRODUCE, LG_TO_LEADER, build_retry, lg_produce_take, lg_produce_fail};
