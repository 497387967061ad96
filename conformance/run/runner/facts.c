#include "conformance/run/runner/facts.h"

#include <assert.h>
#include <stdlib.h>

enum { SPARE_TASKS = 16 };

static struct cf_task new_task(const struct cf_nature *nature, size_t item, enum cf_task_role role)
{
	return (struct cf_task){.nature = nature,
				.item = item,
				.role = role,
				.rests_on = CF_NO_TASK,
				.stand_in = CF_NO_TASK,
				.is_called = role != CF_ROLE_CASE,
				.broken_api = -1,
				.works_up_to = -1};
}

bool cf_facts_init(struct cf_facts *facts, const struct cf_terms *terms, const struct cf_nature *natures, size_t items)
{
	*facts = (struct cf_facts){
		.terms = *terms,
		.tasks = calloc(items + SPARE_TASKS, sizeof *facts->tasks),
		.items = items,
		.count = items,
		.capacity = items + SPARE_TASKS,
		.running = calloc(items + SPARE_TASKS, sizeof *facts->running),
		.jobs = terms->jobs,
		.budget.outages.example = CF_NO_TASK,
		.health = {.probe = CF_NO_TASK, .on_trial = CF_NO_TASK, .lasting_hang = CF_NO_TASK},
	};
	for (int cause = 0; cause < CF_CAUSES; cause++)
		facts->budget.of[cause].example = CF_NO_TASK;
	for (size_t i = 0; facts->tasks && i < items; i++) {
		facts->tasks[i] = new_task(&natures[i], i, CF_ROLE_CASE);
		if (natures[i].ages)
			cf_task_queue(&facts->tasks[i], CF_AIM_RESULT);
	}
	return facts->tasks && facts->running;
}

void cf_facts_fini(struct cf_facts *facts)
{
	free(facts->tasks);
	free(facts->running);
}

size_t cf_task_add(struct cf_facts *facts, size_t item, enum cf_task_role role)
{
	if (facts->count == facts->capacity) {
		struct cf_task *tasks = reallocarray(facts->tasks, 2 * facts->capacity, sizeof *tasks);

		if (!tasks) {
			facts->is_stopped = true;
			return CF_NO_TASK;
		}
		facts->tasks = tasks;
		facts->capacity *= 2;
	}
	facts->tasks[facts->count] = new_task(facts->tasks[item].nature, item, role);
	return facts->count++;
}

size_t cf_probe_add(struct cf_facts *facts, size_t basic, struct cf_mode mode)
{
	size_t probe = cf_task_add(facts, basic, CF_ROLE_PROBE);

	if (probe != CF_NO_TASK) {
		mode.aim = CF_AIM_PROBE;
		facts->tasks[probe].mode = mode;
		facts->tasks[probe].state = CF_IS_DUE;
	}
	return probe;
}

/* The id of a finding names its basic, its role and its request. */
static bool has_same_id(const struct cf_task *finding, const struct cf_task *probe, enum cf_task_role role)
{
	if (finding->role != role || finding->item != probe->item)
		return false;
	struct cf_failed_request a = cf_culprit(finding->last), b = cf_culprit(probe->last);

	if (role == CF_ROLE_HANG && (!a.outcome || !b.outcome))
		return !a.outcome && !b.outcome;
	return a.api == b.api && (role != CF_ROLE_CRASHING_VERSION || a.version == b.version);
}

size_t cf_finding_add(struct cf_facts *facts, size_t probe, enum cf_task_role role)
{
	for (size_t i = facts->items; i < facts->count; i++)
		if (has_same_id(&facts->tasks[i], &facts->tasks[probe], role))
			return i;
	facts->tasks[probe].role = role;
	facts->tasks[probe].state = CF_IS_UNEXAMINED;
	return probe;
}

void cf_errand_add(struct cf_facts *facts, struct cf_order order)
{
	assert(facts->nerrands < CF_MAX_ERRANDS);
	facts->errands[facts->nerrands++] = order;
}

bool cf_is_faulty_not_slow(const struct cf_facts *facts)
{
	return facts->has_failure && !facts->is_slow && !facts->has_quota && !facts->terms.is_distant &&
	       facts->health.false_alarms == 0;
}

void cf_task_queue(struct cf_task *task, enum cf_aim aim)
{
	task->state = CF_IS_DUE;
	task->rank = 0;
	task->is_untried = false;
	task->mode = (struct cf_mode){.aim = aim,
				      .is_patient = aim == CF_AIM_RETRY || aim == CF_AIM_CONFIRM,
				      .keeps_topics = aim == CF_AIM_BLAME};
}

bool cf_task_is_unsteady(const struct cf_facts *facts, const struct cf_task *task)
{
	if (task->count != 2 || !task->endings[0]->wants_second_look)
		return false;
	enum cf_verdict second = task->endings[1]->attempt.verdict;

	return second != CF_FAIL && !(facts->terms.is_strict && second == CF_PASS_LENIENT);
}

/* An unsteady symptom may end a case before the step that would show a new bug, and a witness's failure must recur to
 * show that its workflow fails. So those get a second look, although no obstacle explains them. */
struct cf_decision cf_task_decision(const struct cf_facts *facts, const struct cf_task *task)
{
	bool can_repeat = task->nature->can_repeat && !task->last->is_unrestored;
	size_t count = cf_task_is_unsteady(facts, task) ? 1 : task->count;
	struct cf_attempt attempts[CF_MAX_ATTEMPTS];

	for (size_t i = 0; i < count; i++)
		attempts[i] = task->endings[i]->attempt;
	struct cf_decision decision = cf_next(attempts, count, can_repeat);

	if (task->count == 1 && task->endings[0]->wants_second_look && can_repeat && !facts->is_stopped)
		decision.action = CF_REPEAT;
	if (task->wrong_data)
		decision.action = CF_DONE;
	return decision;
}

/* An attempt ahead of its turn only writes the data that is to age, and a probe is an ordinary client. */
static bool is_ordinary(const struct cf_task *task)
{
	return task->role != CF_ROLE_CASE || (task->nature->ages && !task->is_called);
}

bool cf_tasks_fit(const struct cf_task *a, const struct cf_task *b)
{
	static const struct cf_nature ordinary = {0};
	const struct cf_nature *x = is_ordinary(a) ? &ordinary : a->nature;
	const struct cf_nature *y = is_ordinary(b) ? &ordinary : b->nature;

	return !x->is_alone && !y->is_alone && x->is_staggered == y->is_staggered && x->bounce == y->bounce;
}
