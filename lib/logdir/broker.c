/* Source: Kafka's LogManager. A log directory that fails stops the broker, unless it has others. */
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/wire/input/log_dir.h"
#include "lib/logdir/steps.h"

static bool has_file(const char *dir, const char *name)
{
	return access(KW_PATH_IN(dir, name), F_OK) == 0;
}

/* Only asks for the lock, so a broker that is starting is not disturbed. */
enum kw_lock_state kw_lock_state_of(const char *dir)
{
	int fd = open(KW_PATH_IN(dir, ".lock"), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
	bool is_known;

	if (fd < 0)
		return errno == ENOENT ? KW_LOCK_FREE : KW_LOCK_UNKNOWN;
	is_known = fcntl(fd, F_GETLK, &lock) == 0;
	close(fd);
	if (!is_known)
		return KW_LOCK_UNKNOWN;
	return lock.l_type == F_UNLCK ? KW_LOCK_FREE : KW_LOCK_HELD;
}

enum kw_shutdown kw_shutdown_of(const char *dir)
{
	if (kw_lock_state_of(dir) == KW_LOCK_HELD)
		return KW_SHUTDOWN_RUNNING;
	if (has_file(dir, KW_CLEAN_SHUTDOWN))
		return KW_SHUTDOWN_CLEAN;
	return has_file(dir, KW_META_PROPERTIES) || has_file(dir, kw_checkpoint_files[KW_RECOVERY_POINT])
		       ? KW_SHUTDOWN_UNCLEAN
		       : KW_SHUTDOWN_UNKNOWN;
}

static void check_checkpoint(struct kw_broker *broker, enum kw_checkpoint which)
{
	const char *file = kw_checkpoint_files[which];
	enum kw_file_state state = broker->identity.checkpoints[which].state;

	if (state <= KW_WELL_FORMED)
		return;
	kw_report_finding(&broker->report, KW_REMEDY_REMOVE, file,
			  "the checkpoint file is malformed: expected version 0, the number of entries, and then one "
			  "\"TOPIC PARTITION OFFSET\" line per entry");
	if (state == KW_MALFORMED)
		kw_node_report_unparsable(broker, &broker->report, file, state);
	else if (which == KW_HIGH_WATERMARK)
		kw_report_consequence(&broker->report, KW_EFFECT_OFFLINE, -1, -1,
				      "Kafka will start, but serve no partition");
	broker->serves_nothing |= kw_report_has(&broker->report, KW_EFFECT_OFFLINE);
}

static int is_absent_from(void *dir, const char *segment)
{
	const char *other = KW_PATH_IN(dir, basename(segment));
	struct stat own, theirs;

	return stat(segment, &own) || stat(other, &theirs) || own.st_size > theirs.st_size ||
	       !kw_files_agree(segment, 0, other);
}

/* Whether a partition such as orders-0 has all the data of a directory such as orders-0.bak. */
static bool has_original(const struct kw_broker *broker, const char *copy)
{
	const char *name;
	json_t *topic;

	json_object_foreach (broker->identity.partitions, name, topic)
		if (strncmp(basename(copy), name, strlen(name)) == 0 &&
		    kw_dir_each_segment(copy, is_absent_from, (void *)KW_PATH_IN(broker->dir, name), NULL) == 0)
			return true;
	return false;
}

/* Kafka also sets aside the replica of a topic that was deleted while the broker was down, and its metadata may have
 * forgotten that topic since. That leaves other topics in place, whereas a start with the wrong metadata leaves at most
 * the internal topics that Kafka has created since. */
static bool has_lost_all_topics(const struct kw_broker *broker, const char *stray_topic)
{
	const char *name;
	json_t *topic;

	if (!kw_image_is_reliable(&broker->image) || json_object_get(broker->image.topics, stray_topic))
		return false;
	json_object_foreach (broker->identity.partitions, name, topic)
		if (strncmp(name, "__", 2) != 0 && !kw_is_discarded(name))
			return false;
	return true;
}

static void report_stray(struct kw_broker *broker, const char *path)
{
	char topic[NAME_MAX + 1];
	int32_t index;

	if (kw_log_partition_parse(path, topic, &index) && has_lost_all_topics(broker, topic)) {
		if (!kw_report_has_remedy(&broker->report, KW_REMEDY_OLD_METADATA))
			kw_report_consequence(&broker->report, KW_EFFECT_STRAY, -1, -1,
					      "Kafka has renamed all partitions as stray, and does not serve them");
		kw_report_finding(&broker->report, KW_REMEDY_OLD_METADATA, path,
				  "the cluster metadata has no topic %s, as after a start on a ZooKeeper broker's "
				  "directory without a migration, or with a newly formatted metadata log",
				  topic);
	} else if (!broker->has_strays) {
		broker->has_strays = true;
		kw_report_note(&broker->report,
			       "Kafka does not serve the records in -stray directories, such as %.200s",
			       basename(path));
	}
}

/* Kafka loads a -stray or -delete directory like a partition before it looks at the suffix. Only a failure to load it
 * matters, and its data is not needed. */
static void check_discarded(struct kw_broker *broker, const char *path)
{
	struct kt_err err = {0};
	struct kw_partition partition;
	const struct kw_report *report = &partition.report;

	kw_partition_open(&partition, broker, path, &err);
	kw_access_check(broker, path, &partition.report);
	if (report->nfindings && report->nconsequences && report->consequences->effect <= KW_EFFECT_OFFLINE) {
		kw_report_consequence(&broker->report, report->consequences->effect, -1, -1, "%s in %s",
				      report->consequences->text, basename(path));
		kw_report_finding(&broker->report, KW_REMEDY_REMOVE, path,
				  "Kafka loads this directory although it does not use the data; %s: %s",
				  report->findings->file, report->findings->text);
	} else if (partition.written_end > 0 && fnmatch("*-stray", path, 0) == 0) {
		report_stray(broker, path);
	}
	kw_partition_fini(&partition);
}

static int check_directory(void *arg, const char *path)
{
	struct kw_broker *broker = arg;
	char topic[NAME_MAX + 1];
	int32_t index;

	if (kw_is_dir(path) && !kw_log_partition_parse(path, topic, &index) &&
	    strcmp(basename(path), "remote-log-index-cache") != 0) {
		bool may_be_needed = kw_dir_each_segment(path, NULL, NULL, NULL) == 0 && !has_original(broker, path);

		kw_report_no_start(&broker->report, "it mistakes the directory %s for a partition", basename(path));
		kw_report_finding(&broker->report, may_be_needed ? KW_REMEDY_RENAME_DIR : KW_REMEDY_REMOVE, path,
				  "the directory name is not of the form TOPIC-PARTITION");
	} else if (kw_is_discarded(path) && kw_is_dir(path) &&
		   (broker->shutdown != KW_SHUTDOWN_RUNNING || fnmatch("*-stray", path, 0) == 0)) {
		check_discarded(broker, path);
	}
	return 0;
}

int kw_broker_open(struct kw_broker *broker, const char *dir, struct kt_err *err)
{
	*broker = (struct kw_broker){.now = broker->now,
				     .overrides = broker->overrides,
				     .log_dirs = broker->log_dirs,
				     .release = broker->release,
				     .checks_access = broker->checks_access,
				     .was_used = has_file(dir, kw_checkpoint_files[KW_RECOVERY_POINT]),
				     .shutdown = kw_shutdown_of(dir),
				     .image = {.topics = json_object(),
					       .broker_defaults = json_object(),
					       .registrations = json_object(),
					       .features = json_object()},
				     .sole_voter = -1,
				     .report.err = err};
	snprintf(broker->dir, sizeof broker->dir, "%s", dir);
	kw_access_find_user(broker);
	if (broker->shutdown != KW_SHUTDOWN_UNKNOWN && kw_dir_each(dir, kw_require_readable, err, err)) {
		kw_access_check(broker, dir, &broker->report);
		return err->code;
	}
	kw_identity_read(&broker->identity, broker->dir, broker->shutdown == KW_SHUTDOWN_UNKNOWN ? NULL : err);
	kw_identity_read_checkpoints(&broker->identity);
	if (broker->identity.has_metadata) {
		broker->image.state = KW_IMAGE_INTACT;
		broker->metadata = malloc(sizeof *broker->metadata);
		if (!broker->metadata)
			return kt_fail(err, KT_ENOMEM, "out of memory");
		if (kw_partition_open(broker->metadata, broker, KW_PATH_IN(dir, KW_METADATA_PARTITION), err) == 0)
			kw_replay_metadata(broker);
	}
	kw_node_find_peers(broker);
	kw_access_check(broker, dir, &broker->report);
	for (enum kw_checkpoint which = 0; which < KW_CHECKPOINTS; which++)
		check_checkpoint(broker, which);
	if (broker->shutdown == KW_SHUTDOWN_UNKNOWN && !broker->peers.n)
		return err->code;
	kw_node_check(broker);
	kw_check_missing_partitions(broker);
	/* Kafka does not list a directory that is only its metadata.log.dir. */
	if (!kw_node_is_only_for_metadata(broker))
		kw_dir_each(dir, check_directory, broker, err);
	kw_check_release(broker);
	return err->code;
}

const char *kw_broker_dir_of(const char *partition_dir, char dir[PATH_MAX])
{
	if (kw_log_partition_path(partition_dir, dir))
		strrchr(dir, '/')[strrchr(dir, '/') == dir] = '\0';
	else
		kw_path_in(partition_dir, "..", dir);
	return dir;
}

void kw_broker_fini(struct kw_broker *broker)
{
	if (broker->metadata)
		kw_partition_fini(broker->metadata);
	free(broker->metadata);
	json_decref(broker->image.topics);
	json_decref(broker->image.broker_defaults);
	json_decref(broker->image.features);
	json_decref(broker->image.registrations);
	kw_identity_fini(&broker->identity);
	kw_peers_fini(&broker->peers);
	kw_report_fini(&broker->report);
}

int64_t kw_broker_checkpoint(const struct kw_broker *broker, enum kw_checkpoint which, const char *partition)
{
	json_t *offset = json_object_get(broker->identity.checkpoints[which].offsets, partition);

	return offset ? json_integer_value(offset) : -1;
}

const char *kw_broker_topic_id(const struct kw_broker *broker, const char *topic)
{
	return json_string_value(json_object_get(json_object_get(broker->image.topics, topic), "id"));
}

const char *kw_broker_topic_with_id(const struct kw_broker *broker, const char *id)
{
	const char *name;
	json_t *topic;

	json_object_foreach (broker->image.topics, name, topic)
		if (kw_broker_topic_id(broker, name) && strcmp(kw_broker_topic_id(broker, name), id) == 0)
			return name;
	return NULL;
}

json_t *kw_broker_replica(const struct kw_broker *broker, const char *topic, const char *partition)
{
	json_t *replicas = json_object_get(json_object_get(broker->image.topics, topic), "replicas");
	const char *dash = strrchr(partition, '-');

	return dash ? json_object_get(replicas, dash + 1) : NULL;
}

const char *kw_broker_topic_config(const struct kw_broker *broker, const char *topic, const char *name)
{
	json_t *value = json_object_get(json_object_get(json_object_get(broker->image.topics, topic), "configs"), name);
	size_t n = strlen(name);
	char synonym[100];

	for (size_t i = broker->overrides ? broker->overrides->n : 0; i-- > 0;)
		if (strncmp(broker->overrides->v[i], name, n) == 0 && broker->overrides->v[i][n] == '=')
			return broker->overrides->v[i] + n + 1;
	snprintf(synonym, sizeof synonym, "log.%s", name);
	return json_string_value(value ? value : json_object_get(broker->image.broker_defaults, synonym));
}
