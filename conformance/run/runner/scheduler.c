/* The scheduler has two halves. cf_scheduler_next() derives the next action from the units' states. Queued actions
 * come first, then immediate repeats, then the rows that are final, and then the attempt that next_unit.c chooses.
 *
 * cf_scheduler_handle() applies an event to the units. Whenever nothing runs and nothing can begin, the first of
 * these that has work takes one step, which queues a unit or an action:
 *
 *	crash_recovery.c	revives a lost broker, and seeks the case that crashed it
 *	fallback.c		seeks a way around a broken basic check
 *	health_check.c		confirms a hang, and restarts the broker
 *	retry_alone.c		repeats the cases whose obstacle must be confirmed
 *	fallback.c		examines the result of the next basic check
 *
 * The run ends when none of them has work. */
#include "conformance/run/runner/scheduler.h"

#include <string.h>

#include "conformance/run/runner/budget.h"
#include "conformance/run/runner/retry_alone.h"
#include "conformance/run/runner/fallback.h"
#include "conformance/run/runner/health_check.h"
#include "conformance/run/runner/crash_recovery.h"
#include "conformance/run/runner/priority.h"
#include "conformance/run/runner/next_unit.h"
#include "conformance/run/runner/unit_state.h"

/* New data ages best while other cases run, but each new start leaves topics to delete. */
enum { HEAD_START_RENEWALS = 2 };

/* ---- the next action ---- */

static size_t first_repeating(const struct cf_scheduler *sched)
{
	for (size_t i = sched->first_open; sched->nrepeating > 0 && i < sched->count; i++)
		if (sched->units[i].state == CF_UNIT_REPEATING)
			return i;
	return CF_NO_UNIT;
}

/* A row waits for those before it to have an attempt, but not for their repeats. */
static size_t first_reportable(const struct cf_scheduler *sched)
{
	for (size_t i = sched->first_open; i < sched->items; i++) {
		const struct cf_unit *unit = &sched->units[i];

		if (unit->state == CF_UNIT_ENDED)
			return i;
		if (!unit->last && unit->state != CF_UNIT_REPORTED && !sched->config.is_unordered &&
		    !sched->is_delayed && !sched->is_stopped)
			break;
	}
	for (size_t i = sched->items; i < sched->count; i++)
		if (sched->units[i].state == CF_UNIT_ENDED && sched->units[i].role != CF_ROLE_RECHECK)
			return i;
	return CF_NO_UNIT;
}

struct cf_sched_action cf_scheduler_next(const struct cf_scheduler *sched, int64_t now, bool is_creation_slow)
{
	size_t unit;

	if (sched->nqueued > 0)
		return sched->queue[0];
	if ((unit = first_repeating(sched)) != CF_NO_UNIT)
		return cf_run_action(sched, unit);
	if ((unit = first_reportable(sched)) != CF_NO_UNIT)
		return (struct cf_sched_action){.command = CF_DO_REPORT, .unit = unit};
	struct cf_sched_action action = {.command = sched->nrunning > 0 ? CF_DO_WAIT : CF_DO_END, .until = INT64_MAX};

	if ((unit = cf_next_unit(sched)) != CF_NO_UNIT)
		action = cf_next_unit_action(sched, unit, now, is_creation_slow);
	return action.command == CF_DO_WAIT ? cf_priority_wait(sched, action, now) : action;
}

/* ---- attempts ---- */

static void start_running(struct cf_scheduler *sched, size_t unit)
{
	struct cf_unit *own = &sched->units[unit];

	own->state = CF_UNIT_RUNNING;
	own->begun_at = sched->now;
	own->cost_ms = 0;
	own->ran_concurrently = sched->nrunning > 0;
	for (size_t k = 0; k < sched->nrunning; k++)
		sched->units[sched->running[k]].ran_concurrently = true;
	sched->running[sched->nrunning++] = unit;
}

static void stop_running(struct cf_scheduler *sched, size_t unit)
{
	size_t kept = 0;

	for (size_t k = 0; k < sched->nrunning; k++)
		if (sched->running[k] != unit)
			sched->running[kept++] = sched->running[k];
	sched->nrunning = kept;
	sched->units[unit].has_released_job = false;
}

static void note_start(struct cf_scheduler *sched, const struct cf_sched_action *action)
{
	struct cf_unit *unit = &sched->units[action->unit];
	bool is_quick_repeat = unit->state == CF_UNIT_REPEATING;

	sched->nrepeating -= is_quick_repeat;
	if (unit->role == CF_ROLE_CASE && !is_quick_repeat) {
		sched->attempts_in_epoch++;
		sched->has_deleted_in_epoch |= unit->info->apis.has[KW_API_DeleteTopics];
	}
	if (action->command == CF_DO_OPEN_GATE && unit->mode.purpose != CF_PURPOSE_RESULT)
		cf_unit_queue(unit, CF_PURPOSE_RESULT);
	unit->has_had_turn |= !action->mode.is_ahead;
	unit->broker_epoch = sched->broker_epoch;
	start_running(sched, action->unit);
}

/* The case has survived as far as its `age` step, so it has caused no crash, and its obstacle has not recurred. */
static void note_gate(struct cf_scheduler *sched, size_t unit)
{
	stop_running(sched, unit);
	sched->units[unit].state = CF_UNIT_AGING;
}

static void note_abandoned(struct cf_scheduler *sched, struct cf_unit *unit)
{
	unit->is_abandoned = false;
	unit->count = 0;
	unit->last = NULL;
	unit->discarded++;
	cf_unit_queue(unit, CF_PURPOSE_RESULT);
	if (sched->broker_epoch > HEAD_START_RENEWALS || sched->is_stopped)
		unit->state = CF_UNIT_NEW;
}

/* The extra jobs for a distant cluster end one by one while it has no room for their topics, or cannot keep up. */
static void retire_surplus_job(struct cf_scheduler *sched, const struct cf_unit *unit)
{
	if (sched->config.is_paced && sched->jobs > CF_NEAR_JOBS && unit->mode.purpose == CF_PURPOSE_RESULT &&
	    unit->state != CF_UNIT_REPEATING && unit->last->weighed == CF_INCONCLUSIVE && !unit->last->is_blocked)
		sched->jobs--;
}

static bool would_stop_clients(const struct cf_attempt_result *result)
{
	return result->has_broken_set_up || (result->weighed == CF_FAIL &&
					     (result->stops_clients || result->attempt.kind == CF_KIND_CANNOT_CONNECT));
}

static void note_result(struct cf_scheduler *sched, size_t unit, const struct cf_attempt_result *result)
{
	struct cf_unit *own = &sched->units[unit];

	stop_running(sched, unit);
	if (own->is_abandoned || (result->is_cut_off && !own->has_had_turn)) {
		note_abandoned(sched, own);
		return;
	}
	own->last = result;
	/* All cases that have shared a failed restart see it, and one of them reports it (crash_recovery.c). */
	if (!own->wrong_data && cf_shows_wrong_data(&result->attempt) && !(result->is_lost && result->restart_fault))
		own->wrong_data = result;
	sched->has_quota |= result->has_quota;
	if (result->is_lost || result->is_down) {
		cf_recovery_note_suspect(sched, unit);
		return;
	}
	cf_unit_count_attempt(sched, unit);
	retire_surplus_job(sched, own);
	if (sched->config.is_supervised && own->role == CF_ROLE_CASE && own->info->stage == CF_BASICS &&
	    own->mode.purpose == CF_PURPOSE_RESULT && own->state != CF_UNIT_REPEATING && !sched->is_stopped &&
	    would_stop_clients(result))
		cf_action_enqueue(sched, (struct cf_sched_action){.command = CF_DO_ANNOUNCE, .unit = unit});
}

/* ---- finished actions ---- */

static void note_queued_action(struct cf_scheduler *sched, enum cf_command command, bool has_worked)
{
	memmove(sched->queue, sched->queue + 1, --sched->nqueued * sizeof *sched->queue);
	if (command == CF_DO_PING)
		cf_recovery_note_ping(sched, has_worked);
	else if (command == CF_DO_REVIVE)
		cf_recovery_note_revival(sched, has_worked);
	else if (command == CF_DO_RESTART)
		cf_health_note_restart(sched, has_worked);
	else if (command == CF_DO_GIVE_UP)
		sched->is_stopped = true;
}

static void note_action(struct cf_scheduler *sched, const struct cf_sched_action *action, bool has_worked)
{
	switch (action->command) {
	case CF_DO_RUN:
	case CF_DO_OPEN_GATE:
		if (has_worked)
			note_start(sched, action);
		else
			sched->is_stopped = true;
		break;
	case CF_DO_ABANDON:
		sched->units[action->unit].is_abandoned = true;
		cf_unit_queue(&sched->units[action->unit], CF_PURPOSE_RESULT);
		start_running(sched, action->unit);
		break;
	case CF_DO_RELEASE_JOB:
		sched->units[action->unit].has_released_job = true;
		break;
	case CF_DO_SKIP:
		cf_unit_block(sched, action->unit, cf_block_of(sched, action->unit));
		break;
	case CF_DO_REPORT:
		sched->units[action->unit].state = CF_UNIT_REPORTED;
		break;
	default:
		note_queued_action(sched, action->command, has_worked);
	}
}

/* ---- steps ---- */

/* A run that stops reports each unit that has had an attempt, with what is known of it. A confirmation does not
 * count if the basics could not be checked after it. */
static bool end_open_units(struct cf_scheduler *sched)
{
	bool has_ended_any = false;

	for (size_t i = sched->first_open; i < sched->count; i++) {
		struct cf_unit *unit = &sched->units[i];

		if (unit->state >= CF_UNIT_ENDED || !unit->last)
			continue;
		if (unit->state == CF_UNIT_AWAITING_HEALTH && unit->mode.purpose == CF_PURPOSE_CONFIRM &&
		    unit->count > 1 && unit->last == unit->results[unit->count - 1] && unit->last->attempt.obstacle)
			unit->count--;
		cf_unit_end(sched, i);
		has_ended_any = true;
	}
	return has_ended_any;
}

static bool step(struct cf_scheduler *sched)
{
	if (cf_recovery_step(sched) || cf_fallback_step(sched) || cf_health_step(sched))
		return true;
	if (sched->is_stopped)
		return end_open_units(sched);
	if (cf_confirm_step(sched))
		return true;
	return cf_fallback_candidate(sched) != CF_NO_UNIT && (cf_health_check(sched) || cf_fallback_examine(sched));
}

static void move_cursors(struct cf_scheduler *sched)
{
	while (sched->first_open < sched->items && sched->units[sched->first_open].state == CF_UNIT_REPORTED)
		sched->first_open++;
	while (sched->next_in_turn < sched->items && sched->units[sched->next_in_turn].has_had_turn)
		sched->next_in_turn++;
}

void cf_scheduler_handle(struct cf_scheduler *sched, const struct cf_sched_event *event)
{
	cf_budget_tick(sched, event->at);
	if (event->type == CF_ATTEMPT_ENDED)
		note_result(sched, event->action.unit, event->result);
	else if (event->type == CF_GATE_REACHED)
		note_gate(sched, event->action.unit);
	else if (event->type == CF_RUN_INTERRUPTED)
		sched->is_stopped = true;
	else
		note_action(sched, &event->action, event->type == CF_ACTION_DONE);
	for (size_t unit; sched->is_stopped && (unit = first_repeating(sched)) != CF_NO_UNIT; sched->nrepeating--)
		sched->units[unit].state = CF_UNIT_AWAITING_HEALTH;
	do {
		cf_health_watch(sched);
		cf_priority_watch(sched);
		cf_confirm_by_symptom(sched);
		move_cursors(sched);
	} while (sched->nqueued == 0 && sched->nrunning == 0 && sched->nrepeating == 0 &&
		 cf_next_unit(sched) == CF_NO_UNIT && step(sched));
}
