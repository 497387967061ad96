/* The calls are timed first and sampled afterwards, because sampling slows them. */
#include "lib/validators/options.h"
#include "loadgen/cost/profile.h"

#include <math.h>
#include <stdlib.h>
#include <unistd.h>

#include "loadgen/client/control.h"
#include "loadgen/cost/memory.h"
#include "loadgen/cost/profile_summary.h"
#include "loadgen/run/members.h"
#include "loadgen/workload/clock.h"

enum { TIMED_WINDOWS = 4, SAMPLED_WINDOWS = 12, WINDOWS = TIMED_WINDOWS + SAMPLED_WINDOWS };
/* The broker's profiler stops after two minutes, and a window may take twice its length. */
enum { SECONDS_MAX = 60 };
/* The load average per processor from which the shares get a warning. */
enum { OVERLOAD = 3 };
/* So much time inside the plugin gives about 1,000 samples. */
#define ENOUGH_TIME LG_SECOND
#define RETRY_HINT                                                                                          \
	"The profiler interrupts the plugin every millisecond, so a call such as poll() that restarts its " \
	"whole timeout after EINTR never returns; retry with the remaining time instead"

double lg_profile_seconds(const struct lg_cost_spec *spec)
{
	return fmin(spec->rounds * spec->window, SECONDS_MAX);
}

/* Of a cluster, the leader of the measurement's topic is profiled, which gets requests under any load. */
static json_t *call_agent(struct lg_ruler *ruler, const char *command, struct kt_err *err)
{
	json_t *response = NULL;

	LG_FOR_BROKERS (broker, ruler->brokers)
		if (broker->id == ruler->blocks->leader.id)
			response = lg_agent_call(ruler->brokers, broker, command, err);
	if (!response)
		kt_fail(err, KT_EABSENT, "the broker is neither a fakebroker nor Kafka with this release's Java agent");
	else if (*lg_string(response, "error"))
		kt_fail(err, KT_EPEER, "%s", lg_string(response, "error"));
	return response;
}

/* The broker may run other plugins, and so may A. Returns those that only B has, or else all of B's. */
static const char *measured_classes(const struct lg_cost_spec *spec, struct kw_buf *only_b)
{
	char of_a[PATH_MAX], of_b[PATH_MAX];

	for (const char *b = spec->b.classes; kv_list_next(&b, of_b, sizeof of_b) > 0;) {
		bool is_in_a = false;

		for (const char *a = spec->a.classes; !is_in_a && kv_list_next(&a, of_a, sizeof of_a) > 0;)
			is_in_a = strcmp(of_a, of_b) == 0;
		if (!is_in_a) {
			kw_put(only_b, of_b, strlen(of_b));
			kw_put_u8(only_b, ',');
		}
	}
	if (only_b->n == 0 || only_b->failed)
		return spec->b.classes;
	only_b->p[only_b->n - 1] = '\0';
	return (const char *)only_b->p;
}

static int start_profiler(struct lg_ruler *ruler, bool with_stacks, struct kt_err *err)
{
	const char *hook = ruler->target->what == LG_SWITCH_OBSERVER ? "observer" : "validator";
	struct kw_buf only_b = {0};
	const char *classes = measured_classes(ruler->spec, &only_b);

	if (ruler->target->control) {
		json_t *body = json_pack("{s:s, s:s, s:b}", "hook", hook, "classes", classes, "stacks", with_stacks);

		json_decref(lg_control_call(ruler->target->control, "PUT", "/v1/profile", body, err));
		json_decref(body);
	} else {
		json_t *command =
			json_sprintf("kit.agent.profile.%s.%s:%s", hook, with_stacks ? "stacks" : "calls", classes);

		if (command)
			json_decref(call_agent(ruler, json_string_value(command), err));
		else
			kt_fail(err, KT_ENOMEM, "out of memory");
		json_decref(command);
	}
	kw_buf_fini(&only_b);
	return err->code;
}

/* Also runs after an error, which it keeps. */
static json_t *finish_profiler(struct lg_ruler *ruler, struct kt_err *err)
{
	const char *control = ruler->target->control;
	struct kt_err why = {0};
	json_t *recording = control ? lg_control_call(control, "DELETE", "/v1/profile", NULL, &why)
				    : call_agent(ruler, "kit.agent.profile.finish", &why);

	if (why.code)
		kt_fail(err, why.code, "%s", why.text);
	return recording;
}

/* Returns the broker's recording, as a new reference. */
static json_t *record(struct lg_ruler *ruler, bool with_stacks, double rate, struct kt_err *err)
{
	size_t first = with_stacks ? TIMED_WINDOWS : 0, end = with_stacks ? WINDOWS : TIMED_WINDOWS;

	if (err->code || start_profiler(ruler, with_stacks, err))
		return NULL;
	for (size_t i = first; i < end && !err->code; i++) {
		struct lg_window window = {
			.rate = rate, .seconds = lg_profile_seconds(ruler->spec) / WINDOWS, .may_drop = true};

		lg_progress_round(&ruler->progress, LG_STAGE_PROFILE, i, WINDOWS);
		if (lg_stopped())
			kt_fail(err, KT_ETIMEOUT, "the run was interrupted");
		else if (lg_ruler_measure(ruler, LG_B, &window, err) == 0 && with_stacks)
			lg_ruler_trim(ruler, err);
	}
	return finish_profiler(ruler, err);
}

/* The measured rate is preferred, because lock contention and periodic work depend on it. A cheap plugin would get too
 * few samples at that rate, so it runs at full speed, unless that could build a backlog or speed up a leak. */
static bool needs_full_speed(const struct lg_ruler *ruler, const struct lg_cost *cost, const json_t *timed)
{
	return lg_recording_total(timed, "nanoseconds") / TIMED_WINDOWS * SAMPLED_WINDOWS < ENOUGH_TIME &&
	       !ruler->queued && ruler->sides[LG_B].threads == 0 && !lg_memory_is_growing(&cost->memory);
}

static void check_load(json_t *profile)
{
	double load;

	if (getloadavg(&load, 1) == 1 && load > OVERLOAD * (double)sysconf(_SC_NPROCESSORS_ONLN))
		json_array_append_new(json_object_get(profile, "notes"),
				      json_string("the machine was overloaded, so times and shares "
						  "include waiting for a processor"));
}

void lg_profile_run(struct lg_ruler *ruler, struct lg_cost *cost)
{
	struct kt_err err = {0};
	json_t *timed, *sampled;
	bool full_speed, is_sampled;

	if (ruler->short_of_memory)
		kt_fail(&err, KT_ELIMIT, "the broker is running low on memory");
	timed = record(ruler, false, ruler->rate, &err);
	full_speed = needs_full_speed(ruler, cost, timed);
	is_sampled = !err.code;
	sampled = record(ruler, true, full_speed ? 0 : ruler->rate, &err);
	if (err.code == KT_ETIMEOUT && is_sampled && ruler->target->control && !lg_stopped())
		json_array_append_new(cost->notes,
				      json_sprintf("cannot profile the plugin: %s. %s", err.text, RETRY_HINT));
	else if (err.code)
		json_array_append_new(cost->notes, json_sprintf("cannot profile the plugin: %s", err.text));
	else
		cost->profile = lg_profile_summarize(timed, sampled, full_speed);
	if (cost->profile && ruler->brokers->n > 1)
		json_array_append_new(json_object_get(cost->profile, "notes"),
				      json_sprintf("only broker %d was profiled", (int)ruler->blocks->leader.id));
	if (cost->profile && !lg_meter_is_remote(ruler->brokers))
		check_load(cost->profile);
	json_decref(timed);
	json_decref(sampled);
}
