/* Reads a topic until it meets a record that is not the kit's.
 *
 * An earlier load may have left gigabytes, so of a large topic only both ends of each partition are read. That misses a
 * record which another producer has written in the middle of a load. On a compacted topic the next load could replace
 * such a record, so a topic that may be compacted is read whole, or refused if it is too large for that.
 *
 * A request goes to the leader of its first partition, and names others that had the same leader. It fails only if
 * all of them do, so a partition whose leader has changed is asked for again, in the end as the first. */
#include <string.h>
#include <sys/param.h>

#include "lib/client/configs.h"
#include "lib/client/others/search.h"
#include "lib/client/retry.h"
#include "lib/wire/constants.h"
#include "lib/wire/errors.h"

enum { TOPIC_END_BYTES = 32 << 20, LEAST_END_BYTES = 64 << 10, MAX_READ_BYTES = 1 << 30 };
enum { PARTITION_FETCH_BYTES = 1 << 20, FETCH_BYTES = 8 << 20, FETCH_GROWTH = 4 };
enum { LIST_OFFSETS_VERSION = 3, FIRST_FETCH_VERSION = 4, LAST_FETCH_VERSION = 12 };

struct partition {
	int32_t leader;
	int64_t start, end; /* -1 until they are listed */
	int64_t position;
	int64_t head_bytes;  /* left to read before the position skips to the other end */
	int32_t fetch_bytes; /* it grows until a batch fits */
};

struct reader {
	struct kc_search *search;
	struct partition *partitions; /* by index */
	int32_t n;
	bool reads_whole;
	int64_t read_bytes;
	/* Of the batch that is being checked. */
	int32_t index;
	int64_t base_timestamp;
};

static bool has_ended(const struct reader *reader)
{
	const struct kc_search *search = reader->search;

	return search->err->code || (search->is_for_consumers && search->has_own_record);
}

static struct partition *partition_at(const struct reader *reader, int32_t index)
{
	return index >= 0 && index < reader->n ? &reader->partitions[index] : NULL;
}

/* ---- offsets ---- */

static int offsets_error(const void *body)
{
	const struct kw_ListOffsetsResponse *response = body;

	for (int32_t i = 0; response->topics.n == 1 && i < response->topics.v->partitions.n; i++)
		if (!response->topics.v->partitions.v[i].errorCode)
			return KW_ERR_NONE;
	return kc_first_error(KW_API_ListOffsets, body);
}

static int64_t *offset_of(struct partition *partition, int64_t which)
{
	return which == KW_EARLIEST_TIMESTAMP ? &partition->start : &partition->end;
}

static void list_offsets(struct reader *reader, int32_t first, int64_t which)
{
	struct kc_search *search = reader->search;
	struct kw_ListOffsetsRequest_ListOffsetsTopic topic = {.name = kw_str(search->topic)};
	struct kw_ListOffsetsRequest body = {.replicaId = -1, .topics = {&topic, 1}};
	struct kc_request request = {.route = {KC_LEADER, search->topic, first},
				     .api = KW_API_ListOffsets,
				     .min_version = 1,
				     .max_version = LIST_OFFSETS_VERSION,
				     .body = &body,
				     .error_of = offsets_error};
	bool has_advanced = false;
	struct kw_arena arena;

	kw_arena_init(&arena, 0);
	topic.partitions.v = kw_new_array(&kw_ListOffsetsRequest_ListOffsetsPartition_struct, reader->n, &arena);
	if (!topic.partitions.v)
		kt_fail(search->err, KT_ENOMEM, "out of memory");
	for (int32_t i = first; topic.partitions.v && i < reader->n; i++) {
		if (reader->partitions[i].leader != reader->partitions[first].leader ||
		    *offset_of(&reader->partitions[i], which) >= 0)
			continue;
		topic.partitions.v[topic.partitions.n].partitionIndex = i;
		topic.partitions.v[topic.partitions.n++].timestamp = which;
	}
	const struct kw_ListOffsetsResponse *response = kc_search_ask(search, request, &arena, NULL);

	for (int32_t i = 0; response && response->topics.n == 1 && i < response->topics.v->partitions.n; i++) {
		const struct kw_ListOffsetsResponse_ListOffsetsPartitionResponse *one =
			&response->topics.v->partitions.v[i];
		struct partition *partition = partition_at(reader, one->partitionIndex);

		if (partition && !one->errorCode && one->offset >= 0 && *offset_of(partition, which) < 0) {
			*offset_of(partition, which) = one->offset;
			has_advanced = true;
		}
	}
	if (!has_advanced)
		kt_fail(search->err, KT_EPEER, "the broker lists no offsets for partition %d", (int)first);
	kw_arena_fini(&arena);
}

/* ---- records ---- */

static bool is_loadgens(const struct kw_item *record)
{
	for (int32_t i = 0; i < record->nheaders; i++)
		if (kw_str_is(record->headers[i].key, KC_STAMP_HEADER) ||
		    kw_str_is(record->headers[i].key, KC_COPY_HEADER))
			return true;
	return record->value.n >= (int32_t)strlen(KC_STAMP_MAGIC) &&
	       memcmp(record->value.p, KC_STAMP_MAGIC, strlen(KC_STAMP_MAGIC)) == 0;
}

static int check_record(void *arg, int32_t index, const struct kw_item *record)
{
	struct reader *reader = arg;
	struct kc_search *search = reader->search;
	const struct kc_own *own = search->own;
	/* With LogAppendTime, Kafka leaves the producer's time in the batch's header. */
	int64_t created = record->timestampType == KW_LOG_APPEND_TIME ? reader->base_timestamp : record->timestamp;

	(void)index;
	if (record->offset < reader->partitions[reader->index].position)
		return 0;
	if (is_loadgens(record) || (own && own->has_record(own->arg, record, created)))
		search->has_own_record = true;
	else if (!search->is_for_consumers)
		kt_fail(search->err, KT_EUSAGE,
			"it has another producer's records, such as offset %lld of partition %d",
			(long long)record->offset, (int)reader->index);
	return search->err->code;
}

/* Moves the position past the whole batches, and returns their bytes. */
static int64_t check_batches(struct reader *reader, struct partition *partition, const struct kw_records *records)
{
	struct kw_set set = {.p = records->p, .n = (size_t)MAX(records->n, 0)};
	struct kw_entry entry;
	struct kw_batch batch;
	enum kw_walk walk;
	int64_t bytes = 0;

	reader->index = (int32_t)(partition - reader->partitions);
	while (kw_set_next(&set, &entry, NULL) > 0 && kw_batch_parse(entry.p, entry.size, &batch, NULL) == 0) {
		reader->base_timestamp = batch.baseTimestamp;
		if (!(batch.attributes & KW_A_CONTROL) &&
		    kw_entry_walk(&entry, NULL, check_record, reader, &walk, NULL))
			break;
		if (batch.baseOffset >= 0 && batch.baseOffset < INT64_MAX - INT32_MAX)
			partition->position = MAX(partition->position, batch.baseOffset + batch.lastOffsetDelta + 1);
		bytes += (int64_t)entry.size;
	}
	return bytes;
}

/* Returns whether the position has moved. Only the first batch of a response may exceed its partition's limit. */
static bool read_partition(struct reader *reader, struct partition *partition, const struct kw_records *records)
{
	int64_t from = partition->position, bytes = check_batches(reader, partition, records);

	if (bytes == 0)
		partition->fetch_bytes = MIN(partition->fetch_bytes * FETCH_GROWTH, FETCH_BYTES);
	if (partition->head_bytes > 0 && bytes >= partition->head_bytes)
		partition->position =
			MAX(partition->position, partition->end - (partition->position - partition->start));
	partition->head_bytes -= bytes;
	reader->read_bytes += bytes;
	if (reader->reads_whole && reader->read_bytes > MAX_READ_BYTES)
		kt_fail(reader->search->err, KT_EUSAGE,
			"it is too large to check for others' records, and its cleanup.policy compacts it or cannot be "
			"read");
	return partition->position > from;
}

static int fetch_error(const void *body)
{
	const struct kw_FetchResponse *response = body;

	for (int32_t i = 0; response->responses.n == 1 && i < response->responses.v->partitions.n; i++)
		if (!response->responses.v->partitions.v[i].errorCode)
			return response->errorCode;
	return kc_first_error(KW_API_Fetch, body);
}

/* Adds the unread partitions of one leader, as far as the response has room for their limits. */
static void add_partitions(const struct reader *reader, int32_t first, struct kw_FetchRequest_FetchTopic *topic)
{
	int32_t room = FETCH_BYTES;

	for (int32_t i = first; i < reader->n; i++) {
		const struct partition *partition = &reader->partitions[i];

		if (partition->leader != reader->partitions[first].leader || partition->position >= partition->end ||
		    partition->fetch_bytes > room)
			continue;
		struct kw_FetchRequest_FetchPartition *wanted = &topic->partitions.v[topic->partitions.n++];

		wanted->partition = i;
		wanted->fetchOffset = partition->position;
		wanted->partitionMaxBytes = partition->fetch_bytes;
		room -= partition->fetch_bytes;
	}
}

/* The response has an arena of its own, because a whole topic may be read. */
static void fetch(struct reader *reader, int32_t first)
{
	struct kc_search *search = reader->search;
	struct kw_FetchRequest_FetchTopic topic = {.topic = kw_str(search->topic)};
	struct kw_FetchRequest body;
	struct kc_request request = {.route = {KC_LEADER, search->topic, first},
				     .api = KW_API_Fetch,
				     .min_version = FIRST_FETCH_VERSION,
				     .max_version = LAST_FETCH_VERSION,
				     .body = &body,
				     .error_of = fetch_error};
	bool has_advanced = false;
	struct kw_arena arena;

	kw_arena_init(&arena, 0);
	kw_set_defaults(&kw_FetchRequest_struct, &body);
	body.topics.v = &topic;
	body.topics.n = 1;
	topic.partitions.v =
		kw_new_array(&kw_FetchRequest_FetchPartition_struct, FETCH_BYTES / LEAST_END_BYTES, &arena);
	if (topic.partitions.v)
		add_partitions(reader, first, &topic);
	else
		kt_fail(search->err, KT_ENOMEM, "out of memory");
	const struct kw_FetchResponse *response = kc_search_ask(search, request, &arena, NULL);

	for (int32_t i = 0; response && response->responses.n == 1 && i < response->responses.v->partitions.n; i++) {
		const struct kw_FetchResponse_PartitionData *one = &response->responses.v->partitions.v[i];
		struct partition *partition = partition_at(reader, one->partitionIndex);

		if (partition && !one->errorCode && !has_ended(reader))
			has_advanced |= read_partition(reader, partition, &one->records);
	}
	if (response && !has_advanced && response->throttleTimeMs <= 0)
		kt_fail(search->err, KT_EUSAGE, "it has unreadable records at offset %lld of partition %d",
			(long long)reader->partitions[first].position, (int)first);
	kw_arena_fini(&arena);
}

/* ---- the topic ---- */

/* Older brokers would create a topic that is asked for by name, so they are asked for all. */
static void adapt_metadata(void *body, int version)
{
	enum { FORBIDS_CREATION = 4 };
	struct kw_MetadataRequest *request = body;

	request->allowAutoTopicCreation = version < FORBIDS_CREATION;
	if (version < FORBIDS_CREATION)
		request->topics.n = -1;
}

/* NULL if the topic does not exist. The errors of its partitions are met when they are read. */
static const struct kw_MetadataResponse_MetadataResponseTopic *describe(struct kc_search *search)
{
	struct kw_MetadataRequest_MetadataRequestTopic wanted = {.name = kw_str(search->topic)};
	struct kw_MetadataRequest body = {.topics = {&wanted, 1}};
	struct kc_request request = {.api = KW_API_Metadata,
				     .min_version = 1,
				     .max_version = -1,
				     .body = &body,
				     .adapt = adapt_metadata,
				     .error_of = kc_search_no_error};
	const struct kw_MetadataResponse *metadata = kc_search_ask(search, request, &search->arena, NULL);

	for (int32_t i = 0; metadata && i < metadata->topics.n; i++)
		if (kw_str_is(metadata->topics.v[i].name, search->topic) && metadata->topics.v[i].partitions.n > 0)
			return &metadata->topics.v[i];
	return NULL;
}

/* The rights to read and write a topic do not include the one to describe its configs. */
static bool may_be_compacted(struct kc_search *search)
{
	const char *policy = kc_topic_config(search->cluster, search->topic, "cleanup.policy", &search->arena);

	return !policy || strstr(policy, "compact");
}

void kc_search_records(struct kc_search *search)
{
	const struct kw_MetadataResponse_MetadataResponseTopic *topic = describe(search);

	if (!topic)
		return;
	struct reader reader = {.search = search,
				.n = topic->partitions.n,
				.reads_whole = !search->is_for_consumers && may_be_compacted(search)};
	int32_t end_bytes = MAX(TOPIC_END_BYTES / reader.n, LEAST_END_BYTES);

	search->topic_exists = true;
	reader.partitions = kw_alloc(&search->arena, (size_t)reader.n * sizeof *reader.partitions);
	if (!reader.partitions) {
		kt_fail(search->err, KT_ENOMEM, "out of memory");
		return;
	}
	for (int32_t i = 0; i < reader.n; i++)
		reader.partitions[i] = (struct partition){.start = -1,
							  .end = -1,
							  .head_bytes = reader.reads_whole ? INT64_MAX : end_bytes,
							  .fetch_bytes = MIN(end_bytes, PARTITION_FETCH_BYTES)};
	for (int32_t i = 0; i < reader.n; i++)
		if (partition_at(&reader, topic->partitions.v[i].partitionIndex))
			reader.partitions[topic->partitions.v[i].partitionIndex].leader =
				topic->partitions.v[i].leaderId;
	for (int32_t i = 0; i < reader.n && !has_ended(&reader); i++) {
		while (reader.partitions[i].start < 0 && !has_ended(&reader))
			list_offsets(&reader, i, KW_EARLIEST_TIMESTAMP);
		while (reader.partitions[i].end < 0 && !has_ended(&reader))
			list_offsets(&reader, i, KW_LATEST_TIMESTAMP);
		reader.partitions[i].position = reader.partitions[i].start;
	}
	for (int32_t i = 0; i < reader.n; i++)
		while (reader.partitions[i].position < reader.partitions[i].end && !has_ended(&reader))
			fetch(&reader, i);
}
