#include "loadgen/cost/rate.h"

#include <math.h>

#include "loadgen/workload/clock.h"

/* A rate counts as reached from this part of it. */
#define REACHED 0.9
/* A chosen rate is this part of the broker's throughput, which leaves room for the plugin and for noise. */
#define UTILIZATION 0.5
/* One stall of the machine must not lower the rate, so it has to be missed in so many windows in a row. */
enum { TRIALS = 2 };

/* Rounds down to one significant digit. */
static double sustainable_rate(double throughput)
{
	double rate = fmax(throughput * UTILIZATION, 1), step = pow(10, floor(log10(rate)));

	return floor(rate / step) * step;
}

int lg_choose_rate(struct lg_ruler *ruler, struct lg_cost *cost, double *cpu, struct kt_err *err)
{
	struct lg_window window = {.rate = ruler->rate, .seconds = ruler->spec->window};
	double best = 0;

	if (!ruler->spec->rate_is_default)
		return 0;
	for (int i = 0; i < TRIALS; i++) {
		if (lg_ruler_measure(ruler, LG_A, &window, err))
			return err->code;
		best = fmax(best, (double)window.requests * LG_SECOND / (double)window.wall);
		if (best >= REACHED * ruler->rate)
			return 0;
	}
	*cpu = window.cpu / (double)window.requests;
	ruler->rate = sustainable_rate(best);
	json_array_append_new(cost->notes,
			      json_sprintf("the rate was lowered to %.0f requests/s, because the baseline (A) "
					   "handled only %.0f of the default %.0f",
					   ruler->rate, best, window.rate));
	return 0;
}

void lg_check_achieved_rates(struct lg_cost *cost)
{
	int side = cost->achieved[LG_A] < REACHED * cost->rate ? LG_A : LG_B;

	if (cost->achieved[side] >= REACHED * cost->rate)
		return;
	snprintf(cost->warning, sizeof cost->warning,
		 "%s handled only %.0f of %.0f requests/s, so requests queued up, which distorts latency and CPU "
		 "time: try --rate %.0f",
		 side == LG_A ? "the baseline (A)" : "the change (B)", cost->achieved[side], cost->rate,
		 sustainable_rate(fmin(cost->achieved[LG_A], cost->achieved[LG_B])));
	cost->doubt = "the broker could not keep up with the request rate: lower --rate";
}
