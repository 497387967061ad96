/* What the summary (text.c) and the last screen (screen.c) both print. */
#ifndef KASSAY_CONFORMANCE_TEXT_PARTS_H
#define KASSAY_CONFORMANCE_TEXT_PARTS_H

#include <stdio.h>

#include "conformance/run/result/result.h"

/* The parameters of the terminal's escape sequence. */
extern const char *const cf_verdict_colors[CF_NVERDICTS];

/* `text` may come from the target or from a file, so its control characters are replaced. */
void cf_put(FILE *out, const char *before, const char *text, const char *after);
/* Writes a path as a word of a shell. */
void cf_put_path(FILE *out, const char *word);
/* Writes nothing for NULL. */
void cf_put_line_take(FILE *out, const char *before, json_t *text);
/* Returns what must stand between a directory and a name in it. */
const char *cf_slash_after(const char *dir);
/* Each writes one line, if the cause has a bug report, or rules that are not enforced. */
void cf_put_report_path(FILE *out, const char *indent, json_t *cause, const char *dir);
void cf_put_rules(FILE *out, const char *indent, json_t *cause);

#endif
