/* A timeout or a denial may be due to the run's own load. So such a task stays unconfirmed until it has met its
 * obstacle again, alone and with a client's patience. That takes half a minute, so it is done in rounds, and only once
 * for each symptom: one task stands in for all that are alike.
 *
 * If the obstacle persists, that task is the example which confirms the others, now and later. If it does not, they
 * get one more attempt, a few at a time; and if patience was all it needed, the rest of the run keeps that. The basics
 * are checked before and after each round (health.c), because a broker that hangs would confirm anything.
 *
 * A round stops all other cases, so it is put off: until the end of a stage, until the next case may bring the broker
 * down, or until waiting costs more than the round would (budget.c). */
#include "conformance/run/runner/confirm.h"

#include "conformance/run/runner/budget.h"
#include "conformance/run/runner/health.h"
#include "conformance/run/runner/sequel.h"

/* A case that has run this long only waits. That takes longer to tell unless the broker is faulty, and not slow. */
enum { GAP_MS = 1000, SLOW_GAP_MS = 5000 };

static enum cf_alone alone_rule(const struct cf_task *task)
{
	return cf_obstacles[task->last->attempt.obstacle].alone;
}

/* The API of a failed set-up is in no step. */
static bool are_alike(const struct cf_ending *a, const struct cf_ending *b)
{
	return !a->has_own_symptom && !b->has_own_symptom && a->attempt.obstacle == b->attempt.obstacle &&
	       a->attempt.kind == b->attempt.kind && a->api == b->api && a->error == b->error &&
	       (a->attempt.step > 0 || a->stuck.api == b->stuck.api);
}

static size_t example_for(const struct cf_facts *facts, const struct cf_task *task)
{
	for (size_t i = 0; alone_rule(task) == CF_ALONE_EXAMPLE && i < facts->items; i++)
		if (facts->tasks[i].is_example && are_alike(task->last, facts->tasks[i].last))
			return i;
	return CF_NO_TASK;
}

void cf_confirm_by_examples(struct cf_facts *facts)
{
	for (size_t i = facts->first_open; !facts->is_confirming && i < facts->items; i++) {
		struct cf_task *task = &facts->tasks[i];

		if (task->state != CF_IS_UNCONFIRMED || task->is_unchecked || task->is_symptom_new)
			continue;
		task->rests_on = example_for(facts, task);
		task->is_symptom_new = task->rests_on == CF_NO_TASK;
		if (!task->is_symptom_new)
			cf_task_end(facts, i);
	}
}

static bool must_precede(const struct cf_facts *facts, const struct cf_task *task, const struct cf_task *next)
{
	if (task->nature->stage < next->nature->stage || (task->nature->is_opening && facts->terms.is_supervised))
		return true;
	/* The closing sanity case must see what the repeats do to the broker. */
	if (next->nature->is_essential && next->nature->stage == CF_DEPTH)
		return true;
	/* Its data must age while the other cases run. */
	if (!task->is_called)
		return !facts->has_failure || next->nature->ages;
	return next->nature->is_risky && !cf_tasks_fit(task, next);
}

bool cf_confirm_is_due(const struct cf_facts *facts)
{
	for (size_t i = facts->first_open; i < facts->items; i++) {
		const struct cf_task *task = &facts->tasks[i];

		if (task->state == CF_IS_UNCONFIRMED &&
		    (cf_is_costly(facts, task) || (facts->first_uncalled < facts->items &&
						   must_precede(facts, task, &facts->tasks[facts->first_uncalled]))))
			return true;
	}
	return false;
}

int64_t cf_confirm_gap_ms(const struct cf_facts *facts)
{
	return cf_is_faulty_not_slow(facts) ? GAP_MS : SLOW_GAP_MS;
}

/* ---- a round ---- */

static bool stands_for(const struct cf_task *chosen, const struct cf_task *other)
{
	return alone_rule(other) == alone_rule(chosen) &&
	       (alone_rule(chosen) == CF_ALONE_EACH || are_alike(chosen->last, other->last));
}

/* A confirmation mostly waits, and a young broker has dozens of symptoms. So the next one begins
 * when the one before has ended, or has run so long that it must be waiting. */
static bool may_join(const struct cf_facts *facts, const struct cf_task *first, const struct cf_task *task)
{
	return facts->terms.is_paced && !facts->has_quota && alone_rule(first) == CF_ALONE_EXAMPLE &&
	       alone_rule(task) == CF_ALONE_EXAMPLE;
}

/* A new symptom of a cause that has spent its budget is not worth a round. */
static bool begin_round(struct cf_facts *facts)
{
	size_t chosen[CF_MAX_JOBS], count = 0;

	for (size_t i = facts->first_open; i < facts->items; i++) {
		struct cf_task *task = &facts->tasks[i];

		task->stand_in = CF_NO_TASK;
		if (task->state != CF_IS_UNCONFIRMED)
			continue;
		struct cf_block spent = {CF_OVER_BUDGET, cf_spent_cause(facts, task)};

		if (spent.cause != CF_NO_TASK && spent.cause == cf_cause_of(facts, task->last)->example) {
			cf_task_block(facts, i, spent);
			facts->is_confirming = true;
			continue;
		}
		for (size_t k = 0; k < count; k++)
			if (stands_for(&facts->tasks[chosen[k]], task))
				task->stand_in = chosen[k];
		if (task->stand_in != CF_NO_TASK || count == CF_MAX_JOBS ||
		    (count > 0 && !may_join(facts, &facts->tasks[chosen[0]], task)))
			continue;
		chosen[count++] = i;
		cf_task_queue(task, CF_AIM_CONFIRM);
		facts->is_confirming = true;
	}
	return facts->is_confirming;
}

static void draw_conclusion(struct cf_facts *facts, size_t task)
{
	struct cf_task *own = &facts->tasks[task];
	const struct cf_attempt *attempt = &own->last->attempt;
	struct cf_decision decision = cf_task_decision(facts, own);
	bool has_cleared = alone_rule(own) == CF_ALONE_NONE;

	own->is_example = !has_cleared && decision.action == CF_DONE && !decision.doubt && !attempt->is_tolerated &&
			  !own->last->is_blocked;
	facts->is_slow |= own->last->was_slow && has_cleared && attempt->verdict != CF_FAIL;
	cf_task_release(facts, task);
	if (own->is_example)
		cf_withhold_request(facts, task, own->last);
}

static bool has_cleared(const struct cf_task *stand_in)
{
	return stand_in->state == CF_IS_AGING || (stand_in->count > 0 && alone_rule(stand_in) == CF_ALONE_NONE);
}

/* What an unconfirmed cause has cost so far may have been due to the load. */
static void end_round(struct cf_facts *facts)
{
	for (size_t i = facts->first_open; i < facts->items; i++) {
		struct cf_task *task = &facts->tasks[i];

		task->is_symptom_new = false;
		if (task->state != CF_IS_UNCONFIRMED || task->stand_in == CF_NO_TASK || task->was_retried ||
		    task->nature->is_staggered || !has_cleared(&facts->tasks[task->stand_in]))
			continue;
		task->was_retried = true;
		cf_task_queue(task, CF_AIM_RETRY);
	}
	for (int cause = 0; cause < CF_CAUSES; cause++)
		if (facts->budget.of[cause].example == CF_NO_TASK)
			facts->budget.of[cause].ms = 0;
	facts->is_confirming = false;
}

static size_t find_in_state(const struct cf_facts *facts, enum cf_task_state state)
{
	for (size_t i = facts->first_open; i < facts->items; i++)
		if (facts->tasks[i].state == state)
			return i;
	return CF_NO_TASK;
}

bool cf_confirm_step(struct cf_facts *facts)
{
	if (!facts->is_confirming)
		return find_in_state(facts, CF_IS_UNCONFIRMED) != CF_NO_TASK &&
		       (cf_health_check(facts) || begin_round(facts));
	if (cf_health_check(facts))
		return true;
	size_t held = find_in_state(facts, CF_IS_HELD);

	if (held != CF_NO_TASK)
		draw_conclusion(facts, held);
	else
		end_round(facts);
	return true;
}
