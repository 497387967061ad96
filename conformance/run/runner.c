#include "conformance/run/runner.h"

#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/run/crash.h"
#include "conformance/run/redact.h"
#include "conformance/suite/access.h"

enum { STALLED_MS = 300, POLL_MS = 2, MAX_CRASHES = 25 };

struct work {
	const struct cf_runner *runner;
	pthread_mutex_t lock;        /* guards all below */
	size_t next;                 /* item that the next free thread takes */
	size_t told;                 /* rows that on_row has seen */
	size_t end;                  /* of the items that now run side by side */
	int64_t last_start;          /* kc_now_ms() when item next - 1 began */
	bool lost;                   /* the target is gone; rows are held back until the culprit is known */
	bool down;                   /* it has refused a connection, so it crashed even if it is back */
	bool investigating;          /* the suspects of a crash run again; rows are held back */
	bool *suspect;               /* of each item: it was running when the target was lost */
	json_t **rows;
};

static json_t *disabled_row(const struct cf_item *item)
{
	char reason[200];

	if (strcmp(item->disabled_by, CF_NOT_DESTRUCTIVE) == 0)
		snprintf(reason, sizeof reason, "%s", item->disabled_by);
	else
		snprintf(reason, sizeof reason, "skipped by the pattern \"%.140s\" in --skip or in the profile",
			 item->disabled_by);
	return json_pack("{s:s, s:s, s:o, s:s, s:i, s:[]}", "id", item->instance.id, "verdict", "disabled", "reason",
			 cf_clean_json(reason), "alternative", "", "ms", 0, "steps");
}

json_t *cf_item_run(const struct cf_item *item, const struct cf_target *target, const char *run_name, size_t index,
		    uint64_t seed, bool strict)
{
	json_t *row = item->disabled ? disabled_row(item)
				     : cf_instance_run(&item->instance, target, run_name, index, seed);

	cf_row_describe(row, &item->instance);
	cf_policy(row, target->profile, strict);
	return row;
}

static void report_rows(struct work *work)
{
	const struct cf_runner *runner = work->runner;

	while (work->told < runner->items.n && work->rows[work->told]) {
		runner->on_row(runner->arg, work->rows[work->told], work->told + 1, runner->items.n);
		work->told++;
	}
}

/* A crash looks like a closed connection, which is what many frame cases expect, so those are checked too. */
static bool target_is_lost(const struct cf_runner *runner, size_t i, json_t *row)
{
	const struct cf_item *item = &runner->items.v[i];
	enum cf_verdict verdict = cf_row_verdict(row);

	if (!runner->supervised || verdict == CF_UNSUPPORTED || verdict == CF_DISABLED)
		return false;
	return (verdict != CF_PASS || item->staggered || item->alone || json_object_get(row, "leftBehind")) &&
	       !cf_target_is_alive(runner->target);
}

/* Runs an item and stores its row. If the target was lost meanwhile, the item becomes a suspect. */
static void run_item(struct work *work, size_t i, const char *run_name)
{
	const struct cf_runner *runner = work->runner;
	const struct cf_item *item = &runner->items.v[i];
	struct cf_trail trail;
	bool down, lost;
	json_t *row;

	cf_trail_begin(&trail, runner->target);
	row = cf_item_run(item, runner->target, run_name, i, runner->seed, runner->strict);
	lost = target_is_lost(runner, i, row);
	/* A case that changes the cluster may stop the broker on purpose. */
	down = runner->supervised && trail.refused && !cf_case_changes_cluster(item->instance.cas);
	if (lost || down) {
		json_object_set_new(row, CF_LAST_REQUEST, cf_trail_request(&trail));
		row = cf_redact_take(row);
	}
	cf_trail_end(&trail);

	pthread_mutex_lock(&work->lock);
	work->rows[i] = row;
	work->suspect[i] = lost || down;
	work->lost |= lost || down;
	work->down |= down;
	if (!work->lost && !work->investigating)
		report_rows(work);
	pthread_mutex_unlock(&work->lock);
}

static bool must_wait(const struct work *work)
{
	return work->runner->supervised && work->next > 0 && work->next < work->end &&
	       work->runner->items.v[work->next].staggered && !work->rows[work->next - 1] &&
	       kc_now_ms() - work->last_start < STALLED_MS;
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
	taken = work->next < work->end && !work->lost && !*work->runner->stop;
	if (taken) {
		*i = work->next++;
		work->last_start = kc_now_ms();
	}
	pthread_mutex_unlock(&work->lock);
	return taken;
}

static void *work_off(void *arg)
{
	struct work *work = arg;
	size_t i;

	while (take_item(work, &i))
		run_item(work, i, work->runner->name);
	return NULL;
}

static void run_shared(struct work *work)
{
	int jobs = work->end - work->next > 1 ? work->runner->jobs : 1, started = 0;
	pthread_t *threads = jobs > 1 ? calloc((size_t)jobs, sizeof *threads) : NULL;

	while (threads && started < jobs && pthread_create(&threads[started], NULL, work_off, work) == 0)
		started++;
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
	       items->v[end].staggered == items->v[first].staggered)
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
	char name[CF_RUN_NAME_SIZE + 10];
	json_t *alone;

	snprintf(name, sizeof name, "%s-alone", runner->name);
	json_decref(work->rows[i]);
	work->lost = false;
	run_item(work, i, name);
	if (!work->lost)
		return false;
	alone = json_pack("[O]", work->rows[i]);
	blame(runner, work, alone);
	json_decref(alone);
	recover(runner);
	return true;
}

/* After a recovery, several suspects run again one at a time: the innocent ones get their verdicts, and the culprit is
 * established. If none of them crashes the target alone, the first guess stands. */
static void investigate(struct cf_runner *runner, struct work *work)
{
	json_t *suspects = json_array(), *guess;
	size_t guessed = 0;
	bool convicted = false;

	for (size_t i = work->told; i < work->next; i++)
		if (work->suspect[i])
			json_array_append(suspects, work->rows[i]);
	guess = json_array_get(suspects, blame(runner, work, suspects));
	work->investigating = recover(runner) && json_array_size(suspects) > 1;
	for (size_t i = work->told; work->investigating && i < work->next; i++) {
		if (work->rows[i] == guess)
			guessed = i;
		if (work->suspect[i] && !runner->stopped[0] && !*runner->stop)
			convicted |= crashes_alone(runner, work, i);
	}
	if (work->investigating && !convicted) {
		json_decref(work->rows[guessed]);
		work->rows[guessed] = json_incref(guess);
	} else if (convicted && work->rows[guessed] == guess) {
		cf_acquit(guess);
	}
	json_decref(suspects);
}

static void handle_loss(struct cf_runner *runner, struct work *work)
{
	/* With the cases' connections closed, a broker that was only at its connection limit responds again. */
	if (work->down || !cf_target_is_alive(runner->target))
		investigate(runner, work);
	for (size_t i = work->told; i < work->next; i++) {
		json_object_del(work->rows[i], CF_LAST_REQUEST);
		work->suspect[i] = false;
	}
	work->lost = work->down = work->investigating = false;
	report_rows(work);
}

static void supervise(struct cf_runner *runner, struct work *work)
{
	json_t *first = work->rows[0];
	bool sanity = strcmp(cf_text(first, "family"), "sanity") == 0;

	if (work->lost) {
		handle_loss(runner, work);
	} else if (sanity && cf_row_kind(first) == CF_KIND_MISSING_ACL) {
		snprintf(runner->stopped, sizeof runner->stopped,
			 "Nothing can be tested: %s. Set --topic-prefix to a prefix that your ACLs allow, or grant "
			 "the ACLs that --dry-run lists.",
			 cf_text(first, "reason"));
	} else if (sanity && cf_row_verdict(first) == CF_INCONCLUSIVE) {
		snprintf(runner->stopped, sizeof runner->stopped,
			 "The initial sanity check (create, write and read a topic) could not run, so the run stopped; "
			 "use --skip 'sanity.*' to run the other cases.");
	}
}

json_t *cf_runner_run(struct cf_runner *runner)
{
	size_t n = runner->items.n;
	struct work work = {.runner = runner, .rows = calloc(n + 1, sizeof(json_t *)),
			    .suspect = calloc(n + 1, sizeof(bool))};
	json_t *rows = json_array();

	cf_run_name_new(runner->name);
	pthread_mutex_init(&work.lock, NULL);
	while (work.rows && work.suspect && work.next < n && !*runner->stop && !runner->stopped[0]) {
		work.end = end_of_batch(&runner->items, work.next);
		run_shared(&work);
		if (runner->supervised)
			supervise(runner, &work);
	}
	for (size_t i = 0; i < work.told; i++)
		json_array_append_new(rows, work.rows[i]);
	free(work.rows);
	free(work.suspect);
	pthread_mutex_destroy(&work.lock);
	return rows;
}
