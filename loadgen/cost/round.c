#include "loadgen/cost/round.h"

#include <math.h>

#include "loadgen/workload/clock.h"

/* The first request of a slice finds colder caches than the others. */
enum { SLICE_REQUESTS_MIN = 32 };
/* Latency by API has a resolution of 1 %, which keeps its many histograms small. */
enum { API_DIGITS = 2 };
/* In seconds. Replication outlasts a slice by some milliseconds, and reports of CPU time take as long. */
#define LONG_SLICE 0.1

/* A queue would drain between slices, which hides that its observer is too slow for the rate. */
int lg_round_slices(const struct lg_ruler *ruler)
{
	const struct lg_cost_spec *spec = ruler->spec;
	bool is_long = ruler->brokers->n > 1 || lg_meter_is_remote(ruler->brokers);
	double slice = fmax(spec->slice, is_long ? LONG_SLICE : 0);

	return ruler->queued ? 1 : (int)fmax(1, spec->window / fmax(slice, SLICE_REQUESTS_MIN / ruler->rate));
}

/* Continues a window until at least this share of it is done. */
static void run_slice(struct lg_ruler *ruler, int role, struct lg_window *window, double share, struct kt_err *err)
{
	struct lg_window slice = *window;

	slice.role = role;
	slice.enough = llround(share * window->seconds * window->rate) - window->requests;
	if (window->slices > 0) {
		slice.seconds -=
			fmax((double)window->requests / window->rate, (double)window->wall / 1e9 / LG_WINDOW_OVERRUN);
		if (slice.enough <= 0 || slice.seconds <= 0)
			return;
	}
	lg_ruler_measure(ruler, lg_side_of(role), &slice, err);
	if (window->slices == 0)
		window->began = slice.began;
	window->requests += slice.requests;
	window->wall += slice.wall;
	window->cpu += slice.cpu;
	window->threads_cpu += slice.threads_cpu;
	window->slices++;
}

static int run_windows(struct lg_ruler *ruler, struct lg_window *windows, int slices, uint64_t *random,
		       struct kt_err *err)
{
	static const int orders[][LG_ROLES] = {{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}};
	/* With one fixed length, a periodic flush could always fall on the end of a window and delay nothing. */
	double stretch = 0.8 + 0.4 * lg_random_unit(random);

	for (int role = 0; role < LG_ROLES; role++)
		windows[role].seconds *= stretch;
	for (int slice = 1; slice <= slices; slice++) {
		const int *order = orders[lg_random(random) % (sizeof orders / sizeof *orders)];

		for (int i = 0; i < LG_ROLES && !err->code && !lg_stopped(); i++)
			if (order[i] < ruler->roles)
				run_slice(ruler, order[i], &windows[order[i]], (double)slice / slices, err);
	}
	if (lg_stopped())
		kt_fail(err, KT_ETIMEOUT, "stopped");
	return err->code ? err->code : lg_ruler_trim(ruler, err);
}

int lg_round_run_paced(struct lg_round *round, struct lg_ruler *ruler, double seconds, int slices, uint64_t *random,
		       struct kt_err *err)
{
	for (int role = 0; role < LG_ROLES; role++) {
		kh_init_latency(&round->latency[role], err);
		round->paced[role] =
			(struct lg_window){.rate = ruler->rate, .seconds = seconds, .latency = &round->latency[role]};
		for (int api = 0; api < LG_APIS && ruler->spec->workload.name; api++) {
			kh_init(&round->by_api[role][api], KH_LATENCY_LOWEST, KH_LATENCY_HIGHEST, API_DIGITS, err);
			round->paced[role].by_api = round->by_api[role];
		}
	}
	if (run_windows(ruler, round->paced, slices, random, err))
		return err->code;
	for (int role = 0; role < ruler->roles; role++)
		round->mean_latency[role] = kh_mean(&round->latency[role]);
	return 0;
}

int lg_round_run_saturated(struct lg_round *round, struct lg_ruler *ruler, uint64_t *random, struct kt_err *err)
{
	for (int role = 0; role < LG_ROLES; role++)
		round->saturated[role] = (struct lg_window){.seconds = ruler->spec->window / LG_ROLES,
							    .limit = ruler->short_of_memory ? SLICE_REQUESTS_MIN : 0};
	return run_windows(ruler, round->saturated, 1, random, err);
}

void lg_round_fini(struct lg_round *round)
{
	for (int role = 0; role < LG_ROLES; role++) {
		kh_fini(&round->latency[role]);
		for (int api = 0; api < LG_APIS; api++)
			kh_fini(&round->by_api[role][api]);
	}
}

/* ---- slices against whole windows ---- */

/* Without the hook's own threads, which are charged to it whenever they run. */
static void estimate_cpu(const void *data, const size_t *picks, size_t n, double *a, double *b)
{
	const struct lg_round *rounds = data;
	double cpu[2] = {0}, requests[2] = {0};

	for (size_t i = 0; i < n; i++) {
		for (int role = 0; role < LG_ROLES; role++) {
			const struct lg_window *window = &rounds[picks[i]].paced[role];

			cpu[lg_side_of(role)] += window->cpu - window->threads_cpu;
			requests[lg_side_of(role)] += (double)window->requests;
		}
	}
	*a = cpu[LG_A] / requests[LG_A];
	*b = cpu[LG_B] / requests[LG_B];
}

static void estimate_latency(const void *data, const size_t *picks, size_t n, double *a, double *b)
{
	const struct lg_round *rounds = data;

	*a = *b = 0;
	for (size_t i = 0; i < n; i++) {
		*a += rounds[picks[i]].mean_latency[LG_A];
		*b += rounds[picks[i]].mean_latency[LG_B];
	}
}

/* The intervals do not overlap, and the difference matters. */
static bool differ(const struct lg_effect *x, const struct lg_effect *y)
{
	const double tolerance = 0.1;

	return (x->ns.low > y->ns.high || y->ns.low > x->ns.high) &&
	       fabs(x->ns.at - y->ns.at) > tolerance * fabs(y->ns.at);
}

bool lg_slices_distort(const struct lg_round *sliced, const struct lg_round *whole, size_t n)
{
	const double backlog_factor = 2;
	struct lg_effect of_sliced, of_whole;

	if (lg_bootstrap(estimate_cpu, sliced, n, 1, &of_sliced) ||
	    lg_bootstrap(estimate_cpu, whole, n, 1, &of_whole) || differ(&of_sliced, &of_whole))
		return true;
	return lg_bootstrap(estimate_latency, sliced, n, 1, &of_sliced) ||
	       lg_bootstrap(estimate_latency, whole, n, 1, &of_whole) ||
	       1 + of_whole.share.low > backlog_factor * (1 + of_sliced.share.high);
}
