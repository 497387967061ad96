#include "loadgen/cost/unseen.h"

#include <math.h>

#include "lib/process/tree.h"
#include "loadgen/workload/clock.h"

/* Of B's CPU time. */
#define NEGLIGIBLE 0.03
/* The clocks of running threads cannot all be read at one moment. */
#define READING_ERROR (20 * LG_MS)

/* A JVM's compilers also come and go. */
int64_t lg_ended_threads_cpu(struct lg_ruler *ruler)
{
	struct lg_side *side = &ruler->sides[LG_B];
	struct timespec process;
	struct lg_threads alive;
	int64_t cpu;

	if (!ruler->pid || clock_gettime(side->clock, &process))
		return 0;
	lg_threads_list(&alive, ruler->pid);
	cpu = process.tv_sec * LG_SECOND + process.tv_nsec - lg_threads_cpu(&alive);
	lg_threads_add_compilers(&side->compilers, ruler->pid);
	for (int i = 0; i < side->compilers.n; i++)
		if (side->compilers.v[i].has_ended)
			cpu -= side->compilers.v[i].cpu;
	return cpu;
}

void lg_check_unseen_cpu(struct lg_ruler *ruler, int64_t ended_before, struct lg_cost *cost)
{
	const struct lg_side *b = &ruler->sides[LG_B];
	pid_t child;

	if ((double)(lg_ended_threads_cpu(ruler) - ended_before) >
	    fmax(NEGLIGIBLE * (double)b->used.cpu, READING_ERROR))
		lg_cost_doubt(cost, "the overhead may be understated, because the broker did work in short-lived "
				    "threads: measure with --change, which counts them");
	if (b->pid && kx_list_children(b->pid, &child, 1) > 0)
		lg_cost_doubt(cost, "the overhead may be understated, because the broker has a child process, whose "
				    "CPU time is not measured");
}
