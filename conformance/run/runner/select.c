/* Which cases run, and in which order. */
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/suite/access.h"
#include "conformance/suite/globs.h"
#include "conformance/run/result/witnesses.h"
#include "conformance/run/runner/crash.h"
#include "conformance/run/runner/runner.h"
#include "conformance/run/verdict/decide.h"

/* Is a row's id the instance's, at the start or at the end of the run, or that of the whole of its grid or
 * of its ordinary task? */
static bool is_of(const char *id, const struct cf_instance *instance)
{
	size_t n = strlen(instance->id);

	return (strncmp(id, instance->id, n) == 0 && (!id[n] || strcmp(id + n, CF_AT_END) == 0)) ||
	       (instance->cas->split && strcmp(id, instance->cas->id) == 0) ||
	       (instance->cas->task && cf_glob_fits(id, instance));
}

/* Set-up and the claims of the profile are judged by every run; one that runs nothing else has the sanity case. */
static bool is_of_every_run(json_t *row)
{
	return cf_row_is_of(row, CF_FAMILY_CLAIMS | CF_FAMILY_SETUP);
}

static bool is_wanted_again(json_t *result, const struct cf_instance *instance)
{
	json_t *row;
	size_t i;

	json_array_foreach(json_object_get(result, "cases"), i, row)
		if (cf_row_red(row) && (is_of(cf_text(row, "id"), instance) ||
					is_of(cf_text(row, "foundIn"), instance) ||
					(cf_is_opening_case(instance->id) && is_of_every_run(row))))
			return true;
	json_array_foreach(json_object_get(result, "notRun"), i, row)
		if (json_is_string(row) && is_of(json_string_value(row), instance))
			return true;
	return false;
}

static bool fits_origin(const struct cf_selection *selection, const struct cf_case *cas)
{
	return !selection->origin || strcmp(selection->origin, cf_origin_words[cf_case_heaviest(cas)->origin]) == 0;
}

bool cf_origin_leaves_out(const struct cf_suite *suite, const struct cf_selection *selection, const char *glob)
{
	bool fits = false;

	for (size_t i = 0; i < suite->ninstances; i++) {
		if (!cf_glob_fits(glob, &suite->instances[i]))
			continue;
		if (fits_origin(selection, suite->instances[i].cas) || cf_is_sanity(&suite->instances[i]))
			return false;
		fits = true;
	}
	return fits;
}

/* Users permit or rule out restarts with 'durability.*' and 'durability.*@kill', and these cases follow that choice. */
static bool shares_restart(const struct cf_instance *instance)
{
	return cf_instance_bounce(instance) && (instance->cas->family_flags & CF_FAMILY_SHARES_RESTARTS);
}

static bool fits_durability(const char *glob, const struct cf_instance *instance)
{
	bool kills = cf_instance_bounce(instance) == CF_BOUNCE_KILL;

	return fnmatch(glob, kills ? "durability.@kill" : "durability.@stop", 0) == 0;
}

/* --only 'crossed.*' alone restarts nothing. */
static bool names_restart(const char *glob, const struct cf_case *cas)
{
	return strncmp(glob, cas->family, strlen(cas->family)) == 0 &&
	       (strstr(glob, "restart") || strchr(glob, '@') || strcmp(glob, cas->id) == 0);
}

static bool asks_for_restart(const struct kt_list *only, const struct cf_instance *instance)
{
	for (size_t i = 0; i < only->n; i++)
		if (fits_durability(only->v[i], instance) || names_restart(only->v[i], instance->cas))
			return true;
	return only->n == 0;
}

static bool selected(const struct cf_selection *selection, const struct cf_instance *instance)
{
	if (selection->for_mutants && (instance->cas->family_flags & CF_FAMILY_NO_MUTANTS))
		return false;
	if (selection->rerun && !is_wanted_again(selection->rerun, instance))
		return false;
	if (!fits_origin(selection, instance->cas))
		return false;
	if (shares_restart(instance) && !selection->rerun && !asks_for_restart(selection->only, instance))
		return false;
	return selection->only->n == 0 || cf_globs_fit(selection->only, instance);
}

static bool skips(const char *glob, const struct cf_instance *instance)
{
	return cf_glob_fits(glob, instance) || (shares_restart(instance) && fits_durability(glob, instance));
}

const char *cf_left_out_by(const struct cf_selection *selection, const struct cf_profile *profile,
			   const struct cf_instance *instance)
{
	for (size_t i = 0; i < selection->skip->n; i++)
		if (skips(selection->skip->v[i], instance))
			return selection->skip->v[i];
	for (size_t i = 0; i < profile->ndisabled; i++)
		if (skips(profile->disabled[i], instance))
			return profile->disabled[i];
	return instance->cas->destructive && !selection->destructive ? CF_NOT_DESTRUCTIVE : NULL;
}

/* The order of a run. Malformed frames are the likeliest to crash a broker, so they follow everything harmless.
 * Restarts come after them, because a broker that does not start again ends the run. Aged data is read
 * before anything restarts the broker, which may come back empty. */
enum turn {
	BASICS, WITNESSES, CORE_ALONE, FURTHER_TASKS, CORE_EXPIRIES, CORE, EXPIRIES, RECORDS, TOGETHER, ALONE, AGED,
	RESTARTS, FRAMES, STOP_ALONE, STOPS, KILL_ALONE, KILLS, DESTRUCTIVE
};

static bool is_basic(const struct cf_instance *instance)
{
	return cf_is_sanity(instance) || (instance->cas->core && instance->cas->consequence == CF_KIND_CANNOT_CONNECT);
}

bool cf_selection_needs(const void *selection, const struct cf_instance *instance)
{
	return is_basic(instance) || selected(selection, instance);
}

static bool is_opening(const struct cf_instance *instance)
{
	return cf_is_opening_case(instance->cas->id);
}

/* A member's session can last 45 s, a broker may hold each JoinGroup of a sweep for seconds, and some cases pause until
 * a transaction or a lock has timed out. Such a case starts early, so that the others run while it waits. */
static bool awaits_expiry(const struct cf_case *cas)
{
	enum { LONG_PAUSE_MS = 3000 };
	json_int_t pause_ms = 0;

	for (const struct cf_step *step = cas->steps.v; step < cas->steps.v + cas->steps.n; step++)
		if (cf_step_has(step, CF_VERB_WAITS))
			pause_ms += cf_integer(step->args, "ms", 0);
	return pause_ms >= LONG_PAUSE_MS || cf_case_has(cas, CF_VERB_ABANDONS_MEMBER) ||
	       (cf_case_has(cas, CF_VERB_GENERATES_REQUESTS) && cf_case_apis(cas).has[KW_API_JoinGroup]);
}

static enum turn turn_of(const struct cf_instance *instance, enum cf_footprint footprint)
{
	const struct cf_case *cas = instance->cas;
	bool is_exclusive = footprint == CF_WHOLE_CLUSTER;

	if (cas->destructive)
		return DESTRUCTIVE;
	if (cf_instance_bounce(instance) == CF_BOUNCE_STOP)
		return cas->quiet ? STOP_ALONE : STOPS;
	if (cf_instance_bounce(instance) == CF_BOUNCE_KILL)
		return cas->quiet ? KILL_ALONE : KILLS;
	if (is_basic(instance))
		return BASICS;
	if ((cas->family_flags & CF_FAMILY_CLIENTS) && !is_exclusive && !cas->quiet)
		return cas->task && strcmp(cas->task, CF_ORDINARY_TASK) != 0 ? FURTHER_TASKS : WITNESSES;
	if (cas->core && cas->quiet && !is_exclusive)
		return CORE_ALONE;
	if (cas->traits.ages)
		return AGED;
	if (is_exclusive || cas->quiet)
		return cf_case_has(cas, CF_VERB_RESTARTS_NODE) ? RESTARTS : ALONE;
	if (cas->core || cf_case_has(cas, CF_VERB_FILLS_GRID))
		return awaits_expiry(cas) ? CORE_EXPIRIES : CORE;
	if (cas->family_flags & CF_FAMILY_RECORDS)
		return RECORDS;
	if (awaits_expiry(cas))
		return EXPIRIES;
	return cas->family_flags & CF_FAMILY_MAY_CRASH ? FRAMES : TOGETHER;
}

static struct cf_item *add(struct cf_items *items, const struct cf_instance *instance, const char *why_not)
{
	struct cf_item *item = &items->v[items->n++];
	enum cf_footprint footprint = cf_case_footprint(instance->cas);
	enum turn turn = turn_of(instance, footprint);

	item->instance = *instance;
	item->footprint = footprint;
	item->rank = (uint64_t)turn << 32 | items->n;
	item->disabled_by = why_not;
	item->disabled = why_not != NULL;
	item->alone = footprint == CF_WHOLE_CLUSTER || instance->cas->quiet || is_opening(instance);
	item->stage = turn == BASICS ? CF_BASICS : turn == WITNESSES ? CF_CLIENT_TASKS
		      : turn <= CORE ? CF_CORE_CASES : CF_OTHER_CASES;
	item->staggered = turn == FRAMES;
	item->ages = turn == AGED;
	return item;
}

static void add_sanity(const struct cf_suite *suite, const struct cf_profile *profile,
		       const struct cf_selection *selection, struct cf_items *items, const char *suffix)
{
	for (size_t i = 0; i < suite->ninstances; i++) {
		struct cf_instance instance = suite->instances[i];
		size_t n = strlen(instance.id);

		if (!is_opening(&instance))
			continue;
		snprintf(instance.id + n, sizeof instance.id - n, "%s", suffix);
		add(items, &instance, cf_left_out_by(selection, profile, &suite->instances[i]))->stage =
			*suffix ? CF_OTHER_CASES : CF_BASICS;
	}
}

static bool is_expected_to_fail(const struct cf_profile *profile, const struct cf_instance *instance)
{
	for (size_t i = 0; i < profile->nfailures; i++)
		if (cf_glob_fits(profile->failures[i].glob, instance))
			return true;
	return false;
}

/* The APIs that the selected cases use, and those of the ones that the profile expects to fail. */
struct needs {
	struct cf_api_set used, failing;
	bool writes, fails_writing; /* the same for the verb `write` */
};

static struct needs find_needs(const struct cf_suite *suite, const struct cf_profile *profile,
			       const struct cf_selection *selection)
{
	struct needs needs = {0};
	struct cf_api_set apis;
	const struct cf_case *last = NULL;

	for (const struct cf_instance *instance = suite->instances; instance < suite->instances + suite->ninstances;
	     instance++) {
		if (is_basic(instance) || !selected(selection, instance) ||
		    cf_left_out_by(selection, profile, instance))
			continue;
		bool may_fail = is_expected_to_fail(profile, instance);

		if (instance->cas != last)
			apis = cf_case_apis(last = instance->cas);
		bool writes = cf_case_has(instance->cas, CF_VERB_WRITES_RECORDS);

		needs.writes |= writes;
		needs.fails_writing |= writes && may_fail;
		for (int api = 0; api < KC_API_KEYS; api++) {
			needs.used.has[api] |= apis.has[api];
			needs.failing.has[api] |= apis.has[api] && may_fail;
		}
	}
	return needs;
}

/* Whether a basic has one of these APIs, other than those of the opening case. */
static bool shares_api(const struct cf_case *basic, const struct cf_case *opening, const struct cf_api_set *apis)
{
	struct cf_api_set own = cf_case_apis(basic), common = cf_case_apis(opening);

	for (int api = 0; api < KC_API_KEYS; api++)
		if (own.has[api] && !common.has[api] && apis->has[api])
			return true;
	return false;
}

/* A user who skips a workflow's core case may know that its requests crash the broker. */
static const char *basic_left_out_by(const struct cf_suite *suite, const struct cf_profile *profile,
				     const struct cf_selection *selection, const struct cf_instance *basic)
{
	const char *glob = cf_left_out_by(selection, profile, basic);

	for (size_t i = 0; !glob && cf_is_sanity(basic) && i < suite->ninstances; i++)
		if (suite->instances[i].cas->core && suite->instances[i].version < 0 &&
		    suite->instances[i].cas->workflow == basic->cas->workflow)
			glob = cf_left_out_by(selection, profile, &suite->instances[i]);
	return glob;
}

/* Every run connects, and has the other basics that its cases need. Returns how many fit the selection, the opening
 * case included. */
static size_t add_basics(const struct cf_suite *suite, const struct cf_profile *profile,
			 const struct cf_selection *selection, struct cf_items *items)
{
	const struct cf_case *opening = items->n > 0 && !selection->for_mutants ? items->v[0].instance.cas : NULL;
	struct needs needs = opening ? find_needs(suite, profile, selection) : (struct needs){0};
	size_t chosen = 0;

	for (const struct cf_instance *instance = suite->instances; instance < suite->instances + suite->ninstances;
	     instance++) {
		if (!is_basic(instance))
			continue;
		const char *why_not = basic_left_out_by(suite, profile, selection, instance);
		bool is_selected = selected(selection, instance), connects = !cf_is_sanity(instance);
		bool is_about_records = cf_is_records_basic(instance->cas->id);
		bool is_needed = opening && !items->v[0].disabled && !why_not &&
				 fits_origin(selection, instance->cas) &&
				 (connects || (is_about_records ? needs.writes
								: shares_api(instance->cas, opening, &needs.used)));

		chosen += is_selected;
		if (is_opening(instance) || (!connects && !opening) || (!is_selected && !is_needed))
			continue;
		struct cf_item *item = add(items, instance, why_not);

		item->is_implied = !is_selected;
		item->may_fail = is_about_records ? needs.fails_writing
						  : !connects && shares_api(instance->cas, opening, &needs.failing);
	}
	return chosen;
}

static int compare_ranks(const void *left, const void *right)
{
	const struct cf_item *a = left, *b = right;

	return (a->rank > b->rank) - (a->rank < b->rank);
}

/* Adds the cases that are no basics; returns their number. */
static size_t add_cases(const struct cf_suite *suite, const struct cf_profile *profile,
			const struct cf_selection *selection, struct cf_items *items)
{
	size_t first = items->n;

	for (const struct cf_instance *instance = suite->instances; instance < suite->instances + suite->ninstances;
	     instance++)
		if (!is_basic(instance) && selected(selection, instance))
			add(items, instance, cf_left_out_by(selection, profile, instance));
	qsort(items->v + first, items->n - first, sizeof *items->v, compare_ranks);
	return items->n - first;
}

int cf_select(const struct cf_suite *suite, const struct cf_profile *profile, const struct cf_selection *selection,
	      struct cf_items *items, struct kt_err *err)
{
	size_t chosen = 0;

	items->n = 0;
	items->v = NULL;
	if (cf_globs_check(selection->only, "--only", suite, err) ||
	    cf_globs_check(selection->skip, "--skip", suite, err))
		return err->code;
	items->v = calloc(suite->ninstances * 2 + 1, sizeof *items->v);
	if (!items->v)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	add_sanity(suite, profile, selection, items, "");
	chosen += add_basics(suite, profile, selection, items);
	chosen += add_cases(suite, profile, selection, items);
	if (chosen == 0 && selection->origin)
		return kt_fail(err, KT_EUSAGE, "no selected case matches --origin %s", selection->origin);
	if (chosen == 0 && !selection->rerun)
		return kt_fail(err, KT_EUSAGE,
			       "only invariants are selected, but they cannot run alone: they check the responses "
			       "that other cases receive. Select at least one other case");
	if (chosen == 0)
		return kt_fail(err, KT_EUSAGE, "no case is selected: %s the failed cases in the --rerun file",
			       selection->only->n ? "--only matches none of" : "the suite contains none of");
	add_sanity(suite, profile, selection, items, CF_AT_END);
	return 0;
}

bool cf_case_lacks_permission(const struct cf_case *cas, const struct cf_target *target)
{
	return cf_storm_is_withheld(cas, target) ||
	       (!target->cluster_wide &&
		(cf_case_changes_cluster(cas) || cf_case_has(cas, CF_VERB_TRIES_SHARED_CONFIGS)));
}

bool cf_items_lack_permission(const struct cf_items *items, const struct cf_target *target)
{
	bool lacks = false;

	for (const struct cf_item *item = items->v; item < items->v + items->n; item++) {
		if (item->disabled || item->is_implied || cf_is_sanity(&item->instance))
			continue;
		lacks = cf_case_lacks_permission(item->instance.cas, target);
		if (!lacks)
			break;
	}
	return lacks;
}

/* The guard lets only the cases with that footprint write to the cluster. A bounce of a launcher's command stops only
 * the run's own broker or proxy. */
bool cf_case_needs_cluster(const struct cf_case *cas, const struct cf_target *target)
{
	bool bounces = cas->bounces[CF_BOUNCE_STOP] || cas->bounces[CF_BOUNCE_KILL];

	return target->cluster_wide &&
	       (cf_case_footprint(cas) == CF_WHOLE_CLUSTER || cf_case_has(cas, CF_VERB_TRIES_SHARED_CONFIGS) ||
		(bounces && !target->profile->launcher));
}

bool cf_items_need_cluster(const struct cf_items *items, const struct cf_target *target)
{
	struct cf_judgement why_not;

	for (const struct cf_item *item = items->v; item < items->v + items->n; item++)
		if (!item->disabled && cf_case_needs_cluster(item->instance.cas, target) &&
		    cf_instance_can_run(&item->instance, target, &why_not))
			return true;
	return false;
}

bool cf_names_family(const struct cf_selection *selection, const struct cf_suite *suite, unsigned flags)
{
	for (size_t i = 0; i < selection->only->n; i++) {
		const char *glob = selection->only->v[i];
		size_t length = strcspn(glob, ".*?[");

		for (size_t k = 0; k < suite->ncases; k++)
			if ((suite->cases[k]->family_flags & flags) && strlen(suite->cases[k]->family) == length &&
			    memcmp(suite->cases[k]->family, glob, length) == 0 &&
			    (cf_family_flags(glob) & flags || fnmatch(glob, suite->cases[k]->id, 0) == 0))
				return true;
	}
	return false;
}
