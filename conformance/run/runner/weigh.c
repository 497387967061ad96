#include "conformance/run/runner/weigh.h"

#include <stdio.h>
#include <string.h>

#include "conformance/base/task_id.h"

const char *cf_strict_reason(const struct cf_row *row, char text[CF_STRICT_REASON_SIZE])
{
	bool adds_reason = *row->own.reason && strcmp(row->own.reason, row->alternative) != 0;

	snprintf(text, CF_STRICT_REASON_SIZE, "--strict rejects a response that is only tolerated: %s%s%s%s",
		 row->alternative, adds_reason ? " (" : "", adds_reason ? row->own.reason : "", adds_reason ? ")" : "");
	return text;
}

static bool is_for(const struct cf_expected_failure *expected, const struct cf_row *row)
{
	return (!expected->evidence || cf_has_text(row->evidence, expected->evidence)) &&
	       cf_id_fits(expected->glob, row->id, row->case_id, row->task);
}

/* One difference that fits excuses the others, except for wrong data of another kind. */
static bool excuses(const struct cf_pattern *pattern, const struct cf_difference *named, const struct cf_row *row)
{
	for (const struct cf_row *view = row->views; view < row->views + row->nviews; view++)
		if (view->own.kind != named->kind && cf_kind_is_wrong_data(view->own.kind))
			return false;
	return cf_pattern_fits(pattern, named);
}

/* A profile goes by what was found, and not by what that weighs, so it serves runs with and without --strict. */
static bool is_expected(const struct cf_expected_failure *expected, const struct cf_row *row)
{
	struct cf_difference lenient = row->own;
	char reason[CF_STRICT_REASON_SIZE];

	if (row->verdict == CF_PASS_LENIENT) {
		lenient.kind = CF_KIND_TOLERATED;
		lenient.reason = cf_strict_reason(row, reason);
		return row->level <= CF_SHOULD && cf_pattern_fits(&expected->pattern, &lenient);
	}
	for (const struct cf_row *view = row->views; view < row->views + row->nviews; view++)
		if (excuses(&expected->pattern, &view->own, row))
			return true;
	return row->verdict == CF_FAIL && excuses(&expected->pattern, &row->own, row);
}

/* Wrong data and crashes fail at any level. Else the level of the requirement comes first, then whether the user is
 * strict. Only a harmless failure is lenient. */
static enum cf_verdict weigh_level(const struct cf_row *row, bool is_strict)
{
	if (row->verdict == CF_PASS_LENIENT)
		return is_strict && row->level <= CF_SHOULD ? CF_FAIL : CF_PASS_LENIENT;
	if (row->verdict != CF_FAIL || cf_kind_is_wrong_data(row->own.kind) || row->own.kind == CF_KIND_CRASHED)
		return row->verdict;
	if (row->level > CF_SHOULD)
		return CF_PASS;
	return row->is_harmless && !is_strict ? CF_PASS_LENIENT : CF_FAIL;
}

struct cf_weight cf_weigh(const struct cf_row *row, const struct cf_profile *profile, bool is_strict)
{
	const struct cf_expected_failure *missed = NULL;

	for (size_t i = 0; profile && row->verdict <= CF_FAIL && i < profile->nfailures; i++) {
		const struct cf_expected_failure *expected = &profile->failures[i];

		/* The user's entry for a case replaces that of the broker's release. */
		if (!is_for(expected, row) || (expected->is_adopted && missed && !missed->is_adopted))
			continue;
		if (is_expected(expected, row))
			return (struct cf_weight){row->verdict == CF_FAIL || is_strict ? CF_XFAIL : CF_PASS_LENIENT,
						  expected};
		if (!missed && (row->verdict == CF_FAIL || !expected->may_pass))
			missed = expected;
	}
	return (struct cf_weight){missed && row->verdict != CF_FAIL ? CF_XPASS : weigh_level(row, is_strict), missed};
}
