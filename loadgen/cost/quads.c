#include "loadgen/cost/quads.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "lib/text/err.h"
#include "loadgen/workload/schedule.h"

enum { RESAMPLES = 2000 };

static int by_size(const void *a, const void *b)
{
	double x = *(const double *)a, y = *(const double *)b;

	return (x > y) - (x < y);
}

static double t_to_normal(size_t n)
{
	double x = 1 / (double)(n - 1);

	return 1 + x * (1.21 + x * (1.44 + x * 1.30));
}

/* The plain percentile interval of few rounds is too narrow. The factor is sqrt(n / (n - 1)) times the ratio of the
 * 97.5 % quantiles of Student's t and the normal distribution, the latter by its series in 1 / (n - 1). */
static struct lg_interval interval_of(double at, double *resampled, size_t n)
{
	double factor = sqrt(1 + 1 / (double)(n - 1)) * t_to_normal(n);

	qsort(resampled, RESAMPLES, sizeof *resampled, by_size);
	return (struct lg_interval){at, at - factor * fmax(at - resampled[RESAMPLES / 40 - 1], 0),
				    at + factor * fmax(resampled[RESAMPLES - RESAMPLES / 40] - at, 0)};
}

int lg_bootstrap(lg_estimate_fn *estimate, const void *data, size_t n, uint64_t seed, struct lg_effect *effect)
{
	double differences[RESAMPLES], shares[RESAMPLES], a, b;
	size_t *picks = calloc(n, sizeof *picks);

	if (!picks)
		return KT_ENOMEM;
	for (size_t i = 0; i < n; i++)
		picks[i] = i;
	estimate(data, picks, n, &effect->a, &effect->b);
	for (int k = 0; k < RESAMPLES; k++) {
		for (size_t i = 0; i < n; i++)
			picks[i] = lg_random(&seed) % n;
		estimate(data, picks, n, &a, &b);
		differences[k] = b - a;
		shares[k] = b / a - 1;
	}
	effect->n = n;
	effect->ns = interval_of(effect->b - effect->a, differences, n);
	effect->share = interval_of(effect->b / effect->a - 1, shares, n);
	effect->share.low = fmax(effect->share.low, -1);
	free(picks);
	return 0;
}

/* `squares` is the sum of the squared residuals. */
static struct lg_interval t_interval(double at, double squares, size_t n)
{
	/* The 97.5 % quantiles of Student's t where the series is too low, by n. */
	static const double exact[] = {[2] = 12.706, 4.303, 3.182};
	const double normal = 1.96;
	double t = n < sizeof exact / sizeof *exact ? exact[n] : normal * t_to_normal(n);
	double error = t * sqrt(squares / (double)(n * (n - 1)));

	return (struct lg_interval){at, at - error, at + error};
}

struct lg_effect lg_paired_t(const struct lg_effect *each, size_t n)
{
	struct lg_effect mean = {.n = n, .by_t_test = true};
	double difference_squares = 0, ratio_squares = 0;

	for (size_t i = 0; i < n; i++) {
		mean.a += each[i].a / (double)n;
		mean.b += each[i].b / (double)n;
	}
	for (size_t i = 0; i < n; i++) {
		difference_squares += pow(each[i].b - each[i].a - (mean.b - mean.a), 2);
		ratio_squares += pow((each[i].b - each[i].a * mean.b / mean.a) / mean.a, 2);
	}
	mean.ns = t_interval(mean.b - mean.a, difference_squares, n);
	mean.share = t_interval(mean.b / mean.a - 1, ratio_squares, n);
	/* One large value of A makes the ratio look certain even if the difference is not. */
	if (mean.share.low > 0 && mean.ns.low < 0)
		mean.share.low = mean.ns.low / mean.a;
	if (mean.share.high < 0 && mean.ns.high > 0)
		mean.share.high = mean.ns.high / mean.a;
	mean.share.low = fmax(mean.share.low, -1);
	return mean;
}

struct lg_line lg_line_fit(const double *x, const double *y, size_t n)
{
	struct lg_line line = {0};
	double xy = 0, xx = 0, greatest = 0;

	for (size_t i = 0; i < n; i++) {
		xy += x[i] * y[i];
		xx += x[i] * x[i];
		greatest = fabs(y[i]) > greatest ? fabs(y[i]) : greatest;
	}
	line.slope = xx > 0 ? xy / xx : 0;
	for (size_t i = 0; i < n && greatest > 0; i++) {
		double off = fabs(y[i] - line.slope * x[i]) / greatest;

		line.worst = off > line.worst ? off : line.worst;
	}
	return line;
}
