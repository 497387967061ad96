#include "conformance/run/runner/scheduler_state.h"

#include <assert.h>
#include <stdlib.h>

enum { SPARE_UNITS = 16 };

static struct cf_unit new_unit(const struct cf_case_info *info, size_t item, enum cf_unit_role role)
{
	return (struct cf_unit){.info = info,
				.item = item,
				.role = role,
				.depends_on = CF_NO_UNIT,
				.representative = CF_NO_UNIT,
				.has_had_turn = role != CF_ROLE_CASE,
				.broken_api = -1,
				.works_up_to = -1};
}

bool cf_scheduler_init(struct cf_scheduler *sched, const struct cf_sched_config *config,
		       const struct cf_case_info *infos, size_t items)
{
	*sched = (struct cf_scheduler){
		.config = *config,
		.units = calloc(items + SPARE_UNITS, sizeof *sched->units),
		.items = items,
		.count = items,
		.capacity = items + SPARE_UNITS,
		.running = calloc(items + SPARE_UNITS, sizeof *sched->running),
		.jobs = config->jobs,
		.budget.outages.confirmed_by = CF_NO_UNIT,
		.health = {.recheck = CF_NO_UNIT, .suspect = CF_NO_UNIT, .lasting_hang = CF_NO_UNIT},
	};
	for (int cause = 0; cause < CF_CAUSES; cause++)
		sched->budget.of[cause].confirmed_by = CF_NO_UNIT;
	for (size_t i = 0; sched->units && i < items; i++) {
		sched->units[i] = new_unit(&infos[i], i, CF_ROLE_CASE);
		if (infos[i].ages)
			cf_unit_queue(&sched->units[i], CF_PURPOSE_RESULT);
	}
	return sched->units && sched->running;
}

void cf_scheduler_fini(struct cf_scheduler *sched)
{
	free(sched->units);
	free(sched->running);
}

size_t cf_unit_add(struct cf_scheduler *sched, size_t item, enum cf_unit_role role)
{
	if (sched->count == sched->capacity) {
		struct cf_unit *units = reallocarray(sched->units, 2 * sched->capacity, sizeof *units);

		if (!units) {
			sched->is_stopped = true;
			return CF_NO_UNIT;
		}
		sched->units = units;
		sched->capacity *= 2;
	}
	sched->units[sched->count] = new_unit(sched->units[item].info, item, role);
	return sched->count++;
}

size_t cf_recheck_add(struct cf_scheduler *sched, size_t basic, struct cf_mode mode)
{
	size_t recheck = cf_unit_add(sched, basic, CF_ROLE_RECHECK);

	if (recheck != CF_NO_UNIT) {
		mode.purpose = CF_PURPOSE_RECHECK;
		sched->units[recheck].mode = mode;
		sched->units[recheck].state = CF_UNIT_QUEUED;
	}
	return recheck;
}

/* The id of a finding names its basic, its role and its request. */
static bool has_same_id(const struct cf_unit *finding, const struct cf_unit *recheck, enum cf_unit_role role)
{
	if (finding->role != role || finding->item != recheck->item)
		return false;
	struct cf_failed_request a = cf_request_at_fault(finding->last), b = cf_request_at_fault(recheck->last);

	if (role == CF_ROLE_HANG && (!a.outcome || !b.outcome))
		return !a.outcome && !b.outcome;
	return a.api == b.api && (role != CF_ROLE_CRASHING_VERSION || a.version == b.version);
}

size_t cf_finding_add(struct cf_scheduler *sched, size_t recheck, enum cf_unit_role role)
{
	for (size_t i = sched->items; i < sched->count; i++)
		if (has_same_id(&sched->units[i], &sched->units[recheck], role))
			return i;
	sched->units[recheck].role = role;
	sched->units[recheck].state = CF_UNIT_AWAITING_FALLBACK;
	return recheck;
}

void cf_action_enqueue(struct cf_scheduler *sched, struct cf_sched_action action)
{
	assert(sched->nqueued < CF_MAX_QUEUED_ACTIONS);
	sched->queue[sched->nqueued++] = action;
}

bool cf_is_faulty_not_slow(const struct cf_scheduler *sched)
{
	return sched->has_failure && !sched->is_slow && !sched->has_quota && !sched->config.is_distant &&
	       sched->health.false_alarms == 0;
}

void cf_unit_queue(struct cf_unit *unit, enum cf_purpose purpose)
{
	unit->state = CF_UNIT_QUEUED;
	unit->rank = 0;
	unit->is_untried = false;
	unit->mode = (struct cf_mode){.purpose = purpose,
				      .is_patient = purpose == CF_PURPOSE_RETRY || purpose == CF_PURPOSE_CONFIRM,
				      .keeps_topics = purpose == CF_PURPOSE_REPRODUCE};
}

bool cf_unit_is_flaky(const struct cf_scheduler *sched, const struct cf_unit *unit)
{
	if (unit->count != 2 || !unit->results[0]->wants_retry)
		return false;
	enum cf_verdict second = unit->results[1]->attempt.verdict;

	return second != CF_FAIL && !(sched->config.is_strict && second == CF_PASS_LENIENT);
}

/* A flaky symptom may end a case before the step that would show a new bug, and a real client's failure must recur to
 * show that its workflow fails. So those get a retry, although no obstacle explains them. */
struct cf_decision cf_unit_decision(const struct cf_scheduler *sched, const struct cf_unit *unit)
{
	bool can_repeat = unit->info->can_repeat && !unit->last->is_unrestored;
	size_t count = cf_unit_is_flaky(sched, unit) ? 1 : unit->count;
	struct cf_attempt attempts[CF_MAX_ATTEMPTS];

	for (size_t i = 0; i < count; i++)
		attempts[i] = unit->results[i]->attempt;
	struct cf_decision decision = cf_next(attempts, count, can_repeat);

	if (unit->count == 1 && unit->results[0]->wants_retry && can_repeat && !sched->is_stopped)
		decision.action = CF_REPEAT;
	if (unit->wrong_data)
		decision.action = CF_DONE;
	return decision;
}

/* An attempt ahead of its turn only writes the data that is to age, and a recheck is an ordinary client. */
static bool is_ordinary(const struct cf_unit *unit)
{
	return unit->role != CF_ROLE_CASE || (unit->info->ages && !unit->has_had_turn);
}

bool cf_units_fit(const struct cf_unit *a, const struct cf_unit *b)
{
	static const struct cf_case_info ordinary = {0};
	const struct cf_case_info *x = is_ordinary(a) ? &ordinary : a->info;
	const struct cf_case_info *y = is_ordinary(b) ? &ordinary : b->info;

	return !x->is_alone && !y->is_alone && x->is_staggered == y->is_staggered && x->bounce == y->bounce;
}
