/* Undoes what loggers, terminals and mail programs do to a dump. Private to this folder. */
#ifndef KASSAY_WIRE_INPUT_LAYOUT_H
#define KASSAY_WIRE_INPUT_LAYOUT_H

#include <stdbool.h>

#define KW_NO_BREAK_SPACE "\xc2\xa0"

enum kw_join {
	KW_JOIN_NONE,
	KW_JOIN_WORDS,	 /* lines were wrapped between words */
	KW_JOIN_COLUMNS, /* lines were wrapped anywhere */
	KW_JOIN_TRIMMED, /* likewise, and have lost their trailing spaces */
};

/* These write to out, which has room for text and may be text itself. */

/* Removes colour codes and, if asked to, replaces no-break spaces. */
void kw_text_strip_markup(const char *text, bool spaces, char *out);
/* Removes one level of quoting with this character, as a JSON log or Python's repr() adds it. */
void kw_text_unquote(const char *text, char quote, char *out);
/* Shortens the lines of a log that are too wordy to be part of a dump to "#". */
void kw_text_drop_prose(const char *text, char *out);
/* Removes the indent of the second line from all lines. Returns false if it has none. */
bool kw_text_dedent(const char *text, char *out);
/* Joins each line of full width with the next, unless that begins something new. */
void kw_text_unfold(const char *text, bool (*begins)(const char *line), char *out);
/* Removes the first word of each line, unless it is data. Returns false if nothing has changed. */
bool kw_text_drop_word(const char *text, char *out);
/* Joins lines, except before one that begins with a timestamp. */
void kw_text_join(const char *text, enum kw_join join, char *out);

/* Whether most lines have the same length, which suggests that they were wrapped at a column. */
bool kw_text_is_block(const char *text);

#endif
