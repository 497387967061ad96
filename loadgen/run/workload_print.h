/* The tables of a workload's result in the terminal. */
#ifndef KASSAY_LOADGEN_RUN_WORKLOAD_PRINT_H
#define KASSAY_LOADGEN_RUN_WORKLOAD_PRINT_H

#include <jansson.h>
#include <stdio.h>

/* Prints nothing for a phase without a workload. */
void lg_workload_print(const json_t *phase, FILE *out);
/* The phase's name and the workload's size. `prefix` is that of its topics, or NULL. */
void lg_workload_print_heading(const json_t *phase, const char *prefix, FILE *out);

#endif
