#include "conformance/run/runner/runner.h"

#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/run/runner/baseline_file.h"
#include "conformance/run/runner/crash.h"
#include "conformance/run/runner/supervise.h"
#include "conformance/run/session/leftovers.h"
#include "conformance/run/runner/pace.h"
#include "conformance/run/runner/trial.h"
#include "conformance/target/defects.h"

enum { STALLED_MS = 300, POLL_MS = 2, MAX_CRASHES = 25, REPEAT_JOBS_DIVISOR = 4 };
enum { WAITING_MS = 2000, WAITING_POLL_MS = 50 };

struct progress {
	struct cf_trial trial;
	struct cf_head_start head_start;
	bool awaits_repeat;          /* the row is held back meanwhile */
	bool is_example;             /* its obstacle persisted when it ran alone */
	bool was_slow;               /* the last attempt needed a client's patience */
	int topic_error;             /* of its trail */
	bool queued;                 /* for a repeat beside others */
	bool was_queued;
	int64_t started_at;          /* kc_now_ms() when a thread took the item */
	bool has_lent_job;           /* see overlap_waits() */
};

struct work {
	const struct cf_runner *runner;
	pthread_mutex_t lock;        /* guards all below */
	size_t next;                 /* item that the next free thread takes */
	size_t told;                 /* rows that on_row has seen */
	int jobs;                    /* the runner's, less those that have retired */
	int lent_jobs;               /* of cases that are still running */
	bool repeating;              /* the threads take the queued items, not new ones */
	size_t end;                  /* of the items that now run side by side */
	bool lost;                   /* the target is gone; rows are held back until the culprit is known */
	bool down;                   /* it has refused a connection, so it crashed even if it is back */
	bool tested_lost;            /* the tested broker was lost, and not only another one of its cluster */
	bool investigating;          /* rows may still be replaced, so they are held back */
	bool *suspect;               /* of each item: it was running when the target was lost */
	struct progress *progress;   /* of each item */
	json_t **rows;
};

static void report_rows(struct work *work)
{
	const struct cf_runner *runner = work->runner;

	for (size_t i = 0; i < work->next && !work->lost && !work->investigating; i++) {
		if (!work->rows[i] && !runner->unordered)
			break;
		if (!work->rows[i] || runner->items.v[i].is_reported || work->progress[i].awaits_repeat)
			continue;
		runner->items.v[i].is_reported = true;
		if (runner->on_row)
			runner->on_row(runner->arg, work->rows[i], ++work->told, runner->items.n);
	}
}

/* Runs an item and stores its row. If the target was lost meanwhile, the item becomes a suspect. */
static void run_item(struct work *work, size_t i, bool is_alone)
{
	struct progress *progress = &work->progress[i];
	struct cf_ending ending;

	if (!cf_head_start_finish(&progress->head_start, &ending))
		ending = cf_supervise(&progress->trial, is_alone);
	pthread_mutex_lock(&work->lock);
	json_decref(work->rows[i]);
	work->rows[i] = ending.row;
	progress->awaits_repeat = cf_trial_decision(&progress->trial).action != CF_DONE;
	progress->was_slow = ending.was_slow;
	progress->topic_error = ending.topic_error;
	work->suspect[i] = ending.lost || ending.down;
	work->lost |= ending.lost || ending.down;
	work->down |= ending.down;
	work->tested_lost |= ending.lost || (ending.down && ending.refused);
	report_rows(work);
	pthread_mutex_unlock(&work->lock);
}

static bool must_wait(const struct work *work)
{
	return work->runner->supervised && work->next > 0 && work->next < work->end &&
	       work->runner->items.v[work->next].staggered && !work->rows[work->next - 1] &&
	       kc_now_ms() - work->progress[work->next - 1].started_at < STALLED_MS;
}

static bool take_queued(struct work *work, size_t *i)
{
	bool taken;

	pthread_mutex_lock(&work->lock);
	for (*i = 0; *i < work->next && !work->progress[*i].queued;)
		++*i;
	taken = *i < work->next && !work->lost && !*work->runner->stop;
	work->progress[*i].was_queued |= taken;
	work->progress[*i].queued = false;
	pthread_mutex_unlock(&work->lock);
	return taken;
}

static bool has_items_left(const struct work *work)
{
	return work->next < work->end && !work->lost && !*work->runner->stop;
}

static bool take_item(struct work *work, size_t *i)
{
	bool taken;

	pthread_mutex_lock(&work->lock);
	while (must_wait(work)) {
		pthread_mutex_unlock(&work->lock);
		poll(NULL, 0, POLL_MS);
		pthread_mutex_lock(&work->lock);
	}
	taken = has_items_left(work);
	if (taken) {
		*i = work->next++;
		work->progress[*i].started_at = kc_now_ms();
	}
	pthread_mutex_unlock(&work->lock);
	return taken;
}

/* A thread ends if another one has taken over its job. The extra jobs for a distant cluster end one by one while it has
 * no room for their topics, or cannot keep up. */
static bool retires(struct work *work, size_t i)
{
	bool is_replaced, is_surplus;

	pthread_mutex_lock(&work->lock);
	is_replaced = work->progress[i].has_lent_job;
	work->progress[i].has_lent_job = false;
	work->lent_jobs -= is_replaced;
	is_surplus = !is_replaced && work->runner->paced && !work->repeating && work->jobs > CF_NEAR_JOBS &&
		     cf_row_verdict(work->rows[i]) == CF_INCONCLUSIVE;
	work->jobs -= is_surplus;
	pthread_mutex_unlock(&work->lock);
	return is_replaced || is_surplus;
}

static void *work_off(void *arg)
{
	struct work *work = arg;
	size_t i;

	while (work->repeating ? take_queued(work, &i) : take_item(work, &i)) {
		run_item(work, i, false);
		if (retires(work, i))
			break;
	}
	return NULL;
}

static bool may_lend_job(const struct work *work, size_t i)
{
	const struct cf_runner *runner = work->runner;
	const char *id = runner->items.v[i].instance.id;

	return !work->rows[i] && !work->progress[i].has_lent_job &&
	       kc_now_ms() - work->progress[i].started_at >= WAITING_MS &&
	       (cf_has_failed(cf_baseline_case(runner->baseline, id)) ||
		cf_has_failed(cf_baseline_case(runner->rerun, id)));
}

/* Many cases fail only after they have waited in vain, and would occupy all jobs meanwhile. So a case that has failed
 * in an earlier run, and is slow now, lends its job to a new thread. Slowness alone is not enough, because it may mean
 * that the broker is overloaded. Returns the number of new threads, at most one for each item. */
static int overlap_waits(struct work *work, int jobs, pthread_t *threads)
{
	int started = 0;

	pthread_mutex_lock(&work->lock);
	while (has_items_left(work)) {
		for (size_t i = 0; i < work->next && jobs + work->lent_jobs < CF_MAX_JOBS; i++) {
			if (!may_lend_job(work, i) || pthread_create(&threads[started], NULL, work_off, work) != 0)
				continue;
			work->progress[i].has_lent_job = true;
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

static void run_shared(struct work *work, int jobs)
{
	const struct cf_runner *runner = work->runner;
	int started = 0;
	pthread_t *threads = jobs > 1 ? calloc((size_t)jobs + runner->items.n, sizeof *threads) : NULL;

	while (threads && started < jobs && pthread_create(&threads[started], NULL, work_off, work) == 0)
		started++;
	if (started == jobs && runner->paced && !work->repeating && (runner->baseline || runner->rerun))
		started += overlap_waits(work, jobs, threads + started);
	if (started == 0)
		work_off(work);
	for (int i = 0; i < started; i++)
		pthread_join(threads[i], NULL);
	free(threads);
}

/* The end of the items that may run side by side with item `first`. */
static size_t end_of_batch(const struct cf_items *items, size_t first)
{
	size_t end = first + 1;

	while (!items->v[first].alone && end < items->n && !items->v[end].alone &&
	       items->v[end].staggered == items->v[first].staggered && items->v[end].ages == items->v[first].ages &&
	       cf_instance_bounce(&items->v[end].instance) == cf_instance_bounce(&items->v[first].instance))
		end++;
	return end;
}

/* ---- a lost target ---- */

/* Marks the culprit among the rows and returns its index. */
static size_t blame(struct cf_runner *runner, const struct work *work, json_t *suspects)
{
	return cf_blame_crash(suspects, runner->items.v[work->end - 1].staggered, runner->stopped,
			      sizeof runner->stopped);
}

/* Counts a crash and waits for the target. If the run cannot go on, runner->stopped, which names the crash, gets the
 * reason; otherwise it is cleared. */
static bool recover(struct cf_runner *runner)
{
	size_t used = strlen(runner->stopped);
	struct kt_err err = {0};

	if (++runner->crashes >= MAX_CRASHES)
		kt_fail(&err, KT_ELIMIT, "the broker has crashed or stopped responding %d times", runner->crashes);
	else
		cf_recover(runner->target, runner->stop, &err);
	if (err.code)
		snprintf(runner->stopped + used, sizeof runner->stopped - used, " The run stopped: %s.", err.text);
	else
		runner->stopped[0] = '\0';
	return err.code == KT_OK;
}

/* Runs a suspect again, alone. Returns true if the target is lost again, which convicts it. */
static bool crashes_alone(struct cf_runner *runner, struct work *work, size_t i)
{
	json_t *alone;

	work->lost = false;
	run_item(work, i, false);
	if (!work->lost)
		return false;
	alone = json_pack("[O]", work->rows[i]);
	blame(runner, work, alone);
	json_decref(alone);
	recover(runner);
	return true;
}

/* After a recovery, several suspects run again one at a time: the innocent ones get their verdicts, and the culprit is
 * established. If none of them crashes the target alone, the first guess stands. Another broker may have been
 * restarted on purpose, so its crash must recur. */
static void investigate(struct cf_runner *runner, struct work *work)
{
	json_t *suspects = json_array(), *guess;
	size_t guessed = 0;
	bool convicted = false, must_recur = !work->tested_lost;

	for (size_t i = 0; i < work->next; i++)
		if (work->suspect[i])
			json_array_append(suspects, work->rows[i]);
	guess = json_array_get(suspects, blame(runner, work, suspects));
	work->investigating = recover(runner) && (json_array_size(suspects) > 1 || must_recur);
	for (size_t i = 0; work->investigating && i < work->next; i++) {
		if (work->rows[i] == guess)
			guessed = i;
		if (work->suspect[i] && !runner->stopped[0] && !*runner->stop)
			convicted |= crashes_alone(runner, work, i);
	}
	/* A failure on the recovered cluster is the better evidence. */
	if (work->investigating && !convicted && !(must_recur && cf_row_verdict(work->rows[guessed]) == CF_FAIL)) {
		json_decref(work->rows[guessed]);
		work->rows[guessed] = json_incref(guess);
	}
	if (work->investigating && (convicted || must_recur) && work->rows[guessed] == guess)
		cf_acquit(guess);
	json_decref(suspects);
}

static void handle_loss(struct cf_runner *runner, struct work *work)
{
	/* With the cases' connections closed, a broker that was only at its connection limit responds again. */
	if (work->down || !cf_target_is_alive(runner->target))
		investigate(runner, work);
	for (size_t i = 0; i < work->next; i++) {
		json_object_del(work->rows[i], CF_LAST_REQUEST);
		work->suspect[i] = false;
		if (cf_flag(work->rows[i], "crashed"))
			work->progress[i].awaits_repeat = false;
	}
	work->lost = work->down = work->tested_lost = work->investigating = false;
	report_rows(work);
}

/* ---- repeats of one case at a time (base/attempts.h) ---- */

static bool can_go_on(const struct cf_runner *runner)
{
	return !*runner->stop && !runner->stopped[0];
}

static enum cf_alone alone_rule(const struct progress *progress)
{
	return cf_obstacles[cf_trial_last(&progress->trial)->obstacle].alone;
}

static bool has_example(const struct work *work, const struct progress *progress)
{
	for (size_t k = 0; alone_rule(progress) == CF_ALONE_EXAMPLE && k < work->next; k++)
		if (work->progress[k].is_example && cf_trials_are_alike(&progress->trial, &work->progress[k].trial))
			return true;
	return false;
}

/* If an obstacle does not recur, most cases like this one will pass too. They get one attempt, a few at a time. */
static void queue_similar(struct work *work, const struct progress *first)
{
	for (size_t i = 0; i < work->next; i++) {
		struct progress *other = &work->progress[i];

		other->queued = other != first && other->awaits_repeat && !other->was_queued &&
				!work->runner->items.v[i].staggered && alone_rule(other) == alone_rule(first) &&
				(alone_rule(first) == CF_ALONE_EACH ||
				 cf_trials_are_alike(&first->trial, &other->trial));
	}
}

/* If patience was all that the case needed, the rest of the run keeps it. */
static void repeat_alone(struct cf_runner *runner, struct work *work, size_t i)
{
	struct cf_limits *limits = runner->target->limits;
	struct progress *progress = &work->progress[i];
	bool was_patient = limits->patient, has_passed;

	queue_similar(work, progress);
	limits->patient = true;
	run_item(work, i, true);
	has_passed = alone_rule(progress) == CF_ALONE_NONE;
	progress->is_example = !has_passed && !progress->awaits_repeat && !cf_trial_decision(&progress->trial).doubt &&
			       !cf_trial_last(&progress->trial)->is_tolerated;
	if (has_passed) {
		work->repeating = true;
		run_shared(work, work->jobs / REPEAT_JOBS_DIVISOR);
		work->repeating = false;
	}
	limits->patient = was_patient ||
			  (progress->was_slow && has_passed && cf_trial_last(&progress->trial)->verdict != CF_FAIL);
	if (work->lost)
		handle_loss(runner, work);
}

static void finish_repeats(struct cf_runner *runner, struct work *work)
{
	for (size_t i = 0; i < work->next; i++) {
		struct progress *progress = &work->progress[i];

		while (progress->awaits_repeat && can_go_on(runner) && !has_example(work, progress))
			repeat_alone(runner, work, i);
		if (!progress->awaits_repeat)
			continue;
		if (has_example(work, progress)) {
			cf_trial_confirm(&progress->trial);
			json_decref(work->rows[i]);
			work->rows[i] = cf_trial_row(&progress->trial);
		} else {
			cf_row_leave_open(work->rows[i]);
		}
		progress->awaits_repeat = false;
		report_rows(work);
	}
}

/* ---- the opening sanity case ---- */

/* It is the first to produce and fetch, so it completes the search for readable versions. */
static void run_sanity(struct work *work)
{
	struct cf_limits *limits = work->runner->target->limits;
	int changes;

	work->next = work->end = 1;
	work->investigating = true;
	do {
		changes = limits->ceiling_changes;
		cf_trial_forget(&work->progress[0].trial);
		run_item(work, 0, false);
		json_t *step = cf_row_decisive_step(work->rows[0]);

		if (changes == limits->ceiling_changes && json_object_get(step, "unreadable"))
			cf_limits_avoid(limits, step);
		else if (cf_row_red(work->rows[0]))
			cf_defects_suspect(limits);
	} while (changes != limits->ceiling_changes && !work->lost);
	if (cf_row_red(work->rows[0]))
		limits->defects->are_suspect = false; /* avoiding them has not helped */
	work->investigating = false;
}

/* Returns the error of a Produce step whose valid record a broker's own rule has rejected, or NULL. */
static json_t *rule_rejection(json_t *step)
{
	json_t *got = json_object_get(step, "got");
	int error = cf_error_code(got);

	if (kw_api_key(cf_text(step, "api")) != KW_API_Produce)
		return NULL;
	return error == KW_ERR_INVALID_RECORD || error == KW_ERR_POLICY_VIOLATION ? got : NULL;
}

static void stop_unless_sane(struct cf_runner *runner, json_t *first, int topic_error)
{
	json_t *rejection = rule_rejection(cf_row_decisive_step(first));
	char error[400];

	/* The test validators must accept this record, so their cases go on to judge the rejection. */
	if (rejection && !runner->target->steered) {
		const char *detail = cf_text(cf_at(rejection, "recordErrors[0]"), "batchIndexErrorMessage");

		cf_row_leave_open(first);
		snprintf(runner->stopped, sizeof runner->stopped,
			 "Nothing can be tested: the broker rejects a plain text record with %s%s%.300s. If a record "
			 "validator does that, exempt the topics %s* from it, or test the validator with --policy.",
			 cf_error_text(rejection, error, sizeof error), *detail ? "; " : "", detail,
			 runner->target->profile->topicPrefix);
	} else if (cf_is_topic_limit(topic_error) && cf_row_verdict(first) == CF_INCONCLUSIVE) {
		snprintf(runner->stopped, sizeof runner->stopped,
			 "Nothing can be tested, because no topic can be created (%s). Meet the cluster's rule with "
			 "--topic-config, --topic-prefix or --replication-factor.", cf_text(first, "reason"));
	} else if (cf_row_kind(first) == CF_KIND_MISSING_ACL) {
		snprintf(runner->stopped, sizeof runner->stopped,
			 "Nothing can be tested: %s. Set --topic-prefix to a prefix that your ACLs allow, or grant "
			 "the ACLs that --dry-run lists.",
			 cf_text(first, "reason"));
	} else if (cf_row_verdict(first) == CF_INCONCLUSIVE) {
		snprintf(runner->stopped, sizeof runner->stopped,
			 "The initial sanity check (create, write and read a topic) could not run, so the run stopped; "
			 "use --skip 'sanity.*' to run the other cases.");
	}
	kt_clean(runner->stopped);
}

static void begin_supervised(struct cf_runner *runner, struct work *work)
{
	cf_watch_peers(runner->target);
	if (runner->items.n > 0 && strcmp(runner->items.v[0].instance.cas->family, "sanity") == 0) {
		run_sanity(work);
		if (work->lost)
			handle_loss(runner, work);
		work->investigating = true;
		finish_repeats(runner, work);
		work->investigating = false;
		if (can_go_on(runner))
			stop_unless_sane(runner, work->rows[0], work->progress[0].topic_error);
		report_rows(work);
	}
	runner->target->limits->learns_versions = false;
}

/* A repeat in the case's turn could not pass, so it comes at once, while the other cases wait at their gates. After one
 * that does not help, the rest are left to their turn. Returns false if the target is lost. */
static bool repeat_head_starts(struct cf_runner *runner, struct work *work)
{
	struct cf_limits *limits = runner->target->limits;
	bool was_patient = limits->patient, has_target = true, helps = true;

	limits->patient = true;
	for (size_t i = 0; i < runner->items.n && helps && can_go_on(runner); i++) {
		struct cf_head_start *start = &work->progress[i].head_start;

		if (!cf_head_start_renew(start))
			continue;
		has_target = cf_head_start_await(start);
		helps = start->gate.is_reached;
	}
	limits->patient = was_patient;
	return has_target;
}

/* Runs the cases that age up to their `age` steps. One that crashes the broker there starts again in its turn, when the
 * crash can be blamed on it. */
static void give_head_starts(struct cf_runner *runner, struct work *work)
{
	bool has_lost_target = false;

	for (size_t i = 0; i < runner->items.n && can_go_on(runner); i++) {
		if (cf_steps_have_verb(&runner->items.v[i].instance.cas->steps, "age"))
			cf_head_start_begin(&work->progress[i].head_start, &work->progress[i].trial);
		if (runner->jobs == 1)
			cf_head_start_await(&work->progress[i].head_start);
	}
	for (size_t i = 0; i < runner->items.n; i++)
		has_lost_target |= !cf_head_start_await(&work->progress[i].head_start);
	has_lost_target = has_lost_target || !repeat_head_starts(runner, work);
	if (!has_lost_target || cf_target_is_alive(runner->target))
		return;
	snprintf(runner->stopped, sizeof runner->stopped,
		 "The broker crashed or stopped responding while the aged.* cases wrote their data.");
	recover(runner);
}

/* A request can bring down a broker that no later case needs. */
static void check_peers(struct cf_runner *runner)
{
	struct kt_err err = {0};

	if (cf_await_peers(runner->target, runner->stop, &err))
		snprintf(runner->stopped, sizeof runner->stopped,
			 "Another broker went down during the run, and no case shows why: %.60s.", err.text);
}

json_t *cf_runner_run(struct cf_runner *runner)
{
	size_t n = runner->items.n;
	struct work work = {.runner = runner, .jobs = runner->jobs, .rows = calloc(n + 1, sizeof(json_t *)),
			    .suspect = calloc(n + 1, sizeof(bool)),
			    .progress = calloc(n + 1, sizeof(struct progress))};
	bool allocated = work.rows && work.suspect && work.progress;
	json_t *rows = json_array();

	cf_run_name_new(runner->name);
	pthread_mutex_init(&work.lock, NULL);
	for (size_t i = 0; allocated && i < n; i++)
		work.progress[i].trial = (struct cf_trial){.runner = runner, .index = i};
	if (allocated && runner->supervised && can_go_on(runner))
		begin_supervised(runner, &work);
	if (allocated)
		give_head_starts(runner, &work);
	while (allocated && work.next < n && can_go_on(runner)) {
		work.end = end_of_batch(&runner->items, work.next);
		/* Cases share their restarts only if they run together. */
		bool all_at_once = runner->paced && cf_instance_bounce(&runner->items.v[work.next].instance);

		run_shared(&work, all_at_once || work.end - work.next == 1 ? (int)(work.end - work.next) : work.jobs);
		if (work.lost)
			handle_loss(runner, &work);
		finish_repeats(runner, &work);
	}
	for (size_t i = work.next; allocated && i < n; i++)
		cf_head_start_abandon(&work.progress[i].head_start);
	if (allocated && runner->supervised && can_go_on(runner))
		check_peers(runner);
	for (size_t i = 0; i < work.next; i++) {
		json_array_append_new(rows, work.rows[i]);
		cf_trial_forget(&work.progress[i].trial);
	}
	free(work.rows);
	free(work.suspect);
	free(work.progress);
	pthread_mutex_destroy(&work.lock);
	return rows;
}

json_t *cf_item_run(const struct cf_item *item, const struct cf_target *target, uint64_t seed, bool strict)
{
	static const atomic_int never;
	struct cf_item copy = *item;
	struct cf_runner runner = {.target = target, .items = {&copy, 1}, .jobs = 1, .seed = seed, .strict = strict,
				   .stop = target->limits->stop ? target->limits->stop : &never};
	json_t *rows = cf_runner_run(&runner), *row = json_incref(json_array_get(rows, 0));

	json_decref(rows);
	return row;
}

void cf_runner_sweep(const struct cf_runner *runner, json_t *rows)
{
	struct kt_err err = {0};
	bool is_clean = cf_leftovers_sweep(runner->target, runner->name, &err);
	json_t *row;
	size_t i;

	json_array_foreach(rows, i, row)
		if (json_object_del(row, CF_LEFT_ONLY_TOPICS) == 0 && is_clean)
			json_object_del(row, "leftBehind");
	if (err.code)
		fprintf(stderr, "conformance run: warning: %s\n", err.text);
}
