/* The statistics of a comparison. They compare the totals of A and B, because a median would hide a rare flush. */
#ifndef KASSAY_LOADGEN_QUADS_H
#define KASSAY_LOADGEN_QUADS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct lg_interval {
	double at, low, high;        /* the estimate, and the 95 % interval around it */
};

struct lg_effect {
	double a, b;                 /* ns, or requests per second */
	struct lg_interval ns;       /* B - A */
	struct lg_interval share;    /* B / A - 1 */
	size_t n;                    /* rounds or starts */
	bool by_t_test;              /* not by the bootstrap */
};

/* Computes a measure of A and of B from the n picked rounds; a round may be picked several times. */
typedef void lg_estimate_fn(const void *data, const size_t *picks, size_t n, double *a, double *b);
/* Percentile bootstrap over n >= 2 rounds, widened as Student's t is for a small n. KT_ENOMEM. */
int lg_bootstrap(lg_estimate_fn *estimate, const void *data, size_t n, uint64_t seed, struct lg_effect *effect);

/* The means of n >= 2 independent results, with the intervals of a paired t-test. Too few for a bootstrap will do. */
struct lg_effect lg_paired_t(const struct lg_effect *each, size_t n);

/* The line through the origin that fits y best, and how far the worst point is from it, as a share of the greatest
 * y. */
struct lg_line {
	double slope, worst;
};

struct lg_line lg_line_fit(const double *x, const double *y, size_t n);

#endif
