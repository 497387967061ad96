/* A fault that makes cases wait, or crashes the broker, would cost its time again in each case that meets it. So the
 * run keeps an account for each cause, and a cause is the API at which such cases stop, or else their kind of failure.
 *
 * The time of the run is divided among its jobs. An attempt pays for the job that it holds, and all running attempts
 * share the jobs that are idle, because the run is then waiting for them. A stall beside fifteen busy jobs thus costs a
 * sixteenth of its duration, and one that runs alone costs all of it. Restarts are charged whole.
 *
 * Nothing follows from an account until a failure has confirmed its cause, so a healthy or slow broker gets every case.
 * After that, the cases that use the API go last. At two thirds of the budget, they are no longer run in the families
 * that have met the cause; at the whole budget, in none. The first step spares the other families from a fault that
 * only one kind of case triggers.
 *
 * That is too wide for a crash, which mostly needs one kind of request, and for the cases on records and configs, which
 * nearly all use the same few APIs. There a cause stops only the cases that are like those which have met it, unless
 * so many unlike ones have met it that the API itself must be broken.
 *
 * Outages that no case explains have one account. Its budget grows with the verdicts, so a broker that gets through
 * many cases between two outages gets them all. The cases on rules go on unless the run makes almost no progress. */
#include "conformance/run/runner/budget.h"

#include <sys/param.h>

#include "conformance/run/runner/conclude.h"

enum { FAMILY_BUDGET_MS = CF_BUDGET_MS * 2 / 3, COSTLY_MS = 5000 };
/* One long case that fails shows no pattern. */
enum { FEWEST_TIMES = 2 };
/* So many unlike cases show that a cause is general. Those on rules must also be a share of the ones that it spares. */
enum { UNLIKE_CRASHES = 2, UNLIKE_RULES = 8, SPARED_PER_UNLIKE = 3 };
/* What unexplained outages may cost: for each verdict, and for the cases on rules. */
enum { OUTAGE_MS_PER_CASE = 100, RULES_OUTAGE_MS_PER_CASE = 3000, RULES_OUTAGE_MS = 10 * CF_BUDGET_MS };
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

	return api >= 0 && api < KC_API_KEYS && !ending->has_own_symptom ? api
									 : CF_UNKNOWN_API + (int)ending->attempt.kind;
}

struct cf_cost *cf_cause_of(struct cf_facts *facts, const struct cf_ending *ending)
{
	return &facts->budget.of[cause_index(ending)];
}

void cf_cause_charge(const struct cf_facts *facts, struct cf_cost *cause, const struct cf_task *task, double ms)
{
	ptrdiff_t api = cause - facts->budget.of;
	bool is_unlike = true;

	for (int k = 0; k < task->nature->nmarks; k++) {
		uint8_t *times = &cause->met_by[task->nature->marks[k]];

		is_unlike &= *times == 0;
		*times = (uint8_t)MIN(*times + 1, UINT8_MAX);
	}
	cause->unlike[task->nature->tests_rules] += is_unlike;
	cause->is_outage |= task->blame != CF_UNBLAMED || task->hindrance == CF_SET_UP_CRASHES;
	if (api >= CF_UNKNOWN_API || !task->nature->apis.has[api])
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

bool cf_has_waited_in_vain(const struct cf_ending *ending)
{
	return (ending->weighed == CF_FAIL || ending->weighed == CF_INCONCLUSIVE) &&
	       (ending->has_waited || cf_obstacles[ending->attempt.obstacle].alone == CF_ALONE_EXAMPLE);
}

static bool is_stall(const struct cf_ending *ending)
{
	return cf_has_waited_in_vain(ending) && !ending->has_own_symptom;
}

void cf_budget_note_attempt(struct cf_facts *facts, size_t task)
{
	const struct cf_task *own = &facts->tasks[task];
	struct cf_cost *cause = cf_cause_of(facts, own->last);
	bool is_confirmation = own->mode.is_patient && cause->example == CF_NO_TASK;

	if (is_stall(own->last) && !is_confirmation && own->mode.aim != CF_AIM_BLAME)
		cf_cause_charge(facts, cause, own, own->cost_ms);
}

static void note_spared(struct cf_budget *budget, const struct cf_nature *nature)
{
	budget->spared++;
	for (int k = 0; k < nature->nmarks; k++)
		budget->spared_with[nature->marks[k]]++;
	for (int api = 0; nature->tests_rules && api < CF_CAUSES; api++)
		budget->spared_rules[api] += api >= CF_UNKNOWN_API || nature->apis.has[api];
}

void cf_budget_note_end(struct cf_facts *facts, size_t task)
{
	const struct cf_task *own = &facts->tasks[task];

	if (own->count == 0 || own->role == CF_ROLE_PROBE)
		return;
	if (is_stall(own->last))
		cf_cause_confirm(facts, cf_cause_of(facts, own->last), task);
	else if (own->last->attempt.verdict <= CF_FAIL && !own->blame && !own->hindrance)
		note_spared(&facts->budget, own->nature);
}

bool cf_is_costly(const struct cf_facts *facts, const struct cf_task *task)
{
	const struct cf_cost *cause = &facts->budget.of[cause_index(task->last)];

	return facts->terms.is_supervised && cause->example == CF_NO_TASK && cause->ms >= COSTLY_MS;
}

/* Whether the cause strikes cases like this one by their API, whatever they send. */
static bool is_general(const struct cf_budget *budget, int index, const struct cf_nature *nature)
{
	const struct cf_cost *cause = &budget->of[index];
	int unlike = cause->unlike[nature->tests_rules];

	if (cause->is_lasting)
		return true;
	if (nature->tests_rules)
		return unlike >= UNLIKE_RULES && unlike * SPARED_PER_UNLIKE > budget->spared_rules[index];
	return cause->is_general || unlike >= (cause->is_outage && index < CF_UNKNOWN_API ? UNLIKE_CRASHES : 1);
}

/* A mark that most cases get away with is not what triggers the cause. */
static bool is_like_victims(const struct cf_budget *budget, const struct cf_cost *cause, const struct cf_nature *nature)
{
	for (int k = 0; k < nature->nmarks; k++) {
		int times = cause->met_by[nature->marks[k]];

		if (times >= FEWEST_TIMES && times > budget->spared_with[nature->marks[k]])
			return true;
	}
	return false;
}

static int exposure_to(const struct cf_facts *facts, int index, const struct cf_task *task)
{
	const struct cf_cost *cause = &facts->budget.of[index];

	if (!is_general(&facts->budget, index, task->nature))
		return is_like_victims(&facts->budget, cause, task->nature) ? BY_FAMILY : UNEXPOSED;
	if (cause->hidden_in & task->nature->family)
		return BY_FAMILY;
	if (index >= CF_UNKNOWN_API || !task->nature->apis.has[index])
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

int cf_outage_budget_ms(const struct cf_facts *facts, bool for_rules)
{
	if (for_rules)
		return RULES_OUTAGE_MS + RULES_OUTAGE_MS_PER_CASE * facts->budget.spared;
	return MAX(CF_BUDGET_MS, OUTAGE_MS_PER_CASE * facts->budget.spared);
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
	/* An outage may strike any case. A hang that lasts is charged to its API. */
	if (stops(&budget->outages, task, cf_outage_budget_ms(facts, task->nature->tests_rules)) &&
	    (facts->tasks[budget->outages.example].role == CF_ROLE_CRASH || facts->health.restarts_for_rules))
		return budget->outages.example;
	return CF_NO_TASK;
}
