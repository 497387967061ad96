#include "loadgen/cost/cost.h"

#include <math.h>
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

/* Adds a comparison to cost->v. */
static int compare(struct lg_ruler *ruler, const struct lg_variant *a, const struct lg_variant *b, struct lg_cost *cost,
		   struct kt_err *err)
{
	lg_progress_say(&ruler->progress, "setting up the clients and both variants");
	if (lg_ruler_meet(ruler, (const struct lg_variant *const[]){a, b}, err))
		lg_blame_signal(err);
	else if (lg_check_changed_observers(ruler, err) == 0)
		lg_compare_under_load(ruler, &cost->v[cost->n++], cost, err);
	return err->code;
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

static int compare_doses(struct lg_ruler *ruler, struct lg_cost *cost, struct kt_err *err)
{
	const struct lg_cost_spec *spec = ruler->spec;
	double x[LG_DOSES_MAX], y[LG_DOSES_MAX];
	struct lg_variant none, dose;

	make_dose(0, spec->dose_mode, &none, err);
	for (int i = 0; i < spec->ndoses && !err->code; i++) {
		if (make_dose(spec->doses[i], spec->dose_mode, &dose, err) == 0)
			compare(ruler, &none, &dose, cost, err);
		x[i] = spec->doses[i];
		y[i] = cost->v[i].cpu.ns.at / 1e3;
		json_decref(dose.options);
	}
	json_decref(none.options);
	if (!err->code)
		cost->line = lg_line_fit(x, y, (size_t)cost->n);
	return err->code;
}

/* ---- the whole ---- */

/* What the figures leave out. */
static void add_scope_notes(const struct lg_ruler *ruler, struct lg_cost *cost)
{
	const struct lg_brokers *b = ruler->sides[LG_B].brokers;

	if (ruler->spec->changes.n > 0)
		json_array_append_new(cost->notes, json_string("--change measures single nodes, so the result does not "
			"include replication"));
	else if (b->control && !ruler->target->b)
		json_array_append_new(cost->notes, json_string("a fakebroker has no followers, so the result does not "
			"include replication"));
	if (b->n > 1 && !ruler->spec->workload.name)
		json_array_append_new(cost->notes, json_sprintf("broker %d leads the topic, and got all requests; "
			"--workload loads every broker", (int)ruler->blocks->leader.id));
	if (b->may_hide_fenced)
		json_array_append_new(cost->notes, json_string("not checked: whether a broker is down, because this "
			"cluster does not list such brokers"));
	if (!b->control && !ruler->target->b && !b->v->process.has_status)
		json_array_append_new(cost->notes, json_string("not checked: whether other clients use the cluster, "
			"because it has no agent; their requests would add to the CPU time"));
	if (lg_meter_is_remote(b))
		json_array_append_new(cost->notes, json_string("only the heap was checked for leaks, and no child "
			"process was looked for, because a broker is on another machine or in another pid namespace"));
	for (int i = LG_A; i <= LG_B && ruler->target->b && ruler->has_cpu; i++)
		if (ruler->brokers[i].nodes > 1 && !ruler->brokers[i].control) {
			lg_cost_doubt(cost, "a cluster has several brokers, but the CPU time of only one process was "
					    "measured: compare single nodes");
			break;
		}
}

static bool has_churn(const struct lg_workload *workload)
{
	bool has = workload->reconnect_every > 0;

	for (int i = 0; i < workload->nproducers; i++)
		has |= workload->producers[i].transaction > 0;
	for (int i = 0; i < workload->nconsumers; i++)
		has |= workload->consumers[i].rebalance_rate > 0;
	return has;
}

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
	if (fabs(cost->yield - 1) > 0.1)
		json_array_append_new(cost->notes, json_sprintf("with the requests that follow the data, the baseline "
			"(A) served %.0f requests/s; the figures per request use this count",
			cost->rate * cost->yield));
	if (!workload->name)
		json_array_append_new(cost->notes, json_string("only one kind of request was measured; use --workload "
			"mixed to also cover other APIs, many clients and topics, and consumer groups"));
	else if (!has_churn(workload))
		json_array_append_new(cost->notes, json_string("this workload has no transactions, rebalances, new "
			"connections or new client ids; --workload churn has them"));
	if (ruler->spec->ndoses == 0 && !cost->memory.readings)
		json_array_append_new(cost->notes, json_string(ruler->spec->changes.n > 0 ?
			"--change does not measure memory, so it finds no leaks" :
			"memory was not measured: the broker does not report its heap size"));
	if (ruler->sides[LG_B].threads > 0)
		json_array_append_new(cost->notes, json_sprintf(
			"B's CPU time includes the %d background thread(s) that its observer or validator started",
			ruler->sides[LG_B].threads));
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
	cost->has_cpu = ruler->has_cpu;
	if (spec->ndoses > 0 ? compare_doses(ruler, cost, err) : compare(ruler, &spec->a, &spec->b, cost, err)) {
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
	add_scope_notes(ruler, cost);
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
		pid_t pid = side == LG_B && ruler->target->b ? ruler->target->pid_b : ruler->target->pid_a;

		if (lg_process_is_gone(pid)) {
			kt_err_init(err);
			kt_fail(err, KT_EPEER, "process %d exited during the measurement", (int)pid);
			return;
		}
		if (ruler->sides[side].used.requests == 0 || ruler->sides[side].used.cpu > 0)
			continue;
		kt_err_init(err);   /* this is the cause of whatever else went wrong */
		kt_fail(err, KT_EUSAGE, "process %d used no CPU time during the measurement, so it is not the broker",
			(int)pid);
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
	else
		lg_blame_signal(err);
	cost->cannot_tell = lg_stopped();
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
