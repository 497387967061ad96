/* The plan has two halves. cf_plan_next() changes nothing: it reads the next order off the tasks' states. Errands come
 * first, then quick repeats, then the rows that are final, and then the attempt that pick.c chooses.
 *
 * cf_plan_note() takes in a fact and moves the tasks on. Whenever nothing runs and nothing can begin, it lets the first
 * mechanism that has work take one step, which makes a task due or adds an errand:
 *
 *	loss.c		revives a lost broker, and seeks the culprit
 *	detour.c	seeks a way around a broken basic
 *	health.c	confirms and cures a hang
 *	confirm.c	repeats obstacles alone
 *	detour.c	examines the next basic
 *
 * The run ends when none has. */
#include "conformance/run/runner/plan.h"

#include <string.h>

#include "conformance/run/runner/budget.h"
#include "conformance/run/runner/confirm.h"
#include "conformance/run/runner/detour.h"
#include "conformance/run/runner/health.h"
#include "conformance/run/runner/loss.h"
#include "conformance/run/runner/overtake.h"
#include "conformance/run/runner/pick.h"
#include "conformance/run/runner/sequel.h"

/* New data ages best while other cases run, but each new start leaves topics to delete. */
enum { HEAD_START_RENEWALS = 2 };

/* ---- the next order ---- */

static size_t first_repeating(const struct cf_facts *facts)
{
	for (size_t i = facts->first_open; facts->nrepeating > 0 && i < facts->count; i++)
		if (facts->tasks[i].state == CF_IS_REPEATING)
			return i;
	return CF_NO_TASK;
}

/* A row waits for those before it to have an attempt, but not for their repeats. */
static size_t first_reportable(const struct cf_facts *facts)
{
	for (size_t i = facts->first_open; i < facts->items; i++) {
		const struct cf_task *task = &facts->tasks[i];

		if (task->state == CF_IS_ENDED)
			return i;
		if (!task->last && task->state != CF_IS_REPORTED && !facts->terms.is_unordered && !facts->is_held_up &&
		    !facts->is_stopped)
			break;
	}
	for (size_t i = facts->items; i < facts->count; i++)
		if (facts->tasks[i].state == CF_IS_ENDED && facts->tasks[i].role != CF_ROLE_PROBE)
			return i;
	return CF_NO_TASK;
}

struct cf_order cf_plan_next(const struct cf_facts *facts, int64_t now, bool is_creation_slow)
{
	size_t task;

	if (facts->nerrands > 0)
		return facts->errands[0];
	if ((task = first_repeating(facts)) != CF_NO_TASK)
		return cf_run_order(facts, task);
	if ((task = first_reportable(facts)) != CF_NO_TASK)
		return (struct cf_order){.command = CF_DO_REPORT, .task = task};
	struct cf_order order = {.command = facts->nrunning > 0 ? CF_DO_WAIT : CF_DO_END, .until = INT64_MAX};

	if ((task = cf_pick(facts)) != CF_NO_TASK)
		order = cf_pick_order(facts, task, now, is_creation_slow);
	return order.command == CF_DO_WAIT ? cf_overtake_wait(facts, order, now) : order;
}

/* ---- attempts ---- */

static void start_running(struct cf_facts *facts, size_t task)
{
	struct cf_task *own = &facts->tasks[task];

	own->state = CF_IS_RUNNING;
	own->begun_at = facts->now;
	own->cost_ms = 0;
	own->had_company = facts->nrunning > 0;
	for (size_t k = 0; k < facts->nrunning; k++)
		facts->tasks[facts->running[k]].had_company = true;
	facts->running[facts->nrunning++] = task;
}

static void stop_running(struct cf_facts *facts, size_t task)
{
	size_t kept = 0;

	for (size_t k = 0; k < facts->nrunning; k++)
		if (facts->running[k] != task)
			facts->running[kept++] = facts->running[k];
	facts->nrunning = kept;
	facts->tasks[task].has_lent_job = false;
}

static void note_start(struct cf_facts *facts, const struct cf_order *order)
{
	struct cf_task *task = &facts->tasks[order->task];
	bool is_quick_repeat = task->state == CF_IS_REPEATING;

	facts->nrepeating -= is_quick_repeat;
	if (task->role == CF_ROLE_CASE && !is_quick_repeat) {
		facts->attempts_in_life++;
		facts->has_deleted_in_life |= task->nature->apis.has[KW_API_DeleteTopics];
	}
	if (order->command == CF_DO_OPEN_GATE && task->mode.aim != CF_AIM_RESULT)
		cf_task_queue(task, CF_AIM_RESULT);
	task->is_called |= !order->mode.is_ahead;
	task->life = facts->life;
	start_running(facts, order->task);
}

/* The case has survived as far as its gate, so a trial or a confirmation of it is over. */
static void note_gate(struct cf_facts *facts, size_t task)
{
	stop_running(facts, task);
	facts->tasks[task].state = CF_IS_AGING;
}

static void note_abandoned(struct cf_facts *facts, struct cf_task *task)
{
	task->is_abandoned = false;
	task->count = 0;
	task->last = NULL;
	task->voids++;
	cf_task_queue(task, CF_AIM_RESULT);
	if (facts->life > HEAD_START_RENEWALS || facts->is_stopped)
		task->state = CF_IS_NEW;
}

/* The extra jobs for a distant cluster end one by one while it has no room for their topics, or cannot keep up. */
static void retire_surplus_job(struct cf_facts *facts, const struct cf_task *task)
{
	if (facts->terms.is_paced && facts->jobs > CF_NEAR_JOBS && task->mode.aim == CF_AIM_RESULT &&
	    task->state != CF_IS_REPEATING && task->last->weighed == CF_INCONCLUSIVE && !task->last->is_blocked)
		facts->jobs--;
}

static bool would_stop_clients(const struct cf_ending *ending)
{
	return ending->has_broken_set_up || (ending->weighed == CF_FAIL &&
					     (ending->stops_clients || ending->attempt.kind == CF_KIND_CANNOT_CONNECT));
}

static void note_ending(struct cf_facts *facts, size_t task, const struct cf_ending *ending)
{
	struct cf_task *own = &facts->tasks[task];

	stop_running(facts, task);
	if (own->is_abandoned || (ending->is_cut_off && !own->is_called)) {
		note_abandoned(facts, own);
		return;
	}
	own->last = ending;
	/* All cases that have shared a failed restart see it, and one of them reports it (loss.c). */
	if (!own->wrong_data && cf_shows_wrong_data(&ending->attempt) && !(ending->is_lost && ending->restart_fault))
		own->wrong_data = ending;
	facts->has_quota |= ending->has_quota;
	if (ending->is_lost || ending->is_down) {
		cf_loss_note_suspect(facts, task);
		return;
	}
	cf_task_count_attempt(facts, task);
	retire_surplus_job(facts, own);
	if (facts->terms.is_supervised && own->role == CF_ROLE_CASE && own->nature->stage == CF_BASICS &&
	    own->mode.aim == CF_AIM_RESULT && own->state != CF_IS_REPEATING && !facts->is_stopped &&
	    would_stop_clients(ending))
		cf_errand_add(facts, (struct cf_order){.command = CF_DO_ANNOUNCE, .task = task});
}

/* ---- orders ---- */

static void note_errand(struct cf_facts *facts, enum cf_command command, bool has_worked)
{
	memmove(facts->errands, facts->errands + 1, --facts->nerrands * sizeof *facts->errands);
	if (command == CF_DO_PING)
		cf_loss_note_ping(facts, has_worked);
	else if (command == CF_DO_REVIVE)
		cf_loss_note_revival(facts, has_worked);
	else if (command == CF_DO_RESTART)
		cf_health_note_restart(facts, has_worked);
	else if (command == CF_DO_GIVE_UP)
		facts->is_stopped = true;
}

static void note_order(struct cf_facts *facts, const struct cf_order *order, bool has_worked)
{
	switch (order->command) {
	case CF_DO_RUN:
	case CF_DO_OPEN_GATE:
		if (has_worked)
			note_start(facts, order);
		else
			facts->is_stopped = true;
		break;
	case CF_DO_ABANDON:
		facts->tasks[order->task].is_abandoned = true;
		cf_task_queue(&facts->tasks[order->task], CF_AIM_RESULT);
		start_running(facts, order->task);
		break;
	case CF_DO_LEND_JOB:
		facts->tasks[order->task].has_lent_job = true;
		break;
	case CF_DO_SKIP:
		cf_task_block(facts, order->task, cf_block_of(facts, order->task));
		break;
	case CF_DO_REPORT:
		facts->tasks[order->task].state = CF_IS_REPORTED;
		break;
	default:
		note_errand(facts, order->command, has_worked);
	}
}

/* ---- steps ---- */

/* A run that stops reports each task that has had an attempt, with what is known of it. A confirmation does not
 * count if the basics could not be checked after it. */
static bool wind_up(struct cf_facts *facts)
{
	bool has_ended_any = false;

	for (size_t i = facts->first_open; i < facts->count; i++) {
		struct cf_task *task = &facts->tasks[i];

		if (task->state >= CF_IS_ENDED || !task->last)
			continue;
		if (task->state == CF_IS_HELD && task->mode.aim == CF_AIM_CONFIRM && task->count > 1 &&
		    task->last == task->endings[task->count - 1] && task->last->attempt.obstacle)
			task->count--;
		cf_task_end(facts, i);
		has_ended_any = true;
	}
	return has_ended_any;
}

static bool step(struct cf_facts *facts)
{
	if (cf_loss_step(facts) || cf_detour_step(facts) || cf_health_step(facts))
		return true;
	if (facts->is_stopped)
		return wind_up(facts);
	if (cf_confirm_step(facts))
		return true;
	return cf_unexamined_basic(facts) != CF_NO_TASK && (cf_health_check(facts) || cf_detour_examine(facts));
}

static void move_cursors(struct cf_facts *facts)
{
	while (facts->first_open < facts->items && facts->tasks[facts->first_open].state == CF_IS_REPORTED)
		facts->first_open++;
	while (facts->first_uncalled < facts->items && facts->tasks[facts->first_uncalled].is_called)
		facts->first_uncalled++;
}

void cf_plan_note(struct cf_facts *facts, const struct cf_fact *fact)
{
	cf_budget_tick(facts, fact->at);
	if (fact->event == CF_ATTEMPT_ENDED)
		note_ending(facts, fact->order.task, fact->ending);
	else if (fact->event == CF_GATE_REACHED)
		note_gate(facts, fact->order.task);
	else if (fact->event == CF_RUN_INTERRUPTED)
		facts->is_stopped = true;
	else
		note_order(facts, &fact->order, fact->event == CF_ORDER_DONE);
	for (size_t task; facts->is_stopped && (task = first_repeating(facts)) != CF_NO_TASK; facts->nrepeating--)
		facts->tasks[task].state = CF_IS_HELD;
	do {
		cf_health_watch(facts);
		cf_overtake_watch(facts);
		cf_confirm_by_examples(facts);
		move_cursors(facts);
	} while (facts->nerrands == 0 && facts->nrunning == 0 && facts->nrepeating == 0 &&
		 cf_pick(facts) == CF_NO_TASK && step(facts));
}
