/* A table that the terminal and the page both show: {"title": TEXT, "rows": [[TEXT, ...], ...]}. The first row has the
 * heads, and the first cell of each other row names it. A cell that finds no memory is left out. */
#ifndef KASSAY_LOADGEN_TABLE_H
#define KASSAY_LOADGEN_TABLE_H

#include <jansson.h>
#include <stdio.h>

/* Appends a table to an array, and returns it. The heads end with NULL. */
json_t *lg_table_new(json_t *tables, const char *title, ...) __attribute__((sentinel));
/* Begins a row. */
void lg_table_row(json_t *table, const char *name);
/* Appends a cell to the last row. */
void lg_table_cell(json_t *table, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Prints each table that has more than its heads, below its title. */
void lg_tables_print(const json_t *tables, const char *indent, FILE *out);

#endif
