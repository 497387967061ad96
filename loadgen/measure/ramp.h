/* The highest rate of a ramp that met a latency limit.
 *
 * The ramp is cut into slices by the time at which the records are due. A slice meets the limit if 99 % of its records
 * are acknowledged within it. A stall at a low rate fails only its own slices, whereas overload fails all later ones.
 *
 * A queue needs time to grow, so a ramp still meets the limit for a while after it has passed the broker's capacity.
 * A slice's rate is therefore the lower of the requested one and the rate of its acknowledgements. A falling ramp that
 * begins above the capacity understates it, because the queue has to drain first. Not thread-safe. */
#ifndef KASSAY_LOADGEN_RAMP_H
#define KASSAY_LOADGEN_RAMP_H

#include "loadgen/workload/plan.h"

enum { LG_RAMP_SLICES = 50 };

/* Times are ns after the start of the phase. */
struct lg_ramp {
	double from, to;
	int64_t slice_length; /* 0 if the phase has no ramp to measure */
	int64_t limit;
	struct lg_ramp_slice {
		int64_t records, acked, in_time;
		int64_t last_ack;
	} slices[LG_RAMP_SLICES];
};

struct lg_ramp_result {
	double highest_rate; /* 0 if no slice met the limit */
	bool is_top;	     /* the fastest slice met it too, so the broker may sustain more */
};

void lg_ramp_init(struct lg_ramp *ramp, const struct lg_phase *phase);
void lg_ramp_ack(struct lg_ramp *ramp, int64_t due, int64_t acked, int32_t records);
void lg_ramp_fail(struct lg_ramp *ramp, int64_t due, int32_t records);
struct lg_ramp_result lg_ramp_result(const struct lg_ramp *ramp);

#endif
