/* Text files as editors and shells save them. */
#ifndef KASSAY_TEXT_TEXTFILE_H
#define KASSAY_TEXT_TEXTFILE_H

#include "lib/text/err.h"

#define KT_NO_BREAK_SPACE "\xc2\xa0"
#define KT_UTF8_MARK "\xef\xbb\xbf"

/* "UTF-16LE" or "UTF-16BE" if the bytes begin with that byte order mark. Otherwise NULL. */
const char *kt_text_encoding(const void *p, size_t n);

struct kt_decoded {
	char *text; /* UTF-8, with a NUL after its n bytes */
	size_t n;
	size_t used; /* of the input: all but a character that its end cuts off */
};

/* Converts from an encoding of iconv(). Errors: KT_ESYNTAX, KT_ESYS, KT_ENOMEM. Free the text after an error too. */
int kt_text_decode(const char *encoding, const void *p, size_t n, struct kt_decoded *decoded, struct kt_err *err);

/* Decodes UTF-16 that has a byte order mark, drops the mark, and turns CRLF and CR into LF. Other bytes are kept.
 * *text is allocated, has a NUL after its *n bytes, and may be replaced. Fails as kt_text_decode() does. */
int kt_text_normalize(char **text, size_t *n, struct kt_err *err);

/* KT_ESYNTAX if the text has a NUL, as UTF-32 and UTF-16 without a mark do. */
int kt_text_refuse_nul(const char *text, size_t n, struct kt_err *err);

/* kt_file_read(), kt_text_normalize() and kt_text_refuse_nul(). On failure *text is NULL and err->file is set. */
int kt_text_read(const char *file, size_t max, char **text, size_t *n, struct kt_err *err);

/* For text copied from a terminal or a web page: drops color codes and turns no-break spaces into spaces. `text` has a
 * NUL after its n bytes. Returns the new length. */
size_t kt_text_clean_pasted(char *text, size_t n);

/* Cuts white space off the end of s and returns its first other character. */
char *kt_trim(char *s);

#endif
