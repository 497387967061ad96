#include "conformance/suite/traits.h"

#include <fnmatch.h>
#include <string.h>

#include "conformance/base/difference.h"
#include "conformance/base/protocol.h"

/* Configs are given as an object, as an array of names, or as an array of {"name"}. */
static void add_names(json_t *names, json_t *configs)
{
	const char *name;
	json_t *entry;
	size_t i;

	json_object_foreach (configs, name, entry)
		json_object_set_new(names, name, json_true());
	json_array_foreach (configs, i, entry)
		json_object_set_new(names, json_is_string(entry) ? json_string_value(entry) : cf_text(entry, "name"),
				    json_true());
}

static void add_configs(json_t *names, json_t *json)
{
	static const char *const lists[] = {"configs", "optionalConfigs", "set", "delete", "append", "subtract", NULL};
	const char *member;
	json_t *child;
	size_t i;

	json_array_foreach (json, i, child)
		add_configs(names, child);
	json_object_foreach (json, member, child) {
		if (cf_has_text(lists, member))
			add_names(names, child);
		else
			add_configs(names, child);
	}
}

bool cf_steps_fill_grid(const struct cf_steps *steps)
{
	return cf_steps_have_verb(steps, "batchRules") || cf_steps_have_verb(steps, "configRules") ||
	       cf_steps_have_verb(steps, "requestRules");
}

bool cf_control_writes(json_t *args)
{
	return json_object_get(args, "method") && strcmp(cf_text(args, "method"), "GET") != 0;
}

static bool controls_broker(const struct cf_step *step)
{
	return strcmp(step->verb->name, "control") == 0 && cf_control_writes(step->args);
}

static bool restarts_node(const struct cf_step *step)
{
	return strcmp(step->verb->name, "restart") == 0 ||
	       (controls_broker(step) && fnmatch("/v1/nodes/*start", cf_text(step->args, "path"), 0) == 0);
}

bool cf_step_hides_changes(const struct cf_step *step)
{
	static const char *const verbs[] = {"age", "bounce", "client", "restart", NULL};

	return cf_has_text(verbs, step->verb->name) || controls_broker(step);
}

bool cf_step_removes_records(const struct cf_step *step)
{
	static const char *const verbs[] = {"trim", "compact", "deleteTopic", "restart", NULL};
	int api = kw_api_key(cf_text(step->args, "api"));

	return cf_has_text(verbs, step->verb->name) || controls_broker(step) || api == KW_API_DeleteRecords ||
	       api == KW_API_DeleteTopics;
}

enum cf_case_event cf_step_event(const struct cf_step *step)
{
	static const struct {
		const char *verb, *api;
		enum cf_case_event event;
	} causes[] = {
		{"bounce", NULL, CF_EVENT_RESTART},
		{"restart", NULL, CF_EVENT_RESTART},
		{"age", NULL, CF_EVENT_AGE},
		{"compact", NULL, CF_EVENT_COMPACTION},
		{"trim", "DeleteRecords", CF_EVENT_TRIM},
		{"growTopic", "CreatePartitions", CF_EVENT_GROWTH},
		{"deleteTopic", "DeleteTopics", CF_EVENT_DELETION},
		{"alter", "IncrementalAlterConfigs", CF_EVENT_CONFIG},
		{"move", NULL, CF_EVENT_MOVE},
		{"", "TxnOffsetCommit", CF_EVENT_TRANSACTIONAL_COMMIT},
	};
	const char *error = step->nalternatives ? json_string_value(step->alternatives->error) : NULL;
	int code = 0;

	if (error && kw_error_code(error, &code) == 0 && code)
		return cf_is_denial(code) && strcmp(step->verb->name, "fetch") != 0 ? CF_EVENT_DENIAL : CF_NO_EVENT;
	if (strcmp(step->verb->name, "commit") == 0 && cf_flag(step->args, "transactional"))
		return CF_EVENT_TRANSACTIONAL_COMMIT;
	for (size_t i = 0; i < sizeof causes / sizeof *causes; i++)
		if (strcmp(step->verb->name, causes[i].verb) == 0 ||
		    (causes[i].api && strcmp(cf_text(step->args, "api"), causes[i].api) == 0))
			return causes[i].event;
	return CF_NO_EVENT;
}

bool cf_steps_have_verb(const struct cf_steps *steps, const char *verb)
{
	for (size_t i = 0; i < steps->n; i++)
		if (strcmp(steps->v[i].verb->name, verb) == 0)
			return true;
	return false;
}

bool cf_step_expects(const struct cf_step *step, const char *word)
{
	for (size_t i = 0; i < step->nalternatives; i++)
		if (cf_mentions(step->alternatives[i].json, word))
			return true;
	return false;
}

bool cf_step_expects_success(const struct cf_step *step)
{
	for (size_t i = 0; i < step->nalternatives; i++) {
		const char *error = json_string_value(step->alternatives[i].error);

		if (!error || strcmp(error, "NONE") != 0)
			return false;
	}
	return step->nalternatives > 0 || strcmp(step->verb->name, "observing") == 0;
}

struct cf_traits cf_traits_of(json_t *topics, const struct cf_steps *steps)
{
	struct cf_traits traits = {.configs = json_object()};

	add_configs(traits.configs, topics);
	for (size_t i = 0; i < steps->n; i++) {
		const struct cf_step *step = &steps->v[i];

		if (i > 0 && step->args == step[-1].args) /* of a repeated block */
			continue;
		add_configs(traits.configs, step->args);
		traits.sets_timestamps |= cf_mentions(step->args, "baseTimestamp");
		traits.shifts_timestamps |= cf_mentions(step->args, "timeShiftMs");
		traits.removes_records |= cf_step_removes_records(step);
		traits.restarts_node |= restarts_node(step);
		traits.observes_broker |= strncmp(step->verb->name, "observed", strlen("observed")) == 0;
		traits.places_replicas |= cf_mentions(step->args, "assignments") &&
					  cf_mentions(step->args, "$otherBroker") && step->nalternatives > 0 &&
					  cf_mentions(step->alternatives[0].json, "NONE");
		traits.checks_replicas |= cf_step_expects(step, "replicationFactor") ||
					  cf_step_expects(step, "replicaNodes") || cf_step_expects(step, "isrNodes");
	}
	traits.removes_records |= cf_traits_set_config(&traits, "cleanup.policy") ||
				  cf_traits_set_config(&traits, "retention.ms") ||
				  cf_traits_set_config(&traits, "retention.bytes");
	return traits;
}
