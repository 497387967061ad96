#include "loadgen/cost/starts.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "loadgen/cost/change.h"
#include "loadgen/cost/combine.h"
#include "loadgen/cost/format.h"
#include "loadgen/cost/verdict.h"
#include "loadgen/workload/clock.h"

/* Without --starts: so many, or as many as fit into the time. */
enum { DEFAULT_STARTS = 5, DEFAULT_MINUTES = 15, MINUTE = 60 };
/* Kept in hand for a last start whose warm-up or pause is longer than the others'. */
enum { RESERVE_SECONDS = 60 };

int lg_cost_set_change(struct lg_cost_spec *spec, const struct kt_list *changes, char *const *launcher, size_t nwords,
		       struct kt_err *err)
{
	for (size_t i = 0; i < changes->n; i++)
		if (!kt_is_utf8(changes->v[i]))
			return kt_fail(err, KT_EUSAGE, "--change must be valid UTF-8");
	if (lg_properties_cut(&spec->arena, changes->v, changes->n, &spec->changes, &(struct kt_err){0}))
		return kt_fail(err, KT_EUSAGE, "--change must be NAME=VALUE");
	for (int side = LG_A; side <= LG_B; side++) {
		const char **word = kw_alloc(&spec->arena, (nwords + 2 * changes->n + 1) * sizeof *word);

		if (!word)
			return kt_fail(err, KT_ENOMEM, "out of memory");
		spec->launchers[side] = word;
		for (size_t i = 0; i < nwords; i++)
			*word++ = launcher[i];
		for (size_t i = 0; i < changes->n && side == LG_B; i++) {
			*word++ = "--set";
			*word++ = changes->v[i];
		}
		*word = NULL;
	}
	return 0;
}

static double seconds_since(int64_t time)
{
	return (double)(lg_now() - time) / LG_SECOND;
}

/* What is known of the change goes to `all`, at the first start. */
static int measure_pair(const struct lg_cost_spec *spec, const struct lg_launched brokers[2], struct lg_start start,
			struct lg_cost *pair, struct lg_cost *all, struct kt_err *err)
{
	const struct lg_cost_target target = {.a = brokers[LG_A].ready.bootstrap,
					      .b = brokers[LG_B].ready.bootstrap,
					      .pid_a = brokers[LG_A].pid,
					      .pid_b = brokers[LG_B].pid,
					      .start = start};

	if (start.number == 1 && lg_check_changed_configs(spec, brokers, all, err))
		return err->code;
	if (start.number == 1 && all->doubt && spec->progress) { /* the user may not want to wait for such a result */
		lg_progress_clear();
		fprintf(stderr, "loadgen cost: warning: %s\n", all->doubt);
	}
	if (lg_cost_run(spec, &target, pair, err) == 0 && start.number == 1)
		lg_check_changed_loggers(spec, brokers, all);
	return err->code;
}

/* A starts first, so that a fault of the launcher is not blamed on the change. */
static void run_start(const struct lg_cost_spec *spec, struct lg_start start, struct lg_cost *pair, struct lg_cost *all,
		      struct kt_err *err)
{
	const struct lg_cost_progress progress = {.quiet = !spec->progress, .start = start};
	struct lg_launched brokers[2] = {0};
	int64_t began = lg_now();

	for (int side = LG_A; side <= LG_B && !err->code; side++) {
		lg_progress_say(&progress, side == LG_A ? "waiting for the ready line of broker A"
							: "waiting for the ready line of broker B");
		brokers[side].is_first = start.number == 1;
		lg_launch(&brokers[side], spec, side, err);
	}
	start.launch_seconds = seconds_since(began);
	if (!err->code && measure_pair(spec, brokers, start, pair, all, err) && !lg_stopped())
		for (int side = LG_A; side <= LG_B; side++)
			lg_launched_explain(&brokers[side], side, err);
	lg_launched_stop(&brokers[LG_A]);
	lg_launched_stop(&brokers[LG_B]);
	lg_progress_clear();
	if (!err->code && spec->progress) /* so that a later failure does not lose it */
		fprintf(stderr, "loadgen cost: start %d measured a CPU per request of %s on A and %s on B\n",
			start.number, lg_figure(pair->v->cpu.a, LG_NANOSECONDS).text,
			lg_figure(pair->v->cpu.b, LG_NANOSECONDS).text);
}

static int starts_that_fit(int done, double elapsed, double longest)
{
	double left = DEFAULT_MINUTES * MINUTE - RESERVE_SECONDS - elapsed;

	return (int)fmax(LG_STARTS_MIN, fmin(DEFAULT_STARTS, done + left / longest));
}

/* Returns the number of pairs that were measured. */
static size_t run_starts(const struct lg_cost_spec *spec, struct lg_cost *pairs, struct lg_cost *all,
			 struct kt_err *err)
{
	struct lg_start start = {.of = spec->starts ? spec->starts : DEFAULT_STARTS};
	struct lg_cost_spec next = *spec;
	double elapsed = 0, longest = 0;

	while (start.number < start.of && !err->code) {
		int64_t began = lg_now();

		start.number++;
		run_start(&next, start, &pairs[start.number - 1], all, err);
		/* All pairs get the rate of the first, in another order of windows. */
		next.rate = pairs->rate;
		next.rate_is_default = false;
		next.seed = spec->seed ^ start.number;
		elapsed += seconds_since(began);
		longest = fmax(longest, seconds_since(began));
		start.seconds = elapsed / start.number;
		if (!spec->starts)
			start.of = starts_that_fit(start.number, elapsed, longest);
	}
	if (!spec->starts && start.number < DEFAULT_STARTS)
		json_array_append_new(all->notes, json_sprintf("the run ended after %d starts, because another could "
							       "exceed %d minutes; --starts overrides this limit",
							       start.number, DEFAULT_MINUTES));
	return (size_t)start.number;
}

int lg_cost_run_starts(const struct lg_cost_spec *spec, struct lg_cost *cost, struct kt_err *err)
{
	struct lg_cost *pairs = calloc(LG_STARTS_MAX, sizeof *pairs);
	int64_t began = lg_now();
	size_t n;

	*cost = (struct lg_cost){.why = "", .notes = json_array()};
	if (!pairs)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	n = run_starts(spec, pairs, cost, err);
	if (!err->code && lg_combine_pairs(pairs, n, cost, err) == 0)
		lg_cost_judge(spec, cost);
	cost->cannot_tell = lg_stopped();
	cost->seconds = seconds_since(began);
	for (size_t i = 0; i < n; i++)
		lg_cost_fini(&pairs[i]);
	free(pairs);
	return err->code;
}
