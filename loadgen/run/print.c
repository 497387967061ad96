#include "loadgen/run/print.h"

#include <stdlib.h>

#include "lib/text/err.h"

void lg_printf(FILE *out, const char *format, ...)
{
	va_list arguments;
	char *text;

	va_start(arguments, format);
	if (vasprintf(&text, format, arguments) >= 0) {
		kt_put_clean_lines(out, text);
		free(text);
	}
	va_end(arguments);
}
