/* Whether the broker sustains the request rate. If it does not, latency measures a queue and not the plugin. */
#ifndef KASSAY_LOADGEN_COST_RATE_H
#define KASSAY_LOADGEN_COST_RATE_H

#include "loadgen/cost/ruler.h"

/* Tries the default rate on the baseline, and lowers ruler->rate if it is out of reach. It then sets *cpu to the
 * baseline's CPU time per request at the default rate. A rate that the user named is left alone. */
int lg_choose_rate(struct lg_ruler *ruler, struct lg_cost *cost, double *cpu, struct kt_err *err);
/* Adds a warning and a doubt if cost->achieved falls short of cost->rate. */
void lg_check_achieved_rates(struct lg_cost *cost);

#endif
