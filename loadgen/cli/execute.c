#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/text/file.h"
#include "lib/text/opt.h"
#include "lib/text/outdir.h"
#include "loadgen/cli/commands.h"
#include "loadgen/run/report.h"
#include "loadgen/measure/ticker.h"
#include "loadgen/workload/clock.h"

static void print_json(const json_t *result, struct kt_err *err)
{
	char *text = json_dumps(result, JSON_COMPACT);

	if (!text)
		kt_fail(err, KT_ENOMEM, "cannot print the result: out of memory");
	else if (puts(text) < 0 || fflush(stdout))
		kt_fail(err, KT_ESYS, "cannot print the result: %s", strerror(errno));
	free(text);
}

static bool is_whole(const struct lg_run *run)
{
	bool has_tested = lg_run_violations(run) > 0;

	for (int i = 0; i < run->plan->nphases; i++)
		has_tested |= run->phases[i].load.counters.acked + run->phases[i].load.counters.refused > 0;
	return has_tested && !lg_stopped() && (run->verified || !run->plan->verify);
}

static void print_report(const void *run, FILE *out)
{
	lg_report(run, out);
}

static int write_result(const char *program, const struct lg_run *run, const char *out, bool json)
{
	struct kt_err err = {0};
	json_t *result;

	if (!out && !json)
		return 0;
	result = lg_result_json(run);
	if (!is_whole(run))
		json_object_set_new(result, KT_FRAGMENT, json_true());
	if (out && lg_result_write(result, out, &err) == 0 &&
	    lg_html_write_load(result, print_report, run, out, &err) == 0)
		kt_outdir_commit(result);
	if (json)
		print_json(result, &err);
	if (err.code)
		kt_complain(program, &err);
	json_decref(result);
	return err.code;
}

/* What cannot be written is told before anything is sent. */
static int make_place(const struct lg_plan *plan, const char *out, struct kt_err *err)
{
	int rc = kt_file_make_dir(out, err);

	for (int i = 0; i < plan->nphases && rc == 0; i++)
		rc = lg_ticker_try(&plan->phases[i], out, err);
	return rc;
}

int lg_execute(const char *program, struct lg_plan *plan, const struct lg_output *output)
{
	const char *out = output->dir;
	struct lg_run_opts opts = {.out = out, .progress = isatty(STDERR_FILENO), .tell_phases = true,
				   .tell_steps = output->steps};
	struct kt_err err = {0};
	struct lg_run run = {0};
	char own[900];
	int status;

	if (out && plan->worker.count > 0) {
		snprintf(own, sizeof own, "%s/worker-%d", out, plan->worker.index);
		opts.out = out = own;
	}
	if (lg_plan_divide(plan, &err) || (out && make_place(plan, out, &err)) || lg_run(&run, plan, &opts, &err)) {
		kt_complain(program, &err);
		status = lg_exit_of(&err);
	} else {
		lg_report(&run, stdout);
		status = lg_run_exit(&run);
		if (write_result(program, &run, out, output->json) &&
		    (status == KT_EXIT_OK || status == KT_EXIT_INCOMPLETE))
			status = KT_EXIT_USAGE;
	}
	lg_run_fini(&run);
	return status;
}
