/* CPU time that cannot be charged to a variant: that of child processes, and of short-lived threads in one broker. */
#ifndef KASSAY_LOADGEN_COST_UNSEEN_H
#define KASSAY_LOADGEN_COST_UNSEEN_H

#include "loadgen/cost/ruler.h"

/* The CPU time of the broker's threads that have ended, in ns. 0 for two brokers, where it is charged. */
int64_t lg_ended_threads_cpu(struct lg_ruler *ruler);
/* Adds a doubt for either kind. `ended_before` is from the time of lg_ruler_reset(). */
void lg_check_unseen_cpu(struct lg_ruler *ruler, int64_t ended_before, struct lg_cost *cost);

#endif
