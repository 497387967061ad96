#include "conformance/run/baseline.h"

static json_int_t steps_run(json_t *row)
{
	return (json_int_t)json_array_size(json_object_get(row, "steps"));
}

/* A case that fails earlier than before no longer gets through steps that passed. */
static bool is_worse(json_t *before, json_t *row)
{
	return (cf_flag(row, "crashed") && !cf_flag(before, "crashed")) ||
	       steps_run(row) < cf_integer(before, "steps", 0);
}

json_t *cf_baseline_load(const char *file, struct kt_err *warning, struct kt_err *err)
{
	json_t *result = cf_result_load(file, err), *baseline = result ? json_object() : NULL, *row;
	size_t i, not_run = json_array_size(json_object_get(result, "notRun"));

	if (not_run > 0)
		kt_fail(warning, KT_EUSAGE,
			"warning: the baseline %s is incomplete: %zu of its cases did not run, so they have no "
			"earlier result. If they fail now, they count as new failures",
			file, not_run);
	else if (result && cf_result_incomplete(result))
		kt_fail(warning, KT_EUSAGE, "warning: the baseline %s is incomplete. %s", file,
			cf_result_incomplete(result));
	json_array_foreach (json_object_get(result, "cases"), i, row)
		json_object_set_new(baseline, cf_text(row, "id"),
				    json_pack("{s:s, s:b, s:I}", "verdict", cf_text(row, "verdict"), "crashed",
					      cf_flag(row, "crashed"), "steps", steps_run(row)));
	json_decref(result);
	return baseline;
}

static const char *change(json_t *before, json_t *row)
{
	enum cf_verdict was = cf_row_verdict(before), is = cf_row_verdict(row);
	bool failed = was == CF_FAIL || was == CF_XFAIL;

	if (is == CF_FAIL)
		return failed && !is_worse(before, row) ? "known" : "new";
	if (is == CF_XFAIL)
		return NULL;
	if (cf_verdict_judged(is))
		return failed || is == CF_XPASS ? "fixed" : NULL;
	if (cf_verdict_judged(was))
		return "untested";
	return cf_row_red(row) && cf_row_red(before) && (is != CF_ERROR || was == CF_ERROR) ? "known" : NULL;
}

void cf_baseline_mark(json_t *baseline, json_t *row)
{
	const char *word = baseline ? change(json_object_get(baseline, cf_text(row, "id")), row) : NULL;

	if (word)
		json_object_set_new(row, "baseline", json_string(word));
}

json_t *cf_baseline_summary(json_t *rows, const char *file)
{
	json_t *summary = json_pack("{s:o, s:[], s:[], s:[], s:[]}", "file", cf_clean_json(file), "new", "untested",
				    "fixed", "known");
	json_t *row;
	size_t i;

	json_array_foreach (rows, i, row)
		json_array_append(json_object_get(summary, cf_text(row, "baseline")), json_object_get(row, "id"));
	return summary;
}
