/* On a broker that hangs, every case times out, and none is to blame. So a task that has gone wrong stays unchecked
 * until the basics have worked again. They run as probes beside the other cases: after every few such tasks, at once if
 * a request that has worked falls silent, and before and after each round of confirmations.
 *
 * A basic that fails makes the broker ailing. The run lets all attempts end, and tries that basic again, with a
 * client's patience if this is the first hang. If it fails again, the unchecked attempts are void, and the broker is
 * restarted. The two likeliest of those cases then run alone, each followed by the basic. As with a crash (loss.c), one
 * is convicted only if it was the first after a restart. Otherwise the hang gets a row of its own.
 *
 * A hang lasts if the broker cannot be restarted, a restart does not cure it, or hangs have spent their budget. The
 * basic then gets a detour, or its request blocks the cases that need it. */
#include "conformance/run/runner/health.h"

#include <sys/param.h>

#include "conformance/run/runner/budget.h"
#include "conformance/run/runner/conclude.h"
#include "conformance/run/runner/detour.h"
#include "conformance/run/runner/loss.h"
#include "conformance/run/runner/sequel.h"

/* The basics run again after so many tasks have gone wrong. Each false alarm doubles that. */
enum { TASKS_PER_CHECK = 8, MAX_DOUBLINGS = 8 };
enum { SUSPECTS_TRIED = 2 };
/* The remedies of cf_note_unexplained(). Each is worth a restart, whatever hangs have cost. */
enum { REMEDIES = 2 };

/* ---- checks ---- */

/* Once a hang is suspected, a deletion would only wait in vain, or cause the next one. */
static void probe(struct cf_facts *facts, size_t basic, bool is_patient)
{
	facts->health.probe = cf_probe_add(
		facts, basic,
		(struct cf_mode){.is_patient = is_patient, .keeps_topics = facts->health.phase != CF_CHECKING});
}

static void mark_checked(struct cf_facts *facts)
{
	struct cf_health *health = &facts->health;

	for (size_t i = 0; health->unchecked > 0 && i < facts->items; i++)
		facts->tasks[i].is_unchecked = false;
	health->phase = CF_HEALTHY;
	health->on_trial = CF_NO_TASK;
	health->unchecked = 0;
	health->suspicious = (struct cf_api_set){0};
	health->is_urgent = false;
}

/* The set-up of the run creates and deletes a topic, so that may have hung the broker before the first case. */
static bool has_hung_at_start(const struct cf_facts *facts)
{
	const struct cf_task *opening = &facts->tasks[0];

	return opening->nature->is_opening && opening->state == CF_IS_UNCONFIRMED && facts->terms.can_restart &&
	       facts->health.hangs == 0 && opening->last->stuck.api == KW_API_CreateTopics &&
	       opening->last->stuck.outcome == CF_GOT_SILENCE && opening->last->was_version_served;
}

/* A basic is of interest if it is the first, or uses an API at which an unchecked task has stopped. */
static bool is_of_interest(const struct cf_facts *facts, size_t basic)
{
	const struct cf_task *task = &facts->tasks[basic];

	for (int api = 0; task->is_sound && api < KC_API_KEYS; api++)
		if (basic == 0 || (task->nature->apis.has[api] && facts->health.suspicious.has[api]))
			return true;
	return false;
}

static void check_from(struct cf_facts *facts, size_t basic)
{
	for (; basic < facts->items && facts->tasks[basic].nature->stage == CF_BASICS; basic++) {
		if (!is_of_interest(facts, basic))
			continue;
		facts->health.phase = CF_CHECKING;
		probe(facts, basic, false);
		return;
	}
	mark_checked(facts);
}

static void report(struct cf_facts *facts, size_t probe)
{
	size_t finding = cf_finding_add(facts, probe, CF_ROLE_HANG);
	struct cf_task *task = &facts->tasks[finding];

	if (finding != probe)
		return;
	task->broken_api = cf_culprit(task->last).api;
	task->state = CF_IS_ENDED;
	facts->has_failure = true;
}

/* Returns whether the probe's basic is broken. Its wrong data counts, whatever a repeat shows. */
static bool take_probe(struct cf_facts *facts)
{
	size_t probe = facts->health.probe;
	const struct cf_task *task = &facts->tasks[probe];

	if (task->wrong_data && !task->blame && !facts->tasks[task->item].wrong_data)
		report(facts, probe);
	struct cf_conclusion conclusion = cf_conclude(facts, probe);

	return cf_is_broken(&conclusion);
}

/* A crash is not a hang, and loss.c has reported it. */
static void judge_check(struct cf_facts *facts)
{
	struct cf_health *health = &facts->health;
	const struct cf_task *task = &facts->tasks[health->probe];

	if (task->blame || !take_probe(facts)) {
		check_from(facts, task->item + 1);
		return;
	}
	health->phase = CF_AILING;
	health->began_at = task->begun_at - task->last->ms;
	if (health->hangs == 0)
		cf_errand_add(facts, (struct cf_order){.command = CF_DO_ANNOUNCE, .task = health->probe});
}

void cf_health_watch(struct cf_facts *facts)
{
	struct cf_health *health = &facts->health;
	size_t threshold = (size_t)TASKS_PER_CHECK << MIN(health->false_alarms, MAX_DOUBLINGS);

	if (facts->is_stopped || facts->loss.phase != CF_BROKER_UP || facts->detour.phase != CF_NO_DETOUR ||
	    facts->is_confirming)
		return;
	if (health->phase == CF_CHECKING && facts->tasks[health->probe].state == CF_IS_ENDED)
		judge_check(facts);
	else if (health->phase == CF_HEALTHY && (health->is_urgent || health->unchecked >= threshold) &&
		 facts->tasks[0].state >= CF_IS_ENDED)
		check_from(facts, 0);
}

bool cf_health_check(struct cf_facts *facts)
{
	if (facts->health.unchecked == 0)
		return false;
	if (has_hung_at_start(facts)) {
		facts->health.phase = CF_RECHECKING;
		facts->health.began_at = facts->tasks[0].begun_at;
		probe(facts, 0, true);
	} else {
		check_from(facts, 0);
	}
	return true;
}

/* ---- a hang ---- */

/* What the hang has made of a case is no evidence, unless its row is out already. */
static void void_unchecked(struct cf_facts *facts)
{
	for (size_t i = facts->first_open; i < facts->items; i++) {
		struct cf_task *task = &facts->tasks[i];

		if (!task->is_unchecked || task->state == CF_IS_REPORTED || task->state == CF_IS_AGING ||
		    task->wrong_data || task->blame || task->hindrance)
			continue;
		task->count = 0;
		task->is_example = task->was_retried = false;
		task->rests_on = CF_NO_TASK;
		cf_task_requeue(facts, i, CF_AIM_RESULT);
		task->is_untried = true;
	}
	for (int cause = 0; cause < CF_CAUSES; cause++)
		if (facts->budget.of[cause].example == CF_NO_TASK)
			facts->budget.of[cause] = (struct cf_cost){.example = CF_NO_TASK};
}

static int64_t elapsed_ms(const struct cf_facts *facts)
{
	return facts->now - facts->health.began_at;
}

static bool has_open_rules(const struct cf_facts *facts)
{
	for (const struct cf_task *task = facts->tasks; task < facts->tasks + facts->items; task++)
		if (task->nature->tests_rules && task->nature->can_run && task->state < CF_IS_ENDED)
			return true;
	return false;
}

static bool is_within_budget(const struct cf_facts *facts, bool for_rules)
{
	return facts->budget.outages.ms + (double)elapsed_ms(facts) < cf_outage_budget_ms(facts, for_rules);
}

/* The cases on rules need only what the first basic does. */
static bool decide_on_restart(struct cf_facts *facts)
{
	if (!facts->terms.can_restart || facts->health.is_incurable)
		return false;
	if (facts->remedies < REMEDIES || (facts->budget.outages.is_known && facts->terms.has_launcher) ||
	    is_within_budget(facts, false))
		return true;
	if (facts->tasks[facts->health.hang].item != 0 || !has_open_rules(facts) || !is_within_budget(facts, true))
		return false;
	facts->health.restarts_for_rules = true;
	return true;
}

static void restart(struct cf_facts *facts)
{
	facts->postpones_deletions |= facts->terms.has_launcher;
	facts->health.phase = CF_CURING;
	cf_errand_add(facts, (struct cf_order){.command = CF_DO_RESTART});
}

/* A broker may need time to load its state, so it gets patience. */
void cf_health_note_restart(struct cf_facts *facts, bool is_back)
{
	cf_begin_life(facts);
	facts->is_stopped |= !is_back;
	if (is_back)
		probe(facts, facts->tasks[facts->health.hang].item, true);
}

static void endure(struct cf_facts *facts)
{
	struct cf_health *health = &facts->health;
	size_t finding = cf_finding_add(facts, health->hang, CF_ROLE_HANG);

	if (facts->tasks[finding].last->stuck.outcome == CF_GOT_SILENCE && cf_is_in_set_up(facts->tasks[finding].last))
		health->lasting_hang = finding;
	mark_checked(facts);
	cf_detour_begin(facts, finding);
}

static void handle_hang(struct cf_facts *facts)
{
	struct cf_health *health = &facts->health;

	health->hang = health->probe;
	/* Each workflow's plainest case runs before a second culprit is sought. */
	health->trials = health->hangs++ == 0 || facts->first_uncalled >= facts->items ||
					 facts->tasks[facts->first_uncalled].nature->stage == CF_DEPTH
				 ? SUSPECTS_TRIED
				 : 0;
	void_unchecked(facts);
	if (decide_on_restart(facts))
		restart(facts);
	else
		endure(facts);
}

static void leave_unexplained(struct cf_facts *facts)
{
	struct cf_health *health = &facts->health;

	report(facts, health->hang);
	cf_note_unexplained(facts, cf_finding_add(facts, health->hang, CF_ROLE_HANG), elapsed_ms(facts));
	facts->has_deleted_in_life = false;
	mark_checked(facts);
}

/* A case that hung in its set-up had not sent a request of its own. One that deletes topics does no more than every
 * clean-up. */
static size_t likeliest_untried(const struct cf_facts *facts)
{
	size_t best = CF_NO_TASK;

	for (size_t i = facts->first_open; i < facts->items; i++) {
		const struct cf_task *task = &facts->tasks[i];

		if (task->state == CF_IS_DUE && task->is_untried && task->nature->can_repeat &&
		    !cf_is_in_set_up(task->last) && !task->nature->apis.has[KW_API_DeleteTopics] &&
		    (best == CF_NO_TASK || cf_is_likelier(task->last, facts->tasks[best].last)))
			best = i;
	}
	return best;
}

static void try_next_suspect(struct cf_facts *facts)
{
	struct cf_health *health = &facts->health;

	if (health->on_trial == CF_NO_TASK && health->trials-- > 0)
		health->on_trial = likeliest_untried(facts);
	if (health->on_trial == CF_NO_TASK) {
		leave_unexplained(facts);
		return;
	}
	health->phase = CF_TRYING;
	cf_task_queue(&facts->tasks[health->on_trial], CF_AIM_BLAME);
}

static void judge_cure(struct cf_facts *facts)
{
	struct cf_health *health = &facts->health;

	health->is_incurable = take_probe(facts);
	if (health->is_incurable)
		endure(facts);
	else if (health->on_trial != CF_NO_TASK && facts->tasks[health->on_trial].blame)
		mark_checked(facts);
	else
		try_next_suspect(facts);
}

/* Only a broker that the run has started is hung once more, so that a later suspect can be the first. */
static bool can_convict(const struct cf_facts *facts)
{
	return facts->attempts_in_life == 1 || !facts->terms.has_launcher;
}

static void judge_trial(struct cf_facts *facts)
{
	struct cf_health *health = &facts->health;
	struct cf_task *task = &facts->tasks[health->on_trial];

	if (!take_probe(facts)) {
		if (task->state == CF_IS_HELD)
			cf_task_release(facts, health->on_trial);
		health->on_trial = CF_NO_TASK;
		try_next_suspect(facts);
		return;
	}
	if (task->state == CF_IS_HELD && can_convict(facts)) {
		cf_blame_outage(facts, health->on_trial, facts->attempts_in_life == 1 ? CF_CONVICTED : CF_ONLY_SUSPECT,
				elapsed_ms(facts));
	} else if (task->state == CF_IS_HELD) {
		task->count = 0;
		cf_task_requeue(facts, health->on_trial, CF_AIM_RESULT);
	}
	if (!task->blame && task->state != CF_IS_DUE)
		health->on_trial = CF_NO_TASK;
	restart(facts);
}

/* A hang that has the symptom of an earlier one needs no confirmation. */
static bool is_known_hang(const struct cf_facts *facts)
{
	const struct cf_health *health = &facts->health;
	struct cf_failed_request now = facts->tasks[health->probe].last->stuck;

	return health->hangs > 0 && now.outcome == CF_GOT_SILENCE && facts->terms.can_restart &&
	       facts->tasks[health->hang].last->stuck.api == now.api &&
	       facts->tasks[health->hang].last->stuck.outcome == now.outcome;
}

static void recheck(struct cf_facts *facts)
{
	struct cf_health *health = &facts->health;

	if (is_known_hang(facts)) {
		handle_hang(facts);
		return;
	}
	health->phase = CF_RECHECKING;
	probe(facts, facts->tasks[health->probe].item, health->hangs == 0);
}

static void judge_recheck(struct cf_facts *facts)
{
	struct cf_health *health = &facts->health;
	const struct cf_task *task = &facts->tasks[health->probe];

	if (task->blame || !take_probe(facts)) {
		health->false_alarms++;
		check_from(facts, task->item + 1);
		return;
	}
	/* The budget does not count a confirmation. */
	if (task->mode.is_patient)
		health->began_at += facts->now - task->begun_at;
	handle_hang(facts);
}

static void abandon(struct cf_facts *facts)
{
	struct cf_health *health = &facts->health;
	bool is_confirmed = health->phase == CF_CURING || health->phase == CF_TRYING || health->phase == CF_JUDGING;

	if (is_confirmed && (health->on_trial == CF_NO_TASK || !facts->tasks[health->on_trial].blame))
		report(facts, health->hang);
	mark_checked(facts);
}

bool cf_health_step(struct cf_facts *facts)
{
	struct cf_health *health = &facts->health;

	if (health->phase == CF_HEALTHY)
		return false;
	if (facts->is_stopped) {
		abandon(facts);
	} else if (health->phase == CF_CHECKING) {
		judge_check(facts);
	} else if (health->phase == CF_AILING) {
		recheck(facts);
	} else if (health->phase == CF_RECHECKING) {
		judge_recheck(facts);
	} else if (health->phase == CF_CURING) {
		judge_cure(facts);
	} else if (health->phase == CF_JUDGING) {
		judge_trial(facts);
	} else if (facts->tasks[health->on_trial].blame) {
		mark_checked(facts); /* it has crashed the broker instead */
	} else {
		health->phase = CF_JUDGING;
		probe(facts, facts->tasks[health->hang].item, can_convict(facts));
	}
	return true;
}
