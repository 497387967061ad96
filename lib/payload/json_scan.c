/* The JSON scanner. It is compiled twice, with and without a tape. Each step returns the next byte, or NULL. */
#include "lib/payload/json.h"

#include <ctype.h>
#include <math.h>
#include <stdlib.h>
#ifdef __SSE2__
#include <emmintrin.h>
#endif

#define INLINE static inline __attribute__((always_inline))

enum { DOUBLE_DIGITS = 308, NO_PARENT = 0 };

struct scanner {
	const uint8_t *at; /* of the fault */
	const char *why;
	enum kp_cause cause;
	uint32_t open; /* 1 + the index of the innermost open container, whose span holds the same for its parent */
};

__attribute__((cold)) static const uint8_t *fail(struct scanner *scanner, const uint8_t *at, const char *why)
{
	scanner->at = at;
	scanner->why = why;
	scanner->cause = KP_UNREADABLE;
	return NULL;
}

/* Fails on a text that other parsers may read. */
__attribute__((cold)) static const uint8_t *give_up(struct scanner *scanner, const uint8_t *at, const char *why)
{
	fail(scanner, at, why);
	scanner->cause = KP_UNDECIDED;
	return NULL;
}

static bool begins_with(const uint8_t *p, const uint8_t *end, const char *word)
{
	return (size_t)(end - p) >= strlen(word) && memcmp(p, word, strlen(word)) == 0;
}

__attribute__((cold)) static const uint8_t *fail_value(struct scanner *scanner, const uint8_t *p, const uint8_t *end,
						       const char *why)
{
	if (begins_with(p, end, "NaN") || begins_with(p, end, "Infinity"))
		return give_up(scanner, p,
			       "NaN and Infinity are not JSON, although Confluent's "
			       "Java and Python deserializers may read them");
	return fail(scanner, p, why);
}

static bool grow(struct kp_tape *tape)
{
	struct kp_token *v = tape->capacity < KP_JSON_TOKENS
				     ? realloc(tape->v == tape->few ? NULL : tape->v, 2 * tape->capacity * sizeof *v)
				     : NULL;

	if (!v)
		return false;
	if (tape->v == tape->few)
		memcpy(v, tape->few, sizeof tape->few);
	tape->v = v;
	tape->capacity *= 2;
	return true;
}

INLINE bool add(struct scanner *scanner, struct kp_tape *tape, const uint8_t *p, const uint8_t *end,
		enum kp_json_type type, bool plain)
{
	if (!tape)
		return true;
	if (tape->n == tape->capacity && !grow(tape))
		return give_up(scanner, p, "the JSON text has more values than this parser can hold");
	tape->v[tape->n++] = (struct kp_token){p, (uint32_t)(end - p), type & KP_TYPE_MASK, plain, 1};
	return true;
}

INLINE const uint8_t *skip_space(const uint8_t *p, const uint8_t *end)
{
	while (p < end && __builtin_expect(*p <= ' ', 0) && (*p == ' ' || *p == '\n' || *p == '\r' || *p == '\t'))
		p++;
	return p;
}

/* ---- strings ---- */

/* Skips printable ASCII other than quotes and backslashes. */
INLINE const uint8_t *skip_plain(const uint8_t *p, const uint8_t *end)
{
#ifdef __SSE2__
	for (; end - p >= 16; p += 16) {
		__m128i bytes = _mm_loadu_si128((const void *)p);
		__m128i stops = _mm_or_si128(_mm_cmpeq_epi8(bytes, _mm_set1_epi8('"')),
					     _mm_cmpeq_epi8(bytes, _mm_set1_epi8('\\')));
		/* The comparison is signed, so it also finds the bytes above 127. */
		int mask = _mm_movemask_epi8(_mm_or_si128(stops, _mm_cmplt_epi8(bytes, _mm_set1_epi8(' '))));

		if (mask)
			return p + __builtin_ctz((unsigned)mask);
	}
#endif
	while (p < end && *p >= ' ' && *p < 0x80 && *p != '"' && *p != '\\')
		p++;
	return p;
}

static const uint8_t *scan_escape(struct scanner *scanner, const uint8_t *p, const uint8_t *end)
{
	if (end - p >= 2 && p[1] && strchr("\"\\/bfnrt", p[1]))
		return p + 2;
	if (end - p >= 6 && p[1] == 'u' && isxdigit(p[2]) && isxdigit(p[3]) && isxdigit(p[4]) && isxdigit(p[5]))
		return p + 6;
	return fail(scanner, p, "a string has an invalid escape");
}

static const uint8_t *scan_multibyte(struct scanner *scanner, const uint8_t *p, const uint8_t *end)
{
	size_t n = 0, good;

	if (end - p >= 2 && *p >= 0xc2 && *p <= 0xdf && (p[1] & 0xc0) == 0x80)
		return p + 2;
	while (p + n < end && p[n] >= 0x80)
		n++;
	if (n == 0)
		return fail(scanner, p, "a string has an unescaped control character");
	good = kt_utf8_valid(p, n);
	return good == n ? p + n : fail(scanner, p + good, "a string is not UTF-8");
}

INLINE const uint8_t *scan_string(struct scanner *scanner, struct kp_tape *tape, const uint8_t *p, const uint8_t *end)
{
	const uint8_t *start = ++p;
	bool plain = true;

	for (;;) {
		p = skip_plain(p, end);
		if (p == end)
			return fail(scanner, p, "the text ends inside a string");
		if (__builtin_expect(*p == '"', 1))
			return add(scanner, tape, start, p, KP_JSON_STRING, plain) ? p + 1 : NULL;
		plain &= *p != '\\';
		p = *p == '\\' ? scan_escape(scanner, p, end) : scan_multibyte(scanner, p, end);
		if (!p)
			return NULL;
	}
}

/* ---- other scalars ---- */

INLINE const uint8_t *scan_digits(struct scanner *scanner, const uint8_t *p, const uint8_t *end)
{
	const uint8_t *start = p;

	while (p < end && (uint8_t)(*p - '0') <= 9)
		p++;
	return p > start ? p : fail_value(scanner, p, end, "expected a digit");
}

static bool fits_double(const uint8_t *p, const uint8_t *end)
{
	struct kp_number number = kp_number_of(&(struct kp_token){.p = p, .n = (uint32_t)(end - p)});
	char *copy;
	bool fits;

	if (number.digits == 0 || number.exponent != DOUBLE_DIGITS + 1)
		return number.digits == 0 || number.exponent <= DOUBLE_DIGITS;
	copy = strndup((const char *)p, (size_t)(end - p));
	fits = copy && isfinite(strtod(copy, NULL));
	free(copy);
	return fits;
}

INLINE const uint8_t *scan_number(struct scanner *scanner, struct kp_tape *tape, const uint8_t *p, const uint8_t *end)
{
	const uint8_t *start = p, *integer_end;
	bool may_overflow;

	p += *p == '-';
	p = integer_end = p < end && *p == '0' ? p + 1 : scan_digits(scanner, p, end);
	if (p && p < end && *p == '.')
		p = scan_digits(scanner, p + 1, end);
	if (!p)
		return NULL;
	may_overflow = p - start > DOUBLE_DIGITS;
	if (p < end && (*p | 0x20) == 'e') {
		may_overflow = true;
		p = scan_digits(scanner, p + 1 + (end - p > 1 && (p[1] == '+' || p[1] == '-')), end);
		if (!p)
			return NULL;
	}
	if (may_overflow && !fits_double(start, p))
		return give_up(scanner, start, "a number is out of the range of a double");
	return add(scanner, tape, start, p, KP_JSON_NUMBER, p == integer_end) ? p : NULL;
}

INLINE const uint8_t *scan_scalar(struct scanner *scanner, struct kp_tape *tape, const uint8_t *p, const uint8_t *end)
{
	size_t n;

	if (*p == '"')
		return scan_string(scanner, tape, p, end);
	if ((uint8_t)(*p - '0') <= 9 || *p == '-')
		return scan_number(scanner, tape, p, end);
	if (end - p >= 4 && (memcmp(p, "true", 4) == 0 || memcmp(p, "null", 4) == 0))
		n = 4;
	else if (end - p >= 5 && memcmp(p, "false", 5) == 0)
		n = 5;
	else
		return fail_value(scanner, p, end,
				  begins_with(p, end, "\xef\xbb\xbf") ? "expected a value, found a byte order mark"
								      : "expected a value");
	return add(scanner, tape, p, p + n, *p == 'n' ? KP_JSON_NULL : KP_JSON_BOOLEAN, true) ? p + n : NULL;
}

/* ---- containers ---- */

INLINE const uint8_t *scan_name(struct scanner *scanner, struct kp_tape *tape, const uint8_t *p, const uint8_t *end)
{
	p = skip_space(p, end);
	if (p == end || *p != '"')
		return fail(scanner, p, "expected a member name in double quotes");
	p = scan_string(scanner, tape, p, end);
	if (!p)
		return NULL;
	p = skip_space(p, end);
	return p < end && *p == ':' ? p + 1 : fail(scanner, p, "expected ':'");
}

INLINE bool open_container(struct scanner *scanner, struct kp_tape *tape, const uint8_t *p)
{
	if (!tape)
		return true;
	if (!add(scanner, tape, p, p, *p == '{' ? KP_JSON_OBJECT : KP_JSON_ARRAY, true))
		return false;
	tape->v[tape->n - 1].span = scanner->open & KP_SPAN_MASK;
	scanner->open = (uint32_t)tape->n;
	return true;
}

INLINE void close_container(struct scanner *scanner, struct kp_tape *tape, const uint8_t *end)
{
	if (!tape)
		return;
	struct kp_token *token = &tape->v[scanner->open - 1];

	scanner->open = token->span;
	token->span = (uint32_t)(tape->v + tape->n - token) & KP_SPAN_MASK;
	token->n = (uint32_t)(end - token->p);
}

INLINE bool scan(struct scanner *scanner, struct kp_tape *tape, const uint8_t *p, const uint8_t *end)
{
	uint8_t outer[KP_JSON_DEPTH], closer = 0; /* the brackets that close the open containers */
	size_t depth = 0;

	for (;;) {
		p = skip_space(p, end);
		if (p == end)
			return fail(scanner, p, "expected a value");
		if ((*p | 0x20) == '{') { /* or '[' */
			if (depth == KP_JSON_DEPTH)
				return give_up(scanner, p, "the text is nested more than 2048 levels deep");
			if (!open_container(scanner, tape, p))
				return false;
			outer[depth++] = closer;
			closer = *p == '{' ? '}' : ']';
			p = skip_space(p + 1, end);
			if (p == end || *p != closer) {
				if (closer == '}' && !(p = scan_name(scanner, tape, p, end)))
					return false;
				continue;
			}
		} else if (!(p = scan_scalar(scanner, tape, p, end))) {
			return false;
		}
		for (;;) {
			p = skip_space(p, end);
			if (depth == 0)
				return p == end || fail(scanner, p, "unexpected text follows the JSON value");
			if (p < end && *p == ',')
				break;
			if (p == end || *p != closer)
				return fail(scanner, p, closer == '}' ? "expected ',' or '}'" : "expected ',' or ']'");
			close_container(scanner, tape, ++p);
			closer = outer[--depth];
		}
		p++;
		if (closer == '}' && !(p = scan_name(scanner, tape, p, end)))
			return false;
	}
}

/* The fault is in the value of the last member if that has only its name, or else in the innermost container. */
static bool report(struct scanner *scanner, struct kp_tape *tape, const uint8_t *p, size_t n, struct kp_fault *fault)
{
	const struct kp_token *inner = scanner->open ? &tape->v[scanner->open - 1] : NULL, *last = NULL;
	bool cut = scanner->at == p + n && strncmp(scanner->why, "expected", strlen("expected")) == 0;
	size_t children = 0;

	kp_fail(fault, NULL, (size_t)(scanner->at - p), "%s%s", scanner->why, cut ? ", but the text ends" : "");
	fault->cause = scanner->cause;
	if (!inner)
		return false;
	while (scanner->open != NO_PARENT)
		close_container(scanner, tape, scanner->at);
	KP_EACH_ITEM (child, inner) {
		last = child;
		children++;
	}
	kp_json_path(tape->v, inner->type == KP_JSON_OBJECT && children % 2 ? last : inner, fault->path,
		     sizeof fault->path);
	return false;
}

bool kp_json_parse(const uint8_t *p, size_t n, struct kp_tape *tape, struct kp_fault *fault)
{
	struct scanner scanner = {0};

	tape->v = tape->few;
	tape->n = 0;
	tape->capacity = sizeof tape->few / sizeof *tape->few;
	return scan(&scanner, tape, p, p + n) || report(&scanner, tape, p, n, fault);
}

void kp_tape_fini(struct kp_tape *tape)
{
	if (tape->v != tape->few)
		free(tape->v);
}

/* Only a tape tells the path of a fault. */
__attribute__((noinline)) static bool explain(const uint8_t *p, size_t n, struct kp_fault *fault)
{
	struct kp_tape tape;

	kp_json_parse(p, n, &tape, fault);
	kp_tape_fini(&tape);
	return false;
}

bool kp_json_check(const uint8_t *p, size_t n, struct kp_fault *fault)
{
	struct scanner scanner;

	return scan(&scanner, NULL, p, p + n) || (fault && explain(p, n, fault));
}

const struct kp_token *kp_json_load(const char *text, size_t n, struct kw_arena *arena, struct kt_err *err)
{
	struct kp_token *tokens = NULL;
	struct kp_fault fault;
	struct kp_tape tape;
	int line = 1;

	if (!kp_json_parse((const uint8_t *)text, n, &tape, &fault)) {
		for (size_t i = 0; i < fault.at; i++)
			line += text[i] == '\n';
		kt_fail(err, KT_ESYNTAX, "invalid JSON in line %d: %s", line, fault.text);
	} else if ((tokens = kw_alloc(arena, tape.n * sizeof *tokens))) {
		memcpy(tokens, tape.v, tape.n * sizeof *tokens);
	} else {
		kt_fail(err, KT_ENOMEM, "out of memory");
	}
	kp_tape_fini(&tape);
	return tokens;
}
