/* Timer work in made-up traces of CPU time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>

#include "loadgen/cost/timer.h"
#include "loadgen/workload/schedule.h"

enum { LOAD = 1200, PAUSE = 2 * LOAD + LOAD / 10, DRAWS = 300 };
#define SHARE 0.05
#define BACKGROUND 0.01

/* The load and then the pause: a JVM's uneven background, and a timer unless the period is 0. Returns their sum. */
static double draw_trace(double ticks[LOAD + PAUSE], size_t period, uint64_t *random)
{
	size_t phase = lg_random(random) % LOAD;
	double due = period && phase % period ? fmax(SHARE * (double)period - (double)(phase % period), 0) : 0;
	double total = 0;

	for (size_t i = 0; i < LOAD + PAUSE; i++) {
		double capacity = lg_random(random) % 8 ? 1 : 0; /* other processes take some ticks */

		if (period > 0 && (i + phase) % period == 0)
			due += SHARE * (double)period;
		ticks[i] = fmin(due, capacity) + 2 * BACKGROUND * lg_random_unit(random);
		due -= fmin(due, capacity);
		total += ticks[i];
	}
	return total;
}

static void assert_timer(double *ticks, double share, double total, size_t period)
{
	struct lg_timer timer = lg_timer_find(ticks + LOAD, PAUSE, LOAD);

	if (!(fabs(timer.per_tick / share - 1) < 0.1 && fabs(timer.total / total - 1) < 0.1))
		fail_msg("period %zu: %g a tick and %g in all, not %g and %g", period, timer.per_tick, timer.total,
			 share, total);
}

static void any_period_up_to_the_length_of_the_load(void **state)
{
	double ticks[LOAD + PAUSE];
	uint64_t random = 1;

	(void)state;
	for (int draw = 0; draw < DRAWS; draw++) {
		size_t period = 1 + lg_random(&random) % (draw % 2 ? LOAD : 40);

		assert_timer(ticks, SHARE + BACKGROUND, draw_trace(ticks, period, &random), period);
	}
}

static void a_last_flush_is_no_timer_work(void **state)
{
	double ticks[LOAD + PAUSE];
	uint64_t random = 1;

	(void)state;
	for (int draw = 0; draw < DRAWS; draw++) {
		size_t period = draw % 2 ? 0 : 20, begin = LOAD + lg_random(&random) % 100;
		size_t end = begin + 10 + lg_random(&random) % 500;
		double total = draw_trace(ticks, period, &random);

		for (size_t i = begin; i < end; i++)
			ticks[i] += 1;
		assert_timer(ticks, (period ? SHARE : 0) + BACKGROUND, total, period);
	}
}

static void a_single_burst_is_reported(void **state)
{
	double ticks[] = {0, 0, 3, 4, 0, 0}, silence[] = {0};
	struct lg_timer timer = lg_timer_find(ticks, 6, 100);

	(void)state;
	assert_true(timer.total == 0 && timer.lone_cpu == 7 && timer.lone_end == 4);
	assert_true(lg_timer_find(silence, 1, 100).total == 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(any_period_up_to_the_length_of_the_load),
		cmocka_unit_test(a_last_flush_is_no_timer_work),
		cmocka_unit_test(a_single_burst_is_reported),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
