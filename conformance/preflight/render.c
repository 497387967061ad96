/* The result for people. The terminal shortens lists and only counts notes; the page has everything. */
#include "conformance/base/member.h"
#include "conformance/preflight/report.h"
#include "conformance/report/xml.h"

enum { RESOURCES_SHOWN = 3, CLIENTS_SHOWN = 10, REMEDY_LINES_SHOWN = 5 };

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
	if (cf_integer(checked, "loggedRequests", 0))
		put_count(out, ", ", cf_integer(checked, "loggedRequests", 0), "logged request");
}

typedef void put_fn(FILE *out, const char *before, const char *text, const char *after);

static void put_plain(FILE *out, const char *before, const char *text, const char *after)
{
	fprintf(out, "%s%s%s", before, text, after);
}

static void put_client(FILE *out, json_t *client, put_fn *put)
{
	put(out, "client ", *cf_text(client, "id") ? cf_text(client, "id") : "without an id", "");
	if (*cf_text(client, "address"))
		put(out, " at ", cf_text(client, "address"), "");
	if (*cf_text(client, "principal"))
		put(out, " as ", cf_text(client, "principal"), "");
}

/* Two sentences, with no character that HTML would interpret. */
static void put_finalizing(FILE *out, json_t *result)
{
	json_t *rollback = json_object_get(result, "rollback"), *feature;
	json_t *features = json_object_get(json_object_get(result, "finalize"), "features");
	size_t i;

	if (features && json_is_true(json_object_get(rollback, "possible")))
		fprintf(out, "Until you finalize, the cluster can return to Kafka %s or later.",
			cf_text(rollback, "oldestRelease"));
	else
		fprintf(out, "The finalized features need Kafka %s or later.", cf_text(rollback, "oldestRelease"));
	json_array_foreach (features, i, feature)
		fprintf(out, "%s%s to %lld", i ? ", " : " Finalizing raises ", cf_text(feature, "name"),
			cf_integer(feature, "to", 0));
	if (features)
		fputc('.', out);
}

static const char *finalize_command(json_t *result)
{
	return cf_text(json_object_get(result, "finalize"), "command");
}

static const char *severity_label(json_t *finding)
{
	if (has_severity(finding, "blocker"))
		return "BLOCKER";
	return json_is_true(json_object_get(finding, "likely")) ? "LIKELY HARM" : "Review";
}

/* ---- the terminal ---- */

static void print_remedy(FILE *out, const char *remedy)
{
	int lines = 0;

	for (const char *line = remedy; *line; lines++) {
		int length = (int)strcspn(line, "\n");

		if (lines < REMEDY_LINES_SHOWN)
			fprintf(out, "    %.*s\n", length, line);
		line += length + (line[length] == '\n');
	}
	if (lines > REMEDY_LINES_SHOWN)
		fprintf(out, "    # and %d more, which --json and --out list\n", lines - REMEDY_LINES_SHOWN);
}

static void print_clients(FILE *out, json_t *clients)
{
	size_t n = json_array_size(clients);

	for (size_t i = 0; i < n && i < CLIENTS_SHOWN; i++) {
		fputs("  - ", out);
		put_client(out, json_array_get(clients, i), put_plain);
		fputc('\n', out);
	}
	if (n > CLIENTS_SHOWN)
		fprintf(out, "  - and %zu more, which --json and --out list\n", n - CLIENTS_SHOWN);
}

static void print_finding(FILE *out, json_t *finding)
{
	json_t *resources = json_object_get(finding, "resources");
	size_t n = json_array_size(resources);

	fprintf(out, "\n%s at %s: %s", severity_label(finding), cf_text(finding, "when"), cf_text(finding, "config"));
	for (size_t i = 0; i < n && i < RESOURCES_SHOWN; i++)
		fprintf(out, "%s%s", i ? ", " : " (", json_string_value(json_array_get(resources, i)));
	if (n > RESOURCES_SHOWN)
		fprintf(out, " and %zu more", n - RESOURCES_SHOWN);
	fprintf(out, ")\n  %s\n", cf_text(finding, "effect"));
	if (*cf_text(finding, "detail"))
		fprintf(out, "  %s\n", cf_text(finding, "detail"));
	print_clients(out, json_object_get(finding, "clients"));
	print_remedy(out, cf_text(finding, "remedy"));
}

static void print_finalizing(FILE *out, json_t *result)
{
	const char *command = finalize_command(result);
	json_t *finding;
	size_t i;

	fputc('\n', out);
	put_finalizing(out, result);
	fputc('\n', out);
	json_array_foreach (json_object_get(result, "findings"), i, finding)
		if (strcmp(cf_text(finding, "id"), "static-quorum") == 0)
			return; /* its remedy has shown the command */
	if (*command)
		fprintf(out, "    # once every node runs %s: %s\n", cf_text(result, "to"), command);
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
	if (json_is_object(json_object_get(result, "rollback")))
		print_finalizing(out, result);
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
		is_note ? "" : " open", is_note ? "disabled" : color,
		json_is_true(json_object_get(finding, "likely")) ? "likely harm" : cf_text(finding, "severity"),
		cf_text(finding, "when"));
	cf_xml_wrap(out, "<b>", cf_text(finding, "config"), "</b></summary>");
	cf_xml_wrap(out, "<dl><dt>Effect</dt><dd>", cf_text(finding, "effect"), "</dd>");
	if (*cf_text(finding, "detail"))
		cf_xml_wrap(out, "<dt>Detail</dt><dd>", cf_text(finding, "detail"), "</dd>");
	fprintf(out, "<dt>Affects %zu</dt><dd>", json_array_size(resources));
	json_array_foreach (resources, i, resource)
		cf_xml_wrap(out, i ? ", " : "", json_string_value(resource), "");
	json_array_foreach (json_object_get(finding, "clients"), i, resource) {
		fputs(i ? "<br>" : "</dd><dt>Clients</dt><dd>", out);
		put_client(out, resource, cf_xml_wrap);
	}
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
	cf_xml_wrap(out, "", cf_text(result, "headline"), "</p>");
	cf_xml_wrap(out, "<p>Cluster ", *cf_text(result, "clusterId") ? cf_text(result, "clusterId") : "without an id",
		    "");
	cf_xml_wrap(out, ", read at ", cf_text(result, "time"), "</p></header>\n<main>\n");
	json_array_foreach (json_object_get(result, "findings"), i, item)
		if (!has_severity(item, "note"))
			put_finding(out, item);
	if (json_is_object(json_object_get(result, "rollback"))) {
		fputs("<h2>Finalizing and rollback</h2>\n<div class=\"target\"><p>", out);
		put_finalizing(out, result);
		bool is_held = *finalize_command(result) && !cf_flag(json_object_get(result, "finalize"), "ready");

		if (is_held)
			fputs("</p><p><b>The cluster is not ready to finalize.</b> That cannot be undone, so first "
			      "upgrade every node and fix the findings, and then run preflight again.",
			      out);
		cf_xml_wrap(out, is_held ? "</p><pre># not ready: " : "</p><pre>", finalize_command(result),
			    "</pre></div>\n");
	}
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
