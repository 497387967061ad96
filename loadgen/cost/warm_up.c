#include "loadgen/cost/warm_up.h"

#include <math.h>
#include <string.h>

#include "loadgen/workload/clock.h"

/* Default seconds. A JVM has to compile its request path first. */
enum { NATIVE = 2, ONE_JVM = 24, TWO_JVMS_MAX = 80 };
enum { STEP_SECONDS = 2 };

/* A JVM has settled when its CPU per request in the last RECENT steps is at most FALLING below that of the steps
 * before. Noise alone can bring that about, so its compilers must also have used less than COMPILING of the CPU time
 * of those requests. */
enum { RECENT = 4 };
#define FALLING 0.05
#define COMPILING 0.1

/* A side's running totals after its latest steps, the newest first. */
struct history {
	struct totals {
		double requests, cpu, compiling;
	} after[2 * RECENT + 1];
};

double lg_warm_up_seconds(const struct lg_ruler *ruler)
{
	if (ruler->spec->warm_up_seconds >= 0)
		return ruler->spec->warm_up_seconds;
	if (ruler->sides[LG_A].control && ruler->sides[LG_B].control)
		return NATIVE;
	return ruler->has_cpu && lg_ruler_has_two_jvms(ruler) ? TWO_JVMS_MAX : ONE_JVM;
}

static void remember(struct history *history, struct lg_side *side)
{
	memmove(history->after + 1, history->after, sizeof history->after - sizeof *history->after);
	history->after[0] = (struct totals){(double)side->used.requests, (double)side->used.cpu,
					    (double)lg_meter_find_compilers(side->brokers)};
}

static double cpu_per_request(const struct totals *from, const struct totals *to)
{
	return (to->cpu - from->cpu) / (to->requests - from->requests);
}

static bool has_settled(const struct history *history)
{
	const struct totals *now = history->after, *middle = now + RECENT, *oldest = middle + RECENT;

	return oldest->requests > 0 && now->compiling - middle->compiling < COMPILING * (now->cpu - middle->cpu) &&
	       cpu_per_request(middle, now) >= (1 - FALLING) * cpu_per_request(oldest, middle);
}

/* Which threads of a second broker belong to a hook is unknown. Only a JVM is worth the risk. */
static bool may_keep_backlog(const struct lg_ruler *ruler, int side)
{
	return ruler->sides[side].threads > 0 || (ruler->target->b && ruler->has_cpu && !ruler->sides[side].is_jvm);
}

/* Full speed warms a JVM fastest, but would leave the threads of a hook with a backlog. For the same reason, A is
 * last. */
static int run_step(struct lg_ruler *ruler, double seconds, bool paced, struct kt_err *err)
{
	for (int side = LG_B; side >= LG_A; side--) {
		struct lg_window window = {.rate = paced || may_keep_backlog(ruler, side) ? ruler->rate : 0,
					   .seconds = seconds / 2};

		if (lg_ruler_measure(ruler, side, &window, err) || lg_ruler_trim(ruler, err))
			return err->code;
	}
	return 0;
}

int lg_warm_up(struct lg_ruler *ruler, struct lg_cost *cost, struct kt_err *err)
{
	bool must_settle = ruler->has_cpu && lg_ruler_has_two_jvms(ruler), settled[2] = {false, false};
	double seconds = lg_warm_up_seconds(ruler);
	size_t n = (size_t)ceil(seconds / STEP_SECONDS);
	struct history histories[2] = {0};

	for (size_t i = 0; i + 1 < n && !lg_stopped(); i++) {
		lg_progress_round(&ruler->progress, LG_STAGE_WARM_UP, i, n);
		if (run_step(ruler, seconds / (double)n, false, err))
			return err->code;
		for (int side = LG_A; side <= LG_B && must_settle; side++) {
			remember(&histories[side], &ruler->sides[side]);
			settled[side] |= has_settled(&histories[side]); /* a warm JVM still compiles now and then */
		}
		if (settled[LG_A] && settled[LG_B] && ruler->spec->warm_up_seconds < 0) {
			ruler->progress.planned[LG_STAGE_WARM_UP] = (double)(i + 2) * STEP_SECONDS;
			break;
		}
	}
	cost->unsettled = must_settle && !(settled[LG_A] && settled[LG_B]);
	return n > 0 ? run_step(ruler, seconds / (double)n, true, err) : 0;
}
