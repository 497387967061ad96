/* report.html: one static page whose script plots the result that is embedded in it. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/text/embed.h"
#include "lib/text/file.h"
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
