#include "loadgen/cost/sweep.h"

#include "loadgen/measure/hist_json.h"
#include "loadgen/workload/clock.h"

/* The sums of one variant's windows at one rate. */
struct point {
	struct kh_hist latency;
	double requests, answered, seconds, cpu;
	int64_t dropped;
	int missed; /* windows that did not reach the rate */
};

static int run_window(struct lg_ruler *ruler, int side, double rate, struct point *point, struct kt_err *err)
{
	const double reached = 0.95;
	struct lg_window window = {
		.rate = rate, .seconds = ruler->spec->window, .latency = &point->latency, .may_drop = true};
	int64_t dropped = ruler->dropped;
	double seconds;

	if (lg_ruler_measure(ruler, side, &window, err) || lg_ruler_trim(ruler, err))
		return err->code;
	seconds = (double)window.wall / 1e9;
	seconds = seconds > window.seconds ? seconds : window.seconds;
	point->requests += (double)window.requests;
	point->answered += (double)window.answered;
	point->seconds += seconds;
	point->cpu += window.cpu;
	point->dropped += ruler->dropped - dropped;
	point->missed += (double)window.requests / seconds < reached * rate;
	return lg_stopped() ? kt_fail(err, KT_ETIMEOUT, "stopped") : 0;
}

/* One stall of the machine is no saturation: most windows must miss the rate. */
static bool is_saturated(const struct point *point)
{
	return point->missed > LG_SWEEP_WINDOWS / 4 || point->dropped > 0;
}

static json_t *point_json(const struct lg_ruler *ruler, const struct point *point, double yield)
{
	json_t *json = json_pack("{s:f, s:b, s:I}", "throughput", point->requests / point->seconds, "saturated",
				 is_saturated(point), "dropped", (json_int_t)point->dropped);

	if (ruler->has_cpu)
		json_object_set_new(json, "cpu", json_real(point->cpu / point->requests / yield));
	lg_hist_put_percentiles(json, &point->latency);
	return json;
}

static void run_rate(struct lg_ruler *ruler, double rate, json_t *sweep, struct kt_err *err)
{
	static const char *const names[] = {"a", "b"};
	json_t *saturates = json_object_get(sweep, "saturatesAt"), *entry = json_pack("{s:f}", "rate", rate);
	struct point points[2] = {0};

	kh_init_latency(&points[LG_A].latency, err);
	kh_init_latency(&points[LG_B].latency, err);
	for (int i = 0; i < LG_SWEEP_WINDOWS && !err->code; i++) {
		int side = (i + 1) / 2 % 2;

		run_window(ruler, side, rate, &points[side], err);
	}
	for (int side = LG_A; side <= LG_B; side++) {
		if (!err->code)
			json_object_set_new(
				entry, names[side],
				point_json(ruler, &points[side], points[LG_A].answered / points[LG_A].requests));
		if (is_saturated(&points[side]) && json_is_null(json_object_get(saturates, names[side])))
			json_object_set_new(saturates, names[side], json_real(rate));
		kh_fini(&points[side].latency);
	}
	json_array_append_new(json_object_get(sweep, "rates"), entry);
}

int lg_sweep_rates(struct lg_ruler *ruler, struct lg_cost *cost, struct kt_err *err)
{
	const struct lg_cost_spec *spec = ruler->spec;
	json_t *sweep = json_pack("{s:[], s:{s:n, s:n}}", "rates", "saturatesAt", "a", "b");

	for (int i = 0; i < spec->nrates && !err->code; i++) {
		lg_progress_round(&ruler->progress, LG_STAGE_SWEEP, (size_t)i, (size_t)spec->nrates);
		run_rate(ruler, spec->rates[i], sweep, err);
	}
	json_object_set_new(cost->details, "sweep", sweep);
	return err->code;
}
