#include "conformance/report/report.h"

#include <string.h>

#include "conformance/report/overview.h"
#include "conformance/report/policy_text.h"
#include "conformance/report/text_parts.h"
#include "conformance/report/wording.h"
#include "lib/text/table.h"
#include "lib/text/wrap.h"

/* How many lines of each list the summary shows. */
enum { MAX_CHANGES = 50 };
static const size_t max_causes[CF_NSECTIONS] = {20, 6, 4, 4};

/* A terminal gets one screen. A log gets more, because it may be all that is kept of a run. */
static bool is_screen(FILE *out)
{
	return kt_terminal_width(out) > 0;
}

void cf_text_row(FILE *out, json_t *row, bool color)
{
	enum cf_verdict verdict = cf_row_verdict(row);
	const char *reason = cf_text(row, "reason");

	if (color)
		fprintf(out, "\033[%sm%-12s\033[m", cf_verdict_colors[verdict], cf_verdict_word(verdict));
	else
		fprintf(out, "%-12s", cf_verdict_word(verdict));
	cf_put(out, "  ", cf_text(row, "id"), "");
	cf_put(out, *reason ? "  " : "", reason, strcmp(cf_text(row, "baseline"), "known") == 0 ? " (known)\n" : "\n");
}

/* ---- summary ---- */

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

static void print_cause(FILE *out, json_t *cause, const char *dir)
{
	json_t *cases = json_object_get(cause, "cases");

	fprintf(out, "%5zu  ", json_array_size(cases));
	if (*cf_text(cause, "baseline"))
		cf_put(out, "(", cf_text(cause, "baseline"), ") ");
	cf_put(out, "", cf_text(cause, "summary"), "\n");
	cf_put_line_take(out, "       ", cf_cause_verdict(cause));
	cf_put_rules(out, "       ", cause);
	fputs(json_array_size(cases) > 1 ? "       such as " : "       in ", out);
	kt_put_clean(out, json_string_value(json_array_get(cases, 0)));
	cf_put(out, " (requirement: ", cf_text(cause, "title"), ")\n");
	cf_put_report_path(out, "       ", cause, dir);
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
		cf_put_path(out, *dir ? dir : "DIR");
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
	cf_put_line_take(out, "\n", cf_baseline_line(result));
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

static void print_remarks_take(FILE *out, json_t *remarks)
{
	for (size_t i = 0; i < json_array_size(remarks); i++)
		cf_put(out, "", json_string_value(json_array_get(remarks, i)), "\n");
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

int cf_text_no_rerun(FILE *out, json_t *result, const char *file)
{
	bool passed = cf_integer(result, "exit", 0) == KT_EXIT_OK && !cf_result_incomplete(result);

	if (passed)
		cf_put(out, "every case of ", file, " had the expected result, so there is nothing to run again\n");
	else
		cf_put(out, "no case of ", file, " failed, but that run did not pass; repeat it without --rerun\n");
	cf_put_line_take(out, "", cf_unchecked_line(result));
	return passed ? KT_EXIT_OK : KT_EXIT_INCOMPLETE;
}
