/* Checks partition.metadata, by which Kafka decides whether a directory belongs to the topic of its name. */
#include <stdlib.h>
#include <sys/stat.h>

#include "lib/wire/input/log_dir.h"
#include "lib/wire/logdir/steps.h"
#include "lib/wire/message.h"

#define METADATA_TOPIC_ID "AAAAAAAAAAAAAAAAAAAAAQ"

static const char file[] = "partition.metadata";

/* NULL if no existing topic has the id. */
static const char *topic_with_id(const struct kw_broker *broker, const char *id)
{
	const char *name;
	json_t *topic;

	json_object_foreach (broker->image.topics, name, topic)
		if (kw_broker_topic_id(broker, name) && strcmp(kw_broker_topic_id(broker, name), id) == 0)
			return name;
	return NULL;
}

/* A damaged id resembles the right one, and a swapped file has the id of another existing topic. */
static bool is_of_deleted_topic(const struct kw_broker *broker, const char *id, const char *expected)
{
	size_t same = 0, n = strlen(id);

	if (strcmp(id, METADATA_TOPIC_ID) == 0 || strcmp(id, KW_ZERO_UUID) == 0 || topic_with_id(broker, id))
		return false;
	for (size_t i = 0; i < n && expected[i]; i++)
		same += id[i] == expected[i];
	return same < n / 2;
}

/* Kafka looks for strays by topic id and partition index, so it keeps a log that fits another topic's replica. */
static bool fits_other_replica(const struct kw_partition *partition, const char *id)
{
	const char *owner = topic_with_id(partition->broker, id), *dash = strrchr(partition->name, '-');
	json_t *replica;

	return owner && dash &&
	       json_unpack(partition->broker->image.topics, "{s:{s:{s:o}}}", owner, "replicas", dash + 1, &replica) ==
		       0;
}

/* A running broker may have deleted and recreated the topic since its metadata log was read. */
static bool is_newer_than_image(const struct kw_partition *partition)
{
	struct stat st;

	return partition->shutdown == KW_SHUTDOWN_RUNNING && stat(KW_PATH_IN(partition->dir, file), &st) == 0 &&
	       st.st_mtime >= partition->broker->now / 1000;
}

void kw_check_topic_id(struct kw_partition *partition)
{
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
	else if (expected && *id && strcmp(id, expected) != 0 && (is_doubtful || is_newer_than_image(partition)))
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
		else if (fits_other_replica(partition, id))
			kw_report_consequence(report, KW_EFFECT_OFFLINE, -1, -1,
					      "Kafka will not serve the partition (InconsistentTopicIdException), and "
					      "other partitions on this broker can stay offline too");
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
	kw_read_topic_id(KW_PATH_IN(partition->dir, file), id);
	owner = topic_with_id(partition->broker, id);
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
				  "the directory may have been swapped with %s, whose files begin at this "
				  "partition's log start offset, %" PRId64,
				  basename(dir), search->start);
	free(epochs.v);
	return 0;
}

/* The partitions of a topic share its id. Lowering the checkpoint would remove the only sign of their swap. */
void kw_check_swapped_start(struct kw_partition *partition, int64_t start)
{
	kw_dir_each(partition->broker->dir, check_sibling, &(struct sibling_search){partition, start}, NULL);
}
