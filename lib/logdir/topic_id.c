/* Checks partition.metadata, by which Kafka decides whether a directory belongs to the topic of its name. */
#include <sys/stat.h>

#include "lib/wire/input/log_dir.h"
#include "lib/logdir/steps.h"
#include "lib/wire/message.h"

#define METADATA_TOPIC_ID "AAAAAAAAAAAAAAAAAAAAAQ"

static const char file[] = "partition.metadata";

/* A damaged id resembles the right one, and a swapped file has the id of another existing topic. */
static bool is_of_deleted_topic(const struct kw_broker *broker, const char *id, const char *expected)
{
	size_t same = 0, n = strlen(id);

	if (strcmp(id, METADATA_TOPIC_ID) == 0 || strcmp(id, KW_ZERO_UUID) == 0 || kw_broker_topic_with_id(broker, id))
		return false;
	for (size_t i = 0; i < n && expected[i]; i++)
		same += id[i] == expected[i];
	return same < n / 2;
}

/* Kafka looks for strays by topic id and partition index, so it keeps a log that fits another topic's replica. */
static bool fits_other_replica(const struct kw_partition *partition, const char *id)
{
	const char *owner = kw_broker_topic_with_id(partition->broker, id);

	return owner && kw_broker_replica(partition->broker, owner, partition->name);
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
	if (state <= KW_WELL_FORMED && partition->is_discarded)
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
