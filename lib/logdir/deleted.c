/* Finds files that hold missing offsets under a name that Kafka does not read. Other .log.deleted files are the normal
 * work of retention or compaction. */
#include <fnmatch.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "lib/wire/input/log_dir.h"
#include "lib/logdir/steps.h"

static bool overlaps(const struct kw_log_segment *segment, int64_t first, int64_t end)
{
	return (segment->base >= first && segment->base < end) ||
	       (segment->true_base < end && segment->scan.end > first);
}

static bool fills_gap(const struct kw_partition *partition, size_t kept, int64_t first, int64_t end)
{
	bool is_tail = first < partition->written_end;

	KW_FOR_SEGMENTS (segment, partition) {
		if (overlaps(segment, first, end))
			return false;
		is_tail &= segment->base < first;
	}
	return (is_tail || kw_partition_misses(partition, first, end - 1)) &&
	       (kept == 0 || !overlaps(&partition->deleted[kept - 1], first, end));
}

static bool is_wanted(struct kw_partition *partition, size_t kept, struct kw_log_segment *segment)
{
	if (!kw_report_has_remedy(&partition->report, KW_REMEDY_ACCEPT_LOSS) ||
	    partition->shutdown == KW_SHUTDOWN_RUNNING)
		return false;
	segment->scan = kw_scan_file(segment->path, segment->base, partition->err);
	return segment->scan.batches && fills_gap(partition, kept, segment->base, segment->scan.end);
}

/* The offset in a name such as OFFSET.log.gz, OFFSET.log.bak or rsync's .OFFSET.log.Xa9bQz; -1 for other names. */
static int64_t renamed_offset(const char *path, const char *pattern)
{
	const char *name = basename(path) + (*basename(path) == '.');
	int64_t offset = strtoll(name, NULL, 10);

	return fnmatch(KW_OFFSET_NAME(offset, pattern), name, 0) == 0 ? offset : -1;
}

static bool has_bytes(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISREG(st.st_mode) && st.st_size > 0;
}

static void report_renamed(struct kw_partition *partition, const char *path, int64_t first)
{
	kw_report_finding(&partition->report, KW_REMEDY_RESTORE_NAME, path,
			  "Kafka ignores this file, which may hold the missing offsets, starting at offset %" PRId64,
			  first);
}

static int find_renamed(void *arg, const char *path)
{
	struct kw_partition *partition = arg;
	int64_t base = renamed_offset(path, ".log*");

	if (base >= 0 && kw_log_name_parse(path).type != KW_FILE_SEGMENT &&
	    kw_partition_misses(partition, base, base) &&
	    !has_bytes(KW_PATH_IN(partition->dir, KW_OFFSET_NAME(base, ".log"))))
		report_renamed(partition, path, base);
	return 0;
}

void kw_step_find_deleted(struct kw_partition *partition)
{
	size_t kept = 0;

	if (partition->nmissing)
		kw_dir_each(partition->dir, find_renamed, partition, NULL);
	for (size_t i = 0; i < partition->ndeleted; i++) {
		struct kw_log_segment *segment = &partition->deleted[i];

		if (is_wanted(partition, kept, segment)) {
			kw_report_finding(&partition->report, KW_REMEDY_UNDELETE, segment->path,
					  "this segment holds the missing %s, but is marked for deletion; "
					  "Kafka will delete it at start-up",
					  KW_OFFSETS(segment->base, segment->scan.end - 1));
			partition->deleted[kept++] = *segment;
		} else {
			free(segment->path);
			kw_scan_fini(&segment->scan);
		}
	}
	partition->ndeleted = kept;
}

/* Retention renames each segment and then its indexes, and updates the checkpoints later. A crash can leave the last
 * one half renamed, but a single renamed .log file is more likely an operator's work. */
bool kw_is_being_deleted(struct kw_partition *partition, int64_t first, int64_t end)
{
	int64_t next = first;

	if (kw_partition_policy_has(partition, "compact") && !kw_partition_policy_has(partition, "delete"))
		return false;
	for (size_t i = 0; i < partition->ndeleted && partition->deleted[i].base <= next && next < end; i++) {
		const struct kw_log_segment *segment = &partition->deleted[i];
		int64_t limit = i + 1 < partition->ndeleted && segment[1].base < end ? segment[1].base : end;
		struct kw_scan scan = kw_scan_file(segment->path, segment->base, partition->err);
		bool is_compacted =
			limit <= partition->compacted_to &&
			!kw_rule_out_compaction(partition, segment, (struct kw_offsets){scan.end, limit - 1});
		int64_t covered = is_compacted ? limit : scan.end;

		if (covered > next &&
		    ((next > first && covered >= end) ||
		     kw_is_regular_file(KW_PATH_IN(partition->dir, KW_OFFSET_NAME(segment->base, ".index.deleted")))))
			next = covered;
		kw_scan_fini(&scan);
	}
	return next >= end;
}

/* ---- the metadata log, which is needed only from its latest snapshot on ---- */

static struct kw_offsets first_needed_gap(const struct kw_partition *log)
{
	int64_t snapshot = log->broker->snapshot;

	if (log->start > snapshot)
		return (struct kw_offsets){snapshot, log->start - 1};
	for (size_t i = 0; i < log->nmissing; i++)
		if (log->missing[i].last >= snapshot)
			return (struct kw_offsets){log->missing[i].first > snapshot ? log->missing[i].first : snapshot,
						   log->missing[i].last};
	return log->end < log->written_end && snapshot < log->written_end
		       ? (struct kw_offsets){log->end > snapshot ? log->end : snapshot, log->written_end - 1}
		       : (struct kw_offsets){0, -1};
}

/* A file without intact batches may be compressed. A .checkpoint.part file is a snapshot that was never completed. */
static int find_renamed_metadata(void *arg, const char *path)
{
	struct kw_partition *log = arg;
	struct kw_offsets gap = first_needed_gap(log);
	int64_t base = renamed_offset(path, ".log?*");
	int64_t snapshot = renamed_offset(path, "-*.checkpoint?*");
	bool may_help = snapshot > gap.first;

	if (!has_bytes(path) || fnmatch("*.checkpoint.part", path, 0) == 0)
		return 0;
	if (base < 0 && snapshot < 0) {
		may_help =
			fnmatch("*.log.*", basename(path), 0) == 0 || fnmatch("*.checkpoint.*", basename(path), 0) == 0;
	} else if (base >= 0 && base <= gap.last) {
		struct kw_scan scan = kw_scan_file(path, base, log->err);

		may_help = !scan.batches || scan.end > gap.first;
		kw_scan_fini(&scan);
	}
	if (may_help)
		report_renamed(log, path, gap.first);
	return log->err->code;
}

static bool overlaps_log(const struct kw_partition *log, int64_t first, int64_t end)
{
	KW_FOR_SEGMENTS (segment, log)
		if (overlaps(segment, first, end))
			return true;
	return false;
}

void kw_find_deleted_metadata(struct kw_partition *log)
{
	struct kw_offsets gap = first_needed_gap(log);
	bool is_needed = gap.first <= gap.last && log->shutdown != KW_SHUTDOWN_RUNNING;
	int64_t next = gap.first;
	size_t kept = 0;

	for (size_t i = 0; i < log->ndeleted; i++) {
		struct kw_log_segment *segment = &log->deleted[i];
		struct kw_scan scan = {0};

		if (is_needed && next <= gap.last && segment->base <= next)
			scan = kw_scan_file(segment->path, segment->base, log->err);
		if (scan.end > next && !scan.ndamage && !overlaps_log(log, segment->base, scan.end)) {
			next = scan.end;
			log->deleted[kept++] = *segment;
		} else {
			free(segment->path);
		}
		kw_scan_fini(&scan);
	}
	for (size_t i = 0; i < kept; i++)
		if (next > gap.last)
			kw_report_finding(&log->report, KW_REMEDY_UNDELETE, log->deleted[i].path,
					  "this segment holds records that are missing from the metadata log, but it "
					  "is marked for deletion");
		else
			free(log->deleted[i].path);
	log->ndeleted = next > gap.last ? kept : 0;
	if (is_needed && !log->ndeleted)
		kw_dir_each(log->dir, find_renamed_metadata, log, NULL);
}
