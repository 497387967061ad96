/* At any time, attempts begin for only one purpose: the search for a crash's cause delays a round of confirmations,
 * and that delays the other cases. Queued tasks go before new ones. New ones come in the order of select.c, with two
 * exceptions. Those that a confirmed fault may stall go last in their stage. One that waits for the cluster's
 * settings, or for the result of its client's ordinary task, lets others pass meanwhile. See also priority.c.
 *
 * The chosen task then waits until it may overlap with all running attempts, and until a job is free. On a faulty
 * broker many cases fail only after a timeout, and would occupy all jobs meanwhile. So a slow attempt releases its
 * job to the next. That needs a known failure, because slowness alone may mean that the broker is overloaded. */
#include "conformance/run/runner/next_task.h"

#include <limits.h>
#include <sys/param.h>

#include "conformance/run/runner/blocking.h"
#include "conformance/run/runner/budget.h"
#include "conformance/run/runner/retry_alone.h"
#include "conformance/run/runner/crash_recovery.h"
#include "conformance/run/runner/priority.h"

enum { STALLED_MS = 300, WAITING_MS = 2000, RECHECK_MS = 100, RETRY_JOBS_DIVISOR = 4 };
enum { PAUSE_MS = 300, QUOTA_PAUSE_MS = 2000 };

/* ---- which task is next ---- */

static size_t first_queued(const struct cf_scheduler *sched, enum cf_purpose purpose, enum cf_run_stage last_stage)
{
	bool is_probe = purpose == CF_PURPOSE_PROBE;
	size_t best = CF_NO_TASK;

	for (size_t i = is_probe ? sched->items : sched->first_open; i < (is_probe ? sched->count : sched->items);
	     i++) {
		const struct cf_task *task = &sched->tasks[i];

		if (task->state == CF_TASK_QUEUED && task->mode.purpose == purpose && task->info->stage <= last_stage &&
		    (best == CF_NO_TASK || task->rank < sched->tasks[best].rank))
			best = i;
	}
	return best;
}

static bool is_running_for(const struct cf_scheduler *sched, enum cf_purpose purpose)
{
	for (size_t k = 0; k < sched->nrunning; k++)
		if (sched->tasks[sched->running[k]].mode.purpose == purpose)
			return true;
	return false;
}

/* The first task that must end before the later ones begin: the opening case, or any other basic. */
static const struct cf_task *open_basic(const struct cf_scheduler *sched)
{
	for (size_t i = sched->first_open; sched->config.is_supervised && i < sched->items; i++) {
		if (sched->tasks[i].info->stage != CF_BASICS)
			break;
		if (sched->tasks[i].state < CF_TASK_ENDED)
			return &sched->tasks[i];
	}
	return NULL;
}

static bool awaits_settings(const struct cf_scheduler *sched, const struct cf_task *task)
{
	for (size_t k = 0; task->info->uses_settings && k < sched->nrunning; k++)
		if (sched->tasks[sched->running[k]].info->uses_settings)
			return true;
	return false;
}

/* A task that runs alone or in a staggered turn holds up the later ones. */
static bool lets_others_pass(const struct cf_scheduler *sched, const struct cf_task *task)
{
	return !task->info->is_alone && !task->info->is_risky &&
	       (awaits_settings(sched, task) || (task->state == CF_TASK_NEW && cf_awaits_ordinary_task(sched, task)));
}

static size_t first_new(const struct cf_scheduler *sched, const struct cf_task *basic)
{
	const struct cf_task *first = NULL;
	size_t best = CF_NO_TASK;
	int lowest = INT_MAX;

	for (size_t i = sched->next_in_turn; lowest > 0 && i < sched->items; i++) {
		const struct cf_task *task = &sched->tasks[i];

		if ((!first && task->has_had_turn) || lets_others_pass(sched, task))
			continue;
		first = first ? first : task;
		if (basic && (task->info->stage != CF_BASICS || (basic->info->is_opening && task != basic)))
			break;
		if (task != first &&
		    (task->info->stage != first->info->stage || task->info->ages != first->info->ages ||
		     task->info->is_alone || first->info->is_alone || !cf_tasks_fit(task, first)))
			break;
		if (task->has_had_turn || (task->state != CF_TASK_NEW && task->state != CF_TASK_AGING))
			continue;
		int exposure = cf_exposure(sched, task);

		if (exposure < lowest) {
			lowest = exposure;
			best = i;
		}
	}
	return best;
}

/* The first aging task whose data a restart may have cost. Its clean-up must not disturb the search for a crash's
 * cause, so it is abandoned only while ordinary cases run. */
static size_t first_stale(const struct cf_scheduler *sched)
{
	for (size_t i = sched->next_in_turn; (sched->broker_epoch > 0 || sched->is_stopped) && i < sched->items; i++)
		if (sched->tasks[i].state == CF_TASK_AGING &&
		    (sched->tasks[i].broker_epoch != sched->broker_epoch || sched->is_stopped))
			return i;
	return CF_NO_TASK;
}

static size_t next_case(const struct cf_scheduler *sched)
{
	const struct cf_task *basic = open_basic(sched);
	size_t task = first_queued(sched, CF_PURPOSE_RETRY, CF_OTHER_CASES);

	if (task != CF_NO_TASK || is_running_for(sched, CF_PURPOSE_RETRY))
		return task;
	task = cf_priority_task(sched);
	if (task != CF_NO_TASK || cf_confirm_is_due(sched))
		return task;
	task = first_stale(sched);
	if (task == CF_NO_TASK)
		task = first_queued(sched, CF_PURPOSE_RESULT, basic ? CF_BASICS : CF_OTHER_CASES);
	return task == CF_NO_TASK ? first_new(sched, basic) : task;
}

size_t cf_next_task(const struct cf_scheduler *sched)
{
	const struct cf_health *health = &sched->health;

	if (sched->recovery.phase == CF_BROKER_SILENT || sched->recovery.phase == CF_BROKER_LOST)
		return CF_NO_TASK;
	if (sched->is_stopped)
		return first_stale(sched);
	if (sched->recovery.phase == CF_SEEKING_CULPRIT || health->phase == CF_RUNNING_SUSPECT)
		return first_queued(sched, CF_PURPOSE_REPRODUCE, CF_OTHER_CASES);
	size_t probe = first_queued(sched, CF_PURPOSE_PROBE, CF_OTHER_CASES);
	bool allows_cases = health->phase == CF_HEALTHY || (health->phase == CF_CHECKING && !health->is_urgent);

	if (probe != CF_NO_TASK || sched->fallback.phase != CF_NO_FALLBACK || !allows_cases)
		return probe;
	return sched->is_confirming ? first_queued(sched, CF_PURPOSE_CONFIRM, CF_OTHER_CASES) : next_case(sched);
}

/* ---- when it begins ---- */

struct cf_sched_action cf_run_action(const struct cf_scheduler *sched, size_t task)
{
	const struct cf_task *own = &sched->tasks[task];
	struct cf_sched_action action = {.command = CF_DO_RUN, .task = task, .mode = own->mode};
	enum cf_obstacle obstacle = own->count > 0 ? own->last->attempt.obstacle : CF_NO_OBSTACLE;

	if (own->state == CF_TASK_REPEATING
		    ? obstacle && obstacle != CF_OBSTACLE_FOREIGN_ID
		    : own->mode.purpose == CF_PURPOSE_CONFIRM && cf_obstacles[obstacle].needs_rest)
		action.pause_ms = (int)own->count * (sched->has_quota ? QUOTA_PAUSE_MS : PAUSE_MS);
	action.mode.is_patient |= sched->is_slow;
	action.mode.is_ahead = own->info->ages && !own->has_had_turn && own->state != CF_TASK_NEW;
	action.mode.skips_aging = own->discarded > 0;
	return action;
}

/* A crash or a stall can be told apart only if the attempts begin one after the other. Cases share their restarts only
 * if they run together. */
static int64_t gap_ms(const struct cf_scheduler *sched, const struct cf_task *task)
{
	if (task->mode.purpose == CF_PURPOSE_REPRODUCE)
		return cf_recovery_gap_ms(sched);
	if (!sched->config.is_supervised || task->info->bounce)
		return 0;
	if (task->mode.purpose == CF_PURPOSE_CONFIRM)
		return cf_confirm_gap_ms(sched);
	return task->info->is_staggered ? STALLED_MS : 0;
}

static size_t jobs_for(const struct cf_scheduler *sched, const struct cf_task *task)
{
	if (task->mode.purpose == CF_PURPOSE_RETRY)
		return (size_t)MAX(sched->jobs / RETRY_JOBS_DIVISOR, 1);
	if (task->mode.purpose == CF_PURPOSE_CONFIRM ||
	    (task->mode.purpose == CF_PURPOSE_REPRODUCE && sched->config.is_paced))
		return CF_MAX_JOBS;
	return task->info->bounce && sched->config.is_paced ? SIZE_MAX : (size_t)sched->jobs;
}

static bool may_release_job(const struct cf_scheduler *sched, const struct cf_task *task, bool is_creation_slow)
{
	bool is_faulty = cf_is_faulty_not_slow(sched) && !is_creation_slow;

	return sched->config.is_paced && sched->nrunning < CF_MAX_JOBS && sched->mitigations <= 1 &&
	       task->mode.purpose == CF_PURPOSE_RESULT && (is_faulty || task->info->has_failed_before);
}

static struct cf_sched_action wait_until(int64_t until)
{
	return (struct cf_sched_action){.command = CF_DO_WAIT, .until = until};
}

/* The attempts are in the order of their start, so the first that may release its job has waited longest. */
static struct cf_sched_action free_job(const struct cf_scheduler *sched, int64_t now, bool is_creation_slow)
{
	for (size_t k = 0; k < sched->nrunning; k++) {
		const struct cf_task *task = &sched->tasks[sched->running[k]];

		if (task->has_released_job || !may_release_job(sched, task, is_creation_slow))
			continue;
		if (now < task->begun_at + WAITING_MS)
			return wait_until(task->begun_at + WAITING_MS);
		return (struct cf_sched_action){.command = CF_DO_RELEASE_JOB, .task = sched->running[k]};
	}
	return wait_until(is_creation_slow ? now + RECHECK_MS : INT64_MAX);
}

struct cf_sched_action cf_next_task_action(const struct cf_scheduler *sched, size_t task, int64_t now,
					   bool is_creation_slow)
{
	struct cf_task own = sched->tasks[task];
	size_t holders = 0;

	if (own.state == CF_TASK_AGING && (own.broker_epoch != sched->broker_epoch || sched->is_stopped))
		return (struct cf_sched_action){.command = CF_DO_ABANDON, .task = task};
	if (own.role == CF_ROLE_CASE && own.mode.purpose == CF_PURPOSE_RESULT && own.count == 0 &&
	    own.state != CF_TASK_AGING && cf_block_of(sched, task).block_reason)
		return (struct cf_sched_action){.command = CF_DO_SKIP, .task = task};
	own.has_had_turn |= own.state != CF_TASK_QUEUED;
	if (awaits_settings(sched, &own))
		return wait_until(INT64_MAX);
	for (size_t k = 0; k < sched->nrunning; k++) {
		if (!cf_tasks_fit(&own, &sched->tasks[sched->running[k]]))
			return wait_until(INT64_MAX);
		holders += !sched->tasks[sched->running[k]].has_released_job;
	}
	if (sched->nrunning > 0) {
		int64_t earliest = sched->tasks[sched->running[sched->nrunning - 1]].begun_at + gap_ms(sched, &own);

		if (now < earliest)
			return wait_until(earliest);
	}
	if (holders >= jobs_for(sched, &own))
		return free_job(sched, now, is_creation_slow);
	struct cf_sched_action action = cf_run_action(sched, task);

	if (own.state == CF_TASK_AGING) {
		action.command = CF_DO_OPEN_GATE;
		action.mode.is_ahead = false;
	}
	return action;
}
