/* The share of a core that a plugin takes on the busiest broker of a cluster. */
#ifndef KASSAY_LOADGEN_COST_BUSIEST_H
#define KASSAY_LOADGEN_COST_BUSIEST_H

#include "loadgen/cost/ruler.h"

struct lg_busiest {
	int32_t id;
	double part;		 /* of the CPU time that all brokers use with B */
	double added, added_all; /* B - A in ns per request of the cluster: on this broker, and on all */
};

/* Reads the windows since lg_ruler_reset(). */
struct lg_busiest lg_find_busiest(const struct lg_ruler *ruler);
/* `added` is the result's B - A. It can differ from the windows' plain sums, because it counts deferred work and leaves
 * out spare rounds. The busiest broker gets its part of that difference. */
struct lg_cluster_load lg_cluster_load(const struct lg_ruler *ruler, const struct lg_busiest *busiest, double added);

#endif
