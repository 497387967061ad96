#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/text/file.h"
#include "lib/wire/input/log_dir.h"
#include "lib/logdir/steps.h"

enum { INDEX_MAX = 1 << 30 };

bool kw_files_agree(const char *path, size_t from, const char *other_path)
{
	FILE *file = fopen(path, "re"), *other = fopen(other_path, "re");
	bool agree = file && other && fseeko(file, (off_t)from, SEEK_SET) == 0;
	char a[BUFSIZ], b[BUFSIZ];

	for (size_t n = sizeof a; agree && n == sizeof a;) {
		n = fread(b, 1, fread(a, 1, sizeof a, file), other);
		agree = memcmp(a, b, n) == 0 && !ferror(file) && !ferror(other);
	}
	if (file)
		fclose(file);
	if (other)
		fclose(other);
	return agree;
}

bool kw_is_regular_file(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISREG(st.st_mode);
}

bool kw_is_discarded(const char *dir)
{
	return fnmatch("*.*-delete", basename(dir), 0) == 0 || fnmatch("*.*-stray", basename(dir), 0) == 0;
}

int kw_require_readable(void *err, const char *path)
{
	if (kw_log_name_parse(path).type && access(path, R_OK) && errno != ENOENT)
		return kt_fail(err, KT_EFILE, "cannot read %s: %s", path, strerror(errno));
	return 0;
}

const char *kw_path_in(const char *dir, const char *name, char out[PATH_MAX])
{
	if (snprintf(out, PATH_MAX, "%s/%s", dir, name) >= PATH_MAX)
		*out = '\0';
	return out;
}

const char *kw_offset_name(int64_t offset, const char *suffix, char out[NAME_MAX])
{
	snprintf(out, NAME_MAX, "%020" PRId64 "%s", offset, suffix);
	return out;
}

/* After an interrupted swap, some of the files may already have their final names. */
const char *kw_segment_file(const struct kw_log_segment *segment, const char *suffix, char out[PATH_MAX])
{
	const char *state = kw_log_name_parse(segment->path).state;
	int stem = (int)(state - segment->path) - (int)strlen(".log");

	snprintf(out, PATH_MAX, "%.*s%s%s", stem, segment->path, suffix, ".swap");
	if (access(out, F_OK))
		snprintf(out, PATH_MAX, "%.*s%s", stem, segment->path, suffix);
	return out;
}

struct kw_slice kw_segment_read_index(const struct kw_log_segment *segment, enum kw_index index, struct kt_err *err)
{
	char path[PATH_MAX], *content = NULL;
	size_t n = 0;

	if (kw_is_regular_file(kw_segment_file(segment, kw_index_suffix(index), path)))
		kt_file_read(path, INDEX_MAX, &content, &n, err);
	return (struct kw_slice){(const uint8_t *)content, content ? n : 0};
}

int64_t kw_segment_limit(const struct kw_partition *partition, const struct kw_log_segment *segment)
{
	while (++segment < partition->segments + partition->nsegments)
		if (!segment->removed)
			return segment->base;
	return INT64_MAX;
}

int64_t kw_partition_config(const struct kw_partition *partition, const char *name, int64_t fallback)
{
	const char *value = kw_broker_topic_config(partition->broker, partition->topic, name);

	return value ? strtoll(value, NULL, 10) : fallback;
}

bool kw_partition_policy_has(const struct kw_partition *partition, const char *policy)
{
	const char *value = kw_broker_topic_config(partition->broker, partition->topic, "cleanup.policy");

	if (partition->is_metadata)
		return false;
	if (!value && (strcmp(partition->topic, "__consumer_offsets") == 0 ||
		       strcmp(partition->topic, "__transaction_state") == 0))
		value = "compact";
	return value && strstr(value, policy);
}

static void read_name(struct kw_partition *partition)
{
	char path[PATH_MAX];
	int32_t index;

	if (!kw_log_partition_path(partition->dir, path))
		snprintf(path, sizeof path, "%s", partition->dir);
	snprintf(partition->name, sizeof partition->name, "%.255s", basename(path));
	if (kw_log_partition_parse(partition->name, partition->topic, &index) &&
	    snprintf(partition->name, sizeof partition->name, "%s-%d", partition->topic, index) > NAME_MAX)
		*partition->topic = '\0';
	partition->is_future = fnmatch("*.*-future", basename(path), 0) == 0;
	partition->is_discarded = kw_is_discarded(path);
	partition->is_deleted = fnmatch("*.*-delete", basename(path), 0) == 0;
	partition->is_metadata = strcmp(partition->name, KW_METADATA_PARTITION) == 0;
}

/* The consumer of an internal topic is the broker's own coordinator. */
static void explain_internal(struct kw_partition *partition)
{
	struct kw_consequence *worst = partition->report.consequences;
	const char *text = NULL;
	size_t n;

	if (strcmp(partition->topic, "__consumer_offsets") == 0)
		text = "consumer groups stored in this partition can lose committed offsets or fail to load";
	else if (strcmp(partition->topic, "__transaction_state") == 0)
		text = "transactions stored in this partition can hang or return to an earlier state";
	if (!text || !partition->report.nconsequences || worst->effect < KW_EFFECT_STRAY ||
	    worst->effect > KW_EFFECT_LOST)
		return;
	n = strlen(worst->text);
	snprintf(worst->text + n, sizeof worst->text - n, "; %s", text);
}

int kw_partition_open(struct kw_partition *partition, const struct kw_broker *broker, const char *dir,
		      struct kt_err *err)
{
	static const struct {
		void (*run)(struct kw_partition *);
		bool needs_start;
		bool loads_log; /* so it applies to the metadata log and to discarded directories too */
	} steps[] = {
		{kw_step_list_files, false, true},
		{kw_step_scan_segments, false, true},
		{kw_step_check_owner, false, false},
		{kw_step_find_gaps, false, true},
		{kw_step_find_deleted, false, false},
		{kw_step_find_lost_markers, false, false},
		{kw_step_recover, false, true},
		{kw_step_load_producers, true, false},
		{kw_step_apply_retention, true, false},
		{kw_step_consume, true, false},
		{kw_step_check_transactions, true, false},
	};
	size_t n = strlen(dir);

	*partition =
		(struct kw_partition){.broker = broker, .shutdown = broker->shutdown, .err = err, .report.err = err};
	while (n > 1 && dir[n - 1] == '/')
		n--;
	snprintf(partition->dir, sizeof partition->dir, "%.*s", (int)n, dir);
	read_name(partition);
	for (size_t i = 0; i < sizeof steps / sizeof *steps && !err->code; i++) {
		bool is_served = !kw_report_has(&partition->report, KW_EFFECT_NO_START) &&
				 !kw_report_has(&partition->report, KW_EFFECT_OFFLINE) &&
				 !kw_report_has(&partition->report, KW_EFFECT_STRAY);

		if ((is_served || !steps[i].needs_start) &&
		    (steps[i].loads_log || !(partition->is_metadata || partition->is_discarded)))
			steps[i].run(partition);
	}
	explain_internal(partition);
	return err->code;
}

static void free_segments(struct kw_log_segment *segments, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		free(segments[i].path);
		kw_scan_fini(&segments[i].scan);
	}
	free(segments);
}

void kw_partition_fini(struct kw_partition *partition)
{
	free_segments(partition->segments, partition->nsegments);
	free_segments(partition->deleted, partition->ndeleted);
	free(partition->epochs.v);
	free(partition->wrong_epochs);
	free(partition->lost);
	free(partition->snapshots);
	free(partition->orphans);
	free(partition->missing);
	free(partition->unreadable);
	kw_transactions_fini(&partition->written);
	kw_transactions_fini(&partition->served);
	kw_cursor_close(&partition->cursor);
	kw_report_fini(&partition->report);
}
