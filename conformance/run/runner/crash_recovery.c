/* When the broker is lost, every attempt that notices it is discarded, and its unit is a suspect. Once all have
 * ended, the broker is revived, and the suspects run again, the likeliest first. Each begins when the one before has
 * ended or had a head start, so a slow one delays no other. They keep their topics, so that no clean-up is mistaken
 * for a case.
 *
 * A crash counts as reproduced only if a case causes it again as the first attempt after a revival, with no other
 * running. So no case is blamed for a broker that crashes after so many requests, or some time after a deletion. Any
 * other crash during the search begins a new round, with longer head starts. If the broker survives all suspects,
 * the crash gets a row of its own, and the run becomes more careful: first it postpones deletions, then it lowers
 * its jobs.
 *
 * A case that ran alone fails without a second try if the broker stays down, if the case cannot be repeated, or if
 * the run has not started the broker, which may have other users. */
#include "conformance/run/runner/crash_recovery.h"

#include <sys/param.h>

#include "conformance/run/runner/budget.h"
#include "conformance/run/runner/unit_state.h"

enum { FIRST_GAP_MS = 500, GAP_FACTOR = 8, MAX_ROUNDS = 4, JOBS_DIVISOR = 4 };

void cf_recovery_note_suspect(struct cf_scheduler *sched, size_t unit)
{
	const struct cf_attempt_result *result = sched->units[unit].last;
	struct cf_crash_recovery *recovery = &sched->recovery;

	if (recovery->phase == CF_BROKER_UP)
		*recovery = (struct cf_crash_recovery){.began_at = MAX(sched->units[unit].begun_at, result->sent_at)};
	recovery->phase = result->is_down || recovery->phase == CF_BROKER_LOST ? CF_BROKER_LOST : CF_BROKER_SILENT;
	recovery->is_failure |= result->is_lost || result->is_refused;
	sched->units[unit].state = CF_UNIT_SUSPECT;
}

/* With the cases' connections closed, a broker that was only at its connection limit responds again. */
void cf_recovery_note_ping(struct cf_scheduler *sched, bool is_alive)
{
	if (!is_alive) {
		sched->recovery.phase = CF_BROKER_LOST;
		return;
	}
	sched->recovery.phase = sched->recovery.guess ? CF_SEEKING_CULPRIT : CF_BROKER_UP;
	for (size_t i = sched->first_open; i < sched->count; i++)
		if (sched->units[i].state == CF_UNIT_SUSPECT)
			cf_unit_count_attempt(sched, i);
}

int64_t cf_recovery_gap_ms(const struct cf_scheduler *sched)
{
	int64_t gap_ms = FIRST_GAP_MS;

	for (int i = 1; i < sched->recovery.rounds + (sched->attempts_in_epoch == 1); i++)
		gap_ms *= GAP_FACTOR;
	return gap_ms;
}

/* ---- suspects ---- */

bool cf_is_likelier(const struct cf_attempt_result *a, const struct cf_attempt_result *b)
{
	if (a->has_request != b->has_request)
		return a->has_request;
	return a->unlikelihood != b->unlikelihood ? a->unlikelihood < b->unlikelihood : a->sent_at < b->sent_at;
}

static bool has_crashed_before(const struct cf_scheduler *sched, const struct cf_attempt_result *result)
{
	int api = result->stuck.api;
	size_t confirmed_by =
		result->stuck.outcome && api < KC_API_KEYS ? sched->budget.of[api].confirmed_by : CF_NO_UNIT;

	return confirmed_by != CF_NO_UNIT && sched->units[confirmed_by].blame == CF_REPRODUCED;
}

/* Of units that began one after the other, the broker had survived the earlier ones when the last began. */
static bool is_likelier_suspect(const struct cf_scheduler *sched, const struct cf_unit *a, const struct cf_unit *b)
{
	if (a->last->restart_fault != b->last->restart_fault)
		return a->last->restart_fault != CF_RESTART_WORKED;
	if (a->info->is_staggered && a->last->has_lost_connection != b->last->has_lost_connection)
		return a->last->has_lost_connection;
	if (!a->info->is_staggered && has_crashed_before(sched, a->last) != has_crashed_before(sched, b->last))
		return has_crashed_before(sched, a->last);
	if (a->info->is_staggered || (a->mode.purpose == CF_PURPOSE_REPRODUCE && a->last->has_request &&
				      b->last->has_request && a->last->unlikelihood == b->last->unlikelihood))
		return a->begun_at > b->begun_at;
	return cf_is_likelier(a->last, b->last);
}

static size_t likeliest_suspect(const struct cf_scheduler *sched)
{
	size_t best = CF_NO_UNIT;

	for (size_t i = sched->first_open; i < sched->items; i++)
		if (sched->units[i].state == CF_UNIT_SUSPECT &&
		    (best == CF_NO_UNIT || is_likelier_suspect(sched, &sched->units[i], &sched->units[best])))
			best = i;
	return best;
}

/* Other cases may not have noticed a broker that came back at once. Staggered ones have ended their requests. */
static bool is_only_suspect(const struct cf_unit *unit)
{
	if (unit->last->follows_failed_deletion)
		return false;
	return !unit->ran_concurrently || (unit->info->is_staggered && unit->last->has_lost_connection);
}

static void queue_suspects(struct cf_scheduler *sched, enum cf_purpose purpose)
{
	int rank = -(int)sched->items * sched->recovery.rounds;

	for (size_t i; (i = likeliest_suspect(sched)) != CF_NO_UNIT; rank++) {
		cf_unit_requeue(sched, i, purpose);
		sched->units[i].rank = rank;
	}
	for (size_t i = sched->first_open; purpose != CF_PURPOSE_REPRODUCE && i < sched->items; i++)
		if (sched->units[i].state == CF_UNIT_QUEUED && sched->units[i].mode.purpose == CF_PURPOSE_REPRODUCE)
			cf_unit_queue(&sched->units[i], purpose);
}

/* Whoever has asked for a recheck decides what its crash means. Returns the result of one that was lost, or NULL. */
static const struct cf_attempt_result *end_lost_rechecks(struct cf_scheduler *sched)
{
	const struct cf_attempt_result *result = NULL;

	for (size_t i = sched->items; i < sched->count; i++) {
		struct cf_unit *recheck = &sched->units[i];

		if (recheck->state != CF_UNIT_SUSPECT)
			continue;
		result = recheck->crash = recheck->last;
		recheck->blame = CF_ONLY_SUSPECT;
		cf_unit_end(sched, i);
	}
	return result;
}

/* ---- outcomes ---- */

void cf_begin_broker_epoch(struct cf_scheduler *sched)
{
	sched->broker_epoch++;
	sched->attempts_in_epoch = 0;
	if (!sched->health.survives_restart)
		sched->health.lasting_hang = CF_NO_UNIT;
}

void cf_blame_outage(struct cf_scheduler *sched, size_t unit, enum cf_blame blame, int64_t ms)
{
	struct cf_unit *own = &sched->units[unit];
	struct cf_cost *cause =
		own->info->is_staggered ? &sched->budget.of[CF_UNKNOWN_API] : cf_cause_of(sched, own->last);

	own->blame = blame;
	own->crash = own->last;
	own->is_unchecked = false;
	cf_unit_end(sched, unit);
	/* Each culprit ends, so the run does too, however many attempts they cost the other cases. */
	for (size_t i = sched->first_open; i < sched->items; i++)
		sched->units[i].discarded = MIN(sched->units[i].discarded, 1);
	/* A case on rules hides well among its like, so it has probably caused the unexplained outages too. */
	if (own->info->tests_rules)
		sched->budget.outages.ms = sched->budget.of[KW_API_DeleteTopics].ms = 0;
	cf_cause_charge(sched, cause, own, (double)ms);
	cf_cause_confirm(sched, cause, unit);
	if (!sched->is_stopped)
		cf_withhold_request(sched, unit, own->crash);
}

/* Brokers have hung or crashed some time after a deletion, and under parallel load. Only one that the run has started
 * may be left with its topics. */
void cf_note_unexplained(struct cf_scheduler *sched, size_t finding, int64_t ms)
{
	struct cf_cost *deletions = &sched->budget.of[KW_API_DeleteTopics];

	sched->budget.outages.ms += (double)ms;
	sched->budget.outages.times++;
	cf_cause_confirm(sched, &sched->budget.outages, finding);
	if (sched->config.has_launcher) {
		sched->postpones_deletions = true;
		cf_cause_confirm(sched, deletions, finding);
		deletions->times++;
		deletions->is_general = true;
	}
	if (sched->mitigations++ == 0)
		return;
	bool may_be_deletion =
		sched->config.has_launcher && sched->has_deleted_in_epoch && deletions->ms < CF_BUDGET_MS;

	sched->jobs = MAX(sched->jobs / (may_be_deletion ? 2 : JOBS_DIVISOR), 1);
	if (may_be_deletion)
		deletions->ms = CF_BUDGET_MS;
}

/* Another broker may have been restarted on purpose, so its loss is no failure if it comes back. */
static size_t report_crash(struct cf_scheduler *sched, const struct cf_attempt_result *result)
{
	enum cf_unit_role role = sched->recovery.is_failure ? CF_ROLE_CRASH : CF_ROLE_PEER_CRASH;

	for (size_t i = sched->items; i < sched->count; i++)
		if (sched->units[i].role == role)
			return i;
	size_t finding = cf_unit_add(sched, 0, role);

	if (finding == CF_NO_UNIT)
		return finding;
	sched->units[finding].last = sched->units[finding].crash = result;
	sched->units[finding].blame = role == CF_ROLE_CRASH ? CF_GUESSED : CF_UNBLAMED;
	cf_unit_end(sched, finding);
	return finding;
}

static void close_search(struct cf_scheduler *sched)
{
	queue_suspects(sched, CF_PURPOSE_RESULT);
	sched->recovery = (struct cf_crash_recovery){0};
	sched->has_deleted_in_epoch = false;
}

static void give_up_search(struct cf_scheduler *sched)
{
	size_t finding = report_crash(sched, sched->recovery.guess);

	if (finding != CF_NO_UNIT && sched->recovery.is_failure && !sched->is_stopped)
		cf_note_unexplained(sched, finding, sched->now - sched->recovery.began_at);
	close_search(sched);
}

/* The case has not got as far as its own requests. */
static void blame_set_up(struct cf_scheduler *sched, size_t unit)
{
	const struct cf_attempt_result *result = sched->units[unit].last;
	struct cf_cost *cause = cf_cause_of(sched, result);
	size_t finding = report_crash(sched, result);

	if (finding == CF_NO_UNIT)
		return;
	cf_unit_block(sched, unit, (struct cf_block){CF_SET_UP_CRASHES, finding});
	cf_cause_charge(sched, cause, &sched->units[unit], (double)(sched->now - sched->recovery.began_at));
	cf_cause_confirm(sched, cause, finding);
	cf_withhold_request(sched, finding, result);
}

/* Ends the likeliest suspect if no further try is needed, or possible. Returns whether it has. */
static bool settle_on(struct cf_scheduler *sched, size_t unit, bool is_back, bool was_first)
{
	const struct cf_unit *own = &sched->units[unit];
	const struct cf_crash_recovery *recovery = &sched->recovery;
	bool may_repeat = own->info->can_repeat && !own->last->is_unrestored &&
			  (sched->config.has_launcher || !recovery->is_failure);
	/* The first crash of a cause is its confirmation, which the budget does not count. */
	int64_t ms = cf_cause_of(sched, own->last)->times > 0 || own->info->is_staggered
			     ? sched->now - recovery->began_at
			     : 0;
	bool is_reproduced = was_first && own->mode.purpose == CF_PURPOSE_REPRODUCE && !own->last->restart_fault;

	if (own->last->restart_fault == CF_RESTART_COMMAND_FAILED)
		cf_unit_count_attempt(sched, unit);
	else if (is_reproduced && cf_is_in_set_up(own->last) && own->info->stage != CF_BASICS)
		blame_set_up(sched, unit);
	else if (is_reproduced)
		cf_blame_outage(sched, unit, CF_REPRODUCED, ms);
	else if (own->last->restart_fault || (is_only_suspect(own) && (!is_back || !may_repeat)))
		cf_blame_outage(sched, unit, CF_ONLY_SUSPECT, ms);
	else
		return false;
	return true;
}

void cf_recovery_note_revival(struct cf_scheduler *sched, bool is_back)
{
	struct cf_crash_recovery *recovery = &sched->recovery;
	const struct cf_attempt_result *of_recheck = end_lost_rechecks(sched);
	size_t unit = likeliest_suspect(sched);
	bool was_first = sched->attempts_in_epoch == 1;
	bool is_rechecks_crash = sched->fallback.phase != CF_NO_FALLBACK || sched->health.phase == CF_CHECKING_SUSPECT;
	/* A run that is interrupted does not wait for another broker, so it cannot know that this one stays down. */
	bool is_undecided = !is_back && sched->is_stopped && !recovery->is_failure;
	bool stays_down = !is_back && !is_undecided;

	cf_begin_broker_epoch(sched);
	sched->is_stopped |= !is_back;
	recovery->is_failure |= stays_down;
	bool is_settled = unit == CF_NO_UNIT ? is_rechecks_crash : settle_on(sched, unit, !stays_down, was_first);

	if (is_settled || is_undecided) {
		close_search(sched);
		return;
	}
	if (!recovery->guess)
		recovery->guess = unit == CF_NO_UNIT ? of_recheck : sched->units[unit].last;
	if (++recovery->rounds > MAX_ROUNDS ||
	    (recovery->rounds > 2 && sched->now - recovery->began_at >= CF_BUDGET_MS)) {
		give_up_search(sched);
		return;
	}
	recovery->phase = CF_SEEKING_CULPRIT;
	queue_suspects(sched, CF_PURPOSE_REPRODUCE);
}

bool cf_recovery_step(struct cf_scheduler *sched)
{
	if (sched->recovery.phase == CF_BROKER_SILENT)
		cf_action_enqueue(sched, (struct cf_sched_action){.command = CF_DO_PING});
	else if (sched->recovery.phase == CF_BROKER_LOST)
		cf_action_enqueue(sched, (struct cf_sched_action){.command = CF_DO_REVIVE,
								  .is_for_peer = !sched->recovery.is_failure});
	else if (sched->recovery.phase == CF_SEEKING_CULPRIT)
		give_up_search(sched);
	else
		return false;
	return true;
}
