#include "conformance/report/testcases.h"

#include <string.h>

#include "conformance/report/proposals.h"
#include "conformance/report/rows.h"

static json_t *test_row(const char *id, enum cf_verdict verdict, const char *title, const char *reason)
{
	return json_pack("{s:s, s:s%, s:s, s:s, s:s}", "id", id, "family", id, strcspn(id, "."), "verdict",
			 cf_verdict_word(verdict), "title", title, "reason", reason);
}

/* Returns a new reference to the row, or to a copy with the outcome that the baseline gives it. */
static json_t *with_outcome(json_t *row)
{
	enum cf_verdict outcome = cf_row_outcome(row);

	if (outcome == cf_row_verdict(row))
		return json_incref(row);
	json_t *copy = json_copy(row);

	json_object_set_new(copy, "verdict", json_string(cf_verdict_word(outcome)));
	json_object_set_new(copy, "reason",
			    json_sprintf("%s: %s",
					 outcome == CF_FAIL ? "no longer tested (the baseline run tested it)"
							    : "did not pass in the baseline run either",
					 cf_text(row, "reason")));
	return copy;
}

static json_t *required_row(json_t *workflow)
{
	char id[100], reason[1200];

	snprintf(id, sizeof id, "workflows.%s", cf_text(workflow, "name"));
	snprintf(reason, sizeof reason, "%s: %s", cf_text(workflow, "status"), cf_text(workflow, "reason"));
	kt_clean(id);
	kt_clean(reason);
	return test_row(id, cf_workflow_unmet(workflow) ? CF_FAIL : CF_PASS, "A workflow named by --require must work",
			reason);
}

/* A KIP's failure is an expected one if a baseline or a profile lets the run pass. */
static void add_proposals(json_t *rows, json_t *result)
{
	enum cf_verdict failure = cf_integer(result, "exit", 0) == KT_EXIT_VERDICT ? CF_FAIL : CF_XFAIL;
	json_t *entry;
	size_t i;

	json_array_foreach (json_object_get(result, "subjects"), i, entry) {
		struct cf_line line = cf_line_of(entry);
		enum cf_verdict verdict = strcmp(line.word, "pass") == 0 ? CF_PASS : CF_UNSUPPORTED;
		char id[100];

		snprintf(id, sizeof id, "proposals.%s", cf_text(entry, "kip"));
		if (*cf_text(entry, "kip"))
			json_array_append_new(rows, test_row(id, line.is_bad ? failure : verdict,
							     cf_text(entry, "name"), line.remark));
	}
}

json_t *cf_testcases(json_t *result)
{
	json_t *rows = json_array(), *item, *id;
	const char *incomplete = cf_result_incomplete(result);
	size_t i;

	if (cf_is_about_proposals(result))
		add_proposals(rows, result);
	json_array_foreach (json_object_get(result, "cases"), i, item)
		json_array_append_new(rows, with_outcome(item));
	json_array_foreach (json_object_get(result, "workflows"), i, item)
		if (cf_flag(item, "required"))
			json_array_append_new(rows, required_row(item));
	json_array_foreach (json_object_get(result, "notRun"), i, id)
		if (json_is_string(id))
			json_array_append_new(rows, test_row(json_string_value(id), CF_DISABLED, "",
							     "not run: the run stopped early"));
	if (incomplete)
		json_array_append_new(
			rows,
			test_row("run.complete", CF_INCONCLUSIVE,
				 "The run must finish, test at least one case and revert its cluster-wide changes",
				 incomplete));
	return rows;
}
