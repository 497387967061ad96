#include "loadgen/cost/cost.h"

#include <stdlib.h>

#include "lib/text/opt.h"
#include "loadgen/workload/clock.h"
#include "loadgen/run/run.h"
#include "loadgen/cost/idle.h"
#include "loadgen/cost/plugin_error.h"
#include "loadgen/cost/process.h"
#include "loadgen/cost/profile.h"
#include "loadgen/cost/verdict.h"
#include "loadgen/cost/windows.h"

enum {
	TRIM_EVERY = 32,               /* quads between two deletions of what was produced */
	REPEATS = 1000,                /* quads that may be measured again, beside as many as there are to be */
};

/* Two variants that are compared: A and B. */
struct pair {
	struct lg_ruler *ruler;
	struct lg_cost *cost;
	const struct lg_variant *variants[2];
	uint64_t random;
};

/* Measurements of one comparison; same: A against A. */
struct quads {
	struct lg_quad *cpu, *wall, *cpu_same, *wall_same;
};

/* ---- quads ---- */

static bool is_sound(const struct lg_quad *quad)
{
	for (int i = 0; i < LG_QUAD; i++)
		if (quad->ns[i] <= 0)
			return false;
	return true;
}

/* a, b: which variants the blocks of A and of B are. */
static int try_quad(struct pair *pair, int a, int b, struct lg_quad *cpu, struct lg_quad *wall, struct kt_err *err)
{
	lg_quad_order(cpu, &pair->random);
	*wall = *cpu;
	for (int i = 0; i < LG_QUAD; i++) {
		struct lg_window block = {0};

		if (lg_ruler_measure(pair->ruler, cpu->b[i] ? b : a, &block, err))
			return err->code;
		cpu->ns[i] = block.cpu / (double)block.requests;
		wall->ns[i] = (double)block.wall / (double)block.requests;
	}
	return 0;
}

/* No fault of the broker's: what was measured so far says nothing. */
static int give_up(struct lg_cost *cost, struct kt_err *err)
{
	cost->cannot_tell = true;
	return err->code;
}

/* Now and then, when a thread of the broker ends, Linux lets its CPU clock stand or go back for another process that
 * reads it: such a quad is measured again, and counted. */
static int measure_quad(struct pair *pair, int a, int b, struct lg_quad *cpu, struct lg_quad *wall, struct kt_err *err)
{
	while (try_quad(pair, a, b, cpu, wall, err) == 0) {
		if (is_sound(cpu))
			return 0;
		if (++pair->cost->repeated > pair->ruler->spec->quads + REPEATS) {
			kt_fail(err, KT_ETIMEOUT,
				"the broker's CPU time did not advance during a burst of requests, so the burst is too "
				"short to measure: raise \"block\" (requests per burst) in the scenario file");
			return give_up(pair->cost, err);
		}
	}
	return err->code;
}

/* ---- a comparison ---- */

static int judge(const struct quads *quads, size_t n, uint64_t seed, struct lg_comparison *comparison,
		 struct kt_err *err)
{
	if (lg_quads_judge(quads->cpu, n, seed, &comparison->cpu) ||
	    lg_quads_judge(quads->wall, n, seed, &comparison->wall) ||
	    lg_quads_judge(quads->cpu_same, n, seed, &comparison->cpu_same) ||
	    lg_quads_judge(quads->wall_same, n, seed, &comparison->wall_same))
		return kt_fail(err, KT_ENOMEM, "out of memory");
	return 0;
}

/* A quad of the comparison and one of the same against the same in turn, so that both meet the same weather. Of two
 * brokers either gets its turn at the latter, so that both have the same to do. */
static int measure_both(struct pair *pair, size_t i, const struct quads *quads, struct kt_err *err)
{
	int same = pair->ruler->target->b && i % 2;

	if (measure_quad(pair, 0, 1, &quads->cpu[i], &quads->wall[i], err) == 0 &&
	    measure_quad(pair, same, same, &quads->cpu_same[i], &quads->wall_same[i], err) == 0 &&
	    i % TRIM_EVERY == 0)
		lg_ruler_trim(pair->ruler, err);
	return err->code;
}

static int measure_all(struct pair *pair, const struct quads *quads, size_t n, struct kt_err *err)
{
	size_t warm_up = (size_t)pair->ruler->spec->warm_up;

	for (size_t i = 0; i < warm_up + n; i++) {
		if (i == warm_up && lg_ruler_reset(pair->ruler, err))
			return err->code;
		if (!lg_stopped() && measure_both(pair, i < warm_up ? i % n : i - warm_up, quads, err) && !lg_stopped())
			return err->code;
		if (lg_stopped()) {
			*err = (struct kt_err){0};
			kt_fail(err, KT_ETIMEOUT,
				"the measurement was stopped after %zu of %zu comparisons of the baseline (A) with the "
				"change (B)",
				i > warm_up ? i - warm_up : 0, n);
			return give_up(pair->cost, err);
		}
	}
	return 0;
}

static void add_deferred(struct lg_ruler *ruler, const struct quads *quads, size_t n)
{
	double a = ruler->sides[LG_A].deferred, b = ruler->sides[LG_B].deferred;

	for (size_t i = 0; i < n; i++) {
		for (int at = 0; at < LG_QUAD; at++) {
			quads->cpu[i].ns[at] += quads->cpu[i].b[at] ? b : a;
			quads->cpu_same[i].ns[at] += a;
		}
	}
}

static int compare_blocks(struct pair *pair, struct lg_comparison *comparison, struct kt_err *err)
{
	size_t n = (size_t)pair->ruler->spec->quads;
	struct lg_quad *all = calloc(4 * n, sizeof *all);
	struct quads quads = {all, all + n, all + 2 * n, all + 3 * n};

	if (!all)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	if (measure_all(pair, &quads, n, err) == 0) {
		lg_measure_idle(pair->ruler);
		add_deferred(pair->ruler, &quads, n);
		judge(&quads, n, (uint64_t)pair->ruler->spec->seed, comparison, err);
	}
	free(all);
	return err->code;
}

static int compare(struct pair *pair, struct lg_comparison *comparison, struct kt_err *err)
{
	if (pair->ruler->spec->rate > 0)
		lg_progress_say(&pair->ruler->progress, "setting up the clients and both variants");
	if (lg_ruler_meet(pair->ruler, pair->variants, err) || lg_check_changed_observers(pair->ruler, err))
		return lg_stopped() ? give_up(pair->cost, err) : err->code;
	if (pair->ruler->spec->rate > 0)
		return lg_compare_under_load(pair->ruler, pair->cost, err);
	return compare_blocks(pair, comparison, err);
}

/* ---- doses ---- */

static int make_dose(int us, const char *mode, struct lg_variant *variant, struct kt_err *err)
{
	char text[16];

	snprintf(text, sizeof text, "%d", us);
	*variant = (struct lg_variant){
		.classes = "SlowObserver", .mode = mode,
		.options = json_pack("{s:s, s:s}", "SlowObserver.us", text, "SlowObserver.busy", "true"),
	};
	return variant->options ? 0 : kt_fail(err, KT_ENOMEM, "out of memory");
}

static int compare_doses(struct pair *pair, struct kt_err *err)
{
	const struct lg_cost_spec *spec = pair->ruler->spec;
	struct lg_cost *cost = pair->cost;
	double x[LG_DOSES_MAX], y[LG_DOSES_MAX];
	struct lg_variant none, dose;

	make_dose(0, spec->dose_mode, &none, err);
	for (cost->n = 0; cost->n < spec->ndoses && !err->code; cost->n++) {
		struct lg_comparison *comparison = &cost->v[cost->n];

		pair->variants[0] = &none;
		pair->variants[1] = &dose;
		if (make_dose(spec->doses[cost->n], spec->dose_mode, &dose, err) == 0)
			compare(pair, comparison, err);
		x[cost->n] = spec->doses[cost->n];
		y[cost->n] = (cost->has_cpu ? comparison->cpu : comparison->wall).ns.at / 1e3;
		json_decref(dose.options);
	}
	json_decref(none.options);
	if (!err->code)
		cost->line = lg_line_fit(x, y, (size_t)cost->n);
	return err->code;
}

/* ---- the whole ---- */

static void add_notes(const struct lg_ruler *ruler, struct lg_cost *cost)
{
	const struct lg_workload *workload = &ruler->spec->workload;
	const double noticeable = 0.01;

	if (ruler->sides[LG_B].has_late_burst)
		json_array_append_new(cost->notes, json_string("B's CPU per request includes a single burst of work "
			"long after its last request; if a slow timer caused it, the figure is too high: "
			"raise --rounds"));
	if (cost->single_jvm_pair && cost->unsettled)
		json_array_append_new(cost->notes,
				      json_string("a JVM had not settled after the warm-up: raise --warm-up"));
	if (cost->single_jvm_pair)
		json_array_append_new(cost->notes, json_string("the intervals leave out that two JVMs differ even with "
			"equal settings; `loadgen cost --change NAME=VALUE -- kafka.sh run` compares several pairs"));
	if (!cost->has_cpu && ruler->target->b && ruler->spec->changes.n == 0)
		json_array_append_new(cost->notes, json_string("CPU time was not measured: --pid-a and --pid-b name "
			"the brokers' processes. A proxy's own CPU time is never counted"));
	if (!workload->name)
		json_array_append_new(cost->notes,
				      json_sprintf("only one kind of request was measured; use --workload mixed to "
						   "also cover other APIs, many clients and topics, %s",
						   ruler->spec->rate > 0 ? "and consumer groups"
									 : "consumer groups, and memory usage"));
	else if (!workload->transactions.clients && !workload->rebalances.clients && !workload->reconnect_every)
		json_array_append_new(cost->notes, json_string("this workload has no transactions, rebalances, new "
			"connections or new client ids; --workload churn has them"));
	if (ruler->spec->rate > 0 && !cost->memory.readings)
		json_array_append_new(cost->notes, json_string(ruler->spec->changes.n > 0 ?
			"--change does not measure memory, so it finds no leaks" :
			"memory was not measured: the broker does not report its heap size"));
	if (ruler->sides[LG_B].threads.n > 0)
		json_array_append_new(cost->notes, json_sprintf(
			"B's CPU time includes the %d background thread(s) that its observer or validator started",
			ruler->sides[LG_B].threads.n));
	for (int i = LG_A; i <= LG_B && ruler->target->b && ruler->spec->changes.n == 0; i++)
		if (ruler->sides[i].deferred > noticeable * cost->v[0].cpu.a)
			json_array_append_new(cost->notes,
					      json_sprintf("broker %c kept using CPU between its measurement windows; "
							   "this adds %.1f us to its CPU time per request",
							   "AB"[i], ruler->sides[i].deferred / 1e3));
	if (ruler->spec->requests.shape.invalid.n > 0)
		json_array_append_new(cost->notes, json_sprintf("B rejected every invalid payload (%zu tried)",
								ruler->spec->requests.shape.invalid.n));
}

static void take_timer_work(const struct lg_ruler *ruler, struct lg_effect *timer)
{
	double a = ruler->sides[LG_A].timer_share, b = ruler->sides[LG_B].timer_share;

	*timer = (struct lg_effect){.a = a, .b = b, .ns.at = b - a, .n = 1};
}

static void measure(const struct lg_cost_spec *spec, struct lg_ruler *ruler, struct lg_cost *cost, struct kt_err *err)
{
	struct pair pair = {.ruler = ruler, .cost = cost, .variants = {&spec->a, &spec->b},
			    .random = (uint64_t)spec->seed};

	cost->has_cpu = ruler->has_cpu;
	cost->n = 1;
	if (spec->ndoses > 0 ? compare_doses(&pair, err) : compare(&pair, &cost->v[0], err)) {
		lg_explain_plugin_error(ruler, err);
		return;
	}
	if (lg_check_validators_ran(ruler, err) || lg_check_changed_observers(ruler, err))
		return;
	if (spec->ndoses == 0 && lg_ruler_has_late_threads(ruler))
		lg_cost_doubt(cost, "the broker started threads after the first measurement window, and their CPU "
				    "time may be missing from the result: raise --window");
	cost->throttled = ruler->blocks[0].throttled || ruler->blocks[1].throttled;
	cost->single_jvm_pair = lg_ruler_has_two_jvms(ruler) && spec->changes.n == 0;
	if (ruler->has_cpu && spec->ndoses == 0)
		take_timer_work(ruler, &cost->timer);
	add_notes(ruler, cost);
	lg_note_unconfirmed_hooks(ruler, cost);
	lg_cost_judge(spec, cost);
	if (spec->profile)
		lg_profile_run(ruler, cost);
}

void lg_cost_doubt(struct lg_cost *cost, const char *why)
{
	cost->doubt = why;
	json_array_append_new(cost->notes, json_string(why));
}

void lg_cost_fini(struct lg_cost *cost)
{
	json_decref(cost->notes);
	json_decref(cost->details);
	json_decref(cost->profile);
	json_decref(cost->memory.readings);
}

static void check_unverified_pid(const struct lg_ruler *ruler, struct lg_cost *cost, struct kt_err *err)
{
	for (int side = LG_A; side <= LG_B; side++) {
		if (lg_process_is_gone(ruler->sides[side].pid)) {
			kt_err_init(err);
			kt_fail(err, KT_EPEER, "process %d exited during the measurement", (int)ruler->sides[side].pid);
			return;
		}
		if (ruler->sides[side].used.requests == 0 || ruler->sides[side].used.cpu > 0)
			continue;
		kt_err_init(err);   /* this is the cause of whatever else went wrong */
		kt_fail(err, KT_EUSAGE, "process %d used no CPU time during the measurement, so it is not the broker",
			(int)(side == LG_B && ruler->target->b ? ruler->target->pid_b : ruler->target->pid_a));
	}
	if (ruler->spec->changes.n > 0)   /* the launcher named the pid */
		return;
	json_array_append_new(cost->notes, json_string("the broker does not report its process id, so the given pid "
						       "cannot be verified; make sure that it is the broker's, not a "
						       "port forwarder's"));
}

int lg_cost_run(const struct lg_cost_spec *spec, const struct lg_cost_target *target, struct lg_cost *cost,
		struct kt_err *err)
{
	struct lg_ruler ruler;
	int64_t from = lg_now();

	*cost = (struct lg_cost){.why = "", .notes = json_array()};
	if (lg_ruler_open(&ruler, spec, target, err) == 0)
		measure(spec, &ruler, cost, err);
	if (ruler.unverified_pid)
		check_unverified_pid(&ruler, cost, err);
	lg_ruler_close(&ruler, err);
	lg_progress_clear();
	cost->cannot_tell = cost->cannot_tell && err->code == KT_ETIMEOUT;   /* and what was in force is put back */
	cost->seconds = (double)(lg_now() - from) / 1e9;
	return err->code;
}

int lg_cost_exit(const struct lg_cost *cost, const struct kt_err *err)
{
	static const int exits[] = {
#define LG_X(symbol, name, exit) [symbol] = exit,
		LG_COST_VERDICTS(LG_X)
#undef LG_X
	};

	if (err->code)
		return cost->cannot_tell || err->code == KT_EPLUGIN ? KT_EXIT_INCOMPLETE : (int)kt_exit_of(err);
	return exits[cost->verdict];
}
