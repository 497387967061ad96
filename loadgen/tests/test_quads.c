/* The statistics of loadgen cost on data whose truth is known. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>
#include <math.h>
#include <string.h>

#include "lib/text/opt.h"
#include "loadgen/cost/verdict.h"
#include "loadgen/workload/schedule.h"

static void assert_near(double is, double due, double tolerance)
{
	if (!(fabs(is - due) <= tolerance))
		fail_msg("%g is not %g +- %g", is, due, tolerance);
}

/* The sums of two windows of each variant. */
struct round {
	double a, b;
};

static void means(const void *data, const size_t *picks, size_t n, double *a, double *b)
{
	const struct round *rounds = data;

	*a = *b = 0;
	for (size_t i = 0; i < n; i++) {
		*a += rounds[picks[i]].a / (double)(2 * n);
		*b += rounds[picks[i]].b / (double)(2 * n);
	}
}

static double skewed_noise(uint64_t *random)
{
	double first = -log(1 - lg_random_unit(random));

	return first - log(1 - lg_random_unit(random));
}

/* One window in 100 pays for all: the median would be 0. */
static void test_rare_flushes_count(void **state)
{
	struct round rounds[400];
	struct lg_effect effect;

	(void)state;
	for (int i = 0; i < 400; i++)
		rounds[i] = (struct round){20, i % 50 ? 20 : 5020};
	assert_int_equal(lg_bootstrap(means, rounds, 400, 1, &effect), 0);
	assert_near(effect.ns.at, 50, 1e-9);
	assert_true(effect.share.low > 1);
}

/* 95 % means that 19 of 20 intervals hold the truth, for skewed numbers as well. */
static void test_coverage(void **state)
{
	enum { RUNS = 200, N = 8 };
	uint64_t random = 11;
	int held = 0;

	(void)state;
	for (int run = 0; run < RUNS; run++) {
		struct round rounds[N];
		struct lg_effect effect;

		for (int i = 0; i < N; i++) {
			rounds[i].a = skewed_noise(&random);
			rounds[i].b = 2 + skewed_noise(&random);
		}
		assert_int_equal(lg_bootstrap(means, rounds, N, (uint64_t)run, &effect), 0);
		held += effect.ns.low <= 1 && 1 <= effect.ns.high;
	}
	assert_in_range(held, RUNS * 90 / 100, RUNS * 99 / 100);
}

/* With equal sides and skewed noise, 19 of 20 intervals of the share contain zero. */
static void test_no_effect(void **state)
{
	enum { RUNS = 200, N = 20 };
	uint64_t random = 5;
	int held = 0;

	(void)state;
	for (int run = 0; run < RUNS; run++) {
		struct round rounds[N];
		struct lg_effect effect;

		for (int i = 0; i < N; i++) {
			rounds[i].a = 2000 + 250 * skewed_noise(&random);
			rounds[i].b = 2000 + 250 * skewed_noise(&random);
		}
		assert_int_equal(lg_bootstrap(means, rounds, N, (uint64_t)run, &effect), 0);
		held += effect.share.low <= 0 && 0 <= effect.share.high;
	}
	assert_in_range(held, RUNS * 90 / 100, RUNS * 99 / 100);
}

/* A drift from round to round, far larger than the effect, leaves no trace. */
static void test_effect_under_drift(void **state)
{
	enum { N = 50 };
	struct round rounds[N];
	struct lg_effect effect;

	(void)state;
	for (int i = 0; i < N; i++)
		rounds[i] = (struct round){2000 + 80.0 * i, 2014 + 80.0 * i};
	assert_int_equal(lg_bootstrap(means, rounds, N, 1, &effect), 0);
	assert_int_equal(effect.n, N);
	assert_near(effect.ns.at, 7, 1e-9);
	assert_near(effect.ns.low, 7, 1e-9);
	assert_near(effect.ns.high, 7, 1e-9);
}

static void test_share(void **state)
{
	struct round rounds[20];
	struct lg_effect effect;

	(void)state;
	for (int i = 0; i < 20; i++)
		rounds[i] = (struct round){2.0 * (2000 + i), 2.1 * (2000 + i)};
	assert_int_equal(lg_bootstrap(means, rounds, 20, 1, &effect), 0);
	assert_near(effect.share.at, 0.05, 1e-9);
	assert_near(effect.share.low, 0.05, 1e-9);
	assert_near(effect.share.high, 0.05, 1e-9);
	assert_near(effect.a, 2009.5, 1e-9);
}

static void test_verdicts(void **state)
{
	static const struct {
		double low, high, same_low, same_high;
		enum lg_cost_verdict verdict;
		const char *why;
	} rows[] = {   /* against a margin of 2 % */
		{0.000, 0.010, -0.002, 0.002, LG_COST_PASS, ""},
		{-0.05, -0.01, -0.002, 0.002, LG_COST_PASS, ""},
		{0.010, 0.020, -0.002, 0.002, LG_COST_PASS, ""},
		{0.023, 0.030, -0.002, 0.002, LG_COST_FAIL, ""},
		{0.021, 0.030, -0.002, 0.002, LG_COST_INCONCLUSIVE, "the overhead exceeds the margin, but"},
		{0.010, 0.021, -0.002, 0.002, LG_COST_INCONCLUSIVE, "the overhead may be above or below"},
		{0.020, 0.030, -0.002, 0.002, LG_COST_INCONCLUSIVE, "the overhead may be above or below"},
		/* A against A is off by less than a third of the margin, or by more */
		{0.000, 0.010, 0.001, 0.004, LG_COST_PASS, ""},
		{0.000, 0.010, 0.007, 0.012, LG_COST_INCONCLUSIVE, "the two measurements of"},
		{0.030, 0.040, -0.012, -0.007, LG_COST_INCONCLUSIVE, "the two measurements of"},
		{0.000, 0.010, -0.030, 0.030, LG_COST_INCONCLUSIVE, "the noise between two"},
		/* beyond doubt, whatever A against A does: above the margin by more than its farther end */
		{53.20, 65.00, -0.020, 0.029, LG_COST_FAIL, ""},
		{0.051, 0.060, -0.030, 0.020, LG_COST_FAIL, ""},
		{0.050, 0.060, -0.030, 0.020, LG_COST_INCONCLUSIVE, "the noise between two"},
		{0.033, 0.040, -0.012, -0.007, LG_COST_FAIL, ""},
	};

	(void)state;
	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		struct lg_effect effect = {.share = {.low = rows[i].low, .high = rows[i].high}};
		struct lg_effect same = {.share = {.low = rows[i].same_low, .high = rows[i].same_high}};
		const char *why;

		if (lg_judge_effect(&effect, &same, 0.02, &why) != rows[i].verdict ||
		    strncmp(why, rows[i].why, strlen(rows[i].why)) != 0 || (!*rows[i].why && *why))
			fail_msg("row %zu: %s", i, why);
	}
}

static void test_line(void **state)
{
	const double x[] = {0, 1, 5, 20, 100}, straight[] = {0, 1.02, 5.1, 20.4, 102}, bent[] = {0, 1, 5, 40, 100};
	struct lg_line line = lg_line_fit(x, straight, 5);

	(void)state;
	assert_near(line.slope, 1.02, 1e-9);
	assert_near(line.worst, 0, 1e-9);
	line = lg_line_fit(x, bent, 5);
	assert_true(line.worst > 0.1);
	assert_near(lg_line_fit(x, (const double[]){0, 0, 0, 0, 0}, 5).slope, 0, 0);
}

/* The machine's speed varies between starts, and each JVM has a speed of its own. */
static void test_coverage_of_starts(void **state)
{
	enum { RUNS = 2000, STARTS_MAX = 8 };
	uint64_t random = 5;

	(void)state;
	for (size_t n = 2; n <= STARTS_MAX; n++) {
		int held = 0;

		for (int run = 0; run < RUNS; run++) {
			struct lg_effect each[STARTS_MAX], mean;

			for (size_t i = 0; i < n; i++) {
				double machine = 1 + lg_random_unit(&random);

				each[i].a = machine * (2 + lg_random_unit(&random));
				each[i].b = machine * (2 + lg_random_unit(&random)) * 1.5;
			}
			mean = lg_paired_t(each, n);
			held += mean.share.low <= 0.5 && 0.5 <= mean.share.high;
		}
		assert_near((double)held / RUNS, 0.95, 0.025);
	}
}

static void test_one_outlier_is_no_effect(void **state)
{
	const struct lg_effect each[] = {{.a = 28, .b = 3}, {.a = 3, .b = 3}, {.a = 4, .b = 3}, {.a = 3, .b = 4}};
	struct lg_effect mean = lg_paired_t(each, sizeof each / sizeof *each);

	(void)state;
	assert_true(mean.share.low < 0 && mean.share.high > 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_rare_flushes_count),
		cmocka_unit_test(test_coverage),
		cmocka_unit_test(test_coverage_of_starts),
		cmocka_unit_test(test_one_outlier_is_no_effect),
		cmocka_unit_test(test_no_effect),
		cmocka_unit_test(test_effect_under_drift),
		cmocka_unit_test(test_share),
		cmocka_unit_test(test_verdicts),
		cmocka_unit_test(test_line),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
