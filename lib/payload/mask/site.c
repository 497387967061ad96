#include "lib/payload/mask/site.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

enum { ESCAPE_SIZE = 6, PAIR_SIZE = 12, HIGH_SURROGATE = 0xd800, LOW_SURROGATE = 0xdc00, PLANE_1 = 0x10000 };
enum { SURROGATE_BITS = 10, SURROGATE_MASK = (1 << SURROGATE_BITS) - 1 };

/* ---- JSON strings ---- */

/* The number in \uXXXX, or -1. */
static long code_unit_at(const uint8_t *p, const uint8_t *end)
{
	char digits[sizeof "XXXX"] = "";

	if (end - p < ESCAPE_SIZE || p[0] != '\\' || p[1] != 'u')
		return -1;
	memcpy(digits, p + 2, sizeof digits - 1);
	return strspn(digits, "0123456789abcdefABCDEF") == sizeof digits - 1 ? strtol(digits, NULL, 16) : -1;
}

/* Decodes one escape or other byte into out, and sets its size there. Returns the size at p. */
static size_t read_unit(const uint8_t *p, const uint8_t *end, uint8_t *out, size_t *size)
{
	static const char letters[] = "\"\\/bfnrt", characters[] = "\"\\/\b\f\n\r\t";
	const char *letter = *p == '\\' && end - p > 1 && p[1] ? strchr(letters, p[1]) : NULL;
	long c = code_unit_at(p, end), low = c < 0 ? -1 : code_unit_at(p + ESCAPE_SIZE, end);
	bool is_pair = (c & ~SURROGATE_MASK) == HIGH_SURROGATE && (low & ~SURROGATE_MASK) == LOW_SURROGATE;

	if (c < 0) {
		*out = letter ? (uint8_t)characters[letter - letters] : *p;
		*size = 1;
		return letter ? 2 : 1;
	}
	if (is_pair)
		c = PLANE_1 + ((c & SURROGATE_MASK) << SURROGATE_BITS | (low & SURROGATE_MASK));
	*size = (size_t)(kt_utf8_put((char *)out, (uint32_t)c) - (char *)out);
	return is_pair ? PAIR_SIZE : ESCAPE_SIZE;
}

size_t kp_site_unescape(const uint8_t *p, size_t n, uint8_t *out)
{
	size_t length = 0, size;

	for (const uint8_t *end = p + n; p < end; length += size)
		p += read_unit(p, end, out + length, &size);
	return length;
}

static void write_code_unit(uint8_t *p, uint32_t c)
{
	char escape[ESCAPE_SIZE + 1];

	snprintf(escape, sizeof escape, "\\u%04x", (unsigned)(uint16_t)c);
	memcpy(p, escape, ESCAPE_SIZE);
}

/* The character may be an unpaired surrogate. */
static void write_escape(uint8_t *p, const uint8_t *character, size_t size)
{
	uint32_t c = size == 1 ? *character : *character & 0x7fU >> size;

	for (size_t i = 1; i < size; i++)
		c = c << 6 | (character[i] & 0x3fU);
	if (size == 4)
		write_code_unit(p + ESCAPE_SIZE, LOW_SURROGATE | (c & SURROGATE_MASK));
	write_code_unit(p, size == 4 ? HIGH_SURROGATE | (c - PLANE_1) >> SURROGATE_BITS : c);
}

/* Escapes stay where they are. The template has kept the characters of those such as \n. */
static void write_json_string(const struct kp_site *site, const uint8_t *text)
{
	uint8_t character[4];
	size_t size, encoded;

	for (uint8_t *p = site->p, *end = p + site->n; p < end; p += encoded, text += size) {
		encoded = read_unit(p, end, character, &size);
		if (encoded == 1)
			*p = *text;
		else if (encoded >= ESCAPE_SIZE)
			write_escape(p, text, size);
	}
}

/* ---- numbers ---- */

static uint64_t bits_of_integer(const struct kp_site *site, const uint8_t *text)
{
	bool is_negative = *text == '-';
	uint64_t magnitude = kp_magnitude_of(text, site->value->n);

	if (site->encoding == KP_AS_ZIGZAG)
		return 2 * magnitude - is_negative;
	return is_negative ? -magnitude : magnitude;
}

static uint64_t bits_of_real(const struct kp_site *site)
{
	double wide = (double)site->ordinal;
	float single = (float)site->ordinal;
	uint64_t bits = 0;
	uint32_t narrow = 0;

	memcpy(&bits, &wide, sizeof wide);
	memcpy(&narrow, &single, sizeof single);
	return site->n == sizeof single ? narrow : bits;
}

static void write_number(const struct kp_site *site, uint64_t bits)
{
	bool is_varint = site->encoding == KP_AS_VARINT || site->encoding == KP_AS_ZIGZAG;

	for (size_t i = 0; i < site->n; i++, bits >>= is_varint ? 7 : 8)
		site->p[i] = (uint8_t)(!is_varint ? bits : i + 1 < site->n ? bits | 0x80 : bits & 0x7f);
}

void kp_site_write(const struct kp_site *site, const uint8_t *text)
{
	if (site->encoding == KP_AS_IS)
		memcpy(site->p, text, site->n);
	else if (site->encoding == KP_AS_JSON_STRING)
		write_json_string(site, text);
	else
		write_number(site, site->encoding == KP_AS_REAL ? bits_of_real(site) : bits_of_integer(site, text));
}
