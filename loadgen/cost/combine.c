#include "loadgen/cost/combine.h"

#include <math.h>
#include <string.h>

#include "loadgen/measure/hist_json.h"
#include "loadgen/run/members.h"

/* A starts first, so while the JVMs are warming up it leads in every pair, which their spread does not show. Noise then
 * counts as at least this share. */
#define UNSETTLED_NOISE 1.0

struct combination {
	struct lg_cost *pairs;
	size_t n;
	struct lg_cost *cost;
};

/* The share by which equal brokers could differ. It is the spread between the pairs, without the part that grows with
 * B's overhead. A few pairs can agree by accident, so it is at least the error that their own rounds show. */
static double noise_of(const struct combination *all, const struct lg_effect *mean, const struct lg_effect *each)
{
	double between = mean->share.high - mean->share.at, within = 0;

	for (size_t i = 0; i < all->n; i++)
		within = hypot(within, (each[i].share.high - each[i].share.low) / 2 / (double)all->n);
	return fmax(fmax(between, within) / fmax(1 + mean->share.at, 1), all->cost->unsettled ? UNSETTLED_NOISE : 0);
}

/* An effect, and the comparison of A with A that shows its noise. `same` may be NULL. */
struct measure {
	struct lg_effect *effect, *same;
};

/* Finds a measure in a result. `index` is an API or a percentile. */
typedef struct measure measure_fn(struct lg_cost *cost, int index);

enum average { CPU, WALL, THROUGHPUT, TIMER, AVERAGES };

static struct measure average(struct lg_cost *cost, int index)
{
	struct lg_comparison *one = &cost->v[0];
	const struct measure measures[AVERAGES] = {
		[CPU] = {&one->cpu, &one->cpu_same},
		[WALL] = {&one->wall, &one->wall_same},
		[THROUGHPUT] = {&one->throughput, &one->throughput_same},
		[TIMER] = {&cost->timer, NULL},
	};

	return measures[index];
}

static struct measure percentile(struct lg_cost *cost, int index)
{
	return (struct measure){&cost->v[0].latency[index], &cost->v[0].latency_same[index]};
}

static struct measure api_p50(struct lg_cost *cost, int api)
{
	return (struct measure){&cost->apis[api].p50, &cost->apis[api].p50_same};
}

static struct measure api_p99(struct lg_cost *cost, int api)
{
	return (struct measure){&cost->apis[api].p99, &cost->apis[api].p99_same};
}

/* Computes a measure of all->cost from the same measure of each pair. */
static void combine(const struct combination *all, measure_fn *measure, int index)
{
	struct lg_effect *effect = measure(all->cost, index).effect, *same = measure(all->cost, index).same;
	struct lg_effect each[LG_STARTS_MAX] = {0};
	double noise;

	for (size_t i = 0; i < all->n; i++)
		each[i] = *measure(&all->pairs[i], index).effect;
	*effect = lg_paired_t(each, all->n);
	if (!same)
		return;
	noise = noise_of(all, effect, each);
	*same = (struct lg_effect){.a = effect->a,
				   .b = effect->a,
				   .ns = {0, -noise * effect->a, noise * effect->a},
				   .share = {0, -noise, noise},
				   .n = all->n};
}

/* A pair that lacks an API of the workload has a doubt for that. */
static void combine_api(const struct combination *all, int api)
{
	for (size_t i = 0; i < all->n; i++)
		if (all->pairs[i].apis[api].share == 0)
			return;
	all->cost->apis[api].share = all->pairs->apis[api].share;
	combine(all, api_p50, api);
	combine(all, api_p99, api);
}

static void add_new_notes(json_t *notes, const json_t *more)
{
	json_t *note;
	size_t i;

	json_array_foreach (more, i, note) {
		size_t at = 0;

		while (at < json_array_size(notes) && !json_equal(json_array_get(notes, at), note))
			at++;
		if (at == json_array_size(notes))
			json_array_append(notes, note);
	}
}

/* A pair adds only its share of the stalls, so that one bad JVM does not look like a stall that recurs. */
static void add_pair(const struct combination *all, const struct lg_cost *pair)
{
	struct lg_cost *cost = all->cost;

	for (int side = LG_A; side <= LG_B; side++) {
		for (size_t i = 0; i * all->n < LG_STALLS; i++)
			lg_stalls_add(&cost->stalls[side], pair->stalls[side].longest[i]);
		cost->achieved[side] += pair->achieved[side] / (double)all->n;
	}
	cost->throttled |= pair->throttled;
	cost->doubt = cost->doubt ? cost->doubt : pair->doubt;
	cost->unconfirmed = cost->unconfirmed ? cost->unconfirmed : pair->unconfirmed;
	if (*pair->warning)
		memcpy(cost->warning, pair->warning, sizeof cost->warning);
	add_new_notes(cost->notes, pair->notes);
}

static json_t *latency_json(const struct combination *all, const char *side, struct kt_err *err)
{
	struct kh_hist sum;
	json_t *json;

	if (kh_init_latency(&sum, err))
		return NULL;
	for (size_t i = 0; i < all->n; i++)
		lg_hist_add_json(&sum, json_object_get(json_object_get(all->pairs[i].details, "latencyNs"), side), err);
	json = lg_hist_json(&sum);
	kh_fini(&sum);
	return json;
}

/* The windows of the pairs follow each other on one time axis. */
static json_t *details_json(const struct combination *all, struct kt_err *err)
{
	json_t *details = json_copy(all->pairs->details), *windows = json_array(), *starts = json_array(), *window;
	double began = 0;
	size_t i;

	for (const struct lg_cost *pair = all->pairs; pair < all->pairs + all->n; pair++) {
		json_array_foreach (json_object_get(pair->details, "windows"), i, window) {
			json_t *moved = json_copy(window);

			json_object_set_new(moved, "at", json_real(began + lg_number(window, "at")));
			json_array_append_new(windows, moved);
		}
		json_array_append_new(starts, json_pack("{s:f, s:f}", "aNs", pair->v->cpu.a, "bNs", pair->v->cpu.b));
		began += pair->seconds;
	}
	json_object_update_new(details,
			       json_pack("{s:o, s:o, s:{s:o, s:o}}", "windows", windows, "starts", starts, "latencyNs",
					 "a", latency_json(all, "a", err), "b", latency_json(all, "b", err)));
	return details;
}

/* A few unsettled pairs only widen the spread. */
static void check_warm_ups(const struct combination *all)
{
	size_t unsettled = 0;

	for (size_t i = 0; i < all->n; i++)
		unsettled += all->pairs[i].unsettled;
	all->cost->unsettled = 2 * unsettled > all->n;
	if (unsettled > 0)
		json_array_append_new(
			all->cost->notes,
			json_sprintf("in %zu of %zu starts, a JVM had not settled after the warm-up: raise --warm-up",
				     unsettled, all->n));
}

int lg_combine_pairs(struct lg_cost *pairs, size_t n, struct lg_cost *cost, struct kt_err *err)
{
	const struct combination all = {pairs, n, cost};

	cost->n = 1;
	cost->has_cpu = pairs->has_cpu;
	cost->rate = pairs->rate;
	cost->connections = pairs->connections;
	cost->yield = pairs->yield;
	check_warm_ups(&all);
	for (int i = 0; i < AVERAGES; i++)
		combine(&all, average, i);
	for (int i = 0; i < LG_PERCENTILES; i++)
		combine(&all, percentile, i);
	for (int api = 0; api < LG_APIS; api++)
		combine_api(&all, api);
	for (size_t i = 0; i < n; i++)
		add_pair(&all, &pairs[i]);
	cost->details = details_json(&all, err);
	return err->code;
}
