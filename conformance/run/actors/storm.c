/* storm: several connections repeat their requests as fast as the broker responds. Concurrent requests may get any
 * error code, so the step demands only readable responses, that each connection's first request succeeds in some
 * round, and that the steady topic gets no permanent error. The ledger checks the records. */
#include "conformance/run/actors/storm.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/run/actors/call.h"
#include "conformance/run/verbs/verbs.h"
#include "conformance/target/resend.h"

/* Each connection completes MIN_ROUNDS however slow the broker is. A fakebroker runs in tests and demos, which must be
 * quick. */
enum { MAX_LANES = 8, MIN_ROUNDS = 30, FAKEBROKER_STORM_MS = 500 };

static const struct cf_arg storm_args[] = {
	{"connections", CF_ARG_ARRAY, true,
	 "up to 8 arrays of requests, each with the arguments of a `send` step; $$round counts an array's rounds"},
	{"steady", CF_ARG_STR, false,
	 "a topic that exists throughout; requests to its leader must get no permanent error"},
	{0},
};

/* One client, which sends its next request when the last one has a response. */
struct lane {
	json_t *requests;
	size_t sent;
	struct cf_request request;
	bool is_waiting, has_succeeded;
	char actor[CF_ACTOR_SIZE];
};

static void send_next(struct cf_call *call, struct lane *lane)
{
	size_t count = json_array_size(lane->requests);
	json_t *vars = json_pack("{s:I}", "round", (json_int_t)(lane->sent / count));
	json_t *args = cf_expand(json_array_get(lane->requests, lane->sent % count), vars, call->err);
	struct cf_send_options options = call->run->session.current->options;

	options.actor = lane->actor;
	lane->is_waiting = args && cf_send(&call->run->session, options, args, &lane->request, call->err) == 0;
	lane->sent++;
	json_decref(args);
	json_decref(vars);
}

static bool has_more(const struct lane *lane, int64_t until)
{
	size_t rounds = lane->sent / json_array_size(lane->requests);

	return rounds < MIN_ROUNDS || (rounds < CF_STORM_MAX_ROUNDS && kc_now_ms() < until);
}

/* Reading an overdue response reports the broker's silence. */
static bool is_due(const struct lane *lane)
{
	const struct cf_link *link = lane->request.link;

	return cf_request_is_ready(&lane->request) || kc_now_ms() - link->sent_at > link->timeout;
}

/* A Fetch may be ahead of the producers. */
static bool is_permanent(int error)
{
	return error && !cf_is_retriable(error) && error != KW_ERR_OFFSET_OUT_OF_RANGE;
}

static void receive(struct cf_call *call, struct lane *lane, int64_t until)
{
	json_t *response = cf_call_receive(call, &lane->request);
	size_t index = (lane->sent - 1) % json_array_size(lane->requests);
	const char *topic = cf_text(json_array_get(lane->requests, index), "topic");

	lane->is_waiting = false;
	if (*topic && strcmp(topic, cf_text(call->args, "steady")) == 0)
		cf_call_fail_on_error(call, cf_find_error(response, is_permanent));
	if (!response || index != 0)
		return;
	lane->has_succeeded |= !cf_first_error(response);
	if (!lane->has_succeeded && !has_more(lane, until))
		cf_call_fail_on_error(call, cf_first_error(response));
}

static void run_lanes(struct cf_call *call, struct lane *lanes, size_t count)
{
	int64_t until =
		kc_now_ms() + (call->run->target->can[CF_CAN_CONTROL].present ? FAKEBROKER_STORM_MS : CF_STORM_MS);

	for (bool is_busy = true; is_busy && cf_call_ok(call);) {
		bool has_progressed = false;

		is_busy = false;
		for (struct lane *lane = lanes; lane < lanes + count && cf_call_ok(call); lane++) {
			if (lane->is_waiting && is_due(lane)) {
				receive(call, lane, until);
				has_progressed = true;
			}
			if (!lane->is_waiting && cf_call_ok(call) && (has_more(lane, until) || !lane->has_succeeded))
				send_next(call, lane);
			is_busy |= lane->is_waiting;
		}
		if (!has_progressed)
			poll(NULL, 0, 1);
	}
}

static int verb_storm(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	json_t *connections = json_object_get(args, "connections");
	size_t count = json_array_size(connections), sent = 0;
	struct lane lanes[MAX_LANES] = {0};
	struct cf_call call;

	if (count < 1 || count > MAX_LANES)
		return kt_fail(err, KT_EUSAGE, "connections: must have 1 to %d elements", MAX_LANES);
	for (size_t i = 0; i < count; i++) {
		lanes[i].requests = json_array_get(connections, i);
		snprintf(lanes[i].actor, sizeof lanes[i].actor, "storm-%zu", i);
		if (json_array_size(lanes[i].requests) == 0)
			return kt_fail(err, KT_EUSAGE, "connections[%zu]: must be an array of requests", i);
	}
	if (!cf_call_begin(&call, run, args, out, err))
		return err->code;
	run_lanes(&call, lanes, count);
	for (size_t i = 0; i < count; i++) {
		sent += lanes[i].sent;
		cf_request_fini(&lanes[i].request);
		cf_session_disconnect(&run->session, lanes[i].actor);
	}
	return cf_call_end(&call, json_pack("{s:I}", "requests", (json_int_t)sent));
}

static void storm_accesses(json_t *args, cf_access_fn *visit, void *arg)
{
	json_t *requests;
	size_t i;

	json_array_foreach (json_object_get(args, "connections"), i, requests)
		for (size_t k = 0; k < json_array_size(requests); k++)
			cf_send_access(json_array_get(requests, k), visit, arg);
}

const struct cf_verb cf_storm_verb = {
	.name = "storm",
	.help = "repeats requests on several connections at once",
	.args = storm_args,
	.with_run = verb_storm,
	.flags = CF_VERB_LOADS_BROKER,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, CF_CALL_MEMBERS "requests", NULL}),
	.more_accesses = storm_accesses,
};
