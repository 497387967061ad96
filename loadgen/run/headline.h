/* The last line of a run without violations: "ok", and all that limits its meaning. */
#ifndef KASSAY_LOADGEN_REPORT_OK_H
#define KASSAY_LOADGEN_REPORT_OK_H

#include <jansson.h>
#include <stdio.h>

void lg_report_ok(const json_t *result, FILE *out);

#endif
