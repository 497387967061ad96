/* Reports the stage of a measurement under load, and the time left, on standard error. */
#ifndef KASSAY_LOADGEN_COST_PROGRESS_H
#define KASSAY_LOADGEN_COST_PROGRESS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum lg_stage {
	LG_STAGE_WARM_UP,
	LG_STAGE_PACED,
	LG_STAGE_MEMORY,
	LG_STAGE_SATURATED,
	LG_STAGE_SWEEP,
	LG_STAGE_PROFILE,
	LG_STAGES
};

/* One of the starts of `--change`. */
struct lg_start {
	int number, of;	       /* from 1 */
	double seconds;	       /* that an earlier one took on average, or 0 */
	double launch_seconds; /* until its brokers were ready */
};

struct lg_cost_progress {
	struct lg_start start;
	bool quiet;		   /* print only to a terminal */
	double planned[LG_STAGES]; /* seconds; 0 for a stage that does not run */
	int64_t began;		   /* the time of the first round */
};

/* These redraw one line on a terminal. Elsewhere, a stage prints four lines. */
void lg_progress_say(const struct lg_cost_progress *progress, const char *text);
/* Round i of n begins. */
void lg_progress_round(struct lg_cost_progress *progress, enum lg_stage stage, size_t i, size_t n);
/* The load pauses for at most so long. */
void lg_progress_pause(const struct lg_cost_progress *progress, double seconds);
/* Erases the line on a terminal. */
void lg_progress_clear(void);

#endif
