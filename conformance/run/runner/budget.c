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
/* So many unlike cases show that a cause is general. Those on rules must also be a share of the unaffected ones. */
enum { UNLIKE_CRASHES = 2, UNLIKE_RULES = 8, UNAFFECTED_PER_UNLIKE = 3 };
/* What unexplained outages may cost: for each verdict, and for the cases on rules. */
enum { OUTAGE_MS_PER_CASE = 100, RULES_OUTAGE_MS_PER_CASE = 3000, RULES_OUTAGE_MS = 10 * CF_BUDGET_MS };
enum { UNEXPOSED, BY_API, BY_FAMILY };

void cf_budget_tick(struct cf_scheduler *sched, int64_t now)
{
	double job_ms = (double)(now - sched->now) / sched->jobs;
	int holders = 0;

	for (size_t k = 0; k < sched->nrunning; k++)
		holders += !sched->units[sched->running[k]].has_released_job;
	for (size_t k = 0; k < sched->nrunning; k++) {
		struct cf_unit *unit = &sched->units[sched->running[k]];

		unit->cost_ms += job_ms * MAX(sched->jobs - holders, 0) / (double)sched->nrunning;
		if (!unit->has_released_job)
			unit->cost_ms += job_ms * sched->jobs / MAX(holders, sched->jobs);
	}
	sched->now = now;
}

static int cause_index(const struct cf_attempt_result *result)
{
	int api = cf_request_at_fault(result).api;

	return api >= 0 && api < KC_API_KEYS && !result->has_own_symptom ? api
									 : CF_UNKNOWN_API + (int)result->attempt.kind;
}

struct cf_cost *cf_cause_of(struct cf_scheduler *sched, const struct cf_attempt_result *result)
{
	return &sched->budget.of[cause_index(result)];
}

void cf_cause_charge(const struct cf_scheduler *sched, struct cf_cost *cause, const struct cf_unit *unit, double ms)
{
	ptrdiff_t api = cause - sched->budget.of;
	bool is_unlike = true;

	for (int k = 0; k < unit->info->ntags; k++) {
		uint8_t *times = &cause->met_by[unit->info->tags[k]];

		is_unlike &= *times == 0;
		*times = (uint8_t)MIN(*times + 1, UINT8_MAX);
	}
	cause->unlike[unit->info->tests_rules] += is_unlike;
	cause->is_outage |= unit->blame != CF_UNBLAMED || unit->block_reason == CF_SET_UP_CRASHES;
	if (api >= CF_UNKNOWN_API || !unit->info->apis.has[api])
		cause->hidden_in |= unit->info->family;
	cause->ms += ms;
	cause->times++;
	cause->families |= unit->info->family;
}

void cf_cause_confirm(struct cf_scheduler *sched, struct cf_cost *cause, size_t unit)
{
	struct cf_budget *budget = &sched->budget;

	if (cause->confirmed_by != CF_NO_UNIT || !sched->config.is_supervised)
		return;
	struct cf_conclusion conclusion = cf_conclude(sched, unit);

	if (conclusion.verdict != CF_FAIL)
		return;
	cause->confirmed_by = unit;
	cause->is_known = conclusion.is_known;
	if (cause != &budget->outages)
		budget->confirmed[budget->nconfirmed++] = (int)(cause - budget->of);
}

bool cf_has_stalled(const struct cf_attempt_result *result)
{
	return (result->weighed == CF_FAIL || result->weighed == CF_INCONCLUSIVE) &&
	       (result->has_waited || cf_obstacles[result->attempt.obstacle].alone == CF_ALONE_PER_SYMPTOM);
}

static bool is_stall(const struct cf_attempt_result *result)
{
	return cf_has_stalled(result) && !result->has_own_symptom;
}

void cf_budget_note_attempt(struct cf_scheduler *sched, size_t unit)
{
	const struct cf_unit *own = &sched->units[unit];
	struct cf_cost *cause = cf_cause_of(sched, own->last);
	bool is_confirmation = own->mode.is_patient && cause->confirmed_by == CF_NO_UNIT;

	if (is_stall(own->last) && !is_confirmation && own->mode.purpose != CF_PURPOSE_REPRODUCE)
		cf_cause_charge(sched, cause, own, own->cost_ms);
}

static void note_unaffected(struct cf_budget *budget, const struct cf_case_info *info)
{
	budget->unaffected++;
	for (int k = 0; k < info->ntags; k++)
		budget->unaffected_with[info->tags[k]]++;
	for (int api = 0; info->tests_rules && api < CF_CAUSES; api++)
		budget->unaffected_rules[api] += api >= CF_UNKNOWN_API || info->apis.has[api];
}

void cf_budget_note_end(struct cf_scheduler *sched, size_t unit)
{
	const struct cf_unit *own = &sched->units[unit];

	if (own->count == 0 || own->role == CF_ROLE_RECHECK)
		return;
	if (is_stall(own->last))
		cf_cause_confirm(sched, cf_cause_of(sched, own->last), unit);
	else if (own->last->attempt.verdict <= CF_FAIL && !own->blame && !own->block_reason)
		note_unaffected(&sched->budget, own->info);
}

bool cf_is_costly(const struct cf_scheduler *sched, const struct cf_unit *unit)
{
	const struct cf_cost *cause = &sched->budget.of[cause_index(unit->last)];

	return sched->config.is_supervised && cause->confirmed_by == CF_NO_UNIT && cause->ms >= COSTLY_MS;
}

/* Whether the cause strikes cases like this one by their API, whatever they send. */
static bool is_general(const struct cf_budget *budget, int index, const struct cf_case_info *info)
{
	const struct cf_cost *cause = &budget->of[index];
	int unlike = cause->unlike[info->tests_rules];

	if (cause->is_lasting)
		return true;
	if (info->tests_rules)
		return unlike >= UNLIKE_RULES && unlike * UNAFFECTED_PER_UNLIKE > budget->unaffected_rules[index];
	return cause->is_general || unlike >= (cause->is_outage && index < CF_UNKNOWN_API ? UNLIKE_CRASHES : 1);
}

/* A tag is not the trigger of a cause if most cases with that tag are unaffected. */
static bool is_like_victims(const struct cf_budget *budget, const struct cf_cost *cause,
			    const struct cf_case_info *info)
{
	for (int k = 0; k < info->ntags; k++) {
		int times = cause->met_by[info->tags[k]];

		if (times >= FEWEST_TIMES && times > budget->unaffected_with[info->tags[k]])
			return true;
	}
	return false;
}

static int exposure_to(const struct cf_scheduler *sched, int index, const struct cf_unit *unit)
{
	const struct cf_cost *cause = &sched->budget.of[index];

	if (!is_general(&sched->budget, index, unit->info))
		return is_like_victims(&sched->budget, cause, unit->info) ? BY_FAMILY : UNEXPOSED;
	if (cause->hidden_in & unit->info->family)
		return BY_FAMILY;
	if (index >= CF_UNKNOWN_API || !unit->info->apis.has[index])
		return UNEXPOSED;
	return cause->families & unit->info->family ? BY_FAMILY : BY_API;
}

int cf_exposure(const struct cf_scheduler *sched, const struct cf_unit *unit)
{
	int worst = UNEXPOSED;

	for (int k = 0; k < sched->budget.nconfirmed; k++)
		worst = MAX(worst, exposure_to(sched, sched->budget.confirmed[k], unit));
	return worst;
}

static bool stops(const struct cf_cost *cause, const struct cf_unit *unit, int budget_ms)
{
	return cause->confirmed_by != CF_NO_UNIT && cause->ms >= budget_ms && cause->times >= FEWEST_TIMES &&
	       !(cause->is_known && unit->info->has_passed_before);
}

int cf_outage_budget_ms(const struct cf_scheduler *sched, bool for_rules)
{
	if (for_rules)
		return RULES_OUTAGE_MS + RULES_OUTAGE_MS_PER_CASE * sched->budget.unaffected;
	return MAX(CF_BUDGET_MS, OUTAGE_MS_PER_CASE * sched->budget.unaffected);
}

/* An essential case always runs, unless it deletes topics and has already been through an outage. */
size_t cf_exhausted_cause(const struct cf_scheduler *sched, const struct cf_unit *unit)
{
	const struct cf_budget *budget = &sched->budget;

	if (unit->info->is_essential && !(unit->discarded > 0 && unit->info->apis.has[KW_API_DeleteTopics]))
		return CF_NO_UNIT;
	for (int k = 0; k < budget->nconfirmed; k++) {
		const struct cf_cost *cause = &budget->of[budget->confirmed[k]];
		int exposure = exposure_to(sched, budget->confirmed[k], unit);

		if (exposure && stops(cause, unit, exposure == BY_FAMILY ? FAMILY_BUDGET_MS : CF_BUDGET_MS))
			return cause->confirmed_by;
	}
	/* An outage may strike any case. A hang that lasts is charged to its API. */
	if (stops(&budget->outages, unit, cf_outage_budget_ms(sched, unit->info->tests_rules)) &&
	    (sched->units[budget->outages.confirmed_by].role == CF_ROLE_CRASH || sched->health.restarts_for_rules))
		return budget->outages.confirmed_by;
	return CF_NO_UNIT;
}
