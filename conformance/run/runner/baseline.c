#include "conformance/run/runner/baseline.h"

#include <fnmatch.h>
#include <string.h>

/* In one run, a symptom may reach this many further cases, plus this factor times its cases in the baseline. */
enum { SPREAD_BASE = 3, SPREAD_FACTOR = 2 };

/* ---- a row and its own case in the baseline ---- */

struct pair {
	const struct cf_baseline *baseline;
	const struct cf_moved *moved;
	const struct cf_row *row;
	const struct cf_baseline_entry *before, *now;
	size_t unknown; /* the differences of `now` that `before` does not cover */
};

const struct cf_baseline_entry *cf_baseline_case(const struct cf_baseline *baseline, const char *id)
{
	static const struct cf_baseline_entry absent = {.origin = "", .verdict = CF_NVERDICTS, .stopped_at = -1};

	for (size_t i = 0; baseline && i < baseline->nentries; i++) {
		const struct cf_baseline_entry *entry = &baseline->entries[i];

		if ((entry->is_glob ? fnmatch(entry->id, id, 0) : strcmp(entry->id, id)) == 0)
			return entry;
	}
	return &absent;
}

static bool is_among(const struct cf_difference *difference, const struct cf_difference *known, size_t count,
		     enum cf_likeness likeness)
{
	for (size_t i = 0; i < count; i++)
		if (cf_is_like(difference, &known[i], likeness))
			return true;
	return false;
}

bool cf_entry_covers(const struct cf_baseline_entry *entry, const struct cf_difference *difference)
{
	for (size_t i = 0; i < entry->nwidened; i++)
		if (cf_pattern_fits(&entry->widened[i], difference))
			return true;
	return is_among(difference, entry->differences, entry->ndifferences, CF_SAME_IDENTITY);
}

bool cf_entry_has_passed(const struct cf_baseline_entry *entry)
{
	return cf_verdict_judged(entry->verdict) && !cf_verdict_failed(entry->verdict);
}

static struct pair pair_of(const struct cf_baseline *baseline, const struct cf_moved *moved, const struct cf_row *row)
{
	struct pair pair = {baseline, moved, row, cf_baseline_case(baseline, row->id), &row->entry, 0};
	bool has_gone_wrong = cf_verdict_failed(row->verdict) || row->verdict == CF_INCONCLUSIVE;

	for (size_t i = 0; has_gone_wrong && i < pair.now->ndifferences; i++)
		pair.unknown += !cf_entry_covers(pair.before, &pair.now->differences[i]);
	return pair;
}

static bool is_unsteady(const struct cf_baseline *baseline, const struct cf_difference *difference)
{
	return is_among(difference, baseline->unsteady, baseline->nunsteady, CF_SAME_SYMPTOM);
}

static size_t count_unsteady(const struct cf_baseline *baseline, const struct cf_baseline_entry *entry)
{
	size_t count = 0;

	for (size_t i = 0; i < entry->ndifferences; i++)
		count += is_unsteady(baseline, &entry->differences[i]);
	return count;
}

/* A case that fails earlier than before no longer gets through steps that passed. */
static bool fails_earlier(const struct pair *p)
{
	return p->now->steps < p->before->steps && !p->row->is_up_to_chance &&
	       !is_unsteady(p->baseline, &p->now->differences[0]);
}

/* A sweep goes from the newest version to the oldest. */
static bool sweeps_less(const struct pair *p)
{
	return cf_verdict_failed(p->before->verdict) && p->now->stopped_at > p->before->stopped_at;
}

static bool has_new_sample(const struct pair *p)
{
	for (const char *const *sample = p->now->samples; p->before->samples && sample && *sample; sample++)
		if (!cf_has_text(p->before->samples, *sample))
			return true;
	return false;
}

/* Whether a known failure has spread within its case. */
static bool has_grown(const struct pair *p)
{
	return cf_verdict_failed(p->before->verdict) && (fails_earlier(p) || has_new_sample(p) || sweeps_less(p));
}

bool cf_baseline_confirms(const struct cf_baseline *baseline, const struct cf_row *row)
{
	struct pair p = pair_of(baseline, NULL, row);

	for (size_t i = 0; i < p.now->ndifferences; i++)
		if (!is_among(&p.now->differences[i], p.before->differences, p.before->ndifferences, CF_SAME_IDENTITY))
			return false;
	return row->verdict == CF_FAIL && !has_grown(&p);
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

bool cf_baseline_wants_repeat(const struct cf_baseline *baseline, const struct cf_row *row)
{
	struct pair p = pair_of(baseline, NULL, row);

	return baseline && cf_verdict_failed(row->verdict) &&
	       (count_unsteady(baseline, p.now) == p.now->ndifferences || sweeps_less(&p));
}

/* A basic or an ordinary task that the baseline lacks, and a case that was blocked there, may show what other cases
 * have shown instead. */
static bool had_no_chance(const struct pair *p)
{
	return p->before->id ? p->before->is_blocked
			     : (p->row->family_flags & CF_FAMILY_BASICS) || strcmp(p->row->task, CF_ORDINARY_TASK) == 0;
}

static bool has_request(const struct cf_baseline_entry *entry, const struct cf_difference *difference)
{
	for (size_t i = 0; *difference->api && i < entry->ndifferences; i++)
		if (strcmp(entry->differences[i].api, difference->api) == 0 &&
		    entry->differences[i].version == difference->version)
			return true;
	return false;
}

/* The number of the baseline's cases from which a symptom may have moved to the row. A case that was blocked there may
 * see a broken request in a way of its own. */
static size_t count_sources(const struct pair *p, const struct cf_difference *difference)
{
	bool is_grave = cf_kind_is_wrong_data(difference->kind) || difference->kind == CF_KIND_CRASHED;
	size_t family_length = is_grave && !had_no_chance(p) ? strcspn(p->row->id, ".") + 1 : 0, count = 0;

	for (size_t i = 0; i < p->baseline->nentries; i++) {
		const struct cf_baseline_entry *entry = &p->baseline->entries[i];

		count += strncmp(entry->id, p->row->id, family_length) == 0 &&
			 (is_among(difference, entry->differences, entry->ndifferences, CF_SAME_SYMPTOM) ||
			  (p->before->is_blocked && !is_grave && has_request(entry, difference)));
	}
	return count;
}

/* The number of other cases that it has moved to in this run. */
static size_t count_moves(const struct pair *p, const struct cf_difference *difference)
{
	size_t count = 0;

	for (const struct cf_moved *moved = p->moved; moved; moved = moved->next) {
		const struct cf_baseline_entry *now = &moved->row->entry,
					       *before = cf_baseline_case(p->baseline, now->id);

		count += strcmp(now->id, p->row->id) != 0 && !before->is_blocked &&
			 is_among(difference, now->differences, now->ndifferences, CF_SAME_SYMPTOM) &&
			 !is_among(difference, before->differences, before->ndifferences, CF_SAME_SYMPTOM);
	}
	return count;
}

/* All lost records have the same symptom, so a steady loss would excuse any other. Lost state names its subject. */
static bool stays_in_its_case(const struct cf_difference *difference)
{
	return cf_kinds[difference->kind].harm == CF_LOST_DATA &&
	       !(difference->kind == CF_KIND_STATE_LOST && *difference->field);
}

/* Whether each unknown difference has a symptom that the baseline has elsewhere, within those limits. */
static bool may_have_moved(const struct pair *p, bool must_be_unsteady)
{
	for (size_t i = 0; p->unknown > 0 && i < p->now->ndifferences; i++) {
		const struct cf_difference *difference = &p->now->differences[i];

		if (cf_entry_covers(p->before, difference))
			continue;
		bool may_move =
			is_unsteady(p->baseline, difference) || !(must_be_unsteady || stays_in_its_case(difference));
		size_t sources = may_move ? count_sources(p, difference) : 0;

		if (sources == 0 || count_moves(p, difference) >= SPREAD_BASE + SPREAD_FACTOR * sources)
			return false;
	}
	return true;
}

static bool has_known_symptoms(const struct pair *p)
{
	bool case_varies =
		count_unsteady(p->baseline, p->before) > 0 || (p->baseline->runs > 1 && p->row->is_up_to_chance);

	return may_have_moved(p, !case_varies && !had_no_chance(p));
}

static bool lacks_pass(const struct pair *p)
{
	return cf_entry_has_passed(p->before) && p->unknown > 0 && !p->row->has_passed_repeat;
}

/* ---- the change ---- */

/* A pass says nothing about a failure that comes and goes. */
static bool is_fixed(const struct pair *p)
{
	size_t unsteady = count_unsteady(p->baseline, p->before);

	return cf_verdict_failed(p->before->verdict) && (unsteady == 0 || unsteady < p->before->ndifferences);
}

/* A case that has failed may become unsupported, unless the run lacks what the baseline's had. */
static enum cf_baseline_change change_of(const struct pair *p)
{
	enum cf_verdict was = p->before->verdict, is = p->row->verdict;
	bool is_excused = has_known_symptoms(p) && !lacks_pass(p);

	if (is == CF_FAIL)
		return is_excused && !has_grown(p) ? CF_CHANGE_KNOWN : CF_CHANGE_NEW;
	if (p->now->is_blocked && !cf_entry_has_passed(p->before))
		return CF_CHANGE_KNOWN;
	if (p->row->is_cut_off || (is == CF_DISABLED && p->row->is_withheld) || is == CF_XFAIL ||
	    (is == CF_UNSUPPORTED && ((cf_verdict_failed(was) && !p->row->lacks_acl && !p->row->lacks_capability) ||
				      p->before->is_sometimes_untested || p->before->is_glob)))
		return CF_CHANGE_NONE;
	if (cf_verdict_judged(is))
		return (is_fixed(p) && !p->before->is_glob) || is == CF_XPASS ? CF_CHANGE_FIXED : CF_CHANGE_NONE;
	if (is == CF_INCONCLUSIVE && (p->before->is_sometimes_untested || is_excused))
		return CF_CHANGE_KNOWN;
	if (cf_verdict_judged(was))
		return CF_CHANGE_UNTESTED;
	return cf_verdict_red(is) && cf_verdict_red(was) && (is != CF_ERROR || was == CF_ERROR) ? CF_CHANGE_KNOWN
												: CF_CHANGE_NONE;
}

struct cf_comparison cf_baseline_compare(const struct cf_baseline *baseline, const struct cf_moved *moved,
					 const struct cf_row *row)
{
	if (!baseline)
		return (struct cf_comparison){0};
	struct pair p = pair_of(baseline, moved, row);
	struct cf_comparison c = {
		.change = change_of(&p), .has_unknown = p.unknown > 0, .has_new_sample = has_new_sample(&p)};

	c.is_part_fixed = p.before->is_glob && is_fixed(&p) && row->verdict <= CF_PASS_LENIENT;
	c.awaits_pass = row->verdict != CF_XFAIL && lacks_pass(&p) && has_known_symptoms(&p);
	p.moved = NULL;
	if (c.change == CF_CHANGE_KNOWN)
		c.is_unsteady = count_unsteady(baseline, p.now) > 0 || (c.has_unknown && row->verdict == CF_FAIL);
	else if (c.change)
		c.is_known_elsewhere = c.has_unknown && baseline->runs == 1 && may_have_moved(&p, false);
	return c;
}
