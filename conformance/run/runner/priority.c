/* Users first want to know whether the broker validates records and configs. Yet the cases on these rules come after
 * the basic checks and the real clients, because invalid input may bring the broker down for good. A basic check or
 * a client that stalls costs minutes, with its confirmation and its fallback, and nothing else runs meanwhile.
 *
 * So once one of them has stalled, the run is delayed: the cases on rules go before all other cases and before the
 * next round of confirmations, and clients that still wait release their jobs to them. They pass only the basic
 * checks that have worked, or have stopped at an API which they do not use. If they stall too, they lose their
 * priority.
 *
 * The clients' ordinary tasks pass such a basic check too, so that one round confirms its failure and theirs. */
#include "conformance/run/runner/priority.h"

#include <sys/param.h>

#include "conformance/run/runner/budget.h"

/* Most tasks of a real client take a few seconds, and one that fails takes half a minute. */
enum { LONG_TASK_MS = 10000 };

/* The next round of confirmations must wait for these cases to end. */
static bool may_go_first(const struct cf_unit *unit)
{
	const struct cf_case_info *info = unit->info;

	return info->tests_rules && info->stage > CF_CLIENT_TASKS && !info->is_alone && !info->is_risky &&
	       !info->ages && !info->uses_settings && !info->sweeps_configs;
}

static bool is_ordinary_task(const struct cf_unit *unit)
{
	return unit->info->stage == CF_CLIENT_TASKS && unit->info->client && !unit->info->is_alone &&
	       !unit->info->uses_settings;
}

static bool is_client_at_work(const struct cf_unit *unit)
{
	return unit->info->client && unit->mode.purpose == CF_PURPOSE_RESULT;
}

/* Without the opening case, no other can run anyway. */
static bool has_any_stalled(const struct cf_scheduler *sched)
{
	for (size_t i = sched->first_open; i < sched->items && sched->units[i].info->stage <= CF_CORE_CASES; i++) {
		const struct cf_unit *unit = &sched->units[i];

		if (unit->info->is_essential && !unit->info->is_opening && unit->last && cf_has_stalled(unit->last))
			return true;
	}
	return false;
}

void cf_priority_watch(struct cf_scheduler *sched)
{
	if (sched->is_delayed || !sched->config.is_supervised)
		return;
	for (size_t k = 0; k < sched->nrunning; k++) {
		const struct cf_unit *unit = &sched->units[sched->running[k]];

		sched->is_delayed |= is_client_at_work(unit) && sched->now >= unit->begun_at + LONG_TASK_MS;
	}
	sched->is_delayed |= has_any_stalled(sched);
}

/* A real client has no fallback, so only the requests with which the kit prepares and checks its task count. */
static bool may_need_fallback(const struct cf_unit *unit, int api)
{
	if (unit->info->client)
		return api != KW_API_JoinGroup && api != KW_API_SyncGroup && api != KW_API_Heartbeat &&
		       api != KW_API_OffsetCommit;
	return unit->info->apis.has[api];
}

static bool lets_pass(const struct cf_unit *basic, const struct cf_unit *unit)
{
	if (basic->state >= CF_UNIT_ENDED)
		return true;
	if (basic->info->is_opening || !basic->last || basic->blame ||
	    (basic->state != CF_UNIT_AWAITING_FALLBACK && basic->state != CF_UNIT_UNCONFIRMED))
		return false;
	struct cf_failed_request stuck = basic->last->stuck;

	return !cf_is_unsuccessful(basic->last) ||
	       (stuck.outcome && stuck.api < KC_API_KEYS && !cf_is_in_set_up(basic->last) &&
		!may_need_fallback(unit, stuck.api));
}

static bool passes_basics(const struct cf_scheduler *sched, const struct cf_unit *unit)
{
	for (size_t i = sched->first_open; i < sched->items && sched->units[i].info->stage == CF_BASICS; i++)
		if (!lets_pass(&sched->units[i], unit))
			return false;
	return true;
}

size_t cf_priority_unit(const struct cf_scheduler *sched)
{
	size_t first = CF_NO_UNIT;

	for (size_t i = sched->first_open; sched->is_delayed && i < sched->items; i++) {
		const struct cf_unit *unit = &sched->units[i];

		if (unit->state == CF_UNIT_UNCONFIRMED && may_go_first(unit) && cf_is_costly(sched, unit))
			return CF_NO_UNIT;
		if (first != CF_NO_UNIT || unit->state != CF_UNIT_NEW)
			continue;
		if ((is_ordinary_task(unit) || (may_go_first(unit) && !cf_exposure(sched, unit))) &&
		    passes_basics(sched, unit))
			first = i;
	}
	return first;
}

static bool is_any_waiting(const struct cf_scheduler *sched)
{
	for (size_t i = sched->next_in_turn; i < sched->items; i++)
		if (sched->units[i].state == CF_UNIT_NEW && may_go_first(&sched->units[i]))
			return true;
	return false;
}

/* The attempts are in the order of their start, so the first client has waited longest. One that has released its job
 * before is asked again, because only an event can show the scheduler that time has passed. */
struct cf_sched_action cf_priority_wait(const struct cf_scheduler *sched, struct cf_sched_action wait, int64_t now)
{
	for (size_t k = 0; sched->config.is_paced && sched->config.is_supervised && k < sched->nrunning; k++) {
		const struct cf_unit *unit = &sched->units[sched->running[k]];

		if (!is_client_at_work(unit) || (unit->has_released_job && sched->is_delayed))
			continue;
		if (sched->mitigations > 1 || !is_any_waiting(sched))
			break;
		if (now >= unit->begun_at + LONG_TASK_MS)
			return (struct cf_sched_action){.command = CF_DO_RELEASE_JOB, .unit = sched->running[k]};
		wait.until = MIN(wait.until, unit->begun_at + LONG_TASK_MS);
		break;
	}
	return wait;
}

bool cf_priority_cases_are_done(const struct cf_scheduler *sched)
{
	bool has_any = false;

	for (size_t i = sched->first_open; sched->is_delayed && i < sched->items; i++) {
		const struct cf_unit *unit = &sched->units[i];

		if (!may_go_first(unit))
			continue;
		bool is_long = unit->state == CF_UNIT_RUNNING && sched->now >= unit->begun_at + LONG_TASK_MS;

		if (unit->state != CF_UNIT_REPORTED && unit->state != CF_UNIT_UNCONFIRMED && !is_long)
			return false;
		has_any = true;
	}
	return has_any && has_any_stalled(sched);
}
