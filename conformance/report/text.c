#include "conformance/report/report.h"

#include <string.h>
#include <sys/param.h>

#include "conformance/report/overview.h"
#include "conformance/report/policy_text.h"
#include "conformance/report/priorities.h"
#include "conformance/report/proposals.h"
#include "conformance/report/rows.h"
#include "conformance/report/wording.h"
#include "lib/text/shell.h"
#include "lib/text/table.h"

/* How many lines of each list the summary shows. */
enum { MAX_CHANGES = 50, MAX_UNTESTED = 5 };
enum { SCREEN_UNTESTED = 3, SCREEN_UNJUDGED = 2, SCREEN_ROWS = 4, SCREEN_REMARK = 100 };
static const size_t max_causes[CF_NSECTIONS] = {20, 6, 4, 4};

static const char *const colors[CF_NVERDICTS] = {
	[CF_PASS] = "32", [CF_PASS_LENIENT] = "33", [CF_FAIL] = "1;31", [CF_XFAIL] = "36", [CF_XPASS] = "1;35",
	[CF_UNSUPPORTED] = "2", [CF_DISABLED] = "2", [CF_INCONCLUSIVE] = "1;33", [CF_ERROR] = "1;31",
};

/* What the target, or a file, says stands between what the kit says. */
static void put(FILE *out, const char *before, const char *text, const char *after)
{
	fputs(before, out);
	kt_put_clean(out, text);
	fputs(after, out);
}

/* A terminal gets one screen. A log gets more, because it may be all that is kept of a run. */
static bool is_screen(FILE *out)
{
	return kt_terminal_width(out) > 0;
}

/* On a screen, a long text is cut after a word. */
static void put_remark(FILE *out, const char *text)
{
	const char *end = is_screen(out) && strlen(text) > SCREEN_REMARK ? memrchr(text, ' ', SCREEN_REMARK) : NULL;
	char start[SCREEN_REMARK];

	if (end)
		snprintf(start, sizeof start, "%.*s", (int)(end - text), text);
	put(out, "", end ? start : text, end ? " ..." : "");
}

static void put_word(FILE *out, const char *word)
{
	kt_shell_put_word(out, kt_shell_is_printable(word) ? word : "PATH");
}

void cf_text_row(FILE *out, json_t *row, bool color)
{
	enum cf_verdict verdict = cf_row_verdict(row);
	const char *reason = cf_text(row, "reason");

	if (color)
		fprintf(out, "\033[%sm%-12s\033[m", colors[verdict], cf_verdict_word(verdict));
	else
		fprintf(out, "%-12s", cf_verdict_word(verdict));
	put(out, "  ", cf_text(row, "id"), "");
	put(out, *reason ? "  " : "", reason, strcmp(cf_text(row, "baseline"), "known") == 0 ? " (known)\n" : "\n");
}

/* ---- summary ---- */

static void print_line_take(FILE *out, const char *before, json_t *text)
{
	if (text)
		put(out, before, json_string_value(text), "\n");
	json_decref(text);
}

/* The headline names the clients that cannot connect. */
static void print_for_others(FILE *out, json_t *entry)
{
	const char *problem = cf_text(json_object_get(entry, "otherClients"), "problem");

	put(out, "if a client connects: ", cf_word_for_others(entry), *problem ? ": " : "");
	kt_put_clean(out, problem);
}

static void start_color(FILE *out, const struct cf_line *line, bool color)
{
	bool is_good = strcmp(line->word, CF_WORKS) == 0 || strcmp(line->word, "pass") == 0;

	if (color)
		fprintf(out, "\033[%sm", colors[line->is_bad ? CF_FAIL : is_good ? CF_PASS : CF_PASS_LENIENT]);
}

static void print_untested_requirements(FILE *out, json_t *ids)
{
	enum { SHOWN = 3 };
	size_t n = json_array_size(ids);

	for (size_t i = 0; i < n && i < SHOWN; i++)
		put(out, i ? ", " : "; missing: ", json_string_value(json_array_get(ids, i)), "");
	if (n > SHOWN)
		fprintf(out, " and %zu more", n - SHOWN);
}

static void print_line(FILE *out, json_t *entry, int width, bool color)
{
	struct cf_line line = cf_line_of(entry);
	bool has_remark = *line.remark || line.inconclusive || line.denied;
	bool is_partly = strcmp(line.word, CF_PARTLY_TESTED) == 0;
	char text[200];

	start_color(out, &line, color);
	snprintf(text, sizeof text, "  %-*s  %s", width, cf_text(entry, "name"), line.word);
	put(out, "", text, color ? "\033[m" : "");
	if (is_partly || !*line.passed)
		fputs(!has_remark ? "" : is_partly ? ": " : "  ", out);
	else
		fprintf(out, "%*s%s", (int)(sizeof "untested 100/100" - 1 - strlen(line.word)), line.passed,
			has_remark ? "  " : "");
	fputs(cf_workflow_unmet(entry) ? "REQUIRED: " : "", out);
	if (json_object_get(entry, "otherClients"))
		print_for_others(out, entry);
	else
		put_remark(out, line.remark);
	if (is_partly)
		print_untested_requirements(out, json_object_get(entry, "untested"));
	if (line.inconclusive)
		fprintf(out, "%s%lld inconclusive", *line.remark ? "; " : "", line.inconclusive);
	if (line.denied)
		fprintf(out, "%s%lld denied", *line.remark || line.inconclusive ? "; " : "", line.denied);
	fputc('\n', out);
}

static void print_lines(FILE *out, json_t *entries, bool color)
{
	size_t width = 0, i;
	json_t *entry;

	json_array_foreach(entries, i, entry)
		width = MAX(width, strlen(cf_text(entry, "name")));
	json_array_foreach(entries, i, entry)
		print_line(out, entry, (int)width, color);
}

static void put_aside(FILE *out, const char *remark)
{
	fputs(*remark ? " (" : "", out);
	put_remark(out, remark);
	fputs(*remark ? ")" : "", out);
}

/* "  works (no real client ran): produce, consume", or "  untested: durability (the broker cannot be restarted)" */
static void print_names(FILE *out, const char *remark, json_t *entries, bool color)
{
	struct cf_line line = cf_line_of(json_array_get(entries, 0));
	bool is_shared = json_array_size(entries) > 1;
	json_t *entry;
	size_t i;

	start_color(out, &line, color);
	put(out, "  ", line.word, color ? "\033[m" : "");
	put_aside(out, is_shared ? remark : "");
	json_array_foreach(entries, i, entry)
		put(out, i ? ", " : ": ", cf_text(entry, "name"), cf_workflow_unmet(entry) ? " (REQUIRED)" : "");
	put_aside(out, is_shared ? "" : remark);
	fputc('\n', out);
}

static bool needs_explanation(json_t *entry)
{
	return json_object_get(entry, "problem") || cf_workflow_unmet(entry);
}

/* Adds an entry to `folded`: grade -> remark -> entries. A new remark takes one row of `*room`, and is dropped if there
 * is none. `works` always keeps its remark, which limits the claim, and `not offered` needs none. */
static void fold(json_t *folded, json_t *entry, size_t *room)
{
	struct cf_line line = cf_line_of(entry);
	const char *remark = strcmp(line.word, CF_NOT_OFFERED) == 0 ? "" : line.remark;

	if (!json_object_get(folded, line.word))
		json_object_set_new(folded, line.word, json_object());
	json_t *by_remark = json_object_get(folded, line.word);

	if (*remark && strcmp(line.word, CF_WORKS) != 0 && !json_object_get(by_remark, remark)) {
		if (*room > 0)
			--*room;
		else
			remark = "";
	}
	json_array_append(cf_array_member(by_remark, remark), entry);
}

/* A screen has room to explain a few rows of a long table, problems first. The others share one line for each grade
 * and remark. A failing run needs the room of those remarks for its causes. */
static void print_folded(FILE *out, json_t *entries, bool is_failing, bool color)
{
	json_t *rows = json_array(), *folded = json_object(), *entry, *by_remark;
	const char *word, *remark;
	size_t i, shown = 0;

	json_array_foreach(entries, i, entry)
		if (needs_explanation(entry) && json_array_size(rows) < SCREEN_ROWS)
			json_array_append(rows, entry);
	size_t room = is_failing ? 0 : SCREEN_ROWS - json_array_size(rows);

	json_array_foreach(entries, i, entry) {
		if (entry == json_array_get(rows, shown))
			shown++;
		else
			fold(folded, entry, &room);
	}
	print_lines(out, rows, color);
	json_object_foreach(folded, word, by_remark)
		json_object_foreach(by_remark, remark, entry)
			print_names(out, remark, entry, color);
	json_decref(folded);
	json_decref(rows);
}

static void print_grades(FILE *out, json_t *result, bool color)
{
	json_t *subjects = cf_shown_subjects(result), *workflows = cf_shown_workflows(result);

	if (json_array_size(subjects) > 0)
		fputs("\n" CF_VALIDATION_TITLE "\n", out);
	print_lines(out, subjects, color);
	if (json_array_size(workflows) > 0)
		fputs("\n" CF_WORKFLOWS_TITLE "\n", out);
	if (is_screen(out) && json_array_size(workflows) > SCREEN_ROWS)
		print_folded(out, workflows, cf_integer(result, "exit", 0) == KT_EXIT_VERDICT, color);
	else
		print_lines(out, workflows, color);
	json_decref(subjects);
	json_decref(workflows);
}

static void print_harm(FILE *out, json_t *result, enum cf_harm harm, bool color)
{
	size_t count = cf_harm_count(result, harm);

	fprintf(out, color && count ? "\033[1;31m%5zu  %s\033[m\n" : "%5zu  %s\n", count, cf_harm_label(harm));
}

static void print_table_take(FILE *out, const char *title, json_t *families)
{
	const char *const *columns = cf_family_columns;
	json_t *counts;
	struct kt_table table;
	const char *family;

	kt_table_init(&table, title, columns[0], columns[1], columns[2], columns[3], columns[4], columns[5], NULL);
	json_object_foreach(families, family, counts) {
		kt_table_add(&table, "%s", family);
		for (size_t i = 0; columns[i]; i++)
			kt_table_add(&table, "%lld", cf_integer(counts, columns[i], 0));
	}
	if (json_object_size(families)) {
		fputc('\n', out);
		kt_table_print(&table, out, 0);
	}
	kt_table_fini(&table);
	json_decref(families);
}

static bool ends_in_slash(const char *dir)
{
	return !*dir || dir[strlen(dir) - 1] == '/';
}

static void print_report_path(FILE *out, const char *indent, json_t *cause, const char *dir)
{
	if (!*cf_text(cause, "report"))
		return;
	fputs(indent, out);
	put(out, "bug report: ", dir, ends_in_slash(dir) ? "" : "/");
	put(out, "", cf_text(cause, "report"), "\n");
}

static void print_cause(FILE *out, json_t *cause, const char *dir)
{
	json_t *cases = json_object_get(cause, "cases");

	fprintf(out, "%5zu  ", json_array_size(cases));
	if (*cf_text(cause, "baseline"))
		put(out, "(", cf_text(cause, "baseline"), ") ");
	put(out, "", cf_text(cause, "summary"), "\n");
	print_line_take(out, "       ", cf_cause_verdict(cause));
	fputs(json_array_size(cases) > 1 ? "       such as " : "       in ", out);
	kt_put_clean(out, json_string_value(json_array_get(cases, 0)));
	put(out, " (", cf_text(cause, "title"), ")\n");
	print_report_path(out, "       ", cause, dir);
}

static void print_section(FILE *out, json_t *result, const char *dir, enum cf_section section, bool all, bool color)
{
	json_t *causes = cf_causes_in(result, section);
	/* A run that has written a report leaves the causes of failures to it, and to the last screen. */
	size_t count = all || !*dir || section == CF_UNJUDGED ? json_array_size(causes) : 0;
	size_t most = all ? count : max_causes[section];

	if (count)
		fprintf(out, "\n%s:\n", cf_sections[section].title);
	for (size_t i = 0; i < count && i < most; i++)
		print_cause(out, json_array_get(causes, i), dir);
	if (count > most) {
		fprintf(out, "       further causes: %zu (%ssee `conformance report ", count - most,
			*dir ? "" : "add --out DIR, and ");
		put_word(out, *dir ? dir : "DIR");
		fputs("/result.json --format text`)\n", out);
	}
	json_decref(causes);
	if (section != CF_VALIDATION)
		return;
	if (cf_result_red(result)) {
		fputs("\nAll failures by impact:\n", out);
		for (enum cf_harm harm = 0; harm < CF_HARM_NONE; harm++)
			print_harm(out, result, harm, color);
	}
	print_table_take(out, "requirements", cf_count_by_origin(result));
}

static void print_baseline(FILE *out, json_t *result, bool color)
{
	print_line_take(out, "\n", cf_baseline_line(result));
	for (const struct cf_listed_change *change = cf_changes; change->word; change++) {
		json_t *rows = cf_changed_rows(result, change);
		size_t count = json_array_size(rows);

		if (count)
			fprintf(out, "%s:\n", change->title);
		for (size_t i = 0; i < count && i < MAX_CHANGES; i++)
			cf_text_row(out, json_array_get(rows, i), color);
		if (count > MAX_CHANGES)
			fprintf(out, "and %zu more\n", count - MAX_CHANGES);
		json_decref(rows);
	}
}

/* Rare reasons are only counted, unless the user can remove them with an ACL or another run. Without any
 * reason, the list would only repeat the total. */
static void print_untested(FILE *out, json_t *result, size_t most)
{
	json_t *reasons = cf_untested(result), *entry;
	json_int_t rest = 0;
	size_t i, shown = 0;

	json_array_foreach(reasons, i, entry) {
		json_int_t count = cf_integer(entry, "count", 0);

		if (i >= most && cf_row_kind(entry) != CF_KIND_MISSING_ACL &&
		    strcmp(cf_text(entry, "verdict"), "not run") != 0) {
			rest += count;
			continue;
		}
		fprintf(out, "%s  %s, %lld %s", shown++ ? "" : "Not tested:\n", cf_text(entry, "verdict"), count,
			count == 1 ? "case" : "cases");
		put(out, ": ", cf_text(entry, "reason"), "\n");
	}
	if (rest && shown)
		fprintf(out, "  for other reasons, %lld %s\n", rest, rest == 1 ? "case" : "cases");
	json_decref(reasons);
}

static void print_remarks_take(FILE *out, json_t *remarks)
{
	for (size_t i = 0; i < json_array_size(remarks); i++)
		put(out, "", json_string_value(json_array_get(remarks, i)), "\n");
	json_decref(remarks);
}

void cf_text_summary(FILE *out, json_t *result, const char *dir, bool all, bool color)
{
	for (enum cf_section section = 0; section < CF_NSECTIONS && (all || !is_screen(out)); section++)
		print_section(out, result, dir, section, all, color);
	cf_text_policy(out, json_object_get(result, "policy"));
	print_baseline(out, result, color);
	if (all || !is_screen(out))
		print_remarks_take(out, cf_remarks(result, all ? CF_DETAILS | CF_BOOKKEEPING : CF_DETAILS));
}

/* ---- the last screen ---- */

static void print_total(FILE *out, json_t *result)
{
	size_t not_run = json_array_size(json_object_get(result, "notRun"));
	size_t n = json_array_size(json_object_get(result, "cases")) + not_run;
	json_t *target = json_object_get(result, "target");
	char counts[CF_COUNTS_SIZE];

	fprintf(out, "\n%zu %s", n, n == 1 ? "case" : "cases");
	put(out, " on ", cf_text(target, "name"), ": ");
	fputs(cf_counts_text(result, counts), out);
	put(out, "\ncluster ", *cf_text(target, "clusterId") ? cf_text(target, "clusterId") : "unknown", "");
	fprintf(out, ", metadata.version %lld, %.1f s", cf_integer(target, "metadataVersion", 0),
		(double)cf_integer(result, "ms", 0) / 1000);
	put(out, ", seed ", cf_text(result, "seed"), "\n");
}

static void print_priority(FILE *out, json_t *result, json_t *cause, size_t number, const char *dir)
{
	fprintf(out, "  %zu. ", number);
	print_line_take(out, "", cf_priority_title(cause));
	put(out, "     ", json_string_value(json_array_get(json_object_get(cause, "cases"), 0)), ": ");
	put_remark(out, cf_priority_detail(cause));
	fputc('\n', out);
	if (*cf_text(cause, "witness"))
		put(out, "     ", cf_text(cause, "witness"), "\n");
	print_report_path(out, "     ", cause, dir);
	if (!*cf_text(cause, "report") || !is_screen(out))
		print_line_take(out, "     rerun: ", cf_priority_rerun(result, cause, dir));
}

static void print_other_causes(FILE *out, size_t count, const char *dir)
{
	if (count == 0)
		return;
	fprintf(out, count == 1 ? "%zu more cause is " : "%zu more causes are ", count);
	if (*dir)
		put(out, "listed in ", dir, ends_in_slash(dir) ? "report.html\n" : "/report.html\n");
	else
		fputs(is_screen(out) ? "not shown; --out DIR writes a report with all\n" : "listed above\n", out);
}

/* A screen has no sections, so it needs these causes when no failure explains the exit code. */
static void print_unjudged(FILE *out, json_t *result, const char *dir)
{
	json_t *causes = cf_causes_in(result, CF_UNJUDGED);
	size_t count = MIN(json_array_size(causes), SCREEN_UNJUDGED);

	if (count)
		fprintf(out, "\n%s:\n", cf_sections[CF_UNJUDGED].title);
	for (size_t i = 0; i < count; i++) {
		json_t *cause = json_array_get(causes, i), *cases = json_object_get(cause, "cases");

		put(out, "  ", json_string_value(json_array_get(cases, 0)), "");
		if (json_array_size(cases) > 1)
			fprintf(out, " and %zu more", json_array_size(cases) - 1);
		fputs(": ", out);
		put_remark(out, cf_text(cause, "summary"));
		fputc('\n', out);
	}
	print_other_causes(out, json_array_size(causes) - count, dir);
	json_decref(causes);
}

static void print_priorities(FILE *out, json_t *result, const char *dir)
{
	json_t *causes = json_object_get(result, "causes"), *first = cf_priorities(causes), *cause;
	size_t others = json_array_size(causes) - json_array_size(first), i;
	json_int_t code = cf_integer(result, "exit", 0);

	if (is_screen(out) && code != KT_EXIT_OK && (code != KT_EXIT_VERDICT || json_array_size(first) == 0))
		print_unjudged(out, result, dir);
	if (json_array_size(first) > 0)
		fputs("\nFix first:\n", out);
	json_array_foreach(first, i, cause)
		print_priority(out, result, cause, i + 1, dir);
	if (json_array_size(first) > 0)
		print_other_causes(out, others, dir);
	if (json_array_size(first) > 0 && !*dir)
		fputs("To get a bug report for each, add --out DIR.\n", out);
	json_decref(first);
}

static void print_merge_advice(FILE *out, json_t *result, const char *dir)
{
	json_t *baseline = json_object_get(result, "baseline");
	size_t count = json_array_size(json_object_get(baseline, "knownElsewhere"));

	if (count == 0)
		return;
	fprintf(out, "\n%zu new %s a symptom that the baseline has in another case. If the broker has not changed,\n"
		"its bug moves between cases. Then %smerge the two runs into a new baseline:\n  conformance report ",
		count, count == 1 ? "failure has" : "failures have", *dir ? "" : "run again with --out DIR, and ");
	put_word(out, cf_text(baseline, "file"));
	fputc(' ', out);
	put_word(out, *dir ? dir : "DIR");
	fputs("/result.json --format baseline >merged-baseline.json\n", out);
}

void cf_text_verdict(FILE *out, json_t *result, const char *dir, bool color)
{
	const char *notes[] = {cf_text(json_object_get(result, "target"), "note"), cf_text(result, "note")};
	json_int_t code = cf_integer(result, "exit", 0);

	fputc('\n', out);
	if (color)
		fprintf(out, "\033[1;%sm", colors[code == KT_EXIT_OK ? CF_PASS : CF_FAIL]);
	put(out, "", cf_text(result, "headline"), color ? "\033[m\n" : "\n");
	for (size_t i = 0; i < sizeof notes / sizeof *notes; i++)
		put(out, "", notes[i], *notes[i] ? "\n" : "");
	print_grades(out, result, color);
	print_line_take(out, "", cf_clients_line(result));
	print_line_take(out, "", cf_coverage_warning(result));
	print_total(out, result);
	/* The screen of a failing run needs the room for the causes. */
	print_untested(out, result, !is_screen(out) ? MAX_UNTESTED : code == KT_EXIT_VERDICT ? 0 : SCREEN_UNTESTED);
	print_remarks_take(out, cf_remarks(result, CF_WARNINGS));
	print_priorities(out, result, dir);
	print_merge_advice(out, result, dir);
}

int cf_text_no_rerun(FILE *out, json_t *result, const char *file)
{
	bool passed = cf_integer(result, "exit", 0) == KT_EXIT_OK && !cf_result_incomplete(result);

	if (passed)
		put(out, "every case of ", file, " had the expected result, so there is nothing to run again\n");
	else
		put(out, "no case of ", file, " failed, but that run did not pass; repeat it without --rerun\n");
	print_line_take(out, "", cf_unchecked_line(result));
	return passed ? KT_EXIT_OK : KT_EXIT_INCOMPLETE;
}
