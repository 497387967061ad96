/* A fault that makes cases wait, or crashes the broker, would cost its time again in each case that meets it. So the
 * run keeps an account for each cause, and a cause is the API at which such cases stop.
 *
 * The time of the run is divided among its jobs. An attempt pays for the job that it holds, and all running attempts
 * share the jobs that are idle, because the run is then waiting for them. A stall beside fifteen busy jobs thus costs a
 * sixteenth of its duration, and one that runs alone costs all of it. Restarts are charged whole.
 *
 * Nothing follows from an account until a failure has confirmed its cause, so a healthy or slow broker gets every case.
 * After that, the cases that use the API go last. At two thirds of the budget, they are no longer run in the families
 * that have met the cause; at the whole budget, in none. The first step spares the other families from a fault that
 * only one kind of case triggers. */
#include "conformance/run/runner/budget.h"

#include <sys/param.h>

#include "conformance/run/runner/conclude.h"

enum { FAMILY_BUDGET_MS = CF_BUDGET_MS * 2 / 3, COSTLY_MS = 5000 };
/* One long case that fails shows no pattern. */
enum { FEWEST_TIMES = 2 };
enum { UNEXPOSED, BY_API, BY_FAMILY };

void cf_budget_tick(struct cf_facts *facts, int64_t now)
{
	double job_ms = (double)(now - facts->now) / facts->jobs;
	int holders = 0;

	for (size_t k = 0; k < facts->nrunning; k++)
		holders += !facts->tasks[facts->running[k]].has_lent_job;
	for (size_t k = 0; k < facts->nrunning; k++) {
		struct cf_task *task = &facts->tasks[facts->running[k]];

		task->cost_ms += job_ms * MAX(facts->jobs - holders, 0) / (double)facts->nrunning;
		if (!task->has_lent_job)
			task->cost_ms += job_ms * facts->jobs / MAX(holders, facts->jobs);
	}
	facts->now = now;
}

static int cause_index(const struct cf_ending *ending)
{
	int api = cf_culprit(ending).api;

	return api >= 0 && api < KC_API_KEYS && !ending->has_own_symptom ? api : CF_UNKNOWN_API;
}

struct cf_cost *cf_cause_of(struct cf_facts *facts, const struct cf_ending *ending)
{
	return &facts->budget.of[cause_index(ending)];
}

void cf_cause_charge(const struct cf_facts *facts, struct cf_cost *cause, const struct cf_task *task, double ms)
{
	ptrdiff_t api = cause - facts->budget.of;

	if (api == CF_UNKNOWN_API || !task->nature->apis.has[api])
		cause->hidden_in |= task->nature->family;
	cause->ms += ms;
	cause->times++;
	cause->families |= task->nature->family;
}

void cf_cause_confirm(struct cf_facts *facts, struct cf_cost *cause, size_t task)
{
	struct cf_budget *budget = &facts->budget;

	if (cause->example != CF_NO_TASK || !facts->terms.is_supervised)
		return;
	struct cf_conclusion conclusion = cf_conclude(facts, task);

	if (conclusion.verdict != CF_FAIL)
		return;
	cause->example = task;
	cause->is_known = conclusion.is_known;
	if (cause != &budget->outages)
		budget->confirmed[budget->nconfirmed++] = (int)(cause - budget->of);
}

static bool is_stall(const struct cf_ending *ending)
{
	return (ending->weighed == CF_FAIL || ending->weighed == CF_INCONCLUSIVE) && !ending->has_own_symptom &&
	       (ending->has_waited || cf_obstacles[ending->attempt.obstacle].alone == CF_ALONE_EXAMPLE);
}

void cf_budget_note_attempt(struct cf_facts *facts, size_t task)
{
	const struct cf_task *own = &facts->tasks[task];
	struct cf_cost *cause = cf_cause_of(facts, own->last);
	bool is_confirmation = own->mode.is_patient && cause->example == CF_NO_TASK;

	if (is_stall(own->last) && !is_confirmation && own->mode.aim != CF_AIM_BLAME)
		cf_cause_charge(facts, cause, own, own->cost_ms);
}

void cf_budget_note_end(struct cf_facts *facts, size_t task)
{
	const struct cf_task *own = &facts->tasks[task];

	if (own->count > 0 && own->role != CF_ROLE_PROBE && is_stall(own->last))
		cf_cause_confirm(facts, cf_cause_of(facts, own->last), task);
}

bool cf_is_costly(const struct cf_facts *facts, const struct cf_task *task)
{
	const struct cf_cost *cause = &facts->budget.of[cause_index(task->last)];

	return facts->terms.is_supervised && cause->example == CF_NO_TASK && cause->ms >= COSTLY_MS;
}

static int exposure_to(const struct cf_facts *facts, int index, const struct cf_task *task)
{
	const struct cf_cost *cause = &facts->budget.of[index];

	if (cause->hidden_in & task->nature->family)
		return BY_FAMILY;
	if (index == CF_UNKNOWN_API || !task->nature->apis.has[index])
		return UNEXPOSED;
	return cause->families & task->nature->family ? BY_FAMILY : BY_API;
}

int cf_exposure(const struct cf_facts *facts, const struct cf_task *task)
{
	int worst = UNEXPOSED;

	for (int k = 0; k < facts->budget.nconfirmed; k++)
		worst = MAX(worst, exposure_to(facts, facts->budget.confirmed[k], task));
	return worst;
}

static bool stops(const struct cf_cost *cause, const struct cf_task *task, int budget_ms)
{
	return cause->example != CF_NO_TASK && cause->ms >= budget_ms && cause->times >= FEWEST_TIMES &&
	       !(cause->is_known && task->nature->has_passed_before);
}

/* An essential case is spared, unless it deletes topics and has already been through an outage. */
size_t cf_spent_cause(const struct cf_facts *facts, const struct cf_task *task)
{
	const struct cf_budget *budget = &facts->budget;

	if (task->nature->is_essential && !(task->voids > 0 && task->nature->apis.has[KW_API_DeleteTopics]))
		return CF_NO_TASK;
	for (int k = 0; k < budget->nconfirmed; k++) {
		const struct cf_cost *cause = &budget->of[budget->confirmed[k]];
		int exposure = exposure_to(facts, budget->confirmed[k], task);

		if (exposure && stops(cause, task, exposure == BY_FAMILY ? FAMILY_BUDGET_MS : CF_BUDGET_MS))
			return cause->example;
	}
	/* A crash may strike any case. A hang that lasts is charged to its API. */
	if (stops(&budget->outages, task, CF_BUDGET_MS) && facts->tasks[budget->outages.example].role == CF_ROLE_CRASH)
		return budget->outages.example;
	return CF_NO_TASK;
}
