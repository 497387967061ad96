#include "conformance/run/result/witnesses.h"

#include <string.h>

static bool is_witness(json_t *row)
{
	return strcmp(cf_text(row, "family"), CF_WITNESS_FAMILY) == 0;
}

json_t *cf_row_client_report(json_t *row)
{
	json_t *step;
	size_t i;

	json_array_foreach (json_object_get(row, "steps"), i, step)
		if (strcmp(cf_text(step, "verb"), "client") == 0 && *cf_text(json_object_get(step, "got"), "client"))
			return json_object_get(step, "got");
	return NULL;
}

/* A client names another workflow while it only prepares its task. Wrong data in its log may have decided the row. */
bool cf_row_fails_task(json_t *row)
{
	json_t *report = cf_row_client_report(row);
	enum cf_verdict verdict = cf_row_verdict(row);

	return is_witness(row) && (verdict == CF_FAIL || verdict == CF_XFAIL) && json_object_get(report, "failure") &&
	       !cf_flag(report, "taskDone") && !*cf_text(report, "workflow") && !*cf_text(row, "when");
}

json_t *cf_witnesses_among(json_t *rows)
{
	json_t *witnesses = json_array(), *row;
	const char *id;

	json_object_foreach (rows, id, row) {
		json_t *report = cf_row_client_report(row);
		enum cf_verdict verdict = cf_row_verdict(row);
		bool is_done = cf_flag(report, "taskDone");

		if (!is_witness(row) || (!is_done && (verdict == CF_UNSUPPORTED || verdict == CF_DISABLED)))
			continue;
		const char *task = is_done ? CF_TASK_DONE : cf_row_fails_task(row) ? CF_TASK_FAILED : CF_TASK_OPEN;

		json_array_append_new(witnesses, json_pack("{s:s, s:s, s:O*, s:O*, s:O*}", "case", id, "task", task,
							   "client", json_object_get(report, "client"), "release",
							   json_object_get(report, "release"), "versions",
							   json_object_get(report, "versions")));
	}
	return witnesses;
}
