#include "conformance/run/runner/work.h"

#include <poll.h>
#include <stdlib.h>
#include <sys/param.h>

#include "conformance/run/runner/baseline_file.h"
#include "conformance/run/runner/blocking.h"
#include "conformance/run/runner/health.h"
#include "conformance/run/runner/pace.h"

enum { STALLED_MS = 300, POLL_MS = 2, WAITING_MS = 2000, WAITING_POLL_MS = 50 };

/* ---- rows ---- */

static bool is_shown(const struct cf_item *item, json_t *row)
{
	return !item->is_implied || cf_has_failed(row) || json_object_get(row, "violations");
}

json_t *cf_work_rows(const struct cf_work *work)
{
	json_t *rows = json_array();

	for (size_t i = 0; i < work->next; i++)
		if (cf_work_item(work, i)->is_reported && is_shown(cf_work_item(work, i), work->tasks[i].ending.row))
			json_array_append(rows, work->tasks[i].ending.row);
	json_array_extend(rows, work->runner->further_rows);
	return rows;
}

static enum cf_run_stage first_open_stage(const struct cf_items *items)
{
	for (size_t i = 0; i < items->n; i++)
		if (!items->v[i].is_reported)
			return items->v[i].stage;
	return CF_STAGES;
}

static void report_stage(struct cf_work *work)
{
	const struct cf_runner *runner = work->runner;
	enum cf_run_stage open = first_open_stage(&runner->items);

	if (open > work->stage && open < CF_STAGES && runner->on_stage && cf_work_goes_on(work)) {
		json_t *rows = cf_work_rows(work);

		runner->on_stage(runner->arg, open - 1, rows);
		json_decref(rows);
	}
	work->stage = open;
}

void cf_work_report(struct cf_work *work)
{
	const struct cf_runner *runner = work->runner;

	if (work->lost || work->holds_rows)
		return;
	for (size_t i = 0; i < work->next; i++) {
		const struct cf_task *task = &work->tasks[i];
		struct cf_item *item = &runner->items.v[i];

		if (!task->ending.row && !runner->unordered)
			break;
		if (!task->ending.row || item->is_reported || task->awaits_repeat || task->is_queued ||
		    task->is_running)
			continue;
		item->is_reported = true;
		work->told++;
		cf_block_if_same_as_basic(work, i);
		if (*runner->stop && cf_row_verdict(task->ending.row) == CF_INCONCLUSIVE)
			json_object_set_new(task->ending.row, CF_CUT_OFF_FLAG, json_true());
		if (runner->on_row && is_shown(item, task->ending.row))
			runner->on_row(runner->arg, task->ending.row, work->told, runner->items.n);
	}
	report_stage(work);
}

void cf_work_set_row(struct cf_work *work, size_t i, json_t *row)
{
	json_decref(work->tasks[i].ending.row);
	work->tasks[i].ending.row = row;
}

/* ---- one item ---- */

static void store(struct cf_work *work, size_t i, struct cf_ending ending)
{
	struct cf_task *task = &work->tasks[i];
	enum cf_verdict verdict = cf_row_verdict(ending.row);

	cf_ending_fini(&task->ending);
	task->ending = ending;
	task->is_running = false;
	task->awaits_repeat = task->trial.count > 0 && !cf_row_is_blocked(ending.row) &&
			      cf_trial_decision(&task->trial).action != CF_DONE;
	task->is_suspect = ending.lost || ending.down;
	task->is_unchecked = (verdict == CF_FAIL || verdict == CF_INCONCLUSIVE) && !cf_row_is_blocked(ending.row);
	work->unchecked += task->is_unchecked;
	work->lost |= task->is_suspect;
	work->down |= ending.down;
	work->tested_lost |= ending.lost || (ending.down && ending.refused);
	if (work->runner->supervised && verdict == CF_FAIL && !task->awaits_repeat)
		work->runner->target->limits->has_failure = true;
}

void cf_work_run_item(struct cf_work *work, size_t i, bool is_alone)
{
	struct cf_task *task = &work->tasks[i];
	struct cf_ending ending = {0};

	pthread_mutex_lock(&work->lock);
	ending.row = cf_row_if_blocked(work, i);
	pthread_mutex_unlock(&work->lock);
	if (!ending.row && !cf_head_start_finish(&task->head_start, &ending))
		ending = cf_supervise(&task->trial, is_alone);
	pthread_mutex_lock(&work->lock);
	store(work, i, ending);
	cf_work_report(work);
	pthread_mutex_unlock(&work->lock);
}

/* ---- threads ---- */

/* The grades come before the variations. A healthy broker needs no repeats, so its stages overlap. */
static bool awaits_earlier_stage(const struct cf_work *work)
{
	enum cf_run_stage stage = cf_work_item(work, work->next)->stage;

	for (size_t i = 0; i < work->next && cf_work_item(work, i)->stage < stage; i++)
		if (work->tasks[i].awaits_repeat)
			return true;
	return false;
}

static bool find_next(const struct cf_work *work, size_t *i)
{
	if (work->lost || work->is_ailing || !cf_work_goes_on(work))
		return false;
	const struct cf_task *best = NULL;

	for (size_t k = 0; k < work->next; k++) {
		if (work->tasks[k].is_queued && (!best || work->tasks[k].rank < best->rank)) {
			best = &work->tasks[k];
			*i = k;
		}
	}
	if (best || work->repeating)
		return best != NULL;
	*i = work->next;
	return *i < work->end && !awaits_earlier_stage(work);
}

/* Finds the item that the next free thread takes. Once one thread has ended for lack of work, all do, and the caller
 * starts a full pool again. Otherwise the last thread could be left with the rest of the batch. */
static bool find_item(struct cf_work *work, size_t *i)
{
	work->is_draining = work->is_draining || !find_next(work, i);
	return !work->is_draining;
}

/* Frame cases and confirmations begin when the one before has ended or stalled. A stalled case only waits. Cases share
 * their restarts only if they run together. */
static bool must_wait(const struct cf_work *work, size_t i)
{
	const struct cf_task *before = &work->tasks[work->last_started];
	const struct cf_item *item = cf_work_item(work, i);
	int gap_ms = MAX(work->gap_ms, work->tasks[i].runs_alone ? WAITING_MS : item->staggered ? STALLED_MS : 0);

	return work->runner->supervised && (work->gap_ms || !cf_instance_bounce(&item->instance)) &&
	       before->is_running && kc_now_ms() - before->started_at < gap_ms;
}

static bool take_item(struct cf_work *work, size_t *i, bool *is_alone)
{
	bool is_taken;

	pthread_mutex_lock(&work->lock);
	while ((is_taken = find_item(work, i)) && must_wait(work, *i)) {
		pthread_mutex_unlock(&work->lock);
		poll(NULL, 0, POLL_MS);
		pthread_mutex_lock(&work->lock);
	}
	if (is_taken) {
		struct cf_task *task = &work->tasks[*i];

		*is_alone = task->runs_alone;
		task->is_queued = task->runs_alone = false;
		task->is_running = true;
		task->started_at = kc_now_ms();
		work->last_started = *i;
		work->next += *i == work->next;
	}
	pthread_mutex_unlock(&work->lock);
	return is_taken;
}

/* A thread ends if another one has taken over its job. The extra jobs for a distant cluster end one by one while it has
 * no room for their topics, or cannot keep up. */
static bool retires(struct cf_work *work, size_t i)
{
	pthread_mutex_lock(&work->lock);
	struct cf_task *task = &work->tasks[i];
	bool is_replaced = task->has_lent_job;
	bool is_surplus = !is_replaced && work->runner->paced && !work->repeating && work->jobs > CF_NEAR_JOBS &&
			  cf_row_verdict(task->ending.row) == CF_INCONCLUSIVE && !cf_row_is_blocked(task->ending.row);

	task->has_lent_job = false;
	work->lent_jobs -= is_replaced;
	work->jobs -= is_surplus;
	pthread_mutex_unlock(&work->lock);
	return is_replaced || is_surplus;
}

static void *work_off(void *arg)
{
	struct cf_work *work = arg;
	bool is_alone;
	size_t i;

	while (take_item(work, &i, &is_alone)) {
		cf_work_run_item(work, i, is_alone);
		if (!is_alone && !work->gap_ms)
			cf_health_watch(work, i);
		if (retires(work, i))
			break;
	}
	return NULL;
}

bool cf_work_may_overlap_waits(const struct cf_work *work)
{
	const struct cf_target *target = work->runner->target;

	return work->runner->paced && target->limits->has_failure && !target->limits->patient &&
	       !target->limits->has_quota && !target->distance_ms && work->false_alarms == 0;
}

/* Slowness alone is not enough, because it may mean that the broker is overloaded. */
static bool may_lend_job(const struct cf_work *work, size_t i)
{
	const struct cf_runner *runner = work->runner;
	const struct cf_task *task = &work->tasks[i];
	const char *id = cf_work_item(work, i)->instance.id;
	bool is_faulty = cf_work_may_overlap_waits(work) && !cf_pace_is_creation_slow();

	return !task->has_lent_job && kc_now_ms() - task->started_at >= WAITING_MS &&
	       (is_faulty || cf_has_failed(cf_baseline_case(runner->baseline, id)) ||
		cf_has_failed(cf_baseline_case(runner->rerun, id)));
}

/* On a faulty broker, many cases fail only after they have waited in vain, and would occupy all jobs meanwhile. So a
 * slow case lends its job to a new thread. Returns the number of new threads, at most one for each item. */
static int lend_jobs(struct cf_work *work, int jobs, pthread_t *threads)
{
	int started = 0;
	size_t next;

	pthread_mutex_lock(&work->lock);
	while (find_item(work, &next)) {
		for (size_t i = 0; i < work->next && jobs + work->lent_jobs < CF_MAX_JOBS; i++) {
			if (!work->tasks[i].is_running || !may_lend_job(work, i) ||
			    pthread_create(&threads[started], NULL, work_off, work) != 0)
				continue;
			work->tasks[i].has_lent_job = true;
			work->lent_jobs++;
			started++;
		}
		pthread_mutex_unlock(&work->lock);
		poll(NULL, 0, WAITING_POLL_MS);
		pthread_mutex_lock(&work->lock);
	}
	pthread_mutex_unlock(&work->lock);
	return started;
}

static void run_threads(struct cf_work *work, int jobs, size_t count)
{
	int wanted = (int)MIN((size_t)jobs, count), started = 0;
	pthread_t *threads = wanted > 1 ? calloc((size_t)wanted + count, sizeof *threads) : NULL;

	work->is_draining = false;
	while (threads && started < wanted && pthread_create(&threads[started], NULL, work_off, work) == 0)
		started++;
	if (started == jobs && count > (size_t)jobs && work->runner->paced)
		started += lend_jobs(work, jobs, threads + started);
	if (started == 0)
		work_off(work);
	for (int i = 0; i < started; i++)
		pthread_join(threads[i], NULL);
	free(threads);
}

size_t cf_work_queued(const struct cf_work *work)
{
	size_t count = 0;

	for (size_t i = 0; i < work->next; i++)
		count += work->tasks[i].is_queued;
	return count;
}

void cf_work_run_new(struct cf_work *work, int jobs)
{
	run_threads(work, jobs, cf_work_queued(work) + work->end - work->next);
}

void cf_work_run_queued(struct cf_work *work, int jobs)
{
	work->repeating = true;
	run_threads(work, MAX(jobs, 1), cf_work_queued(work));
	work->repeating = false;
}
