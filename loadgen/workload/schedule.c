#include "loadgen/workload/schedule.h"

#include <math.h>
#include <string.h>

double lg_random_unit(uint64_t *state)
{
	return (double)(lg_random(state) >> 11) * 0x1p-53;
}

static bool bad(double v)
{
	return !isfinite(v) || v < 0;
}

int lg_schedule_init(struct lg_schedule *schedule, const struct lg_plan_rate *rate, uint64_t seed, struct kt_err *err)
{
	double sum = rate->from + rate->to;

	memset(schedule, 0, sizeof *schedule);
	if (bad(rate->from) || bad(rate->to) || bad(rate->seconds) || rate->count < 0)
		return kt_fail(err, KT_ERANGE, "rate, duration and number of records cannot be negative");
	if (rate->seconds == 0 && rate->count == 0)
		return kt_fail(err, KT_ERANGE, "the load needs a duration or a number of records");
	schedule->from = rate->from;
	schedule->to = rate->to;
	schedule->poisson = rate->poisson;
	schedule->random = seed;
	schedule->count = rate->count > 0 ? rate->count : INT64_MAX;
	schedule->seconds = rate->seconds > 0 ? rate->seconds : sum > 0 ? 2 * (double)rate->count / sum : 0;
	schedule->expected = rate->seconds > 0 && sum > 0 ? sum / 2 * rate->seconds : HUGE_VAL;
	return 0;
}

bool lg_schedule_paced(const struct lg_schedule *schedule)
{
	return schedule->from + schedule->to > 0;
}

/* The time at which the integral from * t + (to - from) * t^2 / (2 * seconds) reaches x. Written so that it is exact
 * for a constant rate and loses nothing when the rate hardly changes. */
static double time_of(const struct lg_schedule *schedule, double x)
{
	double slope = (schedule->to - schedule->from) / schedule->seconds;
	double root = schedule->from * schedule->from + 2 * slope * x;

	return x > 0 ? 2 * x / (schedule->from + sqrt(fmax(root, 0))) : 0;
}

int64_t lg_schedule_next(struct lg_schedule *schedule)
{
	double x = schedule->reached;

	if (schedule->next >= schedule->count)
		return -1;
	if (!lg_schedule_paced(schedule)) {
		schedule->next++;
		return 0;
	}
	if (schedule->poisson)
		x -= log(1 - lg_random_unit(&schedule->random));
	if (x >= schedule->expected)
		return -1;
	schedule->next++;
	schedule->reached = schedule->poisson ? x : (double)schedule->next;
	return (int64_t)llround(time_of(schedule, x) * 1e9);
}
