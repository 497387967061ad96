/* Only brokers, topics, configurations and this node's replicas are followed. */
#include "lib/logdir/image.h"

#include "kw_messages.h"
#include "lib/wire/compress.h"
#include "lib/wire/control.h"
#include "lib/wire/varint.h"

enum { FRAME_VERSION = 1, PRODUCER_IDS_RECORD = 15, TOPIC_RESOURCE = 2, BROKER_RESOURCE = 4, UNFENCE = -1 };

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

	if (record->resourceType == TOPIC_RESOURCE) {
		json_t *topic = member(broker->image.topics, record->resourceName.s, (size_t)record->resourceName.n);

		configs = member(topic, "configs", strlen("configs"));
		if (kw_str_is(record->name, "cleanup.policy") && record->value.n > 0 &&
		    memmem(record->value.s, (size_t)record->value.n, "compact", strlen("compact")))
			json_object_set_new(topic, "wasCompacted", json_true());
	} else if (record->resourceType == BROKER_RESOURCE && record->resourceName.n == 0) {
		configs = broker->image.broker_defaults;
	}
	if (configs && record->value.n < 0)
		json_object_deln(configs, record->name.s, (size_t)record->name.n);
	else if (configs)
		json_object_setn_new(configs, record->name.s, (size_t)record->name.n,
				     json_stringn(record->value.s, (size_t)record->value.n));
}

static void apply_feature(struct kw_image *image, const struct kw_FeatureLevelRecord *record)
{
	struct kw_str name = record->name;

	if (kw_str_is(name, "metadata.version"))
		image->version = record->featureLevel;
	if (!json_object_getn(image->features, name.s, (size_t)name.n))
		json_object_setn_new(image->features, name.s, (size_t)name.n, json_array());
	json_array_append_new(json_object_getn(image->features, name.s, (size_t)name.n),
			      json_integer(record->featureLevel));
}

static const char *name_of(const struct kw_replay *replay, struct kw_uuid id)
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
static const char *apply_assignment(struct kw_replay *replay, struct assignment it)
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
	if (it.replicas.n >= 0 && !json_is_false(json_object_get(replica, "isOnly")))
		json_object_set_new(replica, "isOnly", json_boolean(it.replicas.n == 1));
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

/* Returns what the record refers to if that does not exist, or NULL. */
static const char *apply(struct kw_replay *replay, const struct kw_msg *msg, const void *record)
{
	const struct kw_RegisterBrokerRecord *registration = record;
	const struct kw_BrokerRegistrationChangeRecord *change = record;
	const struct kw_TopicRecord *topic = record;
	json_t *registrations = replay->broker->image.registrations;
	const char *name = "";
	json_int_t epoch;
	char key[23];

	if (msg == &kw_msg_ConfigRecord) {
		apply_config(replay->broker, record);
	} else if (msg == &kw_msg_FeatureLevelRecord) {
		apply_feature(&replay->broker->image, record);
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

struct frame {
	int64_t type; /* -1 if the frame version is unknown */
	uint32_t version;
	struct kw_slice message;
};

/* Three varints precede the message: frame version, type and version. */
static struct frame read_frame(const struct kw_item *item)
{
	size_t at = 0, n = item->value.n > 0 ? (size_t)item->value.n : 0;
	uint32_t header[3] = {0};

	for (size_t i = 0; i < 3 && at < n; i++) {
		int size = kw_get_uvarint(item->value.p + at, item->value.p + n, &header[i]);

		at = size > 0 ? at + (size_t)size : n;
	}
	if (header[0] != FRAME_VERSION)
		return (struct frame){.type = -1};
	return (struct frame){header[1], header[2], {item->value.p + at, n - at}};
}

static const void *decode(const struct kw_msg *msg, struct frame frame, struct kw_arena *arena)
{
	size_t used;
	void *record;

	if (frame.version > INT16_MAX ||
	    kw_decode(msg, (int)frame.version, frame.message.p, frame.message.n, arena, &record, &used, NULL))
		return NULL;
	return record;
}

static int replay_record(void *arg, int32_t index, const struct kw_item *item)
{
	struct kw_replay *replay = arg;
	struct kw_arena arena = {.limit = KW_INFLATE_MAX};
	struct frame frame = read_frame(item);
	const void *record;

	(void)index;
	for (size_t i = 0; i < sizeof followed / sizeof(const struct kw_msg *); i++) {
		if (followed[i]->key != frame.type || replay->failure)
			continue;
		if (!(record = decode(followed[i], frame, &arena)))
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
	struct kw_replay *replay = arg;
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

void kw_replay_batch(void *arg, struct kw_reader *reader, const struct kw_stored *batch)
{
	struct kw_replay *replay = arg;

	replay->control_type = -1;
	replay->broker->image.time = batch->max_timestamp > 0 ? batch->max_timestamp : 0;
	kw_reader_walk(reader, batch, batch->attributes & KW_A_CONTROL ? replay_control : replay_record, arg);
}

struct repeat {
	const struct kw_image *image;
	const char *conflict;
};

static int find_conflict(void *arg, int32_t index, const struct kw_item *item)
{
	struct repeat *repeat = arg;
	struct kw_arena arena = {.limit = KW_INFLATE_MAX};
	struct frame frame = read_frame(item);
	const struct kw_TopicRecord *topic =
		frame.type == kw_msg_TopicRecord.key ? decode(&kw_msg_TopicRecord, frame, &arena) : NULL;

	(void)index;
	if (frame.type == PRODUCER_IDS_RECORD)
		repeat->conflict = "allocates a block of producer ids";
	else if (topic &&
		 json_object_get(json_object_getn(repeat->image->topics, topic->name.s, (size_t)topic->name.n), "id"))
		repeat->conflict = "creates a topic";
	kw_arena_fini(&arena);
	return repeat->conflict != NULL;
}

const char *kw_replay_repeat(const struct kw_replay *replay, struct kw_reader *reader, const struct kw_stored *batch)
{
	struct repeat repeat = {&replay->broker->image, NULL};

	if (!(batch->attributes & KW_A_CONTROL))
		kw_reader_walk(reader, batch, find_conflict, &repeat);
	return repeat.conflict;
}
