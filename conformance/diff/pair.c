#include "conformance/diff/pair.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/diff/compare.h"
#include "conformance/diff/view.h"
#include "conformance/run/runner/instance.h"
#include "conformance/run/actors/call.h"
#include "conformance/run/result/result.h"
#include "conformance/run/verdict/watch.h"
#include "conformance/suite/access.h"
#include "conformance/run/verdict/obstacles.h"
#include "conformance/target/settings.h"
#include "lib/client/retry.h"
#include "lib/client/wait.h"

enum { POLL_MS = 2, RETRY_MS = 15 };

/* One step while it runs. */
struct exchange {
	struct cf_pair *pair;
	json_t *step;
	const char *actor, *api; /* api is the verb if that is no `send` */
	struct cf_step_traits traits;
	bool reads, skipped, lagged, unsendable;
	struct cf_outcome out[CF_SIDES];
	json_t *views[CF_SIDES], *differences;
};

void cf_pair_init(struct cf_pair *pair, const struct cf_pair_setup *setup, const char *run_name,
		  const size_t indexes[CF_SIDES])
{
	*pair = (struct cf_pair){.setup = *setup,
				 .topics = json_object(),
				 .log = json_array(),
				 .differences = json_array(),
				 .ids = json_object(),
				 .blocked = json_object(),
				 .responses = json_object()};
	for (int side = 0; side < CF_SIDES; side++) {
		struct cf_run *run = &pair->runs[side];

		cf_run_init(run, setup->targets[side], &cf_no_instance, run_name, indexes[side]);
		pair->watchers[side] = cf_watch(run);
		run->session.watcher = &pair->watchers[side];
		cf_session_set(&run->session, "brokerId", json_integer(run->target->broker_id));
		cf_session_set(&run->session, "broker", json_sprintf("%d", run->target->broker_id));
	}
}

void cf_pair_undo(struct cf_pair *pair)
{
	for (int side = CF_SIDES; side-- > 0;) {
		char note[sizeof pair->left_behind] = "";

		pair->runs[side].undo.was_denied = pair->ending == CF_DENIED;
		cf_undo_all(&pair->runs[side].undo, note, sizeof note);
		if (!*pair->left_behind)
			memcpy(pair->left_behind, note, sizeof note);
	}
}

void cf_pair_fini(struct cf_pair *pair)
{
	json_t *owned[] = {pair->topics, pair->log, pair->differences, pair->ids, pair->blocked, pair->responses};

	for (int side = 0; side < CF_SIDES; side++)
		cf_run_fini(&pair->runs[side]);
	for (size_t i = 0; i < sizeof owned / sizeof *owned; i++)
		json_decref(owned[i]);
}

static void end(struct cf_pair *pair, enum cf_exchange_end ending, int side, const char *reason)
{
	if (pair->ending != CF_RUNNING)
		return;
	pair->ending = ending;
	snprintf(pair->reason, sizeof pair->reason, "%s: %.380s", side == CF_A ? "reference" : "target", reason);
}

static bool is_overdue(const void *arg)
{
	const struct cf_pair *pair = arg;

	return kc_now_ms() > pair->setup.deadline;
}

/* The deadline cancels a step's waits, so what the step has seen after it counts for neither broker. Only
 * once the reference has responded can the wait be a sign of a difference. */
static bool goes_on(const struct exchange *x)
{
	struct cf_pair *pair = x->pair;

	if (pair->ending == CF_RUNNING && is_overdue(pair)) {
		pair->ending = cf_flag(x->views[CF_A], "answered") || x->lagged ? CF_CUT_OFF : CF_LATE;
		snprintf(pair->reason, sizeof pair->reason, "possibly one in a %s step that the time limit cut off",
			 x->api);
	}
	return pair->ending == CF_RUNNING;
}

void cf_pair_create_topic(struct cf_pair *pair, json_t *spec, bool gets_records)
{
	json_object_set_new(pair->topics, "topic", spec);
	for (int side = 0; side < CF_SIDES && pair->ending == CF_RUNNING; side++) {
		struct cf_run *run = &pair->runs[side];
		struct kt_err err = {0};

		cf_session_set(&run->session, "topic",
			       json_sprintf("%s-topic", json_string_value(run->session.prefix)));
		if (cf_topic_create(&run->session, cf_text(run->session.vars, "topic"), spec,
				    gets_records ? run->target->pins : NULL, &err))
			end(pair, CF_BROKE_OFF, side, err.text);
		cf_session_set(&run->session, "topic.id",
			       json_string(cf_text(run->session.topic_ids, cf_text(run->session.vars, "topic"))));
	}
}

/* ---- one side ---- */

/* The step's verb with further arguments, as a step of the engine. `more` is taken. */
static int ask(struct cf_run *run, const char *actor, const char *verb, json_t *args, json_t *more,
	       struct cf_outcome *out, struct kt_err *err)
{
	struct cf_step step = {.verb = cf_verb_find(verb), .args = more, .actor = actor, .drawn = true};

	json_object_update_missing(more, args);
	cf_outcome_fini(out);
	cf_step_ask(run, &step, (struct cf_send_options){.actor = actor, .adapts_creation = true}, out, err);
	json_decref(more);
	return err->code;
}

/* Kafka rejects DeleteRecords on a compacted topic, and a transactional batch without a transactional id, as it does
 * requests without permission. */
static bool only_looks_denied(const struct exchange *x, int side)
{
	int error = cf_first_error(x->out[side].subject);

	if (x->traits.exact)
		return error != KW_ERR_NONE && error != KW_ERR_TOPIC_AUTHORIZATION_FAILED;
	return error == KW_ERR_POLICY_VIOLATION && strcmp(x->api, "DeleteRecords") == 0;
}

static void check(struct exchange *x, int side, const struct kt_err *err)
{
	const struct cf_run *run = &x->pair->runs[side];

	if (!goes_on(x))
		return;
	if (cf_is_denied(&run->session) && x->traits.needs_cluster) {
		*x->pair->setup.cluster_denied = true;
		end(x->pair, CF_DENIED, side, run->session.current->met.reason);
	} else if (cf_is_denied(&run->session) && !only_looks_denied(x, side)) {
		end(x->pair, CF_BROKE_OFF, side, run->session.current->met.reason);
	} else if (err->code) {
		end(x->pair, CF_BROKE_OFF, side, err->text);
	}
}

static struct cf_viewer viewer_of(const struct exchange *x, int side)
{
	struct cf_pair *pair = x->pair;

	return (struct cf_viewer){&pair->runs[side],
				  pair->setup.targets[!side],
				  pair->ids,
				  x->traits.scope ? x->traits.scope : "",
				  json_array_size(pair->log) + 1,
				  pair->setup.leader_epochs,
				  x->traits.exact,
				  x->traits.exact && pair->setup.messages};
}

static void set_view(struct exchange *x, int side, json_t *view)
{
	json_decref(x->views[side]);
	x->views[side] = view;
}

/* The target may fail in a way that leaves the verb no outcome. */
static bool is_violation(struct exchange *x, int side, const struct kt_err *err)
{
	if (side != CF_B || !cf_is_broker_fault(err->code))
		return false;
	set_view(x, side, json_pack("{s:o}", "violation", cf_clean_json(err->text)));
	return true;
}

static void send_request(struct exchange *x, int side)
{
	struct cf_viewer viewer = viewer_of(x, side);
	bool is_one_way = cf_flag(json_object_get(x->step, "send"), "oneWay");
	struct kt_err err = {0};

	set_view(x, side, NULL);
	/* Awaiting a one-way request checks its connection, which shows a response that is not due. */
	ask(&x->pair->runs[side], x->actor, "send", json_object_get(x->step, "send"),
	    json_pack("{s:b}", "await", is_one_way), &x->out[side], &err);
	x->unsendable = side == CF_A && x->traits.may_be_unsendable && err.code == KT_EUSAGE;
	if (x->unsendable || is_violation(x, side, &err))
		return;
	check(x, side, &err);
	if (is_one_way)
		set_view(x, side, cf_view(&viewer, &x->out[side]));
}

/* Whether the actor's request has a response, or none can come. */
static bool is_ready(const struct cf_run *run, const char *actor)
{
	for (size_t i = 0; i < run->session.npending; i++)
		if (strcmp(run->session.pending[i].actor, actor) == 0)
			return cf_request_is_ready(&run->session.pending[i].request);
	return true;
}

static int wait_ms(const struct exchange *x, int side)
{
	int ms = x->pair->setup.pace.patience_ms;

	if (strcmp(x->api, "JoinGroup") == 0 && x->step)
		ms += cf_group_delay_ms(x->pair->setup.targets[side]);
	return ms;
}

static void receive_response(struct exchange *x, int side)
{
	struct cf_viewer viewer = viewer_of(x, side);
	json_t *args = json_pack("{s:b}", cf_at(x->step, "send.stored") ? "stored" : "decode", true);
	struct kt_err err = {0};

	if (x->traits.may_block)
		json_object_set_new(args, "waitMs", json_integer(wait_ms(x, side)));
	if (x->views[side] || x->pair->ending != CF_RUNNING) {
		json_decref(args);
		return;
	}
	ask(viewer.run, x->actor, "receive", NULL, args, &x->out[side], &err);
	check(x, side, &err);
	set_view(x, side, cf_view(&viewer, &x->out[side]));
}

/* ---- both sides ---- */

/* Waits until either broker responds to the actor, or the time is up. */
static bool either_responds(const struct cf_pair *pair, const char *actor, int64_t deadline)
{
	while (!is_ready(&pair->runs[CF_A], actor) && !is_ready(&pair->runs[CF_B], actor)) {
		if (kc_now_ms() >= deadline)
			return false;
		poll(NULL, 0, POLL_MS);
	}
	return true;
}

static void compare(struct exchange *x)
{
	json_decref(x->differences);
	x->differences = cf_compare(x->api, x->views[CF_A], x->views[CF_B]);
}

static bool has_new_difference(const struct exchange *x)
{
	const struct cf_pair_setup *setup = &x->pair->setup;

	for (size_t i = 0; i < json_array_size(x->differences); i++)
		if (!setup->is_established(setup->arg, cf_text(json_array_get(x->differences, i), "cause")))
			return true;
	return false;
}

/* The other retriable errors describe a state that lasts until some actor changes it. */
static bool passes_by_itself(int error)
{
	return kc_is_retriable(error) && error != KW_ERR_UNSTABLE_OFFSET_COMMIT &&
	       error != KW_ERR_FENCED_LEADER_EPOCH && error != KW_ERR_UNKNOWN_LEADER_EPOCH &&
	       error != KW_ERR_REQUEST_TIMED_OUT;
}

/* A consumer's records and offsets must be right at once, unless the log itself is behind. */
static bool may_lag(const struct exchange *x)
{
	if (!x->reads || x->traits.barrier || (strcmp(x->api, "Fetch") != 0 && strcmp(x->api, "OffsetFetch") != 0))
		return x->reads;
	for (size_t i = 0; i < json_array_size(x->differences); i++)
		if (cf_flag(json_array_get(x->differences, i), "lags"))
			return true;
	return false;
}

static void retry(struct exchange *x)
{
	int64_t deadline = kc_now_ms() + (int64_t)x->pair->setup.pace.patience_ms * (x->traits.slow ? CF_SLOW : 1);

	while (goes_on(x) && kc_now_ms() < deadline) {
		bool is_new = has_new_difference(x), again[CF_SIDES];

		for (int side = 0; side < CF_SIDES; side++)
			again[side] = cf_find_error(x->out[side].subject, passes_by_itself) ||
				      (x->traits.passing_error &&
				       cf_first_error(x->out[side].subject) == x->traits.passing_error) ||
				      (is_new && may_lag(x) && cf_flag(x->views[side], "answered"));
		if ((!again[CF_A] && !again[CF_B]) || (json_array_size(x->differences) > 0 && !is_new))
			return;
		x->lagged = x->reads;
		poll(NULL, 0, RETRY_MS);
		for (int side = 0; side < CF_SIDES; side++) {
			if (again[side]) {
				send_request(x, side);
				receive_response(x, side);
			}
		}
		compare(x);
	}
}

static bool is_member(json_t *id, bool may_be_unknown)
{
	const char *text = json_is_string(id) ? json_string_value(id) : "";

	return text[0] == '$' || (may_be_unknown && strcmp(text, CF_UNKNOWN_ID) == 0);
}

/* Any member may lead a group, and a broker may decline to create a fetch session. */
static bool chose_differently(const struct exchange *x)
{
	json_t *a = json_object_get(x->views[CF_A], "body"), *b = json_object_get(x->views[CF_B], "body");
	json_t *a_leader = json_object_get(a, "leader"), *b_leader = json_object_get(b, "leader");
	bool others_wait = json_object_size(x->pair->blocked) > 0;

	if (is_member(a_leader, others_wait) && is_member(b_leader, others_wait))
		return !json_equal(a_leader, b_leader);
	return cf_integer(cf_at(x->step, "send.body"), "sessionEpoch", -1) == 0 && a && b && !cf_error_code(a) &&
	       !cf_error_code(b) && (cf_integer(a, "sessionId", -1) == 0) != (cf_integer(b, "sessionId", -1) == 0);
}

/* A quota, or a limit that the target has configured, is no difference. */
static void allow_for_limits(const struct exchange *x)
{
	for (int side = 0; side < CF_SIDES && json_array_size(x->differences) > 0; side++) {
		const struct cf_sighting *met = &x->pair->runs[side].session.current->met;

		if (cf_is_throttled(x->out[side].evidence))
			end(x->pair, CF_BROKE_OFF, side, "a request was throttled by a broker quota");
		else if (side == CF_B && met->obstacle == CF_OBSTACLE_LIMIT && cf_error_code(x->out[side].subject))
			end(x->pair, CF_BROKE_OFF, side, met->reason);
	}
}

/* Appends the step, which is taken, to the log. Returns the reference's body. */
static json_t *record(struct exchange *x, json_t *step)
{
	struct cf_viewer viewer = viewer_of(x, CF_A);
	struct cf_pair *pair = x->pair;
	json_t *difference;
	size_t i;

	if (goes_on(x))
		allow_for_limits(x);
	if (pair->ending == CF_RUNNING && chose_differently(x))
		pair->ending = CF_CHOSE;
	if (pair->ending == CF_RUNNING && !x->unsendable) {
		json_array_foreach (x->differences, i, difference) {
			json_object_set_new(difference, "step", json_integer((json_int_t)json_array_size(pair->log)));
			json_array_append(pair->differences, difference);
			if (cf_flag(difference, "diverges") && !(x->reads && cf_flag(x->views[CF_B], "answered")))
				pair->ending = CF_DIVERGED;
		}
		cf_view_remember(&viewer, x->views[CF_A]);
		json_array_append_new(pair->log,
				      json_pack("{s:O, s:s, s:O, s:O, s:b, s:b, s:b}", "step", step, "api", x->api, "a",
						x->views[CF_A], "b", x->views[CF_B], "reads", x->reads, "waits",
						may_lag(x), "barrier", x->traits.barrier || x->lagged));
	}
	json_decref(step);
	for (int side = 0; side < CF_SIDES; side++) {
		cf_outcome_fini(&x->out[side]);
		json_decref(x->views[side]);
	}
	json_decref(x->differences);
	return pair->ending == CF_RUNNING ? json_object_get(x->views[CF_A], "body") : NULL;
}

/* Receives the responses that the last step has released. */
static void collect(struct cf_pair *pair)
{
	int64_t deadline = kc_now_ms() + pair->setup.pace.settle_ms;
	const char *actor;
	json_t *request;
	void *next;

	json_object_foreach_safe (pair->blocked, next, actor, request) {
		struct exchange x = {.pair = pair,
				     .actor = actor,
				     .api = cf_text(request, "api"),
				     .traits = {.scope = cf_text(request, "scope"), .may_block = true}};

		if (pair->ending != CF_RUNNING || !either_responds(pair, actor, deadline))
			continue;
		receive_response(&x, CF_A);
		receive_response(&x, CF_B);
		compare(&x);
		json_object_set(pair->responses, actor, record(&x, json_pack("{s:s, s:{}}", "as", actor, "receive")));
		json_object_del(pair->blocked, actor);
	}
}

static void run_request(struct exchange *x)
{
	struct cf_pair *pair = x->pair;

	x->api = cf_text(json_object_get(x->step, "send"), "api");
	x->reads = cf_api_is_read_only(kw_api_key(x->api)) && !x->traits.changes && !x->traits.may_block;
	send_request(x, CF_A);
	if (x->unsendable) {
		cf_session_disconnect(&pair->runs[CF_A].session, x->actor);
		return;
	}
	send_request(x, CF_B);
	if (x->traits.may_block && !either_responds(pair, x->actor, kc_now_ms() + pair->setup.pace.settle_ms)) {
		json_object_set_new(pair->blocked, x->actor,
				    json_pack("{s:s, s:s?}", "api", x->api, "scope", x->traits.scope));
		for (int side = 0; side < CF_SIDES; side++)
			set_view(x, side, json_pack("{s:s, s:b}", "connection", "kept", "answered", false));
		return;
	}
	receive_response(x, CF_A);
	receive_response(x, CF_B);
	compare(x);
	/* A second Produce would duplicate the partitions that succeeded. */
	if (x->reads || !x->traits.exact)
		retry(x);
}

/* The verbs of histories check their responses themselves, so only their outcome is compared. */
static void run_history_verb(struct exchange *x)
{
	x->api = cf_verb_of(x->step)->name;
	for (int side = 0; side < CF_SIDES && x->pair->ending == CF_RUNNING; side++) {
		struct cf_run *run = &x->pair->runs[side];
		struct kt_err err = {0};

		ask(run, x->actor, x->api, json_object_get(x->step, x->api), json_object(), &x->out[side], &err);
		if (is_violation(x, side, &err))
			break;
		check(x, side, &err);
		x->skipped |= run->session.current->skipped;
		set_view(x, side,
			 json_pack("{s:s, s:b, s:{s:i}}", "connection", "kept", "answered", true, "body", "errorCode",
				   cf_error_code(x->out[side].subject)));
	}
	compare(x);
}

static void capture(const struct exchange *x)
{
	const char *name;
	json_t *path;

	json_object_foreach (json_object_get(x->step, "capture"), name, path)
		for (int side = 0; side < CF_SIDES; side++)
			json_object_set(x->pair->runs[side].session.vars, name,
					cf_at(x->out[side].subject, json_string_value(path)));
}

json_t *cf_pair_step(struct cf_pair *pair, json_t *step, struct cf_step_traits traits)
{
	struct exchange x = {.pair = pair, .step = step, .actor = cf_text(step, "as"), .traits = traits};
	struct kc_canceller outer;
	json_t *body;

	if (pair->ending == CF_RUNNING && kc_now_ms() > pair->setup.last_start)
		pair->ending = CF_LATE;
	if (pair->ending != CF_RUNNING) {
		json_decref(step);
		return NULL;
	}
	outer = kc_cancel_waits_if(is_overdue, pair);
	if (json_object_get(step, "send"))
		run_request(&x);
	else
		run_history_verb(&x);
	if (x.skipped)
		end(pair, CF_BROKE_OFF, CF_A, "a generated step cannot run in the state left by the earlier steps");
	capture(&x);
	body = record(&x, step);
	if (!x.reads)
		collect(pair);
	kc_cancel_waits_if(outer.cancelled, outer.arg);
	return pair->ending == CF_RUNNING ? body : NULL;
}

void cf_pair_release(struct cf_pair *pair, int side, json_t *step)
{
	struct cf_outcome out = {0};
	struct kt_err ignored = {0};

	ask(&pair->runs[side], "release", "send", json_object_get(step, "send"), json_object(), &out, &ignored);
	cf_outcome_fini(&out);
	json_decref(step);
}
