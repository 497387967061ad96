/* Combines the results of several pairs of brokers. Each pair is one observation, however many rounds it had. */
#ifndef KASSAY_LOADGEN_COST_COMBINE_H
#define KASSAY_LOADGEN_COST_COMBINE_H

#include "loadgen/cost/cost.h"

/* Adds the figures, notes and doubts of n >= 2 pairs to `cost`, but no verdict. KT_ENOMEM. */
int lg_combine_pairs(struct lg_cost *pairs, size_t n, struct lg_cost *cost, struct kt_err *err);

#endif
