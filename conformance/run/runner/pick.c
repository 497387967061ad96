/* At any time, attempts begin for only one aim: a search for a crash's culprit keeps a round of confirmations waiting,
 * and that keeps the other cases waiting. Tasks that are due again go before new ones. New ones come in the order of
 * select.c, except that those which a confirmed cause may stall go last among their like, and that one which needs
 * the cluster's settings, or the result of an ordinary task, lets others pass meanwhile. See also overtake.c.
 *
 * The chosen task then waits until it fits beside all running attempts, and for a job. On a faulty broker many cases
 * fail only after they have waited in vain, and would occupy all jobs meanwhile. So a slow attempt lends its job to the
 * next. Slowness alone is not enough for that, because it may mean that the broker is overloaded. */
#include "conformance/run/runner/pick.h"

#include <limits.h>
#include <sys/param.h>

#include "conformance/run/runner/blocking.h"
#include "conformance/run/runner/budget.h"
#include "conformance/run/runner/confirm.h"
#include "conformance/run/runner/loss.h"
#include "conformance/run/runner/overtake.h"

enum { STALLED_MS = 300, WAITING_MS = 2000, RECHECK_MS = 100, RETRY_JOBS_DIVISOR = 4 };
enum { PAUSE_MS = 300, QUOTA_PAUSE_MS = 2000 };

/* ---- which ---- */

static size_t first_due(const struct cf_facts *facts, enum cf_aim aim, enum cf_run_stage last_stage)
{
	bool is_probe = aim == CF_AIM_PROBE;
	size_t best = CF_NO_TASK;

	for (size_t i = is_probe ? facts->items : facts->first_open; i < (is_probe ? facts->count : facts->items);
	     i++) {
		const struct cf_task *task = &facts->tasks[i];

		if (task->state == CF_IS_DUE && task->mode.aim == aim && task->nature->stage <= last_stage &&
		    (best == CF_NO_TASK || task->rank < facts->tasks[best].rank))
			best = i;
	}
	return best;
}

static bool is_running_for(const struct cf_facts *facts, enum cf_aim aim)
{
	for (size_t k = 0; k < facts->nrunning; k++)
		if (facts->tasks[facts->running[k]].mode.aim == aim)
			return true;
	return false;
}

/* The first task that must end before the later ones begin: the opening case, or any other basic. */
static const struct cf_task *open_basic(const struct cf_facts *facts)
{
	for (size_t i = facts->first_open; facts->terms.is_supervised && i < facts->items; i++) {
		if (facts->tasks[i].nature->stage != CF_BASICS)
			break;
		if (facts->tasks[i].state < CF_IS_ENDED)
			return &facts->tasks[i];
	}
	return NULL;
}

static bool awaits_settings(const struct cf_facts *facts, const struct cf_task *task)
{
	for (size_t k = 0; task->nature->uses_settings && k < facts->nrunning; k++)
		if (facts->tasks[facts->running[k]].nature->uses_settings)
			return true;
	return false;
}

/* A task that runs alone or in a staggered turn holds up the later ones. */
static bool lets_others_pass(const struct cf_facts *facts, const struct cf_task *task)
{
	return !task->nature->is_alone && !task->nature->is_risky &&
	       (awaits_settings(facts, task) || (task->state == CF_IS_NEW && cf_awaits_base(facts, task)));
}

static size_t first_new(const struct cf_facts *facts, const struct cf_task *basic)
{
	const struct cf_task *first = NULL;
	size_t best = CF_NO_TASK;
	int lowest = INT_MAX;

	for (size_t i = facts->first_uncalled; lowest > 0 && i < facts->items; i++) {
		const struct cf_task *task = &facts->tasks[i];

		if ((!first && task->is_called) || lets_others_pass(facts, task))
			continue;
		first = first ? first : task;
		if (basic && (task->nature->stage != CF_BASICS || (basic->nature->is_opening && task != basic)))
			break;
		if (task != first &&
		    (task->nature->stage != first->nature->stage || task->nature->ages != first->nature->ages ||
		     task->nature->is_alone || first->nature->is_alone || !cf_tasks_fit(task, first)))
			break;
		if (task->is_called || (task->state != CF_IS_NEW && task->state != CF_IS_AGING))
			continue;
		int exposure = cf_exposure(facts, task);

		if (exposure < lowest) {
			lowest = exposure;
			best = i;
		}
	}
	return best;
}

/* Its clean-up must not disturb the search for a culprit, so this comes only in the turn of ordinary cases. */
static size_t first_stale(const struct cf_facts *facts)
{
	for (size_t i = facts->first_uncalled; (facts->life > 0 || facts->is_stopped) && i < facts->items; i++)
		if (facts->tasks[i].state == CF_IS_AGING && (facts->tasks[i].life != facts->life || facts->is_stopped))
			return i;
	return CF_NO_TASK;
}

static size_t pick_case(const struct cf_facts *facts)
{
	const struct cf_task *basic = open_basic(facts);
	size_t task = first_due(facts, CF_AIM_RETRY, CF_DEPTH);

	if (task != CF_NO_TASK || is_running_for(facts, CF_AIM_RETRY))
		return task;
	task = cf_overtaker(facts);
	if (task != CF_NO_TASK || cf_confirm_is_due(facts))
		return task;
	task = first_stale(facts);
	if (task == CF_NO_TASK)
		task = first_due(facts, CF_AIM_RESULT, basic ? CF_BASICS : CF_DEPTH);
	return task == CF_NO_TASK ? first_new(facts, basic) : task;
}

size_t cf_pick(const struct cf_facts *facts)
{
	const struct cf_health *health = &facts->health;

	if (facts->loss.phase == CF_BROKER_SILENT || facts->loss.phase == CF_BROKER_LOST)
		return CF_NO_TASK;
	if (facts->is_stopped)
		return first_stale(facts);
	if (facts->loss.phase == CF_SEEKING_CULPRIT || health->phase == CF_TRYING)
		return first_due(facts, CF_AIM_BLAME, CF_DEPTH);
	size_t probe = first_due(facts, CF_AIM_PROBE, CF_DEPTH);
	bool allows_cases = health->phase == CF_HEALTHY || (health->phase == CF_CHECKING && !health->is_urgent);

	if (probe != CF_NO_TASK || facts->detour.phase != CF_NO_DETOUR || !allows_cases)
		return probe;
	return facts->is_confirming ? first_due(facts, CF_AIM_CONFIRM, CF_DEPTH) : pick_case(facts);
}

/* ---- when ---- */

struct cf_order cf_run_order(const struct cf_facts *facts, size_t task)
{
	const struct cf_task *own = &facts->tasks[task];
	struct cf_order order = {.command = CF_DO_RUN, .task = task, .mode = own->mode};
	enum cf_obstacle obstacle = own->count > 0 ? own->last->attempt.obstacle : CF_NO_OBSTACLE;

	if (own->state == CF_IS_REPEATING ? obstacle && obstacle != CF_OBSTACLE_FOREIGN_ID
					  : own->mode.aim == CF_AIM_CONFIRM && cf_obstacles[obstacle].needs_rest)
		order.pause_ms = (int)own->count * (facts->has_quota ? QUOTA_PAUSE_MS : PAUSE_MS);
	order.mode.is_patient |= facts->is_slow;
	order.mode.is_ahead = own->nature->ages && !own->is_called && own->state != CF_IS_NEW;
	order.mode.is_hurried = own->voids > 0;
	return order;
}

/* A crash or a stall can be told apart only if the attempts begin one after the other. Cases share their restarts only
 * if they run together. */
static int64_t gap_ms(const struct cf_facts *facts, const struct cf_task *task)
{
	if (task->mode.aim == CF_AIM_BLAME)
		return cf_loss_gap_ms(facts);
	if (!facts->terms.is_supervised || task->nature->bounce)
		return 0;
	if (task->mode.aim == CF_AIM_CONFIRM)
		return cf_confirm_gap_ms(facts);
	return task->nature->is_staggered ? STALLED_MS : 0;
}

static size_t jobs_for(const struct cf_facts *facts, const struct cf_task *task)
{
	if (task->mode.aim == CF_AIM_RETRY)
		return (size_t)MAX(facts->jobs / RETRY_JOBS_DIVISOR, 1);
	if (task->mode.aim == CF_AIM_CONFIRM || (task->mode.aim == CF_AIM_BLAME && facts->terms.is_paced))
		return CF_MAX_JOBS;
	return task->nature->bounce && facts->terms.is_paced ? SIZE_MAX : (size_t)facts->jobs;
}

static bool may_lend(const struct cf_facts *facts, const struct cf_task *task, bool is_creation_slow)
{
	bool is_faulty = cf_is_faulty_not_slow(facts) && !is_creation_slow;

	return facts->terms.is_paced && facts->nrunning < CF_MAX_JOBS && facts->remedies <= 1 &&
	       task->mode.aim == CF_AIM_RESULT && (is_faulty || task->nature->has_failed_before);
}

static struct cf_order wait_until(int64_t until)
{
	return (struct cf_order){.command = CF_DO_WAIT, .until = until};
}

/* The attempts are in the order of their start, so the first that may lend its job has waited longest. */
static struct cf_order free_job(const struct cf_facts *facts, int64_t now, bool is_creation_slow)
{
	for (size_t k = 0; k < facts->nrunning; k++) {
		const struct cf_task *task = &facts->tasks[facts->running[k]];

		if (task->has_lent_job || !may_lend(facts, task, is_creation_slow))
			continue;
		if (now < task->begun_at + WAITING_MS)
			return wait_until(task->begun_at + WAITING_MS);
		return (struct cf_order){.command = CF_DO_LEND_JOB, .task = facts->running[k]};
	}
	return wait_until(is_creation_slow ? now + RECHECK_MS : INT64_MAX);
}

struct cf_order cf_pick_order(const struct cf_facts *facts, size_t task, int64_t now, bool is_creation_slow)
{
	struct cf_task own = facts->tasks[task];
	size_t holders = 0;

	if (own.state == CF_IS_AGING && (own.life != facts->life || facts->is_stopped))
		return (struct cf_order){.command = CF_DO_ABANDON, .task = task};
	if (own.role == CF_ROLE_CASE && own.mode.aim == CF_AIM_RESULT && own.count == 0 && own.state != CF_IS_AGING &&
	    cf_block_of(facts, task).hindrance)
		return (struct cf_order){.command = CF_DO_SKIP, .task = task};
	own.is_called |= own.state != CF_IS_DUE;
	if (awaits_settings(facts, &own))
		return wait_until(INT64_MAX);
	for (size_t k = 0; k < facts->nrunning; k++) {
		if (!cf_tasks_fit(&own, &facts->tasks[facts->running[k]]))
			return wait_until(INT64_MAX);
		holders += !facts->tasks[facts->running[k]].has_lent_job;
	}
	if (facts->nrunning > 0) {
		int64_t earliest = facts->tasks[facts->running[facts->nrunning - 1]].begun_at + gap_ms(facts, &own);

		if (now < earliest)
			return wait_until(earliest);
	}
	if (holders >= jobs_for(facts, &own))
		return free_job(facts, now, is_creation_slow);
	struct cf_order order = cf_run_order(facts, task);

	if (own.state == CF_IS_AGING) {
		order.command = CF_DO_OPEN_GATE;
		order.mode.is_ahead = false;
	}
	return order;
}
