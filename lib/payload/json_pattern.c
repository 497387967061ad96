#include "lib/payload/json_pattern.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <ctype.h>
#include <pcre2.h>
#include <stdlib.h>

#include "lib/text/regex.h"
#include "lib/wire/buf.h"

/* A pattern can backtrack for exponential time, so matching uses up the schema check's steps: one for each pattern
 * item that it tries, and one for each BYTES_PER_STEP bytes that it scans. */
enum { SHORT_TEXT = 256, MATCH_LIMIT = 100000, BYTES_PER_STEP = 16 };
enum { STACK_START = 32 << 10, STACK_MAX = 32 << 20 };

/* ECMA-262's \s, and its complement. */
#define SPACES " \\t-\\r\\xa0\\x{1680}\\x{2000}-\\x{200a}\\x{2028}\\x{2029}\\x{202f}\\x{205f}\\x{3000}\\x{feff}"
#define NON_SPACES                                                                                     \
	"\\x00-\\x08\\x0e-\\x1f!-\\x9f\\xa1-\\x{167f}\\x{1681}-\\x{1fff}\\x{200b}-\\x{2027}\\x{202a}-" \
	"\\x{202e}\\x{2030}-\\x{205e}\\x{2060}-\\x{2fff}\\x{3001}-\\x{fefe}\\x{ff00}-\\x{10ffff}"

struct kp_pattern {
	pcre2_code *code;
	pcre2_code *metered; /* the same with a callout before each item; NULL if that is too large */
	pcre2_match_context *limits;
	bool jitted;
	struct kt_regex *single_pass; /* NULL if it does not support the pattern */
};

/* ---- translation to PCRE2 ---- */

static void put_text(struct kw_buf *out, const char *text)
{
	kw_put(out, text, strlen(text));
}

/* Reads \uXXXX; -1 if p is at something else. */
static long code_unit(const char *p, const char *end)
{
	if (end - p < 6 || p[0] != '\\' || p[1] != 'u')
		return -1;
	for (int i = 2; i < 6; i++)
		if (!isxdigit((unsigned char)p[i]))
			return -1;
	return strtol((char[]){p[2], p[3], p[4], p[5], '\0'}, NULL, 16);
}

static const char *put_code_point(struct kw_buf *out, const char *p, const char *end)
{
	long c = code_unit(p, end), low = code_unit(p + 6, end);
	bool pair = (c & 0xfc00) == 0xd800 && low >= 0 && (low & 0xfc00) == 0xdc00;
	char text[32];

	snprintf(text, sizeof text, "\\x{%lx}", pair ? 0x10000 + ((c - 0xd800) << 10) + (low - 0xdc00) : c);
	put_text(out, text);
	return p + (pair ? 12 : 6);
}

/* PCRE2 knows general categories by their short names only. */
static const char *put_property(struct kw_buf *out, const char *p, const char *end)
{
	static const char *const names[][2] = {
		{"Letter}", "L}"},
		{"Uppercase_Letter}", "Lu}"},
		{"Lowercase_Letter}", "Ll}"},
		{"Mark}", "M}"},
		{"Number}", "N}"},
		{"Decimal_Number}", "Nd}"},
		{"digit}", "Nd}"},
		{"Punctuation}", "P}"},
		{"Symbol}", "S}"},
		{"Separator}", "Z}"},
		{"Control}", "Cc}"},
		{"Currency_Symbol}", "Sc}"},
		{"General_Category=", ""},
		{"gc=", ""},
	};

	kw_put(out, p, 3);
	p += 3;
	for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
		size_t n = strlen(names[i][0]);

		if ((size_t)(end - p) >= n && memcmp(p, names[i][0], n) == 0) {
			put_text(out, names[i][1]);
			return p + n;
		}
	}
	return p;
}

static const char *put_escape(struct kw_buf *out, const char *p, const char *end, bool in_class)
{
	if (code_unit(p, end) >= 0)
		return put_code_point(out, p, end);
	if (end - p > 2 && (p[1] | 0x20) == 'p' && p[2] == '{')
		return put_property(out, p, end);
	if (p[1] == 's')
		put_text(out, in_class ? SPACES : "[" SPACES "]");
	else if (p[1] == 'S')
		put_text(out, in_class ? NON_SPACES : "[^" SPACES "]");
	else if (p[1] == 'v')
		put_text(out, "\\x0b");
	else if (p[1] == 'u' && end - p > 2 && p[2] == '{')
		put_text(out, "\\x");
	else
		kw_put(out, p, 2);
	p += 2;
	/* In ECMA-262 a hyphen after a class escape is a hyphen. PCRE2 would call it an invalid range. */
	if (in_class && p < end && *p == '-' && p[-1] && strchr("dDsSwW", p[-1]))
		kw_put_u8(out, '\\');
	return p;
}

static void translate(const char *p, const char *end, struct kw_buf *out)
{
	bool in_class = false;

	while (p < end) {
		if (*p == '\\' && end - p > 1) {
			p = put_escape(out, p, end, in_class);
		} else if (!in_class && end - p > 1 && memcmp(p, "[]", 2) == 0) {
			put_text(out, "[^\\x00-\\x{10ffff}]");
			p += 2;
		} else if (!in_class && end - p > 2 && memcmp(p, "[^]", 3) == 0) {
			put_text(out, "[\\x00-\\x{10ffff}]");
			p += 3;
		} else {
			if (*p == '.' && !in_class)
				put_text(out, "[^\\n\\r\\x{2028}\\x{2029}]");
			else if (*p == '[' && in_class)
				put_text(out, "\\[");
			else
				kw_put(out, p, 1);
			in_class = *p == '[' || (in_class && *p != ']');
			p++;
		}
	}
}

/* ---- patterns ---- */

static int compile(struct kp_pattern *pattern, const struct kw_buf *text, struct kt_err *err)
{
	const uint32_t options = PCRE2_UTF | PCRE2_DOLLAR_ENDONLY | PCRE2_NEVER_BACKSLASH_C | PCRE2_MATCH_UNSET_BACKREF;
	const char *p = text->n ? (const char *)text->p : "";
	PCRE2_UCHAR reason[200] = "";
	PCRE2_SIZE offset;
	int code;

	pattern->code = pcre2_compile((PCRE2_SPTR)p, text->n, options, &code, &offset, NULL);
	if (!pattern->code) {
		pcre2_get_error_message(code, reason, sizeof reason);
		return kt_fail(err, KT_ESYNTAX, "%s", (const char *)reason);
	}
	pattern->limits = pcre2_match_context_create(NULL);
	if (!pattern->limits)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	pcre2_set_match_limit(pattern->limits, MATCH_LIMIT);
	pattern->jitted = pcre2_jit_compile(pattern->code, PCRE2_JIT_COMPLETE) == 0;
	pattern->metered = pcre2_compile((PCRE2_SPTR)p, text->n, options | PCRE2_AUTO_CALLOUT, &code, &offset, NULL);
	if (pattern->metered)
		pcre2_jit_compile(pattern->metered, PCRE2_JIT_COMPLETE);
	kt_regex_compile(&pattern->single_pass, p, text->n, KT_REGEX_FOUND, NULL);
	return 0;
}

struct kp_pattern *kp_pattern_new(const char *text, size_t n, struct kt_err *err)
{
	struct kp_pattern *pattern = calloc(1, sizeof *pattern);
	struct kw_buf translated = {0};
	int rc;

	translate(text, text + n, &translated);
	if (!pattern || translated.failed)
		rc = kt_fail(err, KT_ENOMEM, "out of memory");
	else if (n > KT_REGEX_LONGEST)
		rc = kt_fail(err, KT_ELIMIT, "the pattern is longer than %d bytes", KT_REGEX_LONGEST);
	else
		rc = compile(pattern, &translated, err);
	kw_buf_fini(&translated);
	if (rc)
		kp_pattern_free(pattern);
	return rc ? NULL : pattern;
}

void kp_pattern_free(struct kp_pattern *pattern)
{
	if (!pattern)
		return;
	pcre2_code_free(pattern->code);
	pcre2_code_free(pattern->metered);
	pcre2_match_context_free(pattern->limits);
	kt_regex_free(pattern->single_pass);
	free(pattern);
}

/* ---- matching ---- */

struct kp_pattern_scratch {
	pcre2_match_data *data;
	pcre2_match_context *context; /* of metered matches, like the rest */
	pcre2_jit_stack *stack;
	int64_t *steps;
	size_t position;
};

static int verdict_of(int rc)
{
	return rc >= 0 ? 1 : rc == PCRE2_ERROR_NOMATCH ? 0 : KT_ELIMIT;
}

static int match_short(const struct kp_pattern *pattern, const uint8_t *p, size_t n, struct kp_pattern_scratch *scratch)
{
	int rc = verdict_of((pattern->jitted ? pcre2_jit_match : pcre2_match)(
		pattern->code, p, n, 0, PCRE2_NO_UTF_CHECK, scratch->data, pattern->limits));

	*scratch->steps -= rc == KT_ELIMIT ? MATCH_LIMIT / BYTES_PER_STEP : 0;
	return rc;
}

/* PCRE2's match limit does not count the bytes that a repeat runs over, so the distance between callouts is charged. */
static int charge(pcre2_callout_block *callout, void *arg)
{
	struct kp_pattern_scratch *scratch = arg;
	size_t now = callout->current_position;

	*scratch->steps -= 1 + (int64_t)(now > scratch->position ? now - scratch->position : 0) / BYTES_PER_STEP;
	scratch->position = now;
	return *scratch->steps < 0 ? PCRE2_ERROR_CALLOUT : 0;
}

static int match_metered(const struct kp_pattern *pattern, const uint8_t *p, size_t n,
			 struct kp_pattern_scratch *scratch)
{
	if (!scratch->context) {
		if (!(scratch->context = pcre2_match_context_create(NULL)))
			return KT_ENOMEM;
		scratch->stack = pcre2_jit_stack_create(STACK_START, STACK_MAX, NULL);
		pcre2_jit_stack_assign(scratch->context, NULL, scratch->stack);
		pcre2_set_heap_limit(scratch->context, STACK_MAX >> 10);
		pcre2_set_match_limit(scratch->context, UINT32_MAX);
		pcre2_set_callout(scratch->context, charge, scratch);
	}
	scratch->position = 0;
	return verdict_of(pcre2_match(pattern->metered, p, n, 0, PCRE2_NO_UTF_CHECK, scratch->data, scratch->context));
}

int kp_pattern_search(const struct kp_pattern *pattern, const uint8_t *p, size_t n, struct kp_pattern_scratch **scratch,
		      int64_t *steps)
{
	int rc = KT_ELIMIT;

	if (!*scratch && (*scratch = calloc(1, sizeof **scratch)))
		(*scratch)->data = pcre2_match_data_create(1, NULL);
	if (!*scratch || !(*scratch)->data)
		return KT_ENOMEM;
	(*scratch)->steps = steps;
	*steps -= (int64_t)n;
	if (n <= SHORT_TEXT)
		rc = match_short(pattern, p, n, *scratch);
	if (rc == KT_ELIMIT && pattern->single_pass)
		rc = kt_regex_matches(pattern->single_pass, p, n);
	return rc == KT_ELIMIT && pattern->metered ? match_metered(pattern, p, n, *scratch) : rc;
}

void kp_pattern_scratch_free(struct kp_pattern_scratch *scratch)
{
	if (!scratch)
		return;
	pcre2_match_data_free(scratch->data);
	pcre2_match_context_free(scratch->context);
	pcre2_jit_stack_free(scratch->stack);
	free(scratch);
}
