/* Kafka's first retention check. It takes a segment's age from the last entry of the time index, without looking at
 * the batches, and deletes from the oldest segment up to the first one that has not expired. */
#include "lib/logdir/steps.h"

static const int64_t DEFAULT_RETENTION_MS = 7LL * 24 * 3600 * 1000;

void kw_step_apply_retention(struct kw_partition *partition)
{
	int64_t retention = kw_partition_config(partition, "retention.ms", DEFAULT_RETENTION_MS),
		first = partition->start;
	bool deletes = retention >= 0 &&
		       (kw_partition_policy_has(partition, "delete") || !kw_partition_policy_has(partition, "compact"));
	bool is_oldest = true, follows_expired = true;
	char path[PATH_MAX];

	KW_FOR_SEGMENTS (segment, partition) {
		int64_t limit = kw_segment_limit(partition, segment), end = limit < INT64_MAX ? limit : partition->end;
		bool is_wrong =
			!segment->recovered && segment->index_time >= 0 &&
			segment->index_time < segment->scan.max_timestamp &&
			(!segment->scan.overlap_at || segment->index_time == 0) &&
			(limit < INT64_MAX || (segment->index_time == 0 && partition->shutdown != KW_SHUTDOWN_RUNNING));
		bool expires = is_wrong && deletes && partition->broker->now - segment->index_time > retention;

		if (segment->removed || end <= partition->start)
			continue;
		if (is_wrong)
			kw_report_finding(&partition->report, KW_REMEDY_REBUILD_INDEXES,
					  kw_segment_file(segment, ".timeindex", path),
					  "the last time index entry has timestamp "
					  "%" PRId64 ", but the segment's "
					  "largest timestamp is %" PRId64,
					  segment->index_time, segment->scan.max_timestamp);
		is_oldest &= expires;
		follows_expired &= expires || (segment->index_time >= 0 &&
					       partition->broker->now - segment->index_time > retention);
		if (is_oldest) {
			segment->removed = true;
			partition->start = end;
		} else if (expires && follows_expired) {
			kw_report_consequence(&partition->report, KW_EFFECT_DELETE, segment->base, end - 1,
					      "Kafka will delete %s at its first retention check",
					      KW_OFFSETS(segment->base, end - 1));
		} else if (expires) {
			kw_report_consequence(&partition->report, KW_EFFECT_EARLY_DELETE, segment->base, end - 1,
					      "Kafka will delete %s early, as soon as the preceding segments expire",
					      KW_OFFSETS(segment->base, end - 1));
		} else if (is_wrong) {
			kw_report_consequence(&partition->report, KW_EFFECT_SEEK, segment->base, end - 1,
					      "lookups by timestamp can miss %s", KW_OFFSETS(segment->base, end - 1));
		}
	}
	if (partition->start > first)
		kw_report_consequence(&partition->report, KW_EFFECT_DELETE, first, partition->start - 1,
				      "Kafka will delete %s at its first retention check",
				      KW_OFFSETS(first, partition->start - 1));
}
