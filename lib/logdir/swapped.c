/* Finds partition directories that hold the files of another partition. */
#include <stdlib.h>

#include "lib/wire/input/log_dir.h"
#include "lib/logdir/steps.h"

/* With a new id, Kafka would serve the records of a swapped directory under the wrong topic. After a crash the
 * checkpoint lags, so a longer log proves nothing. */
void kw_step_check_owner(struct kw_partition *partition)
{
	bool is_clean = partition->shutdown == KW_SHUTDOWN_CLEAN, is_cut = false;
	enum kw_checkpoint which = is_clean ? KW_RECOVERY_POINT : KW_HIGH_WATERMARK;
	int64_t expected = kw_broker_checkpoint(partition->broker, which, partition->name), end = 0;
	const char *owner;
	char id[23];

	if (!kw_report_has_remedy(&partition->report, KW_REMEDY_TOPIC_ID) || partition->is_future ||
	    partition->shutdown == KW_SHUTDOWN_RUNNING)
		return;
	KW_FOR_SEGMENTS (segment, partition) {
		end = segment->scan.end > end ? segment->scan.end : end;
		is_cut = segment->scan.ndamage ? kw_scan_ends_damaged(&segment->scan)
					       : segment->index_end > segment->scan.end;
	}
	if (end == 0)
		return;
	kw_read_topic_id(KW_PATH_IN(partition->dir, "partition.metadata"), id);
	owner = kw_broker_topic_with_id(partition->broker, id);
	if (owner)
		kw_report_finding(&partition->report, KW_REMEDY_OTHER_PARTITION, partition->name,
				  "the directory may belong to topic %s, because it has that topic's id", owner);
	else if (expected >= 0 && (is_clean ? end != expected : end < expected && !is_cut))
		kw_report_finding(&partition->report, KW_REMEDY_OTHER_PARTITION, partition->name,
				  "the directory may hold another partition's records: the topic id is missing or "
				  "wrong, and the log ends at offset %" PRId64 ", but %s lists offset %" PRId64,
				  end, kw_checkpoint_files[which], expected);
}

struct sibling_search {
	struct kw_partition *partition;
	int64_t start;
};

static int find_lowest_base(void *arg, const char *path)
{
	struct kw_log_name name = kw_log_name_parse(path);
	int64_t *lowest = arg;

	if (name.type == KW_FILE_SEGMENT && !*name.state && name.base_offset >= 0 && name.base_offset < *lowest)
		*lowest = name.base_offset;
	return 0;
}

/* Kafka checkpoints a log start offset only if the first segment begins below it. */
static int check_sibling(void *arg, const char *dir)
{
	const struct sibling_search *search = arg;
	struct kw_partition *partition = search->partition;
	struct kw_epochs epochs = {0};
	char topic[NAME_MAX + 1];
	int64_t lowest = INT64_MAX;
	int32_t index;

	if (!kw_log_partition_parse(dir, topic, &index) || strcmp(topic, partition->topic) != 0 ||
	    strchr(basename(dir) + strlen(topic), '.') || /* deleted, future or stray */
	    kw_broker_checkpoint(partition->broker, KW_LOG_START, basename(dir)) == search->start)
		return 0;
	kw_dir_each(dir, find_lowest_base, &lowest, NULL);
	kw_read_epoch_checkpoint(KW_PATH_IN(dir, "leader-epoch-checkpoint"), &epochs);
	if (lowest < search->start && kw_epochs_start(&epochs) == search->start)
		kw_report_finding(&partition->report, KW_REMEDY_OTHER_PARTITION, partition->name,
				  "the directory may have been swapped with %s, because the log in that directory "
				  "begins at this partition's log start offset, %" PRId64,
				  basename(dir), search->start);
	free(epochs.v);
	return 0;
}

/* The partitions of a topic share its id. Lowering the checkpoint would remove the only sign of their swap. */
void kw_check_swapped_start(struct kw_partition *partition, int64_t start)
{
	kw_dir_each(partition->broker->dir, check_sibling, &(struct sibling_search){partition, start}, NULL);
}
