/* The last stage of `cost --profile`: B alone runs under the broker's profiler. */
#ifndef KASSAY_LOADGEN_COST_PROFILE_H
#define KASSAY_LOADGEN_COST_PROFILE_H

#include "loadgen/cost/ruler.h"

/* Sets cost->profile. The verdict stands whatever happens here, so a failure only adds a note. */
void lg_profile_run(struct lg_ruler *ruler, struct lg_cost *cost);
/* How long the stage sends requests. */
double lg_profile_seconds(const struct lg_cost_spec *spec);

#endif
