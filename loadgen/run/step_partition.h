/* The steps that move a partition's replicas and elect its leader. */
#ifndef KASSAY_LOADGEN_STEP_PARTITION_H
#define KASSAY_LOADGEN_STEP_PARTITION_H

#include "loadgen/run/steps.h"

/* Fills done, error and message. An accepted move is done when the partition has exactly the new replicas. */
void lg_step_partition(const struct lg_plan *plan, const struct lg_step *step, const void *request,
		       struct lg_step_result *result, struct kt_err *err);

#endif
