/* Collects the findings of the rules' cases for the reports. */
#include "conformance/base/vars.h"
#include "conformance/policy/policy.h"
#include "conformance/run/result/result.h"

/* The subject of the last step of one of the rule's cases; NULL if the case was not judged. */
static json_t *subject_of(json_t *rows, const struct cf_rule *rule, const char *name)
{
	char path[200];

	snprintf(path, sizeof path, "[id=%s.%s]", rule->id, name);
	json_t *row = cf_at(rows, path), *steps = json_object_get(row, "steps");

	if (!row || !cf_verdict_judged(cf_row_verdict(row)))
		return NULL;
	return json_object_get(json_array_get(steps, json_array_size(steps) - 1), "got");
}

/* Samples without a response say nothing about the set-up. */
static const char *setup_mistake(json_t *rows, const struct cf_rule *rule)
{
	if (rule->kind != CF_RULE_RECORDS)
		return NULL;
	json_t *valid = subject_of(rows, rule, "valid"), *invalid = subject_of(rows, rule, "invalid");
	json_t *derived = subject_of(rows, rule, "derived");

	if (cf_integer(valid, "accepted", 1) == 0 && cf_integer(valid, "rejected", 0) > 0)
		return "no valid sample was accepted";
	if (cf_integer(invalid, "rejected", rule->invalid.n > 0) == 0 &&
	    cf_integer(derived, "rejected", rule->derived.n > 0) == 0 &&
	    cf_integer(invalid, "accepted", 0) + cf_integer(derived, "accepted", 0) > 0)
		return "no invalid sample was rejected";
	return NULL;
}

static void add_samples(json_t *policy, json_t *row)
{
	bool is_named = cf_flag(cf_at(row, "steps[0].got"), "named");
	json_t *step;
	size_t i;

	json_array_foreach (json_object_get(row, "steps"), i, step) {
		json_t *got = json_object_get(step, "got"), *sample;
		size_t k;

		json_array_foreach (json_object_get(got, "wrong"), k, sample)
			cf_append_unique(json_object_get(policy, "samples"), json_incref(sample));
		if (is_named)
			json_array_extend(json_object_get(policy, "stored"), json_object_get(got, "stored"));
	}
}

static void add_route(json_t *policy, json_t *row)
{
	const char *id = cf_text(row, "id");
	json_t *got = cf_at(row, "steps[0].got");
	bool is_tested = cf_verdict_judged(cf_row_verdict(row)) && json_object_get(got, "route");

	json_array_append_new(json_object_get(policy, "routes"),
			      json_pack("{s:s, s:s, s:O*, s:O*}", "case", id, "state",
					is_tested ? cf_text(got, "route") : "untested", "command",
					json_object_get(got, "command"), "lenient", json_object_get(got, "lenient")));
}

static void add_unbroken(json_t *policy, json_t *rows, const struct cf_rule *rule)
{
	json_t *assertion;
	size_t i;

	if (!subject_of(rows, rule, "derived"))
		return;
	json_array_foreach (rule->unbroken, i, assertion)
		json_array_append_new(json_object_get(policy, "unbroken"),
				      json_pack("{s:s, s:O}", "rule", rule->id, "assertion", assertion));
}

void cf_rules_summarize(const struct cf_rules *rules, json_t *result)
{
	if (rules->n == 0)
		return;
	json_t *policy = json_pack("{s:[], s:[], s:[], s:[]}", "samples", "stored", "routes", "unbroken");
	json_t *rows = json_object_get(result, "cases"), *row;
	size_t i;

	json_array_foreach (rows, i, row) {
		add_samples(policy, row);
		if (kt_json_has_string(rules->routes, cf_text(row, "id")))
			add_route(policy, row);
	}
	for (i = 0; i < rules->n; i++)
		add_unbroken(policy, rows, &rules->v[i]);
	for (i = 0; i < rules->n && !json_object_get(policy, "warning"); i++) {
		const char *mistake = setup_mistake(rows, &rules->v[i]);

		if (mistake)
			json_object_set_new(
				policy, "warning",
				json_sprintf("your rule or the samples of %s are probably set up wrongly, because %s",
					     rules->v[i].id, mistake));
	}
	json_object_set_new(result, "policy", policy);
}

void cf_rules_print_plan(FILE *out, const struct cf_rules *rules)
{
	if (rules->topic_template)
		fprintf(out, "Topics would instead be named %s, where {id} begins with \"kassay\".\n",
			rules->topic_template);
	for (const struct cf_rule *rule = rules->v; rule && rule < rules->v + rules->n; rule++)
		if (rule->topic)
			fprintf(out, "Samples would remain in the topic %s, which needs Read and Write.\n",
				rule->topic);
}
