/* The history of the first violation of each kind: what happened to the record, and the faults around it. */
#ifndef KASSAY_LOADGEN_HISTORIES_H
#define KASSAY_LOADGEN_HISTORIES_H

#include <stdio.h>

#include "loadgen/run/run.h"

/* The member "histories" of a result. */
json_t *lg_histories_json(const struct lg_run *run);
void lg_histories_print(const json_t *result, FILE *out);

#endif
