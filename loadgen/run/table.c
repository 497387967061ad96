#include "loadgen/run/table.h"

#include <stdlib.h>
#include <string.h>

#include "lib/text/table.h"
#include "loadgen/run/members.h"
#include "loadgen/run/print.h"

json_t *lg_table_new(json_t *tables, const char *title, ...)
{
	json_t *table = json_pack("{s:s, s:[[]]}", "title", title, "rows");
	va_list heads;

	if (json_array_append_new(tables, table))
		return NULL;
	va_start(heads, title);
	for (const char *head; (head = va_arg(heads, const char *));)
		lg_table_cell(table, "%s", head);
	va_end(heads);
	return table;
}

void lg_table_row(json_t *table, const char *name)
{
	json_array_append_new(json_object_get(table, "rows"), json_pack("[s]", name));
}

void lg_table_cell(json_t *table, const char *format, ...)
{
	const json_t *rows = json_object_get(table, "rows");
	va_list arguments;

	va_start(arguments, format);
	json_array_append_new(json_array_get(rows, json_array_size(rows) - 1), json_vsprintf(format, arguments));
	va_end(arguments);
}

static void print_rows(const json_t *rows, FILE *out)
{
	struct kt_table table = {.ncolumns = json_array_size(json_array_get(rows, 0))};
	const json_t *row;
	size_t i;

	json_array_foreach (rows, i, row) {
		for (size_t column = 0; column < table.ncolumns; column++) {
			const char *cell = json_string_value(json_array_get(row, column));

			kt_table_add(&table, "%s", cell ? cell : "");
		}
	}
	kt_table_print(&table, out, 0);
	kt_table_fini(&table);
}

static void print_table(const json_t *table, const char *indent, FILE *out)
{
	char *text = NULL, *rest;
	size_t size;
	FILE *lines = open_memstream(&text, &size);

	if (!lines)
		return;
	print_rows(json_object_get(table, "rows"), lines);
	fclose(lines);
	lg_printf(out, "\n%s%s\n", indent, lg_string(table, "title"));
	for (char *line = text ? strtok_r(text, "\n", &rest) : NULL; line; line = strtok_r(NULL, "\n", &rest))
		fprintf(out, "%s%s\n", indent, line);
	free(text);
}

void lg_tables_print(const json_t *tables, const char *indent, FILE *out)
{
	const json_t *table;
	size_t i;

	json_array_foreach (tables, i, table)
		if (json_array_size(json_object_get(table, "rows")) > 1)
			print_table(table, indent, out);
}
