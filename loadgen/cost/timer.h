/* Finds the work that recurs by the clock in a trace of CPU time that was taken without requests. */
#ifndef KASSAY_LOADGEN_COST_TIMER_H
#define KASSAY_LOADGEN_COST_TIMER_H

#include <stddef.h>

/* Times are in ticks, from the beginning of the trace. */
struct lg_timer {
	double per_tick; /* recurring CPU time, averaged over whole periods */
	double total;	 /* recurring CPU time during the trace and the `earlier` ticks before it */
	double lone_cpu; /* the largest burst that has not recurred, or 0 */
	size_t lone_end;
};

/* `ticks` has the CPU time of n > 0 equal intervals. Bursts that do not recur are erased from it. */
struct lg_timer lg_timer_find(double *ticks, size_t n, double earlier);

#endif
