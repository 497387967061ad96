/* The scheduler has two halves. cf_scheduler_next() derives the next action from the tasks' states. Queued actions
 * come first, then immediate repeats, then the rows that are final, and then the attempt that next_task.c chooses.
 *
 * cf_scheduler_handle() applies an event to the tasks. Whenever nothing runs and nothing can begin, the first of
 * these that has work takes one step, which queues a task or an action:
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
#include "conformance/run/runner/next_task.h"
#include "conformance/run/runner/task_state.h"

/* New data ages best while other cases run, but each new start leaves topics to delete. */
enum { HEAD_START_RENEWALS = 2 };

/* ---- the next action ---- */

static size_t first_repeating(const struct cf_scheduler *sched)
{
	for (size_t i = sched->first_open; sched->nrepeating > 0 && i < sched->count; i++)
		if (sched->tasks[i].state == CF_TASK_REPEATING)
			return i;
	return CF_NO_TASK;
}

/* A row waits for those before it to have an attempt, but not for their repeats. */
static size_t first_reportable(const struct cf_scheduler *sched)
{
	for (size_t i = sched->first_open; i < sched->items; i++) {
		const struct cf_task *task = &sched->tasks[i];

		if (task->state == CF_TASK_ENDED)
			return i;
		if (!task->last && task->state != CF_TASK_REPORTED && !sched->config.is_unordered &&
		    !sched->is_delayed && !sched->is_stopped)
			break;
	}
	for (size_t i = sched->items; i < sched->count; i++)
		if (sched->tasks[i].state == CF_TASK_ENDED && sched->tasks[i].role != CF_ROLE_PROBE)
			return i;
	return CF_NO_TASK;
}

struct cf_sched_action cf_scheduler_next(const struct cf_scheduler *sched, int64_t now, bool is_creation_slow)
{
	size_t task;

	if (sched->nqueued > 0)
		return sched->queue[0];
	if ((task = first_repeating(sched)) != CF_NO_TASK)
		return cf_run_action(sched, task);
	if ((task = first_reportable(sched)) != CF_NO_TASK)
		return (struct cf_sched_action){.command = CF_DO_REPORT, .task = task};
	struct cf_sched_action action = {.command = sched->nrunning > 0 ? CF_DO_WAIT : CF_DO_END, .until = INT64_MAX};

	if ((task = cf_next_task(sched)) != CF_NO_TASK)
		action = cf_next_task_action(sched, task, now, is_creation_slow);
	return action.command == CF_DO_WAIT ? cf_priority_wait(sched, action, now) : action;
}

/* ---- attempts ---- */

static void start_running(struct cf_scheduler *sched, size_t task)
{
	struct cf_task *own = &sched->tasks[task];

	own->state = CF_TASK_RUNNING;
	own->begun_at = sched->now;
	own->cost_ms = 0;
	own->ran_concurrently = sched->nrunning > 0;
	for (size_t k = 0; k < sched->nrunning; k++)
		sched->tasks[sched->running[k]].ran_concurrently = true;
	sched->running[sched->nrunning++] = task;
}

static void stop_running(struct cf_scheduler *sched, size_t task)
{
	size_t kept = 0;

	for (size_t k = 0; k < sched->nrunning; k++)
		if (sched->running[k] != task)
			sched->running[kept++] = sched->running[k];
	sched->nrunning = kept;
	sched->tasks[task].has_released_job = false;
}

static void note_start(struct cf_scheduler *sched, const struct cf_sched_action *action)
{
	struct cf_task *task = &sched->tasks[action->task];
	bool is_quick_repeat = task->state == CF_TASK_REPEATING;

	sched->nrepeating -= is_quick_repeat;
	if (task->role == CF_ROLE_CASE && !is_quick_repeat) {
		sched->attempts_in_epoch++;
		sched->has_deleted_in_epoch |= task->info->apis.has[KW_API_DeleteTopics];
	}
	if (action->command == CF_DO_OPEN_GATE && task->mode.purpose != CF_PURPOSE_RESULT)
		cf_task_queue(task, CF_PURPOSE_RESULT);
	task->has_had_turn |= !action->mode.is_ahead;
	task->broker_epoch = sched->broker_epoch;
	start_running(sched, action->task);
}

/* The case has survived as far as its `age` step, so it has caused no crash, and its obstacle has not recurred. */
static void note_gate(struct cf_scheduler *sched, size_t task)
{
	stop_running(sched, task);
	sched->tasks[task].state = CF_TASK_AGING;
}

static void note_abandoned(struct cf_scheduler *sched, struct cf_task *task)
{
	task->is_abandoned = false;
	task->count = 0;
	task->last = NULL;
	task->discarded++;
	cf_task_queue(task, CF_PURPOSE_RESULT);
	if (sched->broker_epoch > HEAD_START_RENEWALS || sched->is_stopped)
		task->state = CF_TASK_NEW;
}

/* The extra jobs for a distant cluster end one by one while it has no room for their topics, or cannot keep up. */
static void retire_surplus_job(struct cf_scheduler *sched, const struct cf_task *task)
{
	if (sched->config.is_paced && sched->jobs > CF_NEAR_JOBS && task->mode.purpose == CF_PURPOSE_RESULT &&
	    task->state != CF_TASK_REPEATING && task->last->weighed == CF_INCONCLUSIVE && !task->last->is_blocked)
		sched->jobs--;
}

static bool would_stop_clients(const struct cf_attempt_result *result)
{
	return result->has_broken_set_up || (result->weighed == CF_FAIL &&
					     (result->stops_clients || result->attempt.kind == CF_KIND_CANNOT_CONNECT));
}

static void note_result(struct cf_scheduler *sched, size_t task, const struct cf_attempt_result *result)
{
	struct cf_task *own = &sched->tasks[task];

	stop_running(sched, task);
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
		cf_recovery_note_suspect(sched, task);
		return;
	}
	cf_task_count_attempt(sched, task);
	retire_surplus_job(sched, own);
	if (sched->config.is_supervised && own->role == CF_ROLE_CASE && own->info->stage == CF_BASICS &&
	    own->mode.purpose == CF_PURPOSE_RESULT && own->state != CF_TASK_REPEATING && !sched->is_stopped &&
	    would_stop_clients(result))
		cf_action_enqueue(sched, (struct cf_sched_action){.command = CF_DO_ANNOUNCE, .task = task});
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
		sched->tasks[action->task].is_abandoned = true;
		cf_task_queue(&sched->tasks[action->task], CF_PURPOSE_RESULT);
		start_running(sched, action->task);
		break;
	case CF_DO_RELEASE_JOB:
		sched->tasks[action->task].has_released_job = true;
		break;
	case CF_DO_SKIP:
		cf_task_block(sched, action->task, cf_block_of(sched, action->task));
		break;
	case CF_DO_REPORT:
		sched->tasks[action->task].state = CF_TASK_REPORTED;
		break;
	default:
		note_queued_action(sched, action->command, has_worked);
	}
}

/* ---- steps ---- */

/* A run that stops reports each task that has had an attempt, with what is known of it. A confirmation does not
 * count if the basics could not be checked after it. */
static bool end_open_tasks(struct cf_scheduler *sched)
{
	bool has_ended_any = false;

	for (size_t i = sched->first_open; i < sched->count; i++) {
		struct cf_task *task = &sched->tasks[i];

		if (task->state >= CF_TASK_ENDED || !task->last)
			continue;
		if (task->state == CF_TASK_AWAITING_HEALTH && task->mode.purpose == CF_PURPOSE_CONFIRM &&
		    task->count > 1 && task->last == task->results[task->count - 1] && task->last->attempt.obstacle)
			task->count--;
		cf_task_end(sched, i);
		has_ended_any = true;
	}
	return has_ended_any;
}

static bool step(struct cf_scheduler *sched)
{
	if (cf_recovery_step(sched) || cf_fallback_step(sched) || cf_health_step(sched))
		return true;
	if (sched->is_stopped)
		return end_open_tasks(sched);
	if (cf_confirm_step(sched))
		return true;
	return cf_fallback_candidate(sched) != CF_NO_TASK && (cf_health_check(sched) || cf_fallback_examine(sched));
}

static void move_cursors(struct cf_scheduler *sched)
{
	while (sched->first_open < sched->items && sched->tasks[sched->first_open].state == CF_TASK_REPORTED)
		sched->first_open++;
	while (sched->next_in_turn < sched->items && sched->tasks[sched->next_in_turn].has_had_turn)
		sched->next_in_turn++;
}

void cf_scheduler_handle(struct cf_scheduler *sched, const struct cf_sched_event *event)
{
	cf_budget_tick(sched, event->at);
	if (event->type == CF_ATTEMPT_ENDED)
		note_result(sched, event->action.task, event->result);
	else if (event->type == CF_GATE_REACHED)
		note_gate(sched, event->action.task);
	else if (event->type == CF_RUN_INTERRUPTED)
		sched->is_stopped = true;
	else
		note_action(sched, &event->action, event->type == CF_ACTION_DONE);
	for (size_t task; sched->is_stopped && (task = first_repeating(sched)) != CF_NO_TASK; sched->nrepeating--)
		sched->tasks[task].state = CF_TASK_AWAITING_HEALTH;
	do {
		cf_health_watch(sched);
		cf_priority_watch(sched);
		cf_confirm_by_symptom(sched);
		move_cursors(sched);
	} while (sched->nqueued == 0 && sched->nrunning == 0 && sched->nrepeating == 0 &&
		 cf_next_task(sched) == CF_NO_TASK && step(sched));
}
