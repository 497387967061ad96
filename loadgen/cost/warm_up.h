/* The first stage of a comparison under load. */
#ifndef KASSAY_LOADGEN_COST_WARM_UP_H
#define KASSAY_LOADGEN_COST_WARM_UP_H

#include "loadgen/cost/ruler.h"

/* The longest that it takes. */
double lg_warm_up_seconds(const struct lg_ruler *ruler);
/* Without --warm-up, two JVMs are warmed until they have settled. Sets cost->unsettled. */
int lg_warm_up(struct lg_ruler *ruler, struct lg_cost *cost, struct kt_err *err);

#endif
