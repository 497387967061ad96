#include "lib/text/textfile.h"

#include <ctype.h>
#include <errno.h>
#include <iconv.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "lib/text/file.h"

#define STARTS_WITH(text, n, mark) ((n) >= sizeof(mark) - 1 && memcmp(text, mark, sizeof(mark) - 1) == 0)

const char *kt_text_encoding(const void *p, size_t n)
{
	return STARTS_WITH(p, n, "\xff\xfe") ? "UTF-16LE" : STARTS_WITH(p, n, "\xfe\xff") ? "UTF-16BE" : NULL;
}

int kt_text_decode(const char *encoding, const void *p, size_t n, struct kt_decoded *decoded, struct kt_err *err)
{
	iconv_t converter = iconv_open("UTF-8", encoding);
	size_t room = 2 * n, left = n;
	char *in = (char *)p, *out;
	bool is_invalid;

	*decoded = (struct kt_decoded){0};
	if ((intptr_t)converter == -1)
		return kt_fail(err, KT_ESYS, "cannot convert %s: %s; save the file as UTF-8", encoding,
			       strerror(errno));
	out = decoded->text = malloc(room + 1);
	is_invalid = out && iconv(converter, &in, &left, &out, &room) == (size_t)-1 && errno != EINVAL;
	iconv_close(converter);
	if (!out)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	*out = '\0';
	decoded->n = (size_t)(out - decoded->text);
	decoded->used = n - left;
	return is_invalid ? kt_fail(err, KT_ESYNTAX, "the text is not valid %s", encoding) : 0;
}

static int replace_with_utf8(const char *encoding, char **text, size_t *n, struct kt_err *err)
{
	struct kt_decoded decoded;
	int rc = kt_text_decode(encoding, *text, *n, &decoded, err);

	if (rc == 0 && decoded.used < *n)
		rc = kt_fail(err, KT_ESYNTAX, "the text ends inside a character of %s", encoding);
	if (rc) {
		free(decoded.text);
		return rc;
	}
	free(*text);
	*text = decoded.text;
	*n = decoded.n;
	return 0;
}

int kt_text_normalize(char **text, size_t *n, struct kt_err *err)
{
	const char *encoding = kt_text_encoding(*text, *n);
	int rc = encoding ? replace_with_utf8(encoding, text, n, err) : 0;
	char *s = *text;
	size_t kept = 0;

	if (rc)
		return rc;
	for (size_t i = STARTS_WITH(s, *n, KT_UTF8_MARK) ? strlen(KT_UTF8_MARK) : 0; i < *n; i++) {
		if (s[i] != '\r')
			s[kept++] = s[i];
		else if (s[i + 1] != '\n')
			s[kept++] = '\n';
	}
	s[kept] = '\0';
	*n = kept;
	return 0;
}

int kt_text_refuse_nul(const char *text, size_t n, struct kt_err *err)
{
	if (!memchr(text, '\0', n))
		return 0;
	return kt_fail(err, KT_ESYNTAX,
		       "the text has a NUL byte; save it as UTF-8, or as UTF-16 with a byte order mark");
}

int kt_text_read(const char *file, size_t max, char **text, size_t *n, struct kt_err *err)
{
	int rc = kt_file_read(file, max, text, n, err);

	if (rc)
		return rc;
	rc = kt_text_normalize(text, n, err);
	if (rc == 0)
		rc = kt_text_refuse_nul(*text, *n, err);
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
