/* report: the matrix of several results. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "conformance/cli/command.h"
#include "conformance/report/output.h"
#include "lib/text/file.h"

#define PROGRAM "conformance report"

static const char *out_dir;

static const struct kt_opt options[] = {
	KT_STR(0, "out", "DIR", &out_dir, "where report.html goes"),
	KT_END
};

static const struct kt_cli cli = {
	.program = PROGRAM, .args = "result.json... --out DIR", .min_args = 1, .max_args = -1, .options = options,
	.about = "Writes an HTML page that compares results side by side, with a row for each case.",
	.examples = "  conformance report out/kafka/result.json out/mine/result.json --out out/matrix",
	.exits = {[KT_EXIT_USAGE] = "wrong usage, a file is no result, or the page cannot be written"},
};

/* A failure must not leave the page of other results. */
static void remove_page(void)
{
	char path[PATH_MAX];

	if (cf_path(path, sizeof path, "%s/report.html", out_dir))
		unlink(path);
}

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
	else
		remove_page();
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
