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

static json_t *failure_row(const struct cf_invariant *invariant, json_t *first, size_t count)
{
	json_t *violation = violation_in(first, invariant),
	       *row = cf_row_new(invariant->id, invariant->title, CF_KIND_NONE, "");
	json_t *reason = json_sprintf("%s: %s (in %zu %s %s)", cf_text(violation, "api"), cf_text(violation, "reason"),
				      count, count == 1 ? "case," : "cases, first in", cf_text(first, "id"));

	json_object_update_new(row, json_pack("{s:o, s:s, s:[o]}", "reason", reason, "foundIn", cf_text(first, "id"),
					      "steps",
					      cf_failed_step("invariant", cf_text(violation, "reason"), violation)));
	return row;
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

static void add_failure(const struct listing *listing, const struct cf_invariant *invariant)
{
	json_t *first = NULL, *row;
	size_t count = 0, i;

	json_array_foreach (listing->rows, i, row) {
		if (counts(row, invariant) && count++ == 0)
			first = row;
		else if (violation_in(row, invariant))
			drop_exchange(row, invariant);
	}
	if (!first || cf_is_skipped(invariant->id, listing->profile, listing->skip))
		return;
	enum cf_kind kind = cf_kind_find(cf_text(violation_in(first, invariant), "kind"));

	row = failure_row(invariant, first, count);
	cf_row_set_kind(row, kind ? kind : invariant->kind ? invariant->kind : CF_KIND_WRONG_VALUE);
	json_object_update_new(row, json_pack("{s:s*, s:s*}", "field",
					      kind		 ? NULL
					      : invariant->field ? invariant->field
								 : invariant->id + strlen(CF_INVARIANTS "."),
					      "workflow", invariant->workflow));
	if (invariant->client)
		json_object_set_new(row, "clients", json_pack("[s]", invariant->client));
	json_array_append_new(listing->failures, row);
}

static void add_effect_failure(const struct listing *listing, const char *prefix, int api, const char *title)
{
	char id[ID_SIZE];

	snprintf(id, sizeof id, "%s%s", prefix, kw_api_name(api));
	add_failure(listing, &(struct cf_invariant){.id = id, .title = title});
}

json_t *cf_invariant_rows(json_t *rows, const struct cf_profile *profile, const struct kt_list *skip)
{
	struct listing listing = {rows, json_array(), profile, skip};

	for (const struct cf_invariant *invariant = cf_invariants; invariant->id; invariant++)
		add_failure(&listing, invariant);
	for (int api = 0; api < KC_API_KEYS; api++) {
		if (!kc_has_effects(api))
			continue;
		add_effect_failure(&listing, CF_ACCEPTED_ID, api, "A change that is accepted can be read back");
		add_effect_failure(&listing, CF_REJECTED_ID, api,
				   "A change that is rejected or only validated leaves the state as it was");
	}
	return listing.failures;
}
