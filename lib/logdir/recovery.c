/* Follows Kafka's LogLoader: which segments it recovers, what it truncates, and which log end offset it finds.
 *
 * Recovery checks lengths and CRCs, and rebuilds the indexes. It runs on a segment whose offset index is missing, on
 * those above the recovery point after an unclean shutdown, and always on the whole metadata log. All other segments
 * are trusted. */
#include <stdlib.h>

#include "lib/logdir/rebuild.h"
#include "lib/logdir/steps.h"

/* The broker's default is not on disk, but it is below the distance between any two index entries. */
static size_t index_interval(struct kw_partition *partition)
{
	int64_t interval = KW_DEFAULT_INDEX_INTERVAL;

	KW_FOR_SEGMENTS (segment, partition)
		if (segment->index_step && (int64_t)segment->index_step <= interval)
			interval = (int64_t)segment->index_step - 1;
	return (size_t)kw_partition_config(partition, "index.interval.bytes", interval);
}

/* Sets segment->kept. *batch is the one at which recovery stopped. */
static enum kw_rebuild_outcome check_batches(struct kw_partition *partition, struct kw_log_segment *segment,
					     struct kw_stored *batch)
{
	struct kw_reader *reader = kw_segment_reader(partition, segment);
	struct kw_rebuild rebuild = kw_rebuild_begin(segment->base, index_interval(partition));
	size_t at = 0;

	for (; kw_reader_frame(reader, at, batch) == KW_FRAMED && kw_reader_crc_matches(reader, batch);
	     at += batch->size) {
		enum kw_rebuild_outcome outcome = kw_rebuild_add(&rebuild, batch);

		if (outcome != KW_REBUILT)
			return outcome;
	}
	segment->kept = at;
	return kw_rebuild_end(&rebuild);
}

/* LogSegment.readNextOffset. False if it throws. */
static bool find_end(struct kw_partition *partition, const struct kw_log_segment *segment, int64_t *end)
{
	struct kw_slice index = segment->recovered ? (struct kw_slice){0}
						   : kw_segment_read_index(segment, KW_INDEX_OFFSET, partition->err);
	size_t size = kw_index_entry_size(KW_INDEX_OFFSET);
	struct kw_index_entry last = {.offset = segment->base};
	enum kw_framing framing = KW_FRAME_END;
	struct kw_location location;
	struct kw_stored batch;

	if (index.n >= size)
		kw_index_read(KW_INDEX_OFFSET, segment->base, index.p + (index.n / size - 1) * size, &last);
	free((void *)index.p);
	*end = segment->base;
	location = kw_segment_search(partition, segment, last.offset);
	for (size_t at = location.batch.at;
	     location.segment && (framing = kw_reader_frame(&partition->cursor.reader, at, &batch)) == KW_FRAMED;
	     at += batch.size)
		*end = batch.last + 1;
	return !location.error && framing != KW_FRAME_CORRUPT;
}

/* Returns whether the segment was truncated. */
static bool recover(struct kw_partition *partition, struct kw_log_segment *segment, bool is_unflushed)
{
	size_t before = segment->kept;
	enum kw_rebuild_outcome outcome = KW_REBUILT;
	struct kw_stored batch;
	int64_t end;

	segment->recovered = true;
	if (segment->scan.ndamage || segment->true_base != segment->base)
		outcome = check_batches(partition, segment, &batch);
	if (outcome == KW_REBUILD_OVERFLOW &&
	    !(find_end(partition, segment, &end) && end > segment->base && kw_rebuild_splits(segment->base, end - 1)))
		kw_report_no_start(&partition->report,
				   "log recovery finds that offset %" PRId64 " is outside the offset range of its "
				   "segment, %s",
				   batch.last, KW_SEGMENT_NAME(segment));
	else if (outcome == KW_REBUILD_INVALID_OFFSET && !is_unflushed)
		kw_report_no_start(
			&partition->report,
			"it cannot rebuild the indexes of %s, because the segment's offsets are out of order",
			KW_SEGMENT_NAME(segment));
	else if (outcome == KW_REBUILD_INVALID_OFFSET)
		segment->kept = 0;
	kw_cursor_close(&partition->cursor);
	return segment->kept < before;
}

/* LogSegment.sanityCheck: false makes Kafka recover the segment. */
static bool passes_sanity_check(struct kw_partition *partition, const struct kw_log_segment *segment)
{
	struct kw_slice index = kw_segment_read_index(segment, KW_INDEX_TXN, partition->err);
	size_t size = kw_index_entry_size(KW_INDEX_TXN);
	bool passes = segment->has_index;
	struct kw_index_entry entry;
	char path[PATH_MAX];

	for (size_t at = 0; passes && at + size <= index.n; at += size) {
		kw_index_read(KW_INDEX_TXN, 0, index.p + at, &entry);
		passes = entry.offset >= segment->base && entry.version <= 0;
		if (entry.version <= 0)
			continue;
		kw_segment_file(segment, ".txnindex", path);
		kw_report_no_start(&partition->report, "it cannot parse %s", basename(path));
		kw_report_finding(&partition->report, KW_REMEDY_REBUILD_INDEXES, path,
				  "transaction index entry %zu has the unknown version %d", at / size, entry.version);
	}
	free((void *)index.p);
	return passes;
}

/* After a crash, no file shows how far the log had grown. */
static const char later_too[] = "; later offsets, if any, are lost too";

static void report_truncation(struct kw_partition *partition, const struct kw_log_segment *segment, int64_t last)
{
	bool is_open_ended = partition->shutdown == KW_SHUTDOWN_UNCLEAN && last == partition->written_end - 1 &&
			     kw_scan_ends_damaged(&partition->segments[partition->nsegments - 1].scan);
	int64_t first;

	find_end(partition, segment, &first);
	if (first <= last)
		kw_report_consequence(&partition->report, KW_EFFECT_TRUNCATE, first, last,
				      "Kafka will truncate %s at start-up%s", KW_OFFSETS(first, last),
				      is_open_ended ? later_too : "");
	else
		kw_report_consequence(&partition->report, KW_EFFECT_TRUNCATE, first, first - 1,
				      "Kafka will truncate the last %zu bytes of %s at start-up, from offset %" PRId64,
				      segment->size - segment->kept, KW_SEGMENT_NAME(segment), first);
}

static void recover_segments(struct kw_partition *partition)
{
	int64_t point = kw_broker_checkpoint(partition->broker, KW_RECOVERY_POINT, partition->name);
	bool is_unclean = partition->shutdown == KW_SHUTDOWN_UNCLEAN || partition->is_metadata, truncated = false;

	/* Without the broker's checkpoint, assume that the closed segments were flushed. */
	if (partition->broker->shutdown == KW_SHUTDOWN_UNKNOWN && !partition->is_metadata)
		point = INT64_MAX - 1;
	KW_FOR_SEGMENTS (segment, partition)
		if (!passes_sanity_check(partition, segment) && recover(partition, segment, false))
			report_truncation(
				partition, segment,
				(segment->scan.limit < INT64_MAX ? segment->scan.limit : partition->written_end) - 1);
	KW_FOR_SEGMENTS (segment, partition) {
		segment->removed = truncated;
		if (truncated || !is_unclean || kw_segment_limit(partition, segment) <= point)
			continue;
		truncated = recover(partition, segment, true);
		if (truncated)
			report_truncation(partition, segment, partition->written_end - 1);
	}
}

/* DeleteRecords moves the first leader epoch along with the log start offset. */
static void apply_start_checkpoint(struct kw_partition *partition)
{
	static const char file[] = "log-start-offset-checkpoint";
	int64_t checkpoint = kw_broker_checkpoint(partition->broker, KW_LOG_START, partition->name);
	int64_t before = kw_epochs_start(&partition->epochs) > partition->start ? kw_epochs_start(&partition->epochs)
										: partition->start;
	bool is_doubtful = partition->shutdown != KW_SHUTDOWN_RUNNING && kw_epochs_start(&partition->epochs) >= 0;

	/* A running broker will overwrite the entry, which may be that of a deleted topic. */
	if (checkpoint <= partition->start ||
	    (partition->shutdown == KW_SHUTDOWN_RUNNING && checkpoint > partition->written_end))
		return;
	if (checkpoint > before && before < partition->end && (is_doubtful || checkpoint > partition->written_end)) {
		int64_t last = (checkpoint < partition->end ? checkpoint : partition->end) - 1;
		bool may_be_right = partition->shutdown == KW_SHUTDOWN_UNCLEAN && checkpoint <= partition->written_end;

		if (before < kw_segment_limit(partition, partition->segments) &&
		    !kw_report_mentions(&partition->report, "leader-epoch-checkpoint"))
			partition->safe_start = before;
		kw_report_consequence(&partition->report, KW_EFFECT_DELETE, before, last,
				      "Kafka will delete %s at start-up", KW_OFFSETS(before, last));
		kw_report_finding(
			&partition->report, KW_REMEDY_LOG_START, file,
			"this checkpoint sets the log start offset to %" PRId64 ", but the partition's "
			"files begin at offset %" PRId64 "%s",
			checkpoint, before,
			may_be_right ? "; the checkpoint is correct only if the records below its offset were deleted "
				       "on purpose just before Kafka crashed"
				     : "");
		kw_check_swapped_start(partition, checkpoint);
	}
	partition->start = checkpoint;
	if (partition->end >= checkpoint)
		return;
	partition->end = checkpoint;
	KW_FOR_SEGMENTS (segment, partition)
		segment->removed = true;
}

void kw_step_recover(struct kw_partition *partition)
{
	const struct kw_log_segment *last = NULL;

	recover_segments(partition);
	KW_FOR_SEGMENTS (segment, partition)
		last = segment->removed ? last : segment;
	partition->start = last ? partition->segments->base : 0;
	partition->end = last ? last->scan.end : 0;
	/* Kafka does not look for the end of a deleted log, whose preallocated segment it never trims. */
	if (last && !kw_segment_is_sound(last) && partition->shutdown != KW_SHUTDOWN_RUNNING &&
	    !partition->is_deleted && !find_end(partition, last, &partition->end))
		kw_report_no_start(&partition->report, "it cannot read the end of the active segment %s",
				   KW_SEGMENT_NAME(last));
	if (kw_report_has(&partition->report, KW_EFFECT_NO_START))
		return;
	apply_start_checkpoint(partition);
	if (kw_report_has(&partition->report, KW_EFFECT_STRAY))
		partition->start = partition->end = 0;
	else if (partition->end < partition->written_end && !kw_report_has(&partition->report, KW_EFFECT_TRUNCATE))
		kw_report_consequence(&partition->report, KW_EFFECT_LOST, partition->end, partition->written_end - 1,
				      "Kafka will lose %s and reuse these offsets for new records%s",
				      KW_OFFSETS(partition->end, partition->written_end - 1),
				      partition->shutdown == KW_SHUTDOWN_UNCLEAN ? later_too : "");
}
