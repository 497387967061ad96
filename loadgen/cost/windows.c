/* The comparison under load. Rounds at the given rate yield CPU and latency; shorter ones without a rate then yield the
 * maximum throughput. Memory is measured between the two, and a rate sweep comes last. */
#include "loadgen/cost/windows.h"

#include <math.h>
#include <stdlib.h>
#include <sys/param.h>

#include "loadgen/cost/busiest.h"
#include "loadgen/cost/idle.h"
#include "loadgen/cost/memory.h"
#include "loadgen/cost/unseen.h"
#include "loadgen/cost/warm_up.h"
#include "loadgen/cost/profile.h"
#include "loadgen/cost/rate.h"
#include "loadgen/cost/round.h"
#include "loadgen/cost/sweep.h"
#include "loadgen/measure/hist_json.h"
#include "loadgen/traffic/traffic.h"
#include "loadgen/workload/clock.h"

/* Two readings of the baseline's CPU time per request that differ by this factor cast doubt on the result. */
#define BASELINE_DRIFT 1.5

/* A plugin that defers its work gets few rounds of whole windows, so many times as long, up to a limit. */
enum { LONG_WINDOW_FACTOR = 5, LONG_WINDOW_SECONDS = 5, LONG_ROUNDS = 6 };

const char *const lg_percentile_names[LG_PERCENTILES] = {"p50", "p99", "p99.9"};

struct experiment {
	struct lg_ruler *ruler;
	struct lg_cost *cost;
	struct lg_round *rounds, *spare; /* n of each; the latter are not in the result */
	size_t n;
	double window; /* seconds, of a paced one */
	int slices;    /* of such a window */
	uint64_t random;
	int64_t began;
	double trial_cpu; /* if the rate was lowered: A's CPU per request at the rate of ruler->baseline */
	struct lg_busiest busiest;
};

/* ---- measuring ---- */

/* The first third of the rounds also runs in whole windows, to check the slices. */
static size_t pilot_rounds(const struct experiment *experiment)
{
	return experiment->slices > 1 ? MAX(experiment->n / 3, (size_t)LG_ROUNDS_MIN) : 0;
}

static void plan_stages(const struct experiment *experiment)
{
	const struct lg_cost_spec *spec = experiment->ruler->spec;
	double *planned = experiment->ruler->progress.planned;

	planned[LG_STAGE_WARM_UP] = lg_warm_up_seconds(experiment->ruler);
	planned[LG_STAGE_PACED] =
		(double)(experiment->n + pilot_rounds(experiment)) * experiment->ruler->roles * spec->window;
	planned[LG_STAGE_MEMORY] = lg_measures_memory(spec) ? spec->rounds * spec->window : 0; /* one pass */
	planned[LG_STAGE_SATURATED] = spec->rounds * spec->window * experiment->ruler->roles / LG_ROLES;
	planned[LG_STAGE_SWEEP] = spec->nrates > 1 ? spec->nrates * LG_SWEEP_WINDOWS * spec->window : 0;
	planned[LG_STAGE_PROFILE] = spec->profile ? lg_profile_seconds(spec) : 0;
}

static int warm_up(struct experiment *experiment, struct kt_err *err)
{
	struct lg_ruler *ruler = experiment->ruler;

	if (lg_warm_up(ruler, experiment->cost, err) ||
	    lg_choose_rate(ruler, experiment->cost, &experiment->trial_cpu, err))
		return err->code;
	experiment->cost->rate = ruler->rate;
	experiment->cost->connections = ruler->connections;
	experiment->slices = lg_round_slices(ruler);
	memset(ruler->yields, 0, sizeof ruler->yields);
	return lg_ruler_reset(ruler, err);
}

/* How much more CPU per request a side used in all of its windows than in those of the result. Of two brokers, a
 * timer's bursts are not known by their thread, and `deferred` assumes that those in the spare rounds count too. */
static double spare_surplus(const struct experiment *experiment, int side)
{
	const struct lg_usage *used = &experiment->ruler->sides[side].used;
	double cpu = 0, requests = 0;

	if (!experiment->ruler->target->b || !experiment->ruler->has_cpu)
		return 0;
	for (size_t i = 0; i < experiment->n; i++) {
		cpu += experiment->rounds[i].paced[side].cpu;
		requests += (double)experiment->rounds[i].paced[side].requests;
	}
	return (double)used->cpu / (double)used->requests - cpu / requests;
}

/* Spreads the CPU time of each side's threads evenly over its requests. */
static void charge_threads(struct experiment *experiment, int side)
{
	const struct lg_usage *used = &experiment->ruler->sides[side].used;
	double per_request = (double)used->threads_cpu / (double)used->requests +
			     experiment->ruler->sides[side].deferred + spare_surplus(experiment, side);

	for (size_t i = 0; i < experiment->n; i++) {
		for (int role = 0; role < LG_ROLES; role++) {
			struct lg_window *window = &experiment->rounds[i].paced[role];

			if (lg_side_of(role) == side)
				window->cpu += per_request * (double)window->requests - window->threads_cpu;
		}
	}
}

/* Replaces what the round has measured before. */
static int run_round(struct experiment *experiment, struct lg_round *round, int slices, struct kt_err *err)
{
	lg_round_fini(round);
	*round = (struct lg_round){0};
	return lg_round_run_paced(round, experiment->ruler, experiment->window, slices, &experiment->random, err);
}

static void use_whole_windows(struct experiment *experiment)
{
	struct lg_round *sliced = experiment->rounds;

	experiment->rounds = experiment->spare;
	experiment->spare = sliced;
	experiment->slices = 1;
	json_array_append_new(experiment->cost->notes,
			      json_string("alternating between the baseline (A) and the change (B) in short slices "
					  "(--slice) distorted the measurement, so A and B were measured in whole "
					  "windows (--window) instead"));
}

/* A plugin's threads are charged to it whenever they run. But what they set off in the broker, such as the handling
 * of the requests that they send to it, counts for the slice in which it happens, and so partly for A. The pilot
 * rounds are often too noisy to show that, while the threads' own CPU time outside B's slices is plain to see. A whole
 * window is one slice, and can be too short as well. */
static bool has_late_work(const struct experiment *experiment)
{
	const double late_share = 0.15, negligible = 0.02;
	struct lg_ruler *ruler = experiment->ruler;
	const struct lg_side *b = &ruler->sides[LG_B];
	double in_slices = (double)b->used.threads_cpu;
	double all = (double)(lg_ruler_own_cpu(ruler, LG_B) - b->own_cpu_before);

	return !ruler->target->b && ruler->has_cpu && experiment->window / experiment->slices < LONG_WINDOW_SECONDS &&
	       all - in_slices >= late_share * all && all - in_slices > negligible * (double)b->used.cpu;
}

/* Discards the paced rounds so far, and measures long windows instead. */
static int repeat_in_long_windows(struct experiment *experiment, struct kt_err *err)
{
	struct lg_ruler *ruler = experiment->ruler;

	experiment->window =
		fmax(experiment->window, fmin(LONG_WINDOW_FACTOR * experiment->window, LONG_WINDOW_SECONDS));
	experiment->n = MIN(experiment->n, (size_t)LONG_ROUNDS);
	experiment->slices = 1;
	ruler->progress.planned[LG_STAGE_PACED] = (double)experiment->n * ruler->roles * experiment->window;
	json_array_append_new(
		experiment->cost->notes,
		json_sprintf("the plugin's work outlasts a slice, so CPU and latency were measured in %zu "
			     "rounds of whole windows of %.3g s",
			     experiment->n, experiment->window));
	lg_ruler_reset(ruler, err);
	for (size_t i = 0; i < experiment->n && !err->code; i++) {
		lg_progress_round(&ruler->progress, LG_STAGE_PACED, i, experiment->n);
		run_round(experiment, &experiment->rounds[i], 1, err);
	}
	return err->code;
}

/* Two brokers are charged for all rounds since the reset, so the rejected slices must fall before it. */
static int repeat_pilot(struct experiment *experiment, size_t pilot, struct kt_err *err)
{
	lg_ruler_reset(experiment->ruler, err);
	for (size_t i = 0; i < 2 * pilot && !err->code; i++)
		run_round(experiment, i < pilot ? &experiment->spare[i] : &experiment->rounds[i - pilot], 1, err);
	return err->code;
}

static int run_paced(struct experiment *experiment, struct kt_err *err)
{
	size_t pilot = pilot_rounds(experiment);
	struct lg_ruler *ruler = experiment->ruler;
	int64_t ended_cpu = lg_ended_threads_cpu(ruler);

	for (size_t i = 0; i < experiment->n; i++) {
		lg_progress_round(&experiment->ruler->progress, LG_STAGE_PACED, i + MIN(i, pilot),
				  experiment->n + pilot);
		if (i < pilot && run_round(experiment, &experiment->spare[i], 1, err))
			return err->code;
		if (run_round(experiment, &experiment->rounds[i], experiment->slices, err))
			return err->code;
		if (i + 1 >= LG_ROUNDS_MIN && has_late_work(experiment)) {
			ended_cpu = lg_ended_threads_cpu(ruler);
			if (repeat_in_long_windows(experiment, err))
				return err->code;
			break;
		}
		if (i + 1 == pilot && lg_slices_distort(experiment->rounds, experiment->spare, pilot)) {
			use_whole_windows(experiment);
			if (ruler->target->b && repeat_pilot(experiment, pilot, err))
				return err->code;
		}
	}
	experiment->busiest = lg_find_busiest(ruler);
	lg_check_unseen_cpu(ruler, ended_cpu, experiment->cost);
	lg_measure_idle(ruler);
	charge_threads(experiment, LG_A);
	charge_threads(experiment, LG_B);
	return 0;
}

/* B may use a thread that an earlier instance left behind, whose work is not charged to it. At maximum throughput such
 * a thread stands out, because the broker's own need less per request than in their baseline. */
static bool uses_older_threads(const struct experiment *experiment, char name[LG_THREAD_NAME])
{
	const double growth = 2, negligible = 0.02;
	struct lg_ruler *ruler = experiment->ruler;
	double requests = 0, cpu_of_b = 0, factor;

	for (size_t i = 0; i < experiment->n; i++) {
		cpu_of_b += experiment->rounds[i].saturated[LG_B].cpu;
		for (int role = 0; role < LG_ROLES; role++)
			requests += (double)experiment->rounds[i].saturated[role].requests;
	}
	/* What B adds on the request threads is measured. */
	factor = growth * (requests + cpu_of_b / ruler->baseline) / (ruler->spec->rate * ruler->spec->window);
	return (double)lg_meter_above_baseline(ruler->brokers, factor, name) > negligible * cpu_of_b;
}

static int run_saturated(struct experiment *experiment, struct kt_err *err)
{
	int64_t began = lg_now();
	clock_t cpu = clock();
	char name[LG_THREAD_NAME];

	experiment->ruler->dropped = 0;
	lg_meter_read_older(experiment->ruler->brokers);
	for (size_t i = 0; i < experiment->n; i++) {
		lg_progress_round(&experiment->ruler->progress, LG_STAGE_SATURATED, i, experiment->n);
		if (lg_round_run_saturated(&experiment->rounds[i], experiment->ruler, &experiment->random, err))
			return err->code;
	}
	if (!experiment->ruler->short_of_memory && uses_older_threads(experiment, name)) {
		lg_cost_doubt(experiment->cost,
			      "the overhead may be understated, because the change (B) may be using broker threads "
			      "that existed before this run: restart the broker and measure again");
		kt_clean(name);
		json_array_append_new(experiment->cost->notes,
				      json_sprintf("the change (B) may be using broker threads that existed before "
						   "this run; the busiest of them is \"%s\"",
						   name));
	}
	if ((double)(clock() - cpu) / CLOCKS_PER_SEC > 0.9 * (double)(lg_now() - began) / 1e9)
		json_array_append_new(experiment->cost->notes,
				      json_string("the maximum throughput was limited by loadgen's own CPU, not by the "
						  "broker"));
	if (experiment->ruler->dropped > 0)
		json_array_append_new(experiment->cost->notes,
				      json_sprintf("at maximum throughput, the observer's queue overflowed and dropped "
						   "%lld requests",
						   (long long)experiment->ruler->dropped));
	return 0;
}

/* ---- estimates ---- */

struct measure {
	const struct lg_round *rounds;
	double yield; /* of the windows that it uses */
	double (*of)(const struct measure *measure, int role, const size_t *picks, size_t n);
	double percentile;
	enum lg_api api;
	int role; /* that A is compared with */
};

static double cpu_per_request(const struct measure *measure, int role, const size_t *picks, size_t n)
{
	double cpu = 0, requests = 0;

	for (size_t i = 0; i < n; i++) {
		cpu += measure->rounds[picks[i]].paced[role].cpu;
		requests += (double)measure->rounds[picks[i]].paced[role].requests;
	}
	return cpu / requests / measure->yield;
}

static double wall_per_request(const struct measure *measure, int role, const size_t *picks, size_t n)
{
	int64_t wall = 0, requests = 0;

	for (size_t i = 0; i < n; i++) {
		wall += measure->rounds[picks[i]].saturated[role].wall;
		requests += measure->rounds[picks[i]].saturated[role].requests;
	}
	return (double)wall / (double)requests / measure->yield;
}

static double throughput(const struct measure *measure, int role, const size_t *picks, size_t n)
{
	return 1e9 / wall_per_request(measure, role, picks, n);
}

static double latency(const struct measure *measure, int role, const size_t *picks, size_t n)
{
	const struct kh_hist *hists[LG_ROUNDS_MAX] = {NULL};

	for (size_t i = 0; i < n; i++)
		hists[i] = &measure->rounds[picks[i]].latency[role];
	return (double)kh_pooled_percentile(hists, n, measure->percentile);
}

static double api_latency(const struct measure *measure, int role, const size_t *picks, size_t n)
{
	const struct kh_hist *hists[LG_ROUNDS_MAX] = {NULL};

	for (size_t i = 0; i < n; i++)
		hists[i] = &measure->rounds[picks[i]].by_api[role][measure->api];
	return (double)kh_pooled_percentile(hists, n, measure->percentile);
}

static void estimate(const void *data, const size_t *picks, size_t n, double *a, double *b)
{
	const struct measure *measure = data;

	*a = measure->of(measure, LG_A, picks, n);
	*b = measure->of(measure, measure->role, picks, n);
}

static void compare(const struct experiment *experiment, struct measure measure, struct lg_effect *effect,
		    struct lg_effect *same, struct kt_err *err)
{
	measure.rounds = experiment->rounds;
	for (measure.role = LG_B; measure.role < experiment->ruler->roles; measure.role++)
		if (lg_bootstrap(estimate, &measure, experiment->n, experiment->random,
				 measure.role == LG_B ? effect : same))
			kt_fail(err, KT_ENOMEM, "out of memory");
}

/* Did A need half as much CPU again in the first quarter of the rounds as in the last? */
static bool is_warming(const struct experiment *experiment)
{
	size_t n = experiment->n / 4, first[LG_ROUNDS_MAX] = {0}, last[LG_ROUNDS_MAX] = {0};
	struct measure measure = {.rounds = experiment->rounds, .yield = 1};

	for (size_t i = 0; i < n; i++) {
		first[i] = i;
		last[i] = experiment->n - 1 - i;
	}
	return cpu_per_request(&measure, LG_A, first, n) > BASELINE_DRIFT * cpu_per_request(&measure, LG_A, last, n);
}

static void compare_all(const struct experiment *experiment, struct lg_comparison *out, struct kt_err *err)
{
	double unpaced_yield = lg_ruler_yield(experiment->ruler, false);

	compare(experiment, (struct measure){.of = cpu_per_request, .yield = experiment->cost->yield}, &out->cpu,
		&out->cpu_same, err);
	compare(experiment, (struct measure){.of = wall_per_request, .yield = unpaced_yield}, &out->wall,
		&out->wall_same, err);
	compare(experiment, (struct measure){.of = throughput, .yield = unpaced_yield}, &out->throughput,
		&out->throughput_same, err);
	for (size_t i = 0; i < experiment->n; i++)
		for (int role = 0; role < LG_ROLES; role++)
			kh_cumulate(&experiment->rounds[i].latency[role]);
	for (int i = 0; i < LG_PERCENTILES; i++) {
		struct measure measure = {.of = latency, .percentile = strtod(lg_percentile_names[i] + 1, NULL)};

		compare(experiment, measure, &out->latency[i], &out->latency_same[i], err);
	}
}

/* Uses the rounds in which every role sent the API, because a resample could otherwise have no latency. */
static void compare_api(const struct experiment *experiment, enum lg_api api, struct lg_api_latency *out,
			struct kt_err *err)
{
	struct experiment usable = {.ruler = experiment->ruler,
				    .rounds = calloc(experiment->n, sizeof *usable.rounds),
				    .random = experiment->random};
	struct measure measure = {.of = api_latency, .api = api, .percentile = 50};
	double requests = 0, all = 0;

	if (!usable.rounds) {
		kt_fail(err, KT_ENOMEM, "out of memory");
		return;
	}
	for (struct lg_round *round = experiment->rounds; round < experiment->rounds + experiment->n; round++) {
		int roles = 0;

		for (int role = 0; role < LG_ROLES; role++) {
			requests += (double)round->by_api[role][api].total;
			all += (double)round->paced[role].requests * experiment->cost->yield;
			roles += round->by_api[role][api].total > 0;
		}
		for (int role = 0; role < LG_ROLES && roles == experiment->ruler->roles; role++)
			kh_cumulate(&round->by_api[role][api]);
		if (roles == experiment->ruler->roles)
			usable.rounds[usable.n++] = *round;
	}
	if (usable.n >= LG_ROUNDS_MIN) {
		out->share = requests / all;
		compare(&usable, measure, &out->p50, &out->p50_same, err);
		measure.percentile = 99;
		compare(&usable, measure, &out->p99, &out->p99_same, err);
	}
	free(usable.rounds);
}

/* An API without a latency rules out a pass, unless it is sent less than once a second, as many are in real traffic. */
static void compare_apis(const struct experiment *experiment, struct kt_err *err)
{
	const struct lg_traffic *traffic = experiment->ruler->sides[LG_B].blocks->traffic;
	struct lg_cost *cost = experiment->cost;
	char missing[LG_APIS * 24] = "";
	bool matters = false;

	for (int api = 0; api < LG_APIS && traffic; api++) {
		size_t n = strlen(missing);

		compare_api(experiment, (enum lg_api)api, &cost->apis[api], err);
		if (cost->apis[api].share > 0 || lg_traffic_share(traffic, (enum lg_api)api) == 0)
			continue;
		snprintf(missing + n, sizeof missing - n, "%s%s", n > 0 ? ", " : "", kw_api_name(lg_api_keys[api]));
		matters |= lg_traffic_share(traffic, (enum lg_api)api) * cost->rate >= 1;
	}
	if (!*missing)
		return;
	if (matters)
		cost->doubt = "no latency was measured for one of the workload's APIs";
	json_array_append_new(cost->notes,
			      json_sprintf("too few %s requests to measure their latency: raise --window, or raise "
					   "their share in the workload",
					   missing));
}

/* ---- details for the plots ---- */

static json_t *window_json(const struct experiment *experiment, int role, const struct lg_window *window)
{
	double requests = (double)window->requests * lg_ruler_yield(experiment->ruler, window->rate > 0);
	json_t *json =
		json_pack("{s:s, s:f, s:I}", "variant", role == LG_B ? "B" : "A", "at",
			  (double)(window->began - experiment->began) / 1e9, "requests", (json_int_t)llround(requests));

	if (window->rate == 0) {
		json_object_set_new(json, "throughput", json_real(requests * 1e9 / (double)window->wall));
		return json;
	}
	if (experiment->ruler->has_cpu)
		json_object_set_new(json, "cpu", json_real(window->cpu / requests));
	json_object_set_new(json, "slices", json_integer(window->slices));
	lg_hist_put_percentiles(json, window->latency);
	return json;
}

/* The latencies of all windows of a role. Also sets its achieved rate. */
static json_t *latency_json(const struct experiment *experiment, int role, struct kt_err *err)
{
	double seconds = 0, requests = 0;
	struct kh_hist sum;
	json_t *json;

	if (kh_init_latency(&sum, err))
		return NULL;
	for (size_t i = 0; i < experiment->n; i++) {
		kh_add(&sum, &experiment->rounds[i].latency[role], err);
		seconds += (double)experiment->rounds[i].paced[role].wall / 1e9;
		requests += (double)experiment->rounds[i].paced[role].requests;
	}
	experiment->cost->achieved[role] = fmin(requests / seconds, experiment->ruler->rate);
	json = lg_hist_json(&sum);
	kh_fini(&sum);
	return json;
}

static json_t *details_json(const struct experiment *experiment, struct kt_err *err)
{
	json_t *windows = json_array();

	for (size_t i = 0; i < experiment->n; i++) {
		for (int role = 0; role < experiment->ruler->roles; role++) {
			json_array_append_new(windows,
					      window_json(experiment, role, &experiment->rounds[i].paced[role]));
			json_array_append_new(windows,
					      window_json(experiment, role, &experiment->rounds[i].saturated[role]));
		}
	}
	return json_pack("{s:f, s:f, s:i, s:i, s:f, s:o, s:{s:o, s:o}}", "rate", experiment->ruler->rate, "servedRate",
			 experiment->ruler->rate * experiment->cost->yield, "connections",
			 experiment->ruler->connections, "rounds", (int)experiment->n, "window", experiment->window,
			 "windows", windows, "latencyNs", "a", latency_json(experiment, LG_A, err), "b",
			 latency_json(experiment, LG_B, err));
}

int lg_compare_under_load(struct lg_ruler *ruler, struct lg_comparison *comparison, struct lg_cost *cost,
			  struct kt_err *err)
{
	struct experiment experiment = {.ruler = ruler,
					.cost = cost,
					.n = (size_t)ruler->spec->rounds,
					.window = ruler->spec->window,
					.slices = lg_round_slices(ruler),
					.random = (uint64_t)ruler->spec->seed,
					.began = lg_now()};
	struct lg_round *all = calloc(2 * experiment.n, sizeof *all);

	if (!all)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	experiment.rounds = all;
	experiment.spare = all + experiment.n;
	plan_stages(&experiment);
	if (warm_up(&experiment, err) == 0 && run_paced(&experiment, err) == 0 &&
	    lg_measure_memory(ruler, ruler->queued || ruler->sides[LG_B].threads > 0, cost, err) == 0 &&
	    run_saturated(&experiment, err) == 0) {
		json_decref(cost->details); /* of an earlier dose */
		cost->yield = lg_ruler_yield(ruler, true);
		cost->details = details_json(&experiment, err);
		lg_check_achieved_rates(cost);
		compare_all(&experiment, comparison, err);
		compare_apis(&experiment, err);
		cost->cluster = lg_cluster_load(ruler, &experiment.busiest, comparison->cpu.ns.at * cost->yield);
		for (int side = LG_A; side <= LG_B; side++)
			cost->stalls[side] = ruler->sides[side].stalls;
		if (is_warming(&experiment))
			lg_cost_doubt(cost, "the broker was still warming up: raise --warm-up");
		if (!ruler->target->b &&
		    (cost->rate < ruler->spec->rate ? experiment.trial_cpu : comparison->cpu.a * cost->yield) >
			    BASELINE_DRIFT * ruler->baseline)
			lg_cost_doubt(
				cost,
				"the overhead may be understated: the baseline (A) used more CPU after the change "
				"(B) was installed than before, so A's CPU time may include some of B's work");
		if (!err->code && ruler->spec->nrates > 1 && !ruler->short_of_memory)
			lg_sweep_rates(ruler, cost, err);
	}
	for (int i = 0; i < 2 * ruler->spec->rounds; i++)
		lg_round_fini(&all[i]);
	free(all);
	return err->code;
}
