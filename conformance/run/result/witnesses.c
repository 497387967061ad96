#include "conformance/run/result/witnesses.h"

#include <string.h>

#include "conformance/run/result/workflows.h"
#include "conformance/run/session/verb_table.h"

const char *const cf_witness_states[] = {"done", "failed", "unsupported", "open"};

enum cf_witness_state cf_witness_state_find(const char *word)
{
	enum cf_witness_state state = CF_WITNESS_DONE;

	while (state < CF_WITNESS_OPEN && strcmp(cf_witness_states[state], word) != 0)
		state++;
	return state;
}

json_t *cf_row_client_report(json_t *row)
{
	json_t *step;
	size_t i;

	json_array_foreach (json_object_get(row, "steps"), i, step)
		if (cf_step_row_has(step, CF_VERB_RUNS_CLIENT) && *cf_text(json_object_get(step, "got"), "client"))
			return json_object_get(step, "got");
	return NULL;
}

/* Wrong data in the client's log, or a crash of the broker, may have decided the row. */
bool cf_row_fails_task(json_t *row)
{
	json_t *report = cf_row_client_report(row);
	const char *prepares = cf_text(report, "workflow");

	return *cf_text(row, "task") && cf_has_failed(row) && json_object_get(report, "failure") &&
	       (!*prepares || strcmp(prepares, cf_text(row, "workflow")) == 0);
}

static enum cf_witness_state state_of(json_t *row, bool has_java)
{
	json_t *report = cf_row_client_report(row);

	if (cf_row_fails_task(row))
		return CF_WITNESS_FAILED;
	if ((cf_row_verdict(row) == CF_UNSUPPORTED && !cf_flag(row, "lacksAcl") && !cf_flag(row, "mayBeDenied")) ||
	    (!has_java && strcmp(cf_text(row, "client"), CF_JAVA) == 0))
		return CF_WITNESS_UNSUPPORTED;
	return cf_verdict_judged(cf_row_verdict(row)) && report && !json_object_get(report, "failure")
		       ? CF_WITNESS_DONE
		       : CF_WITNESS_OPEN;
}

json_t *cf_witnesses_among(json_t *rows, bool has_java)
{
	json_t *witnesses = json_array(), *row;
	const char *id;

	json_object_foreach (rows, id, row) {
		if (!*cf_text(row, "task"))
			continue;
		json_t *report = cf_row_client_report(row);
		enum cf_witness_state state = state_of(row, has_java);
		const char *reason = state == CF_WITNESS_FAILED ? cf_text(report, "failure") : cf_row_why_untested(row);

		json_array_append_new(witnesses, json_pack("{s:s, s:s, s:s, s:s, s:s*, s:O*, s:O*, s:O*}", "case", id,
							   "name", cf_text(row, "task"), "client",
							   cf_text(row, "client"), "task", cf_witness_states[state],
							   "reason", state == CF_WITNESS_DONE ? NULL : reason,
							   "release", json_object_get(report, "release"), "outdated",
							   json_object_get(report, "outdated"), "versions",
							   json_object_get(report, "versions")));
	}
	return witnesses;
}
