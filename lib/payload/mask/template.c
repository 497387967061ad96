#include "lib/payload/mask/template.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <unistr.h>

#include "lib/payload/form.h"

enum alphabet {
	FIXED,
	LOWER,
	UPPER,
	DIGIT,
	OCTAL_FROM_1, /* the last digit of a day or month that every year has */
	DAY_TENS,
	MINUTE_TENS,
	CONTROL,
	PRINTABLE,
	OPAQUE_LETTER,
	OPAQUE_PROBE, /* on which a parser fails in different ways */
	NEVER_UTF8,
	HIGH_BYTE,
	ANY_BYTE,
	SAME_SCRIPT, /* the last byte of a character in UTF-8 */
	LETTER_OF_2_BYTES,
	LETTER_OF_3_BYTES,
	LETTER_OF_4_BYTES,
};

#define LOWER_CASE "abcdefghijklmnopqrstuvwxyz"
#define UPPER_CASE "ABCDEFGHIJKLMNOPQRSTUVWXYZ"

/* Either a list of bytes, or a range of bytes or code points. */
static const struct {
	const char *list;
	uint32_t first, last;
	enum alphabet wider;
} alphabets[] = {
	[LOWER] = {.list = LOWER_CASE, .wider = PRINTABLE},
	[UPPER] = {.list = UPPER_CASE, .wider = PRINTABLE},
	[DIGIT] = {.first = '0', .last = '9'},
	[OCTAL_FROM_1] = {.first = '1', .last = '8'},
	[DAY_TENS] = {.first = '0', .last = '2'},
	[MINUTE_TENS] = {.first = '0', .last = '5'},
	[CONTROL] = {.list = "\1\2\3\4\5\6\7\16\17\20\21\22\23\24\25\26\27\30\31\32\33\34\35\36\37\177"},
	[PRINTABLE] = {.list = LOWER_CASE UPPER_CASE "_-.~!#$%&'()*+,/:;<=>?@[]^`{|} 0123456789"},
	[OPAQUE_LETTER] = {.list = LOWER_CASE, .wider = ANY_BYTE},
	[OPAQUE_PROBE] = {.list = "xaXA01\xff", .wider = ANY_BYTE},
	[NEVER_UTF8] = {.first = 0xf5, .last = 0xff, .wider = HIGH_BYTE},
	[HIGH_BYTE] = {.first = 0x80, .last = 0xff},
	[ANY_BYTE] = {.first = 0, .last = 0xff},
	[SAME_SCRIPT] = {.first = 0x80, .last = 0xbf},
	[LETTER_OF_2_BYTES] = {.first = 0x100, .last = 0x2af},
	[LETTER_OF_3_BYTES] = {.first = 0x4e00, .last = 0x9fa5},
	[LETTER_OF_4_BYTES] = {.first = 0x20000, .last = 0x2a6d6},
};

/* A double keeps numbers apart that differ in this many digits. */
enum { DOUBLE_DIGITS = 15, UUID_NODE_AT = 24, SURROGATE_SIZE = 3 };

/* ---- units ---- */

bool kp_unit_varies(const struct kp_unit *unit)
{
	return unit->alphabet != FIXED;
}

bool kp_unit_has_own_alphabet(const struct kp_unit *unit)
{
	return unit->size == 1 && unit->own_alphabet != FIXED;
}

void kp_unit_fix(struct kp_unit *unit)
{
	unit->alphabet = FIXED;
}

void kp_unit_widen(struct kp_unit *unit)
{
	if (alphabets[unit->alphabet].wider)
		unit->alphabet = (uint8_t)alphabets[unit->alphabet].wider;
}

static void put_first(enum alphabet alphabet, uint8_t *p, size_t size)
{
	if (size > 1)
		u8_uctomb(p, alphabets[alphabet].first, (int)size);
	else
		*p = alphabets[alphabet].list ? (uint8_t)*alphabets[alphabet].list : (uint8_t)alphabets[alphabet].first;
}

bool kp_unit_use_own_alphabet(struct kp_unit *unit, uint8_t *text)
{
	unit->alphabet = unit->own_alphabet;
	if (unit->alphabet == SAME_SCRIPT) {
		unit->at += unit->size - 1U;
		unit->size = 1;
	}
	if (kp_unit_varies(unit))
		put_first(unit->alphabet, text + unit->at, unit->size);
	return kp_unit_varies(unit);
}

void kp_unit_advance(const struct kp_unit *unit, uint8_t *text)
{
	const char *list = alphabets[unit->alphabet].list, *found;
	uint8_t *p = text + unit->at;
	ucs4_t c = *p;

	if (unit->size > 1)
		u8_mbtouc(&c, p, unit->size);
	found = list ? strchr(list, *p) : NULL;
	if (list ? !found || !*found || !found[1] : c >= alphabets[unit->alphabet].last)
		put_first(unit->alphabet, p, unit->size);
	else if (unit->size > 1)
		u8_uctomb(p, c + 1, unit->size);
	else
		*p = list ? (uint8_t)found[1] : (uint8_t)(c + 1);
}

static enum alphabet alphabet_of(uint8_t c)
{
	return islower(c) ? LOWER : isupper(c) ? UPPER : isdigit(c) ? DIGIT : FIXED;
}

/* Replaces the byte at `at`, which is still the original one. */
static void put(struct kp_template *template, size_t at, uint8_t standin, enum alphabet alphabet)
{
	enum alphabet own = alphabet == OPAQUE_LETTER || alphabet == ANY_BYTE ? OPAQUE_PROBE
			    : alphabet == CONTROL || alphabet == NEVER_UTF8   ? FIXED
									      : alphabet_of(template->standin[at]);

	template->units[template->nunits++] = (struct kp_unit){(uint32_t)at, 1, (uint8_t)alphabet, (uint8_t)own};
	template->standin[at] = standin;
}

/* ---- numbers ---- */

static size_t count_digits(const uint8_t *p, const uint8_t *end)
{
	size_t n = 0;

	while (p + n < end && isdigit(p[n]))
		n++;
	return n;
}

/* Digits become 1, unless all are 0. An integer that overflows a common type becomes the smallest that does. */
static void round_digits(uint8_t *p, size_t n, const char *const *overflows)
{
	const char *standin = NULL;
	bool is_zero = true;

	for (; overflows && *overflows; overflows++)
		if (n == strlen(*overflows) && memcmp(p, *overflows, n) >= 0)
			standin = *overflows;
	for (size_t i = 0; i < n; i++)
		is_zero &= p[i] == '0';
	if (standin)
		memcpy(p, standin, n);
	else if (!is_zero)
		memset(p, '1', n);
}

/* Turns a number into its stand-in. A zero stays at either end, where it would make numbers of two lengths equal. */
static void round_number(uint8_t *p, size_t n)
{
	static const char *const positive[] = {"128",
					       "256",
					       "32768",
					       "65536",
					       "2147483648",
					       "4294967296",
					       "9223372036854775808",
					       "18446744073709551616",
					       NULL};
	static const char *const negative[] = {"129", "32769", "2147483649", "9223372036854775809", NULL};
	size_t sign = *p == '-', whole = count_digits(p + sign, p + n), point = sign + whole;
	size_t zero = whole > 1 && p[sign] == '0';

	round_digits(p + sign + zero, whole - zero, zero ? NULL : sign ? negative : positive);
	if (point < n)
		round_digits(p + point + 1, n - point - 1 - (p[n - 1] == '0'), NULL);
	/* Longer fractions would otherwise become the same double. */
	if (point < DOUBLE_DIGITS && DOUBLE_DIGITS < n && p[DOUBLE_DIGITS] != '0')
		p[DOUBLE_DIGITS] = (uint8_t)('1' + n % ('9' - '0'));
}

bool kp_template_covers_number(const struct kp_template *template, uint8_t *p, size_t n)
{
	round_number(p, n);
	return memcmp(p, template->standin, n) == 0;
}

static void put_number(struct kp_template *template, size_t n)
{
	bool is_integer = !memchr(template->standin, '.', n);
	uint8_t *p = template->standin;

	template->is_number = true;
	round_number(p, n);
	for (size_t at = 0; at < n; at++)
		if (isdigit(p[at]))
			put(template, at, p[at], p[at] != '0' && (is_integer || at < DOUBLE_DIGITS) ? DIGIT : FIXED);
}

/* ---- text ---- */

static size_t put_uuid(struct kp_template *template)
{
	static const char standin[] = "00000000-0000-4000-8000-000000000000";

	for (size_t at = 0; standin[at]; at++)
		if (standin[at] != '-')
			put(template, at, (uint8_t)standin[at], at < UUID_NODE_AT ? FIXED : DIGIT);
	return strlen(standin);
}

/* Only digits vary that leave the date and the time valid. A fraction of a second and the zone do not. */
static size_t put_date(struct kp_template *template, size_t n, bool is_possible)
{
	static const char standin[] = "2000-01-01T00:00:00.1";
	static const uint8_t varying[sizeof standin] = {
		[1] = DIGIT,  [2] = DIGIT,	  [3] = DIGIT,	[6] = OCTAL_FROM_1, [8] = DAY_TENS, [9] = OCTAL_FROM_1,
		[12] = DIGIT, [14] = MINUTE_TENS, [15] = DIGIT, [17] = MINUTE_TENS, [18] = DIGIT};
	const uint8_t *p = template->standin;
	bool is_usual = true;
	size_t at = 0;

	for (; at < n && p[at] && strchr("0123456789T :.+-Z", p[at]); at++) {
		is_usual &= at < strlen(standin) && (is_possible || at < strlen("2000")) &&
			    (isdigit(standin[at]) ? isdigit(p[at]) : p[at] == (uint8_t)standin[at] || p[at] == ' ');
		if (isdigit(p[at]))
			put(template, at, is_usual ? (uint8_t)standin[at] : '0', is_usual ? varying[at] : FIXED);
	}
	return at;
}

/* Of ISO 8601, such as PT30M. */
static bool is_duration(const uint8_t *p, size_t n)
{
	size_t at = n > 0 && *p == '-';

	if (n < at + 3 || p[at] != 'P' || (!isdigit(p[at + 1]) && !isdigit(p[at + 2])) || isdigit(p[n - 1]))
		return false;
	while (++at < n && p[at] && strchr("0123456789.YMWDTHS", p[at]))
		continue;
	return at == n;
}

static size_t size_of_url_scheme(const uint8_t *p, size_t n)
{
	static const char *const schemes[] = {"http://", "https://"};

	for (size_t i = 0; i < sizeof schemes / sizeof *schemes; i++)
		if (n >= strlen(schemes[i]) && memcmp(p, schemes[i], strlen(schemes[i])) == 0)
			return strlen(schemes[i]);
	return 0;
}

/* Keeps the length in bytes and in characters. An unpaired surrogate of JSON stays one. Returns the size. */
static size_t put_non_ascii(struct kp_template *template, size_t at, size_t n)
{
	uint8_t *p = template->standin + at;
	struct kp_unit unit = {.at = (uint32_t)at};
	ucs4_t c;
	int size = u8_mbtoucr(&c, p, n - at);

	if (size > 1) {
		unit.size = (uint8_t)size;
		unit.alphabet = (uint8_t)(LETTER_OF_2_BYTES + size - 2);
		unit.own_alphabet = SAME_SCRIPT;
		put_first(unit.alphabet, p, unit.size);
	} else if (n - at >= SURROGATE_SIZE && p[0] == 0xed && (p[1] & 0xe0) == 0xa0 && (p[2] & 0xc0) == 0x80) {
		unit.size = SURROGATE_SIZE;
		p[1] &= 0xf0;
		p[2] = 0x80;
	} else {
		put(template, at, UINT8_MAX, NEVER_UTF8);
		return 1;
	}
	template->units[template->nunits++] = unit;
	return unit.size;
}

static void put_text(struct kp_template *template, size_t n, struct kp_usage usage)
{
	const uint8_t *p = template->standin;
	enum kp_form form = kp_form_of(p, n);
	bool keeps_letters = usage.keeps_shape && is_duration(p, n);
	size_t at = usage.keeps_shape ? size_of_url_scheme(p, n) : 0;

	if (form == KP_FORM_UUID)
		at = put_uuid(template);
	else if (form == KP_FORM_DATE || form == KP_FORM_IMPOSSIBLE_DATE)
		at = put_date(template, n, form == KP_FORM_DATE);
	while (at < n) {
		uint8_t c = p[at];

		if (!isascii(c)) {
			at += put_non_ascii(template, at, n);
			continue;
		}
		if (iscntrl(c) && c && strchr(alphabets[CONTROL].list, c))
			put(template, at, 1, CONTROL);
		else if (usage.keeps_shape && isdigit(c))
			put(template, at, '1', DIGIT);
		else if (!iscntrl(c) && !keeps_letters && !(usage.keeps_shape && strchr("@.:/+-=", c)) &&
			 !(usage.has_escapes && strchr("\"\\/", c)))
			put(template, at, 'x', LOWER);
		at++;
	}
}

/* Data that is not UTF-8 stays so, from the same byte on. */
static void put_opaque(struct kp_template *template, size_t n)
{
	const uint8_t *invalid = u8_check(template->standin, n);

	for (size_t at = 0; at < n; at++)
		if (template->standin + at == invalid)
			put(template, at, UINT8_MAX, NEVER_UTF8);
		else
			put(template, at, 'x', OPAQUE_LETTER);
}

bool kp_template_init(struct kp_template *template, const uint8_t *p, size_t n, struct kp_usage usage)
{
	*template = (struct kp_template){.standin = malloc(n), .units = calloc(n, sizeof *template->units)};
	if (!template->standin || !template->units)
		return false;
	memcpy(template->standin, p, n);
	if (usage.is_text && kp_form_of(p, n) == KP_FORM_NUMBER)
		put_number(template, n);
	else if (usage.is_text)
		put_text(template, n, usage);
	else if (usage.is_opaque)
		put_opaque(template, n);
	else
		for (size_t at = 0; at < n; at++)
			put(template, at, 0, ANY_BYTE);
	return true;
}

void kp_template_fini(struct kp_template *template)
{
	free(template->standin);
	free(template->units);
}
