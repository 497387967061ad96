/* Reads a topic until it meets a record that is not the kit's.
 *
 * An earlier load may have left gigabytes, so of a large topic only both ends of each partition are read. That misses a
 * record which another producer has written in the middle of a load. On a compacted topic the next load could replace
 * such a record, so that topic is read whole, or refused if it is too large for that. */
#include <string.h>
#include <sys/param.h>

#include "lib/client/configs.h"
#include "lib/client/others/search.h"

enum { TOPIC_END_BYTES = 32 << 20, LEAST_END_BYTES = 64 << 10, FETCH_BYTES = 1 << 20, MAX_READ_BYTES = 1 << 30 };
enum { LATEST = -1, EARLIEST = -2, LIST_OFFSETS_VERSION = 3, FIRST_FETCH_VERSION = 4, LAST_FETCH_VERSION = 12 };

struct reader {
	struct kc_search *search;
	const struct kw_MetadataResponse_MetadataResponseTopic *topic;
	int64_t *starts, *ends; /* of each partition; -1 until they are listed */
	int64_t end_bytes;	/* to read at each end of a partition */
	int64_t read_bytes;
	int32_t partition;
	int64_t position;
};

/* Asks the leader of one partition about all that it leads. */
static void list_offsets(struct reader *reader, int32_t first, int64_t which, int64_t *offsets)
{
	const struct kw_MetadataResponse_MetadataResponsePartition *all = reader->topic->partitions.v;
	int32_t n = reader->topic->partitions.n;
	struct kw_ListOffsetsRequest_ListOffsetsTopic topic = {.name = reader->topic->name};
	struct kw_ListOffsetsRequest body = {.replicaId = -1, .topics = {&topic, 1}};
	struct kc_search *search = reader->search;

	topic.partitions.v = kw_new_array(&kw_ListOffsetsRequest_ListOffsetsPartition_struct, n, &search->arena);
	if (!topic.partitions.v)
		kt_fail(search->err, KT_ENOMEM, "out of memory");
	for (int32_t i = first; topic.partitions.v && i < n; i++) {
		if (i != first && (all[i].leaderId != all[first].leaderId || all[i].leaderId < 0))
			continue;
		topic.partitions.v[topic.partitions.n].partitionIndex = all[i].partitionIndex;
		topic.partitions.v[topic.partitions.n++].timestamp = which;
	}
	const struct kw_ListOffsetsResponse *response = kc_search_ask(
		search, (struct kc_request){.route = {KC_LEADER, search->topic, all[first].partitionIndex},
					    .api = KW_API_ListOffsets,
					    .min_version = 1,
					    .max_version = LIST_OFFSETS_VERSION,
					    .body = &body});

	for (int32_t i = 0; response && response->topics.n == 1 && i < response->topics.v->partitions.n; i++) {
		const struct kw_ListOffsetsResponse_ListOffsetsPartitionResponse *one =
			&response->topics.v->partitions.v[i];

		if (one->partitionIndex >= 0 && one->partitionIndex < n)
			offsets[one->partitionIndex] = one->offset;
	}
}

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
	const struct kc_own *own = reader->search->own;

	(void)index;
	if (record->offset < reader->position || is_loadgens(record) ||
	    (own->has_record && own->has_record(own->arg, record)))
		return 0;
	return kt_fail(reader->search->err, KT_EUSAGE,
		       "it has another producer's records, such as offset %lld of partition %d",
		       (long long)record->offset, (int)reader->partition);
}

static void check_batches(struct reader *reader, const struct kw_records *records)
{
	struct kw_set set = {.p = records->p, .n = (size_t)MAX(records->n, 0)};
	struct kw_entry entry;
	struct kw_batch batch;
	enum kw_walk walk;

	while (kw_set_next(&set, &entry, NULL) > 0 && kw_batch_parse(entry.p, entry.size, &batch, NULL) == 0) {
		if (!(batch.attributes & KW_A_CONTROL) &&
		    kw_entry_walk(&entry, NULL, check_record, reader, &walk, NULL))
			return;
		if (batch.baseOffset >= 0 && batch.baseOffset < INT64_MAX - INT32_MAX)
			reader->position = MAX(reader->position, batch.baseOffset + batch.lastOffsetDelta + 1);
	}
}

/* Returns the number of bytes. The response has an arena of its own, because a whole topic may be read. */
static int64_t fetch(struct reader *reader)
{
	struct kc_search search = *reader->search;
	struct kw_FetchRequest_FetchPartition partition;
	struct kw_FetchRequest_FetchTopic topic = {.topic = reader->topic->name, .partitions = {&partition, 1}};
	struct kw_FetchRequest body;
	int64_t from = reader->position, bytes = 0;

	kw_set_defaults(&kw_FetchRequest_FetchPartition_struct, &partition);
	partition.partition = reader->partition;
	partition.fetchOffset = from;
	partition.partitionMaxBytes = (int32_t)MIN(reader->end_bytes, FETCH_BYTES);
	kw_set_defaults(&kw_FetchRequest_struct, &body);
	body.topics.v = &topic;
	body.topics.n = 1;
	kw_arena_init(&search.arena, 0);
	const struct kw_FetchResponse *response =
		kc_search_ask(&search, (struct kc_request){.route = {KC_LEADER, search.topic, reader->partition},
							   .api = KW_API_Fetch,
							   .min_version = FIRST_FETCH_VERSION,
							   .max_version = LAST_FETCH_VERSION,
							   .body = &body});

	if (response && response->responses.n == 1 && response->responses.v->partitions.n == 1) {
		check_batches(reader, &response->responses.v->partitions.v->records);
		bytes = response->responses.v->partitions.v->records.n;
	}
	reader->read_bytes += bytes;
	if (reader->end_bytes == INT64_MAX && reader->read_bytes > MAX_READ_BYTES)
		kt_fail(search.err, KT_EUSAGE, "it is compacted, and too large to check for others' records");
	if (response && reader->position == from && response->throttleTimeMs <= 0)
		kt_fail(search.err, KT_EUSAGE, "it has unreadable records at offset %lld of partition %d",
			(long long)from, (int)reader->partition);
	kw_arena_fini(&search.arena);
	return bytes;
}

static void read_partition(struct reader *reader, int64_t start, int64_t end)
{
	int64_t bytes = 0;

	reader->search->is_unclaimed &= start == end;
	for (reader->position = start;
	     reader->position < end && bytes < reader->end_bytes && !reader->search->err->code;)
		bytes += fetch(reader);
	reader->position = MAX(reader->position, end - (reader->position - start));
	while (reader->position < end && !reader->search->err->code)
		fetch(reader);
}

static bool is_compacted(struct kc_search *search)
{
	const char *policy = kc_topic_config(search->cluster, search->topic, "cleanup.policy", &search->arena);

	return policy && strstr(policy, "compact");
}

void kc_search_records(struct kc_search *search, const struct kw_MetadataResponse_MetadataResponseTopic *topic)
{
	int32_t n = topic->partitions.n;
	struct reader reader = {.search = search, .topic = topic};

	if (n <= 0)
		return;
	search->is_unclaimed = true;
	reader.starts = kw_alloc(&search->arena, 2 * (size_t)n * sizeof *reader.starts);
	if (!reader.starts) {
		kt_fail(search->err, KT_ENOMEM, "out of memory");
		return;
	}
	memset(reader.starts, -1, 2 * (size_t)n * sizeof *reader.starts);
	reader.ends = reader.starts + n;
	reader.end_bytes = is_compacted(search) ? INT64_MAX : MAX(TOPIC_END_BYTES / n, LEAST_END_BYTES);
	for (int32_t i = 0; i < n && !search->err->code; i++) {
		int32_t p = reader.partition = topic->partitions.v[i].partitionIndex;

		if (p >= 0 && p < n && reader.ends[p] < 0) {
			list_offsets(&reader, i, EARLIEST, reader.starts);
			list_offsets(&reader, i, LATEST, reader.ends);
		}
		if (p < 0 || p >= n || reader.starts[p] < 0 || reader.ends[p] < 0)
			kt_fail(search->err, KT_EPEER, "the broker lists no offsets for partition %d", (int)p);
		else
			read_partition(&reader, reader.starts[p], reader.ends[p]);
	}
}
