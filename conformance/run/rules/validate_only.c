#include "conformance/run/rules/validate_only.h"

#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/run/verdict/watch.h"
#include "conformance/target/new_topic.h"
#include "conformance/target/resend.h"

static int ask(struct cf_grid *grid, int api, json_t *body)
{
	return cf_grid_ask(grid, (struct cf_destination){0}, api, CF_ANY_VERSION, body);
}

/* The second request really creates the topic, which fails if the first one has. The third shows that the broker
 * rejects a duplicate at all. */
bool cf_only_validates_creation(struct cf_grid *grid)
{
	const struct cf_run *run = grid->call.run;
	char name[CF_ID_SIZE];
	struct cf_new_topic topic = {.name = name, .dry = true};
	int min, max;

	snprintf(name, sizeof name, "%s-%zu-trial", json_string_value(run->prefix), json_array_size(run->topics));
	if (run->target->ignores_validate_only ||
	    !cf_target_lists(run->target->apis, KW_API_CreateTopics, &min, &max) || max == 0 ||
	    ask(grid, KW_API_CreateTopics, cf_new_topic_request(run->target, &topic)))
		return false;
	topic.dry = false;
	if (ask(grid, KW_API_CreateTopics, cf_new_topic_request(run->target, &topic)))
		return false;
	int error = ask(grid, KW_API_CreateTopics, cf_new_topic_request(run->target, &topic));

	return error && error != CF_DECLINED;
}

static bool validates_illegal_name(json_t *args)
{
	json_t *body = json_object_get(args, "body"), *topic;
	size_t i;

	if (kw_api_key(cf_text(args, "api")) != KW_API_CreateTopics || !cf_flag(body, "validateOnly"))
		return false;
	json_array_foreach (json_object_get(body, "topics"), i, topic)
		if (!cf_is_legal_topic_name(cf_text(topic, "name")))
			return true;
	return false;
}

int cf_guard_topic_names(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	struct cf_grid trial = {0};

	if (!validates_illegal_name(args) || !cf_call_begin(&trial.call, run, args, out, err))
		return err->code;
	bool is_safe = cf_only_validates_creation(&trial);

	if (err->code) {
		out->kind = trial.call.kind;
		return err->code;
	}
	cf_outcome_fini(out);
	if (is_safe)
		return 0;
	out->obstacle = trial.call.obstacle;
	if (trial.denial_error) {
		run->met = trial.denial;
		return kt_fail(err, KT_EABSENT, "%s", run->met.reason);
	}
	if (trial.call.error)
		return kt_fail(err, KT_EPEER, "cannot try validateOnly: %s", trial.call.message);
	cf_meet(run, CF_OBSTACLE_GUARD,
		"a topic with this name could damage the cluster, and " CF_UNPROVEN_VALIDATE_ONLY);
	return kt_fail(err, KT_EUSAGE, "%s", run->met.reason);
}

static int set_config(struct cf_grid *grid, int api, const char *topic, const char *name, const char *value,
		      bool validate_only)
{
	return ask(grid, api,
		   json_pack("{s:[{s:i, s:s, s:[{s:s, s:s}]}], s:b}", "resources", "resourceType", CF_CONFIG_TOPIC,
			     "resourceName", topic, "configs", "name", name, "value", value, "validateOnly",
			     validate_only));
}

static bool has_value(json_t *described, const char *name, const char *value)
{
	char path[100];

	snprintf(path, sizeof path, "results[0].configs[name=%s]", name);
	return strcmp(cf_text(cf_at(described, path), "value"), value) == 0;
}

/* A change takes time to show. So a real change of another config follows, and once that shows, the first would too. */
bool cf_only_validates_change(struct cf_grid *grid, int api, const char *topic)
{
	static const char validated[] = "retention.ms", applied[] = "segment.ms";
	const char *marker = api == KW_API_AlterConfigs ? "86399123" : "86399321";
	struct cf_call *call = &grid->call;
	int64_t deadline = kc_now_ms() + call->run->target->profile->timeout;
	int min, max;

	if (call->run->target->ignores_validate_only ||
	    !cf_target_lists(call->run->target->apis, KW_API_IncrementalAlterConfigs, &min, &max) ||
	    set_config(grid, api, topic, validated, marker, true) ||
	    set_config(grid, KW_API_IncrementalAlterConfigs, topic, applied, marker, false))
		return false;
	do {
		if (ask(grid, KW_API_DescribeConfigs, cf_describe_configs_body(CF_CONFIG_TOPIC, topic)))
			return false;
		if (has_value(call->out->body, applied, marker))
			return !has_value(call->out->body, validated, marker);
	} while (cf_retry_until(deadline));
	return false;
}
