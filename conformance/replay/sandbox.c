#include "conformance/replay/sandbox.h"

#include <fnmatch.h>
#include <sys/param.h>

#include "lib/client/lease/run_name.h"
#include "conformance/base/vars.h"
#include "conformance/inspect/nested.h"
#include "conformance/pcap/message.h"
#include "conformance/run/session/topics.h"
#include "conformance/suite/access.h"
#include "lib/config/parse.h"
#include "lib/wire/batch.h"

enum { TOPIC_NAME_MAX = 249, NAME_SIZE = 512, SHARED_PARTITIONS_MAX = 200, HASH_SIZE = 9 };

enum role { OTHER, TOPIC, TOPIC_ID, PARTITION, LEADER_EPOCH, GROUP, TRANSACTION, COORDINATOR_KEY, MEMBER };

/* A walk over the fields of one frame that have a role. */
struct fields {
	struct kw_arena arena;
	struct kw_map map;
	size_t next;
	const struct kw_span *span;
	enum role role;
	char text[NAME_SIZE]; /* of a name or id */
	int32_t number;
};

static void fields_init(struct fields *fields, const struct kw_object *frame)
{
	size_t end;

	*fields = (struct fields){.arena.limit = KW_INFLATE_MAX, .map.arena = &fields->arena};
	kw_object_map(frame, &fields->map, &end, NULL);
}

/* A prefix could make such a name valid. */
static bool is_invalid_topic(const uint8_t *name, size_t n)
{
	return n > TOPIC_NAME_MAX || memchr(name, 0, n) || (n <= 2 && memcmp(name, "..", n) == 0);
}

static enum role config_resource_role(const struct kw_map *map, const struct kw_span *name)
{
	uint8_t type = map->base[name->start - 1]; /* the resource type precedes the name */

	return type == CF_CONFIG_TOPIC ? TOPIC : type == CF_CONFIG_GROUP ? COORDINATOR_KEY : OTHER;
}

/* A name without a role keeps its recorded value, and the guard then blocks writes to it. */
static enum role role_of(const struct kw_map *map, const struct kw_span *span)
{
	if (span->array || span->end <= span->len_end)
		return OTHER;
	switch (span->entity) {
	case KW_ENTITY_TOPIC:
		return is_invalid_topic(map->base + span->len_end, span->end - span->len_end) ? OTHER : TOPIC;
	case KW_ENTITY_TOPIC_ID:
		return TOPIC_ID;
	case KW_ENTITY_PARTITION:
		return PARTITION;
	case KW_ENTITY_GROUP:
		return GROUP;
	case KW_ENTITY_TRANSACTIONAL_ID:
		return TRANSACTION;
	case KW_ENTITY_COORDINATOR_KEY:
		return COORDINATOR_KEY;
	default:
		break;
	}
	if (cf_id_kind_of(span) == CF_MEMBER_ID)
		return MEMBER;
	if (span->type == KW_INT32 && fnmatch("*.currentLeaderEpoch", span->path, 0) == 0)
		return LEADER_EPOCH;
	if (span->type == KW_STRING && fnmatch("resources*.resourceName", span->path, 0) == 0)
		return config_resource_role(map, span);
	return OTHER;
}

static bool fields_next(struct fields *fields)
{
	while (fields->next < fields->map.n) {
		const struct kw_span *span = fields->span = &fields->map.v[fields->next++];
		const uint8_t *p = fields->map.base + span->len_end;

		fields->role = role_of(&fields->map, span);
		fields->text[0] = '\0';
		if (fields->role == OTHER)
			continue;
		if (span->type == KW_INT32)
			fields->number = (int32_t)kw_rd32(p);
		else if (span->type == KW_UUID)
			kw_uuid_text(*(const struct kw_uuid *)p, fields->text);
		else
			snprintf(fields->text, sizeof fields->text, "%.*s", (int)(span->end - span->len_end), p);
		if (strcmp(fields->text, KW_ZERO_UUID) != 0)
			return true;
	}
	return false;
}

/* ---- learning ---- */

static void need_partitions(struct cf_sandbox *sandbox, const char *topic, json_int_t count)
{
	if (count > cf_integer(sandbox->partitions, topic, 1) && count <= CF_PARTITIONS_MAX)
		json_object_set_new(sandbox->partitions, topic, json_integer(count));
}

/* A topic whose name was not recorded is named by its id. */
static const char *recorded_topic(const struct cf_sandbox *sandbox, const struct fields *fields)
{
	const char *name = fields->role == TOPIC_ID ? cf_text(sandbox->names, fields->text) : "";

	if (fields->role == TOPIC_ID && !*name)
		name = cf_text(sandbox->originals, fields->text);
	return *name ? name : fields->text;
}

void cf_sandbox_learn(struct cf_sandbox *sandbox, const struct kw_object *frame)
{
	const struct kw_span *name = NULL;
	char topic[NAME_SIZE] = "";
	struct fields fields;

	fields_init(&fields, frame);
	while (fields_next(&fields)) {
		if (fields.role == TOPIC_ID && name && name + 1 == fields.span) {
			json_object_set_new(sandbox->names, fields.text, json_string(topic));
			need_partitions(sandbox, topic, cf_integer(sandbox->partitions, fields.text, 1));
		} else if (fields.role == TOPIC || fields.role == TOPIC_ID) {
			snprintf(topic, sizeof topic, "%s", recorded_topic(sandbox, &fields));
			name = fields.role == TOPIC ? fields.span : NULL;
		} else if (fields.role == PARTITION &&
			   (frame->as.kind == KW_OBJECT_REQUEST || frame->as.msg == &kw_msg_FetchResponse)) {
			need_partitions(sandbox, topic, (json_int_t)fields.number + 1);
		}
	}
	kw_arena_fini(&fields.arena);
}

void cf_sandbox_expect_growth(struct cf_sandbox *sandbox, json_t *request, json_t *results)
{
	json_t *topic;
	size_t i;

	json_array_foreach (json_object_get(request, "topics"), i, topic) {
		const char *name = cf_text(topic, "name");
		json_t *result = json_object_get(results, name);
		json_int_t before = cf_integer(topic, "count", 0) - 1;

		if (result && !cf_result_code(result) && before > 0 && !json_object_get(sandbox->growing, name))
			json_object_set_new(sandbox->growing, name, json_integer(before));
	}
}

void cf_sandbox_name_topics(struct cf_sandbox *sandbox, json_t *names)
{
	const char *id;
	json_t *name;

	json_object_update(sandbox->names, names);
	json_object_foreach (names, id, name)
		need_partitions(sandbox, json_string_value(name), cf_integer(sandbox->partitions, id, 1));
}

/* ---- the target's topics ---- */

/* Kafka's internal topics are neither renamed nor created. */
static bool is_internal(const char *name)
{
	return cf_record_format_of(kw_str(name)) != CF_RECORDS_OPAQUE;
}

static const char *name_on_target(const struct cf_sandbox *sandbox, const char *recorded, char out[NAME_SIZE])
{
	if (!sandbox->isolated || is_internal(recorded))
		return recorded;
	if (snprintf(out, NAME_SIZE, "%s-%s", cf_text(sandbox->session.vars, "run"), recorded) > TOPIC_NAME_MAX)
		snprintf(out + TOPIC_NAME_MAX - HASH_SIZE, HASH_SIZE, "%08x", kw_crc32c(0, recorded, strlen(recorded)));
	return out;
}

static json_t *describe_topic(struct cf_sandbox *sandbox, const char *name, struct kt_err *err)
{
	struct cf_link *link = cf_session_link(&sandbox->session, "broker", NULL, err);
	json_t *response = NULL, *topic;

	if (link)
		cf_link_call(link, KW_API_Metadata, CF_LATEST, cf_topic_metadata_body(name, false), &response, err);
	cf_ids_learn(&sandbox->session.ids, KW_API_Metadata, response);
	topic = json_incref(cf_at(response, "topics[0]"));
	json_decref(response);
	return topic;
}

static json_t *create_topic(struct cf_sandbox *sandbox, const char *recorded, const char *name, struct kt_err *err)
{
	json_int_t partitions = cf_integer(sandbox->partitions, recorded, 1);
	json_t *spec, *topic = NULL;

	partitions = MIN(partitions, cf_integer(sandbox->growing, recorded, partitions));
	if (sandbox->isolated && partitions > SHARED_PARTITIONS_MAX) {
		kt_fail(err, KT_EUSAGE,
			"the replay needs a topic with %lld partitions; kassay creates that many only with "
			"--cluster-wide, which " CF_CLUSTER_WIDE_RISK,
			partitions);
		return NULL;
	}
	spec = json_pack("{s:I, s:o*}", "partitions", partitions, "configs",
			 sandbox->configs_of ? sandbox->configs_of(sandbox->arg, recorded) : NULL);
	if (cf_topic_create(&sandbox->session, name, spec, NULL, err) == 0) {
		if (!sandbox->configs_of)
			printf("created topic %s (partitions: %lld)%s\n", name, partitions,
			       sandbox->isolated ? "; it will be deleted when the replay ends" : "");
		topic = describe_topic(sandbox, name, err);
		cf_sandbox_adopt(sandbox, recorded);
	}
	json_decref(spec);
	return topic;
}

void cf_sandbox_adopt(struct cf_sandbox *sandbox, const char *topic)
{
	json_object_set_new(sandbox->created, topic, json_true());
}

bool cf_sandbox_owns(const struct cf_sandbox *sandbox, const char *topic)
{
	return cf_flag(sandbox->created, topic);
}

/* Returns whether the topic was met before. */
static bool meet_topic(struct cf_sandbox *sandbox, const char *recorded)
{
	bool was_met = json_object_get(sandbox->met, recorded);

	json_object_set_new(sandbox->met, recorded, json_true());
	return was_met;
}

/* The replay does not alter an existing topic, so that must have the values of --topic-config already. */
static void check_configs(struct cf_sandbox *sandbox, const char *topic, struct kt_err *err)
{
	json_t *wanted = sandbox->session.target->profile->topic_configs, *response, *value;
	struct cf_link *link =
		json_object_size(wanted) ? cf_session_link(&sandbox->session, "broker", NULL, err) : NULL;
	const char *name;

	if (!link)
		return;
	response = cf_read_configs(link, CF_CONFIG_TOPIC, topic, err);
	json_object_foreach (wanted, name, value) {
		char path[NAME_SIZE];
		const char *actual;

		snprintf(path, sizeof path, "results[0].configs[name=%s].value", name);
		actual = json_string_value(cf_at(response, path));
		if (err->code || (actual && fb_same_topic_value(name, actual, json_string_value(value))))
			continue;
		sandbox->has_conflict = true;
		kt_fail(err, KT_EUSAGE,
			"--topic-config %s cannot be applied: topic %s exists, and does not report that value; "
			"alter the topic, or replay to a new one",
			name, topic);
	}
	json_decref(response);
}

/* Borrowed; NULL if the target does not have the topic. */
static json_t *find_topic(struct cf_sandbox *sandbox, const char *recorded, bool create, struct kt_err *err)
{
	json_t *topic = json_object_get(sandbox->topics, recorded);
	char buffer[NAME_SIZE];
	const char *name = name_on_target(sandbox, recorded, buffer);

	if (topic || !kt_is_utf8(recorded))
		return topic;
	topic = describe_topic(sandbox, name, err);
	if (!meet_topic(sandbox, recorded) && topic && !cf_error_code(topic) && !is_internal(name))
		check_configs(sandbox, name, err);
	if (create && cf_error_code(topic) == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION && !is_internal(name)) {
		json_decref(topic);
		topic = create_topic(sandbox, recorded, name, err);
	}
	if (topic && !cf_error_code(topic)) {
		json_object_set(sandbox->topics, recorded, topic);
		json_object_set_new(sandbox->originals, name, json_string(recorded));
		if (*cf_text(topic, "topicId"))
			json_object_set_new(sandbox->originals, cf_text(topic, "topicId"), json_string(recorded));
	}
	json_decref(topic);
	return json_object_get(sandbox->topics, recorded);
}

int cf_sandbox_open_topic(struct cf_sandbox *sandbox, const char *topic, struct kt_err *err)
{
	if (!is_invalid_topic((const uint8_t *)topic, strlen(topic)))
		find_topic(sandbox, topic, true, err);
	return err->code;
}

bool cf_sandbox_has_topic(struct cf_sandbox *sandbox, const char *topic)
{
	return find_topic(sandbox, topic, false, &(struct kt_err){0}) != NULL;
}

static bool was_missing(json_t *results, const char *topic)
{
	const char *key;
	json_t *result;
	bool missing = false;

	json_object_foreach (results, key, result) {
		int code = cf_result_code(result);

		if (strcmp(cf_text(result, "topic"), topic) != 0 && strcmp(key, topic) != 0)
			continue;
		if (code != KW_ERR_UNKNOWN_TOPIC_OR_PARTITION && code != KW_ERR_UNKNOWN_TOPIC_ID &&
		    code != KW_ERR_LEADER_NOT_AVAILABLE && code != KW_ERR_INVALID_TOPIC_EXCEPTION)
			return false;
		missing = true;
	}
	return missing;
}

/* ---- routing ---- */

static json_int_t leader_in(json_t *topic, int32_t partition)
{
	char path[NAME_SIZE];

	snprintf(path, sizeof path, "partitions[partitionIndex=%d]", (int)partition);
	return cf_integer(cf_at(topic, path), "leaderId", -1);
}

int cf_sandbox_leader(struct cf_sandbox *sandbox, const char *topic, int32_t partition)
{
	json_int_t leader = leader_in(find_topic(sandbox, topic, true, &(struct kt_err){0}), partition);

	return leader < 0 ? 0 : (int)leader;
}

void cf_sandbox_forget_leaders(struct cf_sandbox *sandbox)
{
	json_object_clear(sandbox->topics);
}

static bool goes_to_leader(int api)
{
	return api == KW_API_Produce || api == KW_API_Fetch || api == KW_API_ListOffsets ||
	       api == KW_API_DeleteRecords || api == KW_API_OffsetForLeaderEpoch || api == KW_API_DescribeProducers;
}

static void route(struct cf_sandbox *sandbox, int api, const struct fields *fields, json_t *topic,
		  struct cf_prepared *out)
{
	char text[NAME_SIZE];
	struct kt_err ignored = {0}; /* any broker can then return the error */

	if (out->broker.port)
		return;
	if (goes_to_leader(api) && fields->role == PARTITION && sandbox->session.target->brokers > 1) {
		snprintf(text, sizeof text, "%lld", leader_in(topic, fields->number));
		out->broker = cf_target_node(sandbox->session.target, text);
	} else if (!goes_to_leader(api) &&
		   (fields->role == GROUP || (fields->role == TRANSACTION && api != KW_API_TxnOffsetCommit))) {
		const struct cf_link *link =
			cf_session_link(&sandbox->session, fields->role == GROUP ? "group" : "coordinator",
					name_on_target(sandbox, fields->text, text), &ignored);

		if (link) {
			out->broker = cf_target_broker(sandbox->session.target);
			memcpy(out->broker.host, link->host, sizeof link->host);
			out->broker.port = link->port;
		}
	}
}

/* ---- rewriting ---- */

static void put_field(struct cf_sandbox *sandbox, const struct fields *fields, json_t *topic, struct kw_buf *out)
{
	const struct kw_span *span = fields->span;
	const char *id = cf_text(topic, "topicId");
	char name[NAME_SIZE];
	struct kw_uuid uuid;

	if (span->type == KW_STRING && sandbox->isolated && !is_internal(fields->text)) {
		const char *text = name_on_target(sandbox, fields->text, name);
		size_t n = strlen(text);

		json_object_set_new(sandbox->originals, text, json_string(fields->text));
		if (span->coding == KW_COMPACT)
			kw_put_uvarint(out, (uint32_t)n + 1);
		else
			kw_put_u16(out, (uint16_t)n);
		kw_put(out, text, n);
	} else if (fields->role == TOPIC_ID && kw_uuid_parse(id, strlen(id), &uuid) == 0) {
		kw_put(out, uuid.b, sizeof uuid.b);
	} else if (fields->role == LEADER_EPOCH && fields->number > 0 &&
		   cf_sandbox_owns(sandbox, cf_text(sandbox->originals, cf_text(topic, "name")))) {
		kw_put_u32(out, 0);
	} else {
		kw_put(out, fields->map.base + span->start, span->end - span->start);
	}
}

/* A topic that existed is not altered, and an internal one is not created. */
static void check_partition(const struct cf_sandbox *sandbox, const char *recorded, json_t *topic, int32_t partition,
			    struct kt_err *err)
{
	bool has_all = cf_sandbox_owns(sandbox, recorded) && !json_object_get(sandbox->growing, recorded);

	if (has_all && partition >= CF_PARTITIONS_MAX)
		kt_fail(err, KT_EUSAGE, "the replay creates at most %d partitions of a topic", CF_PARTITIONS_MAX);
	if (topic ? !has_all && partition >= (int32_t)json_array_size(cf_at(topic, "partitions"))
		  : is_internal(recorded))
		kt_fail(err, KT_EUSAGE, "the target's topic %s has no partition %d", recorded, (int)partition);
}

static int rewrite(struct cf_sandbox *sandbox, const struct kw_object *request, const struct cf_preparing *how,
		   struct cf_prepared *out, struct kt_err *err)
{
	int api = request->as.msg ? request->as.msg->key : -1;
	struct kw_slice frame = request->bytes;
	struct fields fields;
	json_t *topic = NULL;
	char recorded[NAME_SIZE] = "";
	size_t copied = 0;

	fields_init(&fields, request);
	while (!err->code && fields_next(&fields)) {
		if (fields.role == MEMBER && how->has_target_ids)
			continue;
		/* A copy, because find_topic() replaces the strings in `originals`. */
		if (fields.role == TOPIC || fields.role == TOPIC_ID)
			snprintf(recorded, sizeof recorded, "%s", recorded_topic(sandbox, &fields));
		if ((fields.role == TOPIC || fields.role == TOPIC_ID) && api != KW_API_CreateTopics)
			topic = find_topic(sandbox, recorded, !was_missing(how->results, recorded), err);
		else if (fields.role == TOPIC)
			meet_topic(sandbox, fields.text);
		if (fields.role == PARTITION && how->has_target_ids && api != KW_API_DescribeQuorum)
			check_partition(sandbox, recorded, topic, fields.number, err);
		route(sandbox, api, &fields, topic, out);
		kw_put(&out->frame, frame.p + copied, fields.span->start - copied);
		put_field(sandbox, &fields, topic, &out->frame);
		copied = fields.span->end;
	}
	kw_arena_fini(&fields.arena);
	if (api == KW_API_DeleteTopics || api == KW_API_CreatePartitions)
		cf_sandbox_forget_leaders(sandbox);
	kw_put(&out->frame, frame.p + copied, frame.n - copied);
	if (out->frame.failed)
		return kw_buf_fail(&out->frame, err, "the request is too large to send");
	/* A wrong size stays wrong by the same amount. */
	if (out->frame.n != frame.n)
		kw_wr32(out->frame.p, kw_rd32(frame.p) + (uint32_t)(out->frame.n - frame.n));
	return err->code;
}

static int guard(struct cf_sandbox *sandbox, struct kw_buf *frame, const struct cf_preparing *how, struct kt_err *err)
{
	struct cf_link *broker = cf_session_link(&sandbox->session, "broker", NULL, err), link;

	if (!broker || frame->n <= KW_SIZE_FIELD)
		return err->code;
	/* The broker would take the excess for another request, which the guard has not seen. */
	if (kw_rd32(frame->p) < frame->n - KW_SIZE_FIELD)
		return kt_fail(err, KT_EUSAGE,
			       "the frame is longer than its size field declares, so the broker could read the "
			       "extra bytes as another request; --cluster-wide sends it anyway, "
			       "which " CF_CLUSTER_WIDE_RISK);
	if (!how->has_target_ids)
		cf_ids_replace(&sandbox->session.ids, frame->p + KW_SIZE_FIELD, frame->n - KW_SIZE_FIELD);
	link = *broker;
	link.frame = (struct kw_slice){frame->p + KW_SIZE_FIELD, frame->n - KW_SIZE_FIELD};
	link.request = cf_request_decode(frame->p + KW_SIZE_FIELD, frame->n - KW_SIZE_FIELD);
	/* The target has not shown that it honours this flag. */
	json_object_del(link.request.body, "validateOnly");
	cf_set_obstacle(&sandbox->session, (struct cf_sighting){0});
	cf_guard_request(&sandbox->guard, &link, err);
	cf_set_obstacle(&sandbox->session, (struct cf_sighting){0});
	json_decref(link.request.body);
	return err->code;
}

struct deletion {
	const struct cf_sandbox *sandbox;
	bool is_foreign;
};

static void check_deleted(void *arg, const struct cf_access *access)
{
	struct deletion *deletion = arg;
	const char *topic = cf_text(deletion->sandbox->originals, access->name);

	if (access->resource == CF_TOPIC_ID && strcmp(access->name, KW_ZERO_UUID) == 0)
		return;
	deletion->is_foreign |= (access->resource != CF_TOPIC && access->resource != CF_TOPIC_ID) ||
				!cf_sandbox_owns(deletion->sandbox, topic);
}

/* With the recorded names, the replay knows only of topics that they are its own. */
static int guard_deletion(const struct cf_sandbox *sandbox, const struct kw_buf *frame, struct kt_err *err)
{
	struct cf_sent_request request;
	struct deletion deletion = {.sandbox = sandbox};

	if (frame->n < KW_SIZE_FIELD + sizeof(int16_t) || !cf_api_deletes(kw_rd16(frame->p + KW_SIZE_FIELD)))
		return 0;
	request = cf_request_decode(frame->p + KW_SIZE_FIELD, frame->n - KW_SIZE_FIELD);
	if (request.body && (request.api != KW_API_AlterUserScramCredentials || cf_at(request.body, "deletions[0]")))
		cf_request_access(request.api, request.body, check_deleted, &deletion);
	if (!request.body || deletion.is_foreign)
		kt_fail(err, KT_EUSAGE,
			"the request may delete something that the replay has not created, and the target is not "
			"a fakebroker");
	json_decref(request.body);
	return err->code;
}

int cf_sandbox_prepare(struct cf_sandbox *sandbox, struct kw_slice frame, const struct cf_preparing *how,
		       struct cf_prepared *out, struct kt_err *err)
{
	struct kw_object request =
		kw_object_of(frame, (struct kw_reading){.kind = KW_OBJECT_REQUEST, .start = KW_START_SIZE});

	*out = (struct cf_prepared){0};
	if (*sandbox->interrupted)
		return kt_fail(err, KT_ESYS, "interrupted");
	if (rewrite(sandbox, &request, how, out, err))
		return err->code;
	if (sandbox->isolated)
		return guard(sandbox, &out->frame, how, err);
	return sandbox->session.target->is_disposable ? 0 : guard_deletion(sandbox, &out->frame, err);
}

void cf_sandbox_init(struct cf_sandbox *sandbox, const struct cf_target *target, const atomic_int *interrupted)
{
	char name[KC_RUN_NAME_SIZE];

	*sandbox = (struct cf_sandbox){.isolated = !target->cluster_wide,
				       .interrupted = interrupted,
				       .names = json_object(),
				       .partitions = json_object(),
				       .growing = json_object(),
				       .topics = json_object(),
				       .met = json_object(),
				       .originals = json_object(),
				       .created = json_object()};
	kc_run_name_new(name);
	cf_session_init(&sandbox->session, target, name, 0);
	cf_undo_init(&sandbox->undo, &sandbox->session);
	cf_guard_init(&sandbox->guard, &sandbox->undo);
}

bool cf_sandbox_fini(struct cf_sandbox *sandbox)
{
	char failure[500] = "";

	if (sandbox->isolated)
		cf_undo_all(&sandbox->undo, failure, sizeof failure);
	sandbox->session.target->limits->has_leftovers |= *failure != '\0';
	if (*failure)
		fprintf(stderr, "conformance replay: cleanup failed (run `%s` to retry): %s\n",
			sandbox->session.target->profile->cleanup, failure);
	cf_guard_fini(&sandbox->guard);
	cf_undo_fini(&sandbox->undo);
	cf_session_fini(&sandbox->session);
	json_decref(sandbox->names);
	json_decref(sandbox->partitions);
	json_decref(sandbox->growing);
	json_decref(sandbox->topics);
	json_decref(sandbox->met);
	json_decref(sandbox->originals);
	json_decref(sandbox->created);
	return !*failure;
}
