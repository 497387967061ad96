/* A plain average would be wrong twice. The trace may begin with work that the last requests left behind, and it holds
 * a fractional number of a slow timer's periods. So the largest bursts are examined. If they recur throughout the
 * trace, the average runs from the beginning of the first to that of the last. Otherwise they are erased, and the next
 * smaller ones are examined. Beginnings follow the clock, whereas ends depend on how busy the machine is. */
#include "loadgen/cost/timer.h"

#include <math.h>
#include <stdbool.h>
#include <sys/param.h>

enum { PASSES = 4 };
/* A busy machine interrupts a burst, so ticks are averaged over one in so many parts of the trace. */
enum { SMOOTHING_PARTS = 48 };
/* Bursts from this part of the largest one's size count as its repeats. */
#define SIMILAR 0.5
/* Bursts have ceased after this multiple of the longest gap between them. */
#define OVERDUE 1.5
/* A burst with less than this part of the trace's CPU time is taken for noise in steady work. */
#define INSIGNIFICANT 0.05

/* Consecutive busy ticks. */
struct burst {
	size_t begin, end;
	double cpu; /* above the mean */
};

/* The largest burst and its repeats. */
struct series {
	double mean; /* of the trace */
	struct burst largest;
	double cpu, ticks; /* in all of them */
	size_t end;
	size_t count, first, last, longest_gap; /* of the beginnings, except for a burst that was already under way */
};

static double sum(const double *ticks, size_t begin, size_t end)
{
	double cpu = 0;

	for (size_t i = begin; i < end; i++)
		cpu += ticks[i];
	return cpu;
}

/* The average looks back, which keeps the beginning of a burst exact. */
static bool is_busy(const double *ticks, size_t n, double mean, size_t i)
{
	size_t width = MIN(n / SMOOTHING_PARTS, i) + 1;

	return sum(ticks, i + 1 - width, i + 1) > mean * (double)width;
}

static bool next_burst(const double *ticks, size_t n, double mean, struct burst *burst)
{
	for (burst->begin = burst->end; burst->begin < n && !is_busy(ticks, n, mean, burst->begin);)
		burst->begin++;
	for (burst->end = burst->begin; burst->end < n && is_busy(ticks, n, mean, burst->end);)
		burst->end++;
	burst->cpu = sum(ticks, burst->begin, burst->end) - mean * (double)(burst->end - burst->begin);
	return burst->begin < n;
}

static struct series find_series(const double *ticks, size_t n)
{
	struct series series = {.mean = sum(ticks, 0, n) / (double)n};

	for (struct burst burst = {0}; next_burst(ticks, n, series.mean, &burst);)
		if (burst.cpu > series.largest.cpu)
			series.largest = burst;
	for (struct burst burst = {0}; next_burst(ticks, n, series.mean, &burst);) {
		if (burst.cpu < SIMILAR * series.largest.cpu)
			continue;
		series.cpu += sum(ticks, burst.begin, burst.end);
		series.ticks += (double)(burst.end - burst.begin);
		series.end = burst.end;
		if (burst.begin <= n / SMOOTHING_PARTS)
			continue;
		if (series.count++ == 0)
			series.first = burst.begin;
		else
			series.longest_gap = MAX(series.longest_gap, burst.begin - series.last);
		series.last = burst.begin;
	}
	return series;
}

/* An erased backlog may have hidden the bursts of the first half. */
static bool recurs(const struct series *series, size_t n)
{
	double overdue = OVERDUE * (double)series->longest_gap;

	return series->count > 1 && (double)(n - series->last) <= overdue &&
	       (double)series->first <= fmax(overdue, (double)n / 2);
}

/* Lowers the series to the level of the other ticks. */
static void erase(double *ticks, size_t n, const struct series *series)
{
	double level = (sum(ticks, 0, n) - series->cpu) / fmax((double)n - series->ticks, 1);

	for (struct burst burst = {0}; next_burst(ticks, n, series->mean, &burst);)
		for (size_t i = burst.begin; i < burst.end && burst.cpu >= SIMILAR * series->largest.cpu; i++)
			ticks[i] = level;
}

/* Repeats the whole periods backwards in time, which keeps the timer's phase. */
static void extrapolate(const double *ticks, size_t n, const struct series *series, double earlier,
			struct lg_timer *timer)
{
	size_t span = series->last - series->first, length = series->last + (size_t)llround(earlier);
	size_t rest = length % span;

	timer->per_tick = sum(ticks, series->first, series->last) / (double)span;
	timer->total = timer->per_tick * (double)(length - rest) + sum(ticks, series->last - rest, n);
}

struct lg_timer lg_timer_find(double *ticks, size_t n, double earlier)
{
	struct lg_timer timer = {0};

	for (int pass = 0; pass < PASSES; pass++) {
		struct series series = find_series(ticks, n);

		if (recurs(&series, n)) {
			extrapolate(ticks, n, &series, earlier, &timer);
			return timer;
		}
		if (series.largest.cpu < INSIGNIFICANT * series.mean * (double)n)
			break;
		if (pass == 0) {
			timer.lone_cpu = series.cpu;
			timer.lone_end = series.end;
		}
		erase(ticks, n, &series);
	}
	timer.per_tick = sum(ticks, 0, n) / (double)n;
	timer.total = timer.per_tick * ((double)n + earlier);
	return timer;
}
