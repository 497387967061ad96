/* Tells a lost segment from the gaps that compaction leaves. Source: Kafka's Cleaner and ProducerStateManager. */
#include <stdlib.h>

#include "kw_messages.h"
#include "lib/wire/compress.h"
#include "lib/logdir/steps.h"

/* The defaults of producer.id.expiration.ms and producer.id.expiration.check.interval.ms. */
enum { EXPIRATION_MS = 24 * 60 * 60 * 1000, RECENT_MS = 10 * 60 * 1000 };
/* More gaps than this in one segment are taken for compaction. */
enum { GAPS_BY_DAMAGE_MAX = 2 };

static bool has_deleted(const struct kw_partition *partition, int64_t base)
{
	for (size_t i = 0; i < partition->ndeleted; i++)
		if (partition->deleted[i].base == base)
			return true;
	return false;
}

/* A replica that was added after cleanup.policy changed to delete has gaps but no cleaner checkpoint. The metadata log
 * shows the earlier policy until a snapshot replaces that part. Later, the evidence is an intact segment with more gaps
 * than damage would leave. */
static void find_earlier_compaction(struct kw_partition *partition)
{
	json_t *topic = json_object_get(partition->broker->image.topics, partition->topic);
	struct kw_report *report = &partition->report;

	partition->was_compacted = json_is_true(json_object_get(topic, "wasCompacted"));
	KW_FOR_SEGMENTS (segment, partition) {
		if (partition->was_compacted || segment->scan.ndamage || segment->scan.ngaps <= GAPS_BY_DAMAGE_MAX)
			continue;
		partition->was_compacted = true;
		snprintf(report->note, sizeof report->note,
			 "%s is intact but has %zu gaps, which are data loss unless the topic was compacted earlier",
			 KW_SEGMENT_NAME(segment), segment->scan.ngaps);
	}
}

/* A replica copies compacted data without a checkpoint of its own, and the cleaner writes its checkpoint only after a
 * whole pass. So traces in the segments count too, as does the .log.deleted file that a segment has replaced. */
void kw_find_compacted(struct kw_partition *partition)
{
	int64_t checkpoint = kw_broker_checkpoint(partition->broker, KW_CLEANER_OFFSET, partition->name);
	bool is_exact = checkpoint >= 0 && partition->shutdown != KW_SHUTDOWN_RUNNING;
	bool compacts = kw_partition_policy_has(partition, "compact");
	size_t gaps_by_damage = compacts ? 0 : GAPS_BY_DAMAGE_MAX;

	if (!compacts && (partition->has_null_key || kw_partition_policy_has(partition, "delete") ||
			  (*partition->topic_id && checkpoint < 0)))
		gaps_by_damage = SIZE_MAX;
	if (gaps_by_damage == SIZE_MAX && checkpoint < 0 && !partition->is_metadata)
		find_earlier_compaction(partition);
	if (partition->was_compacted)
		gaps_by_damage = 0;
	if (checkpoint > partition->compacted_to)
		partition->compacted_to = checkpoint;
	KW_FOR_SEGMENTS (segment, partition) {
		bool is_cleaned = segment->scan.thinned || segment->scan.ngaps > gaps_by_damage ||
				  (compacts && has_deleted(partition, segment->base));
		int64_t limit = segment->scan.limit < INT64_MAX && (!is_exact || segment->base >= checkpoint)
					? segment->scan.limit
					: segment->scan.end;

		if (is_cleaned && limit > partition->compacted_to)
			partition->compacted_to = limit;
	}
	if (partition->is_metadata)
		partition->compacted_to = 0;
}

/* The cleaner of Kafka 4 keeps the last batch below its checkpoint, if only as an empty one, until its next pass. */
static bool cleaner_would_keep(const struct kw_partition *partition, int64_t offset)
{
	enum { METADATA_VERSION_4_0 = 22 };

	return partition->broker->image.version >= METADATA_VERSION_4_0 && !partition->is_being_cleaned &&
	       offset + 1 == partition->compacted_to &&
	       offset + 1 == kw_broker_checkpoint(partition->broker, KW_CLEANER_OFFSET, partition->name);
}

static bool begins_epoch(const struct kw_partition *partition, int64_t offset)
{
	for (size_t i = 0; i < partition->epochs.n; i++)
		if (partition->epochs.v[i].start == offset)
			return true;
	return false;
}

/* Each segment has a producer snapshot at its base offset, which the cleaner deletes with it. A restart leaves one at
 * any offset, but a partition's only replica then begins a leader epoch there. */
static bool has_orphan_snapshot(const struct kw_partition *partition, struct kw_offsets gap)
{
	json_t *replica = kw_broker_replica(partition->broker, partition->topic, partition->name);
	bool may_be_recovered = partition->shutdown != KW_SHUTDOWN_CLEAN &&
				gap.last >= kw_broker_checkpoint(partition->broker, KW_RECOVERY_POINT, partition->name);

	if (!partition->epochs.n || !json_is_true(json_object_get(replica, "isOnly")))
		return false;
	for (size_t i = 0; i < partition->nsnapshots; i++) {
		int64_t offset = partition->snapshots[i];
		bool is_from_recovery = offset == gap.first && may_be_recovered;

		if (offset >= gap.first && offset <= gap.last && offset > kw_epochs_start(&partition->epochs) &&
		    !begins_epoch(partition, offset) && !is_from_recovery &&
		    !kw_is_regular_file(KW_PATH_IN(partition->dir, KW_OFFSET_NAME(offset, ".log"))))
			return true;
	}
	return false;
}

static bool may_have_written_since(struct kw_partition *partition, int64_t producer_id, int64_t offset)
{
	struct kw_stored batch;

	KW_FOR_SEGMENTS (segment, partition) {
		if (segment->scan.limit <= offset)
			continue;
		if (segment->scan.ndamage)
			return true;
		for (size_t at = 0; kw_reader_frame(kw_segment_reader(partition, segment), at, &batch) == KW_FRAMED;
		     at += batch.size)
			if (batch.producer_id == producer_id && batch.first >= offset)
				return true;
	}
	return false;
}

static int64_t lifetime(const struct kw_broker *broker, int64_t at_most)
{
	const char *value =
		json_string_value(json_object_get(broker->image.broker_defaults, "producer.id.expiration.ms"));
	int64_t ms = value ? strtoll(value, NULL, 10) : at_most;

	return ms > 0 && ms < at_most ? ms : at_most;
}

/* The cleaner keeps each producer's last batch until the producer expires. A snapshot from before a crash can list
 * producers that have expired since, so only recent ones count there. */
static bool has_last_batch_of_producer(struct kw_partition *partition, struct kw_offsets gap)
{
	int64_t offset = partition->nsnapshots ? partition->snapshots[partition->nsnapshots - 1] : 0;
	bool is_final =
		partition->shutdown == KW_SHUTDOWN_CLEAN && offset > partition->segments[partition->nsegments - 1].base;
	int64_t alive_since =
		partition->broker->image.time - lifetime(partition->broker, is_final ? EXPIRATION_MS : RECENT_MS);
	struct kw_arena arena = {.limit = KW_INFLATE_MAX};
	const struct kw_ProducerSnapshot *snapshot = NULL;
	bool found = false;

	if (offset > gap.last && alive_since > 0)
		snapshot = kw_read_producer_snapshot(partition->dir, offset, &arena);
	for (int32_t i = 0; snapshot && i < snapshot->producerEntries.n && !found; i++) {
		const struct kw_ProducerSnapshot_ProducerEntry *entry = &snapshot->producerEntries.v[i];

		found = entry->lastOffset >= gap.first && entry->lastOffset <= gap.last &&
			entry->timestamp > alive_since && !may_have_written_since(partition, entry->producerId, offset);
	}
	kw_arena_fini(&arena);
	return found;
}

static const char *find_evidence(struct kw_partition *partition, struct kw_offsets gap)
{
	if (gap.first > gap.last)
		return NULL;
	if (cleaner_would_keep(partition, gap.last))
		return "; a completed compaction does not explain the gap, because the log cleaner would have kept "
		       "the last of these offsets";
	if (gap.last >= partition->compacted_to)
		return NULL;
	if (has_orphan_snapshot(partition, gap))
		return "; a .log file is gone, but its producer snapshot remains";
	if (has_last_batch_of_producer(partition, gap))
		return "; compaction is not the cause, because the gap includes an active producer's last batch, "
		       "which the log cleaner keeps";
	return NULL;
}

/* If the cleaner has just merged segments into this one, their .log.deleted files account for parts of the gap. */
const char *kw_rule_out_compaction(struct kw_partition *partition, const struct kw_log_segment *segment,
				   struct kw_offsets gap)
{
	size_t n = has_deleted(partition, segment->base) ? partition->ndeleted : 0;
	const char *evidence = NULL;

	for (size_t i = 0; i < n && !evidence; i++) {
		const struct kw_log_segment *merged = &partition->deleted[i];
		struct kw_scan scan;

		if (merged->base < gap.first || merged->base > gap.last)
			continue;
		evidence = find_evidence(partition, (struct kw_offsets){gap.first, merged->base - 1});
		scan = kw_scan_file(merged->path, merged->base, partition->err);
		gap.first = scan.end > merged->base ? scan.end : merged->base + 1;
		kw_scan_fini(&scan);
	}
	return evidence ? evidence : find_evidence(partition, gap);
}
