/* cf_next() says whether an attempt needs a repeat, and this file turns that into the task's state:
 *
 *	new -> running -> ended -> reported
 *	running -> repeating -> running				at once, for an obstacle that usually passes
 *	running -> unconfirmed -> queued -> running -> awaiting health	alone (retry_alone.c)
 *	running -> suspect -> queued -> running			the broker was lost (crash_recovery.c)
 *
 * A basic check awaits a fallback before it ends (fallback.c). A task that was unsuccessful is unchecked until the
 * next health check passes (health_check.c). */
#include "conformance/run/runner/task_state.h"

#include "conformance/run/runner/budget.h"
#include "conformance/run/runner/conclude.h"

/* Every run must end, even if the broker goes down whenever a certain case runs beside others. */
enum { MAX_DISCARDED = 6 };

void cf_task_end(struct cf_scheduler *sched, size_t task)
{
	struct cf_task *own = &sched->tasks[task];
	bool is_basic = own->role == CF_ROLE_CASE && own->info->stage == CF_BASICS && sched->config.is_supervised;
	bool may_fail = own->blame || (own->last && own->last->weighed != CF_PASS);

	own->state = is_basic && own->state != CF_TASK_AWAITING_FALLBACK && !sched->is_stopped
			     ? CF_TASK_AWAITING_FALLBACK
			     : CF_TASK_ENDED;
	own->has_had_turn = true;
	if (own->role == CF_ROLE_PROBE || !sched->config.is_supervised)
		return;
	if (may_fail && !sched->has_failure)
		sched->has_failure = cf_conclude(sched, task).verdict == CF_FAIL;
	cf_budget_note_end(sched, task);
}

void cf_task_block(struct cf_scheduler *sched, size_t task, struct cf_block block)
{
	sched->tasks[task].block_reason = block.block_reason;
	sched->tasks[task].depends_on = block.cause;
	cf_task_end(sched, task);
}

void cf_task_requeue(struct cf_scheduler *sched, size_t task, enum cf_purpose purpose)
{
	struct cf_task *own = &sched->tasks[task];

	if (++own->discarded < MAX_DISCARDED && own->info->can_repeat && !own->last->is_unrestored)
		cf_task_queue(own, purpose);
	else
		cf_task_end(sched, task);
}

void cf_task_release(struct cf_scheduler *sched, size_t task)
{
	struct cf_task *own = &sched->tasks[task];

	if (own->role == CF_ROLE_CASE && !own->last->is_blocked && cf_task_decision(sched, own).action != CF_DONE)
		own->state = CF_TASK_UNCONFIRMED;
	else
		cf_task_end(sched, task);
}

/* A silence at a request that has worked before may be the first sign of a hang. */
static void note_unchecked(struct cf_scheduler *sched, struct cf_task *task)
{
	const struct cf_attempt_result *result = task->last;
	struct cf_health *health = &sched->health;

	health->unchecked += !task->is_unchecked;
	task->is_unchecked = true;
	if (!result->stuck.outcome || result->stuck.api >= KC_API_KEYS)
		return;
	const struct cf_cost *cause = cf_cause_of(sched, result);
	bool is_new_symptom = cause->confirmed_by == CF_NO_TASK ? health->false_alarms == 0 : health->hangs > 0;

	health->suspicious.has[result->stuck.api] = true;
	health->suspicious.has[KW_API_JoinGroup] |= result->attempt.kind == CF_KIND_GROUP_STALLS;
	health->is_urgent |= result->stuck.outcome == CF_GOT_SILENCE && result->was_version_served && is_new_symptom;
}

/* On a broker that hangs, a timeout says nothing about the case's own request. Later cases do not send it. */
static bool blame_lasting_hang(struct cf_scheduler *sched, size_t task)
{
	const struct cf_task *own = &sched->tasks[task];
	size_t hang = sched->health.lasting_hang;
	struct cf_cost *cause = cf_cause_of(sched, own->last);

	if (hang == CF_NO_TASK || own->role != CF_ROLE_CASE || own->wrong_data ||
	    own->last->attempt.obstacle != CF_OBSTACLE_TIMEOUT ||
	    (own->info->has_passed_before && cf_conclude(sched, hang).is_known))
		return false;
	cause->is_lasting = true;
	cf_cause_confirm(sched, cause, hang);
	cf_cause_charge(sched, cause, own, CF_BUDGET_MS);
	cf_task_block(sched, task, (struct cf_block){CF_BROKER_HANGS, hang});
	return true;
}

/* A repeat that the end of the run has cut off shows nothing, so the attempt before it stays unconfirmed. */
static bool is_cut_off_repeat(const struct cf_task *task)
{
	return task->last->is_cut_off && task->count > 0 && task->results[task->count - 1]->attempt.obstacle;
}

void cf_task_count_attempt(struct cf_scheduler *sched, size_t task)
{
	struct cf_task *own = &sched->tasks[task];

	if (!is_cut_off_repeat(own)) {
		own->count -= own->count == CF_MAX_ATTEMPTS;
		own->results[own->count++] = own->last;
	}
	cf_budget_note_attempt(sched, task);
	if (cf_task_decision(sched, own).action == CF_REPEAT && !sched->is_stopped) {
		own->state = CF_TASK_REPEATING;
		sched->nrepeating++;
		return;
	}
	if (blame_lasting_hang(sched, task))
		return;
	if (own->role == CF_ROLE_CASE && sched->config.is_supervised && cf_is_unsuccessful(own->last))
		note_unchecked(sched, own);
	if (own->mode.purpose == CF_PURPOSE_CONFIRM || task == sched->health.suspect)
		own->state = CF_TASK_AWAITING_HEALTH;
	else
		cf_task_release(sched, task);
}
