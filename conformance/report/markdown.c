/* A summary in GitHub's Markdown, for a job summary or a comment on a pull request. */
#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "conformance/report/addresses.h"
#include "conformance/report/markdown.h"
#include "conformance/report/overview.h"
#include "conformance/report/policy_text.h"
#include "conformance/report/priorities.h"
#include "conformance/report/report.h"
#include "conformance/report/rows.h"
#include "conformance/report/wording.h"
#include "conformance/run/result/workflows.h"

enum { MAX_ITEMS = 20, MAX_UNTESTED = 5 };

/* Words and sentence punctuation. An underscore within a word is no emphasis, and GH-1 would refer to an issue. */
static bool is_plain(const char *text)
{
	const char *start = text;
	size_t digits = strspn(text, "0123456789");

	if (digits ? text[digits] != ' ' : !isalpha((unsigned char)*text))
		return false; /* could begin a list or a block */
	for (; *text; text++) {
		bool ends_word = (*text == '.' || *text == ':') && (text[1] == ' ' || !text[1]);
		bool joins_words =
			(*text == '-' && (text - start < 2 || strncasecmp(text - 2, "GH", 2) != 0) &&
			 isalnum((unsigned char)text[1])) ||
			(*text == '_' && isalnum((unsigned char)text[-1]) && isalnum((unsigned char)text[1]));

		if (!isalnum((unsigned char)*text) && !strchr(" ,;()'\"", *text) && !ends_word && !joins_words)
			return false;
	}
	return text[-1] != ' ';
}

/* Brokers choose parts of the text. GitHub finds links, mentions and emoji after it has resolved escapes and entities,
 * so only a code span is safe. Its fence is longer than any run of backticks in the text. */
static void put_code(FILE *out, const char *text, bool in_table)
{
	size_t fence = 1;

	for (const char *at = text; *at; at++)
		if (strspn(at, "`") >= fence)
			fence = strspn(at, "`") + 1;
	for (size_t i = 0; i < fence; i++)
		fputc('`', out);
	fputs(fence > 1 ? " " : "", out);
	while (*text) {
		if (*text == '|' && in_table)
			fputc('\\', out);
		text += kt_put_clean_char(out, text);
	}
	fputs(fence > 1 ? " " : "", out);
	for (size_t i = 0; i < fence; i++)
		fputc('`', out);
}

void cf_markdown_put(FILE *out, const char *before, const char *text, const char *after)
{
	fputs(before, out);
	if (!*text || is_plain(text))
		fputs(text, out);
	else
		put_code(out, text, strchr(before, '|') != NULL);
	fputs(after, out);
}

static void put_rest(FILE *out, size_t count, size_t shown)
{
	if (count > shown)
		fprintf(out, "- and %zu more\n", count - shown);
}

static void put_quote_take(FILE *out, json_t *text)
{
	if (json_string_length(text))
		cf_markdown_put(out, "\n> **", json_string_value(text), "**\n");
	json_decref(text);
}

static void put_table_take(FILE *out, const char *title, const char *columns, json_t *entries)
{
	json_t *entry;
	size_t i;

	json_array_foreach (entries, i, entry) {
		struct cf_line line = cf_line_of(entry);

		if (i == 0)
			fprintf(out, "\n### %s\n\n| %s | Passed | Details |\n|---|---|---|---|\n", title, columns);
		cf_markdown_put(out, "| ", cf_text(entry, "name"), cf_flag(entry, "required") ? " (required)" : "");
		cf_markdown_put(out, line.is_bad ? " | **" : " | ", line.word, line.is_bad ? "**" : "");
		fputs(line.differences, out);
		fprintf(out, " | %s", line.counts);
		cf_markdown_put(out, " | ", line.remark, " |\n");
	}
	json_decref(entries);
}

static void put_changes(FILE *out, json_t *result, const struct cf_listed_change *change)
{
	json_t *rows = cf_changed_rows(result, change);

	if (json_array_size(rows))
		fprintf(out, "\n**%s (%zu)**\n\n", change->title, json_array_size(rows));
	for (size_t i = 0; i < json_array_size(rows) && i < MAX_ITEMS; i++) {
		json_t *row = json_array_get(rows, i);

		cf_markdown_put(out, "- ", cf_text(row, "id"), *cf_text(row, "reason") ? ": " : "");
		cf_markdown_put(out, "", cf_text(row, "reason"), "\n");
	}
	put_rest(out, json_array_size(rows), MAX_ITEMS);
	json_decref(rows);
}

static void put_baseline(FILE *out, json_t *result)
{
	json_t *line = cf_baseline_line(result);

	if (!line)
		return;
	cf_markdown_put(out, "\n### Changes since the baseline\n\n", json_string_value(line), "\n");
	for (const struct cf_listed_change *change = cf_changes; change->word; change++)
		put_changes(out, result, change);
	json_decref(line);
}

static void put_harms(FILE *out, json_t *result)
{
	for (enum cf_harm harm = 0; harm < CF_HARM_NONE; harm++)
		fprintf(out, "%s%zu %s", harm ? ", " : "", cf_harm_count(result, harm), cf_harm_label(harm));
	fputs(".\n\n", out);
}

static void put_section(FILE *out, json_t *result, enum cf_section section)
{
	json_t *causes = cf_causes_in(result, section);
	bool has_harms = section == CF_VALIDATION && cf_result_red(result);

	if (json_array_size(causes) || has_harms)
		fprintf(out, "\n### %s\n\n", cf_sections[section].title);
	if (has_harms)
		put_harms(out, result);
	for (size_t i = 0; i < json_array_size(causes) && i < MAX_ITEMS; i++) {
		json_t *cause = json_array_get(causes, i), *cases = json_object_get(cause, "cases");
		json_t *verdict = cf_cause_verdict(cause);

		fprintf(out, "- **%zu** ", json_array_size(cases));
		if (verdict)
			cf_markdown_put(out, "", json_string_value(verdict), "<br>");
		cf_markdown_put(out, "", cf_text(cause, "summary"), "");
		cf_markdown_put(out, " (example: ", json_string_value(json_array_get(cases, 0)), ")\n");
		json_decref(verdict);
	}
	put_rest(out, json_array_size(causes), MAX_ITEMS);
	json_decref(causes);
}

static void put_text_take(FILE *out, const char *before, json_t *text)
{
	if (text)
		cf_markdown_put(out, before, json_string_value(text), "");
	json_decref(text);
}

static void put_priorities(FILE *out, json_t *result)
{
	json_t *causes = json_object_get(result, "causes"), *first = cf_priorities(causes), *cause;
	size_t i;

	json_array_foreach (first, i, cause) {
		fprintf(out, "%s%zu. ", i == 0 ? "\n### Fix first\n\n" : "", i + 1);
		put_text_take(out, "", cf_priority_title(cause));
		cf_markdown_put(out, "<br>", cf_priority_detail(cause), "");
		if (*cf_text(cause, "witness"))
			cf_markdown_put(out, "<br>", cf_text(cause, "witness"), "");
		put_text_take(out, "<br>Rerun: ", cf_priority_rerun(result, cause, ""));
		fputc('\n', out);
	}
	json_decref(first);
}

static void put_untested(FILE *out, json_t *result)
{
	json_t *reasons = cf_untested(result);

	if (json_array_size(reasons))
		fputs("\n### Not tested\n\n", out);
	for (size_t i = 0; i < json_array_size(reasons) && i < MAX_UNTESTED; i++) {
		fprintf(out, "- **%lld** ", cf_integer(json_array_get(reasons, i), "count", 0));
		cf_markdown_put(out, "", cf_text(json_array_get(reasons, i), "reason"), "\n");
	}
	put_rest(out, json_array_size(reasons), MAX_UNTESTED);
	json_decref(reasons);
}

bool cf_write_markdown(FILE *out, json_t *result)
{
	const char *incomplete = cf_result_incomplete(result);
	json_t *remarks = cf_remarks(result, CF_WARNINGS | CF_DETAILS);
	json_t *tested = cf_tested_text(json_object_get(result, "target"));
	char counts[CF_COUNTS_SIZE];

	cf_markdown_put(out, "## Kafka conformance of ", cf_text(json_object_get(result, "target"), "name"), "\n\n");
	cf_markdown_put(out, "**", cf_text(result, "headline"), "**\n\n");
	fprintf(out, "%s (exit code %lld): %s.\n",
		incomplete			? "**Incomplete**"
		: cf_integer(result, "exit", 0) ? "**Failed**"
						: "Passed",
		cf_integer(result, "exit", 0), cf_counts_text(result, counts));
	cf_markdown_put(out, "\nBrokers: ", json_string_value(tested), ".\n");
	json_decref(tested);
	put_quote_take(out, json_string(incomplete ? incomplete : cf_text(result, "note")));
	put_priorities(out, result);
	if (!json_object_get(result, "policy")) {
		put_table_take(out, CF_VALIDATION_TITLE, "Subject | Result", cf_shown_subjects(result));
		put_table_take(out, CF_WORKFLOWS_TITLE, "Workflow | Grade", cf_shown_workflows(result));
	}
	put_quote_take(out, cf_clients_line(result));
	put_quote_take(out, cf_coverage_warning(result));
	cf_markdown_policy(out, json_object_get(result, "policy"));
	put_baseline(out, result);
	for (enum cf_section section = 0; section < CF_NSECTIONS; section++)
		put_section(out, result, section);
	put_untested(out, result);
	for (size_t i = 0; i < json_array_size(remarks); i++)
		cf_markdown_put(out, "\n", json_string_value(json_array_get(remarks, i)), "\n");
	json_decref(remarks);
	return ferror(out) == 0;
}
