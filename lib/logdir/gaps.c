/* Finds offsets that are missing although no bytes are damaged: lost segments, and files cut between two batches.
 *
 * Retention and compaction also remove offsets, so a gap counts only with evidence: the topic's policy, the broker's
 * checkpoints, the leader epochs, the producer snapshots, or indexes that were left behind. */
#include <stdlib.h>

#include "lib/logdir/steps.h"

static bool is_running(const struct kw_partition *partition)
{
	return partition->shutdown == KW_SHUTDOWN_RUNNING;
}

bool kw_partition_misses(const struct kw_partition *partition, int64_t first, int64_t last)
{
	for (size_t i = 0; i < partition->nmissing; i++)
		if (partition->missing[i].first <= last && partition->missing[i].last >= first)
			return true;
	return false;
}

bool kw_partition_has_orphan(const struct kw_partition *partition, int64_t first, int64_t last)
{
	for (size_t i = 0; i < partition->norphans && !is_running(partition); i++)
		if (partition->orphans[i] >= first && partition->orphans[i] <= last)
			return true;
	return false;
}

static bool may_be_compacted(const struct kw_partition *partition)
{
	const struct kw_broker *broker = partition->broker;
	bool has_checkpoint = kw_broker_checkpoint(broker, KW_CLEANER_OFFSET, partition->name) >= 0;

	if (partition->was_compacted)
		return true;
	if (kw_partition_policy_has(partition, "compact"))
		return is_running(partition) || broker->shutdown == KW_SHUTDOWN_UNKNOWN;
	return !partition->is_metadata && !kw_partition_policy_has(partition, "delete") && !partition->has_null_key &&
	       (broker->shutdown == KW_SHUTDOWN_UNKNOWN || (has_checkpoint && is_running(partition)));
}

static void report_gap(struct kw_partition *partition, const struct kw_log_segment *segment, struct kw_offsets gap,
		       const char *evidence)
{
	struct kw_report *report = &partition->report;

	if (!evidence && gap.last < partition->compacted_to)
		return;
	if (evidence || !may_be_compacted(partition)) {
		kw_report_finding(report, KW_REMEDY_ACCEPT_LOSS, segment->path, "%s %s missing %s this segment%s",
				  KW_OFFSETS(gap.first, gap.last), gap.first == gap.last ? "is" : "are",
				  gap.first < segment->scan.end ? "from" : "after", evidence ? evidence : "");
		KW_APPEND(partition->err, partition->missing, partition->nmissing, partition->missing_cap, gap);
	} else if (!*report->note && partition->was_compacted) {
		snprintf(report->note, sizeof report->note,
			 "there is a gap at %s, which is data loss unless the topic's earlier compaction left it",
			 KW_OFFSETS(gap.first, gap.last));
	} else if (!*report->note && !kw_partition_policy_has(partition, "compact")) {
		snprintf(report->note, sizeof report->note,
			 "there is a gap at %s, which is data loss unless the topic is compacted; give the topic's "
			 "policy with --topic-config cleanup.policy=delete or compact",
			 KW_OFFSETS(gap.first, gap.last));
	}
}

static bool is_held_elsewhere(const struct kw_partition *partition, int64_t first, int64_t last)
{
	KW_FOR_SEGMENTS (segment, partition)
		if (segment->true_base != segment->base && segment->true_base <= last && segment->scan.end > first)
			return true;
	return false;
}

static void check_segment(struct kw_partition *partition, const struct kw_log_segment *segment)
{
	const struct kw_scan *scan = &segment->scan;
	struct kw_offsets tail = {scan->end, scan->limit - 1};
	const char *evidence = NULL;

	for (size_t i = 0; i < scan->ngaps && i < KW_GAPS_KEPT; i++)
		report_gap(partition, segment, scan->gaps[i], NULL);
	if (scan->limit == INT64_MAX || tail.first > tail.last || kw_scan_ends_damaged(scan) ||
	    is_held_elsewhere(partition, tail.first, tail.last))
		return;
	if (kw_partition_has_orphan(partition, tail.first, tail.last))
		evidence = "; a .log file is gone, but its index files remain";
	else if (segment->index_end > scan->end && !is_running(partition))
		evidence = "; the segment's indexes refer to batches after the end of the file";
	else if (!is_running(partition))
		evidence = kw_rule_out_compaction(partition, segment, tail);
	report_gap(partition, segment, tail, evidence);
}

/* A crash before the next checkpoint, or a leader-epoch-checkpoint that was once removed, looks the same. So a
 * finding needs a sign that the log start offsets were lost. */
static void report_forgotten_start(struct kw_partition *partition, int64_t first, int64_t end)
{
	const struct kw_broker *broker = partition->broker;
	const char *file = kw_checkpoint_files[KW_LOG_START], *offsets = KW_OFFSETS(first, end - 1), *sign = NULL;
	const struct kw_offset_checkpoint *checkpoints = broker->identity.checkpoints;

	if (checkpoints[KW_LOG_START].state == KW_ABSENT)
		sign = "the file is missing";
	else if (checkpoints[KW_LOG_START].is_empty && json_object_size(checkpoints[KW_RECOVERY_POINT].offsets))
		sign = "the file is empty";
	else if (broker->shutdown == KW_SHUTDOWN_CLEAN && kw_node_has_log_start_elsewhere(broker, partition->name))
		sign = "the partition is listed in another log directory's checkpoint instead";
	if (!sign) {
		snprintf(partition->report.note, sizeof partition->report.note,
			 "if the records at %s were deleted with DeleteRecords, Kafka will serve them again, "
			 "because %s does not record the deletion",
			 offsets, file);
		return;
	}
	kw_report_consequence(&partition->report, KW_EFFECT_DELETED_VISIBLE, first, end - 1,
			      "Kafka will serve the deleted records at %s again", offsets);
	kw_report_finding(&partition->report, KW_REMEDY_DELETE_AGAIN, file,
			  "%s; according to leader-epoch-checkpoint, the log start offset was %" PRId64, sign, end);
}

/* A follower of a compacted topic begins its first leader epoch here, and not at the base offset. */
static int64_t first_stored(const struct kw_partition *partition)
{
	KW_FOR_SEGMENTS (segment, partition) {
		const struct kw_scan *scan = &segment->scan;

		if (scan->batches)
			return scan->ngaps && scan->gaps->first == scan->base ? scan->gaps->last + 1 : scan->base;
	}
	return INT64_MAX;
}

/* The value that enables or disables tiered storage; NULL if unknown. Confluent Platform has a property of its own. */
static const char *tiering_of(const struct kw_partition *partition)
{
	const struct kw_broker *broker = partition->broker;
	const char *confluent = kw_broker_topic_config(broker, partition->topic, "confluent.tier.enable");

	if (!confluent)
		confluent = json_string_value(json_object_get(broker->image.broker_defaults, "confluent.tier.enable"));
	if (confluent && strcasecmp(confluent, "true") == 0)
		return confluent;
	return kw_broker_topic_config(broker, partition->topic, "remote.storage.enable");
}

/* Retention moves the first leader epoch up to the new log start offset; removing files does not. */
static void check_head(struct kw_partition *partition)
{
	const struct kw_broker *broker = partition->broker;
	const char *tiered = tiering_of(partition);
	int64_t checkpoint = kw_broker_checkpoint(broker, KW_LOG_START, partition->name);
	int64_t epoch_start = kw_epochs_start(&partition->epochs);
	int64_t first = epoch_start > checkpoint ? epoch_start : checkpoint;
	int64_t base = partition->segments->base;
	bool is_local = tiered ? strcasecmp(tiered, "true") != 0
			       : json_object_get(broker->image.topics, partition->topic) != NULL;

	if (partition->is_metadata || is_running(partition))
		return;
	if (epoch_start > first_stored(partition) && epoch_start > checkpoint && (broker->was_used || broker->peers.n))
		report_forgotten_start(partition, checkpoint > base ? checkpoint : base, epoch_start);
	if (first < 0 || first >= base)
		return;
	if (partition->shutdown == KW_SHUTDOWN_UNCLEAN && kw_is_being_deleted(partition, first, base))
		return;
	if (is_local || kw_partition_has_orphan(partition, 0, base - 1)) {
		kw_report_finding(&partition->report, KW_REMEDY_ACCEPT_LOSS, partition->segments->path,
				  "the segments before this one are missing; the log start offset was %" PRId64, first);
		kw_report_consequence(&partition->report, KW_EFFECT_LOST, first, base - 1,
				      "the log will start at offset %" PRId64 ", so consumers cannot read %s", base,
				      KW_OFFSETS(first, base - 1));
		KW_APPEND(partition->err, partition->missing, partition->nmissing, partition->missing_cap,
			  (struct kw_offsets){first, base - 1});
	} else if (!tiered) {
		snprintf(partition->report.note, sizeof partition->report.note,
			 "leader-epoch-checkpoint begins at offset %" PRId64 " and the first segment at %" PRId64
			 ", so segments are missing unless the topic uses tiered storage",
			 first, base);
	}
}

static void raise_end(struct kw_partition *partition, int64_t end, const char *source, const char **witness)
{
	if (end > partition->written_end) {
		partition->written_end = end;
		*witness = source;
	}
}

/* The offset after the last entry in the offset index of a lost last segment, or else its base offset. */
static int64_t orphan_end(const struct kw_partition *partition, int64_t base)
{
	char path[PATH_MAX];
	struct kw_log_segment segment = {.path = path};
	struct kw_index_entry entry = {.offset = base - 1};
	struct kw_slice index;
	size_t used;

	if (partition->nsegments && base < partition->segments[partition->nsegments - 1].base)
		return base;
	kw_path_in(partition->dir, KW_OFFSET_NAME(base, ".log"), path);
	index = kw_segment_read_index(&segment, KW_INDEX_OFFSET, partition->err);
	used = kw_index_count(KW_INDEX_OFFSET, index.p, index.n);
	if (used)
		kw_index_read(KW_INDEX_OFFSET, base, index.p + (used - 1) * kw_index_entry_size(KW_INDEX_OFFSET),
			      &entry);
	free((void *)index.p);
	return entry.offset >= base && entry.offset < INT64_MAX ? entry.offset + 1 : base;
}

static void check_tail(struct kw_partition *partition)
{
	const struct kw_log_segment *last =
		partition->nsegments ? &partition->segments[partition->nsegments - 1] : NULL;
	const struct kw_broker *broker = partition->broker;
	const char *witness = NULL;
	int64_t end;

	KW_FOR_SEGMENTS (segment, partition)
		raise_end(partition, segment->scan.end, NULL, &witness);
	end = partition->written_end;
	/* A future replica is still catching up. */
	if (is_running(partition) || partition->is_future)
		return;
	raise_end(partition, kw_broker_checkpoint(broker, KW_RECOVERY_POINT, partition->name),
		  "recovery-point-offset-checkpoint", &witness);
	raise_end(partition, kw_broker_checkpoint(broker, KW_HIGH_WATERMARK, partition->name),
		  "replication-offset-checkpoint", &witness);
	/* After a clean shutdown the checkpoints are exact, and a file that exceeds them is itself wrong. */
	if (partition->shutdown != KW_SHUTDOWN_CLEAN ||
	    kw_broker_checkpoint(broker, KW_RECOVERY_POINT, partition->name) < 0) {
		if (partition->nsnapshots)
			raise_end(partition, partition->snapshots[partition->nsnapshots - 1], "a producer snapshot",
				  &witness);
		if (partition->norphans)
			raise_end(partition, orphan_end(partition, partition->orphans[partition->norphans - 1]),
				  "an index", &witness);
		raise_end(partition, last ? last->index_end : 0, "the time index", &witness);
	}
	if (witness && !(last && kw_scan_ends_damaged(&last->scan)))
		kw_report_finding(&partition->report, KW_REMEDY_ACCEPT_LOSS, last ? last->path : partition->name,
				  "the end of the log is missing: the log end offset on disk is %" PRId64 ", but %s "
				  "shows that the log had reached offset %" PRId64,
				  end, witness, partition->written_end);
}

void kw_step_find_gaps(struct kw_partition *partition)
{
	kw_find_compacted(partition);
	if (partition->nsegments)
		check_head(partition);
	KW_FOR_SEGMENTS (segment, partition)
		check_segment(partition, segment);
	check_tail(partition);
}
