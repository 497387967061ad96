/* One round of the comparison under load: a window each of A, B, and A again as the control.
 *
 * A machine's speed changes within a second, so the windows can take turns in slices of some milliseconds. A slice ends
 * only when the broker has caught up, so that a stall delays as many requests as under continuous load. */
#ifndef KASSAY_LOADGEN_ROUND_H
#define KASSAY_LOADGEN_ROUND_H

#include "loadgen/cost/ruler.h"

/* Starts as all zero. */
struct lg_round {
	struct lg_window paced[LG_ROLES], saturated[LG_ROLES];
	struct kh_hist latency[LG_ROLES];	  /* of the paced windows */
	struct kh_hist by_api[LG_ROLES][LG_APIS]; /* the same, with a workload */
	double mean_latency[LG_ROLES];
};

static inline int lg_side_of(int role)
{
	return role == LG_B ? LG_B : LG_A;
}

/* The number of slices that the options allow for a paced window; at least 1. */
int lg_round_slices(const struct lg_ruler *ruler);
/* These fail as lg_ruler_measure() does, and with KT_ETIMEOUT if the user stops the run. */
int lg_round_run_paced(struct lg_round *round, struct lg_ruler *ruler, double seconds, int slices, uint64_t *random,
		       struct kt_err *err);
int lg_round_run_saturated(struct lg_round *round, struct lg_ruler *ruler, uint64_t *random, struct kt_err *err);
void lg_round_fini(struct lg_round *round);

/* Compares n >= 2 paced rounds of each kind. Slices understate a hook whose work or backlog outlasts them, and
 * overstate one that flushes by the clock. */
bool lg_slices_distort(const struct lg_round *sliced, const struct lg_round *whole, size_t n);

#endif
