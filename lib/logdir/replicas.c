/* Finds partitions that a log directory should have and does not. Kafka recreates them empty, without an error. */
#include <stdlib.h>
#include <unistd.h>

#include "lib/wire/input/log_dir.h"
#include "lib/logdir/steps.h"

/* A broker creates the directory of a new replica some time after it has fetched the assignment. */
enum { CREATION_MS_MAX = 30000 };

static bool is_missing(const struct kw_broker *broker, const char *name)
{
	return access(KW_PATH_IN(broker->dir, name), F_OK) != 0 && !kw_node_has_elsewhere(broker, name) &&
	       !json_object_get(broker->identity.futures, name);
}

struct stray_search {
	struct kw_broker *broker;
	const char *partition;
};

/* A directory of an earlier topic with the same name is of no use. */
static bool may_have_records(const struct kw_broker *broker, const char *path)
{
	char topic[NAME_MAX + 1], id[23];
	const char *wanted;
	int32_t index;

	if (!kw_log_partition_parse(path, topic, &index) || kw_dir_each_segment(path, NULL, NULL, NULL))
		return false;
	wanted = kw_broker_topic_id(broker, topic);
	kw_read_topic_id(KW_PATH_IN(path, "partition.metadata"), id);
	return !wanted || !*id || strcmp(id, wanted) == 0;
}

static int report_stray(void *arg, const char *path)
{
	const struct stray_search *search = arg;
	size_t n = strlen(search->partition);

	if (strncmp(basename(path), search->partition, n) == 0 && strrchr(path, '.') == basename(path) + n &&
	    kw_is_discarded(path) && may_have_records(search->broker, path))
		kw_report_finding(&search->broker->report, KW_REMEDY_RENAME_DIR, path,
				  "this directory may hold the records of the missing partition %s", search->partition);
	return 0;
}

static void report_recreated(struct kw_broker *broker, const char *name)
{
	kw_dir_each(broker->dir, report_stray, &(struct stray_search){broker, name}, NULL);
	kw_report_consequence(&broker->report, KW_EFFECT_LOST, -1, -1,
			      "Kafka will recreate %s as an empty partition, unless it is in another log directory",
			      name);
}

/* Only a clean shutdown is sure to leave a checkpoint without deleted partitions. */
static void check_checkpoints(struct kw_broker *broker)
{
	const char *name;
	json_t *point;

	json_object_foreach (broker->identity.checkpoints[KW_RECOVERY_POINT].offsets, name, point) {
		char topic[NAME_MAX + 1];
		int32_t index;
		/* After a crash, the recovery point of a partition with one segment is still 0. */
		enum kw_checkpoint which = json_integer_value(point) > 0 ? KW_RECOVERY_POINT : KW_HIGH_WATERMARK;
		int64_t end = kw_broker_checkpoint(broker, which, name);

		if (end <= 0 || !is_missing(broker, name) || !kw_log_partition_parse(name, topic, &index) ||
		    (broker->shutdown != KW_SHUTDOWN_CLEAN && !kw_broker_topic_id(broker, topic)))
			continue;
		report_recreated(broker, name);
		kw_report_finding(&broker->report, KW_REMEDY_ACCEPT_LOSS, name,
				  "the partition directory is missing, but %s lists it with offset %" PRId64,
				  kw_checkpoint_files[which], end);
	}
}

static bool was_created(const struct kw_broker *broker, const char *name, int64_t in_sync_at)
{
	return broker->shutdown == KW_SHUTDOWN_CLEAN || kw_broker_checkpoint(broker, KW_HIGH_WATERMARK, name) > 0 ||
	       in_sync_at <= broker->image.time - CREATION_MS_MAX;
}

static void check_replica(struct kw_broker *broker, const char *name, json_t *replica)
{
	bool was_empty =
		broker->shutdown == KW_SHUTDOWN_CLEAN && kw_broker_checkpoint(broker, KW_RECOVERY_POINT, name) == 0;
	json_int_t in_sync_at;
	const char *dir;

	if (was_empty || json_unpack(replica, "{s:s, s:I}", "dir", &dir, "inSyncAt", &in_sync_at) ||
	    strcmp(dir, broker->identity.directory_id) != 0 || !was_created(broker, name, in_sync_at) ||
	    !is_missing(broker, name) || kw_report_mentions(&broker->report, name))
		return;
	report_recreated(broker, name);
	kw_report_finding(
		&broker->report, KW_REMEDY_ACCEPT_LOSS, name,
		"the partition directory is missing, but the cluster metadata assigns it to this log directory");
}

static void check_assignments(struct kw_broker *broker)
{
	const char *topic_name, *index;
	json_t *topic, *replica;
	char name[NAME_MAX + 1];

	json_object_foreach (broker->image.topics, topic_name, topic) {
		json_object_foreach (json_object_get(topic, "replicas"), index, replica) {
			snprintf(name, sizeof name, "%s-%s", topic_name, index);
			check_replica(broker, name, replica);
		}
	}
}

void kw_check_missing_partitions(struct kw_broker *broker)
{
	if (broker->shutdown == KW_SHUTDOWN_RUNNING)
		return;
	check_checkpoints(broker);
	/* A copy of the metadata log alone lacks nothing. */
	if (broker->image.state < KW_IMAGE_DAMAGED && (broker->was_used || kw_identity_has_data(&broker->identity)))
		check_assignments(broker);
}
