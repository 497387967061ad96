/* The matrix: one self-contained page, a column for each result, a row for each case, the evidence behind each cell. */
#include <stdlib.h>
#include <string.h>

#include "conformance/report/report.h"
#include "conformance/report/html_summary.h"
#include "conformance/report/xml.h"
#include "conformance/run/result/cells.h"
#include "lib/text/embed.h"
#include "lib/wire/message.h"

KT_EMBED(cf_page_css, "conformance/report/page.css");
KT_EMBED(cf_page_js, "conformance/report/page.js");

enum { ERROR_MIN = -1, ERROR_MAX = 200 };

struct matrix {
	json_t *given;                     /* results, some of them condensed: [result, its rows for the script] */
	json_t *results;
	size_t n;
	json_t *families, *requirements;   /* of all results */
	json_t *outline;                   /* family -> first requirement -> case id -> a row that describes it */
	json_t *indexes;                   /* for each result: case id -> index of its row */
};

/* ---- bringing the results together ---- */

static json_t *result_at(const struct matrix *m, size_t r)
{
	return json_array_get(m->results, r);
}

static const char *first_requirement(json_t *cas)
{
	const char *id = json_string_value(json_array_get(json_object_get(cas, "requirements"), 0));

	return id ? id : "";
}

static void collect(struct matrix *m)
{
	json_t *seen = json_object(), *item;
	size_t i;

	for (size_t r = 0; r < m->n; r++) {
		json_t *result = json_array_get(m->given, r), *index = json_object();

		if (json_is_array(result))
			result = json_array_get(result, 0);
		json_array_append(m->results, result);
		json_array_foreach(json_object_get(result, "families"), i, item)
			if (!json_object_get(m->families, cf_text(item, "family")))
				json_object_set(m->families, cf_text(item, "family"), item);
		json_object_update_missing(m->requirements, json_object_get(result, "requirements"));
		json_array_foreach(json_object_get(result, "cases"), i, item) {
			const char *id = cf_text(item, "id");

			json_object_set_new(index, id, json_integer((json_int_t)i));
			if (!json_object_get(seen, id))
				json_object_set(cf_object_member(cf_object_member(m->outline, cf_text(item, "family")),
								 first_requirement(item)), id, item);
			json_object_set_new(seen, id, json_true());
		}
		json_array_append_new(m->indexes, index);
	}
	json_decref(seen);
}

/* ---- legend and filters ---- */

static void put_legend(FILE *out)
{
	fputs("<details class=\"legend\"><summary>How to read this page</summary><dl>"
	      "<dt>verdicts</dt><dd>", out);
	for (int v = 0; v < CF_NVERDICTS; v++)
		fprintf(out, "<span class=\"v %s\">%s</span> %s<br>", cf_verdict_word((enum cf_verdict)v),
			cf_verdict_word((enum cf_verdict)v), cf_verdict_meaning((enum cf_verdict)v));
	fputs("</dd><dt>connection</dt><dd>The state of the connection after a request. "
	      "<b>kept</b>: the next request on the same connection got a "
	      "response. <b>closed</b>: the broker closed it. <b>silent</b>: the connection stayed open, but the "
	      "next request got no response. <b>unasked</b>: a response matched no "
	      "request.</dd><dt>level</dt><dd>The effect of an unmet requirement. <b class=\"level\">must</b>: the "
	      "case fails. <b class=\"level\">should</b>: the case passes, marked as lenient, unless "
	      "the broker accepted an invalid batch or config. <b "
	      "class=\"level\">may</b> and <b class=\"level\">observe</b>: the deviation is only "
	      "recorded.</dd><dt>origin</dt><dd>The source of a requirement. <b class=\"origin\">kafka</b>: the "
	      "behavior of Apache Kafka. <b class=\"origin\">proposal</b>: the text of a KIP. <b "
	      "class=\"origin\">kit</b>: a decision of kassay where a KIP leaves the behavior "
	      "open.</dd></dl></details>\n", out);
}

static void put_filters(FILE *out, const struct matrix *m)
{
	int counts[CF_NVERDICTS], sums[CF_NVERDICTS] = {0};

	for (size_t r = 0; r < m->n; r++) {
		cf_result_count(result_at(m, r), counts);
		for (int v = 0; v < CF_NVERDICTS; v++)
			sums[v] += counts[v];
	}
	fputs("<form id=\"filter\" role=\"search\"><label>Find <input type=\"search\" id=\"find\" placeholder=\"case, "
	      "title, requirement\" autocomplete=\"off\"></label><fieldset><legend>Show</legend>", out);
	for (int v = 0; v < CF_NVERDICTS; v++) {
		if (sums[v] == 0)
			continue;
		fprintf(out, "<label title=\"%s\"><input type=\"checkbox\" name=\"v\" value=\"%s\" checked> "
			"<span class=\"v %s\">%s</span> %d</label>", cf_verdict_meaning((enum cf_verdict)v),
			cf_verdict_word((enum cf_verdict)v), cf_verdict_word((enum cf_verdict)v),
			cf_verdict_word((enum cf_verdict)v), sums[v]);
	}
	fputs("</fieldset>", out);
	if (m->n > 1)
		fputs("<label><input type=\"checkbox\" id=\"differ\"> only cases whose results differ</label>", out);
	fputs("<output id=\"shown\" aria-live=\"polite\"></output></form>", out);
}

/* ---- matrix ---- */

/* What became of connections: the first thing worth telling. */
static const char *connection_of(json_t *row)
{
	const char *found = "";
	json_t *step;
	size_t i;

	json_array_foreach(json_object_get(row, "steps"), i, step) {
		const char *connection = cf_text(step, "connection");

		if (*connection && strcmp(connection, "kept") != 0)
			return connection;
		if (*connection)
			found = connection;
	}
	return found;
}

/* A narrow page has no head of the table, and shows the target's name in the cell. */
static void put_cell_start(FILE *out, const struct matrix *m, size_t r, const char *class)
{
	fprintf(out, "<td class=\"%s\"", class);
	if (m->n > 1)
		cf_xml_wrap(out, " data-target=\"", cf_text(json_object_get(result_at(m, r), "target"), "name"), "\"");
	fputc('>', out);
}

static void put_cell(FILE *out, const struct matrix *m, size_t r, const char *id)
{
	size_t i = (size_t)cf_integer(json_array_get(m->indexes, r), id, -1);
	json_t *row = json_array_get(json_object_get(result_at(m, r), "cases"), i);
	const char *verdict = cf_text(row, "verdict");

	if (!row) {
		put_cell_start(out, m, r, "none");
		fputs("not run</td>", out);
		return;
	}
	put_cell_start(out, m, r, "");
	fprintf(out, "<button class=\"v %s\" data-r=\"%zu\" data-c=\"%zu\" data-v=\"%s\">%s", verdict, r, i, verdict,
		verdict);
	if (*connection_of(row))
		cf_xml_wrap(out, "<small>", connection_of(row), "</small>");
	fputs("</button>", out);
	if (*cf_text(row, "reason"))
		cf_xml_wrap(out, "<span class=\"why\">", cf_text(row, "reason"), "</span>");
	fputs("</td>", out);
}

static void put_case_row(FILE *out, const struct matrix *m, json_t *cas)
{
	cf_xml_wrap(out, "<tr class=\"case\"><th scope=\"row\"><code>", cf_text(cas, "id"), "</code><span>");
	cf_xml_wrap(out, "", cf_text(cas, "title"), "</span></th>");
	for (size_t r = 0; r < m->n; r++)
		put_cell(out, m, r, cf_text(cas, "id"));
	fputs("</tr>\n", out);
}

static void put_requirement_row(FILE *out, const struct matrix *m, const char *id)
{
	json_t *requirement = json_object_get(m->requirements, id);

	fprintf(out, "<tr class=\"req\"><th colspan=\"%zu\" scope=\"rowgroup\">", m->n + 1);
	cf_xml_wrap(out, "<span class=\"level\">", cf_text(requirement, "level"), "</span> ");
	cf_xml_wrap(out, "<span class=\"text\">", cf_text(requirement, "text"), "</span> ");
	cf_xml_wrap(out, "<span class=\"source\"><code>", id, "</code> ");
	cf_xml_wrap(out, "<b class=\"origin\">", cf_text(requirement, "origin"), "</b> ");
	cf_xml_wrap(out, "", cf_text(requirement, "source"), "</span></th></tr>\n");
}

/* Cases that prove the same requirement first stand under its text. */
static void put_family(FILE *out, const struct matrix *m, const char *name, json_t *requirements)
{
	json_t *family = json_object_get(m->families, name), *cases, *cas;
	const char *requirement, *id;

	cf_xml_wrap(out, "<details class=\"family\" id=\"family-", name, "\">");
	cf_xml_wrap(out, "<summary><h2>", family ? cf_text(family, "title") : name, "</h2><span></span></summary>");
	cf_xml_wrap(out, "<p>", cf_text(family, "about"), "</p><table><thead><tr><th scope=\"col\">case</th>");
	for (size_t r = 0; r < m->n; r++)
		cf_xml_wrap(out, "<th scope=\"col\">", cf_text(json_object_get(result_at(m, r), "target"),
			    "name"), "</th>");
	fputs("</tr></thead>\n", out);
	json_object_foreach(requirements, requirement, cases) {
		fputs("<tbody>", out);
		if (*requirement)
			put_requirement_row(out, m, requirement);
		json_object_foreach(cases, id, cas)
			put_case_row(out, m, cas);
		fputs("</tbody>", out);
	}
	fputs("</table></details>\n", out);
}

static void put_families(FILE *out, const struct matrix *m)
{
	json_t *requirements;
	const char *family;

	json_object_foreach(m->outline, family, requirements)
		put_family(out, m, family, requirements);
}

/* ---- data for the script ---- */

/* "<" is the only character of JSON that could end the script element. */
static int put_script_json(const char *buffer, size_t size, void *out)
{
	for (const char *end = buffer + size; buffer < end;) {
		const char *bracket = memchr(buffer, '<', (size_t)(end - buffer));

		fwrite(buffer, 1, (size_t)((bracket ? bracket : end) - buffer), out);
		if (!bracket)
			break;
		fputs("\\u003c", out);
		buffer = bracket + 1;
	}
	return 0;
}

static json_t *copy_members(json_t *object, const char *const *names)
{
	json_t *copy = json_object();

	for (; *names; names++)
		if (json_object_get(object, *names))
			json_object_set(copy, *names, json_object_get(object, *names));
	return copy;
}

/* Returns the cells of a step's grid as {rule: [[path, state, remark], ...]}. One that is wrong stays an object. */
static json_t *script_grid(json_t *got)
{
	json_t *rules = json_object(), *cell;
	size_t i;

	json_array_foreach(json_object_get(got, "cells"), i, cell) {
		const char *state = cf_text(cell, "state");
		bool is_wrong = strcmp(state, cf_cell_words[CF_TOO_STRICT]) == 0 ||
				strcmp(state, cf_cell_words[CF_NOT_ENFORCED]) == 0 ||
				(strcmp(state, cf_cell_words[CF_NOT_TRIED]) == 0 && json_object_get(cell, "result"));

		json_array_append_new(cf_array_member(rules, cf_text(cell, "rule")),
				      is_wrong ? json_incref(cell)
					       : json_pack("[s, s, O*]", cf_text(cell, "path"), state,
							   json_object_get(cell, "remark")));
	}
	return json_pack("{s:s, s:o}", "title", cf_text(got, "grid"), "rules", rules);
}

/* The exchanges that went as expected are most of a result. The page has them only for cases that need attention. */
static json_t *script_row(json_t *row)
{
	static const char *const members[] = {"id",      "verdict", "requirements", "reason", "note",
					      "family",  "finding", "foundIn",      "leftBehind", NULL};
	json_t *copy = copy_members(row, members), *step;
	bool is_judged = cf_verdict_judged(cf_row_verdict(row));
	size_t i;

	json_array_foreach(json_object_get(row, "steps"), i, step) {
		json_t *got = json_object_get(step, "got");
		bool has_grid = json_object_get(got, "cells");
		char number[sizeof "18446744073709551615"];

		snprintf(number, sizeof number, "%zu", i + 1);
		if (has_grid)
			json_array_append_new(cf_array_member(copy, "grids"), script_grid(got));
		if (cf_row_red(row) || (is_judged && !has_grid && cf_row_verdict(step) != CF_PASS))
			json_object_set(cf_object_member(copy, "steps"), number, step);
	}
	return copy;
}

/* The markup needs only the connection of each step, and the whole of a step that failed or has a grid. */
static void drop_evidence(json_t *row)
{
	json_t *steps = json_object_get(row, "steps"), *step;
	size_t i;

	json_array_foreach(steps, i, step)
		if (cf_row_verdict(step) == CF_PASS && !json_object_get(json_object_get(step, "got"), "cells"))
			json_array_set_new(steps, i, json_pack("{s:s}", "connection", cf_text(step, "connection")));
	json_object_del(row, "cleanup");
}

/* Row by row, so that each text reuses the memory of earlier evidence. */
json_t *cf_html_condense_take(json_t *result)
{
	json_t *texts = json_array(), *row;
	size_t i;

	json_array_foreach(json_object_get(result, "cases"), i, row) {
		json_t *data = script_row(row);
		char *text = json_dumps(data, JSON_COMPACT);

		json_decref(data);
		drop_evidence(row);
		if (json_array_append_new(texts, json_string_nocheck(text))) {
			json_decref(texts);
			texts = NULL;
		}
		free(text);
	}
	return json_pack("[o, o]", result, texts);
}

/* Error number, as text, to its name. */
static json_t *error_names(void)
{
	json_t *out = json_object();
	char number[8];

	for (int code = ERROR_MIN; code <= ERROR_MAX; code++) {
		if (strcmp(kw_error_name(code), "UNKNOWN_ERROR_CODE") == 0)
			continue;
		snprintf(number, sizeof number, "%d", code);
		json_object_set_new(out, number, json_string(kw_error_name(code)));
	}
	return out;
}

static void put_json_take(FILE *out, const char *before, json_t *json)
{
	fputs(before, out);
	json_dump_callback(json, put_script_json, out, JSON_COMPACT);
	json_decref(json);
}

/* `texts` has the rows of a condensed result, and is otherwise NULL. */
static void put_result(FILE *out, json_t *result, json_t *texts)
{
	json_t *target = json_object_get(result, "target"), *row;
	json_t *head = json_pack("{s:{s:s, s:s}, s:O*, s:O*}", "target", "name", cf_text(target, "name"), "bootstrap",
				 cf_text(target, "bootstrap"), "repeat", json_object_get(result, "repeat"), "launcher",
				 json_object_get(result, "launcher"));
	size_t i;

	fputc('{', out);
	json_dump_callback(head, put_script_json, out, JSON_COMPACT | JSON_EMBED);
	json_decref(head);
	fputs(",\"cases\":[", out);
	json_array_foreach(json_object_get(result, "cases"), i, row) {
		json_t *text = json_array_get(texts, i);

		fputs(i ? "," : "", out);
		if (text)
			put_script_json(json_string_value(text), json_string_length(text), out);
		else
			put_json_take(out, "", script_row(row));
	}
	fputs("]}", out);
}

static void put_data(FILE *out, const struct matrix *m)
{
	fputs("<script type=\"application/json\" id=\"data\">", out);
	put_json_take(out, "{\"requirements\":", json_incref(m->requirements));
	put_json_take(out, ",\"errors\":", error_names());
	fputs(",\"results\":[", out);
	for (size_t r = 0; r < m->n; r++) {
		fputs(r ? "," : "", out);
		put_result(out, result_at(m, r), json_array_get(json_array_get(m->given, r), 1));
	}
	fputs("]}</script>\n", out);
}

void cf_html_begin(FILE *out, const char *title, const char *style)
{
	fprintf(out, "<!DOCTYPE html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">"
		"<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">"
		"<link rel=\"icon\" href=\"data:,\"><title>%s</title>\n<style>%s%s</style></head>\n<body>",
		title, cf_page_css, style);
}

bool cf_write_html_matrix(FILE *out, json_t *results)
{
	struct matrix m = {.given = results, .n = json_array_size(results), .results = json_array(),
			   .families = json_object(), .requirements = json_object(), .outline = json_object(),
			   .indexes = json_array()};

	collect(&m);
	cf_html_begin(out, "kassay conformance", "");
	fputs("<header><h1>Kafka broker conformance</h1>", out);
	cf_html_summary(out, m.results, m.indexes);
	put_legend(out);
	put_filters(out, &m);
	fputs("</header>\n<main>", out);
	put_families(out, &m);
	fputs("</main>\n<dialog id=\"evidence\" aria-labelledby=\"evidence-title\">"
	      "<div id=\"evidence-body\"></div></dialog>\n", out);
	put_data(out, &m);
	fputs("<script>", out);
	fputs(cf_page_js, out);
	fputs("</script></body></html>\n", out);
	json_decref(m.results);
	json_decref(m.families);
	json_decref(m.requirements);
	json_decref(m.outline);
	json_decref(m.indexes);
	return ferror(out) == 0;
}

bool cf_write_html(FILE *out, json_t *result)
{
	json_t *results = json_pack("[O]", result);
	bool written = results && cf_write_html_matrix(out, results);

	json_decref(results);
	return written;
}
