#include "loadgen/cost/format.h"

#include <math.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "lib/text/err.h"

enum { PREFIXES = 4, PREFIX_STEP = 1000, HANGING_INDENT = 4 };

struct scale {
	double divisor;
	int decimals;
	const char *suffix;
};

static struct scale scale_for(double size, enum lg_unit unit)
{
	static const char *const suffixes[][PREFIXES] = {[LG_NANOSECONDS] = {" ns", " us", " ms", " s"},
							 [LG_BYTES] = {" B", " kB", " MB", " GB"},
							 [LG_COUNT] = {""},
							 [LG_SHARE] = {" %"}};
	struct scale scale = {.divisor = unit == LG_SHARE ? 0.01 : 1, .suffix = suffixes[unit][0]};

	for (int i = 1; i < PREFIXES && suffixes[unit][i] && round(size / scale.divisor) >= PREFIX_STEP; i++) {
		scale.divisor *= PREFIX_STEP;
		scale.suffix = suffixes[unit][i];
	}
	if (size / scale.divisor < 100)
		scale.decimals = size / scale.divisor < 10 && scale.divisor > 1 ? 2 : 1;
	return scale;
}

struct lg_figure lg_figure(double value, enum lg_unit unit)
{
	struct scale scale = scale_for(fabs(value), unit);
	struct lg_figure figure;

	snprintf(figure.text, sizeof figure.text, "%.*f%s", scale.decimals, value / scale.divisor, scale.suffix);
	return figure;
}

struct lg_figure lg_interval_figure(const struct lg_interval *interval, enum lg_unit unit)
{
	struct scale scale = scale_for(fmax(fabs(interval->low), fabs(interval->high)), unit);
	struct lg_figure figure;

	snprintf(figure.text, sizeof figure.text, "%+.*f [%+.*f, %+.*f]%s", scale.decimals,
		 interval->at / scale.divisor, scale.decimals, interval->low / scale.divisor, scale.decimals,
		 interval->high / scale.divisor, scale.suffix);
	return figure;
}

void lg_print_paragraph(FILE *out, const char *format, ...)
{
	va_list arguments;
	int length;
	char *text;

	va_start(arguments, format);
	length = vasprintf(&text, format, arguments);
	va_end(arguments);
	if (length < 0)
		return;
	kt_clean(text);
	kt_wrap_line(out, text, strlen(text), kt_text_width(out, LG_REPORT_WIDTH), HANGING_INDENT);
	free(text);
}

void lg_print_table(struct kt_table *table, FILE *out)
{
	fputc('\n', out);
	kt_table_print(table, out, 0);
	kt_table_fini(table);
}
