#include "loadgen/cost/idle.h"

#include <math.h>
#include <string.h>
#include <sys/param.h>

#include "loadgen/cost/timer.h"
#include "loadgen/workload/clock.h"

enum { TICKS_MAX = 4096 };
#define TICK_MIN (50 * LG_MS)
/* Long enough for a last flush. */
#define PAUSE_MIN (2 * LG_SECOND)
/* While one side uses BUSIER of a core more than the other, it may still be working off a backlog. */
#define BACKLOG_PAUSE_MIN (8 * LG_SECOND)
#define BUSIER 0.005
/* This part of the CPU per request is not worth a longer pause. */
#define NEGLIGIBLE 0.02
/* A single burst may be a slow timer's if it has this part of the CPU time that no timer explains. */
#define SUSPECT_BURST 0.25

struct pause {
	struct lg_ruler *ruler;
	int64_t began, tick;
	int64_t load;	    /* the length of the measurement before it */
	int64_t period_max; /* a little more, because a burst takes time to be recognized */
	int64_t cpu[2];	    /* the last readings */
	double ticks[2][TICKS_MAX];
	size_t n;
};

static double used_inside(const struct lg_ruler *ruler, int which)
{
	return (double)lg_own_part(ruler, &ruler->sides[which].used);
}

/* A slow timer's only burst may have fallen entirely into one of B's windows. */
static bool has_burst_inside(const struct lg_ruler *ruler)
{
	const struct lg_side *b = &ruler->sides[LG_B];
	double usual = used_inside(ruler, LG_B) / (double)b->used.requests * (double)b->busiest.requests;

	return (double)lg_own_part(ruler, &b->busiest) - usual > NEGLIGIBLE * (double)b->used.cpu;
}

/* A queued observer's thread is awaited at the end of each window. */
static bool needs_pause(const struct pause *pause, int which)
{
	const struct lg_ruler *ruler = pause->ruler;
	const struct lg_side *side = &ruler->sides[which];
	double outside = (double)(pause->cpu[which] - side->own_cpu_before) - used_inside(ruler, which);

	return ruler->target->b || (side->threads > 0 && !ruler->queued) ||
	       outside > NEGLIGIBLE * (double)side->used.cpu;
}

/* If loadgen wakes late, the CPU time is spread over the ticks that it missed. */
static void take_tick(struct pause *pause)
{
	size_t end;

	lg_sleep_until(pause->began + (int64_t)(pause->n + 1) * pause->tick);
	end = (size_t)((lg_now() - pause->began) / pause->tick);
	end = MIN(MAX(end, pause->n + 1), (size_t)TICKS_MAX);
	for (int which = LG_A; which <= LG_B; which++) {
		int64_t cpu = lg_ruler_own_cpu(pause->ruler, which);

		for (size_t i = pause->n; i < end; i++)
			pause->ticks[which][i] = (double)(cpu - pause->cpu[which]) / (double)(end - pause->n);
		pause->cpu[which] = cpu;
	}
	pause->n = end;
}

/* The time that a side's requests take at the rate, without the gaps between slices. */
static double time_under_load(const struct lg_ruler *ruler, const struct lg_side *side)
{
	return (double)side->used.requests / ruler->rate * LG_SECOND;
}

/* Updates a side's figures. Returns the length of pause by which a timer as slow as the load must have shown. */
static int64_t account(const struct pause *pause, int which)
{
	struct lg_side *side = &pause->ruler->sides[which];
	double ticks[TICKS_MAX], total = (double)(pause->cpu[which] - side->own_cpu_before), missing;
	struct lg_timer timer = {0};
	int64_t lone_end = 0;

	memcpy(ticks, pause->ticks[which], pause->n * sizeof *ticks);
	if (pause->n > 0)
		timer = lg_timer_find(ticks, pause->n, (double)pause->load / (double)pause->tick);
	side->timer_share = timer.per_tick / (double)pause->tick;
	missing = fmax(total - timer.total, 0) + side->timer_share * time_under_load(pause->ruler, side) -
		  used_inside(pause->ruler, which);
	side->deferred = missing / (double)side->used.requests;
	if (timer.lone_cpu > fmax(SUSPECT_BURST * missing, NEGLIGIBLE * (double)side->used.cpu))
		lone_end = (int64_t)timer.lone_end * pause->tick;
	side->has_late_burst = lone_end > BACKLOG_PAUSE_MIN;
	return pause->period_max + MIN(lone_end, pause->period_max);
}

static bool is_long_enough(const struct pause *pause, int64_t limit)
{
	const struct lg_side *a = &pause->ruler->sides[LG_A], *b = &pause->ruler->sides[LG_B];
	int64_t length = (int64_t)pause->n * pause->tick;

	if (length < (fabs(b->timer_share - a->timer_share) > BUSIER ? BACKLOG_PAUSE_MIN : PAUSE_MIN))
		return false;
	if (length > limit)
		return true;
	return !has_burst_inside(pause->ruler) &&
	       fabs(b->deferred - a->deferred) <= NEGLIGIBLE * (double)b->used.cpu / (double)b->used.requests;
}

void lg_measure_idle(struct lg_ruler *ruler)
{
	struct pause pause = {.ruler = ruler, .began = lg_now()};
	bool is_needed;

	if (!ruler->has_cpu)
		return;
	pause.load = pause.began - ruler->reset_at;
	pause.period_max = pause.load + pause.load / 10;
	pause.tick = MAX(TICK_MIN, 2 * pause.period_max / TICKS_MAX);
	for (int which = LG_A; which <= LG_B; which++)
		pause.cpu[which] = lg_ruler_own_cpu(ruler, which);
	is_needed = needs_pause(&pause, LG_A) || needs_pause(&pause, LG_B);
	if (is_needed)
		lg_progress_pause(&ruler->progress, (double)MAX(2 * pause.period_max, BACKLOG_PAUSE_MIN) / LG_SECOND);
	for (;; take_tick(&pause)) {
		int64_t limit_a = account(&pause, LG_A), limit_b = account(&pause, LG_B);

		if (!is_needed || pause.n == TICKS_MAX || lg_stopped() || is_long_enough(&pause, MAX(limit_a, limit_b)))
			return;
	}
}
