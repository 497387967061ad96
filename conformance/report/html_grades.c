#include "conformance/report/html_grades.h"

#include <string.h>

#include "conformance/report/html_column.h"
#include "conformance/report/overview.h"
#include "conformance/report/rows.h"
#include "conformance/report/wording.h"
#include "conformance/report/xml.h"
#include "conformance/run/result/witnesses.h"

/* ---- tasks ---- */

/* Earlier releases name a task only by its case, and its client only if that has started. */
static bool has_outcome(json_t *task, enum cf_witness_state state)
{
	return cf_witness_state_find(cf_text(task, "task")) == state;
}

/* Returns a new object whose keys are the real clients that were offered any task of the run. */
static json_t *clients_of(json_t *result)
{
	json_t *tasks = cf_collect(result, "workflows.witnesses"), *clients = json_object(), *task;
	size_t i;

	json_array_foreach (tasks, i, task)
		if (cf_task_was_offered(task) && *cf_text(task, "client"))
			json_object_set_new(clients, cf_text(task, "client"), json_true());
	json_decref(tasks);
	return clients;
}

/* `task` may be NULL. */
static void put_task(FILE *out, const struct cf_column *column, const char *client, json_t *task)
{
	bool is_done = has_outcome(task, CF_WITNESS_DONE), has_failed = has_outcome(task, CF_WITNESS_FAILED);
	const char *word = is_done ? "done" : has_failed ? "failed" : "not tried";

	cf_xml_wrap(out, "<td data-client=\"", client, "\">");
	fprintf(out, "<span class=\"v %s\">", is_done ? "pass" : has_failed ? "fail" : "disabled");
	if (!cf_html_link(out, column, json_object_get(task, "case"), word))
		fputs(word, out);
	cf_xml_wrap(out, "</span> ", task ? cf_text(task, "reason") : "the run has no such task for this client",
		    "</td>");
}

static bool is_done_by_all(json_t *clients, json_t *by_client)
{
	const char *client;
	json_t *each;

	json_object_foreach (clients, client, each)
		if (!has_outcome(json_object_get(by_client, client), CF_WITNESS_DONE))
			return false;
	return true;
}

/* The tasks that every client has done share one row. */
static void put_done_tasks(FILE *out, json_t *clients, json_t *by_name)
{
	const char *name;
	json_t *each;
	size_t count = 0;

	json_object_foreach (by_name, name, each)
		if (is_done_by_all(clients, each))
			cf_xml_wrap(out, count++ ? ", " : "<tr><th scope=\"row\">", name, "");
	if (count == 0)
		return;
	fputs("</th>", out);
	json_object_foreach (clients, name, each)
		cf_xml_wrap(out, "<td data-client=\"", name, "\"><span class=\"v pass\">done</span></td>");
	fputs("</tr>\n", out);
}

static void put_task_table(FILE *out, const struct cf_column *column, json_t *clients, json_t *by_name)
{
	const char *name, *client;
	json_t *by_client, *each;

	fputs("<table><thead><tr><th scope=\"col\">task</th>", out);
	json_object_foreach (clients, client, each)
		cf_xml_wrap(out, "<th scope=\"col\">", client, "</th>");
	fputs("</tr></thead>", out);
	put_done_tasks(out, clients, by_name);
	json_object_foreach (by_name, name, by_client) {
		if (is_done_by_all(clients, by_client))
			continue;
		cf_xml_wrap(out, "<tr><th scope=\"row\">", name, "</th>");
		json_object_foreach (clients, client, each)
			put_task(out, column, client, json_object_get(by_client, client));
		fputs("</tr>\n", out);
	}
	fputs("</table>", out);
}

/* The table is open if a task has failed, unless it has only a narrow column. */
static void put_tasks(FILE *out, const struct cf_column *column, json_t *workflow)
{
	json_t *clients = clients_of(column->result), *by_name = json_object(), *task;
	size_t count = 0, done = 0, i;
	bool has_failure = false;

	json_array_foreach (json_object_get(workflow, "witnesses"), i, task) {
		if (!json_object_get(clients, cf_text(task, "client")))
			continue;
		json_object_set(cf_object_member(by_name, cf_text(task, "name")), cf_text(task, "client"), task);
		count++;
		done += has_outcome(task, CF_WITNESS_DONE);
		has_failure |= has_outcome(task, CF_WITNESS_FAILED);
	}
	if (count > 0) {
		fprintf(out, "<details class=\"tasks\"%s><summary>%zu of %zu %s done</summary>",
			has_failure && !column->is_compared ? " open" : "", done, count, count == 1 ? "task" : "tasks");
		put_task_table(out, column, clients, by_name);
		fputs("</details>", out);
	}
	json_decref(clients);
	json_decref(by_name);
}

/* ---- grades ---- */

static void put_cell(FILE *out, const struct cf_column *column, json_t *entry)
{
	json_t *example = json_object_get(entry, "example"), *others = json_object_get(entry, "otherClients");
	struct cf_line line = cf_line_of(entry);
	char names[CF_CLIENTS_SIZE];

	if (!entry) {
		fputs("<td class=\"none\">not in this result</td>", out);
		return;
	}
	cf_xml_wrap(out, "<td><div><span class=\"v\" data-status=\"", line.word,
		    *line.differences ? "\" data-differs>" : "\">");
	cf_xml_wrap(out, "", line.word, line.differences);
	fputs(cf_flag(entry, "required") ? ", required</span> " : "</span> ", out);
	if (others) {
		fputs("<small class=\"others\">for ", out);
		cf_html_link(out, column, example, cf_clients_text(json_object_get(entry, "lockedOut"), names));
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
	if (*line.remark && !cf_html_link(out, column, example, line.remark))
		cf_xml_put(out, line.remark);
	fputs("</small></div>", out);
	put_tasks(out, column, entry);
	fputs("</td>", out);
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
		fprintf(out, "<section class=\"workflows%s\"><table><thead><tr><th scope=\"col\"><h2>%s</h2></th>",
			json_array_size(results) > 1 ? " compared" : "", title);
		json_array_foreach (results, r, result)
			cf_xml_wrap(out, "<th scope=\"col\">", cf_target_name(result), "</th>");
		fputs("</tr></thead>\n", out);
		json_object_foreach (all, name, entry) {
			cf_xml_wrap(out,
				    *cf_text(entry, "ability") ? "<tr><th scope=\"row\" title=\"An application can "
							       : "<tr><th scope=\"row\" title=\"",
				    cf_text(entry, "ability"), "\">");
			cf_xml_wrap(out, "", name, "</th>");
			for (r = 0; r < json_array_size(results); r++) {
				struct cf_column column = cf_column_at(results, indexes, r);

				put_cell(out, &column, cf_find_by(json_array_get(tables, r), "name", name));
			}
			fputs("</tr>\n", out);
		}
		fputs("</table></section>\n", out);
	}
	json_decref(all);
	json_decref(tables);
}

/* ---- the legend ---- */

static const struct {
	const char *word, *meaning;
} legend[] = {
	{"fails", "a real client fails the workflow's ordinary task"},
	{"unsafe", "valid data is lost, duplicated, reordered, changed or exposed"},
	{"limited", "a real client fails a further task, or a valid request crashes or hangs the broker"},
	{CF_WORKS, "the real clients have done every task that the broker offers"},
	{CF_PARTLY_TESTED, "nothing that was tested lowers the grade, but some cases have no verdict"},
	{CF_NOT_OFFERED, "the broker does not list the APIs of the workflow"},
	{CF_UNTESTED, "too few cases have a verdict"},
	{"differences", "failures that lower no grade"},
	{"24/25", "24 of 25 cases pass"},
	{"inconclusive", "further cases that got no verdict, for example because another bug stopped them"},
	{"denied", "further cases that the broker's settings or permissions rule out"},
};

static bool shows(json_t *entry, const char *word)
{
	struct cf_line line = cf_line_of(entry);

	return strcmp(word, line.word) == 0 || strcmp(word, cf_word_for_others(entry)) == 0 ||
	       (*line.differences && strcmp(word, "differences") == 0) ||
	       (*line.passed && strcmp(word, "24/25") == 0) ||
	       (line.inconclusive && strcmp(word, "inconclusive") == 0) || (line.denied && strcmp(word, "denied") == 0);
}

/* Explains only the words that `entries` show. */
static void put_legend(FILE *out, json_t *entries)
{
	if (json_array_size(entries) == 0)
		return;
	fputs("<p class=\"grades\">", out);
	for (size_t k = 0; k < sizeof legend / sizeof *legend; k++) {
		size_t i = 0;

		while (i < json_array_size(entries) && !shows(json_array_get(entries, i), legend[k].word))
			i++;
		if (i < json_array_size(entries))
			fprintf(out, "<b>%s</b>: %s. ", legend[k].word, legend[k].meaning);
	}
	fputs("</p>", out);
}

void cf_html_grades(FILE *out, json_t *results, json_t *indexes)
{
	json_t *subjects = json_array(), *workflows = json_array(), *entries = json_array(), *result;
	json_t *clients = json_array_size(results) == 1 ? cf_clients_line(json_array_get(results, 0)) : NULL;
	size_t r;

	json_array_foreach (results, r, result) {
		json_array_append_new(subjects,
				      json_object_get(result, "policy") ? json_array() : cf_shown_subjects(result));
		json_array_append_new(workflows, cf_shown_workflows(result));
		json_array_extend(entries, json_array_get(subjects, r));
		json_array_extend(entries, json_array_get(workflows, r));
	}
	put_grades_take(out, CF_VALIDATION_TITLE, subjects, results, indexes);
	put_grades_take(out, CF_WORKFLOWS_TITLE, workflows, results, indexes);
	if (clients)
		cf_xml_wrap(out, "<p class=\"grades\">", json_string_value(clients), "</p>");
	put_legend(out, entries);
	json_decref(clients);
	json_decref(entries);
}
