#include "loadgen/run/steps.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/text/secret.h"
#include "loadgen/workload/clock.h"
#include "loadgen/run/step_effect.h"
#include "loadgen/run/step_node.h"
#include "loadgen/run/step_exec.h"
#include "loadgen/run/step_fault.h"
#include "loadgen/run/step_load.h"
#include "loadgen/run/step_partition.h"
#include "loadgen/run/step_request.h"
#include "loadgen/run/print.h"
#include "loadgen/run/upgrade.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/control.h"

struct lg_steps {
	const struct lg_plan *plan;
	const struct lg_run *run;
	int64_t start;
	FILE *out;
	_Atomic int64_t *end;
	char control[300];           /* URL, if a step needs it */
	pthread_t thread;
	bool running;
	struct lg_step_result *results;
	struct lg_watch watch;
};

/* ---- words ---- */

/* From buf + n on; returns where it ends. */
static size_t put_changes(const struct lg_step *step, char *buf, size_t n, size_t size)
{
	if (n < size)
		buf[n] = '\0';
	for (int i = 0; i < step->changes.n && n < size; i++) {
		const struct lg_property *change = &step->changes.v[i];
		const char *value = KT_MASKED_CONFIG(change->name, change->value);

		n += (size_t)snprintf(buf + n, size - n, "%s%s %s%s%s", i > 0 ? ", " : "",
				      change->value ? "set" : "delete", change->name, change->value ? "=" : "",
				      change->value ? value : "");
	}
	return n;
}

const char *lg_step_text(const struct lg_step *step, char *buf, size_t size)
{
	size_t n;

	if (step->action == LG_STEP_EXEC) {   /* arguments may be secrets */
		snprintf(buf, size, "run %s", step->argv[0]);
		return buf;
	}
	if (step->action == LG_STEP_FAULT) {
		snprintf(buf, size, "%s %s %s for %g s", lg_fault_kind_names[step->fault.kind],
			 step->fault.target == LG_TARGET_FOLLOWER ? "a" : "the",
			 lg_fault_target_names[step->fault.target], step->fault.seconds);
		return buf;
	}
	if (step->action == LG_STEP_MOVE) {
		n = (size_t)snprintf(buf, size, "move %s-%d to brokers", step->resource, step->partition);
		for (int i = 0; i < step->nreplicas && n < size; i++)
			n += (size_t)snprintf(buf + n, size - n, "%s %d", i > 0 ? "," : "", (int)step->replicas[i]);
		return buf;
	}
	if (step->action == LG_STEP_ELECT) {
		snprintf(buf, size, "elect %s leader of %s-%d", step->unclean ? "an unclean" : "the preferred",
			 step->resource, step->partition);
		return buf;
	}
	if (step->action == LG_STEP_AWAIT) {
		snprintf(buf, size, "wait for change %d of the group members", step->member_changes);
		return buf;
	}
	if (step->action == LG_STEP_FEATURE) {
		snprintf(buf, size, "%s%s to %d%s", step->type == LG_UPGRADE ? "upgrade " :
			 step->type == LG_SAFE_DOWNGRADE ? "downgrade " : "unsafely downgrade ", step->feature,
			 step->level, step->validate_only ? " (validate only)" : "");
		return buf;
	}
	if (lg_is_node_step(step)) {
		n = (size_t)snprintf(buf, size, "%s %d%s%s%s", step->action == LG_STEP_STOP ? "stop broker" :
				     step->action == LG_STEP_START ? "start broker" : "restart node", step->node,
				     step->release ? " as Kafka " : "", step->release ? step->release : "",
				     step->changes.n ? " with " : "");
		put_changes(step, buf, n, size);
		return buf;
	}
	n = put_changes(step, buf, 0, size);
	if (n < size)
		snprintf(buf + n, size - n, " on %s %s%s",
			 step->resource_type == LG_RESOURCE_TOPIC ? "topic" : "broker",
			 step->resource[0] ? step->resource : "(cluster default)",
			 step->validate_only ? " (validate only)" : "");
	return buf;
}

const char *lg_step_outcome(const struct lg_step *step, const struct lg_step_result *result, char *buf, size_t size)
{
	if (step->action == LG_STEP_EXEC)
		snprintf(buf, size, "exit code %d", result->exit_code);
	else
		snprintf(buf, size, "%s (%d)", kw_error_name(result->error), result->error);
	return buf;
}

void lg_step_judge(const struct lg_step *step, struct lg_step_result *result)
{
	result->ok = result->error == step->error;
	if (!result->ok) {
		snprintf(result->why, sizeof result->why, "expected %s (%d)", kw_error_name(step->error), step->error);
		return;
	}
	for (int i = 0; i < step->nmessages && result->ok; i++) {
		result->ok = strstr(result->message, step->messages[i]) != NULL;
		if (!result->ok)
			snprintf(result->why, sizeof result->why, "expected an error message containing \"%s\"",
				 step->messages[i]);
	}
}

static void tell_recovery(const struct lg_step_result *result, FILE *out)
{
	if (result->had_no_effect)
		lg_printf(out, "node %d; %s\n", result->node, result->why);
	else if (!result->recovered)
		lg_printf(out, "node %d; the load ended before a recovery was seen\n", result->node);
	else if (result->recovery > 0)
		lg_printf(out, "node %d; writes resumed %.1f s after the fault began\n", result->node,
			  result->recovery);
	else
		lg_printf(out, "node %d; writes were not interrupted\n", result->node);
}

static void tell(const struct lg_steps *steps, int i)
{
	const struct lg_step *step = &steps->plan->steps[i];
	const struct lg_step_result *result = &steps->results[i];
	char text[512];

	if (isatty(STDERR_FILENO))
		fprintf(stderr, "\r\033[K");      /* where the progress line stands */
	lg_printf(steps->out, "step %d at %.2f s  %s: ", i + 1, result->at,
		step->name ? step->name : lg_step_text(step, text, sizeof text));
	if (result->outlasted_load && !result->done) {
		lg_printf(steps->out, "not run, because the load has ended\n");
	} else if (!result->done) {
		lg_printf(steps->out, "failed: %s\n", result->why);
	} else if (step->action == LG_STEP_FAULT) {
		tell_recovery(result, steps->out);
	} else {
		lg_printf(steps->out, "%s in %.1f ms, %s", lg_step_outcome(step, result, text, sizeof text),
			result->took * 1e3, result->ok ? "as expected" : "NOT as expected: ");
		lg_printf(steps->out, "%s\n", result->why);
		if (result->message[0])
			lg_printf(steps->out, "    \"%s\"\n", result->message);
		if (result->evidence.unread > 0)
			lg_printf(steps->out, "    the effect was not fully read back; %d of %d readings are missing "
				  "(%s)\n", result->evidence.unread,
				  result->evidence.unread + result->evidence.confirmed, result->evidence.why_unread);
	}
	fflush(steps->out);
}

/* ---- requests ---- */

void lg_step_take_response(struct lg_step_result *result, int16_t error, struct kw_str message)
{
	result->done = true;
	result->error = error;
	if (message.n > 0)
		snprintf(result->message, sizeof result->message, "%.*s", message.n, message.s);
	kt_clean(result->message);
}

static int no_memory(struct kt_err *err)
{
	return kt_fail(err, KT_ENOMEM, "out of memory");
}

/* Runs the step, and dates it. The request is NULL unless the step is one. */
static void act(struct lg_steps *steps, const struct lg_step *step, void *request, struct lg_read_back *back,
		struct lg_step_result *result, struct kt_err *err)
{
	struct kc_conn *conn = NULL;
	int64_t begin;

	if (!err->code && (step->action == LG_STEP_FEATURE || step->action == LG_STEP_CONFIG))
		lg_step_connect(steps->plan, step, &conn, err);
	begin = lg_now();
	result->at = (double)(begin - steps->start) / 1e9;
	if (err->code)
		return;
	if (conn)
		lg_step_send(step, conn, request, &back->arena, result, err);
	else if (step->action == LG_STEP_EXEC)
		lg_upgrade_exec(&steps->watch, steps->plan, step, result);
	else if (step->action == LG_STEP_FAULT)
		lg_step_fault(steps->run, &step->fault, steps->control, result, err);
	else if (step->action == LG_STEP_AWAIT)
		lg_step_await_changes(steps->run, step, result, err);
	else if (request)
		lg_step_partition(steps->plan, step, request, result, err);
	else
		lg_step_node(step, steps->control, back, result, err);
	result->took = (double)(lg_now() - begin) / 1e9;
	kc_free(conn);
}

static void execute(struct lg_steps *steps, const struct lg_step *step, struct lg_step_result *result)
{
	struct lg_read_back back;
	struct kt_err err = {0};
	void *request = NULL;
	int api = -1;

	if (lg_read_back_open(&back, steps->plan, &err) == 0)
		request = lg_step_request(step, &back.arena, &api);
	if (request)
		lg_read_before_request(&back, step, api, request);
	if (back.arena.failed)
		no_memory(&err);
	act(steps, step, request, &back, result, &err);
	if (result->had_no_effect)
		kt_fail(&err, KT_EUSAGE, "the fault had no visible effect");
	if (step->action == LG_STEP_FAULT || step->action == LG_STEP_MOVE || step->action == LG_STEP_ELECT)
		result->inapplicable = err.code == KT_EUSAGE;
	if (err.code)
		kt_err_line(&err, result->why, sizeof result->why);
	else if (step->action != LG_STEP_EXEC)
		lg_step_judge(step, result);
	if (result->ok && request)
		lg_read_after_request(&back, step, &result->evidence);
	lg_step_judge_effect(step, result);
	if (result->ok && lg_load_ended_before_steps(steps->run))
		result->outlasted_load = true;
	for (int i = 0; i < steps->plan->nsteps; i++) {
		lg_hide_secrets(result->message, sizeof result->message, &steps->plan->steps[i].changes);
		lg_hide_secrets(result->why, sizeof result->why, &steps->plan->steps[i].changes);
	}
	lg_read_back_close(&back);
}

/* ---- the thread ---- */

/* A failed step cancels the rest: a roll must not go on to the next broker, nor an upgrade follow a failed check. */
static void *follow(void *arg)
{
	struct lg_steps *steps = arg;
	bool cancelled = false;

	for (int i = 0; i < steps->plan->nsteps; i++) {
		const struct lg_step *step = &steps->plan->steps[i];
		struct lg_step_result *result = &steps->results[i];
		int64_t due = steps->start + (int64_t)(step->at * 1e9);
		bool drawn = step->fault.latest > 0;

		if (!cancelled) {
			lg_sleep_until(lg_now() + (int64_t)(step->after * 1e9));
			if (drawn) /* a drawn fault is omitted once the load has ended */
				lg_await_load_end(steps->run, due);
			else
				lg_sleep_until(due);
		}
		if (drawn && (cancelled || lg_stopped() || !lg_running_phase(steps->run) ||
			      (double)(lg_now() - steps->start) / 1e9 > step->fault.latest)) {
			result->ok = result->omitted = cancelled = true;
			continue;
		}
		if (cancelled || lg_stopped()) {
			result->inapplicable = i > 0 && result[-1].inapplicable;
			snprintf(result->why, sizeof result->why,
				 lg_stopped() ? "the run ended before this step"
					      : "skipped, because an earlier step failed");
			continue;
		}
		execute(steps, step, result);
		if (steps->out)
			tell(steps, i);
		cancelled = !result->ok && !result->had_no_effect;
	}
	*steps->end = lg_now() + LG_STEP_MARGIN * LG_SECOND;
	return NULL;
}

static int find_control(struct lg_steps *steps, const struct lg_step *step, struct kt_err *err)
{
	struct kt_err why = {0};
	struct kw_arena arena;
	const char *url;

	kw_arena_init(&arena, 16 << 20);
	if (lg_control_find(lg_plan_brokers(steps->plan), &steps->plan->login, &arena, &url, &why) == 0)
		snprintf(steps->control, sizeof steps->control, "%s", url);
	kw_arena_fini(&arena);
	if (why.code == KT_EVERSION && step->action == LG_STEP_FAULT)
		return kt_fail(err, KT_EUSAGE, "the cluster is not a fakebroker, so the scenario needs "
			       "\"faultCommands\" for the fault \"%s\"", lg_fault_kind_names[step->fault.kind]);
	if (why.code == KT_EVERSION)
		return kt_fail(err, KT_EUSAGE, "the steps stopNode, startNode and restartNode work only on a "
			       "fakebroker; for other brokers, use an \"exec\" step");
	return why.code ? kt_fail(err, why.code, "%s", why.text) : 0;
}

/* A command may install the program of a later "exec" step, which then names it by its path. */
static int check_programs(const struct lg_plan *plan, struct kt_err *err)
{
	bool follows_exec = false;
	int rc = 0;

	for (const struct lg_step *step = plan->steps; rc == 0 && step < plan->steps + plan->nsteps; step++) {
		if (step->action == LG_STEP_FAULT)
			rc = lg_fault_commands_check(&plan->fault_commands[step->fault.kind], err);
		if (step->action == LG_STEP_EXEC && !(follows_exec && strchr(step->argv[0], '/')))
			rc = lg_program_check(step->argv[0], err);
		follows_exec |= step->action == LG_STEP_EXEC;
	}
	return rc;
}

int lg_steps_new(const struct lg_plan *plan, FILE *out, struct lg_steps **steps, struct kt_err *err)
{
	struct lg_steps *made = calloc(1, sizeof *made);

	*steps = made;
	if (made)
		made->results = calloc((size_t)plan->nsteps + 1, sizeof *made->results);
	if (!made || !made->results)
		return no_memory(err);
	made->plan = plan;
	made->out = out;
	for (const struct lg_step *step = plan->steps; step < plan->steps + plan->nsteps; step++) {
		bool fakes_fault = step->action == LG_STEP_FAULT && !plan->fault_commands[step->fault.kind].start;

		if ((fakes_fault || lg_is_node_step(step)) && !made->control[0] && find_control(made, step, err))
			return err->code;
		if (fakes_fault && step->fault.kind == LG_FAULT_KILL && step->fault.target == LG_TARGET_CONTROLLER)
			return kt_fail(err, KT_EUSAGE,
				       "step %d would kill the controller, which a fakebroker cannot do",
				       (int)(step - plan->steps) + 1);
	}
	lg_watch_open(&made->watch, plan);
	return check_programs(plan, err);
}

int lg_steps_start(struct lg_steps *steps, const struct lg_run *run, int64_t start, _Atomic int64_t *end,
		   struct kt_err *err)
{
	steps->run = run;
	steps->start = start;
	steps->end = end;
	if (steps->plan->nsteps > 0 && pthread_create(&steps->thread, NULL, follow, steps))
		return kt_fail(err, KT_ESYS, "cannot start the thread that runs the scenario's steps");
	steps->running = steps->plan->nsteps > 0;
	return 0;
}

void lg_steps_join(struct lg_steps *steps)
{
	if (steps->running)
		pthread_join(steps->thread, NULL);
	steps->running = false;
}

void lg_steps_free(struct lg_steps *steps)
{
	if (!steps)
		return;
	lg_steps_join(steps);
	lg_watch_close(&steps->watch);
	free(steps->results);
	free(steps);
}

const struct lg_step_result *lg_steps_result(const struct lg_steps *steps, int i)
{
	return &steps->results[i];
}
