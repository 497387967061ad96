/* Attributes the loss of a target to the cases that were running. */
#ifndef KASSAY_CONFORMANCE_CRASH_H
#define KASSAY_CONFORMANCE_CRASH_H

#include <jansson.h>
#include <stdbool.h>

/* suspects are the rows of those cases, in the order of their start. The likeliest one fails with "crashed": true; the
 * others become inconclusive unless they passed. note gets the explanation. */
void cf_blame_crash(json_t *suspects, bool staggered, char *note, size_t size);

#endif
