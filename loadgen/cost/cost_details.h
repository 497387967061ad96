/* The parts of a cost report on the workload, latency by API, memory and the rate sweep. */
#ifndef KASSAY_LOADGEN_COST_DETAILS_H
#define KASSAY_LOADGEN_COST_DETAILS_H

#include "loadgen/cost/cost.h"

void lg_cost_print_details(const struct lg_cost_spec *spec, const struct lg_cost *cost, FILE *out);
/* Adds the members "workload", "apis" and "memory" where they apply. */
void lg_cost_put_details(const struct lg_cost_spec *spec, const struct lg_cost *cost, json_t *json);

/* B - A of a positive measure, as the reports show it: its interval agrees in sign with that of B / A - 1. */
struct lg_interval lg_difference(const struct lg_effect *effect);

json_t *lg_interval_json(const struct lg_interval *interval);
json_t *lg_effect_json(const struct lg_effect *effect);

#endif
