/* Replays the cluster metadata as a controller does: the latest snapshot, then the log after it. Only brokers, topics,
 * configurations and this node's replicas are followed. A record that refers to a broker or topic that is not there
 * stops Kafka. */
#include <fnmatch.h>
#include <stdlib.h>

#include "kw_messages.h"
#include "lib/wire/compress.h"
#include "lib/wire/control.h"
#include "lib/wire/input/log_dir.h"
#include "lib/wire/logdir/steps.h"
#include "lib/wire/varint.h"

enum { FRAME_VERSION = 1, TOPIC_RESOURCE = 2, BROKER_RESOURCE = 4, OFFSET_DIGITS = 20, EPOCH_DIGITS = 10 };
enum { UNFENCE = -1 };

struct replay {
	struct kw_broker *broker;
	struct kw_partition *log;
	char snapshot[PATH_MAX];
	bool is_misnamed; /* the snapshot holds the state of another offset */
	int64_t fallback; /* the end offset of the last rightly named snapshot before it, or 0 */
	bool is_log_intact, repeats_topic;
	json_t *names;	/* of the topics, by id */
	bool is_unsure; /* a record could not be decoded, perhaps because it is from a later release */
	int64_t failed_at;
	const char *failure;
	int control_type; /* of the last batch; -1 for data */
};

static const struct kw_msg *const followed[] = {
	&kw_msg_RegisterBrokerRecord, &kw_msg_BrokerRegistrationChangeRecord,
	&kw_msg_TopicRecord,	      &kw_msg_RemoveTopicRecord,
	&kw_msg_PartitionRecord,      &kw_msg_PartitionChangeRecord,
	&kw_msg_ConfigRecord,	      &kw_msg_FeatureLevelRecord,
};

static json_t *member(json_t *object, const char *key, size_t n)
{
	if (!json_object_getn(object, key, n))
		json_object_setn_new(object, key, n, json_object());
	return json_object_getn(object, key, n);
}

static void apply_config(struct kw_broker *broker, const struct kw_ConfigRecord *record)
{
	json_t *configs = NULL;

	if (record->resourceType == TOPIC_RESOURCE)
		configs = member(member(broker->image.topics, record->resourceName.s, (size_t)record->resourceName.n),
				 "configs", strlen("configs"));
	else if (record->resourceType == BROKER_RESOURCE && record->resourceName.n == 0)
		configs = broker->image.broker_defaults;
	if (configs && record->value.n < 0)
		json_object_deln(configs, record->name.s, (size_t)record->name.n);
	else if (configs)
		json_object_setn_new(configs, record->name.s, (size_t)record->name.n,
				     json_stringn(record->value.s, (size_t)record->value.n));
}

static const char *name_of(const struct replay *replay, struct kw_uuid id)
{
	char text[23];

	kw_uuid_text(id, text);
	return json_string_value(json_object_get(replay->names, text));
}

static json_t *directory_ids(const struct kw_RegisterBrokerRecord *registration)
{
	json_t *ids = json_array();
	char text[23];

	for (int32_t i = 0; i < registration->logDirs.n; i++) {
		kw_uuid_text(registration->logDirs.v[i], text);
		json_array_append_new(ids, json_string(text));
	}
	return ids;
}

struct nodes {
	const int32_t *v;
	int32_t n;
};

/* What PartitionRecord and PartitionChangeRecord share. A list of negative length is unchanged. */
struct assignment {
	struct kw_uuid topic;
	int32_t index;
	struct nodes replicas, isr, elr;
	const struct kw_uuid *dirs;
	int32_t ndirs;
};

#define NODES(list)                \
	{                          \
		(list).v, (list).n \
	}
#define ASSIGNMENT_OF(record)                                                                                        \
	((struct assignment){(record)->topicId, (record)->partitionId, NODES((record)->replicas),                    \
			     NODES((record)->isr), NODES((record)->eligibleLeaderReplicas), (record)->directories.v, \
			     (record)->directories.n})

static int32_t position_of(int64_t node, struct nodes nodes)
{
	for (int32_t i = 0; i < nodes.n; i++)
		if (nodes.v[i] == node)
			return i;
	return -1;
}

/* Returns the topic's name; NULL if there is no such topic. */
static const char *apply_assignment(struct replay *replay, struct assignment it)
{
	struct kw_image *image = &replay->broker->image;
	const char *name = name_of(replay, it.topic);
	int64_t node = replay->broker->identity.node_id, position = position_of(node, it.replicas);
	json_t *replicas = name ? member(json_object_get(image->topics, name), "replicas", strlen("replicas")) : NULL;
	json_t *replica;
	char index[12], dir[23];

	snprintf(index, sizeof index, "%d", it.index);
	if (position >= 0)
		json_object_set_new(member(replicas, index, strlen(index)), "position", json_integer(position));
	else if (it.replicas.n >= 0)
		json_object_del(replicas, index);
	replica = json_object_get(replicas, index);
	if (!replica)
		return name;
	position = json_integer_value(json_object_get(replica, "position"));
	if (position < it.ndirs) {
		kw_uuid_text(it.dirs[position], dir);
		json_object_set_new(replica, "dir", json_string(dir));
	}
	if ((position_of(node, it.isr) >= 0 || position_of(node, it.elr) >= 0) && !json_object_get(replica, "inSyncAt"))
		json_object_set_new(replica, "inSyncAt", json_integer(image->time));
	return name;
}

static void note_unfenced(struct kw_broker *broker, int32_t id, int64_t epoch)
{
	if (id == broker->identity.node_id)
		broker->image.served_epoch = epoch;
}

/* Returns what the record refers to in vain, or NULL. */
static const char *apply(struct replay *replay, const struct kw_msg *msg, const void *record)
{
	const struct kw_RegisterBrokerRecord *registration = record;
	const struct kw_BrokerRegistrationChangeRecord *change = record;
	const struct kw_TopicRecord *topic = record;
	const struct kw_FeatureLevelRecord *feature = record;
	json_t *registrations = replay->broker->image.registrations;
	const char *name = "";
	json_int_t epoch;
	char key[23];

	if (msg == &kw_msg_ConfigRecord) {
		apply_config(replay->broker, record);
	} else if (msg == &kw_msg_FeatureLevelRecord) {
		if (kw_str_is(feature->name, "metadata.version"))
			replay->broker->image.version = feature->featureLevel;
	} else if (msg == &kw_msg_RegisterBrokerRecord) {
		snprintf(key, sizeof key, "%d", registration->brokerId);
		json_object_set_new(registrations, key,
				    json_pack("{s:I, s:o}", "epoch", (json_int_t)registration->brokerEpoch, "dirs",
					      directory_ids(registration)));
		if (!registration->fenced)
			note_unfenced(replay->broker, registration->brokerId, registration->brokerEpoch);
	} else if (msg == &kw_msg_BrokerRegistrationChangeRecord) {
		snprintf(key, sizeof key, "%d", change->brokerId);
		if (json_unpack(registrations, "{s:{s:I}}", key, "epoch", &epoch) || epoch != change->brokerEpoch)
			return "a broker registration";
		if (change->fenced == UNFENCE)
			note_unfenced(replay->broker, change->brokerId, change->brokerEpoch);
	} else if (msg == &kw_msg_TopicRecord) {
		kw_uuid_text(topic->topicId, key);
		replay->repeats_topic |= json_object_get(replay->names, key) != NULL;
		json_object_set_new(replay->names, key, json_stringn(topic->name.s, (size_t)topic->name.n));
		json_object_set_new(member(replay->broker->image.topics, topic->name.s, (size_t)topic->name.n), "id",
				    json_string(key));
	} else if (msg == &kw_msg_PartitionRecord) {
		name = apply_assignment(replay, ASSIGNMENT_OF((const struct kw_PartitionRecord *)record));
	} else if (msg == &kw_msg_PartitionChangeRecord) {
		name = apply_assignment(replay, ASSIGNMENT_OF((const struct kw_PartitionChangeRecord *)record));
	} else if ((name = name_of(replay, ((const struct kw_RemoveTopicRecord *)record)->topicId))) {
		json_object_clear(json_object_get(replay->broker->image.topics, name));
	}
	return name ? NULL : "a topic";
}

/* Three varints precede the message: frame version, type and version. */
static int replay_record(void *arg, int32_t index, const struct kw_item *item)
{
	struct replay *replay = arg;
	struct kw_arena arena = {.limit = KW_INFLATE_MAX};
	size_t at = 0, n = item->value.n > 0 ? (size_t)item->value.n : 0, used;
	uint32_t header[3] = {0};
	void *record;

	(void)index;
	for (size_t i = 0; i < 3 && at < n; i++) {
		int size = kw_get_uvarint(item->value.p + at, item->value.p + n, &header[i]);

		at = size > 0 ? at + (size_t)size : n;
	}
	for (size_t i = 0; i < sizeof followed / sizeof(const struct kw_msg *) && header[0] == FRAME_VERSION; i++) {
		if ((int64_t)followed[i]->key != header[1] || replay->failure)
			continue;
		if (header[2] > INT16_MAX ||
		    kw_decode(followed[i], (int)header[2], item->value.p + at, n - at, &arena, &record, &used, NULL))
			replay->is_unsure = true;
		else if ((replay->failure = apply(replay, followed[i], record)))
			replay->failed_at = item->offset;
		replay->failure = replay->is_unsure ? NULL : replay->failure;
	}
	kw_arena_fini(&arena);
	return 0;
}

/* A dynamic quorum keeps its voters in the log instead of quorum-state. */
static int replay_control(void *arg, int32_t index, const struct kw_item *item)
{
	struct replay *replay = arg;
	struct kw_arena arena = {.limit = KW_INFLATE_MAX};
	int version;
	void *value;

	(void)index;
	if (kw_control_read_key(item->key, NULL, &replay->control_type, NULL) == 0 &&
	    replay->control_type == KW_CONTROL_KRAFT_VOTERS &&
	    kw_control_read_value(replay->control_type, item->value, &arena, &version, &value, NULL) == 0) {
		const struct kw_VotersRecord *record = value;

		replay->broker->sole_voter = record->voters.n == 1 ? record->voters.v->voterId : -1;
		*replay->broker->sole_voter_dir = '\0';
		if (record->voters.n == 1)
			kw_uuid_text(record->voters.v->voterDirectoryId, replay->broker->sole_voter_dir);
	}
	kw_arena_fini(&arena);
	return 0;
}

static void replay_batch(void *arg, struct kw_reader *reader, const struct kw_stored *batch)
{
	struct replay *replay = arg;

	replay->control_type = -1;
	replay->broker->image.time = batch->max_timestamp > 0 ? batch->max_timestamp : 0;
	kw_reader_walk(reader, batch, batch->attributes & KW_A_CONTROL ? replay_control : replay_record, arg);
}

/* ---- the snapshot ---- */

static int read_header_time(void *arg, int32_t index, const struct kw_item *item)
{
	struct kw_arena arena = {.limit = KW_INFLATE_MAX};
	int type, version;
	void *header;

	(void)index;
	if (kw_control_read_key(item->key, NULL, &type, NULL) == 0 && type == KW_CONTROL_SNAPSHOT_HEADER &&
	    kw_control_read_value(type, item->value, &arena, &version, &header, NULL) == 0)
		*(int64_t *)arg = ((struct kw_SnapshotHeaderRecord *)header)->lastContainedLogTimestamp;
	kw_arena_fini(&arena);
	return 1;
}

/* The header of a snapshot has the timestamp of its last log batch. A snapshot from the leader may lie beyond the
 * log's end, but cannot be older than that end. */
static bool contradicts_log(struct kw_partition *log, int64_t end, int64_t header_time)
{
	int64_t last = (end < log->end ? end : log->end) - 1;
	struct kw_location at = kw_partition_locate(log, last);

	if (!at.segment || at.batch.first > last || header_time <= 0 || at.batch.max_timestamp <= 0)
		return false;
	if (end > log->end)
		return header_time < at.batch.max_timestamp;
	return header_time != at.batch.max_timestamp;
}

/* Kafka takes a snapshot's offset and epoch from its name alone. Its header batch has the true epoch. */
static bool is_misnamed(const struct replay *replay, const char *path, int64_t end, int64_t epoch)
{
	struct kw_partition *log = replay->log;
	int64_t header_time = -1;
	struct kw_stored header = {0};
	struct kw_reader reader;

	if (kw_reader_open(&reader, path, log->err) == 0 && kw_reader_frame(&reader, 0, &header) == KW_FRAMED &&
	    kw_reader_crc_matches(&reader, &header))
		kw_reader_walk(&reader, &header, read_header_time, &header_time);
	kw_reader_close(&reader);
	if (end == 0 || header_time < 0)
		return false;
	return header.leader_epoch != epoch || (replay->is_log_intact && contradicts_log(log, end, header_time));
}

static void report_misnamed(const struct replay *replay, enum kw_remedy remedy)
{
	kw_report_finding(&replay->log->report, remedy, replay->snapshot,
			  "the offset or epoch in the file name does not match the metadata snapshot's contents");
}

static int find_snapshot(void *arg, const char *path)
{
	struct replay *replay = arg;
	const char *name = basename(path);

	if (strspn(name, "0123456789") == OFFSET_DIGITS && name[OFFSET_DIGITS] == '-' &&
	    strspn(name + OFFSET_DIGITS + 1, "0123456789") == EPOCH_DIGITS &&
	    strcmp(name + OFFSET_DIGITS + 1 + EPOCH_DIGITS, ".checkpoint") == 0) {
		if (replay->is_misnamed)
			report_misnamed(replay, KW_REMEDY_REMOVE);
		else
			replay->fallback = replay->broker->snapshot;
		replay->broker->snapshot = strtoll(name, NULL, 10);
		replay->is_misnamed = is_misnamed(replay, path, replay->broker->snapshot,
						  strtoll(name + OFFSET_DIGITS + 1, NULL, 10));
		snprintf(replay->snapshot, sizeof replay->snapshot, "%s", path);
	}
	return 0;
}

static enum kw_remedy snapshot_remedy(const struct replay *replay)
{
	return replay->fallback >= replay->log->start ? KW_REMEDY_REMOVE : KW_REMEDY_RESTORE;
}

/* Kafka ignores the offsets in a snapshot, so it applies repeated batches again. */
static bool creates_topic_twice(struct replay *replay, struct kw_reader *reader, const struct kw_scan *scan)
{
	struct kw_stored batch;

	for (size_t i = 0; i < scan->ndamage; i++)
		for (size_t at = scan->damage[i].at;
		     at < scan->damage[i].end && kw_reader_frame(reader, at, &batch) == KW_FRAMED &&
		     kw_reader_crc_matches(reader, &batch);
		     at += batch.size)
			replay_batch(replay, reader, &batch);
	return replay->repeats_topic;
}

static void replay_snapshot(struct replay *replay)
{
	struct kw_report *report = &replay->log->report;
	struct kw_scan scan = {.limit = INT64_MAX, .visit = replay_batch, .arg = replay};
	struct kw_reader reader;
	char text[300] = "the metadata snapshot ends without its footer record";
	bool is_cut = true;

	if (kw_reader_open(&reader, replay->snapshot, replay->log->err) == 0)
		kw_scan_run(&scan, &reader);
	if (scan.ndamage) {
		kw_damage_text(scan.damage, INT64_MAX, text, sizeof text);
		is_cut = scan.damage->kind == KW_DAMAGE_TORN && scan.damage->end - scan.damage->at > KW_E_MAGIC;
	}
	if (scan.ndamage || replay->control_type != KW_CONTROL_SNAPSHOT_FOOTER) {
		kw_report_finding(report, snapshot_remedy(replay), replay->snapshot, "%s", text);
		if (is_cut && scan.batches)
			kw_report_consequence(report, KW_EFFECT_LOST, -1, -1,
					      "Kafka will load only a part of the cluster metadata");
		else if (!scan.ndamage ||
			 (scan.damage->kind != KW_DAMAGE_ORDER && scan.damage->kind != KW_DAMAGE_OFFSET))
			kw_report_no_start(report, "it cannot read the latest metadata snapshot");
		else if (creates_topic_twice(replay, &reader, &scan))
			kw_report_no_start(report, "the latest metadata snapshot creates a topic twice");
	} else if (replay->is_misnamed) {
		report_misnamed(replay, snapshot_remedy(replay));
		kw_report_consequence(report, KW_EFFECT_LOST, -1, -1,
				      "Kafka will load a misnamed snapshot, and can lose cluster metadata changes");
	}
	kw_scan_fini(&scan);
	kw_reader_close(&reader);
}

/* ---- the log ---- */

static void replay_log(struct replay *replay)
{
	struct kw_partition *log = replay->log;
	int64_t next = replay->broker->snapshot;
	struct kw_stored batch;

	KW_FOR_SEGMENTS (segment, log) {
		struct kw_reader *reader;

		if (segment->removed || kw_segment_limit(log, segment) <= next)
			continue;
		reader = kw_segment_reader(log, segment);
		for (size_t at = 0; !replay->failure && kw_reader_frame(reader, at, &batch) == KW_FRAMED;
		     at += batch.size) {
			if (batch.first > next && !log->cut_segment) {
				log->cut_segment = segment;
				log->cut_at = at;
			}
			if (batch.last >= next)
				replay_batch(replay, reader, &batch);
			next = batch.last >= next ? batch.last + 1 : next;
		}
	}
}

/* The controller keys its state by offset, and resigns when an offset is lower than the one before. */
static void check_order(struct kw_partition *log)
{
	struct kw_stored batch;

	KW_FOR_SEGMENTS (segment, log)
		for (const struct kw_damage *damage = segment->scan.damage;
		     damage && damage < segment->scan.damage + segment->scan.ndamage; damage++)
			if (!segment->removed && damage->kind == KW_DAMAGE_OFFSET && damage->end < segment->kept &&
			    damage->first >= log->broker->snapshot &&
			    kw_reader_frame(kw_segment_reader(log, segment), damage->at, &batch) == KW_FRAMED &&
			    batch.first > damage->first)
				kw_report_no_start(&log->report,
						   "the metadata log goes back from offset %" PRId64 " to %" PRId64,
						   batch.last, damage->next);
}

static int find_leftover(void *name, const char *path)
{
	if (fnmatch("*.log.*", basename(path), 0) && fnmatch("*.checkpoint.*", basename(path), 0))
		return 0;
	snprintf(name, NAME_MAX + 1, "%s", basename(path));
	return 1;
}

/* Cutting the log back to a snapshot is the last resort, and useless if that only has the bootstrap records. */
static void report_missing_head(struct kw_partition *log)
{
	static const char text[] = "no metadata snapshot covers the offsets before this segment";
	char leftover[NAME_MAX + 1];

	kw_report_no_start(&log->report, "the metadata before offset %" PRId64 " is missing", log->start);
	if (kw_report_has_remedy(&log->report, KW_REMEDY_UNDELETE))
		return;
	if (kw_dir_each(log->dir, find_leftover, leftover, NULL) > 0)
		kw_report_finding(&log->report, KW_REMEDY_RESTORE, log->segments->path,
				  "%s; check whether a renamed file such as %s holds them", text, leftover);
	else
		kw_report_finding(&log->report, log->broker->snapshot > 0 ? KW_REMEDY_CUT_METADATA : KW_REMEDY_RESTORE,
				  log->segments->path, "%s", text);
}

static void report_failure(const struct replay *replay)
{
	struct kw_partition *log = replay->log;

	kw_report_no_start(&log->report, "the metadata record at offset %" PRId64 " refers to %s that does not exist",
			   replay->failed_at, replay->failure);
	if (kw_report_has_remedy(&log->report, KW_REMEDY_UNDELETE))
		return;
	if (log->cut_segment && log->nmissing)
		kw_report_finding(&log->report, KW_REMEDY_CUT_METADATA, log->cut_segment->path,
				  "%s %s missing from the metadata log, which is never compacted",
				  KW_OFFSETS(log->missing->first, log->missing->last),
				  log->missing->first == log->missing->last ? "is" : "are");
	else if (!log->report.nfindings && replay->broker->snapshot)
		kw_report_finding(
			&log->report, snapshot_remedy(replay), replay->snapshot,
			"the metadata snapshot does not contain the complete cluster state at offset %" PRId64,
			replay->broker->snapshot);
	else if (!log->report.nfindings)
		kw_report_finding(&log->report, KW_REMEDY_RESTORE, log->name,
				  "the metadata records contradict each other");
}

/* Kafka reads the first JSON value, and needs every field of its version. */
static void check_quorum_state(struct kw_broker *broker)
{
	static const char file[] = "quorum-state";
	struct kw_partition *log = broker->metadata;
	FILE *stream = kw_is_regular_file(KW_PATH_IN(log->dir, file)) ? fopen(KW_PATH_IN(log->dir, file), "re") : NULL;
	json_t *state = stream ? json_loadf(stream, JSON_DISABLE_EOF_CHECK, NULL) : NULL, *voters = NULL;
	bool is_empty = stream && ftell(stream) == 0;
	int version = -1, number;

	if (!stream)
		return;
	fclose(stream);
	if (json_unpack(state, "{s:i, s:i, s:i, s:i, s?o}", "data_version", &version, "leaderId", &number,
			"leaderEpoch", &number, "votedId", &number, "currentVoters", &voters) ||
	    (version == 0 && json_unpack(state, "{s:o, s:i, s:o}", "clusterId", &voters, "appliedOffset", &number,
					 "currentVoters", &voters))) {
		kw_report_no_start(&log->report, "it cannot parse %s", file);
		kw_report_finding(&log->report, KW_REMEDY_REMOVE, file,
				  is_empty ? "the file is empty"
					   : "the file is malformed: expected the quorum's election state as JSON");
	} else if (json_array_size(voters) == 1) {
		json_unpack(voters, "[{s:i}]", "voterId", &broker->sole_voter);
	}
	json_decref(state);
}

void kw_replay_metadata(struct kw_broker *broker)
{
	struct kw_partition *log = broker->metadata;
	struct replay replay = {.broker = broker, .log = log, .names = json_object()};

	replay.is_log_intact = !log->report.nfindings;
	check_quorum_state(broker);
	kw_dir_each(log->dir, find_snapshot, &replay, log->err);
	kw_find_deleted_metadata(log);
	if (log->start > broker->snapshot && broker->shutdown != KW_SHUTDOWN_UNKNOWN)
		report_missing_head(log);
	replay.is_unsure = log->start > broker->snapshot;
	if (*replay.snapshot)
		replay_snapshot(&replay);
	replay_log(&replay);
	if (replay.failure)
		report_failure(&replay);
	check_order(log);
	for (size_t i = 0; i < log->nmissing && !log->report.nconsequences; i++)
		if (log->missing[i].last >= broker->snapshot)
			kw_report_consequence(&log->report, KW_EFFECT_LOST, log->missing[i].first, log->missing[i].last,
					      "Kafka will start without the metadata changes at %s",
					      KW_OFFSETS(log->missing[i].first, log->missing[i].last));
	if (replay.is_unsure || log->report.nconsequences) {
		bool has_loss = kw_report_has(&log->report, KW_EFFECT_TRUNCATE) ||
				kw_report_has(&log->report, KW_EFFECT_LOST) || log->nmissing;

		broker->image.state = has_loss && broker->sole_voter >= 0 ? KW_IMAGE_LOST : KW_IMAGE_DAMAGED;
		json_object_clear(broker->image.registrations);
		*broker->sole_voter_dir = '\0';
	}
	json_decref(replay.names);
}
