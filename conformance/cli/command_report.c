/* report: the matrix of several results, or one result in another format. */
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/cli/command.h"
#include "conformance/report/assess.h"
#include "conformance/report/output.h"
#include "conformance/run/runner/baseline_file.h"
#include "lib/text/file.h"
#include "lib/text/outdir.h"
#include "lib/text/wrap.h"

#define PROGRAM "conformance report"

static const char *const format_names[] = {"baseline", "text", "markdown", "junit", "tap", NULL};
enum { BASELINE, TEXT };

static const char *out_dir;
static int format = -1;

static const struct kt_opt options[] = {
	KT_STR('o', "out", "DIR", &out_dir, "directory for report.html"),
	KT_CHOICE(0, "format", "NAME", &format, format_names,
		  "instead of writing a page, print a result in this format. baseline has the few members that "
		  "`conformance run --baseline` needs, and merges any number of results and baselines of one broker. "
		  "text has all causes; markdown, junit and tap are as for `conformance run`"),
	KT_END
};

static int clear_output(const char *dir, const struct kt_clearing *how, struct kt_err *err)
{
	static const struct kt_output pages[] = {KT_OUTPUT_PAGES, {0}};
	struct kt_clearing own = kt_outdir_spare_kept(dir, NULL, how);

	/* A page that is kept with its result stays with it. */
	if (format >= 0 || (!how->out && !how->only_checks && kt_outdir_has_result(dir)))
		return 0;
	return kt_outdir_clear(dir, pages, &own, err);
}

static const struct kt_cli cli = {
	.program = PROGRAM, .args = "result.json...",
	.min_args = 1, .max_args = -1, .options = options,
	.clear_output = clear_output,
	.out = &out_dir,
	.about = "Writes an HTML page that compares the result.json files of several runs side by side, with one "
		 "table row for each case. With --format, prints one result in another format instead.",
	.examples =
		"conformance report out/run/result.json --format text\n"
		"conformance report out/1/result.json out/2/result.json --out out/matrix\n"
		"conformance report out/1/result.json --format baseline >baseline.json",
	.exits = {[KT_EXIT_USAGE] = "invalid usage, an input that is not a result.json, or a report that cannot be "
				    "written"},
};

/* Returns the relative path from --out to the directory of a file, new and with a final slash; or NULL. */
static json_t *way_to(const char *file)
{
	char from[PATH_MAX + 1], to[PATH_MAX], way[2 * PATH_MAX] = "";
	size_t shared = 0;

	if (!realpath(out_dir, from) || !realpath(file, to))
		return NULL;
	snprintf(from + strlen(from), sizeof "/", "%s", from[1] ? "/" : "");
	strrchr(to, '/')[1] = '\0';
	for (size_t i = 0; from[i] && from[i] == to[i]; i++)
		shared = from[i] == '/' ? i + 1 : shared;
	for (const char *slash = from + shared; (slash = strchr(slash, '/')); slash++)
		snprintf(way + strlen(way), sizeof way - strlen(way), "../");
	return json_sprintf("%s%s", way, to + shared);
}

static void write_page(json_t *results, char **files, struct kt_err *err)
{
	if (kt_file_make_dir(out_dir, err))
		return;
	for (size_t i = 0; i < json_array_size(results); i++)
		json_object_set_new(json_array_get(json_array_get(results, i), 0), CF_REPORT_BASE, way_to(files[i]));
	if (cf_output_write(out_dir, "report.html", cf_write_html_matrix, results, err))
		return;
	kt_outdir_commit(NULL);
	kt_put_clean(stdout, out_dir);
	puts("/report.html");
}

static bool write_format(json_t *result, const char *file)
{
	char path[PATH_MAX];

	if (format != TEXT)
		return cf_format_find(format_names[format])->write(stdout, result);
	snprintf(path, sizeof path, "%s", file);
	const char *dir = dirname(path);

	cf_text_summary(stdout, result, dir, true, false);
	cf_text_verdict(stdout, result, dir, false);
	return ferror(stdout) == 0;
}

static int print_baseline(int count, char **files)
{
	struct kt_err err = {0};
	json_t *merged = NULL;

	for (int i = 0; i < count && !err.code; i++) {
		struct cf_baseline baseline = {0};
		struct kt_err warning = {0};
		json_t *json = cf_baseline_load(&baseline, files[i], &warning, &err);

		if (warning.code)
			kt_complain(PROGRAM, &warning);
		if (merged && json)
			cf_baseline_merge(merged, json);
		else if (json)
			merged = json_incref(json);
		cf_store_fini(&baseline.store);
	}
	if (!err.code && (!cf_baseline_write(stdout, merged) || fflush(stdout)))
		kt_fail(&err, KT_EFILE, "cannot write the baseline to standard output");
	json_decref(merged);
	if (err.code)
		kt_complain(PROGRAM, &err);
	return err.code ? KT_EXIT_USAGE : KT_EXIT_OK;
}

static int print_result(int count, const char *file)
{
	struct kt_err err = {0};
	json_t *result = NULL;

	if (count != 1 || out_dir)
		kt_fail(&err, KT_EUSAGE, "--format prints one result: give exactly one result.json, and no --out");
	else
		result = cf_assess(cf_result_load(file, &err));
	if (result && (!write_format(result, file) || fflush(stdout)))
		kt_fail(&err, KT_EFILE, "cannot write the report to standard output");
	json_decref(result);
	if (err.code)
		kt_complain(PROGRAM, &err);
	return err.code ? KT_EXIT_USAGE : KT_EXIT_OK;
}

int cf_command_report(int argc, char **argv)
{
	struct kt_err err = {0};
	json_t *results;
	int status;

	if (!kt_cli_begin(&cli, &argc, argv, &status))
		return status;
	if (format >= 0 && format != TEXT)
		stdout = kt_unwrapped(stdout);
	if (format == BASELINE && !out_dir)
		return print_baseline(argc - 1, argv + 1);
	if (format >= 0)
		return print_result(argc - 1, argv[1]);
	results = json_array();
	if (!out_dir)
		kt_fail(&err, KT_EUSAGE, "no output directory: give --out DIR");
	for (int i = 1; i < argc && err.code == KT_OK; i++) {
		json_t *result = cf_assess(cf_result_load(argv[i], &err));

		if (result && json_array_append_new(results, cf_html_condense_take(result)))
			kt_fail(&err, KT_ENOMEM, "out of memory");
	}
	if (err.code == KT_OK)
		write_page(results, argv + 1, &err);
	json_decref(results);
	if (err.code)
		kt_complain(PROGRAM, &err);
	return err.code ? KT_EXIT_USAGE : KT_EXIT_OK;
}
