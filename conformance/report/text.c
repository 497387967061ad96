#include "conformance/report/report.h"

#include "conformance/report/overview.h"
#include "lib/text/table.h"

/* Failures that the summary repeats. */
enum { WORST = 8 };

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

void cf_text_row(FILE *out, json_t *row, bool color)
{
	enum cf_verdict verdict = cf_row_verdict(row);
	const char *reason = cf_text(row, "reason");

	if (color)
		fprintf(out, "\033[%sm%-12s\033[m", colors[verdict], cf_verdict_word(verdict));
	else
		fprintf(out, "%-12s", cf_verdict_word(verdict));
	put(out, "  ", cf_text(row, "id"), "");
	put(out, *reason ? "  " : "", reason, "\n");
}

/* ---- summary ---- */

static void print_counts(FILE *out, json_t *result)
{
	int counts[CF_NVERDICTS];
	const char *sep = "";

	cf_result_count(result, counts);
	for (int v = 0; v < CF_NVERDICTS; v++) {
		if (counts[v] == 0)
			continue;
		fprintf(out, "%s%d %s", sep, counts[v], cf_verdict_word((enum cf_verdict)v));
		sep = ", ";
	}
}

static void print_harm(FILE *out, json_t *result, enum cf_harm harm, bool color)
{
	size_t count = cf_harm_count(result, harm);

	fprintf(out, color && count ? "\033[1;31m%5zu  %s\033[m\n" : "%5zu  %s\n", count, cf_harm_title(harm));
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

static void print_untested(FILE *out, json_t *result)
{
	json_t *reasons = cf_untested(result), *entry;
	size_t i;

	json_array_foreach(reasons, i, entry) {
		json_int_t count = cf_integer(entry, "count", 0);

		fprintf(out, "%s%s, %lld %s", i ? "" : "\nnot tested:\n", cf_text(entry, "verdict"), count,
			count == 1 ? "case" : "cases");
		put(out, ": ", cf_text(entry, "reason"), "\n");
	}
	json_decref(reasons);
}

static void print_worst(FILE *out, json_t *result, bool color)
{
	size_t count = 0, i;
	json_t *row;

	if (cf_result_red(result))
		fputs("\nnot as expected:\n", out);
	for (enum cf_harm harm = 0; harm <= CF_HARM_NONE; harm++)
		json_array_foreach(json_object_get(result, "cases"), i, row)
			if (cf_row_red(row) && cf_row_harm(row) == harm && count++ < WORST)
				cf_text_row(out, row, color);
	if (count > WORST)
		fprintf(out, "and %zu more\n", count - WORST);
}

static void print_remarks(FILE *out, json_t *result)
{
	json_t *remarks = cf_remarks(result);

	for (size_t i = 0; i < json_array_size(remarks); i++)
		put(out, "", json_string_value(json_array_get(remarks, i)), "\n");
	json_decref(remarks);
}

void cf_text_summary(FILE *out, json_t *result, bool color)
{
	json_t *rows = json_object_get(result, "cases"), *target = json_object_get(result, "target");
	const char *note = cf_text(result, "note");
	size_t n = json_array_size(rows);

	fprintf(out, "\n%zu %s", n, n == 1 ? "case" : "cases");
	put(out, " on ", cf_text(target, "name"), ": ");
	print_counts(out, result);
	put(out, "\ncluster ", cf_text(target, "clusterId"), "");
	fprintf(out, ", metadata.version %d, %.1f s",
		(int)json_integer_value(json_object_get(target, "metadataVersion")),
		(double)json_integer_value(json_object_get(result, "ms")) / 1000);
	put(out, ", seed ", cf_text(result, "seed"), "\n");
	if (*cf_text(target, "note"))
		put(out, "", cf_text(target, "note"), "\n");
	if (*note)
		put(out, "", note, "\n");
	fputc('\n', out);
	for (enum cf_harm harm = 0; harm < CF_HARM_NONE; harm++)
		print_harm(out, result, harm, color);
	print_table_take(out, "family", cf_count_by_family(result));
	print_table_take(out, "requirements", cf_count_by_origin(result));
	print_untested(out, result);
	print_worst(out, result, color);
	print_remarks(out, result);
}
