/* Turns the invariant violations of a run's cases into rows of the result. */
#include <fnmatch.h>
#include <string.h>

#include "conformance/run/runner/runner.h"
#include "conformance/suite/invariant.h"

static bool matches_any(const char *id, const char *const *globs, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (fnmatch(globs[i], id, 0) == 0)
			return true;
	return false;
}

bool cf_is_skipped(const char *id, const struct cf_profile *profile, const struct kt_list *skip)
{
	return matches_any(id, skip->v, skip->n) || matches_any(id, profile->disabled, profile->ndisabled);
}

static json_t *violation_in(json_t *row, const struct cf_invariant *invariant)
{
	return json_object_get(json_object_get(row, "violations"), invariant->id);
}

static json_t *failure_row(const struct cf_invariant *invariant, json_t *first, size_t count)
{
	json_t *step = json_pack("{s:s, s:s}", "verb", "invariant", "verdict", "fail"), *reason;

	json_object_update(step, violation_in(first, invariant));
	reason = json_sprintf("%s: %s (in %zu %s %s)", cf_text(step, "api"), cf_text(step, "reason"), count,
			      count == 1 ? "case," : "cases, first in", cf_text(first, "id"));
	return json_pack("{s:s, s:s, s:s, s:s, s:s, s:o, s:s, s:s, s:i, s:[o]}", "id", invariant->id, "family",
			 CF_INVARIANTS, "title", invariant->title, "level", "must", "verdict", "fail", "reason", reason,
			 "alternative", "", "foundIn", cf_text(first, "id"), "ms", 0, "steps", step);
}

json_t *cf_invariant_rows(json_t *rows, const struct cf_profile *profile, const struct kt_list *skip)
{
	json_t *failures = json_array();

	for (const struct cf_invariant *invariant = cf_invariants; invariant->id; invariant++) {
		json_t *first = NULL, *row;
		size_t count = 0, i;

		json_array_foreach (rows, i, row)
			if (violation_in(row, invariant) && count++ == 0)
				first = row;
		if (!first || cf_is_skipped(invariant->id, profile, skip))
			continue;
		row = failure_row(invariant, first, count);
		cf_row_set_kind(row, invariant->kind ? invariant->kind : CF_KIND_WRONG_VALUE);
		json_object_update_new(
			row, json_pack("{s:s, s:s*}", "field",
				       invariant->field ? invariant->field : invariant->id + strlen(CF_INVARIANTS "."),
				       "workflow", invariant->workflow));
		if (invariant->is_new)
			json_object_set_new(row, "formerKind", json_string(cf_kinds[CF_KIND_TOLERATED].code));
		if (invariant->client)
			json_object_set_new(row, "clients", json_pack("[s]", invariant->client));
		cf_policy(row, profile, false);
		json_array_append_new(failures, row);
	}
	return failures;
}
