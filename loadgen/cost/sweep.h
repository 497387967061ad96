/* The rate sweep: throughput and latency of A and B at each of several rates. */
#ifndef KASSAY_LOADGEN_SWEEP_H
#define KASSAY_LOADGEN_SWEEP_H

#include "loadgen/cost/ruler.h"

/* Each rate gets whole windows in the order A B B A, so that a backlog has the time to build up. */
enum { LG_SWEEP_WINDOWS = 8 };

/* Adds the member "sweep" to cost->details. */
int lg_sweep_rates(struct lg_ruler *ruler, struct lg_cost *cost, struct kt_err *err);

#endif
