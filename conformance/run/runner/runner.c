#include "conformance/run/runner/runner.h"

#include <stdio.h>
#include <stdlib.h>

#include "conformance/base/notice.h"
#include "conformance/run/rules/readers.h"
#include "conformance/run/runner/crash.h"
#include "conformance/run/runner/execute.h"
#include "conformance/run/session/deletions.h"
#include "conformance/run/session/leftovers.h"

/* A request can bring down a broker that no later case needs. */
static void check_peers(struct cf_runner *runner)
{
	struct kt_err err = {0};

	if (cf_await_peers(runner->target, runner->stop, &err))
		snprintf(runner->stopped, sizeof runner->stopped,
			 "Another broker went down during the run, and no case shows why: %.60s.", err.text);
}

/* No case was running, or none has noticed the crash. */
static void stop_for_crash(struct cf_runner *runner)
{
	struct kt_err err = {0};

	cf_crash_watch_clear_stop(runner->target->limits->crash_watch);
	if (cf_recover(runner->target, runner->stop, &err) == 0)
		cf_may_risk_crash(runner->target, &err);
	snprintf(runner->stopped, sizeof runner->stopped,
		 "A broker went down during the run, and no case shows why. The run stopped: %s.", err.text);
}

static bool watches_peers(const struct cf_runner *runner)
{
	return runner->supervised && !*runner->stop && !runner->stopped[0];
}

json_t *cf_runner_run(struct cf_runner *runner)
{
	kc_run_name_new(runner->name);
	for (size_t i = 0; i < runner->items.n; i++)
		runner->items.v[i].has_ended = runner->items.v[i].is_reported = false;
	if (watches_peers(runner))
		cf_watch_peers(runner->target);
	runner->readers = runner->supervised ? cf_readers_new(runner->jobs) : NULL;
	json_t *rows = cf_execute(runner);

	cf_readers_free(runner->readers);
	runner->readers = NULL;
	if (runner->supervised && !runner->stopped[0] && cf_limits_crashed(runner->target->limits))
		stop_for_crash(runner);
	if (watches_peers(runner))
		check_peers(runner);
	return rows;
}

json_t *cf_rows_find_outage(json_t *rows)
{
	json_t *row;
	size_t i;

	json_array_foreach(rows, i, row)
		if (json_object_get(row, "foundIn") && cf_row_red(row))
			return row;
	return NULL;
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

/* Returns whether no topic of that run is left. `warned` has the last warning, which is not repeated. */
static bool sweep_run(const struct cf_target *target, const char *run_name, struct kt_err *warned)
{
	struct kt_err err = {0};
	bool is_clean = cf_leftovers_sweep(target, run_name, &err);

	if (err.code && strcmp(err.text, warned->text) != 0) {
		fprintf(cf_notice(), "conformance run: warning: %s\n", err.text);
		*warned = err;
	}
	return is_clean;
}

void cf_runner_sweep(const struct cf_runner *runner, json_t *rows)
{
	struct kt_err warned = {0};

	cf_deletions_flush(runner->target);
	bool is_clean = sweep_run(runner->target, runner->name, &warned);
	json_t *row, *trial_run;
	size_t i;

	json_array_foreach(runner->target->limits->trial_runs, i, trial_run)
		sweep_run(runner->target, json_string_value(trial_run), &warned);
	json_array_clear(runner->target->limits->trial_runs);
	json_array_foreach(rows, i, row)
		if (json_object_del(row, CF_LEFT_ONLY_TOPICS) == 0 && is_clean)
			json_object_del(row, "leftBehind");
}
