#include "loadgen/cost/unseen.h"

#include <math.h>

#include "lib/process/tree.h"
#include "loadgen/workload/clock.h"

/* Of B's CPU time. */
#define NEGLIGIBLE 0.03
/* The clocks of running threads cannot all be read at one moment. */
#define READING_ERROR (20 * LG_MS)

int64_t lg_ended_threads_cpu(struct lg_ruler *ruler)
{
	return ruler->target->b ? 0 : lg_meter_ended_cpu(ruler->brokers);
}

void lg_check_unseen_cpu(struct lg_ruler *ruler, int64_t ended_before, struct lg_cost *cost)
{
	const struct lg_side *b = &ruler->sides[LG_B];
	bool has_child = false;
	pid_t child;

	if ((double)(lg_ended_threads_cpu(ruler) - ended_before) >
	    fmax(NEGLIGIBLE * (double)b->used.cpu, (double)(READING_ERROR * b->brokers->n)))
		lg_cost_doubt(cost, "the overhead may be understated, because the broker did work in short-lived "
				    "threads: measure with --change, which counts them");
	LG_FOR_BROKERS (broker, b->brokers)
		has_child |= broker->process.pid && kx_list_children(broker->process.pid, &child, 1) > 0;
	if (has_child)
		lg_cost_doubt(cost, "the overhead may be understated, because the broker has a child process, whose "
				    "CPU time is not measured");
}
