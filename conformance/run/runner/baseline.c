#include "conformance/run/runner/baseline.h"

#include <fnmatch.h>
#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/run/result/cells.h"
#include "conformance/run/result/witnesses.h"
#include "conformance/run/verdict/known.h"
#include "conformance/suite/invariant.h"

/* In one run, a symptom may reach this many further cases, plus this factor times its cases in the baseline. */
enum { SPREAD_BASE = 3, SPREAD_FACTOR = 2 };

static json_t *differences_of(json_t *entry)
{
	return json_object_get(entry, "differences");
}

/* ---- cases that have left the suite ---- */

static bool is_selected(const struct cf_selection *selection, const char *id, const char *case_id, json_t *before)
{
	bool matches = selection->only->n == 0, again = !selection->rerun;
	json_t *row;
	size_t i;

	for (i = 0; i < selection->only->n; i++)
		matches |=
			fnmatch(selection->only->v[i], id, 0) == 0 || fnmatch(selection->only->v[i], case_id, 0) == 0;
	json_array_foreach (json_object_get(selection->rerun, "cases"), i, row)
		again |= cf_row_outcome(row) == CF_FAIL && strcmp(cf_text(row, "id"), id) == 0;
	return matches && again && (!selection->origin || strcmp(selection->origin, cf_text(before, "origin")) == 0);
}

json_t *cf_baseline_missing(json_t *baseline, const struct cf_suite *suite, const struct cf_selection *selection)
{
	json_t *rows = json_array(), *present = json_object(), *before;
	const char *id;

	for (size_t i = 0; i < suite->ninstances; i++)
		json_object_set_new(present, suite->instances[i].id, json_true());
	json_object_foreach (json_object_get(baseline, "cases"), id, before) {
		char case_id[sizeof suite->instances->id];

		snprintf(case_id, sizeof case_id, "%.*s", (int)strcspn(id, "@"), id);
		if (json_object_get(present, id) || !*cf_text(before, "origin") || strstr(id, CF_AT_END) ||
		    !cf_verdict_judged(cf_row_verdict(before)) || !is_selected(selection, id, case_id, before))
			continue;
		json_array_append_new(
			rows, json_pack("{s:s, s:s, s:s%, s:s, s:s, s:s, s:s, s:i, s:[]}", "id", id, "case", case_id,
					"family", id, strcspn(id, "."), "title", "A case of the baseline", "verdict",
					"disabled", "reason",
					"the case is in the baseline but not in the suite: check --data, or remove "
					"the case from the baseline",
					"alternative", "", "ms", 0, "steps"));
	}
	json_decref(present);
	return rows;
}

bool cf_baseline_covers(json_t *baseline, const struct cf_items *items)
{
	bool has_own = false;

	for (const struct cf_item *item = items->v; item < items->v + items->n; item++) {
		if (cf_is_sanity(&item->instance) || item->is_implied)
			continue;
		if (cf_baseline_case(baseline, item->instance.id))
			return true;
		has_own = true;
	}
	return !has_own;
}

/* ---- a row and its own case in the baseline ---- */

struct comparison {
	json_t *baseline, *row;
	json_t *before;	 /* the baseline's entry, or NULL */
	json_t *now;	 /* the row as such an entry */
	json_t *unknown; /* its differences that `before` does not cover */
};

static bool is_unsteady(json_t *baseline, json_t *difference)
{
	return cf_is_known(difference, json_object_get(baseline, "unsteady"), CF_FROM_OTHER_CASES);
}

static size_t count_unsteady(json_t *baseline, json_t *entry)
{
	json_t *difference;
	size_t count = 0, i;

	json_array_foreach (differences_of(entry), i, difference)
		count += is_unsteady(baseline, difference);
	return count;
}

/* Earlier releases reported a defect of an API's responses in each case that used the API, and not in a row of the
 * set-up. */
static bool was_unreadable(json_t *baseline, json_t *row)
{
	json_t *step = cf_row_decisive_step(row), *entry, *difference;
	const char *id;
	size_t i;

	json_object_foreach (json_object_get(step, "defect") ? json_object_get(baseline, "cases") : NULL, id, entry) {
		if (cf_row_kind(entry) == CF_KIND_UNREADABLE && !differences_of(entry))
			return true;
		json_array_foreach (differences_of(entry), i, difference)
			if (cf_row_kind(difference) == CF_KIND_UNREADABLE &&
			    strcmp(cf_text(difference, "api"), cf_text(step, "api")) == 0)
				return true;
	}
	return false;
}

static bool loses_data(json_t *difference)
{
	return cf_kinds[cf_row_kind(difference)].harm == CF_LOST_DATA;
}

static void keep_only_lost_data(json_t *differences)
{
	for (size_t i = json_array_size(differences); i-- > 0;)
		if (!loses_data(json_array_get(differences, i)))
			json_array_remove(differences, i);
}

static struct comparison compare(json_t *baseline, json_t *row)
{
	struct comparison c = {baseline, row, cf_baseline_case(baseline, cf_text(row, "id")), cf_baseline_entry(row),
			       json_array()};
	json_t *known = json_incref(differences_of(c.before)), *difference;
	bool has_failed = cf_has_failed(c.before), has_only_kind = has_failed && !known;
	bool is_outdated = has_only_kind || (cf_baseline_is_outdated(baseline) &&
					     (has_failed || !c.before || cf_row_verdict(c.before) == CF_PASS_LENIENT));
	size_t i;

	if (has_only_kind)
		known = json_pack("[{s:s, s:I}]", "kind", cf_text(c.before, "kind"), "step",
				  cf_integer(c.before, "steps", 0));
	json_array_foreach (differences_of(c.now), i, difference)
		if (!cf_is_known(difference, known,
				 is_outdated && cf_has_failed(row) ? CF_FROM_EARLIER_RELEASE : CF_FROM_BASELINE))
			json_array_append(c.unknown, difference);
	/* That release did not have the case, so it could not see what else the case finds either. */
	if (is_outdated && !c.before &&
	    (json_array_size(c.unknown) < json_array_size(differences_of(c.now)) || was_unreadable(baseline, row)))
		keep_only_lost_data(c.unknown);
	json_decref(known);
	return c;
}

static void comparison_fini(struct comparison *c)
{
	json_decref(c->now);
	json_decref(c->unknown);
}

/* Whether the seed, or the moment of a SIGKILL, decides where a bug shows in this case. */
static bool is_up_to_chance(json_t *row)
{
	json_t *step;
	size_t i;

	json_array_foreach (json_object_get(row, "steps"), i, step)
		if (json_object_get(step, "drawn") ||
		    (strcmp(cf_text(step, "verb"), "bounce") == 0 && fnmatch("*@kill", cf_text(row, "id"), 0) == 0))
			return true;
	return false;
}

/* A case that fails earlier than before no longer gets through steps that passed. */
static bool fails_earlier(const struct comparison *c)
{
	return cf_integer(c->now, "steps", 0) < cf_integer(c->before, "steps", 0) && !is_up_to_chance(c->row) &&
	       !is_unsteady(c->baseline, json_array_get(differences_of(c->now), 0));
}

/* A sweep goes from the newest version to the oldest. */
static bool sweeps_less(json_t *now, json_t *before)
{
	return cf_integer(now, "stoppedAtVersion", -1) > cf_integer(before, "stoppedAtVersion", -1);
}

static bool has_new_sample(const struct comparison *c)
{
	json_t *known = json_object_get(c->before, "samples"), *sample;
	size_t i;

	json_array_foreach (known ? json_object_get(c->now, "samples") : NULL, i, sample)
		if (!cf_contains(known, sample))
			return true;
	return false;
}

/* Whether a known failure has spread within its case. */
static bool has_grown(const struct comparison *c)
{
	bool is_outdated = cf_baseline_is_outdated(c->baseline);

	if (is_outdated && cf_flag(c->now, "crashed") && !cf_flag(c->before, "crashed"))
		return true;
	if (!cf_has_failed(c->before) || (is_outdated && cf_was_tolerated(json_array_get(differences_of(c->now), 0))))
		return false;
	return fails_earlier(c) || has_new_sample(c) || (!is_outdated && sweeps_less(c->now, c->before));
}

bool cf_baseline_knows(json_t *baseline, json_t *row)
{
	struct comparison c = compare(baseline, row);
	bool knows = cf_row_verdict(row) == CF_FAIL && json_array_size(c.unknown) == 0 && !has_grown(&c);

	comparison_fini(&c);
	return knows;
}

/* ---- symptoms that move between cases ----
 *
 * A bug that depends on a race, or on where leaders are placed, fails other cases in each run. So an unsteady symptom
 * may move to any case. A case that had one, or that is up to chance, may get further or take another path next time,
 * and may then show any symptom of the baseline, except a steady loss of records.
 *
 * That could hide a regression with the same symptom, so there are three limits. A case that has always passed must
 * pass a repeat. Wrong data and crashes move only within the families that had them. No symptom may spread to many
 * more cases than it had. */

bool cf_baseline_wants_repeat(json_t *baseline, json_t *row)
{
	json_t *now = cf_baseline_entry(row), *before = cf_baseline_case(baseline, cf_text(row, "id"));
	bool is_all_unsteady = count_unsteady(baseline, now) == json_array_size(differences_of(now));
	bool ends_early = cf_has_failed(before) && sweeps_less(now, before);

	json_decref(now);
	return cf_has_failed(row) && (is_all_unsteady || ends_early);
}

/* A basic or a witness that the baseline lacks, and a case that was blocked there, may show what other cases have shown
 * instead. */
static bool had_no_chance(const struct comparison *c)
{
	const char *family = cf_text(c->row, "family");

	return c->before ? cf_flag(c->before, "blocked")
			 : strcmp(family, "sanity") == 0 || strcmp(family, CF_WITNESS_FAMILY) == 0;
}

/* The number of the baseline's cases from which a symptom may have moved to the row. */
static size_t count_sources(const struct comparison *c, json_t *difference)
{
	enum cf_kind kind = cf_row_kind(difference);
	const char *own = cf_text(c->row, "id"), *id;
	bool stays_in_family = (cf_kind_is_wrong_data(kind) || kind == CF_KIND_CRASHED) && !had_no_chance(c);
	size_t family_length = stays_in_family ? strcspn(own, ".") + 1 : 0, count = 0;
	json_t *entry;

	json_object_foreach (json_object_get(c->baseline, "cases"), id, entry)
		count += strncmp(id, own, family_length) == 0 &&
			 cf_is_known(difference, differences_of(entry), CF_FROM_OTHER_CASES);
	return count;
}

/* The number of other cases that it has moved to in this run. */
static size_t count_moves(const struct comparison *c, json_t *moved, json_t *difference)
{
	json_t *differences;
	const char *id;
	size_t count = 0;

	json_object_foreach (moved, id, differences)
		count += strcmp(id, cf_text(c->row, "id")) != 0 &&
			 cf_is_known(difference, differences, CF_FROM_OTHER_CASES);
	return count;
}

/* All lost records have the same symptom, so a steady loss would excuse any other. Lost state names its subject. */
static bool stays_in_its_case(json_t *difference)
{
	return loses_data(difference) &&
	       !(cf_row_kind(difference) == CF_KIND_STATE_LOST && *cf_text(difference, "field"));
}

/* Whether each unknown difference has a symptom that the baseline has elsewhere, within those limits. */
static bool may_have_moved(const struct comparison *c, json_t *moved, bool must_be_unsteady)
{
	json_t *difference;
	size_t i;

	json_array_foreach (c->unknown, i, difference) {
		bool may_move =
			is_unsteady(c->baseline, difference) || !(must_be_unsteady || stays_in_its_case(difference));
		size_t sources = may_move ? count_sources(c, difference) : 0;

		if (sources == 0 || count_moves(c, moved, difference) >= SPREAD_BASE + SPREAD_FACTOR * sources)
			return false;
	}
	return true;
}

static bool has_known_symptoms(const struct comparison *c, json_t *moved)
{
	bool is_merged = cf_integer(c->baseline, "runs", 1) > 1;
	bool case_varies = count_unsteady(c->baseline, c->before) > 0 || (is_merged && is_up_to_chance(c->row));

	return may_have_moved(c, moved, !case_varies && !had_no_chance(c));
}

bool cf_has_passed_repeat(json_t *row)
{
	json_t *attempt;
	size_t i;

	json_array_foreach (json_object_get(row, "attempts"), i, attempt)
		if (cf_row_verdict(attempt) == CF_PASS || cf_row_verdict(attempt) == CF_PASS_LENIENT)
			return true;
	return false;
}

static bool lacks_pass(const struct comparison *c)
{
	bool has_always_passed = cf_verdict_judged(cf_row_verdict(c->before)) && !cf_has_failed(c->before);

	return has_always_passed && json_array_size(c->unknown) > 0 && !cf_has_passed_repeat(c->row);
}

static bool is_excused(const struct comparison *c, json_t *moved)
{
	return has_known_symptoms(c, moved) && !lacks_pass(c);
}

bool cf_baseline_awaits_pass(json_t *baseline, json_t *moved, json_t *row)
{
	if (!baseline || (cf_row_verdict(row) != CF_FAIL && cf_row_verdict(row) != CF_INCONCLUSIVE))
		return false;
	struct comparison c = compare(baseline, row);
	bool awaits = lacks_pass(&c) && has_known_symptoms(&c, moved);

	if (awaits)
		json_object_set(moved, cf_text(row, "id"), c.unknown);
	comparison_fini(&c);
	return awaits;
}

/* ---- the change ---- */

/* A pass says nothing about a failure that comes and goes. */
static bool is_fixed(const struct comparison *c)
{
	size_t unsteady = count_unsteady(c->baseline, c->before);

	return cf_has_failed(c->before) && (unsteady == 0 || unsteady < json_array_size(differences_of(c->before)));
}

/* Releases up to 0.6.0 sent feature levels and illegal topic names even where those could damage the cluster. */
static bool is_newly_withheld(const struct comparison *c)
{
	const char *id = cf_text(c->row, "id");

	return cf_row_verdict(c->row) == CF_DISABLED && cf_baseline_is_outdated(c->baseline) &&
	       (strcmp(cf_text(c->row, "family"), "features") == 0 || strcmp(id, "configs.create.bad-name") == 0 ||
		strstr(id, "topics.invalid.name-"));
}

/* They also sent this name without validateOnly, which a broker may check differently. */
static bool has_other_request(const struct comparison *c)
{
	return cf_baseline_is_outdated(c->baseline) && cf_row_kind(c->row) == CF_KIND_INVALID_CONFIG &&
	       strcmp(cf_text(c->row, "id"), "topics.invalid.name-too-long") == 0;
}

/* A run that did not read effects back may have seen the same fault as the failure of any case. */
static bool may_be_older_finding(const struct comparison *c)
{
	const char *id = cf_text(c->row, "id");
	json_t *entry;

	if (cf_flag(c->baseline, CF_READS_EFFECTS) ||
	    (fnmatch(CF_ACCEPTED_ID "*", id, 0) != 0 && fnmatch(CF_REJECTED_ID "*", id, 0) != 0))
		return false;
	json_object_foreach (json_object_get(c->baseline, "cases"), id, entry)
		if (cf_has_failed(entry))
			return true;
	return false;
}

/* Earlier releases noticed a hang only at the end of the run. */
static bool is_known_hang(const struct comparison *c)
{
	return !c->before && !cf_flag(c->row, "crashed") &&
	       fnmatch("sanity.*@" CF_LATER ".*", cf_text(c->row, "id"), 0) == 0 &&
	       cf_row_red(cf_baseline_case(c->baseline, CF_SANITY_CASE CF_AT_END)) &&
	       !cf_row_red(cf_baseline_case(c->baseline, CF_SANITY_CASE));
}

static const char *change(const struct comparison *c, json_t *moved)
{
	enum cf_verdict was = cf_row_verdict(c->before), is = cf_row_verdict(c->row);
	bool may_be_untested = cf_flag(c->before, "sometimesUntested");

	if (is == CF_FAIL)
		return has_other_request(c) || may_be_older_finding(c) || is_known_hang(c) ||
				       (is_excused(c, moved) && !has_grown(c))
			       ? "known"
			       : "new";
	if (cf_row_is_blocked(c->row) && !cf_baseline_has_passed(c->baseline, cf_text(c->row, "id")))
		return "known";
	if (cf_flag(c->row, CF_CUT_OFF_FLAG) || (is == CF_DISABLED && json_object_get(c->row, "withheld")))
		return NULL;
	if (is == CF_XFAIL || (cf_has_failed(c->before) && cf_flag(c->row, CF_NOT_OFFERED_FLAG)) ||
	    (is == CF_UNSUPPORTED && may_be_untested) || is_newly_withheld(c))
		return NULL;
	if (cf_verdict_judged(is))
		return is_fixed(c) || is == CF_XPASS ? "fixed" : NULL;
	if (is == CF_INCONCLUSIVE && (may_be_untested || is_excused(c, moved)))
		return "known";
	if (cf_verdict_judged(was))
		return "untested";
	return cf_row_red(c->row) && cf_row_red(c->before) && (is != CF_ERROR || was == CF_ERROR) ? "known" : NULL;
}

bool cf_baseline_has_passed(json_t *baseline, const char *id)
{
	json_t *before = cf_baseline_case(baseline, id);

	return before && cf_verdict_judged(cf_row_verdict(before)) && !cf_has_failed(before);
}

bool cf_baseline_excuses(json_t *baseline, json_t *row)
{
	if (!baseline)
		return false;
	struct comparison c = compare(baseline, row);
	const char *word = change(&c, NULL);

	comparison_fini(&c);
	return word && strcmp(word, "known") == 0;
}

void cf_baseline_mark(json_t *baseline, json_t *moved, json_t *row)
{
	if (!baseline)
		return;
	struct comparison c = compare(baseline, row);
	const char *word = change(&c, moved);
	bool is_known = word && strcmp(word, "known") == 0, has_unknown = json_array_size(c.unknown) > 0;

	if (word)
		json_object_set_new(row, "baseline", json_string(word));
	if (!is_known && has_unknown && cf_has_failed(c.before) && cf_row_verdict(row) == CF_FAIL)
		json_object_set(row, "newDifferences", c.unknown);
	if (!is_known && cf_row_verdict(row) == CF_FAIL && has_new_sample(&c))
		cf_name_new_cells(row, json_object_get(c.before, "samples"));
	if (is_known && has_unknown)
		json_object_set(moved, cf_text(row, "id"), c.unknown);
	if (is_known && (count_unsteady(baseline, c.now) > 0 || (has_unknown && cf_has_failed(row))))
		json_object_set_new(row, "unsteady", json_true());
	else if (word && !is_known && has_unknown && cf_integer(baseline, "runs", 1) == 1 &&
		 may_have_moved(&c, NULL, false))
		json_object_set_new(row, "knownElsewhere", json_true());
	comparison_fini(&c);
}

json_t *cf_baseline_summary(json_t *rows, const char *file)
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
