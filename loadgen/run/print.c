#include "loadgen/run/print.h"

#include <stdlib.h>
#include <string.h>

#include "lib/text/err.h"

void lg_printf(FILE *out, const char *format, ...)
{
	size_t length = strlen(format);
	bool ends_line = length > 1 && format[length - 1] == '\n';
	va_list arguments;
	char *text;

	va_start(arguments, format);
	if (vasprintf(&text, format, arguments) >= 0) {
		text[strlen(text) - ends_line] = '\0';
		fputs(*format == '\n' ? "\n" : "", out);
		kt_put_clean(out, text + (*format == '\n'));
		fputs(ends_line ? "\n" : "", out);
		free(text);
	}
	va_end(arguments);
}
