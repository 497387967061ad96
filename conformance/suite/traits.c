#include "conformance/suite/traits.h"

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

int cf_step_api(const struct cf_step *step)
{
	return step->verb->flags & CF_VERB_HAS_API ? step->verb->api : kw_api_key(cf_text(step->args, "api"));
}

bool cf_step_sends_one_request(const struct cf_step *step)
{
	return cf_step_has(step, CF_VERB_TAKES_REQUEST) && !cf_step_has(step, CF_VERB_JUDGES_REJECTIONS);
}

bool cf_step_removes_records(const struct cf_step *step)
{
	int api = cf_step_api(step);

	return cf_step_has(step, CF_VERB_REMOVES_RECORDS) || api == KW_API_DeleteRecords || api == KW_API_DeleteTopics;
}

static enum cf_case_event event_of_api(int api)
{
	switch (api) {
	case KW_API_DeleteRecords:
		return CF_EVENT_TRIM;
	case KW_API_CreatePartitions:
		return CF_EVENT_GROWTH;
	case KW_API_DeleteTopics:
		return CF_EVENT_DELETION;
	case KW_API_IncrementalAlterConfigs:
		return CF_EVENT_CONFIG;
	case KW_API_TxnOffsetCommit:
		return CF_EVENT_TRANSACTIONAL_COMMIT;
	default:
		return CF_NO_EVENT;
	}
}

enum cf_case_event cf_step_event(const struct cf_step *step)
{
	const struct cf_verb *verb = step->verb;
	const char *error = step->nalternatives ? json_string_value(step->alternatives->error) : NULL;
	int code = 0;

	if (error && kw_error_code(error, &code) == 0 && code)
		return cf_is_denial(code) && cf_verb_api(verb) != KW_API_Fetch ? CF_EVENT_DENIAL : CF_NO_EVENT;
	if (verb->event && (!verb->event_arg || cf_flag(step->args, verb->event_arg)))
		return verb->event;
	return event_of_api(cf_step_api(step));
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
	return step->nalternatives > 0;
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
		traits.verb_flags |= cf_step_flags(step);
		traits.ages |= step->verb->event == CF_EVENT_AGE;
		traits.compacts |= step->verb->event == CF_EVENT_COMPACTION;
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
