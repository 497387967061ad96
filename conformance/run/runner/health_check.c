/* On a broker that hangs, every case times out, and none is to blame. So an unsuccessful unit stays unchecked until
 * the basic checks ("basics") have worked again. They run as rechecks, concurrently with the other cases: after every
 * few such units, at once if a request that has worked gets no response, and before and after each round of
 * confirmations.
 *
 * If a basic fails, the broker is unhealthy. The run lets all attempts end, and tries that basic again, with the
 * long timeout if this is the first hang. If it fails again, the unchecked attempts are discarded, and the broker is
 * restarted. The two likeliest of those cases then run alone, each followed by the basic. As with a crash
 * (crash_recovery.c), the hang counts as reproduced only by the first case after a restart. Otherwise it gets a row
 * of its own.
 *
 * A hang is lasting if the broker cannot be restarted, a restart does not end it, or hangs have spent their budget.
 * The basic then gets a fallback, or its request blocks the cases that need it. */
#include "conformance/run/runner/health_check.h"

#include <sys/param.h>

#include "conformance/run/runner/budget.h"
#include "conformance/run/runner/conclude.h"
#include "conformance/run/runner/fallback.h"
#include "conformance/run/runner/crash_recovery.h"
#include "conformance/run/runner/unit_state.h"

/* The basics run again after so many units were unsuccessful. Each false alarm doubles that. */
enum { UNITS_PER_CHECK = 8, MAX_DOUBLINGS = 8 };
enum { SUSPECTS_TRIED = 2 };
/* The mitigations of cf_note_unexplained(). Each is worth a restart, whatever hangs have cost. */
enum { MITIGATIONS = 2 };

/* ---- checks ---- */

/* Once a hang is suspected, a deletion would only wait in vain, or cause the next one. */
static void recheck(struct cf_scheduler *sched, size_t basic, bool is_patient)
{
	sched->health.recheck = cf_recheck_add(
		sched, basic,
		(struct cf_mode){.is_patient = is_patient, .keeps_topics = sched->health.phase != CF_CHECKING});
}

static void mark_checked(struct cf_scheduler *sched)
{
	struct cf_health *health = &sched->health;

	for (size_t i = 0; health->unchecked > 0 && i < sched->items; i++)
		sched->units[i].is_unchecked = false;
	health->phase = CF_HEALTHY;
	health->suspect = CF_NO_UNIT;
	health->unchecked = 0;
	health->suspicious = (struct cf_api_set){0};
	health->is_urgent = false;
}

/* The set-up of the run creates and deletes a topic, so that may have hung the broker before the first case. */
static bool has_hung_at_start(const struct cf_scheduler *sched)
{
	const struct cf_unit *opening = &sched->units[0];

	return opening->info->is_opening && opening->state == CF_UNIT_UNCONFIRMED && sched->config.can_restart &&
	       sched->health.hangs == 0 && opening->last->stuck.api == KW_API_CreateTopics &&
	       opening->last->stuck.outcome == CF_GOT_SILENCE && opening->last->was_version_served;
}

/* A basic is of interest if it is the first, or uses an API at which an unchecked unit has stopped. */
static bool is_of_interest(const struct cf_scheduler *sched, size_t basic)
{
	const struct cf_unit *unit = &sched->units[basic];

	for (int api = 0; unit->works && api < KC_API_KEYS; api++)
		if (basic == 0 || (unit->info->apis.has[api] && sched->health.suspicious.has[api]))
			return true;
	return false;
}

static void check_from(struct cf_scheduler *sched, size_t basic)
{
	for (; basic < sched->items && sched->units[basic].info->stage == CF_BASICS; basic++) {
		if (!is_of_interest(sched, basic))
			continue;
		sched->health.phase = CF_CHECKING;
		recheck(sched, basic, false);
		return;
	}
	mark_checked(sched);
}

static void report(struct cf_scheduler *sched, size_t recheck)
{
	size_t finding = cf_finding_add(sched, recheck, CF_ROLE_HANG);
	struct cf_unit *unit = &sched->units[finding];

	if (finding != recheck)
		return;
	unit->broken_api = cf_request_at_fault(unit->last).api;
	unit->state = CF_UNIT_ENDED;
	sched->has_failure = true;
}

/* Returns whether the recheck's basic is broken. Its wrong data counts, whatever a repeat shows. */
static bool take_recheck(struct cf_scheduler *sched)
{
	size_t recheck = sched->health.recheck;
	const struct cf_unit *unit = &sched->units[recheck];

	if (unit->wrong_data && !unit->blame && !sched->units[unit->item].wrong_data)
		report(sched, recheck);
	struct cf_conclusion conclusion = cf_conclude(sched, recheck);

	return cf_is_broken(&conclusion);
}

/* A crash is not a hang, and crash_recovery.c has reported it. */
static void judge_check(struct cf_scheduler *sched)
{
	struct cf_health *health = &sched->health;
	const struct cf_unit *unit = &sched->units[health->recheck];

	if (unit->blame || !take_recheck(sched)) {
		check_from(sched, unit->item + 1);
		return;
	}
	health->phase = CF_UNHEALTHY;
	health->began_at = unit->begun_at - unit->last->ms;
	if (health->hangs == 0)
		cf_action_enqueue(sched, (struct cf_sched_action){.command = CF_DO_ANNOUNCE, .unit = health->recheck});
}

void cf_health_watch(struct cf_scheduler *sched)
{
	struct cf_health *health = &sched->health;
	size_t threshold = (size_t)UNITS_PER_CHECK << MIN(health->false_alarms, MAX_DOUBLINGS);

	if (sched->is_stopped || sched->recovery.phase != CF_BROKER_UP || sched->fallback.phase != CF_NO_FALLBACK ||
	    sched->is_confirming)
		return;
	if (health->phase == CF_CHECKING && sched->units[health->recheck].state == CF_UNIT_ENDED)
		judge_check(sched);
	else if (health->phase == CF_HEALTHY && (health->is_urgent || health->unchecked >= threshold) &&
		 sched->units[0].state >= CF_UNIT_ENDED)
		check_from(sched, 0);
}

bool cf_health_check(struct cf_scheduler *sched)
{
	if (sched->health.unchecked == 0)
		return false;
	if (has_hung_at_start(sched)) {
		sched->health.phase = CF_RECHECKING;
		sched->health.began_at = sched->units[0].begun_at;
		recheck(sched, 0, true);
	} else {
		check_from(sched, 0);
	}
	return true;
}

/* ---- a hang ---- */

/* A result from the time of the hang is no evidence. Only one that is already reported stays. */
static void discard_unchecked(struct cf_scheduler *sched)
{
	for (size_t i = sched->first_open; i < sched->items; i++) {
		struct cf_unit *unit = &sched->units[i];

		if (!unit->is_unchecked || unit->state == CF_UNIT_REPORTED || unit->state == CF_UNIT_AGING ||
		    unit->wrong_data || unit->blame || unit->block_reason)
			continue;
		unit->count = 0;
		unit->confirms_symptom = unit->was_retried = false;
		unit->depends_on = CF_NO_UNIT;
		cf_unit_requeue(sched, i, CF_PURPOSE_RESULT);
		unit->is_untried = true;
	}
	for (int cause = 0; cause < CF_CAUSES; cause++)
		if (sched->budget.of[cause].confirmed_by == CF_NO_UNIT)
			sched->budget.of[cause] = (struct cf_cost){.confirmed_by = CF_NO_UNIT};
}

static int64_t elapsed_ms(const struct cf_scheduler *sched)
{
	return sched->now - sched->health.began_at;
}

static bool has_open_rules(const struct cf_scheduler *sched)
{
	for (const struct cf_unit *unit = sched->units; unit < sched->units + sched->items; unit++)
		if (unit->info->tests_rules && unit->info->can_run && unit->state < CF_UNIT_ENDED)
			return true;
	return false;
}

static bool is_within_budget(const struct cf_scheduler *sched, bool for_rules)
{
	return sched->budget.outages.ms + (double)elapsed_ms(sched) < cf_outage_budget_ms(sched, for_rules);
}

/* The cases on rules need only what the first basic does. */
static bool decide_on_restart(struct cf_scheduler *sched)
{
	if (!sched->config.can_restart || sched->health.survives_restart)
		return false;
	if (sched->mitigations < MITIGATIONS || (sched->budget.outages.is_known && sched->config.has_launcher) ||
	    is_within_budget(sched, false))
		return true;
	if (sched->units[sched->health.hang].item != 0 || !has_open_rules(sched) || !is_within_budget(sched, true))
		return false;
	sched->health.restarts_for_rules = true;
	return true;
}

static void restart(struct cf_scheduler *sched)
{
	sched->postpones_deletions |= sched->config.has_launcher;
	sched->health.phase = CF_RESTARTING;
	cf_action_enqueue(sched, (struct cf_sched_action){.command = CF_DO_RESTART});
}

/* A broker may need time to load its state, so it gets patience. */
void cf_health_note_restart(struct cf_scheduler *sched, bool is_back)
{
	cf_begin_broker_epoch(sched);
	sched->is_stopped |= !is_back;
	if (is_back)
		recheck(sched, sched->units[sched->health.hang].item, true);
}

static void accept_hang(struct cf_scheduler *sched)
{
	struct cf_health *health = &sched->health;
	size_t finding = cf_finding_add(sched, health->hang, CF_ROLE_HANG);

	if (sched->units[finding].last->stuck.outcome == CF_GOT_SILENCE && cf_is_in_set_up(sched->units[finding].last))
		health->lasting_hang = finding;
	mark_checked(sched);
	cf_fallback_begin(sched, finding);
}

static void handle_hang(struct cf_scheduler *sched)
{
	struct cf_health *health = &sched->health;

	health->hang = health->recheck;
	/* Each workflow's plainest case runs before a second culprit is sought. */
	health->suspects_left = health->hangs++ == 0 || sched->next_in_turn >= sched->items ||
						sched->units[sched->next_in_turn].info->stage == CF_OTHER_CASES
					? SUSPECTS_TRIED
					: 0;
	discard_unchecked(sched);
	if (decide_on_restart(sched))
		restart(sched);
	else
		accept_hang(sched);
}

static void leave_unexplained(struct cf_scheduler *sched)
{
	struct cf_health *health = &sched->health;

	report(sched, health->hang);
	cf_note_unexplained(sched, cf_finding_add(sched, health->hang, CF_ROLE_HANG), elapsed_ms(sched));
	sched->has_deleted_in_epoch = false;
	mark_checked(sched);
}

/* A case that hung in its set-up had not sent a request of its own. One that deletes topics does no more than every
 * clean-up. */
static size_t likeliest_untried(const struct cf_scheduler *sched)
{
	size_t best = CF_NO_UNIT;

	for (size_t i = sched->first_open; i < sched->items; i++) {
		const struct cf_unit *unit = &sched->units[i];

		if (unit->state == CF_UNIT_QUEUED && unit->is_untried && unit->info->can_repeat &&
		    !cf_is_in_set_up(unit->last) && !unit->info->apis.has[KW_API_DeleteTopics] &&
		    (best == CF_NO_UNIT || cf_is_likelier(unit->last, sched->units[best].last)))
			best = i;
	}
	return best;
}

static void try_next_suspect(struct cf_scheduler *sched)
{
	struct cf_health *health = &sched->health;

	if (health->suspect == CF_NO_UNIT && health->suspects_left-- > 0)
		health->suspect = likeliest_untried(sched);
	if (health->suspect == CF_NO_UNIT) {
		leave_unexplained(sched);
		return;
	}
	health->phase = CF_RUNNING_SUSPECT;
	cf_unit_queue(&sched->units[health->suspect], CF_PURPOSE_REPRODUCE);
}

static void judge_restart(struct cf_scheduler *sched)
{
	struct cf_health *health = &sched->health;

	health->survives_restart = take_recheck(sched);
	if (health->survives_restart)
		accept_hang(sched);
	else if (health->suspect != CF_NO_UNIT && sched->units[health->suspect].blame)
		mark_checked(sched);
	else
		try_next_suspect(sched);
}

/* Only a broker that the run has started is hung once more, so that a later suspect can be the first. */
static bool can_reproduce(const struct cf_scheduler *sched)
{
	return sched->attempts_in_epoch == 1 || !sched->config.has_launcher;
}

static void judge_suspect(struct cf_scheduler *sched)
{
	struct cf_health *health = &sched->health;
	struct cf_unit *unit = &sched->units[health->suspect];

	if (!take_recheck(sched)) {
		if (unit->state == CF_UNIT_AWAITING_HEALTH)
			cf_unit_release(sched, health->suspect);
		health->suspect = CF_NO_UNIT;
		try_next_suspect(sched);
		return;
	}
	if (unit->state == CF_UNIT_AWAITING_HEALTH && can_reproduce(sched)) {
		cf_blame_outage(sched, health->suspect, sched->attempts_in_epoch == 1 ? CF_REPRODUCED : CF_ONLY_SUSPECT,
				elapsed_ms(sched));
	} else if (unit->state == CF_UNIT_AWAITING_HEALTH) {
		unit->count = 0;
		cf_unit_requeue(sched, health->suspect, CF_PURPOSE_RESULT);
	}
	if (!unit->blame && unit->state != CF_UNIT_QUEUED)
		health->suspect = CF_NO_UNIT;
	restart(sched);
}

/* A hang that has the symptom of an earlier one needs no confirmation. */
static bool is_known_hang(const struct cf_scheduler *sched)
{
	const struct cf_health *health = &sched->health;
	struct cf_failed_request now = sched->units[health->recheck].last->stuck;

	return health->hangs > 0 && now.outcome == CF_GOT_SILENCE && sched->config.can_restart &&
	       sched->units[health->hang].last->stuck.api == now.api &&
	       sched->units[health->hang].last->stuck.outcome == now.outcome;
}

static void check_again(struct cf_scheduler *sched)
{
	struct cf_health *health = &sched->health;

	if (is_known_hang(sched)) {
		handle_hang(sched);
		return;
	}
	health->phase = CF_RECHECKING;
	recheck(sched, sched->units[health->recheck].item, health->hangs == 0);
}

static void judge_recheck(struct cf_scheduler *sched)
{
	struct cf_health *health = &sched->health;
	const struct cf_unit *unit = &sched->units[health->recheck];

	if (unit->blame || !take_recheck(sched)) {
		health->false_alarms++;
		check_from(sched, unit->item + 1);
		return;
	}
	/* The budget does not count a confirmation. */
	if (unit->mode.is_patient)
		health->began_at += sched->now - unit->begun_at;
	handle_hang(sched);
}

static void abandon(struct cf_scheduler *sched)
{
	struct cf_health *health = &sched->health;
	bool is_confirmed = health->phase == CF_RESTARTING || health->phase == CF_RUNNING_SUSPECT ||
			    health->phase == CF_CHECKING_SUSPECT;

	if (is_confirmed && (health->suspect == CF_NO_UNIT || !sched->units[health->suspect].blame))
		report(sched, health->hang);
	mark_checked(sched);
}

bool cf_health_step(struct cf_scheduler *sched)
{
	struct cf_health *health = &sched->health;

	if (health->phase == CF_HEALTHY)
		return false;
	if (sched->is_stopped) {
		abandon(sched);
	} else if (health->phase == CF_CHECKING) {
		judge_check(sched);
	} else if (health->phase == CF_UNHEALTHY) {
		check_again(sched);
	} else if (health->phase == CF_RECHECKING) {
		judge_recheck(sched);
	} else if (health->phase == CF_RESTARTING) {
		judge_restart(sched);
	} else if (health->phase == CF_CHECKING_SUSPECT) {
		judge_suspect(sched);
	} else if (sched->units[health->suspect].blame) {
		mark_checked(sched); /* it has crashed the broker instead */
	} else {
		health->phase = CF_CHECKING_SUSPECT;
		recheck(sched, sched->units[health->hang].item, can_reproduce(sched));
	}
	return true;
}
