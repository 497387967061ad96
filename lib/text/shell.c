#include "lib/text/shell.h"

#include <string.h>

#include "lib/text/err.h"

bool kt_shell_is_printable(const char *word)
{
	unsigned character;

	for (size_t n; *word; word += n) {
		n = kt_utf8(word);
		if (n == 0 || kt_control(word, &character))
			return false;
	}
	return true;
}

bool kt_shell_put_word(FILE *out, const char *word)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_/.:@%+=,-";

	if (*word && !word[strspn(word, plain)]) {
		fputs(word, out);
		return true;
	}
	fputc('\'', out);
	for (const char *p = word; *p; p++)
		if (*p == '\'')
			fputs("'\\''", out);
		else
			fputc(*p, out);
	fputc('\'', out);
	return kt_shell_is_printable(word);
}

const char *kt_shell_word(const char *word, char *out, size_t size)
{
	FILE *stream = fmemopen(out, size, "w");
	long length = -1;

	if (stream) {
		kt_shell_put_word(stream, word);
		length = fflush(stream) == 0 ? ftell(stream) : -1;
		fclose(stream);
	}
	out[length >= 0 && (size_t)length < size ? length : 0] = '\0';
	return out;
}
