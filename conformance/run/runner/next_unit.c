/* At any time, attempts begin for only one purpose: the search for a crash's cause delays a round of confirmations,
 * and that delays the other cases. Queued units go before new ones. New ones come in the order of select.c, with two
 * exceptions. Those that a confirmed fault may stall go last in their stage. One that waits for the cluster's
 * settings, or for the result of its client's ordinary task, lets others pass meanwhile. See also priority.c.
 *
 * The chosen unit then waits until it may overlap with all running attempts, and until a job is free. On a faulty
 * broker many cases fail only after a timeout, and would occupy all jobs meanwhile. So a slow attempt releases its
 * job to the next. That needs a known failure, because slowness alone may mean that the broker is overloaded. */
#include "conformance/run/runner/next_unit.h"

#include <limits.h>
#include <sys/param.h>

#include "conformance/run/runner/blocking.h"
#include "conformance/run/runner/budget.h"
#include "conformance/run/runner/retry_alone.h"
#include "conformance/run/runner/crash_recovery.h"
#include "conformance/run/runner/priority.h"

enum { STALLED_MS = 300, WAITING_MS = 2000, RECHECK_MS = 100, RETRY_JOBS_DIVISOR = 4 };
enum { PAUSE_MS = 300, QUOTA_PAUSE_MS = 2000 };

/* ---- which unit is next ---- */

static size_t first_queued(const struct cf_scheduler *sched, enum cf_purpose purpose, enum cf_run_stage last_stage)
{
	bool is_recheck = purpose == CF_PURPOSE_RECHECK;
	size_t best = CF_NO_UNIT;

	for (size_t i = is_recheck ? sched->items : sched->first_open; i < (is_recheck ? sched->count : sched->items);
	     i++) {
		const struct cf_unit *unit = &sched->units[i];

		if (unit->state == CF_UNIT_QUEUED && unit->mode.purpose == purpose && unit->info->stage <= last_stage &&
		    (best == CF_NO_UNIT || unit->rank < sched->units[best].rank))
			best = i;
	}
	return best;
}

static bool is_running_for(const struct cf_scheduler *sched, enum cf_purpose purpose)
{
	for (size_t k = 0; k < sched->nrunning; k++)
		if (sched->units[sched->running[k]].mode.purpose == purpose)
			return true;
	return false;
}

/* The first unit that must end before the later ones begin: the opening case, or any other basic. */
static const struct cf_unit *open_basic(const struct cf_scheduler *sched)
{
	for (size_t i = sched->first_open; sched->config.is_supervised && i < sched->items; i++) {
		if (sched->units[i].info->stage != CF_BASICS)
			break;
		if (sched->units[i].state < CF_UNIT_ENDED)
			return &sched->units[i];
	}
	return NULL;
}

static bool awaits_settings(const struct cf_scheduler *sched, const struct cf_unit *unit)
{
	for (size_t k = 0; unit->info->uses_settings && k < sched->nrunning; k++)
		if (sched->units[sched->running[k]].info->uses_settings)
			return true;
	return false;
}

/* A unit that runs alone or in a staggered turn holds up the later ones. */
static bool lets_others_pass(const struct cf_scheduler *sched, const struct cf_unit *unit)
{
	return !unit->info->is_alone && !unit->info->is_risky &&
	       (awaits_settings(sched, unit) || (unit->state == CF_UNIT_NEW && cf_awaits_ordinary_task(sched, unit)));
}

static size_t first_new(const struct cf_scheduler *sched, const struct cf_unit *basic)
{
	const struct cf_unit *first = NULL;
	size_t best = CF_NO_UNIT;
	int lowest = INT_MAX;

	for (size_t i = sched->next_in_turn; lowest > 0 && i < sched->items; i++) {
		const struct cf_unit *unit = &sched->units[i];

		if ((!first && unit->has_had_turn) || lets_others_pass(sched, unit))
			continue;
		first = first ? first : unit;
		if (basic && (unit->info->stage != CF_BASICS || (basic->info->is_opening && unit != basic)))
			break;
		if (unit != first &&
		    (unit->info->stage != first->info->stage || unit->info->ages != first->info->ages ||
		     unit->info->is_alone || first->info->is_alone || !cf_units_fit(unit, first)))
			break;
		if (unit->has_had_turn || (unit->state != CF_UNIT_NEW && unit->state != CF_UNIT_AGING))
			continue;
		int exposure = cf_exposure(sched, unit);

		if (exposure < lowest) {
			lowest = exposure;
			best = i;
		}
	}
	return best;
}

/* The first aging unit whose data a restart may have cost. Its clean-up must not disturb the search for a crash's
 * cause, so it is abandoned only while ordinary cases run. */
static size_t first_stale(const struct cf_scheduler *sched)
{
	for (size_t i = sched->next_in_turn; (sched->broker_epoch > 0 || sched->is_stopped) && i < sched->items; i++)
		if (sched->units[i].state == CF_UNIT_AGING &&
		    (sched->units[i].broker_epoch != sched->broker_epoch || sched->is_stopped))
			return i;
	return CF_NO_UNIT;
}

static size_t next_case(const struct cf_scheduler *sched)
{
	const struct cf_unit *basic = open_basic(sched);
	size_t unit = first_queued(sched, CF_PURPOSE_RETRY, CF_OTHER_CASES);

	if (unit != CF_NO_UNIT || is_running_for(sched, CF_PURPOSE_RETRY))
		return unit;
	unit = cf_priority_unit(sched);
	if (unit != CF_NO_UNIT || cf_confirm_is_due(sched))
		return unit;
	unit = first_stale(sched);
	if (unit == CF_NO_UNIT)
		unit = first_queued(sched, CF_PURPOSE_RESULT, basic ? CF_BASICS : CF_OTHER_CASES);
	return unit == CF_NO_UNIT ? first_new(sched, basic) : unit;
}

size_t cf_next_unit(const struct cf_scheduler *sched)
{
	const struct cf_health *health = &sched->health;

	if (sched->recovery.phase == CF_BROKER_SILENT || sched->recovery.phase == CF_BROKER_LOST)
		return CF_NO_UNIT;
	if (sched->is_stopped)
		return first_stale(sched);
	if (sched->recovery.phase == CF_SEEKING_CULPRIT || health->phase == CF_RUNNING_SUSPECT)
		return first_queued(sched, CF_PURPOSE_REPRODUCE, CF_OTHER_CASES);
	size_t recheck = first_queued(sched, CF_PURPOSE_RECHECK, CF_OTHER_CASES);
	bool allows_cases = health->phase == CF_HEALTHY || (health->phase == CF_CHECKING && !health->is_urgent);

	if (recheck != CF_NO_UNIT || sched->fallback.phase != CF_NO_FALLBACK || !allows_cases)
		return recheck;
	return sched->is_confirming ? first_queued(sched, CF_PURPOSE_CONFIRM, CF_OTHER_CASES) : next_case(sched);
}

/* ---- when it begins ---- */

struct cf_sched_action cf_run_action(const struct cf_scheduler *sched, size_t unit)
{
	const struct cf_unit *own = &sched->units[unit];
	struct cf_sched_action action = {.command = CF_DO_RUN, .unit = unit, .mode = own->mode};
	enum cf_obstacle obstacle = own->count > 0 ? own->last->attempt.obstacle : CF_NO_OBSTACLE;

	if (own->state == CF_UNIT_REPEATING
		    ? obstacle && obstacle != CF_OBSTACLE_FOREIGN_ID
		    : own->mode.purpose == CF_PURPOSE_CONFIRM && cf_obstacles[obstacle].needs_rest)
		action.pause_ms = (int)own->count * (sched->has_quota ? QUOTA_PAUSE_MS : PAUSE_MS);
	action.mode.is_patient |= sched->is_slow;
	action.mode.is_ahead = own->info->ages && !own->has_had_turn && own->state != CF_UNIT_NEW;
	action.mode.skips_aging = own->discarded > 0;
	return action;
}

/* A crash or a stall can be told apart only if the attempts begin one after the other. Cases share their restarts only
 * if they run together. */
static int64_t gap_ms(const struct cf_scheduler *sched, const struct cf_unit *unit)
{
	if (unit->mode.purpose == CF_PURPOSE_REPRODUCE)
		return cf_recovery_gap_ms(sched);
	if (!sched->config.is_supervised || unit->info->bounce)
		return 0;
	if (unit->mode.purpose == CF_PURPOSE_CONFIRM)
		return cf_confirm_gap_ms(sched);
	return unit->info->is_staggered ? STALLED_MS : 0;
}

static size_t jobs_for(const struct cf_scheduler *sched, const struct cf_unit *unit)
{
	if (unit->mode.purpose == CF_PURPOSE_RETRY)
		return (size_t)MAX(sched->jobs / RETRY_JOBS_DIVISOR, 1);
	if (unit->mode.purpose == CF_PURPOSE_CONFIRM ||
	    (unit->mode.purpose == CF_PURPOSE_REPRODUCE && sched->config.is_paced))
		return CF_MAX_JOBS;
	return unit->info->bounce && sched->config.is_paced ? SIZE_MAX : (size_t)sched->jobs;
}

static bool may_release_job(const struct cf_scheduler *sched, const struct cf_unit *unit, bool is_creation_slow)
{
	bool is_faulty = cf_is_faulty_not_slow(sched) && !is_creation_slow;

	return sched->config.is_paced && sched->nrunning < CF_MAX_JOBS && sched->mitigations <= 1 &&
	       unit->mode.purpose == CF_PURPOSE_RESULT && (is_faulty || unit->info->has_failed_before);
}

static struct cf_sched_action wait_until(int64_t until)
{
	return (struct cf_sched_action){.command = CF_DO_WAIT, .until = until};
}

/* The attempts are in the order of their start, so the first that may release its job has waited longest. */
static struct cf_sched_action free_job(const struct cf_scheduler *sched, int64_t now, bool is_creation_slow)
{
	for (size_t k = 0; k < sched->nrunning; k++) {
		const struct cf_unit *unit = &sched->units[sched->running[k]];

		if (unit->has_released_job || !may_release_job(sched, unit, is_creation_slow))
			continue;
		if (now < unit->begun_at + WAITING_MS)
			return wait_until(unit->begun_at + WAITING_MS);
		return (struct cf_sched_action){.command = CF_DO_RELEASE_JOB, .unit = sched->running[k]};
	}
	return wait_until(is_creation_slow ? now + RECHECK_MS : INT64_MAX);
}

struct cf_sched_action cf_next_unit_action(const struct cf_scheduler *sched, size_t unit, int64_t now,
					   bool is_creation_slow)
{
	struct cf_unit own = sched->units[unit];
	size_t holders = 0;

	if (own.state == CF_UNIT_AGING && (own.broker_epoch != sched->broker_epoch || sched->is_stopped))
		return (struct cf_sched_action){.command = CF_DO_ABANDON, .unit = unit};
	if (own.role == CF_ROLE_CASE && own.mode.purpose == CF_PURPOSE_RESULT && own.count == 0 &&
	    own.state != CF_UNIT_AGING && cf_block_of(sched, unit).block_reason)
		return (struct cf_sched_action){.command = CF_DO_SKIP, .unit = unit};
	own.has_had_turn |= own.state != CF_UNIT_QUEUED;
	if (awaits_settings(sched, &own))
		return wait_until(INT64_MAX);
	for (size_t k = 0; k < sched->nrunning; k++) {
		if (!cf_units_fit(&own, &sched->units[sched->running[k]]))
			return wait_until(INT64_MAX);
		holders += !sched->units[sched->running[k]].has_released_job;
	}
	if (sched->nrunning > 0) {
		int64_t earliest = sched->units[sched->running[sched->nrunning - 1]].begun_at + gap_ms(sched, &own);

		if (now < earliest)
			return wait_until(earliest);
	}
	if (holders >= jobs_for(sched, &own))
		return free_job(sched, now, is_creation_slow);
	struct cf_sched_action action = cf_run_action(sched, unit);

	if (own.state == CF_UNIT_AGING) {
		action.command = CF_DO_OPEN_GATE;
		action.mode.is_ahead = false;
	}
	return action;
}
