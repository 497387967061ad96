#include "conformance/scan/queries.h"

#include <stdlib.h>
#include <sys/param.h>

#include "lib/wire/errors.h"

/* ListOffsets has an isolation level since version 2. Later versions need a timeout or a topic id. */
enum { LIST_OFFSETS_MIN = 2, LIST_OFFSETS_MAX = 7, FETCH_MIN = 0, FETCH_ISOLATION = 4, FETCH_MAX = 12 };
enum { WAIT_MS = 500, SHARED_PARTITION_BYTES = 1 << 20 };
enum { MALFORMED = KW_ERR_UNKNOWN_SERVER_ERROR };

static const void *build_list_offsets(const struct cf_query_set *set, struct kw_arena *arena)
{
	struct kw_ListOffsetsRequest *request = kw_alloc(arena, sizeof *request);
	struct kw_ListOffsetsRequest_ListOffsetsTopic *topic = kw_alloc(arena, sizeof *topic);
	struct kw_ListOffsetsRequest_ListOffsetsPartition *wanted = kw_alloc(arena, (size_t)set->n * sizeof *wanted);

	if (!request || !topic || !wanted)
		return NULL;
	*request = (struct kw_ListOffsetsRequest){
		.replicaId = -1, .isolationLevel = set->read_committed, .topics = {topic, 1}};
	*topic = (struct kw_ListOffsetsRequest_ListOffsetsTopic){.name = kw_str(set->topic),
								 .partitions = {wanted, set->n}};
	for (int32_t i = 0; i < set->n; i++) {
		wanted[i].partitionIndex = set->queries[i]->partition;
		wanted[i].timestamp = set->queries[i]->at;
		wanted[i].currentLeaderEpoch = -1;
		wanted[i].maxNumOffsets = 1;
	}
	return request;
}

static int read_list_offsets(const struct cf_query_set *set, const void *body)
{
	const struct kw_ListOffsetsResponse *response = body;

	for (int32_t t = 0; t < response->topics.n; t++) {
		for (int32_t i = 0; i < response->topics.v[t].partitions.n; i++) {
			const struct kw_ListOffsetsResponse_ListOffsetsPartitionResponse *found =
				&response->topics.v[t].partitions.v[i];
			struct cf_query *query = cf_query_set_find(set, found->partitionIndex);

			if (query) {
				query->code = found->errorCode;
				query->offset = found->offset;
			}
		}
	}
	return MALFORMED;
}

static const void *build_fetch(const struct cf_query_set *set, struct kw_arena *arena)
{
	struct kw_FetchRequest *request = kw_new(&kw_msg_FetchRequest, arena);
	struct kw_FetchRequest_FetchTopic *topic = kw_alloc(arena, sizeof *topic);
	struct kw_FetchRequest_FetchPartition *wanted =
		kw_new_array(&kw_FetchRequest_FetchPartition_struct, set->n, arena);

	if (!request || !topic || !wanted)
		return NULL;
	request->maxWaitMs = WAIT_MS;
	request->minBytes = 1;
	request->maxBytes = set->max_bytes;
	request->isolationLevel = set->read_committed;
	request->topics.v = topic;
	request->topics.n = 1;
	*topic = (struct kw_FetchRequest_FetchTopic){.topic = kw_str(set->topic), .partitions = {wanted, set->n}};
	for (int32_t i = 0; i < set->n; i++) {
		wanted[i].partition = set->queries[i]->partition;
		wanted[i].fetchOffset = set->queries[i]->at;
		wanted[i].partitionMaxBytes = set->n > 1 ? SHARED_PARTITION_BYTES : set->max_bytes;
	}
	return request;
}

/* In one allocation, so that a partition's data can outlive the rest of the response. NULL without memory. */
static struct kw_FetchResponse_PartitionData *copy_data(const struct kw_FetchResponse_PartitionData *data)
{
	int32_t naborted = MAX(data->abortedTransactions.n, 0), size = MAX(data->records.n, 0);
	size_t aborted_size = (size_t)naborted * sizeof *data->abortedTransactions.v;
	struct kw_FetchResponse_PartitionData *copy = malloc(sizeof *copy + aborted_size + (size_t)size);
	uint8_t *records;

	if (!copy)
		return NULL;
	records = (uint8_t *)(copy + 1) + aborted_size;
	*copy = (struct kw_FetchResponse_PartitionData){.highWatermark = data->highWatermark,
							.abortedTransactions = {(void *)(copy + 1), naborted},
							.records = {.p = records, .n = size}};
	if (naborted > 0)
		memcpy(copy->abortedTransactions.v, data->abortedTransactions.v, aborted_size);
	if (size > 0)
		memcpy(records, data->records.p, (size_t)size);
	return copy;
}

static int read_fetch(const struct cf_query_set *set, const void *body)
{
	const struct kw_FetchResponse *response = body;

	if (response->errorCode)
		return response->errorCode;
	for (int32_t t = 0; t < response->responses.n; t++) {
		for (int32_t i = 0; i < response->responses.v[t].partitions.n; i++) {
			const struct kw_FetchResponse_PartitionData *found = &response->responses.v[t].partitions.v[i];
			struct cf_query *query = cf_query_set_find(set, found->partitionIndex);

			if (query) {
				query->code = found->errorCode;
				query->data = found->errorCode ? NULL : copy_data(found);
			}
		}
	}
	/* A throttled response has no partitions. Otherwise a missing partition counts as one without records. */
	return response->throttleTimeMs > 0 ? KW_ERR_THROTTLING_QUOTA_EXCEEDED : KW_ERR_NONE;
}

const struct cf_query_api cf_list_offsets_query = {KW_API_ListOffsets, LIST_OFFSETS_MIN,   LIST_OFFSETS_MAX,
						   LIST_OFFSETS_MIN,   build_list_offsets, read_list_offsets};
const struct cf_query_api cf_fetch_query = {KW_API_Fetch,    FETCH_MIN,	  FETCH_MAX,
					    FETCH_ISOLATION, build_fetch, read_fetch};
