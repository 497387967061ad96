/* Reads every segment once, and compares it with its name, its neighbours and its indexes. */
#include <stdlib.h>
#include <sys/stat.h>

#include "lib/wire/input/log_dir.h"
#include "lib/logdir/steps.h"

struct visit {
	struct kw_partition *partition;
	struct kw_log_segment *segment;
	struct kw_slice index;
	size_t entries, matched, position; /* of the offset index, and of the last entry that matched */
	int64_t next_offset;		   /* after the last intact batch */
	bool at_entry, saw_key;
};

/* A file has the wrong name if it begins with two consecutive batches that belong to another segment. */
static void find_true_base(struct kw_partition *partition, struct kw_log_segment *segment)
{
	struct kw_reader *reader = kw_segment_reader(partition, segment);
	int64_t limit = kw_segment_limit(partition, segment);
	struct kw_stored first, second;

	if (kw_reader_frame(reader, 0, &first) != KW_FRAMED || first.first < 0 ||
	    (first.first >= segment->base && first.first < limit) || !kw_reader_crc_matches(reader, &first))
		return;
	if (kw_reader_frame(reader, first.size, &second) == KW_FRAMED
		    ? second.first > first.last &&
			      (first.first >= limit || second.first != segment->base + (first.last - first.first) + 1)
		    : first.size == segment->size)
		segment->true_base = first.first;
}

static int see_key(void *arg, int32_t index, const struct kw_item *item)
{
	(void)index;
	((struct kw_partition *)arg)->has_null_key |= item->key.n < 0;
	return 1;
}

static struct kw_index_entry read_entry(const struct kw_log_segment *segment, enum kw_index kind, struct kw_slice index,
					size_t slot)
{
	struct kw_index_entry entry;

	kw_index_read(kind, segment->base, index.p + slot * kw_index_entry_size(kind), &entry);
	return entry;
}

/* Kafka's recovery does not look inside a message, and consumers drop the records below their position. */
static void check_inner_offsets(struct visit *visit, struct kw_reader *reader, const struct kw_stored *batch)
{
	struct kw_report *report = &visit->partition->report;
	struct kw_repeats repeats = {.next = visit->next_offset};
	const char *offsets;
	char text[64];

	kw_reader_walk(reader, batch, kw_repeats_add, &repeats);
	if (!repeats.count)
		return;
	offsets = kw_offsets_text(repeats.offsets.first, repeats.offsets.last, text);
	kw_report_consequence(
		report, KW_EFFECT_DISORDER, repeats.offsets.first, repeats.offsets.last,
		"Kafka will serve records out of order at %s, and consumers will silently skip %zu of them", offsets,
		repeats.count);
	kw_report_finding(report, KW_REMEDY_REPLICATE, visit->segment->path,
			  "the compressed message at byte %zu goes back to %s, which earlier records have passed",
			  batch->at, offsets);
}

static void visit_batch(void *arg, struct kw_reader *reader, const struct kw_stored *batch)
{
	struct visit *visit = arg;

	if (visit->matched < visit->entries) {
		struct kw_index_entry entry = read_entry(visit->segment, KW_INDEX_OFFSET, visit->index, visit->matched);

		/* A follower may index the last offset of an append at the position of its first batch. */
		visit->at_entry |= (int64_t)batch->at == entry.position;
		if (visit->at_entry && entry.offset == batch->last) {
			size_t step = (size_t)entry.position - visit->position;

			if (!visit->segment->index_step || step < visit->segment->index_step)
				visit->segment->index_step = step;
			visit->position = (size_t)entry.position;
			visit->at_entry = false;
			visit->matched++;
		}
	}
	if (!visit->saw_key && !(batch->attributes & KW_A_CONTROL)) {
		visit->saw_key = true;
		kw_reader_walk(reader, batch, see_key, visit->partition);
	}
	if (batch->magic < 2 && batch->attributes)
		check_inner_offsets(visit, reader, batch);
	visit->next_offset = batch->last + 1;
	kw_epochs_follow(visit->partition, visit->segment, batch);
	kw_transactions_follow(&visit->partition->written, reader, batch);
}

static int64_t limit_of(const struct kw_partition *partition, const struct kw_log_segment *segment)
{
	if (segment->true_base != segment->base)
		return INT64_MAX;
	while (++segment < partition->segments + partition->nsegments)
		if (segment->true_base >= segment->base)
			return segment->base;
	return INT64_MAX;
}

static void read_time_index(struct kw_partition *partition, struct kw_log_segment *segment, struct kw_slice index)
{
	size_t slots = index.n / kw_index_entry_size(KW_INDEX_TIME),
	       used = kw_index_count(KW_INDEX_TIME, index.p, index.n);
	bool is_active = kw_segment_limit(partition, segment) == INT64_MAX;

	/* Kafka trims the indexes of the active segment when it shuts down. */
	if (is_active && used < slots && partition->shutdown == KW_SHUTDOWN_UNKNOWN &&
	    slots > segment->size / KW_B_RECORDS + 1)
		partition->shutdown = KW_SHUTDOWN_UNCLEAN;
	if (is_active && partition->shutdown == KW_SHUTDOWN_RUNNING)
		slots = used;
	segment->index_time = slots ? read_entry(segment, KW_INDEX_TIME, index, slots - 1).timestamp : KW_NO_TIMESTAMP;
	segment->index_end = used ? read_entry(segment, KW_INDEX_TIME, index, used - 1).offset + 1 : 0;
}

static bool points_past_end(const struct visit *visit)
{
	struct kw_index_entry entry;

	if (visit->matched == visit->entries)
		return false;
	entry = read_entry(visit->segment, KW_INDEX_OFFSET, visit->index, visit->matched);
	return entry.position >= (int64_t)visit->segment->size && entry.offset >= visit->segment->scan.end;
}

/* A running broker may have appended and indexed more batches since the directory was listed. */
static bool index_has_grown(const struct visit *visit)
{
	struct kw_index_entry entry = read_entry(visit->segment, KW_INDEX_OFFSET, visit->index, visit->matched);
	struct stat st;

	return visit->partition->shutdown == KW_SHUTDOWN_RUNNING && entry.offset >= visit->segment->scan.end &&
	       stat(visit->segment->path, &st) == 0 && entry.position < st.st_size &&
	       visit->segment->scan.limit == INT64_MAX;
}

static void scan_segment(struct kw_partition *partition, struct kw_log_segment *segment)
{
	struct kw_slice times = kw_segment_read_index(segment, KW_INDEX_TIME, partition->err);
	struct visit visit = {.partition = partition,
			      .segment = segment,
			      .index = kw_segment_read_index(segment, KW_INDEX_OFFSET, partition->err)};

	/* An overlap of whole batches is reported as such. */
	if (segment > partition->segments && segment[-1].scan.end <= segment->true_base)
		visit.next_offset = segment[-1].scan.end;
	visit.entries = kw_index_count(KW_INDEX_OFFSET, visit.index.p, visit.index.n);
	read_time_index(partition, segment, times);
	segment->scan = (struct kw_scan){
		.base = segment->true_base, .limit = limit_of(partition, segment), .visit = visit_batch, .arg = &visit};
	segment->scan.may_lag = partition->shutdown != KW_SHUTDOWN_CLEAN;
	if (kw_segment_limit(partition, segment) == INT64_MAX && partition->shutdown != KW_SHUTDOWN_RUNNING &&
	    !partition->is_future)
		segment->scan.expected_end = kw_broker_checkpoint(
			partition->broker, segment->scan.may_lag ? KW_HIGH_WATERMARK : KW_RECOVERY_POINT,
			partition->name);
	kw_scan_run(&segment->scan, kw_segment_reader(partition, segment));
	segment->has_index = visit.index.p != NULL;
	segment->index_is_wrong = visit.matched < visit.entries && !index_has_grown(&visit);
	/* An entry beyond the batches shows that they are lost only if its timestamp is later too. */
	if (segment->index_time <= segment->scan.max_timestamp && !points_past_end(&visit))
		segment->index_end = 0;
	free((void *)times.p);
	free((void *)visit.index.p);
}

/* Zeros are preallocated, and a batch may be half written, at the end of a segment that Kafka has open. */
static bool is_being_written(struct kw_partition *partition, const struct kw_log_segment *segment,
			     const struct kw_damage *damage)
{
	if (damage->next >= 0 || kw_segment_limit(partition, segment) < INT64_MAX)
		return false;
	if (damage->kind == KW_DAMAGE_ZEROS && kw_is_preallocated_size(segment->size))
		return partition->shutdown != KW_SHUTDOWN_CLEAN;
	return partition->shutdown == KW_SHUTDOWN_RUNNING && damage->kind == KW_DAMAGE_TORN;
}

static void report_damage(struct kw_partition *partition, struct kw_log_segment *segment)
{
	struct kw_scan *scan = &segment->scan;
	char text[300];

	if (scan->ndamage && is_being_written(partition, segment, &scan->damage[scan->ndamage - 1]))
		segment->kept = segment->size = scan->damage[--scan->ndamage].at;
	if (segment->true_base != segment->base)
		kw_report_finding(&partition->report, KW_REMEDY_RENAME, segment->path,
				  "the segment holds %s, but its file name gives a different base offset",
				  KW_OFFSETS(segment->true_base, scan->end - 1));
	for (size_t i = 0; i < scan->ndamage; i++) {
		if (scan->damage[i].ambiguous_at)
			kw_report_finding(
				&partition->report, KW_REMEDY_FIND_OFFSET, segment->path,
				"the batches before and after byte %zu overlap or are out of order; one of the two "
				"has a wrong base offset",
				scan->damage[i].ambiguous_at);
		if (scan->damage[i].ambiguous_at && !scan->damage[i].is_merged)
			continue;
		kw_damage_text(&scan->damage[i], scan->limit, text, sizeof text);
		kw_report_finding(&partition->report, KW_REMEDY_EXCISE, segment->path, "%s", text);
	}
}

/* Which of two different versions of the same offsets is right cannot be told from the files. */
static void report_overlap(struct kw_partition *partition, const struct kw_log_segment *segment)
{
	const struct kw_scan *scan = &segment->scan;
	const char *offsets = KW_OFFSETS(scan->limit, scan->end - 1);
	const struct kw_log_segment *next = segment + 1;
	struct kw_stored own, other;

	if (kw_reader_frame(kw_segment_reader(partition, segment), scan->overlap_at, &own) != KW_FRAMED ||
	    kw_reader_frame(kw_segment_reader(partition, next), 0, &other) != KW_FRAMED ||
	    next->true_base != next->base || other.first > own.first ||
	    kw_files_agree(segment->path, scan->overlap_at, next->path)) {
		kw_report_finding(&partition->report, KW_REMEDY_EXCISE, segment->path,
				  "the batches from byte %zu to the end of this file overlap the next segment; the "
				  "overlap covers %s",
				  scan->overlap_at, offsets);
		return;
	}
	kw_report_finding(&partition->report, KW_REMEDY_COMPARE, next->path,
			  "this segment and %s both cover %s, but hold different records there",
			  KW_SEGMENT_NAME(segment), offsets);
	kw_report_consequence(&partition->report, KW_EFFECT_DISORDER, scan->limit, scan->end - 1,
			      "consumers will receive different records at %s, depending on where their fetch begins",
			      offsets);
}

/* A misnamed file that differs from the segment with its offsets is not a copy, and may be needed elsewhere. */
static void compare_misnamed(struct kw_partition *partition, const struct kw_log_segment *misnamed)
{
	KW_FOR_SEGMENTS (segment, partition) {
		enum kw_framing framing;
		struct kw_reader *reader;
		struct kw_stored batch;
		size_t at = 0;

		if (segment->true_base != segment->base || segment->scan.ndamage ||
		    segment->base > misnamed->true_base || segment->scan.end <= misnamed->true_base)
			continue;
		reader = kw_segment_reader(partition, segment);
		while ((framing = kw_reader_frame(reader, at, &batch)) == KW_FRAMED && batch.last < misnamed->true_base)
			at += batch.size;
		if (framing == KW_FRAMED && !kw_files_agree(segment->path, at, misnamed->path))
			kw_report_finding(&partition->report, KW_REMEDY_RENAME, misnamed->path,
					  "this segment and %s both contain offset %" PRId64
					  ", but their contents differ; "
					  "this segment may belong to another partition, or predate a compaction",
					  KW_SEGMENT_NAME(segment), misnamed->true_base);
	}
}

void kw_step_scan_segments(struct kw_partition *partition)
{
	KW_FOR_SEGMENTS (segment, partition)
		find_true_base(partition, segment);
	KW_FOR_SEGMENTS (segment, partition) {
		scan_segment(partition, segment);
		report_damage(partition, segment);
		if (segment->scan.overlap_at)
			report_overlap(partition, segment);
	}
	kw_epochs_finish(partition);
	KW_FOR_SEGMENTS (segment, partition)
		if (segment->true_base != segment->base)
			compare_misnamed(partition, segment);
}
