/* report.html: one static page whose script plots the result that is embedded in it. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/text/embed.h"
#include "lib/text/file.h"
#include "loadgen/run/phase_tables.h"
#include "loadgen/run/report.h"

KT_EMBED(lg_page_css, "loadgen/run/page.css");
KT_EMBED(lg_page_js, "loadgen/run/page.js");

/* Escapes '<', so that no string in the result can end the script element. */
static int put_json(const char *text, size_t n, void *out)
{
	for (size_t i = 0; i < n; i++) {
		if (text[i] == '<')
			fputs("\\u003c", out);
		else
			fputc(text[i], out);
	}
	return 0;
}

int lg_html_write(const json_t *result, const char *directory, struct kt_err *err)
{
	char path[1024];
	bool failed;
	FILE *out;

	snprintf(path, sizeof path, "%s/report.html", directory);
	out = fopen(path, "w");
	if (!out)
		return kt_fail(err, kt_write_failure(), "cannot write %s: %s", path, strerror(errno));
	fprintf(out,
		"<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n"
		"<meta name=\"viewport\" content=\"width=device-width\">\n<title>loadgen report</title>\n"
		"<style>\n%s</style>\n<body>\n<noscript>The plots need JavaScript; see result.json.</noscript>\n"
		"<script type=\"application/json\" id=\"result\">",
		lg_page_css);
	json_dump_callback(result, put_json, out, JSON_COMPACT);
	fprintf(out, "</script>\n<script>\n%s</script>\n</body>\n</html>\n", lg_page_js);
	failed = ferror(out);
	if (fclose(out) || failed)
		return kt_fail(err, kt_write_failure(), "cannot write %s: %s", path, strerror(errno));
	return 0;
}

/* A broker's error message need not be UTF-8, which JSON must be. */
static json_t *printed_text(void (*print)(const void *arg, FILE *out), const void *arg)
{
	char *text = NULL;
	size_t size;
	FILE *out = open_memstream(&text, &size);
	json_t *string;

	if (!out)
		return NULL;
	print(arg, out);
	fclose(out);
	string = json_string(text);
	if (!string && text) {
		for (char *c = text; *c; c++)
			if (*c & 0x80)
				*c = '?';
		string = json_string(text);
	}
	free(text);
	return string;
}

int lg_html_write_load(const json_t *result, void (*print)(const void *arg, FILE *out), const void *arg,
		       const char *directory, struct kt_err *err)
{
	json_t *page = json_copy((json_t *)result), *by_phase = json_array();
	const json_t *phase;
	size_t i;
	int rc;

	json_array_foreach (json_object_get(result, "phases"), i, phase) {
		json_t *tables = json_array();

		lg_workload_tables(tables, phase);
		lg_error_table(tables, phase);
		json_array_append_new(by_phase, tables);
	}
	if (json_object_set_new(page, "phaseTables", by_phase) ||
	    json_object_set_new(page, "terminal", printed_text(print, arg)))
		rc = kt_fail(err, KT_ENOMEM, "cannot write report.html: out of memory");
	else
		rc = lg_html_write(page, directory, err);
	json_decref(page);
	return rc;
}
