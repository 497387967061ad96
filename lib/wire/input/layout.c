#include "lib/wire/input/layout.h"

#include <ctype.h>
#include <string.h>

enum { TIMESTAMP_WIDTH = 24, DATA_STRETCH = 28, PROSE_MIN = 48 };

void kw_text_strip_markup(const char *s, bool spaces, char *out)
{
	while (*s) {
		if (s[0] == '\033' && s[1] == '[') {
			s += 2 + strspn(s + 2, "0123456789;");
			s += *s != '\0';
		} else if (spaces && strncmp(s, KW_NO_BREAK_SPACE, 2) == 0) {
			*out++ = ' ';
			s += 2;
		} else {
			*out++ = *s++;
		}
	}
	*out = '\0';
}

void kw_text_unquote(const char *s, char quote, char *out)
{
	for (; *s; s++) {
		if (s[0] == quote) {
			*out++ = '\n';
		} else if (s[0] == '\\' && s[1] && strchr("\\\"'/nt", s[1])) {
			s++;
			*out++ = *s == 'n' ? '\n' : *s == 't' ? '\t' : *s;
		} else {
			*out++ = *s;
		}
	}
	*out = '\0';
}

/* In a pattern, 9 is any digit. */
static bool matches(const char *s, const char *pattern)
{
	for (; *pattern; s++, pattern++)
		if (*pattern == '9' ? !isdigit((unsigned char)*s) : *s != *pattern)
			return false;
	return true;
}

static bool begins_entry(const char *line)
{
	static const char *const patterns[] = {"9999-99-99", "9999/99/99", "99:99:99.",
					       "99:99:99,",  "99:99:99 ",  "```"};

	for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++)
		if (matches(line + (*line == '['), patterns[i]))
			return true;
	return *line == '\0';
}

/* Whether the word that goes on here is the name of an exception. */
static bool is_exception(const char *rest)
{
	while (isalpha((unsigned char)*rest))
		rest++;
	return strncmp(rest - strlen("Exception"), "Exception", strlen("Exception")) == 0;
}

/* Whether a line has an escape, a long word, or a long stretch of numbers. */
static bool has_data(const char *line, size_t n)
{
	size_t numbers = 0, word = 0;

	for (size_t i = begins_entry(line) ? TIMESTAMP_WIDTH : 0; i < n; i++) {
		numbers = isxdigit((unsigned char)line[i]) || strchr(" ,:-x(yt)", line[i]) ? numbers + 1 : 0;
		word = isalnum((unsigned char)line[i]) || strchr("+/", line[i]) ? word + 1 : 0;
		if (line[i] == '\\' || numbers == DATA_STRETCH || (word == DATA_STRETCH && !is_exception(line + i)))
			return true;
	}
	return false;
}

/* The lines of a stack trace have no time. */
static bool is_logged(const char *line, size_t n)
{
	return begins_entry(line) || strncmp(line, "\tat ", strlen("\tat ")) == 0 ||
	       memmem(line, n, "Exception: ", strlen("Exception: "));
}

/* The neighbours of data stay, because a dump may begin and end anywhere in a line. */
void kw_text_drop_prose(const char *s, char *out)
{
	bool before = false, here = has_data(s, strcspn(s, "\n"));

	while (*s) {
		size_t n = strcspn(s, "\n");
		const char *next = s + n + (s[n] != '\0');
		bool after = has_data(next, strcspn(next, "\n"));

		if (before || here || after || n < PROSE_MIN || !is_logged(s, n))
			out = (char *)memmove(out, s, (size_t)(next - s)) + (next - s);
		else
			out = stpcpy(out, "#\n");
		before = here;
		here = after;
		s = next;
	}
	*out = '\0';
}

bool kw_text_dedent(const char *s, char *out)
{
	const char *end = strchr(s, '\n');
	size_t indent = end ? strspn(end + 1, " \t") : 0;

	while (*s) {
		s += strspn(s, " \t") >= indent ? indent : 0;
		while (*s && (*out++ = *s++) != '\n')
			;
	}
	*out = '\0';
	return indent > 0;
}

/* A zero byte, as at the start of a dump. Without it, the rest could read as another message. */
static bool is_data(const char *word, size_t n)
{
	size_t open = strspn(word, "[{<");

	return word[open] == '0' && strchr("0x, ", word[open + 1]) &&
	       open + strspn(word + open, "0123456789abcdefABCDEFx,") == n;
}

bool kw_text_drop_word(const char *s, char *out)
{
	bool changed = false;

	while (*s) {
		const char *word = s + strspn(s, " \t");
		size_t n = strcspn(word, " \t\n");

		if (n > 0 && !is_data(word, n)) {
			s = word + n + (word[n] == ' ' || word[n] == '\t');
			changed = true;
		}
		while (*s && (*out++ = *s++) != '\n')
			;
	}
	*out = '\0';
	return changed;
}

static size_t longest_line(const char *s, size_t *count, size_t *lines)
{
	size_t longest = 0;

	for (*count = *lines = 0; *s; ++*lines) {
		size_t n = strcspn(s, "\n");

		if (n > longest) {
			longest = n;
			*count = 0;
		}
		*count += n == longest;
		s += n + (s[n] != '\0');
	}
	return longest;
}

bool kw_text_is_block(const char *text)
{
	size_t count, lines;

	longest_line(text, &count, &lines);
	return count > 1 && count + 2 >= lines;
}

static bool ends_in_escape(const char *line, size_t n)
{
	size_t backslashes = 0;

	while (backslashes < n && line[n - 1 - backslashes] == '\\')
		backslashes++;
	return backslashes % 2;
}

void kw_text_join(const char *s, enum kw_join join, char *out)
{
	size_t count, lines, width = longest_line(s, &count, &lines);

	while (*s) {
		size_t n = strcspn(s, "\n");
		/* An escape that was cut does not continue the line into the next log entry. */
		size_t kept = n - (s[n] && begins_entry(s + n + 1) && ends_in_escape(s, n));

		memmove(out, s, kept);
		out += kept;
		s += n;
		if (!*s++)
			break;
		if (join == KW_JOIN_NONE || begins_entry(s))
			*out++ = '\n';
		else if (join == KW_JOIN_WORDS || (join == KW_JOIN_TRIMMED && n < width))
			*out++ = ' ';
	}
	*out = '\0';
}

void kw_text_unfold(const char *s, bool (*begins)(const char *line), char *out)
{
	size_t count, lines, width = longest_line(s, &count, &lines), column = 0;

	for (; *s; s++) {
		if (*s != '\n' || column < width || count < 2 || begins(s + 1))
			*out++ = *s;
		column = *s == '\n' ? 0 : column + 1;
	}
	*out = '\0';
}
