/* Finds files that hold missing offsets under a name that Kafka does not read. Other .log.deleted files are the normal
 * work of retention or compaction. */
#include <stdlib.h>
#include <sys/stat.h>

#include "lib/wire/input/log_dir.h"
#include "lib/wire/logdir/steps.h"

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
	segment->scan = (struct kw_scan){.base = segment->base, .limit = INT64_MAX};
	kw_scan_run(&segment->scan, kw_segment_reader(partition, segment));
	kw_cursor_close(&partition->cursor);
	return segment->scan.batches && fills_gap(partition, kept, segment->base, segment->scan.end);
}

/* Such as NAME.log.gz, NAME.log.bak and rsync's .NAME.log.Xa9bQz. */
static int find_renamed(void *arg, const char *path)
{
	struct kw_partition *partition = arg;
	const char *name = basename(path) + (*basename(path) == '.');
	int64_t base = strtoll(name, NULL, 10);
	const char *prefix = KW_OFFSET_NAME(base, ".log");
	struct stat st;

	if (strncmp(name, prefix, strlen(prefix)) == 0 && kw_log_name_parse(path).type != KW_FILE_SEGMENT &&
	    kw_partition_misses(partition, base, base) &&
	    (stat(KW_PATH_IN(partition->dir, prefix), &st) || st.st_size == 0))
		kw_report_finding(&partition->report, KW_REMEDY_RESTORE_NAME, path,
				  "Kafka ignores this file, which may hold the missing offsets from %" PRId64 " on",
				  base);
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
