/* Source: Kafka's LogManager and MetaPropertiesEnsemble. A log directory that fails stops the broker, unless it has
 * others. */
#include <fcntl.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <unistd.h>

#include "lib/text/props.h"
#include "lib/wire/input/log_dir.h"
#include "lib/wire/logdir/steps.h"
#include "lib/wire/message.h"

static const char *const checkpoint_files[KW_CHECKPOINTS] = {
	[KW_RECOVERY_POINT] = "recovery-point-offset-checkpoint",
	[KW_HIGH_WATERMARK] = "replication-offset-checkpoint",
	[KW_LOG_START] = "log-start-offset-checkpoint",
	[KW_CLEANER_OFFSET] = "cleaner-offset-checkpoint",
};

static bool has_file(const char *dir, const char *name)
{
	return access(KW_PATH_IN(dir, name), F_OK) == 0;
}

/* Only asks for the lock, so a broker that is starting is not disturbed. */
static bool is_locked(const char *dir)
{
	int fd = open(KW_PATH_IN(dir, ".lock"), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
	bool locked = fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;

	if (fd >= 0)
		close(fd);
	return locked;
}

enum kw_shutdown kw_shutdown_of(const char *dir)
{
	if (is_locked(dir))
		return KW_SHUTDOWN_RUNNING;
	if (has_file(dir, ".kafka_cleanshutdown"))
		return KW_SHUTDOWN_CLEAN;
	return has_file(dir, "meta.properties") || has_file(dir, checkpoint_files[KW_RECOVERY_POINT])
		       ? KW_SHUTDOWN_UNCLEAN
		       : KW_SHUTDOWN_UNKNOWN;
}

static void read_checkpoint(struct kw_broker *broker, enum kw_checkpoint which)
{
	const char *file = checkpoint_files[which];
	enum kw_file_state state = kw_read_offset_checkpoint(KW_PATH_IN(broker->dir, file), broker->checkpoints[which]);

	if (state <= KW_WELL_FORMED)
		return;
	kw_report_finding(&broker->report, KW_REMEDY_REMOVE, file,
			  "the checkpoint file is malformed: expected version 0, the number of entries, and then one "
			  "\"TOPIC PARTITION OFFSET\" line per entry");
	if (state == KW_MALFORMED) {
		kw_report_no_start(&broker->report, "it cannot parse %s", file);
	} else if (which == KW_HIGH_WATERMARK) {
		broker->serves_nothing = true;
		kw_report_consequence(&broker->report, KW_EFFECT_OFFLINE, -1, -1,
				      "Kafka will start, but serve no partition");
	}
}

static const char *property(const struct kt_props *props, const char *name)
{
	const struct kt_prop *prop = kt_props_find(props, name);

	return prop ? prop->value : NULL;
}

static bool is_node_id(const char *text)
{
	return text && *text && strlen(text) <= strlen("2147483647") && !text[strspn(text, "0123456789")];
}

/* NULL if Kafka accepts them. */
static const char *fault_of_properties(const struct kt_props *props)
{
	const char *version = property(props, "version"), *directory = property(props, "directory.id");
	const char *node = property(props, "node.id");
	struct kw_uuid id;

	if (directory && kw_uuid_parse(directory, strlen(directory), &id))
		return "directory.id is not a valid UUID";
	if ((!version || strcmp(version, "0") == 0) && is_node_id(property(props, "broker.id")))
		return NULL;
	if (!version || strcmp(version, "1") != 0)
		return "the line \"version=1\" is missing";
	if (!is_node_id(node))
		return "node.id is missing or not a number";
	return property(props, "cluster.id") ? NULL : "cluster.id is missing";
}

static int is_data_partition(void *arg, const char *path)
{
	char topic[NAME_MAX + 1];
	int32_t index;

	*(bool *)arg |= kw_is_dir(path) && kw_log_partition_parse(path, topic, &index) &&
			strcmp(basename(path), KW_METADATA_PARTITION) != 0;
	return 0;
}

/* The directory ids that the node registered. NULL if they are unknown, or if this is only its metadata.log.dir. */
static json_t *registered_dirs(const struct kw_broker *broker, const char *node)
{
	json_t *brokers = broker->registered_dirs;
	bool has_partitions = false;

	kw_dir_each(broker->dir, is_data_partition, &has_partitions, broker->report.err);
	if (!has_partitions)
		return NULL;
	if (is_node_id(node))
		return json_object_get(brokers, node);
	return json_object_size(brokers) == 1 ? json_object_iter_value(json_object_iter(brokers)) : NULL;
}

/* The controller takes replicas in an unregistered directory for offline, and elects no leader when they are moved. */
static void check_directory_id(struct kw_broker *broker, const char *file, const char *id, json_t *registered)
{
	json_t *known;
	size_t i;

	if (!json_array_size(registered) || broker->shutdown == KW_SHUTDOWN_RUNNING)
		return;
	json_array_foreach (registered, i, known)
		if (id && strcmp(id, json_string_value(known)) == 0)
			return;
	broker->serves_nothing = true;
	kw_report_consequence(&broker->report, KW_EFFECT_OFFLINE, -1, -1,
			      "Kafka will start, but serve no partition of this directory until it is restarted again");
	kw_report_finding(&broker->report, KW_REMEDY_PROPERTIES, file, "%s",
			  id ? "directory.id is not one of the directory ids that this broker registered"
			     : "directory.id is missing, so Kafka will generate a new one");
}

static void check_properties(struct kw_broker *broker)
{
	static const char file[] = "meta.properties";
	const char *fault = NULL;
	struct kt_props props = {0};
	struct kt_err err = {0};
	json_t *registered;

	if (!has_file(broker->dir, file))
		fault = has_file(broker->dir, checkpoint_files[KW_RECOVERY_POINT]) && broker->metadata &&
					broker->metadata->nsegments
				? "the file is missing"
				: NULL;
	else if (kw_read_properties(KW_PATH_IN(broker->dir, file), &props, &err))
		fault = err.text;
	else
		fault = fault_of_properties(&props);
	registered = registered_dirs(broker, property(&props, "node.id"));
	if (json_array_size(registered) == 1)
		snprintf(broker->directory_id, sizeof broker->directory_id, "%s",
			 json_string_value(json_array_get(registered, 0)));
	if (fault) {
		kw_report_no_start(&broker->report, "it finds no usable %s", file);
		kw_report_finding(&broker->report, KW_REMEDY_PROPERTIES, file, "%s", fault);
	} else {
		check_directory_id(broker, file, property(&props, "directory.id"), registered);
	}
	if (property(&props, "node.id") && !broker->metadata)
		snprintf(broker->report.note, sizeof broker->report.note,
			 "%s is not in this log directory, so the cluster metadata and the topic ids were not checked; "
			 "if it is not in metadata.log.dir or another log directory either, the metadata log is lost",
			 KW_METADATA_PARTITION);
	if (property(&props, "broker.id") && !broker->metadata)
		snprintf(broker->report.note, sizeof broker->report.note,
			 "this broker uses ZooKeeper, so topic ids and topic configurations were not checked; "
			 "predictions follow Kafka 4.4's recovery");
	kt_props_fini(&props);
}

static int check_directory_name(void *arg, const char *path)
{
	struct kw_broker *broker = arg;
	char topic[NAME_MAX + 1];
	int32_t index;

	if (kw_is_dir(path) && !kw_log_partition_parse(path, topic, &index) &&
	    strcmp(basename(path), "remote-log-index-cache") != 0) {
		kw_report_no_start(&broker->report, "it mistakes the directory %s for a partition", basename(path));
		kw_report_finding(&broker->report, KW_REMEDY_REMOVE, path,
				  "the directory name is not of the form TOPIC-PARTITION");
	}
	return 0;
}

static int is_future_of(void *name, const char *path)
{
	size_t n = strlen(name);

	return strncmp(basename(path), name, n) == 0 && fnmatch(".*-future", basename(path) + n, 0) == 0;
}

static bool has_partition(const char *dir, const char *name)
{
	return has_file(dir, name) || kw_dir_each(dir, is_future_of, (void *)name, NULL) > 0;
}

/* Only a clean shutdown is sure to leave a checkpoint without deleted partitions. */
static void check_missing_partitions(struct kw_broker *broker)
{
	const char *name;
	json_t *end;

	json_object_foreach (broker->checkpoints[KW_RECOVERY_POINT], name, end) {
		char topic[NAME_MAX + 1];
		int32_t index;

		if (json_integer_value(end) <= 0 || has_partition(broker->dir, name) ||
		    !kw_log_partition_parse(name, topic, &index) ||
		    (broker->shutdown != KW_SHUTDOWN_CLEAN && !json_object_get(broker->topics, topic)))
			continue;
		kw_report_consequence(&broker->report, KW_EFFECT_LOST, -1, -1,
				      "Kafka will recreate %s as an empty partition", name);
		kw_report_finding(&broker->report, KW_REMEDY_ACCEPT_LOSS, name,
				  "the partition directory is missing, but %s lists it with offset %" PRId64,
				  checkpoint_files[KW_RECOVERY_POINT], (int64_t)json_integer_value(end));
	}
}

int kw_broker_open(struct kw_broker *broker, const char *dir, struct kt_err *err)
{
	*broker = (struct kw_broker){.now = broker->now,
				     .overrides = broker->overrides,
				     .shutdown = kw_shutdown_of(dir),
				     .topics = json_object(),
				     .broker_defaults = json_object(),
				     .registered_dirs = json_object(),
				     .sole_voter = -1,
				     .report.err = err};
	snprintf(broker->dir, sizeof broker->dir, "%s", dir);
	if (broker->shutdown != KW_SHUTDOWN_UNKNOWN && kw_dir_each(dir, kw_require_readable, err, err))
		return err->code;
	for (enum kw_checkpoint which = 0; which < KW_CHECKPOINTS; which++) {
		broker->checkpoints[which] = json_object();
		read_checkpoint(broker, which);
	}
	if (kw_is_dir(KW_PATH_IN(dir, KW_METADATA_PARTITION))) {
		broker->metadata = malloc(sizeof *broker->metadata);
		if (!broker->metadata)
			return kt_fail(err, KT_ENOMEM, "out of memory");
		if (kw_partition_open(broker->metadata, broker, KW_PATH_IN(dir, KW_METADATA_PARTITION), err) == 0)
			kw_replay_metadata(broker);
	}
	if (broker->shutdown == KW_SHUTDOWN_UNKNOWN)
		return err->code;
	check_properties(broker);
	kw_dir_each(dir, check_directory_name, broker, err);
	if (broker->shutdown != KW_SHUTDOWN_RUNNING)
		check_missing_partitions(broker);
	return err->code;
}

int kw_broker_open_above(struct kw_broker *broker, const char *partition_dir, struct kt_err *err)
{
	char dir[PATH_MAX];

	if (kw_log_partition_path(partition_dir, dir))
		strrchr(dir, '/')[strrchr(dir, '/') == dir] = '\0';
	else
		snprintf(dir, sizeof dir, "%s", KW_PATH_IN(partition_dir, ".."));
	return kw_broker_open(broker, dir, err);
}

void kw_broker_fini(struct kw_broker *broker)
{
	for (enum kw_checkpoint which = 0; which < KW_CHECKPOINTS; which++)
		json_decref(broker->checkpoints[which]);
	if (broker->metadata)
		kw_partition_fini(broker->metadata);
	free(broker->metadata);
	json_decref(broker->topics);
	json_decref(broker->broker_defaults);
	json_decref(broker->registered_dirs);
	kw_report_fini(&broker->report);
}

int64_t kw_broker_checkpoint(const struct kw_broker *broker, enum kw_checkpoint which, const char *partition)
{
	json_t *offset = json_object_get(broker->checkpoints[which], partition);

	return offset ? json_integer_value(offset) : -1;
}

const char *kw_broker_topic_config(const struct kw_broker *broker, const char *topic, const char *name)
{
	json_t *value = json_object_get(json_object_get(json_object_get(broker->topics, topic), "configs"), name);
	size_t n = strlen(name);
	char synonym[100];

	for (size_t i = broker->overrides ? broker->overrides->n : 0; i-- > 0;)
		if (strncmp(broker->overrides->v[i], name, n) == 0 && broker->overrides->v[i][n] == '=')
			return broker->overrides->v[i] + n + 1;
	snprintf(synonym, sizeof synonym, "log.%s", name);
	return json_string_value(value ? value : json_object_get(broker->broker_defaults, synonym));
}
