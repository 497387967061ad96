/* The counter that a terminal shows during a run. */
#ifndef KASSAY_CONFORMANCE_PROGRESS_H
#define KASSAY_CONFORMANCE_PROGRESS_H

#include <stdio.h>

#include "conformance/run/runner.h"

/* Prints "120 of 1406 cases, about 50 s left", without a line end. */
void cf_progress_print(FILE *out, const struct cf_items *items, size_t done, int64_t elapsed_ms);

#endif
