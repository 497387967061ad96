#include "lib/text/file.h"
#include "lib/text/opt.h"
#include "lib/text/outdir.h"
#include "loadgen/cli/commands.h"
#include "loadgen/run/comparison.h"
#include "loadgen/run/merge.h"
#include "loadgen/run/report.h"

static const char *out;

static const struct kt_opt options[] = {
	KT_STR('o', "out", "DIR", &out, "write report.html, with the tables and plots, to this directory"),
	KT_END,
};

static int clear_output(const char *dir, const struct kt_clearing *how, struct kt_err *err)
{
	static const struct kt_output pages[] = {KT_OUTPUT_PAGES, {0}};

	if (kt_outdir_has_result(dir))
		return kt_fail(err, KT_EUSAGE,
			       "--out would replace the page of the result in %s; choose another directory", dir);
	return kt_outdir_clear(dir, pages, how, err);
}

static const struct kt_cli cli = {
	.program = "loadgen report",
	.args = "A.json B.json...",
	.min_args = 2,
	.max_args = LG_COMPARED_MAX,
	.about = "Puts the results of several loads side by side, such as those before and after an upgrade. Each "
		 "argument is a result.json of loadgen produce, run or merge, or its directory. The report gives no "
		 "verdict, because single loads cannot tell a difference from noise; loadgen cost can.",
	.options = options,
	.clear_output = clear_output,
	.out = &out,
	.examples = "loadgen report out/before/result.json out/after/result.json --out out/both",
	.exits = {"the report was written, whatever the results say", NULL,
		  "invalid usage, or a file that is corrupt or not the result of a load",
		  "the page cannot be written, or out of memory"},
};

static void report(const struct lg_results *results, struct kt_err *err)
{
	json_t *comparison = lg_comparison_new(results->v, results->n, err);

	if (comparison && (!out || kt_file_make_dir(out, err) == 0)) {
		lg_comparison_print(comparison, stdout);
		if (out && lg_html_write(comparison, out, err))
			err->code = KT_ESYS;
		else
			kt_outdir_commit(NULL);
	}
	json_decref(comparison);
}

int lg_cmd_report(int argc, char **argv)
{
	struct lg_results results = {0};
	struct kt_err err = {0};
	int status;

	if (!kt_cli_begin(&cli, &argc, argv, &status))
		return status;
	for (int i = 1; i < argc && !err.code; i++)
		lg_results_load(&results, argv[i], &err);
	if (!err.code)
		report(&results, &err);
	lg_results_fini(&results);
	if (!err.code)
		return KT_EXIT_OK;
	kt_complain(cli.program, &err);
	return err.code == KT_ENOMEM || err.code == KT_ESYS ? KT_EXIT_ENGINE : KT_EXIT_USAGE;
}
