/* cf_next() says whether an attempt needs a repeat, and this turns that into the task's state:
 *
 *	new -> running -> ended -> reported
 *	       running -> repeating -> running			at once, for an obstacle that usually passes
 *	       running -> unconfirmed -> due -> running -> held	alone and patiently (confirm.c)
 *	       running -> suspect -> due -> running		the broker was lost (loss.c)
 *
 * A basic is unexamined before it ends (detour.c). A task that has gone wrong is unchecked until the basics have worked
 * again (health.c). */
#include "conformance/run/runner/sequel.h"

#include "conformance/run/runner/budget.h"
#include "conformance/run/runner/conclude.h"

/* Every run must end, even if the broker goes down whenever a certain case runs beside others. */
enum { MAX_VOIDS = 6 };

void cf_task_end(struct cf_facts *facts, size_t task)
{
	struct cf_task *own = &facts->tasks[task];
	bool is_basic = own->role == CF_ROLE_CASE && own->nature->stage == CF_BASICS && facts->terms.is_supervised;
	bool may_fail = own->blame || (own->last && own->last->weighed != CF_PASS);

	own->state = is_basic && own->state != CF_IS_UNEXAMINED && !facts->is_stopped ? CF_IS_UNEXAMINED : CF_IS_ENDED;
	own->is_called = true;
	if (own->role == CF_ROLE_PROBE || !facts->terms.is_supervised)
		return;
	if (may_fail && !facts->has_failure)
		facts->has_failure = cf_conclude(facts, task).verdict == CF_FAIL;
	cf_budget_note_end(facts, task);
}

void cf_task_block(struct cf_facts *facts, size_t task, struct cf_block block)
{
	facts->tasks[task].hindrance = block.hindrance;
	facts->tasks[task].rests_on = block.cause;
	cf_task_end(facts, task);
}

void cf_task_requeue(struct cf_facts *facts, size_t task, enum cf_aim aim)
{
	struct cf_task *own = &facts->tasks[task];

	if (++own->voids < MAX_VOIDS && own->nature->can_repeat && !own->last->is_unrestored)
		cf_task_queue(own, aim);
	else
		cf_task_end(facts, task);
}

void cf_task_release(struct cf_facts *facts, size_t task)
{
	struct cf_task *own = &facts->tasks[task];

	if (own->role == CF_ROLE_CASE && !own->last->is_blocked && cf_task_decision(facts, own).action != CF_DONE)
		own->state = CF_IS_UNCONFIRMED;
	else
		cf_task_end(facts, task);
}

/* A silence at a request that has worked before may be the first sign of a hang. */
static void note_unchecked(struct cf_facts *facts, struct cf_task *task)
{
	const struct cf_ending *ending = task->last;
	struct cf_health *health = &facts->health;

	health->unchecked += !task->is_unchecked;
	task->is_unchecked = true;
	if (!ending->stuck.outcome || ending->stuck.api >= KC_API_KEYS)
		return;
	const struct cf_cost *cause = cf_cause_of(facts, ending);
	bool is_news = cause->example == CF_NO_TASK ? health->false_alarms == 0 : health->hangs > 0;

	health->suspicious.has[ending->stuck.api] = true;
	health->suspicious.has[KW_API_JoinGroup] |= ending->attempt.kind == CF_KIND_GROUP_STALLS;
	health->is_urgent |= ending->stuck.outcome == CF_GOT_SILENCE && ending->was_version_served && is_news;
}

/* On a broker that hangs, a timeout says nothing about the case's own request. Later cases are spared that request. */
static bool blame_lasting_hang(struct cf_facts *facts, size_t task)
{
	const struct cf_task *own = &facts->tasks[task];
	size_t hang = facts->health.lasting_hang;
	struct cf_cost *cause = cf_cause_of(facts, own->last);

	if (hang == CF_NO_TASK || own->role != CF_ROLE_CASE || own->wrong_data ||
	    own->last->attempt.obstacle != CF_OBSTACLE_TIMEOUT ||
	    (own->nature->has_passed_before && cf_conclude(facts, hang).is_known))
		return false;
	cause->is_lasting = true;
	cf_cause_confirm(facts, cause, hang);
	cf_cause_charge(facts, cause, own, CF_BUDGET_MS);
	cf_task_block(facts, task, (struct cf_block){CF_BROKER_HANGS, hang});
	return true;
}

/* A repeat that the end of the run has cut off shows nothing, so the attempt before it stays unconfirmed. */
static bool is_cut_off_repeat(const struct cf_task *task)
{
	return task->last->is_cut_off && task->count > 0 && task->endings[task->count - 1]->attempt.obstacle;
}

void cf_task_count_attempt(struct cf_facts *facts, size_t task)
{
	struct cf_task *own = &facts->tasks[task];

	if (!is_cut_off_repeat(own)) {
		own->count -= own->count == CF_MAX_ATTEMPTS;
		own->endings[own->count++] = own->last;
	}
	cf_budget_note_attempt(facts, task);
	if (cf_task_decision(facts, own).action == CF_REPEAT && !facts->is_stopped) {
		own->state = CF_IS_REPEATING;
		facts->nrepeating++;
		return;
	}
	if (blame_lasting_hang(facts, task))
		return;
	if (own->role == CF_ROLE_CASE && facts->terms.is_supervised && cf_has_gone_wrong(own->last))
		note_unchecked(facts, own);
	if (own->mode.aim == CF_AIM_CONFIRM || task == facts->health.on_trial)
		own->state = CF_IS_HELD;
	else
		cf_task_release(facts, task);
}
