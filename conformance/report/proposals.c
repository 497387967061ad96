#include "conformance/report/proposals.h"

#include <string.h>

#include "conformance/base/vars.h"

bool cf_is_about_proposals(json_t *result)
{
	return strcmp(cf_text(result, "origin"), "proposal") == 0;
}

/* A mistake in the hook can hide in any case that has no verdict on it, even if the requirement's other cases pass. */
static bool is_tested(json_t *result, const char *requirement)
{
	bool has_verdict = false;
	json_t *row;
	size_t i;

	json_array_foreach (json_object_get(result, "cases"), i, row) {
		if (!cf_mentions(json_object_get(row, "requirements"), requirement))
			continue;
		if (cf_is_own_defect(row) || *cf_text(row, "lacksControl") || cf_row_verdict(row) == CF_INCONCLUSIVE)
			return false;
		has_verdict |= cf_verdict_judged(cf_row_verdict(row));
	}
	return has_verdict;
}

void cf_describe_coverage(json_t *entry, const char *kip, json_t *result)
{
	const char *member = json_object_get(entry, "problem") ? "problem" : "reason", *remark = cf_text(entry, member),
		   *id;
	int all = 0, tested = 0;
	json_t *requirement, *untested = json_array();

	json_object_foreach (json_object_get(result, "requirements"), id, requirement) {
		if (strcmp(cf_text(requirement, "origin"), "proposal") != 0 ||
		    strncmp(cf_text(requirement, "source"), kip, strlen(kip)) != 0)
			continue;
		all++;
		if (is_tested(result, id))
			tested++;
		else
			json_array_append_new(untested, json_string(id));
	}
	json_object_update_new(entry, json_pack("{s:s, s:i, s:i, s:o}", "kip", kip, "requirements", all, "tested",
						tested, "untested", untested));
	if (tested > 0)
		json_object_set_new(
			entry, member,
			json_sprintf("%s%s%d of %d requirements tested", remark, *remark ? "; " : "", tested, all));
}
