#include "conformance/run/verdict/acceptance.h"

#include <string.h>

#include "conformance/base/protocol.h"
#include "conformance/base/vars.h"
#include "conformance/run/result/result.h"
#include "conformance/run/session/reads.h"
#include "conformance/run/session/route.h"
#include "conformance/run/session/verb_table.h"
#include "lib/wire/batch.h"

static bool lists_any(struct cf_run *run, enum cf_config_resource type, const char *resource, json_t *configs)
{
	json_t *response, *names, *name;
	bool is_listed = false;
	size_t i;

	response = cf_read_configs(cf_session_lookup(&run->session), type, resource, &(struct kt_err){0});
	names = cf_collect(response, "results.configs.name");
	json_array_foreach (names, i, name)
		is_listed |= json_is_string(name) && cf_mentions(configs, json_string_value(name));
	json_decref(names);
	json_decref(response);
	return is_listed;
}

/* The defaults show which configs a broker has. A resource of the case would also list what it has merely stored. */
static bool has_any(struct cf_run *run, const struct cf_outcome *out, json_t *configs)
{
	json_t *resources = json_object_get(json_object_get(out->evidence, "request"), "resources"), *value;
	char resource[300];
	const char *name;

	switch (cf_integer(json_array_get(resources, 0), "resourceType", CF_CONFIG_TOPIC)) {
	case CF_CONFIG_BROKER:
		snprintf(resource, sizeof resource, "%d", run->target->broker_id);
		return lists_any(run, CF_CONFIG_BROKER, resource, configs);
	case CF_CONFIG_GROUP:
		snprintf(resource, sizeof resource, "%s-unused", json_string_value(run->session.prefix));
		return lists_any(run, CF_CONFIG_GROUP, resource, configs);
	default:
		json_object_foreach (run->target->settings, name, value)
			if (cf_mentions(configs, name))
				return true;
		return false;
	}
}

bool cf_has_kept_codec(struct cf_run *run, json_t *topic)
{
	json_t *args = json_pack("{s:O}", "topic", topic);
	struct cf_outcome out = {0};
	struct cf_step_state side;

	cf_side_begin(&run->session, &side);
	if (args)
		cf_verb_fetch(&run->session, args, &out, &(struct kt_err){0});
	json_int_t attributes = cf_integer(cf_at(out.subject, "batches[0]"), "attributes", 0);

	cf_side_end(&run->session);
	cf_outcome_fini(&out);
	json_decref(args);
	return (attributes & KW_A_CODEC) != 0;
}

/* Whether the failure concerns only configs that the broker does not have. */
static bool is_unimplemented(struct cf_run *run, const struct cf_outcome *out, enum cf_kind kind)
{
	const struct cf_case *cas = run->instance->cas;
	json_t *named = json_object_get(out->subject, "wrongKinds");

	if (!(cas->family_flags & CF_FAMILY_RULES) ||
	    (kind != CF_KIND_ACCEPTED && kind != CF_KIND_INVALID_CONFIG && kind != CF_KIND_REJECTED))
		return false;
	if (cf_traits_set_config(&cas->traits, "compression.type") &&
	    cf_has_kept_codec(run, json_array_get(run->session.topics, 0)))
		return kind != CF_KIND_REJECTED;
	if (json_array_size(named) > 0)
		return !has_any(run, out, named);
	return json_object_size(cas->traits.configs) > 0 && !has_any(run, out, cas->traits.configs);
}

void cf_weigh_effect(struct cf_run *run, const struct cf_outcome *out, struct cf_judgement *j)
{
	const struct cf_case *cas = run->instance->cas;

	if (j->verdict != CF_FAIL || cf_case_level(cas) != CF_SHOULD || cf_kind_is_wrong_data(j->kind)) {
		j->is_harmless = false;
		return;
	}
	j->is_unimplemented = is_unimplemented(run, out, j->kind);
	j->is_harmless = (j->is_harmless && j->kind == j->found_as) || j->is_unimplemented ||
			 (cf_case_heaviest(cas)->origin == CF_KIT && cf_kinds[j->kind].harm != CF_REJECTED_VALID);
}
