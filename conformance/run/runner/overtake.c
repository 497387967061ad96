/* The cases on rules for records and configs answer the first question of a run. Yet they come after the basics and the
 * real clients, because invalid input may bring the broker down for good. A basic or a client that waits in vain costs
 * minutes, with its confirmation and its detour, and nothing else runs meanwhile.
 *
 * So once one of them has waited, the run is held up: the cases on rules go before all other cases and before the next
 * round of confirmations, and clients that still wait lend them their jobs. They pass only the basics that have worked,
 * or have stopped at an API which they do not use. If they wait in vain too, they keep their turn.
 *
 * The clients' ordinary tasks pass such a basic too, so that one round confirms its failure and theirs. */
#include "conformance/run/runner/overtake.h"

#include <sys/param.h>

#include "conformance/run/runner/budget.h"

/* Most tasks of a real client take a few seconds, and one that fails takes half a minute. */
enum { LONG_TASK_MS = 10000 };

/* The next round of confirmations must wait for these cases to end. */
static bool may_go_first(const struct cf_task *task)
{
	const struct cf_nature *nature = task->nature;

	return nature->tests_rules && nature->stage > CF_WITNESSES && !nature->is_alone && !nature->is_risky &&
	       !nature->ages && !nature->uses_settings && !nature->sweeps_configs;
}

static bool is_ordinary_task(const struct cf_task *task)
{
	return task->nature->stage == CF_WITNESSES && task->nature->client && !task->nature->is_alone &&
	       !task->nature->uses_settings;
}

static bool is_client_at_work(const struct cf_task *task)
{
	return task->nature->client && task->mode.aim == CF_AIM_RESULT;
}

/* Without the opening case, no other can run anyway. */
static bool has_any_waited_in_vain(const struct cf_facts *facts)
{
	for (size_t i = facts->first_open; i < facts->items && facts->tasks[i].nature->stage <= CF_BREADTH; i++) {
		const struct cf_task *task = &facts->tasks[i];

		if (task->nature->is_essential && !task->nature->is_opening && task->last &&
		    cf_has_waited_in_vain(task->last))
			return true;
	}
	return false;
}

void cf_overtake_watch(struct cf_facts *facts)
{
	if (facts->is_held_up || !facts->terms.is_supervised)
		return;
	for (size_t k = 0; k < facts->nrunning; k++) {
		const struct cf_task *task = &facts->tasks[facts->running[k]];

		facts->is_held_up |= is_client_at_work(task) && facts->now >= task->begun_at + LONG_TASK_MS;
	}
	facts->is_held_up |= has_any_waited_in_vain(facts);
}

/* A real client takes no detour, so only the requests with which the kit prepares and checks its task count. */
static bool may_need_detour(const struct cf_task *task, int api)
{
	if (task->nature->client)
		return api != KW_API_JoinGroup && api != KW_API_SyncGroup && api != KW_API_Heartbeat &&
		       api != KW_API_OffsetCommit;
	return task->nature->apis.has[api];
}

static bool lets_pass(const struct cf_task *basic, const struct cf_task *task)
{
	if (basic->state >= CF_IS_ENDED)
		return true;
	if (basic->nature->is_opening || !basic->last || basic->blame ||
	    (basic->state != CF_IS_UNEXAMINED && basic->state != CF_IS_UNCONFIRMED))
		return false;
	struct cf_failed_request stuck = basic->last->stuck;

	return !cf_has_gone_wrong(basic->last) || (stuck.outcome && stuck.api < KC_API_KEYS &&
						   !cf_is_in_set_up(basic->last) && !may_need_detour(task, stuck.api));
}

static bool passes_basics(const struct cf_facts *facts, const struct cf_task *task)
{
	for (size_t i = facts->first_open; i < facts->items && facts->tasks[i].nature->stage == CF_BASICS; i++)
		if (!lets_pass(&facts->tasks[i], task))
			return false;
	return true;
}

size_t cf_overtaker(const struct cf_facts *facts)
{
	size_t first = CF_NO_TASK;

	for (size_t i = facts->first_open; facts->is_held_up && i < facts->items; i++) {
		const struct cf_task *task = &facts->tasks[i];

		if (task->state == CF_IS_UNCONFIRMED && may_go_first(task) && cf_is_costly(facts, task))
			return CF_NO_TASK;
		if (first != CF_NO_TASK || task->state != CF_IS_NEW)
			continue;
		if ((is_ordinary_task(task) || (may_go_first(task) && !cf_exposure(facts, task))) &&
		    passes_basics(facts, task))
			first = i;
	}
	return first;
}

static bool is_any_waiting(const struct cf_facts *facts)
{
	for (size_t i = facts->first_uncalled; i < facts->items; i++)
		if (facts->tasks[i].state == CF_IS_NEW && may_go_first(&facts->tasks[i]))
			return true;
	return false;
}

/* The attempts are in the order of their start, so the first client has waited longest. One that has lent its job
 * before is asked again, because only a fact can show the plan that time has passed. */
struct cf_order cf_overtake_wait(const struct cf_facts *facts, struct cf_order wait, int64_t now)
{
	for (size_t k = 0; facts->terms.is_paced && facts->terms.is_supervised && k < facts->nrunning; k++) {
		const struct cf_task *task = &facts->tasks[facts->running[k]];

		if (!is_client_at_work(task) || (task->has_lent_job && facts->is_held_up))
			continue;
		if (facts->remedies > 1 || !is_any_waiting(facts))
			break;
		if (now >= task->begun_at + LONG_TASK_MS)
			return (struct cf_order){.command = CF_DO_LEND_JOB, .task = facts->running[k]};
		wait.until = MIN(wait.until, task->begun_at + LONG_TASK_MS);
		break;
	}
	return wait;
}

bool cf_have_overtaken(const struct cf_facts *facts)
{
	bool has_any = false;

	for (size_t i = facts->first_open; facts->is_held_up && i < facts->items; i++) {
		const struct cf_task *task = &facts->tasks[i];

		if (!may_go_first(task))
			continue;
		bool is_long = task->state == CF_IS_RUNNING && facts->now >= task->begun_at + LONG_TASK_MS;

		if (task->state != CF_IS_REPORTED && task->state != CF_IS_UNCONFIRMED && !is_long)
			return false;
		has_any = true;
	}
	return has_any && has_any_waited_in_vain(facts);
}
