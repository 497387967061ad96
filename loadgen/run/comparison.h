/* Puts the figures of several loads side by side. */
#ifndef KASSAY_LOADGEN_COMPARISON_H
#define KASSAY_LOADGEN_COMPARISON_H

#include <stdio.h>

#include "lib/text/json.h"

enum { LG_COMPARED_MAX = 10 }; /* each has a letter, and a colour on the page */

/* {"compared": [{"label", "file", and the members of the result that the page needs}], "tables": those of table.h}.
 * Returns NULL unless all are results of loads. */
json_t *lg_comparison_new(const struct kt_json *results, size_t n, struct kt_err *err);
void lg_comparison_print(const json_t *comparison, FILE *out);

#endif
