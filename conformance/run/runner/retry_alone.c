/* A timeout or a denial may be due to the run's own load. So such a unit stays unconfirmed until it has met its
 * obstacle again, alone and with the long timeout. That takes half a minute, so it is done in rounds, and only once
 * for each symptom: one unit represents all that have the same.
 *
 * If the obstacle persists, that unit confirms the symptom for the others, now and later. If it does not, they get
 * one more attempt, a few at a time. If the long timeout was all that the unit needed, the rest of the run keeps it.
 * A health check (health_check.c) runs before and after each round, because a broker that hangs would confirm
 * anything.
 *
 * A round stops all other cases, so it is postponed: until the end of a stage, until the next case may bring the
 * broker down, or until waiting costs more than the round would (budget.c). */
#include "conformance/run/runner/retry_alone.h"

#include "conformance/run/runner/budget.h"
#include "conformance/run/runner/health_check.h"
#include "conformance/run/runner/unit_state.h"

/* A case that has run this long only waits. That takes longer to tell unless the broker is faulty, and not slow. */
enum { GAP_MS = 1000, SLOW_GAP_MS = 5000 };

static enum cf_alone alone_rule(const struct cf_unit *unit)
{
	return cf_obstacles[unit->last->attempt.obstacle].alone;
}

/* The API of a failed set-up is in no step. */
static bool are_alike(const struct cf_attempt_result *a, const struct cf_attempt_result *b)
{
	return !a->has_own_symptom && !b->has_own_symptom && a->attempt.obstacle == b->attempt.obstacle &&
	       a->attempt.kind == b->attempt.kind && a->api == b->api && a->error == b->error &&
	       (a->attempt.step > 0 || a->stuck.api == b->stuck.api);
}

static size_t confirming_unit(const struct cf_scheduler *sched, const struct cf_unit *unit)
{
	for (size_t i = 0; alone_rule(unit) == CF_ALONE_PER_SYMPTOM && i < sched->items; i++)
		if (sched->units[i].confirms_symptom && are_alike(unit->last, sched->units[i].last))
			return i;
	return CF_NO_UNIT;
}

void cf_confirm_by_symptom(struct cf_scheduler *sched)
{
	for (size_t i = sched->first_open; !sched->is_confirming && i < sched->items; i++) {
		struct cf_unit *unit = &sched->units[i];

		if (unit->state != CF_UNIT_UNCONFIRMED || unit->is_unchecked || unit->is_symptom_new)
			continue;
		unit->depends_on = confirming_unit(sched, unit);
		unit->is_symptom_new = unit->depends_on == CF_NO_UNIT;
		if (!unit->is_symptom_new)
			cf_unit_end(sched, i);
	}
}

static bool must_precede(const struct cf_scheduler *sched, const struct cf_unit *unit, const struct cf_unit *next)
{
	if (unit->info->stage < next->info->stage || (unit->info->is_opening && sched->config.is_supervised))
		return true;
	/* The closing sanity case must see what the repeats do to the broker. */
	if (next->info->is_essential && next->info->stage == CF_OTHER_CASES)
		return true;
	/* Its data must age while the other cases run. */
	if (!unit->has_had_turn)
		return !sched->has_failure || next->info->ages;
	return next->info->is_risky && !cf_units_fit(unit, next);
}

bool cf_confirm_is_due(const struct cf_scheduler *sched)
{
	for (size_t i = sched->first_open; i < sched->items; i++) {
		const struct cf_unit *unit = &sched->units[i];

		if (unit->state == CF_UNIT_UNCONFIRMED &&
		    (cf_is_costly(sched, unit) || (sched->next_in_turn < sched->items &&
						   must_precede(sched, unit, &sched->units[sched->next_in_turn]))))
			return true;
	}
	return false;
}

int64_t cf_confirm_gap_ms(const struct cf_scheduler *sched)
{
	return cf_is_faulty_not_slow(sched) ? GAP_MS : SLOW_GAP_MS;
}

/* ---- a round ---- */

static bool represents(const struct cf_unit *chosen, const struct cf_unit *other)
{
	return alone_rule(other) == alone_rule(chosen) &&
	       (alone_rule(chosen) == CF_ALONE_EACH || are_alike(chosen->last, other->last));
}

/* A confirmation mostly waits, and a young broker has dozens of symptoms. So the next one begins
 * when the one before has ended, or has run so long that it must be waiting. */
static bool may_join(const struct cf_scheduler *sched, const struct cf_unit *first, const struct cf_unit *unit)
{
	return sched->config.is_paced && !sched->has_quota && alone_rule(first) == CF_ALONE_PER_SYMPTOM &&
	       alone_rule(unit) == CF_ALONE_PER_SYMPTOM;
}

/* A new symptom of a cause that has spent its budget is not worth a round. */
static bool begin_round(struct cf_scheduler *sched)
{
	size_t chosen[CF_MAX_JOBS], count = 0;

	for (size_t i = sched->first_open; i < sched->items; i++) {
		struct cf_unit *unit = &sched->units[i];

		unit->representative = CF_NO_UNIT;
		if (unit->state != CF_UNIT_UNCONFIRMED)
			continue;
		struct cf_block spent = {CF_OVER_BUDGET, cf_exhausted_cause(sched, unit)};

		if (spent.cause != CF_NO_UNIT && spent.cause == cf_cause_of(sched, unit->last)->confirmed_by) {
			cf_unit_block(sched, i, spent);
			sched->is_confirming = true;
			continue;
		}
		for (size_t k = 0; k < count; k++)
			if (represents(&sched->units[chosen[k]], unit))
				unit->representative = chosen[k];
		if (unit->representative != CF_NO_UNIT || count == CF_MAX_JOBS ||
		    (count > 0 && !may_join(sched, &sched->units[chosen[0]], unit)))
			continue;
		chosen[count++] = i;
		cf_unit_queue(unit, CF_PURPOSE_CONFIRM);
		sched->is_confirming = true;
	}
	return sched->is_confirming;
}

static void finish_confirmation(struct cf_scheduler *sched, size_t unit)
{
	struct cf_unit *own = &sched->units[unit];
	const struct cf_attempt *attempt = &own->last->attempt;
	struct cf_decision decision = cf_unit_decision(sched, own);
	bool has_cleared = alone_rule(own) == CF_ALONE_NONE;

	own->confirms_symptom = !has_cleared && decision.action == CF_DONE && !decision.doubt &&
				!attempt->is_tolerated && !own->last->is_blocked;
	sched->is_slow |= own->last->was_slow && has_cleared && attempt->verdict != CF_FAIL;
	cf_unit_release(sched, unit);
	if (own->confirms_symptom)
		cf_withhold_request(sched, unit, own->last);
}

static bool has_cleared(const struct cf_unit *representative)
{
	return representative->state == CF_UNIT_AGING ||
	       (representative->count > 0 && alone_rule(representative) == CF_ALONE_NONE);
}

/* What an unconfirmed cause has cost so far may have been due to the load. */
static void end_round(struct cf_scheduler *sched)
{
	for (size_t i = sched->first_open; i < sched->items; i++) {
		struct cf_unit *unit = &sched->units[i];

		unit->is_symptom_new = false;
		if (unit->state != CF_UNIT_UNCONFIRMED || unit->representative == CF_NO_UNIT || unit->was_retried ||
		    unit->info->is_staggered || !has_cleared(&sched->units[unit->representative]))
			continue;
		unit->was_retried = true;
		cf_unit_queue(unit, CF_PURPOSE_RETRY);
	}
	for (int cause = 0; cause < CF_CAUSES; cause++)
		if (sched->budget.of[cause].confirmed_by == CF_NO_UNIT)
			sched->budget.of[cause].ms = 0;
	sched->is_confirming = false;
}

static size_t find_in_state(const struct cf_scheduler *sched, enum cf_unit_state state)
{
	for (size_t i = sched->first_open; i < sched->items; i++)
		if (sched->units[i].state == state)
			return i;
	return CF_NO_UNIT;
}

bool cf_confirm_step(struct cf_scheduler *sched)
{
	if (!sched->is_confirming)
		return find_in_state(sched, CF_UNIT_UNCONFIRMED) != CF_NO_UNIT &&
		       (cf_health_check(sched) || begin_round(sched));
	if (cf_health_check(sched))
		return true;
	size_t waiting = find_in_state(sched, CF_UNIT_AWAITING_HEALTH);

	if (waiting != CF_NO_UNIT)
		finish_confirmation(sched, waiting);
	else
		end_round(sched);
	return true;
}
