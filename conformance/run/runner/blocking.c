/* A case is blocked in one of two ways. If the fault is a single request, the case runs, and target/broken.h stops it
 * when it comes to that request; what it has checked before still counts. Otherwise the case is not begun.
 * Either way its row is inconclusive, and names the row of the fault. */
#include "conformance/run/runner/blocking.h"

#include "conformance/run/runner/budget.h"
#include "conformance/run/runner/conclude.h"

/* One version of a case may crash a broker by itself. Two show that the version does not matter. */
enum { CRASHES_OF_A_CASE = 2 };

void cf_break_enqueue(struct cf_scheduler *sched, size_t cause, struct cf_break request, int lowest_version)
{
	sched->has_break.has[request.request.api] = true;
	cf_action_enqueue(sched, (struct cf_sched_action){.command = CF_DO_ADD_BREAK,
							  .unit = cause,
							  .request = request,
							  .lowest_version = lowest_version});
}

/* A malformed frame says nothing about the API's valid requests. A first crash may be due to the request's contents, so
 * only a second one stands for a version that has never been served, or for all if none has. The cases on rules
 * differ only in their contents, so budget.c decides which of them a crash stands for. */
void cf_withhold_request(struct cf_scheduler *sched, size_t cause, const struct cf_attempt_result *result)
{
	const struct cf_unit *unit = &sched->units[cause];
	struct cf_break entry = {.request = result->stuck, .is_withheld = true};
	bool is_crash = unit->blame != CF_UNBLAMED;
	int api = entry.request.api;

	if (entry.request.outcome != CF_GOT_SILENCE || unit->info->is_staggered || api == KW_API_ApiVersions ||
	    api >= KC_API_KEYS || (is_crash && unit->info->tests_rules) ||
	    (unit->role == CF_ROLE_CASE && unit->info->stage == CF_BASICS) ||
	    cf_conclude(sched, cause).verdict != CF_FAIL)
		return;
	entry.has_one_shape = result->was_version_served || (is_crash && !sched->has_break.has[api]);
	if (entry.has_one_shape && (!is_crash || !entry.request.shape || result->was_shape_survived))
		return;
	entry.has_all_versions = !entry.has_one_shape && !result->was_api_served;
	cf_break_enqueue(sched, cause, entry, entry.request.version);
}

static size_t crashing_version(const struct cf_scheduler *sched, const struct cf_unit *unit)
{
	size_t cause = CF_NO_UNIT;
	int crashes = 0;

	for (size_t i = 0; sched->broker_epoch > 0 && unit->info->is_version && i < sched->items; i++) {
		const struct cf_unit *other = &sched->units[i];

		if (!cf_is_sole_cause(other) || other->info->cas != unit->info->cas ||
		    cf_conclude(sched, i).verdict != CF_FAIL)
			continue;
		cause = i;
		crashes++;
	}
	return crashes >= CRASHES_OF_A_CASE ? cause : CF_NO_UNIT;
}

/* durability.basic with this kind of restart, if it has ended. It is the basic of all other cases with restarts. */
static size_t restart_basic(const struct cf_scheduler *sched, const struct cf_unit *unit, enum cf_bounce bounce)
{
	for (size_t i = 0; i < sched->items; i++) {
		const struct cf_unit *basic = &sched->units[i];

		if (basic->info->is_restart_basic && basic->info->cas != unit->info->cas &&
		    basic->info->bounce == bounce && basic->state >= CF_UNIT_ENDED && basic->count > 0)
			return i;
	}
	return CF_NO_UNIT;
}

/* Once the basic has lost its records, a case that writes would wait in vain for its own, and hold up each restart.
 * What else it checks stays untested. */
static bool loses_records(const struct cf_scheduler *sched, size_t basic, const struct cf_unit *unit)
{
	return basic != CF_NO_UNIT && unit->info->writes && sched->units[basic].last->loses_records;
}

/* Each further stop would take as long, and leave its cases inconclusive too. A broker without failures still gets
 * every case. */
static bool stops_slowly(const struct cf_scheduler *sched, size_t basic)
{
	return basic != CF_NO_UNIT && sched->has_failure &&
	       sched->units[basic].last->attempt.obstacle == CF_OBSTACLE_SLOW_STOP;
}

/* A crash keeps no more than a clean stop. */
static struct cf_block restart_block(const struct cf_scheduler *sched, const struct cf_unit *unit)
{
	enum cf_bounce bounce = unit->info->bounce;
	size_t stop = restart_basic(sched, unit, CF_BOUNCE_STOP), own = restart_basic(sched, unit, bounce);

	if (loses_records(sched, stop, unit))
		return (struct cf_block){CF_RESTART_LOSES, stop};
	if (loses_records(sched, own, unit))
		return (struct cf_block){CF_RESTART_LOSES, own};
	if (bounce == CF_BOUNCE_STOP && stops_slowly(sched, stop))
		return (struct cf_block){CF_STOP_IS_SLOW, stop};
	return (struct cf_block){CF_NOT_BLOCKED, CF_NO_UNIT};
}

static bool is_ordinary_task_of(const struct cf_unit *base, const struct cf_unit *unit)
{
	return base->info->client == unit->info->client && base->info->workflow == unit->info->workflow &&
	       !base->info->is_further_task;
}

/* Ordinary tasks come before the further ones, unless they must run alone. */
bool cf_awaits_ordinary_task(const struct cf_scheduler *sched, const struct cf_unit *unit)
{
	for (const struct cf_unit *base = sched->units + sched->first_open; unit->info->is_further_task && base < unit;
	     base++)
		if (is_ordinary_task_of(base, unit) && base->state < CF_UNIT_ENDED)
			return true;
	return false;
}

/* A further task would only wait for the same timeouts. */
static size_t failed_ordinary_task(const struct cf_scheduler *sched, size_t unit)
{
	for (size_t i = 0; sched->units[unit].info->is_further_task && i < unit; i++) {
		const struct cf_unit *base = &sched->units[i];

		if (is_ordinary_task_of(base, &sched->units[unit]) && base->state >= CF_UNIT_ENDED && base->last &&
		    base->last->has_client_failed && cf_conclude(sched, i).verdict == CF_FAIL)
			return i;
	}
	return CF_NO_UNIT;
}

struct cf_block cf_block_of(const struct cf_scheduler *sched, size_t unit)
{
	const struct cf_unit *own = &sched->units[unit];
	struct cf_block none = {CF_NOT_BLOCKED, CF_NO_UNIT}, block = none;

	if (!sched->config.is_supervised || !own->info->can_run)
		return none;
	block = (struct cf_block){CF_CASE_CRASHES, crashing_version(sched, own)};
	if (block.cause == CF_NO_UNIT)
		block = (struct cf_block){CF_ORDINARY_TASK_FAILS, failed_ordinary_task(sched, unit)};
	if (block.cause == CF_NO_UNIT && own->info->bounce)
		block = restart_block(sched, own);
	if (block.cause != CF_NO_UNIT && !(own->info->has_passed_before && cf_conclude(sched, block.cause).is_known))
		return block;
	block = (struct cf_block){CF_OVER_BUDGET, cf_exhausted_cause(sched, own)};
	return block.cause == CF_NO_UNIT ? none : block;
}
