/* The comparison under load. */
#ifndef KASSAY_LOADGEN_COST_WINDOWS_H
#define KASSAY_LOADGEN_COST_WINDOWS_H

#include "loadgen/cost/ruler.h"

/* Runs the stages from the warm-up to the rate sweep, after lg_ruler_meet(), and fills in the figures of `cost`. */
int lg_compare_under_load(struct lg_ruler *ruler, struct lg_comparison *comparison, struct lg_cost *cost,
			  struct kt_err *err);

#endif
