/* The transactions as Kafka sees them: the latest usable producer snapshot and the batches after it tell which are
 * open, and the transaction indexes tell which were aborted. */
#include "lib/logdir/steps.h"

static bool load_snapshot(struct kw_partition *partition, int64_t offset)
{
	int64_t latest = -1;
	bool is_valid = kw_transactions_read_snapshot(&partition->served, partition->dir, offset, &latest);

	if (latest >= offset)
		kw_report_finding(&partition->report, KW_REMEDY_REMOVE, KW_OFFSET_NAME(offset, ".snapshot"),
				  "this producer snapshot refers to offset %" PRId64 ", but according to its file "
				  "name it covers only offsets below %" PRId64,
				  latest, offset);
	return is_valid;
}

/* Returns the offset from which Kafka replays the log. */
static int64_t load_latest_snapshot(struct kw_partition *partition)
{
	int64_t at_most = partition->end;
	bool recovers = false;

	KW_FOR_SEGMENTS (segment, partition) {
		if (!segment->recovered || segment->removed)
			continue;
		recovers = true;
		at_most = segment->base < at_most ? segment->base : at_most;
	}
	/* After a clean shutdown without snapshots, Kafka assumes that there is no producer state. */
	if (partition->shutdown == KW_SHUTDOWN_CLEAN && !partition->nsnapshots && !recovers)
		return partition->end;
	for (size_t i = partition->nsnapshots; i-- > 0;) {
		int64_t offset = partition->snapshots[i];

		if (offset <= at_most && offset > partition->start && load_snapshot(partition, offset))
			return partition->snapshot = offset;
	}
	return partition->start;
}

/* A Fetch reads one segment. It lists the aborted transactions that begin before the end of that segment, and stops
 * searching at the first entry whose last stable offset is not below that end. *stop is the highest such end so far. */
static void keep_reachable(struct kw_transactions *served, size_t from, int64_t limit, int64_t *stop)
{
	size_t kept = from;

	for (size_t i = from; i < served->naborted; i++) {
		struct kw_transaction entry = served->aborted[i];

		entry.first = entry.first > *stop ? entry.first : *stop;
		if (entry.first < limit)
			served->aborted[kept++] = entry;
		if (entry.stable >= limit)
			*stop = limit;
	}
	served->naborted = kept;
}

static void read_txn_index(struct kw_partition *partition, const struct kw_log_segment *segment, int64_t *stop)
{
	int64_t limit = kw_segment_limit(partition, segment);
	size_t before = partition->served.naborted;
	char path[PATH_MAX];

	kw_transactions_read_index(&partition->served, kw_segment_file(segment, ".txnindex", path), partition->err);
	keep_reachable(&partition->served, before, limit < INT64_MAX ? limit : partition->end, stop);
}

/* False if Kafka cannot frame the batches. */
static bool replay(struct kw_partition *partition, const struct kw_log_segment *segment, int64_t from)
{
	struct kw_location location =
		kw_segment_search(partition, segment, from > segment->base ? from : segment->base);
	struct kw_reader *reader = &partition->cursor.reader;
	enum kw_framing framing = KW_FRAME_END;
	struct kw_stored batch;

	for (size_t at = location.batch.at;
	     location.segment && (framing = kw_reader_frame(reader, at, &batch)) == KW_FRAMED; at += batch.size)
		kw_transactions_follow(&partition->served, reader, &batch);
	if (partition->end >= segment->base && partition->end < kw_segment_limit(partition, segment) &&
	    kw_segment_search(partition, segment, partition->end).error)
		return false;
	return !location.error && framing != KW_FRAME_CORRUPT;
}

/* A transaction index accepts only ascending markers. */
static void check_rebuilt_index(struct kw_partition *partition, const struct kw_log_segment *segment, size_t first)
{
	for (size_t i = first + 1; i < partition->served.naborted; i++)
		if (partition->served.aborted[i].last <= partition->served.aborted[i - 1].last)
			kw_report_no_start(&partition->report, "log recovery finds abort markers out of order in %s",
					   KW_SEGMENT_NAME(segment));
}

void kw_step_load_producers(struct kw_partition *partition)
{
	int64_t from = load_latest_snapshot(partition), stop = INT64_MIN;
	bool is_fatal = partition->snapshot && partition->shutdown != KW_SHUTDOWN_RUNNING;

	KW_FOR_SEGMENTS (segment, partition)
		is_fatal &= !segment->recovered;
	KW_FOR_SEGMENTS (segment, partition) {
		size_t before = partition->served.naborted;
		bool has_transactions = partition->written.nproducers > 0;

		if (segment->removed)
			continue;
		if (from < partition->end && kw_segment_limit(partition, segment) > from &&
		    (has_transactions || !kw_segment_is_sound(segment)) && !replay(partition, segment, from) &&
		    is_fatal)
			kw_report_no_start(&partition->report, "it cannot rebuild the producer state from %s",
					   KW_SEGMENT_NAME(segment));
		if (segment->recovered) {
			check_rebuilt_index(partition, segment, before);
		} else {
			partition->served.naborted = before;
			read_txn_index(partition, segment, &stop);
		}
	}
}
