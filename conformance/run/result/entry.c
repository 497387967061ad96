#include "conformance/run/result/entry.h"

#include "conformance/base/vars.h"
#include "conformance/run/result/row_view.h"

struct cf_difference cf_difference_read(json_t *difference)
{
	return (struct cf_difference){.kind = cf_row_kind(difference),
				      .api = cf_text(difference, "api"),
				      .field = cf_text(difference, "field"),
				      .variation = cf_text(difference, "variation"),
				      .version = (int)cf_integer(difference, "version", -1),
				      .error = (int)cf_integer(difference, "errorCode", 0),
				      .step = (int)cf_integer(difference, "step", 0),
				      .reason = cf_text(difference, "reason"),
				      .is_by_ledger = cf_flag(difference, "ledger"),
				      .is_unconfirmed = cf_flag(difference, CF_UNCONFIRMED)};
}

struct cf_difference *cf_differences_read(struct cf_store *store, json_t *array, size_t *count)
{
	struct cf_difference *differences = CF_NEW(store, struct cf_difference, json_array_size(array));

	for (*count = 0; *count < json_array_size(array); ++*count)
		differences[*count] = cf_difference_read(json_array_get(array, *count));
	return differences;
}

struct cf_baseline_entry cf_entry_read(struct cf_store *store, const char *id, json_t *json)
{
	json_t *samples = json_object_get(json, "samples");
	struct cf_baseline_entry entry = {.id = id,
					  .origin = cf_text(json, "origin"),
					  .verdict = cf_row_verdict(json),
					  .steps = (int)cf_integer(json, "steps", 0),
					  .stopped_at = (int)cf_integer(json, "stoppedAtVersion", -1),
					  .samples = samples ? cf_store_texts(store, samples) : NULL,
					  .format = (int)cf_integer(json, "format", 0),
					  .is_blocked = cf_flag(json, "blocked"),
					  .is_sometimes_untested = cf_flag(json, "sometimesUntested"),
					  .has_broken_api = json_object_get(json, CF_BROKEN_API) != NULL};

	entry.differences = cf_differences_read(store, json_object_get(json, "differences"), &entry.ndifferences);
	return entry;
}

bool cf_is_known(json_t *difference, json_t *known, enum cf_likeness likeness)
{
	const struct cf_difference own = cf_difference_read(difference);

	for (size_t i = 0; i < json_array_size(known); i++) {
		const struct cf_difference other = cf_difference_read(json_array_get(known, i));

		if (cf_is_like(&own, &other, likeness))
			return true;
	}
	return false;
}

json_t *cf_symptom_of(json_t *difference)
{
	return json_pack("{s:s, s:O*, s:O*, s:O*, s:O*}", "kind", cf_text(difference, "kind"), "api",
			 json_object_get(difference, "api"), "field", json_object_get(difference, "field"), "variation",
			 json_object_get(difference, "variation"), "errorCode",
			 json_object_get(difference, "errorCode"));
}

/* Returns the identity, borrowed. */
static json_t *add_identity(json_t *list, json_t *difference, json_t *version)
{
	json_t *identity = cf_symptom_of(difference);

	json_object_set(identity, "version", version);
	json_object_set(identity, "step", json_object_get(difference, "step"));
	return json_array_append_new(list, identity) == 0 ? identity : NULL;
}

json_t *cf_row_identities(json_t *row)
{
	json_t *list = json_array(), *difference, *version;
	size_t i, k;

	json_array_foreach (json_object_get(row, "differences"), i, difference) {
		if (!json_object_get(difference, "versions"))
			add_identity(list, difference, json_object_get(difference, "version"));
		json_array_foreach (json_object_get(difference, "versions"), k, version)
			add_identity(list, difference, version);
	}
	if (cf_row_difference(row))
		return list;
	json_t *own = add_identity(list, row, NULL);

	/* Timing decides which request is blamed for a crash, and which one is the first to break an invariant. */
	json_object_del(own, "api");
	if (!cf_row_is_crash(row) && !json_object_get(row, "foundIn"))
		json_object_set(own, "api", json_object_get(cf_row_decisive_step(row), "api"));
	/* Otherwise all responses of an API that --strict rejects would have one symptom. */
	if (cf_row_kind(row) == CF_KIND_TOLERATED)
		json_object_set(own, "errorCode", cf_at(cf_row_decisive_step(row), "got.errorCode"));
	return list;
}

json_t *cf_entry_json(json_t *row, bool with_differences)
{
	json_int_t last = (json_int_t)json_array_size(json_object_get(row, "steps"));
	json_int_t steps = cf_integer(row, "firstFailedStep", last);
	json_t *entry = json_pack("{s:s, s:I}", "verdict", cf_text(row, "verdict"), "steps", steps), *step;
	size_t i;

	if (!with_differences)
		return entry;
	json_object_set(entry, CF_BROKEN_API, json_object_get(row, CF_BROKEN_API));
	if (cf_row_is_blocked(row))
		json_object_set_new(entry, "blocked", json_true());
	json_object_update_new(entry,
			       json_pack("{s:o*, s:O*, s:O*, s:o}", "lastStep",
					 last > steps ? json_integer(last) : NULL, "kind", json_object_get(row, "kind"),
					 "samples", cf_at(cf_row_decisive_step(row), "got.wrongKinds"), "differences",
					 cf_row_identities(row)));
	json_array_foreach (json_object_get(row, "steps"), i, step)
		json_object_set(entry, "stoppedAtVersion", cf_at(step, "got.stoppedAtVersion"));
	return entry;
}
