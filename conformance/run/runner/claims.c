#include "conformance/run/runner/claims.h"

#include <string.h>

static bool needs(const struct cf_case *cas, enum cf_capability capability)
{
	for (size_t i = 0; i < cas->nneeds; i++)
		if (cf_capability_find(cas->needs[i]) == capability)
			return true;
	return false;
}

/* Whether a case that needs the capability has passed. */
static bool is_shown(enum cf_capability capability, const struct cf_items *items, json_t *rows)
{
	json_t *row;
	size_t i;

	for (const struct cf_item *item = items->v; item < items->v + items->n; item++)
		json_array_foreach (needs(item->instance.cas, capability) ? rows : NULL, i, row)
			if (strcmp(cf_text(row, "id"), item->instance.id) == 0 &&
			    cf_row_verdict(row) <= CF_PASS_LENIENT)
				return true;
	return false;
}

static json_t *claim_row(const struct cf_target *target, enum cf_capability capability, bool claimed, bool is_present)
{
	const struct cf_ability *ability = &target->can[capability];
	bool borne_out = is_present == claimed;
	char id[CF_CAUSE_SIZE];

	snprintf(id, sizeof id, CF_CLAIMS ".%s", cf_capability_name(capability));
	json_t *row =
		cf_row_new(id, cf_capability_meaning(capability), borne_out ? CF_KIND_NONE : CF_KIND_WRONG_CLAIM, "");

	json_object_set_new(row, "file", cf_clean_json(target->profile->doc.name));
	if (!borne_out)
		json_object_set_new(
			row, "reason",
			json_sprintf("the profile declares \"%s\": %s, but the capability is %s (%s); change "
				     "or remove that entry under \"capabilities\"",
				     cf_capability_name(capability), claimed ? "true" : "false",
				     claimed ? "absent" : "present", ability->evidence));
	return row;
}

json_t *cf_claim_rows(const struct cf_target *target, const struct cf_items *items, json_t *results)
{
	json_t *rows = json_array();

	for (enum cf_capability capability = 0; capability < CF_NCAPABILITIES; capability++) {
		int claim = target->profile->claims[capability];
		bool is_present = target->can[capability].present ||
				  (target->can[capability].is_assumed && is_shown(capability, items, results));

		if (claim != CF_CLAIMS_NOTHING)
			json_array_append_new(rows,
					      claim_row(target, capability, claim == CF_CLAIMS_PRESENT, is_present));
	}
	return rows;
}
