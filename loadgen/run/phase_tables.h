/* The figures of a phase of a result, as tables (table.h). Each function appends to the array `tables`. */
#ifndef KASSAY_LOADGEN_PHASE_TABLES_H
#define KASSAY_LOADGEN_PHASE_TABLES_H

#include <jansson.h>

/* Its load and rate, its records, and its response times. */
void lg_summary_tables(json_t *tables, const json_t *phase);
/* Its workload's APIs, classes of producers and consumers, and brokers. */
void lg_workload_tables(json_t *tables, const json_t *phase);
void lg_error_table(json_t *tables, const json_t *phase);

#endif
