/* The end of a run's output. A log gets all of it, because it may be all that is kept of a run. A terminal gets the
 * fullest layout that fits one screen at its width. No layout cuts the headline or the notes below it. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/report/addresses.h"
#include "conformance/base/vars.h"
#include "conformance/report/overview.h"
#include "conformance/report/priorities.h"
#include "conformance/report/report.h"
#include "conformance/report/rows.h"
#include "conformance/report/text_parts.h"
#include "conformance/report/wording.h"
#include "lib/text/wrap.h"

/* Of 45 lines, the last one has the path of the report. */
enum { SCREEN_LINES = 44, FOLDED_FROM = 5, MAX_REMARK = 100 };

struct layout {
	size_t remark;	 /* the length at which a remark is cut; 0 for none */
	size_t rows;	 /* of a long table, that get a line of their own; 0 in a log, where all do */
	size_t untested; /* reasons */
	size_t warnings, causes;
	bool has_details; /* of a cause: its rules, and a real client's failure */
	bool is_screen;
	bool is_tight; /* it folds the first table too, and cuts warnings like remarks */
};

static const struct layout for_log = {
	.untested = 5, .warnings = SIZE_MAX, .causes = CF_PRIORITIES, .has_details = true};

static const struct layout for_screen[] = {
	{MAX_REMARK, 4, 3, SIZE_MAX, CF_PRIORITIES, true, true, false},
	{MAX_REMARK, 4, 3, SIZE_MAX, CF_PRIORITIES, false, true, false},
	{MAX_REMARK, 2, 1, 4, CF_PRIORITIES, false, true, true},
	{75, 2, 0, 3, CF_PRIORITIES, false, true, true},
	{75, 1, 0, 2, CF_PRIORITIES, false, true, true},
	{75, 0, 0, 1, CF_PRIORITIES, false, true, true},
	{75, 0, 0, 1, 2, false, true, true},
	{40, 0, 0, 1, 1, false, true, true},
};

struct screen {
	FILE *out;
	const struct layout *layout;
	const char *dir;
	bool color;
};

/* A long text is cut after a word. */
static void put_remark(const struct screen *screen, const char *text)
{
	size_t most = screen->layout->remark;
	const char *end = most && strlen(text) > most ? memrchr(text, ' ', most) : NULL;
	char start[MAX_REMARK];

	if (end)
		snprintf(start, sizeof start, "%.*s", (int)(end - text), text);
	cf_put(screen->out, "", end ? start : text, end ? " ..." : "");
}

/* ---- the two tables ---- */

/* The headline names the clients that cannot connect. */
static void print_for_others(const struct screen *screen, json_t *entry)
{
	const char *problem = cf_text(json_object_get(entry, "otherClients"), "problem");

	cf_put(screen->out, "if a client connects: ", cf_word_for_others(entry), *problem ? ": " : "");
	put_remark(screen, problem);
}

static void start_color(const struct screen *screen, const struct cf_line *line)
{
	bool is_good = strcmp(line->word, CF_WORKS) == 0 || strcmp(line->word, "pass") == 0;

	if (screen->color)
		fprintf(screen->out, "\033[%sm",
			cf_verdict_colors[line->is_bad ? CF_FAIL
					  : is_good    ? CF_PASS
						       : CF_PASS_LENIENT]);
}

static void print_untested_requirements(FILE *out, json_t *ids)
{
	enum { SHOWN = 3 };
	size_t n = json_array_size(ids);

	for (size_t i = 0; i < n && i < SHOWN; i++)
		cf_put(out, i ? ", " : "; missing: ", json_string_value(json_array_get(ids, i)), "");
	if (n > SHOWN)
		fprintf(out, " and %zu more", n - SHOWN);
}

/* The widths of a table's columns. */
struct columns {
	size_t name, grade;
};

static size_t grade_width(const struct cf_line *line)
{
	return strlen(line->word) + strlen(line->differences) + 1 + strlen(line->passed);
}

static void print_line(const struct screen *screen, json_t *entry, struct columns widths)
{
	struct cf_line line = cf_line_of(entry);
	bool has_remark = *line.remark || line.inconclusive || line.denied;
	bool is_partly = strcmp(line.word, CF_PARTLY_TESTED) == 0;
	FILE *out = screen->out;
	char text[200];

	start_color(screen, &line);
	snprintf(text, sizeof text, "  %-*s  %s", (int)widths.name, cf_text(entry, "name"), line.word);
	cf_put(out, "", text, screen->color ? "\033[m" : "");
	fputs(line.differences, out);
	if (is_partly || !*line.passed)
		fputs(!has_remark ? "" : is_partly ? ": " : "  ", out);
	else
		fprintf(out, "%*s %s%s", (int)(widths.grade - grade_width(&line)), "", line.passed,
			has_remark ? "  " : "");
	fputs(cf_workflow_unmet(entry) ? "REQUIRED: " : "", out);
	if (json_object_get(entry, "otherClients"))
		print_for_others(screen, entry);
	else
		put_remark(screen, line.remark);
	if (is_partly)
		print_untested_requirements(out, json_object_get(entry, "untested"));
	if (line.inconclusive)
		fprintf(out, "%s%lld inconclusive", *line.remark ? "; " : "", line.inconclusive);
	if (line.denied)
		fprintf(out, "%s%lld denied", *line.remark || line.inconclusive ? "; " : "", line.denied);
	fputc('\n', out);
}

static void print_lines(const struct screen *screen, json_t *entries)
{
	struct columns widths = {.grade = strlen("untested 100/100")};
	json_t *entry;
	size_t i;

	json_array_foreach (entries, i, entry) {
		struct cf_line line = cf_line_of(entry);

		widths.name = MAX(widths.name, strlen(cf_text(entry, "name")));
		if (strcmp(line.word, CF_PARTLY_TESTED) != 0)
			widths.grade = MAX(widths.grade, grade_width(&line));
	}
	json_array_foreach (entries, i, entry)
		print_line(screen, entry, widths);
}

static void put_aside(const struct screen *screen, const char *remark)
{
	fputs(*remark ? " (" : "", screen->out);
	put_remark(screen, remark);
	fputs(*remark ? ")" : "", screen->out);
}

/* "  works (no real client ran): produce, consume", or "  untested: durability (the broker cannot be restarted)" */
static void print_names(const struct screen *screen, const char *remark, json_t *entries)
{
	struct cf_line line = cf_line_of(json_array_get(entries, 0));
	bool is_shared = json_array_size(entries) > 1;
	json_int_t differences = 0;
	json_t *entry;
	size_t i;

	json_array_foreach (entries, i, entry)
		differences += cf_integer(entry, "differences", 0);
	start_color(screen, &line);
	cf_put(screen->out, "  ", line.word, screen->color ? "\033[m" : "");
	if (differences > 0)
		fprintf(screen->out, ", %lld %s", differences, differences == 1 ? "difference" : "differences");
	put_aside(screen, is_shared ? remark : "");
	json_array_foreach (entries, i, entry)
		cf_put(screen->out, i ? ", " : ": ", cf_text(entry, "name"),
		       cf_workflow_unmet(entry) ? " (REQUIRED)" : "");
	put_aside(screen, is_shared ? "" : remark);
	fputc('\n', screen->out);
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
static void print_folded(const struct screen *screen, json_t *entries, bool is_failing)
{
	json_t *rows = json_array(), *folded = json_object(), *entry, *by_remark;
	const char *word, *remark;
	size_t i, shown = 0;

	json_array_foreach (entries, i, entry)
		if (needs_explanation(entry) && json_array_size(rows) < screen->layout->rows)
			json_array_append(rows, entry);
	size_t room = is_failing ? 0 : screen->layout->rows - json_array_size(rows);

	for (const char *const *grade = cf_rating_words; *grade; grade++) /* the worst first */
		json_object_set_new(folded, *grade, json_object());
	json_array_foreach (entries, i, entry) {
		if (entry == json_array_get(rows, shown))
			shown++;
		else
			fold(folded, entry, &room);
	}
	print_lines(screen, rows);
	json_object_foreach (folded, word, by_remark)
		json_object_foreach (by_remark, remark, entry)
			print_names(screen, remark, entry);
	json_decref(folded);
	json_decref(rows);
}

static void print_table_take(const struct screen *screen, const char *title, json_t *entries, bool may_fold,
			     bool is_failing)
{
	if (json_array_size(entries) > 0)
		fprintf(screen->out, "\n%s\n", title);
	if (may_fold && json_array_size(entries) >= FOLDED_FROM)
		print_folded(screen, entries, is_failing);
	else
		print_lines(screen, entries);
	json_decref(entries);
}

void cf_text_subjects_so_far(FILE *out, json_t *result, bool color)
{
	json_t *judged = json_array(), *entry;
	size_t i;

	json_array_foreach (json_object_get(result, "subjects"), i, entry)
		if (cf_integer(entry, "judged", 0) > 0)
			json_array_append(judged, entry);
	bool has_any = json_array_size(judged) > 0;

	print_table_take(&(struct screen){out, &for_log, "", color}, CF_VALIDATION_TITLE " So far:", judged, false,
			 false);
	fputs(has_any ? "\n" : "", out);
}

/* ---- the total ---- */

static void print_total(FILE *out, json_t *result)
{
	size_t not_run = json_array_size(json_object_get(result, "notRun"));
	size_t n = json_array_size(json_object_get(result, "cases")) + not_run;
	json_t *target = json_object_get(result, "target");
	json_t *tested = cf_tested_text(target);
	char counts[CF_COUNTS_SIZE];

	fprintf(out, "\n%zu %s", n, n == 1 ? "case" : "cases");
	fputs(" on ", out);
	if (strcmp(cf_text(target, "name"), cf_text(target, "bootstrap")) != 0)
		cf_put(out, "", cf_text(target, "name"), " at ");
	cf_put(out, "", json_string_value(tested), ": ");
	json_decref(tested);
	fputs(cf_counts_text(result, counts), out);
	cf_put(out, "\ncluster ", *cf_text(target, "clusterId") ? cf_text(target, "clusterId") : "unknown", "");
	fprintf(out, ", metadata.version %lld, %.1f s", cf_integer(target, "metadataVersion", 0),
		(double)cf_integer(result, "ms", 0) / 1000);
	cf_put(out, ", seed ", cf_text(result, "seed"), "\n");
}

/* Rare reasons are only counted, unless the user can remove them with an ACL or another run. Without any
 * reason, the list would only repeat the total. */
static void print_untested(FILE *out, json_t *result, size_t most)
{
	json_t *reasons = cf_untested(result), *entry;
	json_int_t rest = 0;
	size_t i, shown = 0;

	json_array_foreach (reasons, i, entry) {
		json_int_t count = cf_integer(entry, "count", 0);

		if (i >= most && cf_row_kind(entry) != CF_KIND_MISSING_ACL &&
		    strcmp(cf_text(entry, "verdict"), "not run") != 0) {
			rest += count;
			continue;
		}
		fprintf(out, "%s  %s, %lld %s", shown++ ? "" : "Not tested:\n", cf_text(entry, "verdict"), count,
			count == 1 ? "case" : "cases");
		cf_put(out, ": ", cf_text(entry, "reason"), "\n");
	}
	if (rest && shown)
		fprintf(out, "  for other reasons, %lld %s\n", rest, rest == 1 ? "case" : "cases");
	json_decref(reasons);
}

/* The gravest come last. */
static void print_warnings(const struct screen *screen, json_t *result)
{
	json_t *warnings = cf_remarks(result, CF_WARNINGS);
	size_t count = json_array_size(warnings), omitted = count - MIN(count, screen->layout->warnings);

	for (size_t i = omitted; i < count; i++) {
		const char *warning = json_string_value(json_array_get(warnings, i));

		if (screen->layout->is_tight)
			put_remark(screen, warning);
		else
			cf_put(screen->out, "", warning, "");
		fputc('\n', screen->out);
	}
	if (omitted)
		fprintf(screen->out, "%zu more %s in the report\n", omitted,
			omitted == 1 ? "warning is" : "warnings are");
	json_decref(warnings);
}

/* ---- causes ---- */

static void print_priority(const struct screen *screen, json_t *result, json_t *cause, size_t number)
{
	const char *detail = cf_priority_detail(cause);
	FILE *out = screen->out;

	fprintf(out, "  %zu. ", number);
	cf_put_line_take(out, "", cf_priority_title(cause));
	if (screen->layout->has_details)
		cf_put_rules(out, "     ", cause);
	cf_put(out, "     ", json_string_value(cf_at(cause, "cases[0]")),
	       cf_is_requirement(cause, detail) ? ": requirement: " : ": ");
	put_remark(screen, detail);
	fputc('\n', out);
	if (*cf_text(cause, "witness") && screen->layout->has_details)
		cf_put(out, "     ", cf_text(cause, "witness"), "\n");
	cf_put_report_path(out, "     ", cause, screen->dir);
	if (!*cf_text(cause, "report") || !screen->layout->is_screen)
		cf_put_line_take(out, "     rerun: ", cf_priority_rerun(result, cause, screen->dir));
}

static void print_other_causes(const struct screen *screen, size_t count)
{
	FILE *out = screen->out;

	if (count == 0)
		return;
	fprintf(out, count == 1 ? "%zu more cause is " : "%zu more causes are ", count);
	if (*screen->dir) {
		cf_put(out, "listed in ", screen->dir, cf_slash_after(screen->dir));
		fputs("report.html\n", out);
	} else {
		fputs(screen->layout->is_screen ? "not shown; --out DIR writes a report with all\n" : "listed above\n",
		      out);
	}
}

/* A screen has no sections, so it needs these causes when no failure explains the exit code. */
static void print_unjudged(const struct screen *screen, json_t *result)
{
	enum { SHOWN = 2 };
	json_t *causes = cf_causes_in(result, CF_UNJUDGED);
	size_t count = MIN(json_array_size(causes), SHOWN);
	FILE *out = screen->out;

	if (count)
		fprintf(out, "\n%s:\n", cf_sections[CF_UNJUDGED].title);
	for (size_t i = 0; i < count; i++) {
		json_t *cause = json_array_get(causes, i), *cases = json_object_get(cause, "cases");

		cf_put(out, "  ", json_string_value(json_array_get(cases, 0)), "");
		if (json_array_size(cases) > 1)
			fprintf(out, " and %zu more", json_array_size(cases) - 1);
		fputs(": ", out);
		put_remark(screen, cf_text(cause, "summary"));
		fputc('\n', out);
	}
	print_other_causes(screen, json_array_size(causes) - count);
	json_decref(causes);
}

static void print_priorities(const struct screen *screen, json_t *result)
{
	json_t *causes = json_object_get(result, "causes"), *first = cf_priorities(causes);
	size_t count = MIN(json_array_size(first), screen->layout->causes);
	json_int_t code = cf_integer(result, "exit", 0);

	if (screen->layout->is_screen && code != KT_EXIT_OK && (code != KT_EXIT_VERDICT || count == 0))
		print_unjudged(screen, result);
	if (count > 0)
		fputs("\nFix first:\n", screen->out);
	for (size_t i = 0; i < count; i++)
		print_priority(screen, result, json_array_get(first, i), i + 1);
	if (count > 0)
		print_other_causes(screen, json_array_size(causes) - count);
	if (count > 0 && !*screen->dir)
		fputs("To get a bug report for each, add --out DIR.\n", screen->out);
	json_decref(first);
}

static void print_merge_advice(FILE *out, json_t *result, const char *dir)
{
	json_t *baseline = json_object_get(result, "baseline");
	size_t count = json_array_size(json_object_get(baseline, "knownElsewhere"));

	if (count == 0)
		return;
	fprintf(out,
		"\n%zu new %s a symptom that the baseline has in another case. If the broker has not changed,\n"
		"its bug moves between cases. Then %smerge the two runs into a new baseline:\n  conformance report ",
		count, count == 1 ? "failure has" : "failures have", *dir ? "" : "run again with --out DIR, and ");
	cf_put_path(out, cf_text(baseline, "file"));
	fputc(' ', out);
	cf_put_path(out, *dir ? dir : "DIR");
	fputs("/result.json --format baseline >merged-baseline.json\n", out);
}

/* ---- all of it ---- */

static void print_all(const struct screen *screen, json_t *result)
{
	const char *notes[] = {cf_text(json_object_get(result, "target"), "note"), cf_text(result, "note")};
	const struct layout *layout = screen->layout;
	json_int_t code = cf_integer(result, "exit", 0);
	bool is_failing = code == KT_EXIT_VERDICT;
	FILE *out = screen->out;

	fputc('\n', out);
	if (screen->color)
		fprintf(out, "\033[1;%sm", cf_verdict_colors[code == KT_EXIT_OK ? CF_PASS : CF_FAIL]);
	cf_put(out, "", cf_text(result, "headline"), screen->color ? "\033[m\n" : "\n");
	for (size_t i = 0; i < sizeof notes / sizeof *notes; i++)
		cf_put(out, "", notes[i], *notes[i] ? "\n" : "");
	print_table_take(screen, CF_VALIDATION_TITLE, cf_shown_subjects(result), layout->is_tight, is_failing);
	print_table_take(screen, CF_WORKFLOWS_TITLE, cf_shown_workflows(result), layout->is_screen, is_failing);
	cf_put_line_take(out, "", cf_clients_line(result));
	cf_put_line_take(out, "", cf_coverage_warning(result));
	print_total(out, result);
	/* The screen of a failing run needs the room for the causes. */
	print_untested(out, result, layout->is_screen && is_failing ? 0 : layout->untested);
	print_warnings(screen, result);
	print_priorities(screen, result);
	print_merge_advice(out, result, screen->dir);
}

static size_t count_wrapped(const char *text, int width)
{
	char *wrapped = NULL;
	size_t size = 0, lines = 0;
	FILE *out = open_memstream(&wrapped, &size);

	if (!out)
		return 0;
	for (const char *end; (end = strchr(text, '\n')); text = end + 1)
		kt_wrap_line(out, text, (size_t)(end - text), width, KT_HANG_AUTO);
	fclose(out);
	/* The terminal itself breaks a word that is longer than a line. */
	for (const char *line = wrapped, *end; line && (end = strchr(line, '\n')); line = end + 1)
		lines += 1 + (size_t)(MAX(end - line - 1, 0) / width);
	free(wrapped);
	return lines;
}

static bool fits(struct screen screen, json_t *result, int width)
{
	char *text = NULL;
	size_t size = 0;

	screen.color = false;
	screen.out = open_memstream(&text, &size);
	if (!screen.out)
		return true;
	print_all(&screen, result);
	bool does_fit = fclose(screen.out) != 0 || count_wrapped(text, width) <= SCREEN_LINES;

	free(text);
	return does_fit;
}

void cf_text_verdict(FILE *out, json_t *result, const char *dir, bool color)
{
	const struct layout *tightest = &for_screen[sizeof for_screen / sizeof *for_screen - 1];
	int width = kt_terminal_width(out);
	struct screen screen = {out, width > 0 ? for_screen : &for_log, dir, color};

	while (width > 0 && screen.layout < tightest && !fits(screen, result, width))
		screen.layout++;
	print_all(&screen, result);
}
