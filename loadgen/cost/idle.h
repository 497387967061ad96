/* Accounts for the CPU time that a variant used outside its own windows.
 *
 * Work that its requests caused counts in full. Work on a timer counts only for the length of its windows, as it would
 * under continuous load. A pause tells the two apart, because only timer work goes on. */
#ifndef KASSAY_LOADGEN_COST_IDLE_H
#define KASSAY_LOADGEN_COST_IDLE_H

#include "loadgen/cost/ruler.h"

/* After the last window: sets `deferred` and `timer_share` of both sides. It takes a few seconds, or up to about twice
 * the time since lg_ruler_reset() if a slow timer must be awaited. */
void lg_measure_idle(struct lg_ruler *ruler);

#endif
