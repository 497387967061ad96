#include "conformance/report/html_summary.h"

#include <ctype.h>
#include <string.h>

#include "conformance/report/addresses.h"
#include "conformance/base/vars.h"
#include "conformance/report/html_column.h"
#include "conformance/report/html_grades.h"
#include "conformance/report/overview.h"
#include "conformance/report/policy_text.h"
#include "conformance/report/priorities.h"
#include "conformance/report/report.h"
#include "conformance/report/rows.h"
#include "conformance/report/wording.h"
#include "conformance/report/xml.h"
#include "conformance/run/result/consumers.h"

static void put_note(FILE *out, const char *text)
{
	if (text && *text)
		cf_xml_wrap(out, "<p class=\"note\">", text, "</p>");
}

static void put_case_link(FILE *out, const struct cf_column *column, json_t *id)
{
	cf_html_link(out, column, id, json_string_value(id));
}

static void put_headline(FILE *out, json_t *result, bool named)
{
	fprintf(out, "<p class=\"headline\" data-exit=\"%lld\">", cf_integer(result, "exit", 0));
	if (named)
		cf_xml_wrap(out, "<span>", cf_target_name(result), "</span> ");
	cf_xml_wrap(out, "", cf_text(result, "headline"), "</p>");
}

/* ---- failures ---- */

/* A case's title says what Kafka does, which without a label would contradict the cause above it. */
static void put_example(FILE *out, const struct cf_column *column, json_t *cause, const char *text)
{
	fputs("<span class=\"why\">", out);
	put_case_link(out, column, cf_at(cause, "cases[0]"));
	cf_xml_wrap(out, cf_is_requirement(cause, text) ? "Requirement: " : "", text, "</span>");
}

static void put_rules(FILE *out, json_t *cause)
{
	json_t *rules = json_object_get(cause, "rules"), *rule;
	size_t i;

	if (json_array_size(rules) == 0)
		return;
	fputs("<div class=\"why\">Rules that are not enforced:<ul class=\"unenforced\">", out);
	json_array_foreach (rules, i, rule)
		cf_xml_wrap(out, "<li>", json_is_string(rule) ? json_string_value(rule) : "", "</li>");
	fputs("</ul></div>", out);
}

static void put_url_path(FILE *out, const char *path)
{
	for (const unsigned char *c = (const unsigned char *)path; *c; c++)
		fprintf(out, isalnum(*c) || strchr("/.-_@", *c) ? "%c" : "%%%02X", *c);
}

static void put_next_steps(FILE *out, const struct cf_column *column, json_t *cause)
{
	json_t *rerun = cf_priority_rerun(column->result, cause, "");
	const char *report = cf_text(cause, "report");

	fputs("<span class=\"why\">", out);
	if (*report) {
		fputs("<a href=\"./", out);
		put_url_path(out, cf_text(column->result, CF_REPORT_BASE));
		put_url_path(out, report);
		fputs("\">Bug report</a>", out);
	}
	if (rerun)
		cf_xml_wrap(out, *report ? " &middot; Rerun: <code>" : "Rerun: <code>", json_string_value(rerun),
			    "</code>");
	fputs("</span>", out);
	json_decref(rerun);
}

static void put_cause(FILE *out, const struct cf_column *column, json_t *cause)
{
	json_t *cases = json_object_get(cause, "cases"), *verdict = cf_cause_verdict(cause), *entry;
	const char *client;

	fprintf(out, "<li><b>%zu</b><div>", json_array_size(cases));
	if (verdict) {
		cf_xml_wrap(out, "<strong data-grade=\"", cf_text(cause, "grade"), "\">");
		cf_xml_wrap(out, "", json_string_value(verdict), "</strong>");
	}
	json_decref(verdict);
	if (*cf_text(cause, "baseline"))
		cf_xml_wrap(out, "(", cf_text(cause, "baseline"), ") ");
	cf_xml_put(out, cf_text(cause, "summary"));
	put_rules(out, cause);
	put_example(out, column, cause, cf_text(cause, "title"));
	json_object_foreach (json_object_get(cause, CF_CONSUMERS), client, entry) {
		if (!*cf_text(entry, "error"))
			continue;
		cf_xml_wrap(out, "<span class=\"why\"><b>", client, "</b>: ");
		cf_xml_wrap(out, "", cf_text(entry, "error"), "</span>");
	}
	if (cf_integer(cause, "blocks", 0) > 0)
		fprintf(out, "<span class=\"why\">Blocks %lld more</span>", cf_integer(cause, "blocks", 0));
	if (*cf_text(cause, "witness"))
		cf_xml_wrap(out, "<span class=\"why\">", cf_text(cause, "witness"), "</span>");
	put_next_steps(out, column, cause);
	if (json_array_size(cases) > 1) {
		fprintf(out, "<details><summary>%zu more</summary>", json_array_size(cases) - 1);
		for (size_t i = 1; i < json_array_size(cases); i++)
			put_case_link(out, column, json_array_get(cases, i));
		fputs("</details>", out);
	}
	fputs("</div></li>\n", out);
}

static void put_list(FILE *out, const struct cf_column *column, const char *title, json_t *causes)
{
	json_t *cause;
	size_t i;

	if (json_array_size(causes) == 0)
		return;
	fprintf(out, "<h3>%s</h3><ul class=\"causes\">\n", title);
	json_array_foreach (causes, i, cause)
		put_cause(out, column, cause);
	fputs("</ul>", out);
}

static void put_priority(FILE *out, const struct cf_column *column, json_t *cause)
{
	json_t *title = cf_priority_title(cause);

	cf_xml_wrap(out, "<li><strong data-grade=\"", cf_text(cause, "grade"), "\">");
	cf_xml_wrap(out, "", title ? json_string_value(title) : "", "</strong>");
	put_rules(out, cause);
	put_example(out, column, cause, cf_priority_detail(cause));
	put_next_steps(out, column, cause);
	fputs("</li>\n", out);
	json_decref(title);
}

/* The author's list of work comes before any table. The full entries of these causes follow in their sections. */
static void put_priorities(FILE *out, const struct cf_column *column)
{
	json_t *all = json_object_get(column->result, "causes"), *first = cf_priorities(all), *cause;
	size_t i;

	json_array_foreach (first, i, cause) {
		fputs(i == 0 ? "<section class=\"first\"><h2>Fix first</h2><ol>" : "", out);
		put_priority(out, column, cause);
		fputs(i + 1 == json_array_size(first) ? "</ol></section>" : "", out);
	}
	json_decref(first);
}

/* In a comparison, each column begins with its causes to fix first, which are not listed again in their sections. */
static void put_causes(FILE *out, const struct cf_column *column)
{
	json_t *all = column->is_compared ? json_object_get(column->result, "causes") : NULL,
	       *first = cf_priorities(all), *cause;
	size_t i;

	put_list(out, column, "Fix first", first);
	for (enum cf_section section = 0; section < CF_NSECTIONS; section++) {
		json_t *causes = cf_causes_in(column->result, section);

		json_array_foreach (first, i, cause)
			cf_remove_equal(causes, cause);
		put_list(out, column, cf_sections[section].title, causes);
		json_decref(causes);
	}
	json_decref(first);
}

static void put_baseline(FILE *out, const struct cf_column *column)
{
	json_t *line = cf_baseline_line(column->result), *id;
	size_t i;

	if (!line)
		return;
	cf_xml_wrap(out, "<h3>Changes since the baseline</h3><p>", json_string_value(line), "</p>");
	for (const struct cf_listed_change *change = cf_changes; change->word; change++) {
		json_t *ids = json_object_get(json_object_get(column->result, "baseline"), change->word);

		if (json_array_size(ids) == 0)
			continue;
		fprintf(out, "<p><b>%s:</b> ", change->title);
		json_array_foreach (ids, i, id)
			put_case_link(out, column, id);
		fputs("</p>", out);
	}
	json_decref(line);
}

static void put_harms(FILE *out, json_t *result)
{
	fputs("<h3>All failures by impact</h3><div class=\"harms\">", out);
	for (enum cf_harm harm = 0; harm < CF_HARM_NONE; harm++) {
		size_t count = cf_harm_count(result, harm);

		fprintf(out, "<span class=\"%s\"><b>%zu</b> %s</span>", count ? "fail" : "none", count,
			cf_harm_label(harm));
	}
	fputs("</div>", out);
}

/* ---- targets ---- */

static void put_counts(FILE *out, json_t *result)
{
	int counts[CF_NVERDICTS], all = 0;

	cf_result_count(result, counts);
	for (int v = 0; v < CF_NVERDICTS; v++)
		all += counts[v];
	fputs("<div class=\"bar\" aria-hidden=\"true\">", out);
	for (int v = 0; v < CF_NVERDICTS; v++)
		if (counts[v])
			fprintf(out, "<i class=\"%s\" style=\"flex:%d\"></i>", cf_verdict_word((enum cf_verdict)v),
				counts[v]);
	fprintf(out, "</div><p class=\"counts\"><b>%d</b> cases", all);
	for (int v = 0; v < CF_NVERDICTS; v++)
		if (counts[v])
			fprintf(out, " <span class=\"v %s\" title=\"%s\">%d %s</span>",
				cf_verdict_word((enum cf_verdict)v), cf_verdict_meaning((enum cf_verdict)v), counts[v],
				cf_verdict_word((enum cf_verdict)v));
	fputs("</p>", out);
}

static void put_fact(FILE *out, const char *name, const char *value)
{
	cf_xml_wrap(out, "<dt>", name, "</dt>");
	cf_xml_wrap(out, "<dd>", value, "</dd>");
}

static void put_abilities(FILE *out, json_t *target)
{
	json_t *ability;
	size_t i;

	fputs("<details><summary>Capabilities</summary><ul class=\"abilities\">", out);
	json_array_foreach (json_object_get(target, "capabilities"), i, ability) {
		bool present = json_is_true(json_object_get(ability, "present"));

		cf_xml_wrap(out, present ? "<li><b class=\"yes\">yes</b> <code>" : "<li><b class=\"no\">no</b> <code>",
			    cf_text(ability, "name"), "</code> ");
		cf_xml_wrap(out, "", cf_text(ability, "evidence"), "</li>");
	}
	fputs("</ul></details>", out);
}

static void put_versions(FILE *out, json_t *target)
{
	json_t *range;
	const char *api;

	fputs("<details><summary>API versions</summary><ul class=\"versions\">", out);
	json_object_foreach (json_object_get(target, "apis"), api, range) {
		cf_xml_wrap(out, "<li><code>", api, "</code>");
		fprintf(out, " %d\xe2\x80\x93%d</li>", (int)json_integer_value(json_array_get(range, 0)),
			(int)json_integer_value(json_array_get(range, 1)));
	}
	fputs("</ul></details>", out);
}

static void put_table_take(FILE *out, const char *title, json_t *families, bool linked)
{
	json_t *counts;
	const char *family;

	if (!json_object_size(families)) {
		json_decref(families);
		return;
	}
	cf_xml_wrap(out, "<table><tr><th scope=\"col\">", title, "</th>");
	for (const char *const *column = cf_family_columns; *column; column++)
		cf_xml_wrap(out, "<th scope=\"col\">", *column, "</th>");
	json_object_foreach (families, family, counts) {
		fputs("</tr>\n<tr><th scope=\"row\">", out);
		if (linked)
			cf_xml_wrap(out, "<a href=\"#family-", family, "\">");
		cf_xml_wrap(out, "", family, linked ? "</a></th>" : "</th>");
		for (const char *const *column = cf_family_columns; *column; column++) {
			json_int_t count = cf_integer(counts, *column, 0);

			fprintf(out, "<td data-count=\"%s\">%lld</td>", count ? *column : "zero", count);
		}
	}
	fputs("</tr></table>", out);
	json_decref(families);
}

static void put_untested(FILE *out, json_t *result)
{
	json_t *reasons = cf_untested(result), *entry;
	size_t i;

	fprintf(out, "<details><summary>%s</summary><ul class=\"causes\">",
		json_array_size(reasons) ? "Not tested" : "Every selected case ran");
	json_array_foreach (reasons, i, entry) {
		fprintf(out, "<li><b>%lld</b>", cf_integer(entry, "count", 0));
		cf_xml_wrap(out, " ", cf_text(entry, "reason"), "</li>");
	}
	fputs("</ul></details>", out);
	json_decref(reasons);
}

static void put_run(FILE *out, json_t *result)
{
	json_t *target = json_object_get(result, "target");
	char text[64];

	fputs("<details><summary>Run</summary><dl>", out);
	put_fact(out, "bootstrap", cf_text(target, "bootstrap"));
	put_fact(out, "cluster id", cf_text(target, "clusterId"));
	snprintf(text, sizeof text, "%d", (int)json_integer_value(json_object_get(target, "metadataVersion")));
	put_fact(out, "metadata.version", text);
	put_fact(out, "started", cf_text(result, "started"));
	snprintf(text, sizeof text, "%.1f s", (double)json_integer_value(json_object_get(result, "ms")) / 1000);
	put_fact(out, "took", text);
	put_fact(out, "seed", cf_text(result, "seed"));
	put_fact(out, "kassay version", cf_text(result, "kassay"));
	if (json_is_true(json_object_get(result, "strict")))
		put_fact(out, "strict", "yes");
	fputs("</dl></details>", out);
}

static void put_target(FILE *out, const struct cf_column *column)
{
	json_t *result = column->result, *target = json_object_get(result, "target");
	json_t *remarks = cf_remarks(result, CF_WARNINGS | CF_DETAILS | CF_BOOKKEEPING);
	json_t *tested = cf_tested_text(target);

	cf_xml_wrap(out, "<section class=\"target\"><h2>", cf_target_name(result), "</h2>");
	put_counts(out, result);
	cf_xml_wrap(out, "<p class=\"note\">Brokers: ", json_string_value(tested), ".</p>");
	json_decref(tested);
	put_note(out, cf_text(target, "note"));
	put_baseline(out, column);
	put_causes(out, column);
	if (cf_result_red(result))
		put_harms(out, result);
	fputs("<div class=\"overview\">", out);
	if (column->is_compared) /* the list of cases has these counts for all results together */
		put_table_take(out, "family", cf_count_by_family(result), true);
	put_table_take(out, "requirements", cf_count_by_origin(result), false);
	fputs("</div>", out);
	for (size_t i = 0; i < json_array_size(remarks); i++)
		cf_xml_wrap(out, "<p>", json_string_value(json_array_get(remarks, i)), "</p>");
	json_decref(remarks);
	put_untested(out, result);
	put_run(out, result);
	put_abilities(out, target);
	put_versions(out, target);
	fputs("</section>", out);
}

static void put_warning(FILE *out, json_t *result, const char *text)
{
	if (!text || !*text)
		return;
	cf_xml_wrap(out, "<p class=\"note\">", cf_target_name(result), ": ");
	cf_xml_wrap(out, "", text, "</p>");
}

void cf_html_summary(FILE *out, json_t *results, json_t *indexes)
{
	struct cf_column column = cf_column_at(results, indexes, 0);
	json_t *result;
	size_t r;

	json_array_foreach (results, r, result)
		put_headline(out, result, column.is_compared);
	json_array_foreach (results, r, result) {
		const char *incomplete = cf_result_incomplete(result);
		json_t *coverage = cf_coverage_warning(result);

		put_warning(out, result, incomplete ? incomplete : cf_text(result, "note"));
		put_warning(out, result, json_string_value(coverage));
		json_decref(coverage);
		if (!column.is_compared)
			cf_html_policy(out, json_object_get(result, "policy"));
	}
	if (!column.is_compared)
		put_priorities(out, &column);
	cf_html_grades(out, results, indexes);
	fputs("<section id=\"rules\"></section><div class=\"targets\">", out);
	for (r = 0; r < json_array_size(results); r++) {
		column = cf_column_at(results, indexes, r);
		put_target(out, &column);
	}
	fputs("</div>\n", out);
}
