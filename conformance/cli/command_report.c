/* report: the matrix of several results. */
#include <stdio.h>
#include <stdlib.h>

#include "conformance/cli/command.h"
#include "conformance/report/output.h"
#include "lib/text/file.h"
#include "lib/text/outdir.h"

#define PROGRAM "conformance report"

static const char *out_dir;

static const struct kt_opt options[] = {
	KT_STR(0, "out", "DIR", &out_dir, "directory for report.html"),
	KT_END
};

static int clear_output(const struct kt_list *inputs, struct kt_err *err)
{
	static const struct kt_output pages[] = {KT_OUTPUT_PAGES, {0}};

	return out_dir ? kt_outdir_clear(out_dir, pages, inputs, err) : 0;
}

static const struct kt_cli cli = {
	.program = PROGRAM, .args = "result.json... --out DIR", .min_args = 1, .max_args = -1, .options = options,
	.clear_output = clear_output,
	.about = "Writes an HTML page that compares the result.json files of several runs side by side, with one "
		 "table row for each case.",
	.examples = "  conformance report out/kafka/result.json out/mine/result.json --out out/matrix",
	.exits = {[KT_EXIT_USAGE] = "invalid usage, an input that is not a result.json, or a report that cannot be "
				    "written"},
};

static void write_page(json_t *results, struct kt_err *err)
{
	if (kt_file_make_dir(out_dir, err) ||
	    cf_output_write(out_dir, "report.html", cf_write_html_matrix, results, err))
		return;
	kt_put_clean(stdout, out_dir);
	puts("/report.html");
}

int cf_command_report(int argc, char **argv)
{
	struct kt_err err = {0};
	json_t *results;
	int status;

	if (!kt_cli_begin(&cli, &argc, argv, &status))
		return status;
	results = json_array();
	if (!out_dir)
		kt_fail(&err, KT_EUSAGE, "no output directory: give --out DIR");
	for (int i = 1; i < argc && err.code == KT_OK; i++) {
		json_t *result = cf_result_load(argv[i], &err);

		if (result && json_array_append_new(results, cf_html_condense_take(result)))
			kt_fail(&err, KT_ENOMEM, "out of memory");
	}
	if (err.code == KT_OK)
		write_page(results, &err);
	json_decref(results);
	if (err.code)
		kt_complain(PROGRAM, &err);
	return err.code ? KT_EXIT_USAGE : KT_EXIT_OK;
}
