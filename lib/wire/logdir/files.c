/* Lists a partition directory, and checks the files that are not segments. Source: LogLoader and LogManager. */
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/wire/input/log_dir.h"
#include "lib/wire/logdir/steps.h"
#include "lib/wire/message.h"

#define METADATA_TOPIC_ID "AAAAAAAAAAAAAAAAAAAAAQ"

struct listing {
	struct kw_partition *partition;
	int64_t first_cleaned; /* a swap from this offset on was not complete */
};

static int find_cleaned(void *arg, const char *path)
{
	struct listing *listing = arg;
	struct kw_log_name name = kw_log_name_parse(path);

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
		struct kw_scan scan = {.base = segment->base, .limit = INT64_MAX};

		if (is_swap) {
			kw_scan_run(&scan, kw_segment_reader(partition, segment));
			kw_cursor_close(&partition->cursor);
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

/* A damaged id resembles the right one, and a swapped file has the id of another existing topic. */
static bool is_of_deleted_topic(const struct kw_broker *broker, const char *id, const char *expected)
{
	size_t same = 0, n = strlen(id);
	const char *name;
	json_t *topic;

	if (strcmp(id, METADATA_TOPIC_ID) == 0 || strcmp(id, KW_ZERO_UUID) == 0)
		return false;
	json_object_foreach (broker->image.topics, name, topic)
		if (kw_broker_topic_id(broker, name) && strcmp(kw_broker_topic_id(broker, name), id) == 0)
			return false;
	for (size_t i = 0; i < n && expected[i]; i++)
		same += id[i] == expected[i];
	return same < n / 2;
}

static void check_topic_id(struct kw_partition *partition)
{
	static const char file[] = "partition.metadata";
	const struct kw_broker *broker = partition->broker;
	const char *expected = kw_broker_topic_id(broker, partition->topic);
	bool is_doubtful = broker->image.state >= KW_IMAGE_DAMAGED;
	struct kw_report *report = &partition->report;
	/* With the id, a second copy would keep Kafka from starting. */
	enum kw_remedy remedy =
		kw_node_has_elsewhere(broker, partition->name) ? KW_REMEDY_DUPLICATE : KW_REMEDY_TOPIC_ID;
	char id[23];
	enum kw_file_state state = kw_read_topic_id(KW_PATH_IN(partition->dir, file), id);
	bool is_empty = partition->nsegments == 0 || (partition->nsegments == 1 && partition->segments->size == 0);

	/* Damaged metadata may have the id of an earlier topic of this name. A repair must not write that. */
	if (partition->is_metadata)
		expected = state == KW_ABSENT ? NULL : METADATA_TOPIC_ID;
	else if (is_doubtful && expected && *id && strcmp(id, expected) != 0)
		expected = NULL;
	if (expected && (partition->is_metadata || !is_doubtful))
		snprintf(partition->topic_id, sizeof partition->topic_id, "%s", expected);
	/* Kafka writes the file some time after it creates the directory. */
	if (state != KW_WELL_FORMED && is_empty && (state == KW_ABSENT || broker->shutdown == KW_SHUTDOWN_RUNNING))
		return;
	if (state > KW_WELL_FORMED) {
		kw_node_report_unparsable(broker, report, file, state);
		kw_report_finding(report, remedy, file,
				  "the file is malformed: expected the lines \"version: 0\" and \"topic_id: ID\"");
	} else if (expected && strcmp(id, expected) != 0) {
		bool is_foreign = !partition->is_metadata && is_of_deleted_topic(broker, id, expected);

		if (partition->is_metadata)
			kw_report_no_start(report, "the metadata log has a wrong topic id");
		else
			kw_report_consequence(report, KW_EFFECT_STRAY, -1, -1,
					      "Kafka will rename the directory as a stray partition and create an "
					      "empty partition in its place");
		kw_report_finding(report, is_foreign ? KW_REMEDY_DELETED_TOPIC : remedy, file,
				  "%s%s%s the topic's id in the cluster metadata is %s",
				  *id ? "the topic id in this file is " : "the file is missing", id,
				  *id ? ", but" : ";", expected);
	} else if (broker->serves_nothing && !partition->is_metadata) {
		kw_report_consequence(report, KW_EFFECT_OFFLINE, -1, -1, "Kafka will not serve the partition");
	} else if (broker->image.state == KW_IMAGE_COMPLETE && !is_empty &&
		   !json_object_get(broker->image.topics, partition->topic) && *partition->topic &&
		   !partition->is_metadata) {
		kw_report_consequence(report, KW_EFFECT_STRAY, -1, -1,
				      "Kafka will rename the directory as a stray partition");
		kw_report_finding(report, KW_REMEDY_UNKNOWN_TOPIC, partition->name,
				  "the cluster metadata has no topic of this name");
	} else if (!expected && broker->image.state == KW_IMAGE_LOST && !partition->is_metadata) {
		kw_report_consequence(report, KW_EFFECT_OFFLINE, -1, -1,
				      "Kafka will not serve the partition, because the topic's metadata is lost");
	}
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
	check_topic_id(partition);
}
