#include "conformance/report/html_summary.h"

#include <string.h>

#include "conformance/report/causes.h"
#include "conformance/report/overview.h"
#include "conformance/report/xml.h"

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

/* A button that opens the evidence of a case. */
static void put_case_link(FILE *out, const struct column *column, json_t *id)
{
	json_int_t index = json_is_string(id) ? cf_integer(column->index, json_string_value(id), -1) : -1;

	if (index < 0)
		return;
	fprintf(out, "<button type=\"button\" aria-haspopup=\"dialog\" class=\"link\" data-r=\"%zu\" data-c=\"%lld\">",
		column->number, index);
	cf_xml_wrap(out, "", json_string_value(id), "</button> ");
}

/* ---- workflows ---- */

static json_t *find_workflow(json_t *result, const char *name)
{
	json_t *workflow;
	size_t i;

	json_array_foreach (json_object_get(result, "workflows"), i, workflow)
		if (strcmp(cf_text(workflow, "name"), name) == 0)
			return workflow;
	return NULL;
}

static void put_status(FILE *out, const struct column *column, json_t *workflow)
{
	json_t *failed = json_object_get(workflow, "failed");

	if (!workflow) {
		fputs("<td class=\"none\">not in this result</td>", out);
		return;
	}
	cf_xml_wrap(out, "<td><span class=\"v\" data-status=\"", cf_text(workflow, "status"), "\">");
	cf_xml_wrap(out, "", cf_text(workflow, "status"),
		    cf_flag(workflow, "required") ? ", required</span> " : "</span> ");
	fputs("<small>", out);
	if (json_array_size(failed) > 1)
		fprintf(out, "%zu cases failed, including ", json_array_size(failed));
	if (json_array_size(failed))
		put_case_link(out, column, json_array_get(failed, 0));
	else
		cf_xml_put(out, cf_text(workflow, "reason"));
	fputs("</small></td>", out);
}

static void put_workflows(FILE *out, json_t *results, json_t *indexes)
{
	json_t *all = json_object(), *result, *workflow;
	const char *name;
	size_t r, i;

	json_array_foreach (results, r, result)
		json_array_foreach (json_object_get(result, "workflows"), i, workflow)
			json_object_set(all, cf_text(workflow, "name"), workflow);
	if (json_object_size(all)) {
		fputs("<section class=\"workflows\"><h2>Will applications work?</h2><table><thead><tr>"
		      "<th scope=\"col\">An application can</th>",
		      out);
		json_array_foreach (results, r, result)
			cf_xml_wrap(out, "<th scope=\"col\">", name_of(result), "</th>");
		fputs("</tr></thead>\n", out);
		json_object_foreach (all, name, workflow) {
			cf_xml_wrap(out, "<tr><th scope=\"row\"><b>", name, "</b> ");
			cf_xml_wrap(out, "<small>", cf_text(workflow, "ability"), "</small></th>");
			json_array_foreach (results, r, result)
				put_status(out, &(struct column){result, json_array_get(indexes, r), r},
					   find_workflow(result, name));
			fputs("</tr>\n", out);
		}
		fputs("</table></section>\n", out);
	}
	json_decref(all);
}

/* ---- failures ---- */

static void put_cause(FILE *out, const struct column *column, json_t *cause)
{
	json_t *cases = json_object_get(cause, "cases");
	char workflows[300];

	fprintf(out, "<li><b>%zu</b><div>", json_array_size(cases));
	cf_xml_wrap(out, "", cf_text(cause, "summary"), "<span class=\"why\">");
	put_case_link(out, column, json_array_get(cases, 0));
	cf_xml_wrap(out, "", cf_text(cause, "title"), "");
	cf_xml_wrap(out, "", cf_cause_workflows(cause, workflows, sizeof workflows), "</span>");
	if (json_array_size(cases) > 1) {
		fprintf(out, "<details><summary>%zu more</summary>", json_array_size(cases) - 1);
		for (size_t i = 1; i < json_array_size(cases); i++)
			put_case_link(out, column, json_array_get(cases, i));
		fputs("</details>", out);
	}
	fputs("</div></li>\n", out);
}

static void put_causes(FILE *out, const struct column *column, enum cf_section section)
{
	json_t *causes = cf_causes_in(column->result, section), *cause;
	size_t i;

	if (json_array_size(causes)) {
		fprintf(out, "<h3>%s</h3><ul class=\"causes\" tabindex=\"0\">\n", cf_section_title(section));
		json_array_foreach (causes, i, cause)
			put_cause(out, column, cause);
		fputs("</ul>", out);
	}
	json_decref(causes);
}

static void put_baseline(FILE *out, const struct column *column)
{
	json_t *line = cf_baseline_line(column->result), *id;
	size_t i;

	if (!line)
		return;
	cf_xml_wrap(out, "<h3>Changes since the baseline</h3><p>", json_string_value(line), "</p>");
	for (const struct cf_change *change = cf_changes; change->word; change++) {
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
	fputs("<div class=\"harms\">", out);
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

static void put_target(FILE *out, const struct column *column)
{
	json_t *result = column->result, *target = json_object_get(result, "target"), *remarks = cf_remarks(result);

	cf_xml_wrap(out, "<section class=\"target\"><h2>", name_of(result), "</h2>");
	put_counts(out, result);
	put_note(out, cf_text(target, "note"));
	put_baseline(out, column);
	put_causes(out, column, CF_APPLICATIONS);
	fputs("<h3>All failures by impact</h3>", out);
	put_harms(out, result);
	for (enum cf_section section = CF_VALIDATION; section < CF_NSECTIONS; section++)
		put_causes(out, column, section);
	fputs("<div class=\"overview\">", out);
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
	json_t *result;
	size_t r;

	json_array_foreach (results, r, result) {
		const char *incomplete = cf_result_incomplete(result);
		json_t *coverage = cf_coverage_warning(result);

		put_warning(out, result, incomplete ? incomplete : cf_text(result, "note"));
		put_warning(out, result, json_string_value(coverage));
		json_decref(coverage);
	}
	put_workflows(out, results, indexes);
	fputs("<div class=\"targets\">", out);
	json_array_foreach (results, r, result)
		put_target(out, &(struct column){result, json_array_get(indexes, r), r});
	fputs("</div>\n", out);
}
