/* cf_next() says whether an attempt needs a repeat, and this file turns that into the unit's state:
 *
 *	new -> running -> ended -> reported
 *	running -> repeating -> running				at once, for an obstacle that usually passes
 *	running -> unconfirmed -> queued -> running -> awaiting health	alone (retry_alone.c)
 *	running -> suspect -> queued -> running			the broker was lost (crash_recovery.c)
 *
 * A basic check awaits a fallback before it ends (fallback.c). A unit that was unsuccessful is unchecked until the
 * next health check passes (health_check.c). */
#include "conformance/run/runner/unit_state.h"

#include "conformance/run/runner/budget.h"
#include "conformance/run/runner/conclude.h"

/* Every run must end, even if the broker goes down whenever a certain case runs beside others. */
enum { MAX_DISCARDED = 6 };

void cf_unit_end(struct cf_scheduler *sched, size_t unit)
{
	struct cf_unit *own = &sched->units[unit];
	bool is_basic = own->role == CF_ROLE_CASE && own->info->stage == CF_BASICS && sched->config.is_supervised;
	bool may_fail = own->blame || (own->last && own->last->weighed != CF_PASS);

	own->state = is_basic && own->state != CF_UNIT_AWAITING_FALLBACK && !sched->is_stopped
			     ? CF_UNIT_AWAITING_FALLBACK
			     : CF_UNIT_ENDED;
	own->has_had_turn = true;
	if (own->role == CF_ROLE_RECHECK || !sched->config.is_supervised)
		return;
	if (may_fail && !sched->has_failure)
		sched->has_failure = cf_conclude(sched, unit).verdict == CF_FAIL;
	cf_budget_note_end(sched, unit);
}

void cf_unit_block(struct cf_scheduler *sched, size_t unit, struct cf_block block)
{
	sched->units[unit].block_reason = block.block_reason;
	sched->units[unit].depends_on = block.cause;
	cf_unit_end(sched, unit);
}

void cf_unit_requeue(struct cf_scheduler *sched, size_t unit, enum cf_purpose purpose)
{
	struct cf_unit *own = &sched->units[unit];

	if (++own->discarded < MAX_DISCARDED && own->info->can_repeat && !own->last->is_unrestored)
		cf_unit_queue(own, purpose);
	else
		cf_unit_end(sched, unit);
}

void cf_unit_release(struct cf_scheduler *sched, size_t unit)
{
	struct cf_unit *own = &sched->units[unit];

	if (own->role == CF_ROLE_CASE && !own->last->is_blocked && cf_unit_decision(sched, own).action != CF_DONE)
		own->state = CF_UNIT_UNCONFIRMED;
	else
		cf_unit_end(sched, unit);
}

/* A silence at a request that has worked before may be the first sign of a hang. */
static void note_unchecked(struct cf_scheduler *sched, struct cf_unit *unit)
{
	const struct cf_attempt_result *result = unit->last;
	struct cf_health *health = &sched->health;

	health->unchecked += !unit->is_unchecked;
	unit->is_unchecked = true;
	if (!result->stuck.outcome || result->stuck.api >= KC_API_KEYS)
		return;
	const struct cf_cost *cause = cf_cause_of(sched, result);
	bool is_new_symptom = cause->confirmed_by == CF_NO_UNIT ? health->false_alarms == 0 : health->hangs > 0;

	health->suspicious.has[result->stuck.api] = true;
	health->suspicious.has[KW_API_JoinGroup] |= result->attempt.kind == CF_KIND_GROUP_STALLS;
	health->is_urgent |= result->stuck.outcome == CF_GOT_SILENCE && result->was_version_served && is_new_symptom;
}

/* On a broker that hangs, a timeout says nothing about the case's own request. Later cases do not send it. */
static bool blame_lasting_hang(struct cf_scheduler *sched, size_t unit)
{
	const struct cf_unit *own = &sched->units[unit];
	size_t hang = sched->health.lasting_hang;
	struct cf_cost *cause = cf_cause_of(sched, own->last);

	if (hang == CF_NO_UNIT || own->role != CF_ROLE_CASE || own->wrong_data ||
	    own->last->attempt.obstacle != CF_OBSTACLE_TIMEOUT ||
	    (own->info->has_passed_before && cf_conclude(sched, hang).is_known))
		return false;
	cause->is_lasting = true;
	cf_cause_confirm(sched, cause, hang);
	cf_cause_charge(sched, cause, own, CF_BUDGET_MS);
	cf_unit_block(sched, unit, (struct cf_block){CF_BROKER_HANGS, hang});
	return true;
}

/* A repeat that the end of the run has cut off shows nothing, so the attempt before it stays unconfirmed. */
static bool is_cut_off_repeat(const struct cf_unit *unit)
{
	return unit->last->is_cut_off && unit->count > 0 && unit->results[unit->count - 1]->attempt.obstacle;
}

void cf_unit_count_attempt(struct cf_scheduler *sched, size_t unit)
{
	struct cf_unit *own = &sched->units[unit];

	if (!is_cut_off_repeat(own)) {
		own->count -= own->count == CF_MAX_ATTEMPTS;
		own->results[own->count++] = own->last;
	}
	cf_budget_note_attempt(sched, unit);
	if (cf_unit_decision(sched, own).action == CF_REPEAT && !sched->is_stopped) {
		own->state = CF_UNIT_REPEATING;
		sched->nrepeating++;
		return;
	}
	if (blame_lasting_hang(sched, unit))
		return;
	if (own->role == CF_ROLE_CASE && sched->config.is_supervised && cf_is_unsuccessful(own->last))
		note_unchecked(sched, own);
	if (own->mode.purpose == CF_PURPOSE_CONFIRM || unit == sched->health.suspect)
		own->state = CF_UNIT_AWAITING_HEALTH;
	else
		cf_unit_release(sched, unit);
}
