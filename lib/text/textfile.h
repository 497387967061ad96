/* Text files as editors and shells save them. */
#ifndef KASSAY_TEXT_TEXTFILE_H
#define KASSAY_TEXT_TEXTFILE_H

#include "lib/text/err.h"

#define KT_NO_BREAK_SPACE "\xc2\xa0"

/* Converts UTF-16 and UTF-32 to UTF-8, drops a byte order mark, and turns CRLF and CR into LF. Other bytes are kept.
 * *text is allocated, has a NUL after its *n bytes, and may be replaced. Errors: KT_ESYNTAX, KT_ENOMEM. */
int kt_text_normalize(char **text, size_t *n, struct kt_err *err);

/* kt_file_read(), then kt_text_normalize(). On failure *text is NULL and err->file is set. */
int kt_text_read(const char *file, size_t max, char **text, size_t *n, struct kt_err *err);

/* For text copied from a terminal or a web page: drops color codes and turns no-break spaces into spaces. `text` has a
 * NUL after its n bytes. Returns the new length. */
size_t kt_text_clean_pasted(char *text, size_t n);

/* Cuts white space off the end of s and returns its first other character. */
char *kt_trim(char *s);

#endif
