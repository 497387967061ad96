/* When the broker is lost, every attempt that notices it is void, and its task is a suspect. Once all have ended, the
 * broker is revived, and the suspects run again, the likeliest first. Each begins when the one before has ended or had
 * its head start, so a slow one holds up no other. They keep their topics, so that no clean-up is taken for a case.
 *
 * A case is convicted only if it crashes the broker again as the first attempt after a revival, with no other beside
 * it. A broker that crashes after so many requests, or some time after a deletion, thus convicts nobody. Any other
 * crash during the search begins a new round, with longer head starts. If the broker survives all suspects, the crash
 * gets a row of its own, and the run becomes more careful: first it postpones deletions, then it lowers its jobs.
 *
 * A case that ran alone fails without a second try if the broker stays down, if the case cannot be repeated, or if the
 * run has not started the broker, which may have other users. */
#include "conformance/run/runner/loss.h"

#include <sys/param.h>

#include "conformance/run/runner/budget.h"
#include "conformance/run/runner/sequel.h"

enum { FIRST_GAP_MS = 500, GAP_FACTOR = 8, MAX_ROUNDS = 4, JOBS_DIVISOR = 4 };

void cf_loss_note_suspect(struct cf_facts *facts, size_t task)
{
	const struct cf_ending *ending = facts->tasks[task].last;
	struct cf_loss *loss = &facts->loss;

	if (loss->phase == CF_BROKER_UP)
		*loss = (struct cf_loss){.began_at = MAX(facts->tasks[task].begun_at, ending->sent_at)};
	loss->phase = ending->is_down || loss->phase == CF_BROKER_LOST ? CF_BROKER_LOST : CF_BROKER_SILENT;
	loss->is_failure |= ending->is_lost || ending->is_refused;
	facts->tasks[task].state = CF_IS_SUSPECT;
}

/* With the cases' connections closed, a broker that was only at its connection limit responds again. */
void cf_loss_note_ping(struct cf_facts *facts, bool is_alive)
{
	if (!is_alive) {
		facts->loss.phase = CF_BROKER_LOST;
		return;
	}
	facts->loss.phase = facts->loss.guess ? CF_SEEKING_CULPRIT : CF_BROKER_UP;
	for (size_t i = facts->first_open; i < facts->count; i++)
		if (facts->tasks[i].state == CF_IS_SUSPECT)
			cf_task_count_attempt(facts, i);
}

int64_t cf_loss_gap_ms(const struct cf_facts *facts)
{
	int64_t gap_ms = FIRST_GAP_MS;

	for (int i = 1; i < facts->loss.rounds + (facts->attempts_in_life == 1); i++)
		gap_ms *= GAP_FACTOR;
	return gap_ms;
}

/* ---- suspects ---- */

bool cf_is_likelier(const struct cf_ending *a, const struct cf_ending *b)
{
	if (a->has_request != b->has_request)
		return a->has_request;
	return a->excuses != b->excuses ? a->excuses < b->excuses : a->sent_at < b->sent_at;
}

static bool has_crashed_before(const struct cf_facts *facts, const struct cf_ending *ending)
{
	int api = ending->stuck.api;
	size_t example = ending->stuck.outcome && api < KC_API_KEYS ? facts->budget.of[api].example : CF_NO_TASK;

	return example != CF_NO_TASK && facts->tasks[example].blame == CF_CONVICTED;
}

/* Of tasks that began one after the other, the broker had survived the earlier ones when the last began. */
static bool is_likelier_suspect(const struct cf_facts *facts, const struct cf_task *a, const struct cf_task *b)
{
	if (a->last->restart_fault != b->last->restart_fault)
		return a->last->restart_fault != CF_RESTART_WORKED;
	if (a->nature->is_staggered && a->last->has_lost_connection != b->last->has_lost_connection)
		return a->last->has_lost_connection;
	if (!a->nature->is_staggered && has_crashed_before(facts, a->last) != has_crashed_before(facts, b->last))
		return has_crashed_before(facts, a->last);
	if (a->nature->is_staggered || (a->mode.aim == CF_AIM_BLAME && a->last->has_request && b->last->has_request &&
					a->last->excuses == b->last->excuses))
		return a->begun_at > b->begun_at;
	return cf_is_likelier(a->last, b->last);
}

static size_t likeliest_suspect(const struct cf_facts *facts)
{
	size_t best = CF_NO_TASK;

	for (size_t i = facts->first_open; i < facts->items; i++)
		if (facts->tasks[i].state == CF_IS_SUSPECT &&
		    (best == CF_NO_TASK || is_likelier_suspect(facts, &facts->tasks[i], &facts->tasks[best])))
			best = i;
	return best;
}

/* Other cases may not have noticed a broker that came back at once. Staggered ones have ended their requests. */
static bool is_only_suspect(const struct cf_task *task)
{
	if (task->last->follows_failed_deletion)
		return false;
	return !task->had_company || (task->nature->is_staggered && task->last->has_lost_connection);
}

static void queue_suspects(struct cf_facts *facts, enum cf_aim aim)
{
	int rank = -(int)facts->items * facts->loss.rounds;

	for (size_t i; (i = likeliest_suspect(facts)) != CF_NO_TASK; rank++) {
		cf_task_requeue(facts, i, aim);
		facts->tasks[i].rank = rank;
	}
	for (size_t i = facts->first_open; aim != CF_AIM_BLAME && i < facts->items; i++)
		if (facts->tasks[i].state == CF_IS_DUE && facts->tasks[i].mode.aim == CF_AIM_BLAME)
			cf_task_queue(&facts->tasks[i], aim);
}

/* Whoever has asked for a probe decides what its crash means. Returns the ending of one that was lost, or NULL. */
static const struct cf_ending *end_lost_probes(struct cf_facts *facts)
{
	const struct cf_ending *ending = NULL;

	for (size_t i = facts->items; i < facts->count; i++) {
		struct cf_task *probe = &facts->tasks[i];

		if (probe->state != CF_IS_SUSPECT)
			continue;
		ending = probe->crash = probe->last;
		probe->blame = CF_ONLY_SUSPECT;
		cf_task_end(facts, i);
	}
	return ending;
}

/* ---- outcomes ---- */

void cf_begin_life(struct cf_facts *facts)
{
	facts->life++;
	facts->attempts_in_life = 0;
	if (!facts->health.is_incurable)
		facts->health.lasting_hang = CF_NO_TASK;
}

void cf_blame_outage(struct cf_facts *facts, size_t task, enum cf_blame blame, int64_t ms)
{
	struct cf_task *own = &facts->tasks[task];
	struct cf_cost *cause =
		own->nature->is_staggered ? &facts->budget.of[CF_UNKNOWN_API] : cf_cause_of(facts, own->last);

	own->blame = blame;
	own->crash = own->last;
	own->is_unchecked = false;
	cf_task_end(facts, task);
	/* Each culprit ends, so the run does too, however many attempts they cost the other cases. */
	for (size_t i = facts->first_open; i < facts->items; i++)
		facts->tasks[i].voids = MIN(facts->tasks[i].voids, 1);
	/* A case on rules hides well among its like, so it has probably caused the unexplained outages too. */
	if (own->nature->tests_rules)
		facts->budget.outages.ms = facts->budget.of[KW_API_DeleteTopics].ms = 0;
	cf_cause_charge(facts, cause, own, (double)ms);
	cf_cause_confirm(facts, cause, task);
	if (!facts->is_stopped)
		cf_withhold_request(facts, task, own->crash);
}

/* Brokers have hung or crashed some time after a deletion, and under parallel load. Only one that the run has started
 * may be left with its topics. */
void cf_note_unexplained(struct cf_facts *facts, size_t finding, int64_t ms)
{
	struct cf_cost *deletions = &facts->budget.of[KW_API_DeleteTopics];

	facts->budget.outages.ms += (double)ms;
	facts->budget.outages.times++;
	cf_cause_confirm(facts, &facts->budget.outages, finding);
	if (facts->terms.has_launcher) {
		facts->postpones_deletions = true;
		cf_cause_confirm(facts, deletions, finding);
		deletions->times++;
		deletions->is_general = true;
	}
	if (facts->remedies++ == 0)
		return;
	bool may_be_deletion = facts->terms.has_launcher && facts->has_deleted_in_life && deletions->ms < CF_BUDGET_MS;

	facts->jobs = MAX(facts->jobs / (may_be_deletion ? 2 : JOBS_DIVISOR), 1);
	if (may_be_deletion)
		deletions->ms = CF_BUDGET_MS;
}

/* Another broker may have been restarted on purpose, so its loss is no failure if it comes back. */
static size_t report_crash(struct cf_facts *facts, const struct cf_ending *ending)
{
	enum cf_task_role role = facts->loss.is_failure ? CF_ROLE_CRASH : CF_ROLE_PEER_CRASH;

	for (size_t i = facts->items; i < facts->count; i++)
		if (facts->tasks[i].role == role)
			return i;
	size_t finding = cf_task_add(facts, 0, role);

	if (finding == CF_NO_TASK)
		return finding;
	facts->tasks[finding].last = facts->tasks[finding].crash = ending;
	facts->tasks[finding].blame = role == CF_ROLE_CRASH ? CF_GUESSED : CF_UNBLAMED;
	cf_task_end(facts, finding);
	return finding;
}

static void close_search(struct cf_facts *facts)
{
	queue_suspects(facts, CF_AIM_RESULT);
	facts->loss = (struct cf_loss){0};
	facts->has_deleted_in_life = false;
}

static void give_up_search(struct cf_facts *facts)
{
	size_t finding = report_crash(facts, facts->loss.guess);

	if (finding != CF_NO_TASK && facts->loss.is_failure && !facts->is_stopped)
		cf_note_unexplained(facts, finding, facts->now - facts->loss.began_at);
	close_search(facts);
}

/* The case has not got as far as its own requests. */
static void blame_set_up(struct cf_facts *facts, size_t task)
{
	const struct cf_ending *ending = facts->tasks[task].last;
	struct cf_cost *cause = cf_cause_of(facts, ending);
	size_t finding = report_crash(facts, ending);

	if (finding == CF_NO_TASK)
		return;
	cf_task_block(facts, task, (struct cf_block){CF_SET_UP_CRASHES, finding});
	cf_cause_charge(facts, cause, &facts->tasks[task], (double)(facts->now - facts->loss.began_at));
	cf_cause_confirm(facts, cause, finding);
	cf_withhold_request(facts, finding, ending);
}

/* Ends the likeliest suspect if no further try is needed, or possible. Returns whether it has. */
static bool settle_on(struct cf_facts *facts, size_t task, bool is_back, bool was_first)
{
	const struct cf_task *own = &facts->tasks[task];
	const struct cf_loss *loss = &facts->loss;
	bool may_repeat = own->nature->can_repeat && !own->last->is_unrestored &&
			  (facts->terms.has_launcher || !loss->is_failure);
	/* The first crash of a cause is its confirmation, which the budget does not count. */
	int64_t ms =
		cf_cause_of(facts, own->last)->times > 0 || own->nature->is_staggered ? facts->now - loss->began_at : 0;
	bool is_reproduced = was_first && own->mode.aim == CF_AIM_BLAME && !own->last->restart_fault;

	if (own->last->restart_fault == CF_RESTART_COMMAND_FAILED)
		cf_task_count_attempt(facts, task);
	else if (is_reproduced && cf_is_in_set_up(own->last) && own->nature->stage != CF_BASICS)
		blame_set_up(facts, task);
	else if (is_reproduced)
		cf_blame_outage(facts, task, CF_CONVICTED, ms);
	else if (own->last->restart_fault || (is_only_suspect(own) && (!is_back || !may_repeat)))
		cf_blame_outage(facts, task, CF_ONLY_SUSPECT, ms);
	else
		return false;
	return true;
}

void cf_loss_note_revival(struct cf_facts *facts, bool is_back)
{
	struct cf_loss *loss = &facts->loss;
	const struct cf_ending *of_probe = end_lost_probes(facts);
	size_t task = likeliest_suspect(facts);
	bool was_first = facts->attempts_in_life == 1;
	bool is_probes_crash = facts->detour.phase != CF_NO_DETOUR || facts->health.phase == CF_JUDGING;
	/* A run that is interrupted does not wait for another broker, so it cannot know that this one stays down. */
	bool is_undecided = !is_back && facts->is_stopped && !loss->is_failure;
	bool stays_down = !is_back && !is_undecided;

	cf_begin_life(facts);
	facts->is_stopped |= !is_back;
	loss->is_failure |= stays_down;
	bool is_settled = task == CF_NO_TASK ? is_probes_crash : settle_on(facts, task, !stays_down, was_first);

	if (is_settled || is_undecided) {
		close_search(facts);
		return;
	}
	if (!loss->guess)
		loss->guess = task == CF_NO_TASK ? of_probe : facts->tasks[task].last;
	if (++loss->rounds > MAX_ROUNDS || (loss->rounds > 2 && facts->now - loss->began_at >= CF_BUDGET_MS)) {
		give_up_search(facts);
		return;
	}
	loss->phase = CF_SEEKING_CULPRIT;
	queue_suspects(facts, CF_AIM_BLAME);
}

bool cf_loss_step(struct cf_facts *facts)
{
	if (facts->loss.phase == CF_BROKER_SILENT)
		cf_errand_add(facts, (struct cf_order){.command = CF_DO_PING});
	else if (facts->loss.phase == CF_BROKER_LOST)
		cf_errand_add(facts,
			      (struct cf_order){.command = CF_DO_REVIVE, .is_for_peer = !facts->loss.is_failure});
	else if (facts->loss.phase == CF_SEEKING_CULPRIT)
		give_up_search(facts);
	else
		return false;
	return true;
}
