#include "conformance/report/html_summary.h"

#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/report/overview.h"
#include "conformance/report/policy_text.h"
#include "conformance/report/priorities.h"
#include "conformance/report/rows.h"
#include "conformance/report/wording.h"
#include "conformance/report/xml.h"
#include "conformance/run/result/consumers.h"

/* One result, which is a column of the page. */
struct column {
	json_t *result, *index;
	size_t number;
};

static const char *name_of(json_t *result)
{
	return cf_text(json_object_get(result, "target"), "name");
}

static void put_note(FILE *out, const char *text)
{
	if (text && *text)
		cf_xml_wrap(out, "<p class=\"note\">", text, "</p>");
}

/* A button that opens the evidence of a case. False if the result has no such case. */
static bool put_link(FILE *out, const struct column *column, json_t *id, const char *text)
{
	json_int_t index = json_is_string(id) ? cf_integer(column->index, json_string_value(id), -1) : -1;

	if (index < 0)
		return false;
	fprintf(out, "<button type=\"button\" aria-haspopup=\"dialog\" class=\"link\" data-r=\"%zu\" data-c=\"%lld\">",
		column->number, index);
	cf_xml_wrap(out, "", text, "</button> ");
	return true;
}

static void put_case_link(FILE *out, const struct column *column, json_t *id)
{
	put_link(out, column, id, json_string_value(id));
}

/* ---- the first screen ---- */

static json_t *find_entry(json_t *entries, const char *name)
{
	json_t *entry;
	size_t i;

	json_array_foreach (entries, i, entry)
		if (strcmp(cf_text(entry, "name"), name) == 0)
			return entry;
	return NULL;
}

static void put_cell(FILE *out, const struct column *column, json_t *entry)
{
	json_t *example = json_object_get(entry, "example"), *others = json_object_get(entry, "otherClients");
	struct cf_line line = cf_line_of(entry);
	char names[CF_CLIENTS_SIZE];

	if (!entry) {
		fputs("<td class=\"none\">not in this result</td>", out);
		return;
	}
	cf_xml_wrap(out, "<td><div><span class=\"v\" data-status=\"", line.word, "\">");
	cf_xml_wrap(out, "", line.word, cf_flag(entry, "required") ? ", required</span> " : "</span> ");
	if (others) {
		fputs("<small class=\"others\">for ", out);
		put_link(out, column, example, cf_clients_text(json_object_get(entry, "lockedOut"), names));
		cf_xml_wrap(out, "&middot; for others:</small> <span class=\"v\" data-status=\"",
			    cf_word_for_others(entry), "\">");
		cf_xml_wrap(out, "", cf_word_for_others(entry), "</span> ");
		example = json_object_get(others, "example");
		line.remark = cf_text(others, "problem");
	}
	cf_xml_wrap(out, "<span class=\"count\">", line.passed, "");
	if (line.denied)
		fprintf(out, "%s<i>%lld denied</i>", *line.passed ? ", " : "", line.denied);
	if (line.inconclusive)
		fprintf(out, ", <i>%lld inconclusive</i>", line.inconclusive);
	cf_xml_wrap(out, "</span> <small title=\"", line.remark, "\">");
	if (*line.remark && !put_link(out, column, example, line.remark))
		cf_xml_put(out, line.remark);
	fputs("</small></div></td>", out);
}

/* `tables` has an array of entries for each result. */
static void put_grades_take(FILE *out, const char *title, json_t *tables, json_t *results, json_t *indexes)
{
	json_t *all = json_object(), *result, *entry;
	const char *name;
	size_t r, i;

	for (r = 0; r < json_array_size(tables); r++)
		json_array_foreach (json_array_get(tables, r), i, entry)
			json_object_set(all, cf_text(entry, "name"), entry);
	if (json_object_size(all)) {
		fprintf(out, "<section class=\"workflows\"><table><thead><tr><th scope=\"col\"><h2>%s</h2></th>",
			title);
		json_array_foreach (results, r, result)
			cf_xml_wrap(out, "<th scope=\"col\">", name_of(result), "</th>");
		fputs("</tr></thead>\n", out);
		json_object_foreach (all, name, entry) {
			cf_xml_wrap(out,
				    *cf_text(entry, "ability") ? "<tr><th scope=\"row\" title=\"An application can "
							       : "<tr><th scope=\"row\" title=\"",
				    cf_text(entry, "ability"), "\">");
			cf_xml_wrap(out, "", name, "</th>");
			json_array_foreach (results, r, result)
				put_cell(out, &(struct column){result, json_array_get(indexes, r), r},
					 find_entry(json_array_get(tables, r), name));
			fputs("</tr>\n", out);
		}
		fputs("</table></section>\n", out);
	}
	json_decref(all);
	json_decref(tables);
}

static void put_headline(FILE *out, json_t *result, bool named)
{
	fprintf(out, "<p class=\"headline\" data-exit=\"%lld\">", cf_integer(result, "exit", 0));
	if (named)
		cf_xml_wrap(out, "<span>", name_of(result), "</span> ");
	cf_xml_wrap(out, "", cf_text(result, "headline"), "</p>");
}

/* ---- failures ---- */

static void put_cause(FILE *out, const struct column *column, json_t *cause)
{
	json_t *cases = json_object_get(cause, "cases"), *verdict = cf_cause_verdict(cause);
	json_t *rerun = cf_priority_rerun(column->result, cause, ""), *entry;
	const char *client;

	fprintf(out, "<li><b>%zu</b><div>", json_array_size(cases));
	if (verdict) {
		cf_xml_wrap(out, "<strong data-grade=\"", cf_text(cause, "grade"), "\">");
		cf_xml_wrap(out, "", json_string_value(verdict), "</strong>");
	}
	json_decref(verdict);
	if (*cf_text(cause, "baseline"))
		cf_xml_wrap(out, "(", cf_text(cause, "baseline"), ") ");
	cf_xml_wrap(out, "", cf_text(cause, "summary"), "<span class=\"why\">");
	put_case_link(out, column, json_array_get(cases, 0));
	cf_xml_wrap(out, "", cf_text(cause, "title"), "</span>");
	json_object_foreach (json_object_get(cause, CF_CONSUMERS), client, entry) {
		if (!*cf_text(entry, "error"))
			continue;
		cf_xml_wrap(out, "<span class=\"why\"><b>", client, "</b>: ");
		cf_xml_wrap(out, "", cf_text(entry, "error"), "</span>");
	}
	if (cf_integer(cause, "blocks", 0) > 0)
		fprintf(out, "<span class=\"why\">Blocks %lld more</span>", cf_integer(cause, "blocks", 0));
	if (*cf_text(cause, "report"))
		cf_xml_wrap(out, "<span class=\"why\">Bug report: <code>", cf_text(cause, "report"), "</code></span>");
	if (*cf_text(cause, "witness"))
		cf_xml_wrap(out, "<span class=\"why\">", cf_text(cause, "witness"), "</span>");
	if (rerun)
		cf_xml_wrap(out, "<span class=\"why\">Rerun: <code>", json_string_value(rerun), "</code></span>");
	json_decref(rerun);
	if (json_array_size(cases) > 1) {
		fprintf(out, "<details><summary>%zu more</summary>", json_array_size(cases) - 1);
		for (size_t i = 1; i < json_array_size(cases); i++)
			put_case_link(out, column, json_array_get(cases, i));
		fputs("</details>", out);
	}
	fputs("</div></li>\n", out);
}

static void put_list(FILE *out, const struct column *column, const char *title, json_t *causes)
{
	json_t *cause;
	size_t i;

	if (json_array_size(causes) == 0)
		return;
	fprintf(out, "<h3>%s</h3><ul class=\"causes\" tabindex=\"0\">\n", title);
	json_array_foreach (causes, i, cause)
		put_cause(out, column, cause);
	fputs("</ul>", out);
}

static void put_clients(FILE *out, json_t *result)
{
	json_t *line = cf_clients_line(result);

	if (line)
		cf_xml_wrap(out, "<p class=\"grades\">", json_string_value(line), "</p>");
	json_decref(line);
}

static void put_priority(FILE *out, const struct column *column, json_t *cause)
{
	json_t *title = cf_priority_title(cause), *rerun = cf_priority_rerun(column->result, cause, "");

	cf_xml_wrap(out, "<li><strong data-grade=\"", cf_text(cause, "grade"), "\">");
	cf_xml_wrap(out, "", title ? json_string_value(title) : "", "</strong><span class=\"why\">");
	put_case_link(out, column, cf_at(cause, "cases[0]"));
	cf_xml_wrap(out, "", cf_priority_detail(cause), "</span>");
	if (rerun)
		cf_xml_wrap(out, "<span class=\"why\">Rerun: <code>", json_string_value(rerun), "</code></span>");
	fputs("</li>\n", out);
	json_decref(title);
	json_decref(rerun);
}

/* The author's list of work comes before any table. The full entries of these causes follow in their sections. */
static void put_priorities(FILE *out, const struct column *column)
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
static void put_causes(FILE *out, const struct column *column, bool is_compared)
{
	json_t *all = is_compared ? json_object_get(column->result, "causes") : NULL, *first = cf_priorities(all),
	       *cause;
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

static void put_baseline(FILE *out, const struct column *column)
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

static void put_target(FILE *out, const struct column *column, bool is_compared)
{
	json_t *result = column->result, *target = json_object_get(result, "target");
	json_t *remarks = cf_remarks(result, CF_WARNINGS | CF_DETAILS | CF_BOOKKEEPING);

	cf_xml_wrap(out, "<section class=\"target\"><h2>", name_of(result), "</h2>");
	put_counts(out, result);
	put_note(out, cf_text(target, "note"));
	put_baseline(out, column);
	put_causes(out, column, is_compared);
	if (cf_result_red(result))
		put_harms(out, result);
	fputs("<div class=\"overview\">", out);
	if (is_compared) /* the list of cases has these counts for all results together */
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
	cf_xml_wrap(out, "<p class=\"note\">", name_of(result), ": ");
	cf_xml_wrap(out, "", text, "</p>");
}

void cf_html_summary(FILE *out, json_t *results, json_t *indexes)
{
	json_t *validation = json_array(), *workflows = json_array(), *result;
	bool has_grades = false;
	size_t r;

	json_array_foreach (results, r, result) {
		has_grades |= !json_object_get(result, "policy");
		put_headline(out, result, json_array_size(results) > 1);
		json_array_append_new(validation,
				      json_object_get(result, "policy") ? json_array() : cf_shown_subjects(result));
		json_array_append_new(workflows, cf_shown_workflows(result));
	}
	json_array_foreach (results, r, result) {
		const char *incomplete = cf_result_incomplete(result);
		json_t *coverage = cf_coverage_warning(result);

		put_warning(out, result, incomplete ? incomplete : cf_text(result, "note"));
		put_warning(out, result, json_string_value(coverage));
		json_decref(coverage);
		if (json_array_size(results) == 1)
			cf_html_policy(out, json_object_get(result, "policy"));
	}
	if (json_array_size(results) == 1)
		put_priorities(out, &(struct column){json_array_get(results, 0), json_array_get(indexes, 0), 0});
	put_grades_take(out, CF_VALIDATION_TITLE, validation, results, indexes);
	put_grades_take(out, CF_WORKFLOWS_TITLE, workflows, results, indexes);
	if (json_array_size(results) == 1)
		put_clients(out, json_array_get(results, 0));
	if (has_grades)
		fputs("<p class=\"grades\"><b>fails</b>: a mainstream client's ordinary task fails. <b>unsafe</b>: "
		      "data is lost, duplicated or exposed after the named event. <b>limited</b>: an error or a stall "
		      "with the named client, option or event. <b>24/25</b>: 24 of 25 cases pass. "
		      "<b>inconclusive</b>: further cases that got no verdict, for example because another bug "
		      "stopped them. <b>denied</b>: further cases that the broker's settings or permissions rule out. "
		      "Parentheses name the affected clients.</p>",
		      out);
	fputs("<section id=\"rules\"></section><div class=\"targets\">", out);
	json_array_foreach (results, r, result)
		put_target(out, &(struct column){result, json_array_get(indexes, r), r}, json_array_size(results) > 1);
	fputs("</div>\n", out);
}
