#include "fakebroker/hooks/validators/java_pattern.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Each put function translates the item at `at` and returns its length in the pattern. */

static size_t put_verbatim(FILE *out, const char *at, size_t n)
{
	fwrite(at, 1, n, out);
	return n;
}

static size_t put_through(FILE *out, const char *at, const char *terminator)
{
	const char *end = strstr(at, terminator);

	return put_verbatim(out, at, end ? (size_t)(end - at) + strlen(terminator) : strlen(at));
}

static size_t put_property(FILE *out, const char *at, bool in_class)
{
	static const struct {
		const char *java, *posix;
	} classes[] = {
		{"{Lower}", "lower"}, {"{Upper}", "upper"}, {"{ASCII}", "ascii"}, {"{Alpha}", "alpha"},
		{"{Digit}", "digit"}, {"{Alnum}", "alnum"}, {"{Punct}", "punct"}, {"{Graph}", "graph"},
		{"{Print}", "print"}, {"{Blank}", "blank"}, {"{Cntrl}", "cntrl"}, {"{XDigit}", "xdigit"},
		{"{Space}", "space"},
	};

	for (size_t i = 0; i < sizeof classes / sizeof *classes; i++) {
		if (strncmp(at + 2, classes[i].java, strlen(classes[i].java)) != 0)
			continue;
		fprintf(out, in_class ? "[:%s%s:]" : "[[:%s%s:]]", at[1] == 'P' ? "^" : "", classes[i].posix);
		return 2 + strlen(classes[i].java);
	}
	return at[2] == '{' ? put_through(out, at, "}") : put_verbatim(out, at, strnlen(at, 3));
}

static size_t put_escape(FILE *out, const char *at, bool in_class)
{
	if (at[1] == 'Q')
		return put_through(out, at, "\\E");
	if (at[1] == 'u' && strspn(at + 2, "0123456789abcdefABCDEF") >= 4) {
		fprintf(out, "\\x{%.4s}", at + 2);
		return strlen("\\uXXXX");
	}
	if (at[1] == '0' && strspn(at + 2, "01234567") >= 3 && at[2] <= '3') {
		fprintf(out, "\\o{%.3s}", at + 2);
		return strlen("\\0NNN");
	}
	size_t n = at[1] == 'p' || at[1] == 'P' ? put_property(out, at, in_class)
						: put_verbatim(out, at, at[1] == 'c' ? strnlen(at, 3) : 2);

	if (in_class && at[n] == '-' && strchr("dDhHsSwWpP", at[1])) {
		fputs("\\-", out);
		n++;
	}
	return n;
}

/* A ] directly after [ or [^ is a member of the class. */
static size_t put_class_start(FILE *out, const char *at)
{
	size_t n = at[1] == '^' ? 2 : 1;

	return put_verbatim(out, at, at[n] == ']' ? n + 1 : n);
}

static int translate(FILE *out, const char *at, struct kt_err *err)
{
	bool in_class = false;

	while (*at) {
		if (at[0] == '\\' && at[1]) {
			at += put_escape(out, at, in_class);
		} else if (in_class && strncmp(at, "[:", 2) == 0 && strstr(at, ":]")) {
			at += put_through(out, at, ":]");
		} else if (in_class && (*at == '[' || strncmp(at, "&&", 2) == 0)) {
			return kt_fail(err, KT_ESYNTAX,
				       "nested classes and && are not supported; escape a literal [ or &");
		} else if (!in_class && strncmp(at, "(?", 2) == 0 && at[2 + strspn(at + 2, "ims")] == 'U') {
			return kt_fail(err, KT_ESYNTAX, "the flag U is not supported");
		} else if (*at == '[') {
			in_class = true;
			at += put_class_start(out, at);
		} else {
			in_class &= *at != ']';
			at += put_verbatim(out, at, 1);
		}
	}
	return 0;
}

int fb_java_pattern_compile(struct kt_regex **regex, const char *pattern, struct kt_err *err)
{
	char *text = NULL;
	size_t n = 0;
	FILE *out = open_memstream(&text, &n);

	*regex = NULL;
	if (!out)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	int code = translate(out, pattern, err);

	if (fclose(out) != 0 && !code)
		code = kt_fail(err, KT_ENOMEM, "out of memory");
	if (!code)
		code = kt_regex_compile(regex, text, n, KT_REGEX_FOUND, err);
	free(text);
	return code;
}
