#include "loadgen/run/step_fault.h"

#include <stdlib.h>
#include <string.h>

#include "lib/client/http.h"
#include "loadgen/run/fault_effect.h"
#include "loadgen/run/print.h"
#include "loadgen/run/step_exec.h"
#include "loadgen/run/step_load.h"
#include "loadgen/workload/clock.h"

enum { COMMAND_SECONDS = 300, CONTROL_MS = 30000, HTTP_SUCCESS_CLASS = 2 };

#define POLL_INTERVAL (50 * LG_MS)
#define HOST_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._:-"

struct injection {
	const struct lg_run *run;
	const struct lg_fault *fault;
	const char *control;
	struct kc_node node;
	struct lg_fault_commands commands; /* with the node filled in */
};

/* ---- commands ---- */

/* The host comes from the cluster and may reach a shell, as with ssh, so it has to look like a host. */
static bool is_plain_host(const char *host)
{
	return host[0] && host[0] != '-' && !host[strspn(host, HOST_CHARACTERS)];
}

static const char *fill_in(const char *text, const struct kc_node *node, struct kw_arena *arena, struct kt_err *err)
{
	const char *filled = "";

	for (const char *brace; filled && (brace = strchr(text, '{'));) {
		int n = (int)(brace - text);

		if (strncmp(brace, "{node}", strlen("{node}")) == 0) {
			filled = kw_sprintf(arena, "%s%.*s%d", filled, n, text, (int)node->id);
			text = brace + strlen("{node}");
		} else if (strncmp(brace, "{host}", strlen("{host}")) == 0) {
			if (!is_plain_host(node->host))
				kt_fail(err, KT_EPEER,
					"cannot replace {host}: the cluster returned no valid host for node %d",
					(int)node->id);
			filled = kw_sprintf(arena, "%s%.*s%s", filled, n, text, node->host);
			text = brace + strlen("{host}");
		} else {
			filled = kw_sprintf(arena, "%s%.*s{", filled, n, text);
			text = brace + 1;
		}
	}
	if (!filled || !(filled = kw_sprintf(arena, "%s%s", filled, text)))
		kt_fail(err, KT_ENOMEM, "out of memory");
	return filled;
}

static const char **fill_in_all(const char **argv, const struct kc_node *node, struct kw_arena *arena,
				struct kt_err *err)
{
	const char **filled;
	size_t n = 0;

	if (!argv)
		return NULL;
	while (argv[n])
		n++;
	filled = kw_alloc(arena, (n + 1) * sizeof *filled);
	if (!filled)
		kt_fail(err, KT_ENOMEM, "out of memory");
	for (size_t i = 0; filled && i <= n; i++)
		filled[i] = argv[i] ? fill_in(argv[i], node, arena, err) : NULL;
	return filled;
}

int lg_fault_commands_check(const struct lg_fault_commands *commands, struct kt_err *err)
{
	if (commands->start && !strchr(commands->start[0], '{'))
		lg_program_check(commands->start[0], err);
	if (commands->end && !strchr(commands->end[0], '{'))
		lg_program_check(commands->end[0], err);
	return err->code;
}

static void run_command(const char **argv, struct kt_err *err)
{
	struct lg_step step = {.argv = argv, .timeout = COMMAND_SECONDS, .outlasts_signals = true};
	struct lg_step_result result = {0};

	lg_step_exec(&step, &result);
	if (!result.done)
		kt_fail(err, KT_ESYS, "%s", result.why);
	else if (!result.ok)
		kt_fail(err, KT_ESYS, "%s exited with code %d", argv[0], result.exit_code);
}

/* ---- the fakebroker ---- */

static void call_control(const struct injection *injection, bool start, struct kt_err *err)
{
	int kind = injection->fault->kind, node = injection->node.id, status = 0;
	char url[400], rule[100], *response = NULL;
	const char *method = "POST", *body = NULL;

	if (kind == LG_FAULT_KILL) {
		snprintf(url, sizeof url, "%s/v1/nodes/%d/%s", injection->control, node, start ? "stop" : "start");
	} else {
		snprintf(url, sizeof url, "%s/v1/rules/loadgen-fault-%d", injection->control, node);
		snprintf(rule, sizeof rule, "{\"first\": true, \"match\": {\"node\": %d}, \"action\": {\"%s\": true}}",
			 node, kind == LG_FAULT_PAUSE ? "hold" : "blackHole");
		method = start ? "PUT" : "DELETE";
		body = start ? rule : NULL;
	}
	if (kc_http(method, url, body, CONTROL_MS, &status, &response, err) == 0 &&
	    status / 100 != HTTP_SUCCESS_CLASS) {
		json_t *json = json_loads(response, 0, NULL);
		const char *why = json_string_value(json_object_get(json, "error"));

		kt_fail(err, KT_EPEER, "the fakebroker's control API returned HTTP status %d: %s", status,
			why ? why : "");
		json_decref(json);
	}
	free(response);
}

/* ---- the step ---- */

/* Fails with KT_EUSAGE, because a failed command is no evidence against the cluster. */
static void switch_fault(const struct injection *injection, bool start, struct kt_err *err)
{
	const char *kind = lg_fault_kind_names[injection->fault->kind];
	struct kt_err why = {0};

	if (injection->commands.start)
		run_command(start ? injection->commands.start : injection->commands.end, &why);
	else
		call_control(injection, start, &why);
	if (why.code && !start)
		lg_printf(stderr, "loadgen: warning: the fault \"%s\" may still be in effect on node %d\n", kind,
			  (int)injection->node.id);
	if (why.code)
		kt_fail(err, KT_EUSAGE, "cannot %s the fault \"%s\" on node %d: %s", start ? "start" : "end", kind,
			(int)injection->node.id, why.text);
}

/* Waits out the fault, and returns whether it had an effect. On a fakebroker it begins at once, so any response of the
 * node shows that it had none, and the check need not outlast a short fault. */
static bool hold_fault(const struct injection *injection, const struct lg_run_phase *phase, struct kc_conn *probe)
{
	const struct lg_fault *fault = injection->fault;
	int64_t until = lg_now() + (int64_t)(fault->seconds * 1e9);
	bool had_effect = fault->seconds > 0 || fault->kind == LG_FAULT_KILL;

	if (injection->commands.start)
		had_effect = lg_fault_has_effect(phase, fault, injection->node.id, probe, until);
	else if (probe)
		had_effect &= kc_negotiate(probe, until / LG_MS, &(struct kt_err){0}) != 0;
	lg_sleep_until(until);
	return had_effect;
}

static void await_isrs(const struct injection *injection, const struct lg_load *load, int64_t deadline,
		       struct kt_err *err)
{
	for (int32_t first = 0; first < load->npartitions && !lg_stopped() && !err->code;) {
		const char *topic = lg_load_topic(load, first);

		if (lg_node_is_in_sync(load->plan, topic, injection->node.id))
			first += load->slots ? load->slots[first].npartitions : load->npartitions;
		else if (lg_now() < deadline)
			lg_pause(POLL_INTERVAL);
		else
			kt_fail(err, KT_ETIMEOUT,
				"node %d had not rejoined the ISRs of topic %s %g s after the fault ended",
				(int)injection->node.id, topic, injection->fault->recovery_timeout);
	}
}

/* The node must be in sync too, or the next fault could hit the last complete replica. */
static void await_recovery(const struct injection *injection, int64_t began, struct lg_step_result *result,
			   struct kt_err *err)
{
	const struct lg_run *run = injection->run;
	double timeout = injection->fault->recovery_timeout;
	int64_t ended = lg_now(), deadline = ended + (int64_t)(timeout * 1e9), outage_end;
	const struct lg_run_phase *phase;

	for (;; lg_pause(POLL_INTERVAL)) {
		phase = lg_running_phase(run);
		result->outlasted_load = !phase;
		if (!phase || lg_stopped())
			return;
		if (lg_writes_flow(run, ended))
			break;
		if (lg_now() >= deadline) {
			kt_fail(err, KT_ETIMEOUT,
				"writes to topic %s had not resumed on all partitions %g s after the fault ended",
				phase->load.phase->topic, timeout);
			return;
		}
	}
	outage_end = lg_last_outage_end(run);
	result->recovered = true;
	result->recovery = outage_end > began ? (double)(outage_end - began) / 1e9 : 0;
	await_isrs(injection, &phase->load, deadline, err);
}

void lg_step_fault(const struct lg_run *run, const struct lg_fault *fault, const char *control,
		   struct lg_step_result *result, struct kt_err *err)
{
	const struct lg_fault_commands *commands = &run->plan->fault_commands[fault->kind];
	struct injection injection = {.run = run, .fault = fault, .control = control};
	const struct lg_run_phase *phase = lg_running_phase(run);
	struct kw_arena arena;
	struct kc_conn *probe = NULL;
	bool had_effect;
	int64_t began;

	result->outlasted_load = !phase;
	if (!phase)
		kt_fail(err, KT_EUSAGE, "the load ended before the fault could begin");
	if (!phase || lg_fault_target(phase, fault, &injection.node, err))
		return;
	kw_arena_init(&arena, 16 << 20);
	injection.commands.start = fill_in_all(commands->start, &injection.node, &arena, err);
	injection.commands.end = fill_in_all(commands->end, &injection.node, &arena, err);
	if (!err->code && lg_fault_commands_check(&injection.commands, err) == 0)
		probe = lg_fault_probe_open(run->plan, &injection.node);
	if (!err->code && !lg_stopped()) {
		began = lg_now();
		result->has_node = true;
		result->node = injection.node.id;
		lg_let_second_signal_kill(false);
		switch_fault(&injection, true, err);
		had_effect = !err->code && hold_fault(&injection, phase, probe);
		if (lg_stopped())
			lg_printf(stderr, "loadgen: ending the fault on node %d before it stops\n", result->node);
		switch_fault(&injection, false, err);
		lg_let_second_signal_kill(true);
		if (!err->code)
			await_recovery(&injection, began, result, err);
		/* A replica that is cut off from its peers blocks writes long before it loses its role. */
		had_effect |= fault->kind == LG_FAULT_ISOLATE && result->recovery > 0;
		result->done = !err->code;
		result->had_no_effect = result->done && !had_effect;
	} else {
		kt_fail(err, KT_EUSAGE, "the run was stopped before the fault began");
	}
	kc_free(probe);
	kw_arena_fini(&arena);
}
