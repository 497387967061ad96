#include "lib/text/java_pattern.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistr.h>

#include "lib/text/utf8.h"

#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
/* Java's line terminators. */
#define TERMINATORS "\\n\\r\\x85\\p{Zl}\\p{Zp}"

enum { MAX_DEPTH = 100, CASE_BIT = 'a' ^ 'A', ASCII_END = 0x80, MAX_CODE_POINT = 0x10ffff };

struct flags {
	bool ignore_case, dot_all;
};

struct translator {
	const char *at;
	FILE *out;
	const char *dollar; /* replaces $; consumes the final line terminator, so nothing may follow it */
	struct flags flags;
	int depth;
	struct kt_err *err;
};

static bool translate_alternatives(struct translator *t);

static bool is_one_of(char c, const char *set)
{
	return c && strchr(set, c);
}

static bool skip(struct translator *t, const char *text)
{
	if (strncmp(t->at, text, strlen(text)) != 0)
		return false;
	t->at += strlen(text);
	return true;
}

static void copy(struct translator *t, size_t n)
{
	fwrite(t->at, 1, n, t->out);
	t->at += n;
}

/* Ends the translation; the first error is kept. */
static void reject(struct translator *t, const char *reason)
{
	if (!t->err->code)
		kt_fail(t->err, KT_ESYNTAX, *t->at ? "%s (at '%s')" : "%s%s", reason, t->at);
	t->at = "";
}

/* ---- characters ---- */

static unsigned read_digits(struct translator *t, int base, size_t min, size_t max)
{
	size_t n = strspn(t->at, base == 8 ? "01234567" : DIGITS "abcdefABCDEF");
	char digits[8] = "";

	n = n < max ? n : max;
	memcpy(digits, t->at, n);
	t->at += n;
	if (n < min)
		reject(t, "an escape sequence has too few digits");
	return (unsigned)strtoul(digits, NULL, base);
}

static unsigned read_utf8(struct translator *t)
{
	ucs4_t c;

	t->at += u8_mbtouc(&c, (const uint8_t *)t->at, strnlen(t->at, 4) + 1);
	return c;
}

/* Reads a literal or escaped character. Not at the end of the pattern. */
static unsigned read_character(struct translator *t)
{
	static const char names[] = "tnrfae", codes[] = "\t\n\r\f\a\033";

	if (skip(t, "\\x{")) {
		unsigned c = read_digits(t, 16, 1, 6);

		if (!skip(t, "}") || c > MAX_CODE_POINT)
			reject(t, "\\x{...} must contain a hexadecimal code point of at most 10FFFF");
		return c;
	}
	if (skip(t, "\\x"))
		return read_digits(t, 16, 2, 2);
	if (skip(t, "\\u"))
		return read_digits(t, 16, 4, 4);
	if (skip(t, "\\0"))
		return read_digits(t, 8, 1, *t->at <= '3' ? 3 : 2);
	if (*t->at == '\\' && is_one_of(t->at[1], names)) {
		t->at += 2;
		return (unsigned)codes[strchr(names, t->at[-1]) - names];
	}
	if (*t->at == '\\' && (!t->at[1] || is_one_of(t->at[1], LETTERS DIGITS))) {
		reject(t, "this escape sequence is not supported");
		return 0;
	}
	skip(t, "\\");
	return read_utf8(t);
}

static void put_character(struct translator *t, unsigned c)
{
	fprintf(t->out, c < ASCII_END && isalnum((int)c) ? "%c" : "\\x{%x}", c);
}

/* Writes members of a class. Java's (?i) folds only ASCII letters, whereas PCRE2's folds all. */
static void put_range(struct translator *t, unsigned low, unsigned high)
{
	put_character(t, low);
	if (high > low) {
		fputc('-', t->out);
		put_character(t, high);
	}
	for (unsigned c = low; t->flags.ignore_case && c <= high && c < ASCII_END; c++)
		if (isalpha((int)c))
			put_character(t, c ^ CASE_BIT);
}

static void put_literal(struct translator *t, unsigned c)
{
	fputs(t->flags.ignore_case ? "[" : "", t->out);
	put_range(t, c, c);
	fputs(t->flags.ignore_case ? "]" : "", t->out);
}

/* ---- classes ---- */

static bool is_listed(const char *list, const char *name, size_t n)
{
	char word[16];

	return snprintf(word, sizeof word, " %.*s ", (int)n, name) < (int)sizeof word && strstr(list, word);
}

static int is_word(int c)
{
	return isalnum(c) || c == '_';
}

static const struct ascii_class {
	const char *names;
	int (*contains)(int c);
} ascii_classes[] = {
	{" Digit \\D ", isdigit}, {" Space \\S ", isspace}, {" \\W ", is_word},	  {" Lower ", islower},
	{" Upper ", isupper},	  {" ASCII ", isascii},	    {" Alpha ", isalpha}, {" Alnum ", isalnum},
	{" Punct ", ispunct},	  {" Graph ", isgraph},	    {" Print ", isprint}, {" Blank ", isblank},
	{" Cntrl ", iscntrl},	  {" XDigit ", isxdigit},
};

static const struct ascii_class *find_ascii_class(const char *name, size_t n)
{
	for (size_t i = 0; i < sizeof ascii_classes / sizeof *ascii_classes; i++)
		if (is_listed(ascii_classes[i].names, name, n))
			return &ascii_classes[i];
	return NULL;
}

/* Writes explicit ranges, because PCRE2 10.42 mishandles characters above 255 in classes like [\W[:alpha:]]. */
static void put_ascii_class(struct translator *t, const struct ascii_class *class, bool negated)
{
	for (int low = 0, end = 0; low < ASCII_END; low = ++end) {
		while (end < ASCII_END && !class->contains(end) == negated)
			end++;
		if (end > low)
			fprintf(t->out, "\\x%02x-\\x%02x", low, end - 1);
	}
	if (negated)
		fprintf(t->out, "\\x%x-\\x{%x}", ASCII_END, MAX_CODE_POINT);
}

static void translate_property(struct translator *t)
{
	static const char categories[] = " L Lu Ll Lt Lm Lo M Mn Mc Me N Nd Nl No P Pc Pd Ps Pe Pi Pf Po S Sm Sc Sk So"
					 " Z Zs Zl Zp C Cc Cf Co Cn ";
	bool braces = t->at[2] == '{';
	const char *name = t->at + 2 + braces;
	size_t n = braces ? strspn(name, LETTERS) : strnlen(name, 1);

	if ((braces && name[n] != '}') || !(find_ascii_class(name, n) || is_listed(categories, name, n))) {
		reject(t, "\\p{...} supports only POSIX classes and Unicode general categories");
	} else if (t->flags.ignore_case && is_listed(" Lower Upper Lu Ll Lt ", name, n)) {
		reject(t, "upper-case and lower-case \\p{...} classes are not supported with (?i)");
	} else if (find_ascii_class(name, n)) {
		put_ascii_class(t, find_ascii_class(name, n), t->at[1] == 'P');
		t->at = name + n + 1;
	} else {
		copy(t, (size_t)(name - t->at) + n + braces);
	}
}

static bool at_named_class(const struct translator *t)
{
	return *t->at == '\\' && is_one_of(t->at[1], "dDsSwWhHvVpP");
}

static void translate_named_class(struct translator *t)
{
	if (is_one_of(t->at[1], "pP")) {
		translate_property(t);
	} else if (is_one_of(t->at[1], "DSW")) {
		put_ascii_class(t, find_ascii_class(t->at, 2), true);
		t->at += 2;
	} else {
		copy(t, 2);
	}
}

static void translate_range(struct translator *t)
{
	unsigned low = read_character(t), high = low;

	if (*t->at == '-' && t->at[1] && !is_one_of(t->at[1], "[]")) {
		t->at++;
		high = read_character(t);
	}
	if (high < low)
		reject(t, "a character range ends before it starts");
	put_range(t, low, high);
}

/* A ] directly after [ or [^ is a member. */
static void translate_class(struct translator *t)
{
	copy(t, t->at[1] == '^' ? 2 : 1);
	for (const char *first = t->at; *t->at && (*t->at != ']' || t->at == first);) {
		if (*t->at == '[' || strncmp(t->at, "&&", 2) == 0)
			reject(t, *t->at == '['
					  ? "nested character classes are not supported; write \\[ for a literal [, "
					    "or \\p{Alpha} for [:alpha:]"
					  : "&& is not supported in a character class; write \\& for a literal &");
		else if (strncmp(t->at, "\\v-", 3) == 0)
			reject(t, "\\v cannot start a range");
		else if (at_named_class(t))
			translate_named_class(t);
		else
			translate_range(t);
	}
	if (!skip(t, "]"))
		reject(t, "missing ]");
	fputc(']', t->out);
}

/* ---- structure ---- */

static void read_flags(struct translator *t)
{
	for (bool on = true; !is_one_of(*t->at, ":)") && !t->err->code;) {
		if (skip(t, "i"))
			t->flags.ignore_case = on;
		else if (skip(t, "s"))
			t->flags.dot_all = on;
		else if (on && skip(t, "-"))
			on = false;
		else
			reject(t, is_one_of(t->at[*t->at == '<'], "=!>")
					  ? "lookaround and atomic groups are not supported"
					  : "only the flags i and s are supported in (?...)");
	}
}

static void translate_quantifier(struct translator *t)
{
	size_t n = is_one_of(*t->at, "*+?");

	if (*t->at == '{' && isdigit((unsigned char)t->at[1])) {
		n = 1 + strspn(t->at + 1, DIGITS);
		if (t->at[n] == ',')
			n += 1 + strspn(t->at + n + 1, DIGITS);
		n = t->at[n] == '}' ? n + 1 : 0;
	}
	copy(t, n);
	/* Reluctance does not change whether there is a match. */
	if (n)
		skip(t, "?");
}

/* Starts after the parenthesis. Like the next two functions, returns whether the item may end with $. */
static bool translate_group(struct translator *t)
{
	struct flags outer = t->flags;

	fputc('(', t->out);
	if (strncmp(t->at, "?<", 2) == 0 && is_one_of(t->at[2], LETTERS)) {
		copy(t, 2 + strspn(t->at + 2, LETTERS DIGITS));
		if (!skip(t, ">"))
			reject(t, "invalid group name");
		fputc('>', t->out);
	} else if (skip(t, "?")) {
		read_flags(t);
		if (*t->at == ')') {
			copy(t, 1);
			return false;
		}
		skip(t, ":");
	}
	if (++t->depth > MAX_DEPTH)
		reject(t, "groups are nested too deeply");
	bool ends = translate_alternatives(t);

	t->depth--;
	t->flags = outer;
	if (!skip(t, ")"))
		reject(t, "missing )");
	fputc(')', t->out);
	if (!ends)
		translate_quantifier(t);
	return ends;
}

static void translate_atom(struct translator *t)
{
	if (is_one_of(*t->at, "*+?{")) {
		reject(t, "misplaced or malformed quantifier; possessive quantifiers such as a++ are not supported");
	} else if (*t->at == '[') {
		translate_class(t);
	} else if (skip(t, ".")) {
		fputs(t->flags.dot_all ? "[\\s\\S]" : "[^" TERMINATORS "]", t->out);
	} else if (at_named_class(t)) {
		fputc('[', t->out);
		translate_named_class(t);
		fputc(']', t->out);
	} else if (strncmp(t->at, "\\Q\\E", 4) != 0 && skip(t, "\\Q")) {
		while (*t->at && !skip(t, "\\E"))
			put_literal(t, read_utf8(t));
	} else {
		put_literal(t, read_character(t));
	}
}

static bool translate_item(struct translator *t)
{
	if (skip(t, "("))
		return translate_group(t);
	if (skip(t, "$") || skip(t, "\\Z")) {
		fputs(t->dollar, t->out);
		return true;
	}
	if (skip(t, "^") || skip(t, "\\A")) {
		fputs("\\A", t->out);
	} else if (skip(t, "\\z")) {
		fputs("\\z", t->out);
	} else {
		translate_atom(t);
		translate_quantifier(t);
	}
	return false;
}

static bool translate_alternatives(struct translator *t)
{
	bool ends = false;

	while (*t->at && *t->at != ')') {
		if (*t->at == '|') {
			copy(t, 1);
		} else if (translate_item(t)) {
			ends = true;
			if (*t->at && !is_one_of(*t->at, "|)"))
				reject(t, "$ is supported only at the end of the pattern; write \\$ for a literal $, "
					  "or \\z for the end of the input");
		}
	}
	return ends;
}

static int compile(struct kt_regex **regex, const char *pattern, enum kt_regex_extent extent, const char *dollar,
		   struct kt_err *err)
{
	char *text = NULL;
	size_t n = 0;
	struct translator t = {.at = pattern,
			       .out = open_memstream(&text, &n),
			       .dollar = extent == KT_REGEX_WHOLE ? "\\z" : dollar,
			       .err = err};

	if (!t.out)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	translate_alternatives(&t);
	if (*t.at)
		reject(&t, "unmatched closing parenthesis");
	if (fclose(t.out) != 0)
		kt_fail(err, KT_ENOMEM, "out of memory");
	if (n > KT_REGEX_LONGEST)
		kt_fail(err, KT_ELIMIT, "the pattern exceeds the limit of %d bytes once translated to PCRE2 syntax",
			KT_REGEX_LONGEST);
	if (!err->code)
		kt_regex_compile(regex, text, n, extent, err);
	free(text);
	return err->code;
}

int kt_java_pattern_init(struct kt_java_pattern *pattern, const char *text, enum kt_regex_extent extent,
			 struct kt_err *err)
{
	struct kt_err why = {0};

	*pattern = (struct kt_java_pattern){0};
	if (!kt_is_utf8(text))
		return kt_fail(err, KT_ESYNTAX, "the pattern is not UTF-8");
	if (compile(&pattern->regex, text, extent, "[" TERMINATORS "]?\\z", &why) == 0 &&
	    compile(&pattern->crlf, text, extent, "(?:\\r\\n)?\\z", &why) == 0)
		return 0;
	kt_java_pattern_fini(pattern);
	return kt_fail(err, why.code, "%s", why.text);
}

void kt_java_pattern_fini(struct kt_java_pattern *pattern)
{
	kt_regex_free(pattern->regex);
	kt_regex_free(pattern->crlf);
	*pattern = (struct kt_java_pattern){0};
}

static int match_utf8(const struct kt_java_pattern *pattern, const char *text, size_t n)
{
	bool crlf = n >= 2 && memcmp(text + n - 2, "\r\n", 2) == 0;

	return kt_regex_matches(crlf ? pattern->crlf : pattern->regex, text, n);
}

static int match_latin1(const struct kt_java_pattern *pattern, const unsigned char *bytes, size_t n)
{
	char *text = malloc(2 * n);
	size_t size = 0;

	if (!text)
		return KT_ENOMEM;
	for (size_t i = 0; i < n; i++) {
		if (bytes[i] >= ASCII_END)
			text[size++] = (char)(0xc0 | bytes[i] >> 6);
		text[size++] = (char)(bytes[i] < ASCII_END ? bytes[i] : bytes[i] & 0xbf);
	}
	int result = match_utf8(pattern, text, size);

	free(text);
	return result;
}

int kt_java_pattern_matches(const struct kt_java_pattern *pattern, const void *p, size_t n)
{
	if (n > KT_REGEX_TEXT_MOST)
		return KT_ELIMIT;
	return n == 0 || kt_utf8_valid(p, n) == n ? match_utf8(pattern, p, n) : match_latin1(pattern, p, n);
}
