/* Lists a partition directory, and checks the files that are not segments. Source: LogLoader and LogManager. */
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/wire/input/log_dir.h"
#include "lib/logdir/steps.h"

struct listing {
	struct kw_partition *partition;
	int64_t first_cleaned; /* a swap from this offset on was not complete */
};

static int find_cleaned(void *arg, const char *path)
{
	struct listing *listing = arg;
	struct kw_log_name name = kw_log_name_parse(path);

	listing->partition->is_being_cleaned |= strcmp(name.state, ".cleaned") == 0 || strcmp(name.state, ".swap") == 0;
	if (strcmp(name.state, ".cleaned") == 0 && name.base_offset >= 0 && name.base_offset < listing->first_cleaned)
		listing->first_cleaned = name.base_offset;
	return 0;
}

static void add_segment(struct kw_partition *partition, const char *path, int64_t base, size_t size, bool is_deleted)
{
	struct kw_log_segment segment = {
		.path = strdup(path), .base = base, .true_base = base, .file_size = size, .size = size, .kept = size};

	if (segment.path && is_deleted &&
	    KT_RESERVE(partition->deleted, partition->deleted_cap, partition->ndeleted + 1)) {
		partition->deleted[partition->ndeleted++] = segment;
	} else if (segment.path && !is_deleted &&
		   KT_RESERVE(partition->segments, partition->segments_cap, partition->nsegments + 1)) {
		partition->segments[partition->nsegments++] = segment;
	} else {
		free(segment.path);
		kt_fail(partition->err, KT_ENOMEM, "out of memory");
	}
}

static bool has_segment(const struct kw_partition *partition, int64_t base)
{
	return access(KW_PATH_IN(partition->dir, KW_OFFSET_NAME(base, ".log")), F_OK) == 0;
}

/* Kafka parses the offset, and then opens or creates the file whose name has it in 20 digits. */
static void report_misnamed(struct kw_partition *partition, const char *path, off_t size)
{
	static const char fault[] = "the file name is not an offset of 20 digits followed by .log";
	const char *proper = KW_PATH_IN(partition->dir, KW_OFFSET_NAME(strtoll(basename(path), NULL, 10), ".log"));
	struct kw_report *report = &partition->report;
	struct stat st;
	bool exists = stat(proper, &st) == 0 && S_ISREG(st.st_mode);

	if (exists && !kw_files_agree(path, 0, proper)) {
		kw_report_finding(report, KW_REMEDY_COMPARE, path,
				  "%s; Kafka reads %s instead, which has different content", fault, basename(proper));
	} else if (exists && st.st_size >= size) {
		kw_report_finding(report, KW_REMEDY_REMOVE, path, "%s", fault);
	} else {
		kw_report_consequence(report, KW_EFFECT_LOST, -1, -1,
				      "Kafka will not read %s, and will use an empty or shorter segment in its place",
				      basename(path));
		kw_report_finding(report, KW_REMEDY_RENAME, path, "%s", fault);
	}
}

static int add_file(void *arg, const char *path)
{
	struct listing *listing = arg;
	struct kw_partition *partition = listing->partition;
	struct kw_log_name name = kw_log_name_parse(path);
	bool is_swap =
		strcmp(name.state, ".swap") == 0 && name.base_offset >= 0 && name.base_offset < listing->first_cleaned;
	bool is_deleted = strcmp(name.state, ".deleted") == 0 && name.type == KW_FILE_SEGMENT && name.base_offset >= 0;
	size_t digits = strspn(basename(path), "0123456789");
	struct stat st;

	if (name.type < KW_FILE_SEGMENT || name.type > KW_FILE_PRODUCER_SNAPSHOT ||
	    name.type == KW_FILE_METADATA_SNAPSHOT || (*name.state && !is_swap && !is_deleted) || stat(path, &st) ||
	    !S_ISREG(st.st_mode))
		return 0;
	if (!is_deleted && (digits == 0 || basename(path)[digits] != '.')) {
		kw_report_no_start(&partition->report, "it cannot parse the file name %s", basename(path));
		kw_report_finding(&partition->report, KW_REMEDY_REMOVE, path,
				  "the file has an extension that Kafka uses for segment files, but the rest of its "
				  "name is not an offset");
	} else if (name.base_offset < 0 && name.type == KW_FILE_SEGMENT) {
		report_misnamed(partition, path, st.st_size);
	} else if (name.base_offset < 0) {
		return 0;
	} else if (name.type == KW_FILE_SEGMENT) {
		add_segment(partition, path, name.base_offset, (size_t)st.st_size, is_deleted);
	} else if (name.type == KW_FILE_PRODUCER_SNAPSHOT) {
		KW_APPEND(partition->err, partition->snapshots, partition->nsnapshots, partition->snapshots_cap,
			  name.base_offset);
	} else if (!is_swap && !has_segment(partition, name.base_offset)) {
		KW_APPEND(partition->err, partition->orphans, partition->norphans, partition->orphans_cap,
			  name.base_offset);
	}
	return partition->err->code;
}

/* Kafka completes an interrupted compaction: a .swap segment replaces those whose offsets it has. */
static void complete_swaps(struct kw_partition *partition)
{
	int64_t replaced_to = -1;
	size_t n = 0;

	KW_FOR_SEGMENTS (segment, partition) {
		bool is_swap = *kw_log_name_parse(segment->path).state;
		bool has_swap =
			segment + 1 < partition->segments + partition->nsegments && segment[1].base == segment->base;

		if (is_swap) {
			struct kw_scan scan = kw_scan_file(segment->path, segment->base, partition->err);

			partition->compacted_to = replaced_to = scan.end;
			kw_scan_fini(&scan);
		}
		if (!is_swap && (has_swap || segment->base < replaced_to))
			free(segment->path);
		else
			partition->segments[n++] = *segment;
	}
	partition->nsegments = n;
}

static void check_epochs(struct kw_partition *partition)
{
	static const char file[] = "leader-epoch-checkpoint";
	enum kw_file_state state = kw_read_epoch_checkpoint(KW_PATH_IN(partition->dir, file), &partition->epochs);

	if (state <= KW_WELL_FORMED)
		return;
	kw_node_report_unparsable(partition->broker, &partition->report, file, state);
	kw_report_finding(&partition->report, KW_REMEDY_REMOVE, file,
			  "the file is malformed: expected version 0, the number of entries, and then one \"EPOCH "
			  "START_OFFSET\" line per entry");
}

void kw_step_list_files(struct kw_partition *partition)
{
	struct listing listing = {partition, INT64_MAX};

	if (kw_dir_each(partition->dir, kw_require_readable, partition->err, partition->err))
		return;
	/* Epochs first: on a running broker they must not be newer than the segments. */
	check_epochs(partition);
	if (kw_dir_each(partition->dir, find_cleaned, &listing, partition->err) ||
	    kw_dir_each(partition->dir, add_file, &listing, partition->err))
		return;
	complete_swaps(partition);
	kw_check_topic_id(partition);
}
