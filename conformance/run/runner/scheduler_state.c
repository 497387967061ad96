#include "conformance/run/runner/scheduler_state.h"

#include <assert.h>
#include <stdlib.h>

enum { SPARE_TASKS = 16 };

static struct cf_task new_task(const struct cf_case_info *info, size_t item, enum cf_task_role role)
{
	return (struct cf_task){.info = info,
				.item = item,
				.role = role,
				.depends_on = CF_NO_TASK,
				.representative = CF_NO_TASK,
				.has_had_turn = role != CF_ROLE_CASE,
				.broken_api = -1,
				.works_up_to = -1};
}

bool cf_scheduler_init(struct cf_scheduler *sched, const struct cf_sched_config *config,
		       const struct cf_case_info *infos, size_t items)
{
	*sched = (struct cf_scheduler){
		.config = *config,
		.tasks = calloc(items + SPARE_TASKS, sizeof *sched->tasks),
		.items = items,
		.count = items,
		.capacity = items + SPARE_TASKS,
		.running = calloc(items + SPARE_TASKS, sizeof *sched->running),
		.jobs = config->jobs,
		.budget.outages.confirmed_by = CF_NO_TASK,
		.health = {.probe = CF_NO_TASK, .suspect = CF_NO_TASK, .lasting_hang = CF_NO_TASK},
	};
	for (int cause = 0; cause < CF_CAUSES; cause++)
		sched->budget.of[cause].confirmed_by = CF_NO_TASK;
	for (size_t i = 0; sched->tasks && i < items; i++) {
		sched->tasks[i] = new_task(&infos[i], i, CF_ROLE_CASE);
		if (infos[i].ages)
			cf_task_queue(&sched->tasks[i], CF_PURPOSE_RESULT);
	}
	return sched->tasks && sched->running;
}

void cf_scheduler_fini(struct cf_scheduler *sched)
{
	free(sched->tasks);
	free(sched->running);
}

size_t cf_task_add(struct cf_scheduler *sched, size_t item, enum cf_task_role role)
{
	if (sched->count == sched->capacity) {
		struct cf_task *tasks = reallocarray(sched->tasks, 2 * sched->capacity, sizeof *tasks);

		if (!tasks) {
			sched->is_stopped = true;
			return CF_NO_TASK;
		}
		sched->tasks = tasks;
		sched->capacity *= 2;
	}
	sched->tasks[sched->count] = new_task(sched->tasks[item].info, item, role);
	return sched->count++;
}

size_t cf_probe_add(struct cf_scheduler *sched, size_t basic, struct cf_mode mode)
{
	size_t probe = cf_task_add(sched, basic, CF_ROLE_PROBE);

	if (probe != CF_NO_TASK) {
		mode.purpose = CF_PURPOSE_PROBE;
		sched->tasks[probe].mode = mode;
		sched->tasks[probe].state = CF_TASK_QUEUED;
	}
	return probe;
}

/* The id of a finding names its basic, its role and its request. */
static bool has_same_id(const struct cf_task *finding, const struct cf_task *probe, enum cf_task_role role)
{
	if (finding->role != role || finding->item != probe->item)
		return false;
	struct cf_failed_request a = cf_request_at_fault(finding->last), b = cf_request_at_fault(probe->last);

	if (role == CF_ROLE_HANG && (!a.outcome || !b.outcome))
		return !a.outcome && !b.outcome;
	return a.api == b.api && (role != CF_ROLE_CRASHING_VERSION || a.version == b.version);
}

size_t cf_finding_add(struct cf_scheduler *sched, size_t probe, enum cf_task_role role)
{
	for (size_t i = sched->items; i < sched->count; i++)
		if (has_same_id(&sched->tasks[i], &sched->tasks[probe], role))
			return i;
	sched->tasks[probe].role = role;
	sched->tasks[probe].state = CF_TASK_AWAITING_FALLBACK;
	return probe;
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

void cf_task_queue(struct cf_task *task, enum cf_purpose purpose)
{
	task->state = CF_TASK_QUEUED;
	task->rank = 0;
	task->is_untried = false;
	task->mode = (struct cf_mode){.purpose = purpose,
				      .is_patient = purpose == CF_PURPOSE_RETRY || purpose == CF_PURPOSE_CONFIRM,
				      .keeps_topics = purpose == CF_PURPOSE_REPRODUCE};
}

bool cf_task_is_flaky(const struct cf_scheduler *sched, const struct cf_task *task)
{
	if (task->count != 2 || !task->results[0]->wants_retry)
		return false;
	enum cf_verdict second = task->results[1]->attempt.verdict;

	return second != CF_FAIL && !(sched->config.is_strict && second == CF_PASS_LENIENT);
}

/* A flaky symptom may end a case before the step that would show a new bug, and a real client's failure must recur to
 * show that its workflow fails. So those get a retry, although no obstacle explains them. */
struct cf_decision cf_task_decision(const struct cf_scheduler *sched, const struct cf_task *task)
{
	bool can_repeat = task->info->can_repeat && !task->last->is_unrestored;
	size_t count = cf_task_is_flaky(sched, task) ? 1 : task->count;
	struct cf_attempt attempts[CF_MAX_ATTEMPTS];

	for (size_t i = 0; i < count; i++)
		attempts[i] = task->results[i]->attempt;
	struct cf_decision decision = cf_next(attempts, count, can_repeat);

	if (task->count == 1 && task->results[0]->wants_retry && can_repeat && !sched->is_stopped)
		decision.action = CF_REPEAT;
	if (task->wrong_data)
		decision.action = CF_DONE;
	return decision;
}

/* An attempt ahead of its turn only writes the data that is to age, and a probe is an ordinary client. */
static bool is_ordinary(const struct cf_task *task)
{
	return task->role != CF_ROLE_CASE || (task->info->ages && !task->has_had_turn);
}

bool cf_tasks_fit(const struct cf_task *a, const struct cf_task *b)
{
	static const struct cf_case_info ordinary = {0};
	const struct cf_case_info *x = is_ordinary(a) ? &ordinary : a->info;
	const struct cf_case_info *y = is_ordinary(b) ? &ordinary : b->info;

	return !x->is_alone && !y->is_alone && x->is_staggered == y->is_staggered && x->bounce == y->bounce;
}
