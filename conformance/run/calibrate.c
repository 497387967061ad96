#include "conformance/run/calibrate.h"

#include <string.h>

#include "conformance/base/run_name.h"
#include "conformance/base/vars.h"
#include "conformance/run/run.h"

#define LONG_MAX_TEXT "9223372036854775807"

/* Kafka's defaults, except that retention is off: many cases write records with old timestamps. */
static const struct {
	const char *name, *value;
} assumed[] = {
	{"cleanup.policy", "delete"},
	{"compression.type", "producer"},
	{"max.decompressed.message.bytes", "2147483639"},
	{"max.message.bytes", "1048588"},
	{"message.timestamp.after.max.ms", "3600000"},
	{"message.timestamp.before.max.ms", LONG_MAX_TEXT},
	{"message.timestamp.difference.max.ms", LONG_MAX_TEXT},
	{"message.timestamp.type", "CreateTime"},
	{"min.insync.replicas", "1"},
	{"retention.bytes", "-1"},
	{"retention.ms", "-1"},
	{"segment.bytes", "1073741824"},
	{"segment.jitter.ms", "0"},
	{"segment.ms", "604800000"},
};

/* A policy may forbid a value. Pinning it anyway would keep every case from running. */
static bool accepts(struct cf_link *link, const char *topic, const char *name, const char *value)
{
	struct kt_err err = {0};
	json_t *response;
	bool accepted;

	cf_link_call(link, KW_API_CreateTopics, CF_LATEST,
		     json_pack("{s:[{s:s+, s:i, s:i, s:[{s:s, s:s}]}], s:b}", "topics", "name", topic, "-pin",
			       "numPartitions", 1, "replicationFactor", -1, "configs", "name", name, "value", value,
			       "validateOnly", 1),
		     &response, &err);
	accepted = response && !cf_find_error(response, cf_is_denial) &&
		   cf_error_code(cf_at(response, "topics[0]")) != KW_ERR_INVALID_CONFIG;
	json_decref(response);
	return accepted;
}

/* If an ACL hides the defaults, every value that the broker accepts is pinned. */
static void choose_pins(struct cf_target *target, struct cf_link *link, const char *topic, bool hidden)
{
	target->pins = json_object();
	for (size_t i = 0; i < sizeof assumed / sizeof *assumed; i++) {
		const char *name = assumed[i].name, *value = assumed[i].value;
		const char *actual = json_string_value(json_object_get(target->settings, name));

		if ((hidden || (actual && strcmp(actual, value) != 0)) && accepts(link, topic, name, value))
			json_object_set_new(target->pins, name, json_string(value));
	}
}

static void read_defaults(struct cf_target *target, const char *topic)
{
	struct cf_link link = cf_target_broker(target);
	struct kt_err err = {0};
	json_t *response;

	cf_link_call(&link, KW_API_DescribeConfigs, CF_LATEST,
		     json_pack("{s:[{s:i, s:s, s:n}]}", "resources", "resourceType", CF_CONFIG_TOPIC, "resourceName",
			       topic, "configurationKeys"),
		     &response, &err);
	cf_target_add_settings(target, response);
	choose_pins(target, &link, topic, cf_find_error(response, cf_is_denial) != 0);
	json_decref(response);
	cf_link_close(&link);
}

static bool cannot_delete(const struct cf_target *target, const char *failure)
{
	int min, max;

	return !cf_target_lists(target->apis, KW_API_DeleteTopics, &min, &max) ||
	       strstr(failure, kw_error_name(KW_ERR_TOPIC_DELETION_DISABLED)) ||
	       strstr(failure, kw_error_name(KW_ERR_TOPIC_AUTHORIZATION_FAILED));
}

void cf_calibrate(struct cf_target *target)
{
	char name[CF_RUN_NAME_SIZE], failure[500] = "";
	struct kt_err err = {0};
	struct cf_run run;

	cf_run_name_new(name);
	cf_run_init(&run, target, name, 0);
	if (cf_topic_create(&run, cf_text(run.vars, "run"), NULL, NULL, &err) == 0)
		read_defaults(target, cf_text(run.vars, "run"));
	cf_run_undo(&run, failure, sizeof failure);
	target->keeps_topics = *failure && cannot_delete(target, failure);
	if (!*failure && !err.code)
		json_object_set_new(target->settings, "delete.topic.enable", json_string("true"));
	cf_run_fini(&run);
}
