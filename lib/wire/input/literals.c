/* Bytes as programming languages print them: lists of numbers, hex, base64 and string literals. */
#include <ctype.h>

#include "lib/text/base64.h"
#include "lib/text/utf8.h"
#include "lib/wire/input/notation.h"

#define BLANKS " \t"
#define HEX_DIGITS "0123456789abcdefABCDEF"
#define BASE64_DIGITS HEX_DIGITS "ghijklmnopqrstuvwxyzGHIJKLMNOPQRSTUVWXYZ+/-_"

enum { BLOCK_MIN = 8, QUOTE_DISTANCE = 8, COMMENT_MAX = 80, INDEX_DIGITS = 10 };

static int digit_value(char c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	return isxdigit((unsigned char)c) ? (c | 0x20) - 'a' + 10 : INT8_MAX;
}

size_t kw_read_digits(const char *s, int radix, size_t most, uint64_t *value)
{
	size_t n = 0;

	for (*value = 0; n < most && digit_value(s[n]) < radix; n++)
		*value = *value * (uint64_t)radix + (uint64_t)digit_value(s[n]);
	return n;
}

void kw_put_hex_group(struct kw_scan *scan, const char *s, size_t n)
{
	for (size_t i = 0; i + 2 <= n; i += 2) {
		const char *pair = scan->notation->little_endian ? s + n - 2 - i : s + i;

		kw_put_u8(&scan->bytes, (uint8_t)(digit_value(pair[0]) << 4 | digit_value(pair[1])));
	}
}

static bool skip(const char **s, const char *word)
{
	size_t n = 0;

	while (word[n] && ((*s)[n] == word[n] || (word[n] >= 'a' && (*s)[n] == word[n] - 'a' + 'A')))
		n++;
	if (!word[n])
		*s += n;
	return !word[n];
}

static const char *skip_blanks(const char *s)
{
	while (*s == ' ' || *s == '\t')
		s++;
	return s;
}

static const char *next_word(const char *s)
{
	if (!isalnum((unsigned char)*s))
		return s + 1;
	while (isalnum((unsigned char)*s))
		s++;
	return s;
}

/* ---- lists ---- */

/* Appends the element at s and returns its end, or NULL if there is none. */
typedef const char *element_fn(struct kw_scan *scan, const char *s);

/* Erlang's <<0,7,"orders">> */
static const char *read_quoted(struct kw_scan *scan, const char *s)
{
	size_t n = strcspn(++s, "\"\\\n");

	if (s[n] != '"' || (s[n + 1] != ',' && s[n + 1] != '>'))
		return NULL;
	kw_put(&scan->bytes, s, n);
	return s + n + 1;
}

/* JSON.stringify() of a Uint8Array gives {"0":0,"1":132}. Any other key than the next index ends the list. */
static const char *skip_index(const struct kw_scan *scan, const char *s)
{
	uint64_t index = 0;
	size_t n = *s == '"' ? kw_read_digits(s + 1, 10, INDEX_DIGITS, &index) : 0;

	return n > 0 && index == scan->bytes.n && strncmp(s + 1 + n, "\":", 2) == 0 ? skip_blanks(s + n + 3) : s;
}

static const char *read_number(struct kw_scan *scan, const char *s)
{
	int radix = scan->notation->radix;
	uint64_t value;
	bool negative;
	size_t n;

	s = skip_index(scan, s);
	if (*s == '"')
		return read_quoted(scan, s);
	if (skip(&s, "(byte)"))
		s = skip_blanks(s);
	skip(&s, "'");
	negative = skip(&s, "-");
	if (skip(&s, "0x") || skip(&s, "16#"))
		radix = 16;
	if (radix == 16)
		skip(&s, "ffffff"); /* printf("%x") of a signed char */
	n = kw_read_digits(s, radix, radix == 16 ? 2 : 3, &value);
	if (n == 0 || value > (negative ? -INT8_MIN : UINT8_MAX) || (radix == 10 && n == 2 && *s == '0'))
		return NULL;
	s += n;
	skip(&s, "u8");
	skip(&s, "'");
	if (isalnum((unsigned char)*s))
		return NULL;
	kw_put_u8(&scan->bytes, (uint8_t)(negative ? -value : value));
	return s;
}

static const char *read_hex_group(struct kw_scan *scan, const char *s)
{
	size_t n = 0;

	skip(&s, "0x");
	while (isxdigit((unsigned char)s[n]))
		n++;
	if (n == 0 || n % 2 || isalnum((unsigned char)s[n]) || (scan->notation->little_endian && n != 4))
		return NULL;
	/* After single bytes, this is a signed char, which read_number() knows. */
	if (n == 8 && scan->bytes.n > 3 && s[-4] == ' ' && s[-7] == ' ' && strncmp(s, "ffffff", 6) == 0 &&
	    strncmp(s, "ffffffff", 8) != 0)
		return NULL;
	kw_put_hex_group(scan, s, n);
	return s + n;
}

/* Wireshark's C arrays have a comment on each line. */
static const char *skip_comment(const char *s)
{
	const char *end = s[0] == '/' && s[1] == '*' ? memmem(s, strnlen(s, COMMENT_MAX), " */", 3) : NULL;

	return end ? skip_blanks(end + 3) : s;
}

/* A list keeps to one separator. That ends it before "12 bytes" and after "length 12,". */
static const char *read_list(struct kw_scan *scan, const char *s, element_fn *element, const char *separators)
{
	const char *end = NULL;
	char used = 0;

	while ((s = element(scan, s))) {
		char separator;

		end = s;
		s = skip_blanks(s);
		separator = *s && strchr(separators, *s) ? *s++ : ' ';
		if (s == end || (used && separator != used))
			break;
		used = separator;
		s = skip_comment(skip_blanks(s));
	}
	return end;
}

static void scan_lists(struct kw_scan *scan, const char *s, element_fn *element, const char *separators)
{
	while (*s) {
		const char *end = isxdigit((unsigned char)*s) || *s == '-' || *s == '('
					  ? read_list(scan, s, element, separators)
					  : NULL;
		bool is_list = scan->bytes.n > 3;

		kw_scan_emit(scan, s, end, false);
		/* The end of a short one may be the first element of the real list. */
		s = is_list ? end : next_word(s);
	}
}

void kw_scan_numbers(struct kw_scan *scan, const char *text)
{
	scan_lists(scan, text, read_number, ",;");
}

void kw_scan_hex_groups(struct kw_scan *scan, const char *text)
{
	scan_lists(scan, text, read_hex_group, ",:-");
}

/* ---- unbroken digits ---- */

/* Collects digits over line breaks. A line that is shorter than the one before is the last. */
static const char *read_block(const char *s, const char *alphabet, struct kw_buf *digits)
{
	size_t n = strspn(s, alphabet), previous = 0;

	for (;;) {
		const char *next = skip_blanks(s + n);
		size_t more;

		kw_put(digits, s, n);
		if (*next != '\n' || n < previous || n < BLOCK_MIN)
			return s + n;
		next = skip_blanks(next + 1);
		more = strspn(next, alphabet);
		if (more == 0 || !strchr("\n=\"'.,)]}>\xe2", *skip_blanks(next + more)))
			return s + n;
		previous = n;
		s = next;
		n = more;
	}
}

/* Returns false if the digits end inside a byte. */
static bool put_block(struct kw_scan *scan, const char *digits, size_t n)
{
	uint8_t *out = kw_buf_room(&scan->bytes, n + 3);
	bool whole;
	long size;

	if (scan->notation->radix == 16 || !out) {
		kw_put_hex_group(scan, digits, n);
		return n % 2 == 0;
	}
	size = kt_base64_decode(digits, n, out);
	whole = size >= 0;
	if (!whole)
		size = kt_base64_decode(digits, n - n % 4, out);
	scan->bytes.n = size > 0 ? (size_t)size : 0;
	return whole;
}

void kw_scan_block(struct kw_scan *scan, const char *s)
{
	const char *alphabet = scan->notation->radix == 16 ? HEX_DIGITS : BASE64_DIGITS;
	struct kw_buf digits = {0};

	while (*(s += strcspn(s, alphabet))) {
		const char *end = read_block(s, alphabet, &digits);

		if (digits.n >= BLOCK_MIN && !digits.failed)
			kw_scan_emit(scan, s, end, !put_block(scan, (const char *)digits.p, digits.n));
		kw_buf_clear(&digits);
		s = end;
	}
	kw_buf_fini(&digits);
}

/* ---- string literals ---- */

uint8_t kw_unescape(char c)
{
	static const char names[] = "0abefnrtv", values[] = "\0\a\b\033\f\n\r\t\v";
	const char *name = strchr(names, c);

	return (uint8_t)(name ? values[name - names] : c);
}

static void put_utf8(struct kw_buf *out, uint64_t c)
{
	char bytes[4];

	kw_put(out, bytes, (size_t)(kt_utf8_put(bytes, (uint32_t)c) - bytes));
}

/* s follows a backslash. Returns NULL if the escape is incomplete. */
static const char *read_escape(struct kw_scan *scan, const char *s)
{
	size_t digits = *s == 'x' ? 2 : *s == 'u' ? 4 : *s == 'U' ? 8 : 0;
	bool like_c = scan->notation->radix == 8;
	uint64_t value;

	if (!*s || *s == '.' || kw_read_digits(s + 1, 16, digits, &value) < digits)
		return NULL;
	if (digits > 2 && (!scan->notation->latin1 || value > UINT8_MAX))
		put_utf8(&scan->bytes, value); /* Go's %q; JSON and Java give a byte per character */
	else if (digits)
		kw_put_u8(&scan->bytes, (uint8_t)value);
	else if (like_c && (digits = kw_read_digits(s, 8, 3, &value))) {
		kw_put_u8(&scan->bytes, (uint8_t)value);
		return s + digits;
	} else if (*s == 'd')
		kw_put_u8(&scan->bytes, INT8_MAX); /* Elixir's DEL */
	else if (*s != '\n')
		kw_put_u8(&scan->bytes, kw_unescape(*s));
	return s + 1 + digits;
}

static bool is_quote(char c)
{
	return c == '"' || c == '\'';
}

/* Adjacent literals are concatenated. quote is 0 for escapes without quotes. */
static const char *read_string(struct kw_scan *scan, const char *s, char quote)
{
	while (*s && *s != '\n') {
		const char *next = s + 1;

		if (*s == quote) {
			next += strspn(next, BLANKS "\n+\\");
			next += *next == 'b';
			/* Node continues in backticks, and Markdown ends with one. */
			if (!is_quote(*next) && !(*next == '`' && memchr(s, '+', (size_t)(next - s))))
				return s;
			quote = *next++;
		} else if (scan->notation->latin1 && (*s == '\xc2' || *s == '\xc3') && *next) {
			kw_put_u8(&scan->bytes, (uint8_t)((*s & 3) << 6 | (*next++ & 0x3f)));
		} else if (*s != '\\') {
			kw_put_u8(&scan->bytes, (uint8_t)*s);
		} else if (!(next = read_escape(scan, next))) {
			return s + 1;
		}
		s = next;
	}
	if (scan->bytes.n >= 3 && memcmp(scan->bytes.p + scan->bytes.n - 3, "...", 3) == 0)
		scan->bytes.n -= 3;
	return s;
}

/* Kafka's data has a zero among its first bytes, so a literal is found by an escape near its start. */
void kw_scan_strings(struct kw_scan *scan, const char *text)
{
	for (const char *escape; (escape = strchr(text, '\\'));) {
		const char *start = escape;
		char quote = 0;

		while (start > text && escape - start < QUOTE_DISTANCE && !is_quote(start[-1]) && start[-1] != '\n')
			start--;
		if (start == text || !is_quote(start[-1]))
			start = escape;
		if (start > text && (is_quote(start[-1]) || start[-1] == '`'))
			quote = start[-1];
		text = read_string(scan, start, quote);
		kw_scan_emit(scan, start, text, false);
	}
}
