#include "lib/text/textfile.h"

#include <ctype.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "lib/text/file.h"
#include "lib/text/utf8.h"

#define STARTS_WITH(text, n, mark) ((n) >= sizeof(mark) - 1 && memcmp(text, mark, sizeof(mark) - 1) == 0)

/* NULL for UTF-8 and single-byte encodings. UTF-16 without a mark is recognized by two leading ASCII characters. */
static const char *wide_encoding(const char *s, size_t n)
{
	if (STARTS_WITH(s, n, "\xff\xfe\0\0"))
		return "UTF-32LE";
	if (STARTS_WITH(s, n, "\0\0\xfe\xff"))
		return "UTF-32BE";
	if (STARTS_WITH(s, n, "\xff\xfe") || (n >= 4 && s[0] && !s[1] && s[2] && !s[3]))
		return "UTF-16LE";
	if (STARTS_WITH(s, n, "\xfe\xff") || (n >= 4 && !s[0] && s[1] && !s[2] && s[3]))
		return "UTF-16BE";
	return NULL;
}

static uint32_t unit_at(const char *p, size_t width, bool little_endian)
{
	uint32_t unit = 0;

	for (size_t i = 0; i < width; i++)
		unit = unit << 8 | (unsigned char)p[little_endian ? width - 1 - i : i];
	return unit;
}

/* Decodes one character and returns its size, or 0 if it is invalid. */
static size_t decode(const char *encoding, const char *p, size_t n, uint32_t *c)
{
	enum { HIGH = 0xd800, LOW = 0xdc00, BITS = 10, PLANE = 0x10000, LAST = 0x10ffff };
	size_t width = strstr(encoding, "16") ? 2 : 4;
	bool little_endian = strstr(encoding, "LE");

	if (n < width)
		return 0;
	*c = unit_at(p, width, little_endian);
	if (width == 2 && n >= 4 && *c - HIGH < 1 << BITS) {
		uint32_t low = unit_at(p + 2, 2, little_endian) - LOW;

		*c = PLANE + ((*c - HIGH) << BITS) + low;
		return low < 1 << BITS ? 4 : 0;
	}
	return *c > LAST || *c - HIGH < 2 << BITS ? 0 : width;
}

/* iconv() would need modules of the system's C library, which a bundle cannot rely on. */
static int to_utf8(const char *encoding, char **text, size_t *n, struct kt_err *err)
{
	char *utf8 = malloc(*n / 2 * 3 + 1), *out = utf8;

	if (!utf8)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	for (size_t at = 0; at < *n;) {
		uint32_t c;
		size_t size = decode(encoding, *text + at, *n - at, &c);

		if (size == 0) {
			free(utf8);
			return kt_fail(err, KT_ESYNTAX, "invalid %s at byte %zu", encoding, at);
		}
		out = kt_utf8_put(out, c);
		at += size;
	}
	free(*text);
	*out = '\0';
	*text = utf8;
	*n = (size_t)(out - utf8);
	return 0;
}

int kt_text_normalize(char **text, size_t *n, struct kt_err *err)
{
	const char *encoding = wide_encoding(*text, *n);
	int rc = encoding ? to_utf8(encoding, text, n, err) : 0;
	char *s = *text;
	size_t kept = 0;

	if (rc)
		return rc;
	for (size_t i = STARTS_WITH(s, *n, "\xef\xbb\xbf") ? 3 : 0; i < *n; i++) {
		if (s[i] != '\r')
			s[kept++] = s[i];
		else if (s[i + 1] != '\n')
			s[kept++] = '\n';
	}
	s[kept] = '\0';
	*n = kept;
	return 0;
}

int kt_text_read(const char *file, size_t max, char **text, size_t *n, struct kt_err *err)
{
	int rc = kt_file_read(file, max, text, n, err);

	if (rc)
		return rc;
	rc = kt_text_normalize(text, n, err);
	if (rc) {
		free(*text);
		*text = NULL;
		if (err && !*err->file)
			snprintf(err->file, sizeof err->file, "%s", file);
	}
	return rc;
}

size_t kt_text_clean_pasted(char *text, size_t n)
{
	size_t kept = 0;

	for (size_t i = 0; i < n; i++) {
		size_t color = STARTS_WITH(text + i, n - i, "\033[") ? 2 + strspn(text + i + 2, "0123456789;") : 0;

		if (color && (text[i + color] == 'm' || text[i + color] == 'K')) {
			i += color;
		} else if (STARTS_WITH(text + i, n - i, KT_NO_BREAK_SPACE)) {
			text[kept++] = ' ';
			i++;
		} else {
			text[kept++] = text[i];
		}
	}
	text[kept] = '\0';
	return kept;
}

char *kt_trim(char *s)
{
	size_t n = strlen(s);

	while (n > 0 && isspace((unsigned char)s[n - 1]))
		s[--n] = '\0';
	while (isspace((unsigned char)*s))
		s++;
	return s;
}
