/* Where a Fetch begins: Kafka takes the segment by its name, the position from the offset index, and then follows batch
 * lengths. It verifies none of them. Source: LocalLog.read, AbstractIndex and FileRecords. */
#include <stdlib.h>

#include "lib/wire/errors.h"
#include "lib/logdir/steps.h"

enum { WARM_BYTES = 8192 };

void kw_cursor_close(struct kw_cursor *cursor)
{
	if (cursor->segment)
		kw_reader_close(&cursor->reader);
	free((void *)cursor->index.p);
	*cursor = (struct kw_cursor){0};
}

struct kw_reader *kw_segment_reader(struct kw_partition *partition, const struct kw_log_segment *segment)
{
	struct kw_cursor *cursor = &partition->cursor;

	if (cursor->segment != segment) {
		kw_cursor_close(cursor);
		cursor->segment = segment;
		kw_reader_open(&cursor->reader, segment->path, partition->err);
	}
	cursor->reader.size = cursor->reader.fd < 0 ? 0 : segment->kept;
	return &cursor->reader;
}

static struct kw_index_entry entry_at(const struct kw_cursor *cursor, size_t slot)
{
	struct kw_index_entry entry;

	kw_index_read(KW_INDEX_OFFSET, cursor->segment->base,
		      cursor->index.p + slot * kw_index_entry_size(KW_INDEX_OFFSET), &entry);
	return entry;
}

/* Lowers *same_until to the last offset that compares with this key as `offset` does. */
static int64_t compared(int64_t key, int64_t offset, int64_t *same_until)
{
	int64_t last = key > offset ? key - 1 : key;

	if (key >= offset && last < *same_until)
		*same_until = last;
	return key;
}

static int64_t probe(const struct kw_cursor *cursor, size_t slot, int64_t offset, int64_t *same_until)
{
	return compared(entry_at(cursor, slot).offset, offset, same_until);
}

/* The probes are Kafka's, because in a damaged index they decide the result. */
static size_t look_up(const struct kw_cursor *cursor, size_t n, int64_t offset, int64_t *same_until)
{
	size_t warm = WARM_BYTES / kw_index_entry_size(KW_INDEX_OFFSET), low = 0, high;

	if (n == 0)
		return 0;
	high = n - 1 > warm ? n - 1 - warm : 0;
	if (probe(cursor, high, offset, same_until) < offset) {
		low = high;
		high = n - 1;
	} else if (probe(cursor, 0, offset, same_until) > offset) {
		return 0;
	}
	while (low < high) {
		size_t middle = (low + high + 1) / 2;
		int64_t found = probe(cursor, middle, offset, same_until);

		high = found > offset ? middle - 1 : found == offset ? middle : high;
		low = found <= offset ? middle : low;
	}
	return entry_at(cursor, low).position > 0 ? (size_t)entry_at(cursor, low).position : 0;
}

static size_t start_position(struct kw_partition *partition, int64_t offset, int64_t *same_until)
{
	struct kw_cursor *cursor = &partition->cursor;
	size_t n;

	/* A rebuilt index leads to the same batch as a search from the beginning. */
	if (cursor->segment->recovered)
		return 0;
	if (!cursor->index.p) {
		cursor->index = kw_segment_read_index(cursor->segment, KW_INDEX_OFFSET, partition->err);
		if (partition->shutdown == KW_SHUTDOWN_RUNNING)
			cursor->index.n = kw_index_count(KW_INDEX_OFFSET, cursor->index.p, cursor->index.n) *
					  kw_index_entry_size(KW_INDEX_OFFSET);
	}
	n = cursor->index.n / kw_index_entry_size(KW_INDEX_OFFSET);
	return look_up(cursor, n, offset, same_until);
}

size_t kw_segment_index_position(struct kw_partition *partition, const struct kw_log_segment *segment, int64_t offset)
{
	kw_segment_reader(partition, segment);
	return start_position(partition, offset, &(int64_t){INT64_MAX});
}

/* Kafka decompresses a message of magic 0 or 1 to learn its first offset. */
static bool cannot_be_opened(struct kw_reader *reader, const struct kw_stored *batch)
{
	return batch->magic < 2 && (batch->attributes || batch->magic < 0) && !kw_reader_crc_matches(reader, batch);
}

struct kw_location kw_segment_search(struct kw_partition *partition, const struct kw_log_segment *segment,
				     int64_t offset)
{
	struct kw_reader *reader = kw_segment_reader(partition, segment);
	struct kw_cursor *cursor = &partition->cursor;
	int64_t until = INT64_MAX - 1;
	size_t from = start_position(partition, offset, &until);
	size_t at = from == cursor->from && offset >= cursor->target ? cursor->resume : from;
	struct kw_stored batch, previous = {0};
	enum kw_framing framing;

	cursor->from = from;
	cursor->target = offset;
	for (cursor->resume = at; (framing = kw_reader_frame(reader, at, &batch)) == KW_FRAMED; at += batch.size) {
		if (cannot_be_opened(reader, &batch))
			return (struct kw_location){.error = KW_ERR_UNKNOWN_SERVER_ERROR, .same_until = until};
		if (compared(batch.first, offset, &until) >= offset)
			break;
		previous = batch;
		cursor->resume = at;
	}
	if (framing == KW_FRAME_CORRUPT)
		return (struct kw_location){.error = KW_ERR_CORRUPT_MESSAGE, .same_until = until};
	if ((framing != KW_FRAMED || batch.first > offset) && previous.size && previous.last >= offset)
		return (struct kw_location){0, segment, previous, previous.last < until ? previous.last : until};
	return (struct kw_location){0, framing == KW_FRAMED ? segment : NULL, batch, until};
}

struct kw_location kw_partition_locate(struct kw_partition *partition, int64_t offset)
{
	struct kw_location location = {0};
	size_t low = 0, high = partition->nsegments;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (partition->segments[middle].base <= offset)
			low = middle + 1;
		else
			high = middle;
	}
	while (low > 1 && partition->segments[low - 1].removed)
		low--;
	for (size_t i = low ? low - 1 : 0; i < partition->nsegments && !location.segment && !location.error; i++)
		if (!partition->segments[i].removed)
			location = kw_segment_search(partition, &partition->segments[i], offset);
	return location;
}
