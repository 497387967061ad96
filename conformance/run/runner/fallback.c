/* The basic checks ("basics") send the few requests that every client needs. A broken one would fail most of the
 * suite, so it is reported once, and the run falls back to another way if there is one, as some client would. Each
 * try is a recheck:
 *
 *	1. Older versions of the request, one at a time while that is quick, and otherwise the middle and the oldest.
 *	2. If one works, the newest again, because an older version also seems to help if the fault has passed.
 *	3. If none works and the request belongs to the set-up, a set-up without its API.
 *
 * The versions that do not work are noted in target/broken.h, which blocks the cases that need them. A fallback for
 * one fault may reveal the next, which gets a row of its own and the same search. Only a broker that the run has
 * started is crashed again for a search. */
#include "conformance/run/runner/fallback.h"

#include "conformance/run/runner/budget.h"
#include "conformance/run/runner/conclude.h"
#include "conformance/run/runner/unit_state.h"

/* After a try that is this slow, not every older version is tried. */
enum { SLOW_TRY_MS = 1000 };
/* One basic can have several broken requests, each behind the one before. */
enum { MAX_FAULTS = 4 };

static const struct cf_attempt_result *broken_result(const struct cf_scheduler *sched)
{
	const struct cf_unit *fault = &sched->units[sched->fallback.fault];

	return fault->blame ? fault->crash : cf_conclude(sched, sched->fallback.fault).evidence;
}

static bool is_slow(const struct cf_unit *unit)
{
	return unit->blame || unit->last->ms >= SLOW_TRY_MS;
}

static void recheck(struct cf_scheduler *sched, struct cf_mode mode)
{
	sched->fallback.recheck = cf_recheck_add(sched, sched->units[sched->fallback.fault].item, mode);
}

static void release(struct cf_scheduler *sched, size_t unit)
{
	if (sched->units[unit].state == CF_UNIT_AWAITING_FALLBACK)
		cf_unit_end(sched, unit);
}

/* ---- after a fault's search ---- */

static void finish(struct cf_scheduler *sched, bool works)
{
	sched->units[sched->units[sched->fallback.fault].item].works = works;
	sched->fallback = (struct cf_fallback){0};
}

static void search(struct cf_scheduler *sched, size_t fault);

/* Ends the search for one fault. `working_recheck` has got past it, or is CF_NO_UNIT. */
static void continue_with(struct cf_scheduler *sched, size_t working_recheck)
{
	struct cf_fallback *fallback = &sched->fallback;

	release(sched, fallback->fault);
	if (working_recheck == CF_NO_UNIT) {
		finish(sched, false);
		return;
	}
	const struct cf_unit *next = &sched->units[working_recheck];
	struct cf_conclusion conclusion = cf_conclude(sched, working_recheck);

	if (!cf_is_broken(&conclusion)) {
		finish(sched, !next->last->is_blocked);
	} else if (++fallback->faults == MAX_FAULTS || sched->units[fallback->fault].role == CF_ROLE_HANG ||
		   cf_request_at_fault(next->last).api < 0) {
		finish(sched, false);
	} else if (!next->blame && !next->mode.is_patient && cf_obstacles[next->last->attempt.obstacle].alone) {
		fallback->faults--;
		fallback->phase = CF_TRYING_PATIENCE;
		recheck(sched, (struct cf_mode){.is_patient = true});
	} else {
		search(sched, cf_finding_add(sched, working_recheck, CF_ROLE_FURTHER_FAULT));
	}
}

static void finish_with(struct cf_scheduler *sched, size_t working_recheck)
{
	if (working_recheck != CF_NO_UNIT && cf_is_in_set_up(broken_result(sched)))
		cf_action_enqueue(sched, (struct cf_sched_action){.command = CF_DO_RECALIBRATE});
	continue_with(sched, working_recheck);
}

/* A request that costs a crash or a timeout is withheld. Any other is still sent, because it may work with other
 * contents. */
static struct cf_break break_of(const struct cf_scheduler *sched, bool has_all_versions)
{
	const struct cf_unit *fault = &sched->units[sched->fallback.fault];
	const struct cf_attempt_result *result = broken_result(sched);
	bool is_costly = fault->blame || result->stuck.outcome == CF_GOT_SILENCE;

	return (struct cf_break){.request = result->stuck,
				 .has_all_versions = has_all_versions,
				 .is_withheld = is_costly && (sched->health.hangs > 0 || !result->was_version_served)};
}

/* Topics can be created automatically, and Metadata can tell that they are ready. A broker whose hang lasts gets no
 * more topics: they could not be deleted either. */
static bool may_try_without(const struct cf_scheduler *sched)
{
	return cf_is_in_set_up(broken_result(sched)) && sched->health.lasting_hang != sched->fallback.fault;
}

static void take_older_version(struct cf_scheduler *sched)
{
	struct cf_fallback *fallback = &sched->fallback;
	struct cf_sched_action action = {.command = CF_DO_SET_CEILING, .unit = fallback->fault};

	action.request.request = cf_request_at_fault(broken_result(sched));
	action.request.request.version = sched->units[fallback->fault].works_up_to = fallback->version;
	cf_action_enqueue(sched, action);
	if (!broken_result(sched)->stuck.outcome) {
		continue_with(sched, fallback->working_recheck);
		return;
	}
	cf_break_enqueue(sched, fallback->fault, break_of(sched, false), fallback->version + 1);
	finish_with(sched, fallback->working_recheck);
}

static void give_up_versions(struct cf_scheduler *sched)
{
	struct cf_break entry = break_of(sched, true);
	bool tries_without = may_try_without(sched);

	if (!entry.request.outcome) {
		continue_with(sched, CF_NO_UNIT);
		return;
	}
	entry.has_other_way = tries_without;
	entry.is_withheld |= tries_without;
	cf_break_enqueue(sched, sched->fallback.fault, entry, entry.request.version);
	if (!tries_without) {
		continue_with(sched, CF_NO_UNIT);
		return;
	}
	sched->fallback.phase = CF_TRYING_WITHOUT;
	recheck(sched, (struct cf_mode){0});
}

/* ---- the search ---- */

static void try_older_version(struct cf_scheduler *sched)
{
	struct cf_fallback *fallback = &sched->fallback;
	const struct cf_attempt_result *result = broken_result(sched);
	int oldest = result->oldest_version;

	if (fallback->version <= oldest) {
		give_up_versions(sched);
		return;
	}
	fallback->slow_tries += fallback->is_slow;
	if (fallback->slow_tries == 0)
		fallback->version--;
	else
		fallback->version = fallback->slow_tries == 1 ? (fallback->version + oldest) / 2 : oldest;
	fallback->phase = CF_TRYING_OLDER;
	recheck(sched, (struct cf_mode){.has_ceiling = true,
					.api = cf_request_at_fault(result).api,
					.ceiling = fallback->version});
}

/* Only a broker that the run has started is crashed again on purpose. One that hangs has served this version before. */
static void search(struct cf_scheduler *sched, size_t fault)
{
	struct cf_unit *unit = &sched->units[fault];
	struct cf_fallback *fallback = &sched->fallback;

	fallback->fault = fault;
	struct cf_failed_request request = cf_request_at_fault(broken_result(sched));

	if (request.api < 0 || request.api >= KC_API_KEYS) {
		continue_with(sched, CF_NO_UNIT);
		return;
	}
	if (unit->state == CF_UNIT_AWAITING_FALLBACK)
		unit->broken_api = request.api;
	sched->has_failure = true;
	fallback->version = request.version;
	fallback->slow_tries = 0;
	fallback->is_slow = is_slow(unit);
	if ((unit->blame && !sched->config.has_launcher) || fault == sched->health.lasting_hang)
		give_up_versions(sched);
	else
		try_older_version(sched);
}

void cf_fallback_begin(struct cf_scheduler *sched, size_t fault)
{
	sched->fallback = (struct cf_fallback){0};
	search(sched, fault);
}

static bool gets_past(const struct cf_scheduler *sched, size_t recheck)
{
	struct cf_conclusion conclusion = cf_conclude(sched, recheck);
	const struct cf_attempt_result *result = sched->units[recheck].last, *broken = broken_result(sched);

	return cf_has_completed(&conclusion) ||
	       (cf_is_broken(&conclusion) && cf_request_at_fault(result).api != cf_request_at_fault(broken).api &&
		result->attempt.step >= broken->attempt.step);
}

/* No other case may ever send a version that crashes the broker here. It stops no basic, as clients choose newer ones.
 */
static void judge_older_version(struct cf_scheduler *sched)
{
	struct cf_fallback *fallback = &sched->fallback;
	const struct cf_unit *tried = &sched->units[fallback->recheck];
	bool fault_is_crash = sched->units[fallback->fault].blame;

	if (!gets_past(sched, fallback->recheck)) {
		fallback->is_slow |= is_slow(tried);
		if (tried->blame && tried->last->stuck.outcome && !fault_is_crash)
			release(sched, cf_finding_add(sched, fallback->recheck, CF_ROLE_CRASHING_VERSION));
		try_older_version(sched);
		return;
	}
	fallback->working_recheck = fallback->recheck;
	if (fault_is_crash) {
		take_older_version(sched);
		return;
	}
	fallback->phase = CF_TRYING_NEWER;
	recheck(sched, (struct cf_mode){0});
}

static void judge_newer_version(struct cf_scheduler *sched)
{
	if (!gets_past(sched, sched->fallback.recheck)) {
		take_older_version(sched);
		return;
	}
	sched->units[sched->fallback.fault].broken_api = -1;
	continue_with(sched, sched->fallback.working_recheck);
}

static void judge_set_up_without(struct cf_scheduler *sched)
{
	size_t tried = sched->fallback.recheck;
	struct cf_break entry = break_of(sched, true);

	if (sched->units[tried].last->weighed <= CF_PASS_LENIENT || sched->units[tried].last->attempt.step > 0) {
		finish_with(sched, tried);
		return;
	}
	cf_break_enqueue(sched, sched->fallback.fault, entry, entry.request.version);
	continue_with(sched, CF_NO_UNIT);
}

bool cf_fallback_step(struct cf_scheduler *sched)
{
	if (sched->fallback.phase == CF_NO_FALLBACK)
		return false;
	if (sched->is_stopped)
		continue_with(sched, CF_NO_UNIT);
	else if (sched->fallback.phase == CF_TRYING_OLDER)
		judge_older_version(sched);
	else if (sched->fallback.phase == CF_TRYING_NEWER)
		judge_newer_version(sched);
	else if (sched->fallback.phase == CF_TRYING_WITHOUT)
		judge_set_up_without(sched);
	else
		continue_with(sched, sched->fallback.recheck);
	return true;
}

size_t cf_fallback_candidate(const struct cf_scheduler *sched)
{
	for (size_t i = sched->first_open; i < sched->items; i++)
		if (sched->units[i].state == CF_UNIT_AWAITING_FALLBACK)
			return i;
	return CF_NO_UNIT;
}

bool cf_fallback_examine(struct cf_scheduler *sched)
{
	size_t basic = cf_fallback_candidate(sched);

	if (basic == CF_NO_UNIT)
		return false;
	struct cf_unit *unit = &sched->units[basic];
	struct cf_conclusion conclusion = cf_conclude(sched, basic);

	unit->works = cf_has_completed(&conclusion);
	if (cf_is_broken(&conclusion)) {
		cf_fallback_begin(sched, basic);
		return true;
	}
	cf_unit_end(sched, basic);
	if (unit->info->is_opening && (conclusion.verdict == CF_INCONCLUSIVE ||
				       conclusion.kind == CF_KIND_MISSING_ACL || unit->last->is_rule_rejection))
		cf_action_enqueue(sched, (struct cf_sched_action){.command = CF_DO_GIVE_UP, .unit = basic});
	return true;
}
