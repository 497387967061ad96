/* Explains the gaps that aborted transactions leave in the sequence numbers which a read_committed consumer sees. */
#ifndef KASSAY_LOADGEN_ABORTS_H
#define KASSAY_LOADGEN_ABORTS_H

#include "loadgen/measure/streams.h"
#include "loadgen/workload/plan.h"

/* Reads the partitions to which the streams with gaps were sent, and counts each absent record that is in an aborted
 * transaction there. That is `topic`, or for copies their source, if the cluster still has it. */
int lg_find_aborts(const struct lg_plan *plan, const char *topic, struct lg_streams *streams, struct kt_err *err);

#endif
