/* Text for the terminal: units that fit a figure's size, and lines that fit the report's width. */
#ifndef KASSAY_LOADGEN_COST_FORMAT_H
#define KASSAY_LOADGEN_COST_FORMAT_H

#include "lib/text/table.h"
#include "loadgen/cost/quads.h"

enum { LG_REPORT_WIDTH = 100 };

enum lg_unit { LG_NANOSECONDS, LG_BYTES, LG_COUNT, LG_SHARE };

struct lg_figure {
	char text[96];
};

/* Three significant digits and a unit, such as "1.55 s". */
struct lg_figure lg_figure(double value, enum lg_unit unit);
/* Such as "+1.20 [+0.90, +1.50] ms". */
struct lg_figure lg_interval_figure(const struct lg_interval *interval, enum lg_unit unit);

/* Prints a paragraph without control characters. Lines after the first are indented. */
void lg_print_paragraph(FILE *out, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Prints an empty line and the table, and frees the table. */
void lg_print_table(struct kt_table *table, FILE *out);

#endif
