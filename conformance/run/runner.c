#include "conformance/run/runner.h"

#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/run/crash.h"

enum { STALLED_MS = 300, POLL_MS = 2 };

struct work {
	const struct cf_runner *runner;
	pthread_mutex_t lock;        /* guards all below */
	size_t next;                 /* item that the next free thread takes */
	size_t told;                 /* rows that on_row has seen */
	size_t end;                  /* of the items that now run side by side */
	int64_t last_start;          /* kc_now_ms() when item next - 1 began */
	bool lost;                   /* the target is gone; rows are held back until the culprit is known */
	bool *suspect;               /* of each item: it was running when the target was lost */
	json_t **rows;
};

static json_t *disabled_row(const struct cf_item *item)
{
	char reason[200];

	if (strcmp(item->disabled_by, CF_NOT_DESTRUCTIVE) == 0)
		snprintf(reason, sizeof reason, "%s", item->disabled_by);
	else
		snprintf(reason, sizeof reason, "left out by \"%.160s\"", item->disabled_by);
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

static json_t *run_item(const struct work *work, size_t i)
{
	const struct cf_runner *runner = work->runner;

	return cf_item_run(&runner->items.v[i], runner->target, runner->name, i, runner->seed, runner->strict);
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

static void finish(struct work *work, size_t i, json_t *row)
{
	bool lost = target_is_lost(work->runner, i, row);

	pthread_mutex_lock(&work->lock);
	work->rows[i] = row;
	work->suspect[i] = lost;
	work->lost |= lost;
	if (!work->lost)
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
		finish(work, i, run_item(work, i));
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

static void supervise(struct cf_runner *runner, struct work *work)
{
	json_t *first = work->rows[0];
	bool sanity = strcmp(cf_text(first, "family"), "sanity") == 0;

	/* With the cases' connections closed, a broker that was only at its connection limit responds again. */
	if (work->lost && cf_target_is_alive(runner->target)) {
		work->lost = false;
		memset(work->suspect, 0, work->next * sizeof *work->suspect);
		report_rows(work);
	}
	if (work->lost) {
		json_t *suspects = json_array();

		for (size_t i = 0; i < work->next; i++)
			if (work->suspect[i])
				json_array_append(suspects, work->rows[i]);
		cf_blame_crash(suspects, runner->items.v[work->end - 1].staggered, runner->stopped,
			       sizeof runner->stopped);
		json_decref(suspects);
		report_rows(work);
	} else if (sanity && strstr(cf_text(first, "reason"), "missing ACL")) {
		snprintf(runner->stopped, sizeof runner->stopped,
			 "Nothing can be tested: %s. Choose --topic-prefix, or grant the ACLs that --dry-run lists.",
			 cf_text(first, "reason"));
	} else if (sanity && cf_row_verdict(first) == CF_INCONCLUSIVE) {
		snprintf(runner->stopped, sizeof runner->stopped,
			 "The sanity case could not run, so the run stopped; --skip 'sanity.*' runs the others.");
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
