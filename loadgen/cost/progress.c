#include "loadgen/cost/progress.h"

#include <math.h>
#include <stdio.h>
#include <unistd.h>

#include "loadgen/workload/clock.h"

enum { LINES_PER_STAGE = 4, MINUTE = 60 };

static const char *const stage_names[LG_STAGES] = {"warm-up",	 "CPU and latency", "memory", "maximum throughput",
						   "rate sweep", "profile"};

void lg_progress_clear(void)
{
	if (isatty(STDERR_FILENO))
		fputs("\r\033[K", stderr);
}

void lg_progress_say(const struct lg_cost_progress *progress, const char *text)
{
	bool terminal = isatty(STDERR_FILENO);
	char start[48] = "";

	lg_progress_clear();
	if (progress->start.number > 0)
		snprintf(start, sizeof start, "start %d of %d, ", progress->start.number, progress->start.of);
	if (terminal || !progress->quiet)
		fprintf(stderr, "loadgen cost: %s%s%s", start, text, terminal ? "" : "\n");
}

void lg_progress_pause(const struct lg_cost_progress *progress, double seconds)
{
	char text[80];

	snprintf(text, sizeof text, "looking for timer work, for up to %.0f s", seconds);
	lg_progress_say(progress, text);
}

/* The rest is expected to overrun its plan as the part so far did. The first rounds say little about that, so the
 * estimate starts as if a tenth of the run had gone to plan. */
static double seconds_left(double total, double done, double elapsed)
{
	double prior = total / 10;

	return (total - done) * (elapsed + prior) / (done + prior);
}

void lg_progress_round(struct lg_cost_progress *progress, enum lg_stage stage, size_t i, size_t n)
{
	double total = 0, done = progress->planned[stage] * (double)i / (double)n, left;
	int number = 1, stages = 0;
	char text[128];
	bool in_minutes;

	if (!progress->began)
		progress->began = lg_now();
	if (!isatty(STDERR_FILENO) && i % ((n + LINES_PER_STAGE - 1) / LINES_PER_STAGE) != 0)
		return;
	for (enum lg_stage each = 0; each < LG_STAGES; each++) {
		if (progress->planned[each] == 0)
			continue;
		stages++;
		total += progress->planned[each];
		if (each < stage) {
			number++;
			done += progress->planned[each];
		}
	}
	left = seconds_left(total, done, (double)(lg_now() - progress->began) / LG_SECOND);
	left += (progress->start.of - progress->start.number) *
		(progress->start.seconds > 0 ? progress->start.seconds : progress->start.launch_seconds + total);
	in_minutes = left >= 2 * MINUTE;
	snprintf(text, sizeof text, "stage %d of %d (%s), about %.0f %s left", number, stages, stage_names[stage],
		 in_minutes ? left / MINUTE : ceil(left), in_minutes ? "min" : "s");
	lg_progress_say(progress, text);
}
