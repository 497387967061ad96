#include "conformance/run/rules/causes.h"

#include <string.h>

#include "conformance/base/reaction.h"
#include "conformance/run/result/row_view.h"

/* A broker that fails more checks of one grid than this lacks their common validation, which is one thing to fix.
 * The checks of batches stay apart, because they differ in what consumers then do. */
enum { SEPARATE_CAUSES_MAX = 8 };

/* The value of a config names its rule. */
void cf_cause_add_value(json_t *problem, const struct cf_rule *rule, const char *path, const char *value)
{
	const char *relation = cf_row_kind(problem) == CF_KIND_REJECTED ? "a value within" : "a violation of";
	json_t *text = strstr(value, rule->name) ? json_sprintf("%s (%s)", value, path)
						 : json_sprintf("%s \"%s\" (%s)", relation, rule->name, path);

	json_object_update_missing_new(problem, json_pack("{s:i}", "rightError", rule->error));
	json_object_update_missing_new(cf_object_member(problem, "values"), json_pack("{s:o}", rule->name, text));
}

/* Returns the finding, new. `values` maps rules to texts. */
static json_t *finding_of(json_t *problem, json_t *values)
{
	int api = kw_api_key(cf_text(json_object_get(problem, "evidence"), "api")), error = cf_error_code(problem);
	json_t *finding = json_copy(problem), *texts = json_array(), *text;
	char list[CF_LIST_SIZE];
	const char *rule;

	json_object_foreach (values, rule, text)
		json_array_append(texts, text);
	cf_join_shortened(texts, list);
	json_decref(texts);
	if (cf_row_kind(problem) == CF_KIND_WRONG_ERROR)
		text = json_sprintf("%s for %s, which makes clients %s rather than %s", kw_error_name(error), list,
				    cf_client_reaction(api, error),
				    cf_client_reaction(api, (int)cf_integer(problem, "rightError", 0)));
	else if (error)
		text = json_sprintf("%s for %s", kw_error_name(error), list);
	else
		text = json_sprintf("the broker accepted %s", list);
	json_object_set_new(finding, "reason", text);
	json_object_del(finding, "values");
	json_object_del(finding, "rightError");
	return finding;
}

/* Returns a new array, the worst first. `accepted` gets the values of all missing checks. */
static json_t *list_findings(const struct cf_problems *problems, json_t *accepted)
{
	json_t *findings = json_array(), *problem;
	size_t i;

	for (int rank = CF_WORST_RANK; rank > 0; rank--) {
		json_array_foreach (problems->list, i, problem) {
			if (cf_problem_rank(cf_row_kind(problem)) != rank)
				continue;
			json_array_append_new(findings, finding_of(problem, json_object_get(problem, "values")));
			if (rank == CF_WORST_RANK)
				json_object_update(accepted, json_object_get(problem, "values"));
		}
		if (rank == CF_WORST_RANK && json_array_size(findings) > SEPARATE_CAUSES_MAX &&
		    cf_row_kind(problems->worst) != CF_KIND_INVALID_RECORDS) {
			json_array_clear(findings);
			json_array_append_new(findings, finding_of(problems->worst, accepted));
		}
	}
	return findings;
}

/* An early end and the failures before it must not hide each other. It becomes one more finding, and its obstacle
 * still makes the runner repeat the case, unless the broker has accepted wrong data. */
static void add_early_end(struct cf_call *call, json_t *findings)
{
	struct cf_problem end = cf_problem_of_call(call);

	if (end.kind)
		json_array_append_new(findings, cf_problem_json(end, "field"));
	if (!call->obstacle && end.kind != CF_KIND_UNREADABLE)
		call->obstacle = CF_OBSTACLE_TIMEOUT;
}

void cf_causes_fail_call(const struct cf_problems *problems, struct cf_call *call, json_t *subject)
{
	json_t *accepted = json_object(), *findings = list_findings(problems, accepted);
	json_t *own =
		finding_of(problems->worst,
			   json_object_size(accepted) > 0 ? accepted : json_object_get(problems->worst, "values"));
	struct cf_problems at_end = *problems; /* only what ended the grid can excuse its failure */
	bool has_session_ended = call->out->session_ended;

	if (!cf_call_ok(call))
		add_early_end(call, findings);
	at_end.met = call->run->session.current->met;
	at_end.obstacle = call->obstacle;
	cf_problems_fail_call(&at_end, call, "%s", cf_text(own, "reason"));
	call->out->session_ended = has_session_ended;
	json_object_del(json_array_get(findings, 0), "evidence"); /* it is the step's own */
	json_object_set(subject, "missingCheck", json_object_get(own, "field"));
	if (json_array_size(findings) > 1)
		json_object_set(subject, CF_FINDINGS, findings);
	json_decref(own);
	json_decref(findings);
	json_decref(accepted);
}
