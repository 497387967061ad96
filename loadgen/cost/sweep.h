/* The rate sweep: throughput and latency of A and B at each of several rates. */
#ifndef KASSAY_LOADGEN_SWEEP_H
#define KASSAY_LOADGEN_SWEEP_H

#include "loadgen/cost/ruler.h"

/* Adds the member "sweep" to cost->details. */
int lg_sweep_rates(struct lg_ruler *ruler, struct lg_cost *cost, struct kt_err *err);

#endif
