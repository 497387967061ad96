#include "lib/text/wrap.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdbool.h>
#include <string.h>
#include <sys/ioctl.h>

enum { INDENT = 2, NARROWEST_COLUMN = 36, LONGEST_START = 64 };

#define CONTINUATION " \\"

/* Colors and other escape sequences have no width. */
static int width_of(const char *at, const char *end)
{
	int width = 0;

	for (; at < end; at++) {
		if (*at == '\033')
			while (at + 1 < end && !isalpha((unsigned char)*at))
				at++;
		else
			width += *at != '\r' && ((unsigned char)*at & 0xc0) != 0x80;
	}
	return width;
}

static const char *skip_blanks(const char *at, const char *end)
{
	while (at < end && *at == ' ')
		at++;
	return at;
}

/* In a command, quoted and escaped blanks belong to the word. */
static const char *word_end(const char *at, const char *end, bool is_command)
{
	for (char quote = '\0'; at < end && (quote || *at != ' '); at++) {
		if (is_command && *at == '\\' && quote != '\'' && at + 1 < end)
			at++;
		else if (quote && *at == quote)
			quote = '\0';
		else if (is_command && !quote && (*at == '\'' || *at == '"'))
			quote = *at;
	}
	return at;
}

/* A message such as "loadgen run: ..." or "fakebroker has ..." is no command. */
static bool begins_command(const char *at, const char *end)
{
	static const char *const patterns[] = {"conformance *[!:]", "loadgen *[!:]", "fakebroker -*", "kafka-*.sh *",
					       "kassay-kafka *",    "sh *",	     "sed -*",	      "LC_ALL=C *"};
	const char *second = skip_blanks(word_end(at, end, false), end), *rest = word_end(second, end, false);
	bool has_argument = memmem(at, (size_t)(end - at), " -", 2) || memchr(at, '/', (size_t)(end - at));
	char start[LONGEST_START];

	snprintf(start, sizeof start, "%.*s", (int)(rest - at), at);
	for (size_t i = 0; has_argument && i < sizeof patterns / sizeof *patterns; i++)
		if (fnmatch(patterns[i], start, 0) == 0)
			return true;
	return false;
}

static int choose_hang(const char *line, const char *end, int width)
{
	const char *first = skip_blanks(line, end), *first_end = word_end(first, end, false);
	bool is_item = first_end - first <= 2 && first < end && ispunct((unsigned char)first_end[-1]);
	int hang = is_item ? width_of(line, first_end) + 1 : width_of(line, first) + INDENT;

	for (const char *at = first; at + 2 < end && width_of(line, at + 2) <= width - NARROWEST_COLUMN; at++)
		if (at[0] == ' ' && at[1] == ' ' && at[2] != ' ')
			hang = width_of(line, at + 2);
	return hang;
}

/* The end of the next piece that stays on one line: a word, or a short passage in backticks. */
static const char *piece_end(const char *word, const char *end, bool is_command, int room)
{
	const char *close = *word == '`' ? memchr(word + 1, '`', (size_t)(end - word - 1)) : NULL;

	if (close && width_of(word, word_end(close, end, false)) <= room)
		return word_end(close, end, false);
	return word_end(word, end, is_command);
}

void kt_wrap_line(FILE *out, const char *line, size_t n, int width, int hang)
{
	const char *end = line + n, *first = skip_blanks(line, end), *at = line;
	bool is_comment = end - first > 1 && first[0] == '#' && first[1] == ' ', is_command = false;
	bool wraps = width > 0 && width_of(line, end) > width;
	int column = 0;

	if (wraps && hang == KT_HANG_AUTO)
		hang = choose_hang(line, end, width);
	for (const char *word = first; wraps && word < end; word = skip_blanks(at, end)) {
		bool continues = is_command, begins_clause = word == first || word - at > 1 || at[-1] == ':';

		if (continues && *word == '#')
			break; /* a shell would run the second line of a command's comment */
		is_command |= *word == '`' || (begins_clause && begins_command(word, end));
		const char *next = piece_end(word, end, is_command, width - hang);

		is_command &= !memchr(word + 1, '`', (size_t)(next - word - 1));
		int reserved = is_command && next < end ? (int)strlen(CONTINUATION) : 0;

		if (column > hang && column + width_of(at, next) + reserved > width) {
			fprintf(out, "%s\n%*s", continues ? CONTINUATION : "", hang, is_comment ? "# " : "");
			column = hang;
			at = word;
		}
		if (is_comment && is_command && *word != '`' && !continues)
			break; /* a backslash does not continue a comment */
		fwrite(at, 1, (size_t)(next - at), out);
		column += width_of(at, next);
		at = next;
	}
	fwrite(at, 1, (size_t)(end - at), out);
	fputc('\n', out);
}

/* ---- terminals ---- */

static struct wrapper {
	FILE *stream, *terminal;
} wrappers[2];

/* An unfinished line, such as one that shows progress, is passed on as it is. */
static ssize_t write_wrapped(void *terminal, const char *text, size_t size)
{
	const char *end = text + size;

	for (const char *newline; (newline = memchr(text, '\n', (size_t)(end - text))); text = newline + 1)
		kt_wrap_line(terminal, text, (size_t)(newline - text), kt_terminal_width(terminal), KT_HANG_AUTO);
	fwrite(text, 1, (size_t)(end - text), terminal);
	return fflush(terminal) == 0 ? (ssize_t)size : 0;
}

static FILE *wrap_stream(struct wrapper *wrapper, FILE *terminal, int buffering)
{
	if (wrapper->stream || kt_terminal_width(terminal) == 0)
		return terminal;
	wrapper->terminal = terminal;
	wrapper->stream = fopencookie(terminal, "w", (cookie_io_functions_t){.write = write_wrapped});
	if (!wrapper->stream)
		return terminal;
	setvbuf(wrapper->stream, NULL, buffering, 0);
	return wrapper->stream;
}

void kt_wrap_terminal(void)
{
	stdout = wrap_stream(&wrappers[0], stdout, _IOLBF);
	stderr = wrap_stream(&wrappers[1], stderr, _IONBF);
}

FILE *kt_unwrapped(FILE *stream)
{
	for (size_t i = 0; i < sizeof wrappers / sizeof *wrappers; i++)
		if (stream == wrappers[i].stream)
			return wrappers[i].terminal;
	return stream;
}

int kt_terminal_width(FILE *stream)
{
	struct winsize size;

	return ioctl(fileno(kt_unwrapped(stream)), TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

int kt_text_width(FILE *stream, int widest)
{
	int width = kt_terminal_width(stream);

	return width > 0 && width < widest ? width : widest;
}
