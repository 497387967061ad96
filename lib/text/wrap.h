/* Breaks long lines between words. Commands print whole lines, which pipes and files get unchanged; on a terminal,
 * kt_cli_begin() puts the wrapper between them and the screen. */
#ifndef KASSAY_TEXT_WRAP_H
#define KASSAY_TEXT_WRAP_H

#include <stdio.h>

enum { KT_HANG_AUTO = -1 };

/* Prints the n bytes of a line, and a newline. Further lines begin at column `hang`; with KT_HANG_AUTO, under the last
 * column of a table's row, or else a little further in than the first. A command of the kit or of Kafka is continued
 * with a backslash, and a comment with #, so that both can still be pasted. A word that is too long stays whole, and so
 * does the line if width is 0. */
void kt_wrap_line(FILE *out, const char *line, size_t n, int width, int hang);

/* Replaces stdout and stderr, where they are terminals, by streams that wrap each line. */
void kt_wrap_terminal(void);
/* The stream behind such a wrapper, for data and scripts; any other stream itself. */
FILE *kt_unwrapped(FILE *stream);

/* The columns of a terminal; 0 for any other stream. */
int kt_terminal_width(FILE *stream);
/* The same, but at most `widest`, which is also the result for any other stream. */
int kt_text_width(FILE *stream, int widest);

#endif
