/* Text of a broker or a file in GitHub's Markdown. */
#ifndef KASSAY_CONFORMANCE_MARKDOWN_H
#define KASSAY_CONFORMANCE_MARKDOWN_H

#include <stdio.h>

/* Writes `text` so that it cannot become markup, between `before` and `after`, which may be markup. `before` begins a
 * table cell if it has a bar. Two texts need something between them, or their fences would merge. */
void cf_markdown_put(FILE *out, const char *before, const char *text, const char *after);

#endif
