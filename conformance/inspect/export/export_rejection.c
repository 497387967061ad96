#include "conformance/inspect/export/export_rejection.h"

#include <stdlib.h>
#include <sys/param.h>

#include "conformance/base/vars.h"
#include "conformance/inspect/export/excerpt.h"
#include "lib/client/retry.h"
#include "lib/config/configdef.h"

enum { SETTING_SIZE = 100, COORDINATOR_WAIT_MS = 15000, TRANSACTION_TIMEOUT_MS = 60000 };
enum { LAST_PRODUCE_THAT_DOES_NOT_ADD = 11, FIRST_WITH_PRODUCER_FENCED = 2, LAST_TXN_VERSION = 3 };

static json_t *refuse(const struct cf_first_rejection *first, const char *reason, struct kt_err *err)
{
	kt_fail(err, KT_ETYPE,
		"no incident file was written, because it would not reproduce the %s that %s got in exchange %llu: %s. "
		"--exchange selects another request",
		kw_error_name(first->code), kw_api_name(first->api), (unsigned long long)first->exchange, reason);
	return NULL;
}

/* ---- a batch and a topic config ---- */

/* Writes NAME=VALUE of the config that explains the rejection. Returns false if none does. */
static bool find_config(struct cf_recorded *recorded, char setting[SETTING_SIZE])
{
	const struct cf_first_rejection *first = &recorded->first;
	const char *topic = cf_text(recorded->topics.names, first->topic), *name;
	json_t *all = cf_seen_topics_configs(&recorded->topics), *config;

	*setting = '\0';
	json_object_foreach (json_object_get(all, *topic ? topic : first->topic), name, config) {
		if (cf_integer(config, "error", 0) != first->code)
			continue;
		if (!*setting || (int64_t)kw_rd64(first->records.p + KW_B_MAX_TIMESTAMP) < first->time_ms)
			snprintf(setting, SETTING_SIZE, "%s=%s", name, cf_text(config, "value"));
	}
	json_decref(all);
	return *setting;
}

/* "" if the capture has only the topic's id. */
static const char *topic_name_of(const struct cf_recorded *recorded)
{
	const char *topic = recorded->first.topic;

	return cf_is_topic_id(topic) ? cf_text(recorded->topics.names, topic) : topic;
}

/* A capture only bounds a limit. `setting` is NAME=VALUE. */
static void note_assumption(json_t *incident, const char *setting, const struct kt_list *given)
{
	size_t n = strcspn(setting, "=") + 1;

	for (size_t i = 0; i < given->n; i++)
		if (strncmp(given->v[i], setting, n) == 0)
			return;
	json_object_set_new(incident, "text",
			    json_sprintf("%s " CF_ASSUMED
					 "%s, because a capture does not show a topic's configs. Give the real "
					 "value with --topic-config.",
					 cf_text(incident, "text"), setting));
}

static json_t *batch_incident(struct cf_recorded *recorded, const char *release, const struct kt_list *given, bool mask,
			      struct kt_err *err)
{
	const struct cf_first_rejection *first = &recorded->first;
	struct cf_kept_batch batch = {.bytes = first->records};
	struct cf_excerpt excerpt = {.offset = -1,
				     .stretch = {.position = -1, .v = &batch, .n = 1, .end = 1},
				     .found = true,
				     .role = KW_PRODUCED,
				     .version = first->version};
	struct kt_list configs = {.v = calloc(given->n + 1, sizeof *configs.v), .n = given->n + 1};
	char setting[SETTING_SIZE];
	json_t *incident = NULL;
	struct cf_asked asked;

	if (!configs.v) {
		kt_fail(err, KT_ENOMEM, "out of memory");
		return NULL;
	}
	snprintf(excerpt.origin.topic, sizeof excerpt.origin.topic, "%s", topic_name_of(recorded));
	for (size_t i = 0; i < configs.n; i++)
		configs.v[i] = i == 0 ? setting : given->v[i - 1];
	if (!find_config(recorded, setting))
		refuse(first,
		       "the batch is well-formed, and no topic config explains all responses for its topic. If a "
		       "validator rejected it, give that with --set or a schema option",
		       err);
	else if (cf_asked_init(&asked, release, &configs, first->time_ms, err) == 0)
		incident = cf_excerpt_to_incident(&excerpt, &asked, &configs, cf_masking_of(!mask, false), err);
	free((void *)configs.v);
	if (incident)
		note_assumption(incident, setting, given);
	if (!incident || strcmp(cf_text(cf_at(incident, "steps[0].expect"), "error"), kw_error_name(first->code)) == 0)
		return incident;
	json_decref(incident);
	return refuse(first, "with the assumed and given topic configs, Kafka returns another error", err);
}

/* ---- a producer's state ---- */

static json_t *step_of(const char *verb, json_t *args, int code)
{
	return json_pack("{s:o, s:{s:s}}", verb, args, "expect", "error", kw_error_name(code));
}

/* A coordinator needs time to load, and to end a transaction. */
static json_t *patient(json_t *step)
{
	json_object_set_new(step, "within", json_integer(COORDINATOR_WAIT_MS));
	return step;
}

static json_t *to_coordinator(const char *api, json_t *version, json_t *body)
{
	return json_pack("{s:s, s:o*, s:s, s:s, s:o}", "api", api, "version", version, "to", "coordinator",
			 "transactionalId", "$run", "body", body);
}

static json_t *init_step(bool is_transactional, bool captures)
{
	json_t *body = json_pack("{s:s?, s:i}", "transactionalId", is_transactional ? "$run" : NULL,
				 "transactionTimeoutMs", TRANSACTION_TIMEOUT_MS);
	json_t *step = step_of("send",
			       is_transactional ? to_coordinator("InitProducerId", NULL, body)
						: json_pack("{s:s, s:o}", "api", "InitProducerId", "body", body),
			       KW_ERR_NONE);

	if (captures)
		json_object_set_new(step, "capture",
				    json_pack("{s:s, s:s}", "producer", "producerId", "epoch", "producerEpoch"));
	return patient(step);
}

/* A negative epoch stands for that of a transactional producer. */
static json_t *produce_step(int epoch, int64_t sequence, int code)
{
	json_t *args = json_pack("{s:s, s:[{s:i, s:s, s:o, s:I, s:[{s:s, s:s}]}]}", "topic", "$topic", "batches",
				 "attributes", epoch < 0 ? KW_A_TRANSACTIONAL : 0, "producerId", "$producer",
				 "producerEpoch", epoch < 0 ? json_string("$epoch") : json_integer(epoch),
				 "baseSequence", (json_int_t)sequence, "records", "key", "x", "value", "x");

	if (epoch < 0)
		json_object_update_new(args, json_pack("{s:s, s:{s:i}}", "transactionalId", "$run", "version", "max",
						       LAST_PRODUCE_THAT_DOES_NOT_ADD));
	return step_of("produce", args, code);
}

static json_t *transaction_step(int api, int code)
{
	json_t *version = code == KW_ERR_INVALID_PRODUCER_EPOCH
				  ? json_pack("{s:i}", "max", FIRST_WITH_PRODUCER_FENCED - 1)
				  : json_pack("{s:i, s:i}", "min", code ? FIRST_WITH_PRODUCER_FENCED : 0, "max",
					      LAST_TXN_VERSION);
	json_t *body, *args;

	if (api != KW_API_AddPartitionsToTxn) {
		body = json_pack("{s:s, s:s, s:s, s:o}", "transactionalId", "$run", "producerId", "$producer",
				 "producerEpoch", "$epoch", api == KW_API_EndTxn ? "committed" : "groupId",
				 api == KW_API_EndTxn ? json_true() : json_string("$run"));
		return step_of("send", to_coordinator(kw_api_name(api), version, body), code);
	}
	body = json_pack("{s:s, s:s, s:s, s:[{s:s, s:[i]}]}", "v3AndBelowTransactionalId", "$run",
			 "v3AndBelowProducerId", "$producer", "v3AndBelowProducerEpoch", "$epoch", "v3AndBelowTopics",
			 "name", "$topic", "partitions", 0);
	args = to_coordinator(kw_api_name(api), version, body);
	json_object_set_new(args, "at", json_string("resultsByTopicV3AndBelow[0].resultsByPartition[0]"));
	return json_pack("{s:o, s:{s:{s:{s:s}}}}", "send", args, "expect", "body", "partitionErrorCode", "$error",
			 kw_error_name(code));
}

static json_t *incident_of(const char *title, json_t *steps)
{
	return json_pack("{s:s, s:s, s:[], s:s, s:{s:s}, s:[s], s:o}", "id", "incident", "title", title, "source",
			 "text", "These steps cause the recorded error. They hold no data or names of the capture.",
			 "topic", "name", "incident", "needs", "api:InitProducerId", "steps", steps);
}

/* A coordinator fences an idle producer in another way than one with an open transaction. A capture need not show which
 * it was, so the incident has both. An idle producer's write begins by adding its partition. */
static json_t *fenced_incident(const struct cf_first_rejection *first, struct kt_err *err)
{
	bool is_produce = first->api == KW_API_Produce;

	if (!is_produce && first->api != KW_API_EndTxn && first->api != KW_API_AddPartitionsToTxn &&
	    first->api != KW_API_AddOffsetsToTxn)
		return refuse(first, "kassay has no steps for a fenced request of this API", err);
	return incident_of(
		"A producer continues after another one has taken over its transactional id",
		json_pack("[o, o, o, o, o, o, o, o]", init_step(true, true), init_step(true, false),
			  is_produce ? transaction_step(KW_API_AddPartitionsToTxn, KW_ERR_PRODUCER_FENCED)
				     : transaction_step(first->api, first->code),
			  init_step(true, true), patient(transaction_step(KW_API_AddPartitionsToTxn, KW_ERR_NONE)),
			  patient(produce_step(-1, 0, KW_ERR_NONE)), init_step(true, false),
			  is_produce ? produce_step(-1, 1, first->code) : transaction_step(first->api, first->code)));
}

static json_t *idempotent_incident(const char *title, int epoch, json_t *rejected)
{
	return incident_of(
		title, json_pack("[o, o, o]", init_step(false, true), produce_step(epoch, 0, KW_ERR_NONE), rejected));
}

static json_t *sequence_incident(const struct cf_first_rejection *first, const struct kw_batch *batch,
				 struct kt_err *err)
{
	const struct cf_last_batch *before = &first->before;
	int64_t gap = before->is_known ? batch->baseSequence - before->next_sequence : 1;

	if (before->is_known && batch->producerEpoch > before->epoch && batch->baseSequence > 0)
		return idempotent_incident("A producer raises its epoch without starting again at sequence 0", 0,
					   produce_step(1, batch->baseSequence, first->code));
	if (gap <= 0 || gap >= INT32_MAX / 2)
		return refuse(first, "the batch does not follow a gap in its producer's sequence numbers", err);
	return idempotent_incident(
		before->is_known ? "A producer skips sequence numbers"
				 : "A producer skips sequence numbers (assumed; the capture lacks its earlier batch)",
		0, produce_step(0, 1 + gap, first->code));
}

/* ---- a topic's config ---- */

static bool is_invalid(const struct fb_configdefs *defs, json_t *config)
{
	const struct fb_configdef *def = fb_configdef_find(defs, FB_TOPIC, kw_str(cf_text(config, "name")));
	struct kw_arena arena = {0};
	const char *message;
	bool is_invalid = !def || !fb_config_parse_check(def, kw_str(cf_text(config, "value")), &arena, &message);

	kw_arena_fini(&arena);
	return is_invalid;
}

/* Creating a topic validates its configs as altering one does. An unknown config's value may be a secret. */
static json_t *config_incident(const struct cf_first_rejection *first, const char *release, struct kt_err *err)
{
	struct fb_configdefs *defs = release ? fb_configdefs_new_as_of(release) : fb_configdefs_new();
	json_t *config, *invalid = NULL, *args;
	const char *name;
	size_t i;

	json_array_foreach (defs ? first->configs : NULL, i, config)
		invalid = !invalid && is_invalid(defs, config) ? config : invalid;
	name = cf_text(invalid, "name");
	args = !invalid ? NULL
			: json_pack("{s:s, s:s, s:{s:[{s:s, s:i, s:i, s:[{s:s, s:s}]}], s:i}}", "api", "CreateTopics",
				    "at", "topics[0]", "body", "topics", "name", "${run}-new", "numPartitions", 1,
				    "replicationFactor", -1, "configs", "name", name, "value",
				    fb_configdef_find(defs, FB_TOPIC, kw_str(name)) ? cf_text(invalid, "value") : "x",
				    "timeoutMs", COORDINATOR_WAIT_MS);
	fb_configdefs_free(defs);
	if (!args)
		return refuse(first, "no single topic config of the request is invalid in this release (see --release)",
			      err);
	return json_pack("{s:s, s:o, s:[], s:s, s:{s:s}, s:[o]}", "id", "incident", "title",
			 json_sprintf("A client sets an invalid topic config %s", name), "source", "text",
			 "This step causes the recorded error. Of the capture, it holds only that config.", "topic",
			 "name", "incident", "steps", step_of("send", args, first->code));
}

json_t *cf_rejection_to_incident(struct cf_recorded *recorded, const char *release, const struct kt_list *topic_configs,
				 bool mask, struct kt_err *err)
{
	const struct cf_first_rejection *first = &recorded->first;
	bool is_fenced = cf_is_fencing(first->code);
	struct kw_batch batch = {0};
	bool has_batch = first->records.n >= KW_B_RECORDS &&
			 kw_batch_parse(first->records.p, first->records.n, &batch, NULL) == 0;

	if (!first->code) {
		kt_fail(err, KT_ETYPE,
			"no incident file was written, because no invalid batch or frame explains the rejection. "
			"If the broker disconnected, --release shows whether it lacks the request's version, and "
			"--topic-config whether a config rejects a write with acks=0");
		return NULL;
	}
	if (first->code == KW_ERR_INVALID_CONFIG)
		return config_incident(first, release, err);
	if (first->api == KW_API_Produce && first->code == KW_ERR_PRODUCER_FENCED)
		return refuse(first, "Kafka returns INVALID_PRODUCER_EPOCH to a fenced write", err);
	if (first->records.n > KW_B_MAGIC && first->records.p[KW_B_MAGIC] < 2 && !kc_is_retriable(first->code))
		return refuse(first, "for messages of magic 0 and 1, give the cause with --topic-config", err);
	if (is_fenced && has_batch && !(batch.attributes & KW_A_TRANSACTIONAL))
		return idempotent_incident("A producer returns to an earlier epoch", 1,
					   produce_step(0, 1, first->code));
	if (is_fenced)
		return fenced_incident(first, err);
	if (!has_batch || cf_is_denial(first->code) || kc_is_retriable(first->code))
		return refuse(first, "the cause is in the cluster's state or settings", err);
	if (first->code == KW_ERR_OUT_OF_ORDER_SEQUENCE_NUMBER)
		return sequence_incident(first, &batch, err);
	return batch_incident(recorded, release, topic_configs, mask, err);
}
