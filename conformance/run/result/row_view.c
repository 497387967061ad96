#include "conformance/run/result/row_view.h"

#include <string.h>

/* The steps up to that of the difference, of which only the last one has failed. */
static json_t *steps_until(json_t *row, json_t *difference)
{
	json_t *steps = json_array(), *step;
	size_t last = (size_t)cf_integer(difference, "step", 1) - 1, i;

	json_array_foreach (json_object_get(row, "steps"), i, step)
		if (i < last)
			json_array_append(steps, step);
	step = json_array_get(json_object_get(row, "steps"), last);
	step = cf_failed_step(cf_text(step, "verb"), cf_text(difference, "reason"), step);
	json_object_del(step, "outweighed");
	if (json_object_get(difference, "version")) {
		json_object_set(step, "api", json_object_get(difference, "api"));
		json_object_set(step, "version", json_object_get(difference, "version"));
	}
	json_array_append_new(steps, step);
	return steps;
}

static json_t *view_of(json_t *row, json_t *difference)
{
	static const char *const members[] = {"kind",	 "field",    "errorCode",      "event",	   "changedPart",
					      "symptom", "isolated", "damagedRecords", "harmless", "consumers"};
	json_t *view = json_copy(row), *steps = steps_until(row, difference);
	size_t number = json_array_size(steps);

	for (size_t i = 0; i < sizeof members / sizeof *members; i++) {
		json_object_del(view, members[i]);
		json_object_set(view, members[i], json_object_get(difference, members[i]));
	}
	json_object_set_new(view, "reason",
			    json_sprintf(CF_STEP_REASON, number, cf_text(json_array_get(steps, number - 1), "verb"),
					 cf_text(difference, "reason")));
	json_object_set_new(view, "steps", steps);
	json_object_set_new(view, CF_FURTHER, json_true());
	return view;
}

json_t *cf_row_difference(json_t *row)
{
	json_t *difference;
	size_t i;

	json_array_foreach (json_object_get(row, "differences"), i, difference)
		if (cf_row_kind(difference) == cf_row_kind(row) &&
		    strcmp(cf_text(difference, "field"), cf_text(row, "field")) == 0)
			return difference;
	return NULL;
}

bool cf_row_is_by_ledger(json_t *row)
{
	return cf_flag(cf_row_difference(row), "ledger");
}

/* Appends the row, or a view for each of the findings of its decisive step. */
static void add_own_views(json_t *views, json_t *row, json_t *own)
{
	json_t *findings = json_object_get(json_object_get(cf_row_decisive_step(row), "got"), CF_FINDINGS), *finding;
	size_t i;

	if (json_array_size(findings) == 0 || cf_row_is_crash(row) ||
	    cf_row_kind(json_array_get(findings, 0)) != cf_row_kind(row)) {
		json_array_append(views, row);
		return;
	}
	json_array_foreach (findings, i, finding) {
		json_t *difference = json_copy(finding), *view;

		json_object_set(difference, "step", json_object_get(own, "step"));
		view = view_of(row, difference);
		json_object_update(cf_row_decisive_step(view), json_object_get(finding, "evidence"));
		if (i == 0)
			json_object_del(view, CF_FURTHER);
		json_array_append_new(views, view);
		json_decref(difference);
	}
}

json_t *cf_row_views(json_t *row)
{
	json_t *views = json_array(), *own = cf_row_difference(row), *difference;
	size_t i;

	json_array_foreach (json_object_get(row, "differences"), i, difference) {
		if (difference == own)
			add_own_views(views, row, own);
		else
			json_array_append_new(views, view_of(row, difference));
	}
	if (!own)
		json_array_append(views, row);
	return views;
}

json_t *cf_row_confirm(json_t *row, bool is_confirmed)
{
	json_t *kept = json_array(), *difference, *view = NULL;
	size_t i;

	json_array_foreach (json_object_get(row, "differences"), i, difference) {
		if (cf_flag(difference, CF_UNCONFIRMED) && !is_confirmed)
			continue;
		json_array_append_new(kept, json_copy(difference));
		json_object_del(json_array_get(kept, json_array_size(kept) - 1), CF_UNCONFIRMED);
	}
	json_object_del(row, "differences");
	if (json_array_size(kept) > 0)
		json_object_set(row, "differences", kept);
	if (json_array_size(kept) > 0 && !is_confirmed && !cf_kind_is_wrong_data(cf_row_kind(row))) {
		view = view_of(row, json_array_get(kept, 0));
		json_object_del(view, CF_FURTHER);
		json_decref(row);
	}
	json_decref(kept);
	return view ? view : row;
}
