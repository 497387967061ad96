#include <stdlib.h>
#include <string.h>

#include "lib/text/file.h"
#include "lib/text/opt.h"
#include "lib/text/table.h"
#include "loadgen/cli/commands.h"
#include "loadgen/cli/output.h"
#include "loadgen/run/around.h"
#include "loadgen/run/groups.h"
#include "loadgen/run/headline.h"
#include "loadgen/run/members.h"
#include "loadgen/run/merge.h"
#include "loadgen/run/phase_tables.h"
#include "loadgen/run/print.h"
#include "loadgen/run/report.h"
#include "loadgen/run/table.h"
#include "loadgen/run/workload_print.h"

static const char *out;

static const struct kt_opt options[] = {
	KT_STR('o', "out", "DIR", &out, "write result.json, report.html and the histogram logs to this directory"),
	KT_END,
};

static int clear_output(const char *dir, const struct kt_clearing *how, struct kt_err *err)
{
	return lg_output_clear(dir, NULL, how, err);
}

static const struct kt_cli cli = {
	.program = "loadgen merge",
	.args = "WORKER-DIR...|-",
	.min_args = 1,
	.max_args = -1,
	.about = "Combines the results of the workers (loadgen processes started with --worker) of one run. Counts and "
		 "histograms are summed without loss of precision. Each argument is a worker's output directory, or "
		 "the result.json in it. With -, the results are the lines that --json has printed into the "
		 "logs on the standard input.",
	.options = options,
	.clear_output = clear_output,
	.out = &out,
	.examples = "loadgen merge out/run/worker-* --out out/run\n"
		    "kubectl logs -l job-name=loadgen --tail=-1 | loadgen merge - --out out/run",
	.exits = {"no worker found a violation", "a worker found a violation, such as lost or duplicated records",
		  "invalid usage, a corrupt file, or a result that is missing, given twice or from another run", NULL,
		  "a worker's run is inconclusive, or the workers did not run at the same time"},
};

/* A result from the standard input has no histogram logs beside it. */
static int load_results(struct lg_results *results, char **given, size_t n, bool *has_logs, struct kt_err *err)
{
	for (size_t i = 0; i < n && !err->code; i++) {
		struct kt_json *result;

		if (strcmp(given[i], "-") == 0) {
			*has_logs = false;
			lg_merge_read_log(results, stdin, err);
		} else if ((result = lg_results_load(results, given[i], err))) {
			lg_merge_condense(result->root, err);
		}
	}
	return err->code;
}

static void add_row(struct kt_table *table, const json_t *phase)
{
	static const char *const counts[] = {"read", "lost", "duplicated", "corrupt"};
	static const char *const percentiles[] = {"p50", "p99", "p99.9", "max"};
	const json_t *response = json_object_get(json_object_get(phase, "latencyNs"), "response");
	const json_t *total = json_object_get(phase, "total");

	kt_table_add(table, "%s", lg_string(phase, "name"));
	kt_table_add(table, "%lld", lg_integer(json_object_get(phase, "records"), "acked"));
	kt_table_add(table, "%.1f", lg_number(json_object_get(phase, "perSecond"), "acked"));
	for (size_t i = 0; i < sizeof counts / sizeof *counts; i++) {
		if (json_object_get(total, counts[i]))
			kt_table_add(table, "%lld", lg_integer(total, counts[i]));
		else
			kt_table_add(table, "-");
	}
	for (size_t i = 0; i < sizeof percentiles / sizeof *percentiles; i++)
		kt_table_add(table, "%.3f", lg_number(response, percentiles[i]) / 1e6);
}

static void print_phase(const json_t *phase, FILE *to)
{
	json_t *errors = json_array();

	if (json_object_get(phase, "workload"))
		lg_workload_print_heading(phase, NULL, to);
	else if (json_object_get(phase, "group") || json_object_get(phase, "copy") ||
		 json_array_size(json_object_get(phase, "answers")) > 0)
		lg_printf(to, "\nphase %s\n", lg_string(phase, "name"));
	lg_workload_print(phase, to);
	lg_groups_print(phase, to);
	lg_error_table(errors, phase);
	lg_tables_print(errors, "  ", to);
	json_decref(errors);
}

static void print_merged(const void *merged, FILE *to)
{
	struct kt_table table;
	json_t *phase;
	size_t i;

	fprintf(to, "workers: %lld\n\n", lg_integer(merged, "workers"));
	kt_table_init(&table, "phase", "acked", "records/s", "read", "lost", "duplicated", "corrupt", "p50 ms", "p99",
		      "p99.9", "max", NULL);
	json_array_foreach (json_object_get(merged, "phases"), i, phase)
		add_row(&table, phase);
	kt_table_print(&table, to, 0);
	kt_table_fini(&table);
	json_array_foreach (json_object_get(merged, "phases"), i, phase)
		print_phase(phase, to);
	lg_report_verdict(merged, to);
}

static int merge(struct kt_json *results, size_t n, bool has_logs, struct kt_err *err)
{
	json_t *merged = lg_merge_results(results, n, err);
	int status = (int)lg_integer(merged, "exit");

	if (merged && (!out || kt_file_make_dir(out, err) == 0) &&
	    lg_merge_timelines(merged, results, n, has_logs, out, err) == 0) {
		lg_around_steps(merged);
		lg_headline_put(merged);
		print_merged(merged, stdout);
		if (out &&
		    (lg_result_write(merged, out, err) || lg_html_write_load(merged, print_merged, merged, out, err)))
			err->code = KT_ESYS;
		else
			kt_outdir_commit(merged);
	}
	json_decref(merged);
	return status;
}

int lg_cmd_merge(int argc, char **argv)
{
	struct lg_results results = {0};
	struct kt_err err = {0};
	bool has_logs = true;
	int status;

	if (!kt_cli_begin(&cli, &argc, argv, &status))
		return status;
	if (load_results(&results, argv + 1, (size_t)argc - 1, &has_logs, &err) == 0)
		status = merge(results.v, results.n, has_logs, &err);
	if (err.code) {
		kt_complain(cli.program, &err);
		status = err.code == KT_ENOMEM || err.code == KT_ESYS ? KT_EXIT_ENGINE : KT_EXIT_USAGE;
	}
	lg_results_fini(&results);
	return status;
}
