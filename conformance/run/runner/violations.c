/* Turns the invariant violations of a run's cases into rows of the result. */
#include <fnmatch.h>
#include <string.h>

#include "conformance/run/runner/runner.h"
#include "conformance/suite/invariant.h"
#include "lib/client/effects.h"

enum { ID_SIZE = 80 };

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

/* A common response can break an invariant in every case, and one example is enough. Rows may share their members. */
static void drop_exchange(json_t *row, const struct cf_invariant *invariant)
{
	json_t *violations = json_copy(json_object_get(row, "violations"));
	json_t *violation = json_copy(violation_in(row, invariant));

	json_object_del(violation, "request");
	json_object_del(violation, "response");
	json_object_del(violation, "requestHex");
	json_object_del(violation, "responseHex");
	json_object_set_new(violations, invariant->id, violation);
	json_object_set_new(row, "violations", violations);
}

struct listing {
	json_t *rows, *failures;
	const struct cf_profile *profile;
	const struct kt_list *skip;
};

/* A case that fails has most likely noticed the wrong effect itself, and a profile may expect that failure. */
static bool counts(json_t *row, const struct cf_invariant *invariant)
{
	json_t *violation = violation_in(row, invariant);

	return violation && !(cf_has_failed(row) && json_object_get(violation, "kind"));
}

static bool is_ordinary(json_t *row)
{
	return cf_flag(row, "core") || !cf_row_is_selected(row);
}

/* The best example is a core case or a basic, in the newest version. */
static bool is_better(json_t *row, json_t *best, const struct cf_invariant *invariant)
{
	if (!best || is_ordinary(row) != is_ordinary(best))
		return !best || is_ordinary(row);
	return cf_integer(violation_in(row, invariant), "version", -1) >
	       cf_integer(violation_in(best, invariant), "version", -1);
}

/* The row is a failure of the workflow that owns the API. */
static json_t *failure_row(const struct cf_invariant *invariant, const char *id, json_t *example, size_t count)
{
	json_t *violation = violation_in(example, invariant);
	const char *api = cf_text(violation, "api"), *reason = cf_text(violation, "reason");
	const struct cf_workflow *owner = cf_workflow_owner(api);
	const char *field = invariant->field ? invariant->field : invariant->id + strlen(CF_INVARIANTS ".");
	enum cf_kind own = cf_kind_find(cf_text(violation, "kind"));
	json_t *row = cf_row_new(id, invariant->title,
				 own		   ? own
				 : invariant->kind ? invariant->kind
						   : CF_KIND_WRONG_VALUE,
				 "");

	json_object_update_new(row,
			       json_pack("{s:o, s:s, s:s*, s:s, s:O*, s:s*, s:s*, s:[o]}", "reason",
					 json_sprintf("%s: %s (in %zu %s %s)", api, reason, count,
						      count == 1 ? "case," : "cases, such as", cf_text(example, "id")),
					 "foundIn", cf_text(example, "id"), "case",
					 invariant->api < 0 ? invariant->id : NULL, "api", api, "version",
					 json_object_get(violation, "version"), "field", own ? NULL : field, "workflow",
					 invariant->workflow ? invariant->workflow
					 : owner	     ? owner->name
							     : NULL,
					 "steps", cf_failed_step("invariant", reason, violation)));
	if (!own && !invariant->field && invariant->kind != CF_KIND_CORRUPT_BATCH)
		json_object_set_new(row, "symptom", json_sprintf("%s breaks the rule \"%s\"", api, invariant->title));
	json_object_set(row, "symptom", json_object_get(violation, "symptom"));
	return row;
}

/* `api` is NULL, unless the invariant holds for every API and has a row for each. */
static void add_failure(const struct listing *listing, const struct cf_invariant *invariant, const char *api)
{
	json_t *found = json_array(), *best = NULL, *row;
	size_t count = 0, i;
	char id[ID_SIZE];

	json_array_foreach (listing->rows, i, row)
		if (violation_in(row, invariant) &&
		    (!api || strcmp(cf_text(violation_in(row, invariant), "api"), api) == 0))
			json_array_append(found, row);
	json_array_foreach (found, i, row) {
		count += counts(row, invariant);
		best = counts(row, invariant) && is_better(row, best, invariant) ? row : best;
	}
	json_array_foreach (found, i, row)
		if (row != best)
			drop_exchange(row, invariant);
	snprintf(id, sizeof id, "%s%s%s", invariant->id, api ? "@" : "", api ? api : "");
	if (best && !cf_is_skipped(invariant->id, listing->profile, listing->skip) &&
	    !cf_is_skipped(id, listing->profile, listing->skip))
		json_array_append_new(listing->failures, failure_row(invariant, id, best, count));
	json_decref(found);
}

static void add_effect_failure(const struct listing *listing, const char *prefix, int api, const char *title)
{
	char id[ID_SIZE];

	snprintf(id, sizeof id, "%s%s", prefix, kw_api_name(api));
	add_failure(listing, &(struct cf_invariant){.id = id, .title = title}, NULL);
}

json_t *cf_invariant_rows(json_t *rows, const struct cf_profile *profile, const struct kt_list *skip)
{
	struct listing listing = {json_array(), json_array(), profile, skip};
	json_t *row;
	size_t i;

	json_array_foreach (rows, i, row)
		if (json_object_get(row, "violations"))
			json_array_append(listing.rows, row);
	for (const struct cf_invariant *invariant = cf_invariants; invariant->id; invariant++) {
		if (invariant->api >= 0)
			add_failure(&listing, invariant, NULL);
		for (int api = 0; invariant->api < 0 && api < KC_API_KEYS; api++)
			if (kw_api_name(api))
				add_failure(&listing, invariant, kw_api_name(api));
	}
	for (int api = 0; api < KC_API_KEYS; api++) {
		if (!kc_has_effects(api))
			continue;
		add_effect_failure(&listing, CF_ACCEPTED_ID, api, "A change that is accepted can be read back");
		add_effect_failure(&listing, CF_REJECTED_ID, api,
				   "A change that is rejected or only validated leaves the state as it was");
	}
	json_decref(listing.rows);
	return listing.failures;
}
