/* Latency and errors before, during and after each step, from the timelines in a result. */
#ifndef KASSAY_LOADGEN_AROUND_H
#define KASSAY_LOADGEN_AROUND_H

#include <jansson.h>
#include <stdio.h>

/* Sets "load" in each step of the result. */
void lg_around_steps(json_t *result);
/* Prints them as a table; nothing if no step ran under load. */
void lg_around_print(const json_t *result, FILE *out);

#endif
