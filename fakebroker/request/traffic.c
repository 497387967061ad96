/* Derives the partitions that observers see from the messages alone, where no handler reports them. */
#include "fakebroker/request/results.h"
#include "fakebroker/request/targets.h"

/* Records that a log supplied are in slices. */
static struct kw_records flatten(const struct kw_records *records, struct kw_arena *arena)
{
	uint8_t *p;
	size_t n = 0;

	if (records->nv == 0)
		return *records;
	p = kw_alloc(arena, (size_t)records->n);
	for (int32_t i = 0; p && i < records->nv; n += records->v[i++].n)
		memcpy(p + n, records->v[i].p, records->v[i].n);
	return (struct kw_records){.p = p, .n = (int32_t)n};
}

static void count_records(const struct kw_records *records, struct kassay_partition *shown)
{
	struct kw_batch batch;
	size_t at = 0;

	if (records->n <= 0)
		return;
	shown->bytes = records->n;
	if (records->n > KW_E_MAGIC && records->p[KW_E_MAGIC] < 2)
		at = fb_partition_count_messages(records, shown);
	for (; kw_batch_parse(records->p + at, (size_t)records->n - at, &batch, NULL) == 0; at += batch.size) {
		int32_t count = batch.magic == 2 && batch.count > 0 ? batch.count : 0;

		if (at == 0)
			shown->codec = batch.attributes & KW_A_CODEC;
		shown->records += count;
		if (shown->direction != KASSAY_PRODUCED && (batch.attributes & KW_A_CONTROL))
			shown->control_records += count;
	}
	if (at < (size_t)records->n && shown->direction != KASSAY_PRODUCED)
		shown->flags |= KASSAY_PARTIAL;
}

static void add(struct fb_request *req, struct kw_str topic, int32_t index, const struct kw_records *records,
		int16_t error)
{
	const struct kw_records flat = flatten(records, &req->arena);
	struct kassay_partition *shown = &req->partitions[req->npartitions++];

	fb_partition_init(shown);
	shown->topic = fb_hook_str(topic);
	shown->partition = index;
	shown->error = error;
	shown->direction = (int32_t)fb_request_direction(req);
	count_records(&flat, shown);
}

static struct kw_str name_of(struct fb_request *req, const struct kw_struct *st, const void *topic)
{
	const struct fb_target target = fb_target_enter((struct fb_target){0}, st, topic);

	return fb_target_topic(req, &target);
}

static void list_produced(struct fb_request *req, const struct kw_ProduceRequest *body)
{
	int32_t n = 0;

	for (int32_t t = 0; t < body->topicData.n; t++)
		n += body->topicData.v[t].partitionData.n;
	if (!fb_request_partitions(req, n))
		return;
	for (int32_t t = 0; t < body->topicData.n; t++) {
		const struct kw_ProduceRequest_TopicProduceData *topic = &body->topicData.v[t];
		struct kw_str name = name_of(req, &kw_ProduceRequest_TopicProduceData_struct, topic);

		for (int32_t p = 0; p < topic->partitionData.n; p++) {
			const struct kw_ProduceRequest_PartitionProduceData *data = &topic->partitionData.v[p];
			const struct kw_ProduceResponse_PartitionProduceResponse *result =
				fb_produce_result(req, topic, data->index);

			add(req, name, data->index, &data->records, result ? result->errorCode : 0);
		}
	}
}

static void list_consumed(struct fb_request *req, const struct kw_FetchResponse *response)
{
	int32_t n = 0;

	for (int32_t t = 0; t < response->responses.n; t++)
		n += response->responses.v[t].partitions.n;
	if (!fb_request_partitions(req, n))
		return;
	for (int32_t t = 0; t < response->responses.n; t++) {
		const struct kw_FetchResponse_FetchableTopicResponse *topic = &response->responses.v[t];
		struct kw_str name = name_of(req, &kw_FetchResponse_FetchableTopicResponse_struct, topic);

		for (int32_t p = 0; p < topic->partitions.n; p++) {
			const struct kw_FetchResponse_PartitionData *data = &topic->partitions.v[p];

			add(req, name, data->partitionIndex, &data->records, data->errorCode);
		}
	}
}

/* Batches are sent whole, so this also counts their records that the member did not acquire. */
static void list_shared(struct fb_request *req, const struct kw_ShareFetchResponse *response)
{
	int32_t n = 0;

	for (int32_t t = 0; t < response->responses.n; t++)
		n += response->responses.v[t].partitions.n;
	if (!fb_request_partitions(req, n))
		return;
	for (int32_t t = 0; t < response->responses.n; t++) {
		const struct kw_ShareFetchResponse_ShareFetchableTopicResponse *topic = &response->responses.v[t];
		const struct kw_ShareFetchResponse_PartitionData *data = topic->partitions.v;
		struct kw_str name = name_of(req, &kw_ShareFetchResponse_ShareFetchableTopicResponse_struct, topic);

		for (int32_t p = 0; p < topic->partitions.n; p++)
			add(req, name, data[p].partitionIndex, &data[p].records, data[p].errorCode);
	}
}

void fb_request_list_traffic(struct fb_request *req)
{
	if (req->watched && req->api->key == KW_API_Produce)
		list_produced(req, req->body);
	else if (req->watched && req->api->key == KW_API_Fetch)
		list_consumed(req, req->response);
	else if (req->watched && req->api->key == KW_API_ShareFetch)
		list_shared(req, req->response);
}
