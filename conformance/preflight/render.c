/* The result for people. The terminal shortens lists and only counts notes; the page has everything. */
#include "conformance/base/member.h"
#include "conformance/preflight/report.h"
#include "conformance/report/xml.h"

enum { RESOURCES_SHOWN = 3, COMMANDS_SHOWN = 3 };

static bool has_severity(json_t *finding, const char *severity)
{
	return strcmp(cf_text(finding, "severity"), severity) == 0;
}

static void put_count(FILE *out, const char *before, json_int_t n, const char *noun)
{
	fprintf(out, "%s%lld %s%s", before, n, noun, n == 1 ? "" : "s");
}

/* Has no character that HTML would interpret. */
static void put_scope(FILE *out, json_t *result)
{
	json_t *checked = json_object_get(result, "checked");

	fprintf(out, "Kafka %s to %s", cf_text(result, "from"), cf_text(result, "to"));
	put_count(out, ": read ", cf_integer(checked, "brokers", 0), "broker");
	put_count(out, ", ", cf_integer(checked, "controllers", 0), "controller");
	put_count(out, ", ", cf_integer(checked, "topics", 0), "topic");
	if (cf_integer(checked, "requests", 0))
		put_count(out, ", ", cf_integer(checked, "requests", 0), "captured request");
}

/* ---- the terminal ---- */

static void print_remedy(FILE *out, const char *remedy)
{
	int commands = -1; /* the first line is the advice */

	for (const char *line = remedy; *line; commands++) {
		int length = (int)strcspn(line, "\n");

		if (commands < COMMANDS_SHOWN)
			fprintf(out, "    %.*s\n", length, line);
		line += length + (line[length] == '\n');
	}
	if (commands > COMMANDS_SHOWN)
		fprintf(out, "    # and %d more, which --json and --out list\n", commands - COMMANDS_SHOWN);
}

static void print_finding(FILE *out, json_t *finding)
{
	json_t *resources = json_object_get(finding, "resources");
	size_t n = json_array_size(resources);

	fprintf(out, "\n%s at %s: %s", has_severity(finding, "blocker") ? "BLOCKER" : "Review",
		cf_text(finding, "when"), cf_text(finding, "config"));
	for (size_t i = 0; i < n && i < RESOURCES_SHOWN; i++)
		fprintf(out, "%s%s", i ? ", " : " (", json_string_value(json_array_get(resources, i)));
	if (n > RESOURCES_SHOWN)
		fprintf(out, " and %zu more", n - RESOURCES_SHOWN);
	fprintf(out, ")\n  %s\n", cf_text(finding, "effect"));
	if (*cf_text(finding, "detail"))
		fprintf(out, "  %s\n", cf_text(finding, "detail"));
	print_remedy(out, cf_text(finding, "remedy"));
}

bool cf_preflight_write_text(FILE *out, json_t *result)
{
	json_t *not_checked = json_object_get(result, "notChecked"), *item;
	int notes = 0;
	size_t i;

	put_scope(out, result);
	fputc('\n', out);
	json_array_foreach (json_object_get(result, "findings"), i, item) {
		if (has_severity(item, "note"))
			notes++;
		else
			print_finding(out, item);
	}
	fputs("\nNot checked:\n", out);
	json_array_foreach (not_checked, i, item)
		fprintf(out, "  %s: %s\n", cf_text(item, "what"), cf_text(item, "how"));
	fprintf(out, "\n%s", cf_text(result, "headline"));
	put_count(out, " (", notes, "harmless change");
	put_count(out, ", ", (json_int_t)json_array_size(not_checked), "item");
	fputs(" not checked)\n", out);
	return !ferror(out);
}

/* ---- the page ---- */

static void put_finding(FILE *out, json_t *finding)
{
	json_t *resources = json_object_get(finding, "resources"), *resource;
	bool is_note = has_severity(finding, "note");
	const char *color = has_severity(finding, "blocker") ? "fail" : "inconclusive";
	size_t i;

	fprintf(out, "<details class=\"target\"%s><summary><span class=\"v %s\">%s at %s</span> ",
		is_note ? "" : " open", is_note ? "disabled" : color, cf_text(finding, "severity"),
		cf_text(finding, "when"));
	cf_xml_wrap(out, "<b>", cf_text(finding, "config"), "</b></summary>");
	cf_xml_wrap(out, "<dl><dt>Effect</dt><dd>", cf_text(finding, "effect"), "</dd>");
	if (*cf_text(finding, "detail"))
		cf_xml_wrap(out, "<dt>Detail</dt><dd>", cf_text(finding, "detail"), "</dd>");
	fprintf(out, "<dt>Affects %zu</dt><dd>", json_array_size(resources));
	json_array_foreach (resources, i, resource)
		cf_xml_wrap(out, i ? ", " : "", json_string_value(resource), "");
	cf_xml_wrap(out, "</dd><dt>Remedy</dt><dd><pre>", cf_text(finding, "remedy"), "</pre></dd></dl></details>\n");
}

bool cf_preflight_write_html(FILE *out, json_t *result)
{
	json_t *item;
	size_t i;

	cf_html_begin(
		out, "kassay conformance preflight",
		".target { margin: 8px 0; padding: 8px 16px; } .target b { color: var(--text); }\n"
		".target dd { max-height: 12em; overflow: auto; } .target pre { margin: 0; white-space: pre-wrap; }\n");
	fputs("<header><h1>", out);
	put_scope(out, result);
	fprintf(out, "</h1><p class=\"headline\" data-exit=\"%lld\">", cf_integer(result, "exitCode", 0));
	cf_xml_wrap(out, "", cf_text(result, "headline"), "</p></header>\n<main>\n");
	json_array_foreach (json_object_get(result, "findings"), i, item)
		if (!has_severity(item, "note"))
			put_finding(out, item);
	fputs("<h2>Not checked</h2>\n<ul>\n", out);
	json_array_foreach (json_object_get(result, "notChecked"), i, item) {
		cf_xml_wrap(out, "<li><b>", cf_text(item, "what"), "</b>: ");
		cf_xml_wrap(out, "", cf_text(item, "how"), "</li>\n");
	}
	fputs("</ul>\n<h2>Harmless changes</h2>\n", out);
	json_array_foreach (json_object_get(result, "findings"), i, item)
		if (has_severity(item, "note"))
			put_finding(out, item);
	fputs("</main></body></html>\n", out);
	return !ferror(out);
}
