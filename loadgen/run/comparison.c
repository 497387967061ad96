/* The tables are those of each phase, with one more column for the result. Rows of the same name are adjacent. */
#include "loadgen/run/comparison.h"

#include "loadgen/run/members.h"
#include "loadgen/run/phase_tables.h"
#include "loadgen/run/print.h"
#include "loadgen/run/table.h"

static bool is_load_result(json_t *result)
{
	json_t *phases = json_object_get(result, "phases"), *phase;
	size_t i;

	json_array_foreach (phases, i, phase)
		if (json_unpack_ex(phase, NULL, JSON_VALIDATE_ONLY, "{s:s, s:{}, s:{}, s:{s:{}}, s:[]}", "name",
				   "records", "perSecond", "latencyNs", "response", "timeline"))
			return false;
	return json_array_size(phases) > 0;
}

/* The row with the label as its second cell. */
static json_t *labelled(const json_t *row, const char *label)
{
	json_t *copy = json_deep_copy(row);

	json_array_insert_new(copy, 1, json_string(label));
	return copy;
}

/* After the last row of the same name, or else at the end. */
static void insert_row(json_t *rows, json_t *row)
{
	size_t at = json_array_size(rows);

	while (at > 1 && !json_equal(json_array_get(json_array_get(rows, at - 1), 0), json_array_get(row, 0)))
		at--;
	json_array_insert_new(rows, at > 1 ? at : json_array_size(rows), row);
}

/* Every phase has the same tables in the same order, some of them empty. */
static void add_tables(json_t *combined, const json_t *tables, size_t first, const char *label)
{
	for (size_t t = first; t < json_array_size(tables); t++) {
		const json_t *table = json_array_get(tables, t), *rows = json_object_get(table, "rows");

		if (t == json_array_size(combined))
			json_array_append_new(combined, json_pack("{s:s, s:[o]}", "title", lg_string(table, "title"),
								  "rows", labelled(json_array_get(rows, 0), "result")));
		for (size_t i = 1; i < json_array_size(rows); i++)
			insert_row(json_object_get(json_array_get(combined, t), "rows"),
				   labelled(json_array_get(rows, i), label));
	}
}

static void add_phase(json_t *combined, const json_t *phase, const char *letter, bool is_only_phase)
{
	json_t *tables = json_array();
	char label[200];
	size_t summaries;

	lg_summary_tables(tables, phase);
	summaries = json_array_size(tables);
	add_tables(combined, tables, 0, letter);
	/* The rows of these do not name their phase. */
	lg_workload_tables(tables, phase);
	lg_error_table(tables, phase);
	snprintf(label, sizeof label, "%s, %s", letter, lg_string(phase, "name"));
	add_tables(combined, tables, summaries, is_only_phase ? letter : label);
	json_decref(tables);
}

static json_t *excerpt(const struct kt_json *result, const char *letter)
{
	json_t *phases = json_array(), *file = json_string(result->name), *phase;
	size_t i;

	json_array_foreach (json_object_get(result->root, "phases"), i, phase)
		json_array_append_new(phases, json_pack("{s:O, s:O, s:O, s:O*}", "name", json_object_get(phase, "name"),
							"timeline", json_object_get(phase, "timeline"), "latencyNs",
							json_object_get(phase, "latencyNs"), "workload",
							json_object_get(phase, "workload")));
	return json_pack("{s:s, s:o, s:s, s:s, s:o}", "label", letter, "file",
			 file ? file : json_string("a file whose name is not UTF-8"), "target",
			 lg_string(result->root, "target"), "headline", lg_string(result->root, "headline"), "phases",
			 phases);
}

json_t *lg_comparison_new(const struct kt_json *results, size_t n, struct kt_err *err)
{
	json_t *comparison = json_pack("{s:[], s:[]}", "compared", "tables");

	for (size_t r = 0; r < n && !err->code; r++) {
		const json_t *phases = json_object_get(results[r].root, "phases"), *phase;
		const char letter[] = {(char)('A' + r), '\0'};
		size_t i;

		if (!is_load_result(results[r].root))
			kt_fail(err, KT_EUSAGE, "%s is not a result of loadgen produce, run or merge", results[r].name);
		else if (json_array_append_new(json_object_get(comparison, "compared"), excerpt(&results[r], letter)))
			kt_fail(err, KT_ENOMEM, "out of memory");
		json_array_foreach (phases, i, phase)
			add_phase(json_object_get(comparison, "tables"), phase, letter, json_array_size(phases) == 1);
	}
	if (!err->code)
		return comparison;
	json_decref(comparison);
	return NULL;
}

void lg_comparison_print(const json_t *comparison, FILE *out)
{
	const json_t *result;
	size_t i;

	json_array_foreach (json_object_get(comparison, "compared"), i, result) {
		lg_printf(out, "%s: %s, against %s\n", lg_string(result, "label"), lg_string(result, "file"),
			  lg_string(result, "target"));
		if (*lg_string(result, "headline"))
			lg_printf(out, "   %s\n", lg_string(result, "headline"));
	}
	lg_tables_print(json_object_get(comparison, "tables"), "", out);
}
