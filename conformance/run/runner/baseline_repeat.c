/* A case that has always passed may fail with a symptom that the baseline has in other cases. Either the old bug has
 * struck there for the first time, or a new bug looks like it. A new, steady bug fails every repeat, so one pass
 * settles the question.
 *
 * The repeats vary what an old bug may depend on: each has another seed, and the last one follows a restart if the run
 * has started the broker. A regression that is itself unsteady stays hidden. An old bug that lasts through all repeats
 * counts as new, until that run is merged into the baseline. */
#include "conformance/run/runner/baseline_repeat.h"

#include <stdlib.h>
#include <string.h>

#include "conformance/base/notice.h"
#include "conformance/base/vars.h"
#include "conformance/run/runner/baseline.h"
#include "conformance/run/runner/case_info.h"
#include "conformance/run/runner/rows.h"
#include "conformance/run/session/restart.h"
#include "conformance/target/launcher.h"

enum { ROUNDS = 3 };

/* A crash is repeated only on a broker that the run has started. Any other failure stays new once a repeat has had an
 * outage, which a later pass would hide. */
static bool is_due(const struct cf_runner *runner, const struct cf_item *item, json_t *row, bool had_outage)
{
	return row && !cf_row_has_passed_repeat(row) && cf_case_can_repeat(item->instance.cas) &&
	       !cf_flag(row, "unrestored") && (cf_row_is_crash(row) ? runner->target->is_own : !had_outage);
}

/* The caller frees the list. */
static struct cf_items select_due(const struct cf_runner *runner, json_t *rows, bool had_outage)
{
	struct cf_items due = {calloc(json_array_size(rows) + 1, sizeof *due.v), 0};

	for (size_t i = 0; due.v && i < runner->items.n && due.n < json_array_size(rows); i++)
		if (is_due(runner, &runner->items.v[i], cf_find_by(rows, "id", runner->items.v[i].instance.id),
			   had_outage))
			due.v[due.n++] = runner->items.v[i];
	for (size_t i = 0; i < due.n; i++) {
		due.v[i].stage = CF_OTHER_CASES;
		due.v[i].is_implied = false;
	}
	return due;
}

static void restart_launcher(struct cf_runner *runner)
{
	const struct cf_launcher *launcher = runner->target->profile->launcher;
	struct kt_err err = {0};

	if (!launcher || !cf_launcher_keeps_address(launcher))
		return;
	fputs("conformance run: restarting the broker, to see whether failures with known symptoms recur\n",
	      cf_notice());
	if (cf_bounce_broker(runner->target, false, &err) && err.code != KT_ELIMIT)
		snprintf(runner->stopped, sizeof runner->stopped, "The broker could not be restarted: %s.", err.text);
}

/* A case that crashes the broker now and then may have passed after its revival, so a round with an outage shows no
 * pass. Returns whether it had one. */
static bool run_round(struct cf_runner *runner, struct cf_items due, int round, json_t *rows)
{
	struct cf_runner again = *runner;
	json_t *repeat;
	size_t i;

	again.items = due;
	again.seed += (uint64_t)round;
	again.baseline = NULL;
	again.repeats_passes = true;
	again.on_row = NULL;
	again.on_stage = NULL;
	json_t *repeats = cf_runner_run(&again);

	cf_runner_sweep(&again, repeats);
	json_t *outage = cf_rows_find_outage(repeats);
	bool has_outage = outage != NULL;

	json_array_foreach (repeats, i, repeat)
		cf_row_add_repeat(cf_find_by(rows, "id", cf_text(repeat, "id")), repeat, has_outage ? outage : repeat);
	json_decref(repeats);
	runner->crashes = again.crashes;
	memcpy(runner->stopped, again.stopped, sizeof runner->stopped);
	return has_outage;
}

void cf_baseline_repeat(struct cf_runner *runner, json_t *rows)
{
	bool had_outage = false;

	for (int round = 1; round <= ROUNDS && !*runner->stop && !*runner->stopped; round++) {
		struct cf_items due = select_due(runner, rows, had_outage);

		if (due.n > 0 && round == ROUNDS)
			restart_launcher(runner);
		if (due.n > 0 && !*runner->stopped)
			had_outage |= run_round(runner, due, round, rows);
		free(due.v);
	}
}
