#include "conformance/run/runner/baseline_marks.h"

#include <fnmatch.h>
#include <string.h>

#include "conformance/run/result/cells.h"
#include "conformance/run/result/entry.h"

/* The row may still change, so the marks keep a copy. */
static const struct cf_row *read_copy(struct cf_marks *marks, json_t *row)
{
	return cf_row_read(&marks->store, cf_store_keep(&marks->store, json_copy(row)));
}

static void note_move(struct cf_marks *marks, const struct cf_row *row)
{
	struct cf_moved *moved = CF_NEW(&marks->store, struct cf_moved, 1);

	for (const struct cf_moved *other = marks->moved; other; other = other->next)
		if (strcmp(other->row->id, row->id) == 0)
			return;
	*moved = (struct cf_moved){row, marks->moved};
	marks->moved = moved;
}

bool cf_marks_await_pass(struct cf_marks *marks, json_t *json)
{
	const struct cf_row *row = marks->baseline && cf_row_red(json) ? read_copy(marks, json) : NULL;
	bool awaits = row && cf_baseline_compare(marks->baseline, marks->moved, row).awaits_pass;

	if (awaits)
		note_move(marks, row);
	return awaits;
}

static void list_new_differences(json_t *json, const struct cf_row *row, const struct cf_baseline_entry *before)
{
	json_t *identities = cf_row_identities(json);

	for (size_t i = 0; i < row->entry.ndifferences; i++)
		if (!cf_entry_covers(before, &row->entry.differences[i]))
			json_array_append(cf_array_member(json, "newDifferences"), json_array_get(identities, i));
	json_decref(identities);
}

void cf_marks_add(struct cf_marks *marks, json_t *json)
{
	if (!marks->baseline)
		return;
	const struct cf_row *row = read_copy(marks, json);
	const struct cf_baseline_entry *before = cf_baseline_case(marks->baseline, row->id);
	struct cf_comparison c = cf_baseline_compare(marks->baseline, marks->moved, row);

	if (c.change)
		json_object_set_new(json, "baseline", json_string(cf_change_words[c.change]));
	if (row->verdict == CF_UNSUPPORTED && before->id && !cf_verdict_judged(before->verdict))
		json_object_set_new(json, CF_WAS_UNTESTED, json_true());
	if (c.change == CF_CHANGE_NEW && cf_verdict_failed(before->verdict))
		list_new_differences(json, row, before);
	if (c.change == CF_CHANGE_NEW && c.has_new_sample)
		cf_name_new_cells(json, before->samples);
	if (c.change == CF_CHANGE_KNOWN && c.has_unknown)
		note_move(marks, row);
	if (c.is_unsteady || c.is_known_elsewhere)
		json_object_set_new(json, c.is_unsteady ? "unsteady" : "knownElsewhere", json_true());
}

/* The parts of a case are neighbours among the instances. One that the broker does not support cannot fail. */
static void mark_fixed_parts(struct cf_marks *marks, json_t *rows, const struct cf_instance *first,
			     const struct cf_instance *end)
{
	json_t *fixed = json_array(), *row;
	size_t i;

	for (const struct cf_instance *part = first; part < end && part->cas == first->cas; part++) {
		row = cf_find_by(rows, "id", part->id);
		if (row && cf_baseline_compare(marks->baseline, NULL, read_copy(marks, row)).is_part_fixed) {
			json_array_append(fixed, row);
		} else if (!row || cf_row_verdict(row) != CF_UNSUPPORTED) {
			json_array_clear(fixed);
			break;
		}
	}
	json_array_foreach (fixed, i, row)
		json_object_set_new(row, "baseline", json_string(cf_change_words[CF_CHANGE_FIXED]));
	json_decref(fixed);
}

void cf_marks_add_split_cases(struct cf_marks *marks, json_t *rows, const struct cf_suite *suite)
{
	const struct cf_instance *all = suite->instances;

	for (size_t i = 0; marks->baseline && i < suite->ninstances; i++)
		if (all[i].cas->split && (i == 0 || all[i - 1].cas != all[i].cas))
			mark_fixed_parts(marks, rows, &all[i], all + suite->ninstances);
}

json_t *cf_marks_summary(json_t *rows, const char *file)
{
	json_t *summary = json_pack("{s:o, s:[], s:[], s:[], s:[]}", "file", cf_clean_json(file), "new", "untested",
				    "fixed", "known");
	json_t *row;
	size_t i;

	json_array_foreach (rows, i, row) {
		json_t *id = json_object_get(row, "id");

		json_array_append(json_object_get(summary, cf_text(row, "baseline")), id);
		if (cf_flag(row, "unsteady"))
			json_array_append(cf_array_member(summary, "unsteady"), id);
		if (cf_flag(row, "knownElsewhere"))
			json_array_append(cf_array_member(summary, "knownElsewhere"), id);
	}
	return summary;
}

/* ---- cases that have left the suite ---- */

static bool is_selected(const struct cf_selection *selection, const struct cf_baseline_entry *before,
			const char *case_id)
{
	bool matches = selection->only->n == 0, again = !selection->rerun;
	json_t *row;
	size_t i;

	for (i = 0; i < selection->only->n; i++)
		matches |= fnmatch(selection->only->v[i], before->id, 0) == 0 ||
			   fnmatch(selection->only->v[i], case_id, 0) == 0;
	json_array_foreach (json_object_get(selection->rerun, "cases"), i, row)
		again |= cf_row_outcome(row) == CF_FAIL && strcmp(cf_text(row, "id"), before->id) == 0;
	return matches && again && (!selection->origin || strcmp(selection->origin, before->origin) == 0);
}

json_t *cf_baseline_missing(const struct cf_baseline *baseline, const struct cf_suite *suite,
			    const struct cf_selection *selection)
{
	json_t *rows = json_array(), *present = json_object();

	for (size_t i = 0; i < suite->ninstances; i++) {
		json_object_set_new(present, suite->instances[i].id, json_true());
		json_object_set_new(present, suite->instances[i].cas->id, json_true());
	}
	for (size_t i = 0; baseline && i < baseline->nentries; i++) {
		const struct cf_baseline_entry *before = &baseline->entries[i];
		char case_id[sizeof suite->instances->id];

		snprintf(case_id, sizeof case_id, "%.*s", (int)strcspn(before->id, "@"), before->id);
		if (json_object_get(present, before->id) || !*before->origin || strstr(before->id, CF_AT_END) ||
		    !cf_verdict_judged(before->verdict) || !is_selected(selection, before, case_id))
			continue;
		json_t *row =
			cf_row_new(before->id, "A case of the baseline", CF_KIND_SKIPPED,
				   "the case is in the baseline but not in the suite: check --data, or remove the "
				   "case from the baseline");

		json_object_set_new(row, "case", json_string(case_id));
		json_array_append_new(rows, row);
	}
	json_decref(present);
	return rows;
}

bool cf_baseline_covers(const struct cf_baseline *baseline, const struct cf_items *items)
{
	bool has_own = false;

	for (const struct cf_item *item = items->v; item < items->v + items->n; item++) {
		if (cf_is_sanity(&item->instance) || item->is_implied)
			continue;
		if (cf_baseline_case(baseline, item->instance.id)->id)
			return true;
		has_own = true;
	}
	return !has_own;
}
