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

static bool has_only(json_t *object, const char *const *members)
{
	const char *name;
	json_t *value;

	json_object_foreach (object, name, value)
		if (!cf_has_text(members, name))
			return false;
	return true;
}

/* Whether a step does what every application does, without an option. */
static bool is_ordinary(const struct cf_step *step)
{
	static const char *const verbs[] = {"init", "write", "group", "commit", "shareJoin", NULL};
	static const char *const plain[] = {"topic", "topics",		"partitions", "batches", "records",
					    "keys",  "transactionalId", "join",	      "offsets", NULL};
	json_t *members = json_object_get(step->args, "join");

	return cf_has_text(verbs, step->verb->name) && step->nalternatives == 0 && !step->misroute && !step->drawn &&
	       has_only(step->args, plain) && json_object_size(members) <= 1 &&
	       has_only(json_object_iter_value(json_object_iter(members)), plain);
}

/* A case does not say which step brings its condition about. But that cannot be a first producer, a first write, a
 * first member or a first commit at its start, unless the case has nothing else. */
static size_t count_preparation(const struct cf_steps *steps)
{
	for (size_t n = 0; n < steps->n; n++)
		if (!is_ordinary(&steps->v[n]) ||
		    cf_steps_have_verb(&(struct cf_steps){steps->v, n, n}, steps->v[n].verb->name))
			return n;
	return 0;
}

struct cf_traits cf_traits_of(json_t *topics, const struct cf_steps *steps)
{
	struct cf_traits traits = {.configs = json_object(), .preparation = count_preparation(steps)};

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
