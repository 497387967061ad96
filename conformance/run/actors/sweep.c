/* sweep: sends the variations of a valid request (variations.h) in every version, without the fields that it lacks.
 *
 * The broker is its own oracle, so no table of Kafka's error codes is needed. A missing or unreadable response fails
 * the step. It is only lenient after UNKNOWN_SERVER_ERROR, if an item's result depends on the other items or on the
 * version, or if one version accepts what another rejects. The same holds for a version that does not report its denial
 * to the unprivileged login, unless it acknowledges a change. The request must have the same result each time. */
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/run/actors/call.h"
#include "conformance/run/actors/item_results.h"
#include "conformance/run/actors/problems.h"
#include "conformance/run/actors/variations.h"
#include "conformance/run/result/result.h"
#include "conformance/run/verbs/verbs.h"
#include "conformance/suite/access.h"
#include "conformance/target/negotiate.h"
#include "conformance/target/resend.h"
#include "lib/wire/fields.h"

/* A response can also differ because the broker's state is changing, so a difference must show in each attempt. */
enum { ATTEMPTS = 3, PROBLEM_SIZE = 4 * CF_ITEM_TEXT_SIZE };
/* Timeouts are slow, so a variation that has had one is not sent in older versions, and a few of them end the step. */
enum { MAX_TIMEOUTS = 3 };

static const struct cf_arg sweep_args[] = {
	{"api", CF_ARG_STR, true, "name of the Kafka API"},
	CF_VERSION_ARG,
	{"body", CF_ARG_OBJECT, true,
	 "a request that always has the same result; only its fields are changed. $$request counts the requests"},
	{"error", CF_ARG_STR, false, "the name of the error with which that request is rejected (default: NONE)"},
	{"before", CF_ARG_OBJECT, false, "the arguments of a `send` step that restores the state before each request"},
	{"to", CF_ARG_STR, false, "destination, as for `send`"},
	{"topic", CF_ARG_STR, false, "the topic whose leader gets the requests"},
	{"transactionalId", CF_ARG_STR, false, "the transactional id whose coordinator gets the requests"},
	{"groupId", CF_ARG_STR, false, "the group whose coordinator gets the requests"},
	{"except", CF_ARG_ARRAY, false, "globs of the variations that are not sent, such as \"topics=null\""},
	{"byVersion", CF_ARG_ARRAY, false,
	 "globs of the variations that only some versions reject; \"valid\" if the request's values keep changing"},
	{"deniedFrom", CF_ARG_INT, false,
	 "first version that reports a denial to the unprivileged login (default: 0); -1 if none does"},
	{0},
};

struct sweep {
	struct cf_call call;
	int api, version;
	int error;	   /* of the valid request */
	json_t *valid;	   /* the request in this version */
	json_t *variation; /* that is being checked */
	int newer_version;
	json_t *newer_valid, *newer_results; /* the request and its results in that version; NULL in the newest */
	json_t *outcomes; /* name of a variation -> {"version", "error"} of the first version that had it */
	struct cf_problems problems;
	json_t *silent; /* the names of the variations that have timed out */
	int timeouts;
	json_int_t requests;
};

static bool is_listed(const struct sweep *sweep, const char *list, const char *name)
{
	json_t *glob;
	size_t i;

	json_array_foreach (json_object_get(sweep->call.args, list), i, glob)
		if (json_is_string(glob) && fnmatch(json_string_value(glob), name, 0) == 0)
			return true;
	return false;
}

/* ---- one request ---- */

static bool waits_for_quota(const struct sweep *sweep, json_t *response, int api, int64_t start)
{
	return cf_is_over_quota(response) && cf_retry_over_quota(sweep->call.run->target, api, start);
}

/* The result of `before` does not matter, because the request that follows shows whether the state is right. */
static void restore_state(struct sweep *sweep)
{
	struct cf_call *call = &sweep->call;
	json_t *before = json_object_get(call->args, "before");
	int64_t start = kc_now_ms();

	for (bool again = before != NULL; again && cf_call_ok(call);) {
		struct cf_request request = {0};

		cf_send(&call->run->session, call->run->session.current->options, before, &request, call->err);
		again = waits_for_quota(sweep, cf_call_receive(call, &request), request.port.api, start);
		cf_request_fini(&request);
	}
}

/* Returns a new body. The number makes each record unique, so that the ledger cannot take one for another. */
static json_t *numbered(const struct sweep *sweep, json_t *body)
{
	json_t *vars = json_pack("{s:I}", "request", sweep->requests),
	       *expanded = cf_expand(body, vars, &(struct kt_err){0});

	json_decref(vars);
	return expanded ? expanded : json_incref(body);
}

/* Returns false if the step has ended. */
static bool send_as(struct sweep *sweep, const char *actor, json_t *body, struct cf_request *request)
{
	struct cf_call *call = &sweep->call;

	*request = (struct cf_request){.port.api = sweep->api, .verbatim = true};
	restore_state(sweep);
	if (cf_call_ok(call))
		request->link = cf_session_step_link(&call->run->session, actor, call->args, NULL, call->err);
	sweep->requests++;
	return request->link &&
	       cf_call_send(call, request, (struct cf_versions){sweep->version, sweep->version, sweep->version},
			    numbered(sweep, body));
}

/* Returns the response, valid until the next one; NULL if the step has ended. A variation may name a resource for which
 * the run has no ACL, and that denial is a result like any other. Nor does its unknown topic show a new leader. */
static json_t *exchange(struct sweep *sweep, json_t *body)
{
	struct cf_call *call = &sweep->call;
	bool is_variation = body != sweep->valid;
	int64_t start = kc_now_ms();
	struct cf_step_state side;
	struct cf_request request;
	json_t *response;

	cf_side_begin(&call->run->session, &side);
	side.expects_unknown_topics = is_variation;
	do
		response = send_as(sweep, call->actor->name, body, &request) ? cf_call_receive(call, &request) : NULL;
	while (waits_for_quota(sweep, response, sweep->api, start));
	if (response && is_variation)
		cf_side_end(&call->run->session);
	else
		cf_side_merge(&call->run->session);
	return response;
}

static json_t *ask_for_results(struct sweep *sweep, json_t *body)
{
	return cf_item_results(sweep->api, exchange(sweep, body));
}

/* ---- one variation ---- */

static bool is_server_error(int error)
{
	return error == KW_ERR_UNKNOWN_SERVER_ERROR;
}

static void compare_results(json_t *items, json_t *together, json_t *alone, char *problem, size_t size)
{
	struct cf_item_difference difference;
	const char *item;
	json_t *results;

	json_object_foreach (items, item, results)
		if (!*problem &&
		    cf_item_results_differ(json_object_get(together, item), json_object_get(alone, item), &difference))
			snprintf(problem, size, "returned %s for %s, which gets %s when it is sent alone",
				 difference.first, item, difference.second);
}

/* Versions may reject a request with different codes, but UNSUPPORTED_VERSION in only the older ones means that the
 * broker could not encode its response. */
static void compare_versions(struct sweep *sweep, const char *name, int error, char *problem, size_t size)
{
	json_t *first = json_object_get(sweep->outcomes, name);
	int first_error = (int)cf_integer(first, "error", 0);

	if (!first)
		json_object_set_new(sweep->outcomes, name,
				    json_pack("{s:i, s:i}", "version", sweep->version, "error", error));
	else if (!error != !first_error || (error != first_error && error == KW_ERR_UNSUPPORTED_VERSION))
		snprintf(problem, size, "returned %s, but v%lld returned %s", kw_error_name(error),
			 cf_integer(first, "version", 0), kw_error_name(first_error));
}

/* A null list stands for all resources of the cluster, whose errors come and go. An unknown name may belong to another
 * coordinator, and most retriable errors say as little. */
static bool is_comparable(const struct sweep *sweep, const char *name, int error)
{
	return !is_listed(sweep, "byVersion", name) && fnmatch("*=null", name, 0) != 0 &&
	       (cf_is_unknown_topic(error) || !cf_is_retriable(error));
}

/* Writes what is wrong, or "". The variation itself is sent last, so that its exchange is the evidence. */
static void try_variation(struct sweep *sweep, json_t *variation, char *problem, size_t size)
{
	json_t *added = json_object_get(variation, "alone"), *alone = NULL, *response;
	const char *name = cf_text(variation, "name");

	*problem = '\0';
	if (added) {
		alone = ask_for_results(sweep, sweep->valid);
		cf_item_results_merge(alone, ask_for_results(sweep, added));
	}
	response = exchange(sweep, json_object_get(variation, "body"));
	if (cf_find_error(response, is_server_error))
		snprintf(problem, size, "returned UNKNOWN_SERVER_ERROR");
	if (response && alone) {
		json_t *together = cf_item_results(sweep->api, response);

		compare_results(alone, together, alone, problem, size);
		compare_results(together, together, alone, problem, size);
		json_decref(together);
	}
	if (response && !*problem && is_comparable(sweep, name, cf_first_error(response)))
		compare_versions(sweep, name, cf_first_error(response), problem, size);
	json_decref(alone);
}

static void add_problem(struct sweep *sweep, const char *name, struct cf_problem problem)
{
	problem.name = name;
	json_t *entry = cf_problems_add(&sweep->problems, &sweep->call, problem);

	json_object_update_missing_new(entry, json_pack("{s:[], s:i}", "versions", "version", sweep->version));
	cf_append_unique(json_object_get(entry, "versions"), json_integer(sweep->version));
}

/* Notes a problem that clients tolerate, in the last exchange. Takes the text. */
static void note_problem(struct sweep *sweep, const char *name, json_t *text)
{
	add_problem(sweep, name,
		    (struct cf_problem){.kind = CF_KIND_TOLERATED,
					.reason = json_string_value(text),
					.evidence = sweep->call.out->evidence});
	json_decref(text);
}

static void check_variation(struct sweep *sweep)
{
	json_t *variation = sweep->variation;
	const char *name = cf_text(variation, "name");
	struct cf_call *call = &sweep->call;
	char problem[PROBLEM_SIZE];
	int attempts = 0;

	do
		try_variation(sweep, variation, problem, sizeof problem);
	while (*problem && ++attempts < ATTEMPTS && cf_retry_until(cf_call_deadline(call)));
	if (cf_is_broker_fault(call->err->code)) {
		size_t used = strlen(call->err->text);

		snprintf(call->err->text + used, sizeof call->err->text - used, " (with %s)", name);
	}
	if (*problem)
		note_problem(sweep, name,
			     json_sprintf("%s v%d with %s %s", kw_api_name(sweep->api), sweep->version, name, problem));
}

/* ---- versions ---- */

/* A request that names topics must get no others. */
static void check_topics(struct sweep *sweep, json_t *response)
{
	json_t *requested = kw_json_entities(kw_request(sweep->api), sweep->valid, KW_ENTITY_TOPIC);
	json_t *returned = kw_json_entities(kw_response(sweep->api), response, KW_ENTITY_TOPIC), *topic;
	size_t i;

	json_array_foreach (returned, i, topic)
		if (json_array_size(requested) > 0 && json_string_length(topic) > 0 && !cf_contains(requested, topic))
			note_problem(sweep, "valid",
				     json_sprintf("%s v%d returned the topic %s, which was not requested",
						  kw_api_name(sweep->api), sweep->version, json_string_value(topic)));
	json_decref(requested);
	json_decref(returned);
}

/* Returns a new text, or NULL. Versions that name an item differently, such as by its id, are not compared. */
static json_t *difference_from_newer(const struct sweep *sweep, json_t *results)
{
	struct cf_item_difference difference;
	const char *item;
	json_t *newer;

	json_object_foreach (sweep->newer_results, item, newer)
		if (json_object_get(results, item) &&
		    cf_item_results_differ(json_object_get(results, item), newer, &difference))
			return json_sprintf("%s v%d returned %s for %s, but v%d returned %s", kw_api_name(sweep->api),
					    sweep->version, difference.first, item, sweep->newer_version,
					    difference.second);
	return NULL;
}

static void refresh_newer_results(struct sweep *sweep)
{
	int version = sweep->version;

	sweep->version = sweep->newer_version;
	json_decref(sweep->newer_results);
	sweep->newer_results = ask_for_results(sweep, sweep->newer_valid);
	sweep->version = version;
}

/* A field that two versions share must have the same value in both. */
static void check_values(struct sweep *sweep, json_t *response)
{
	json_t *results = cf_item_results(sweep->api, response), *problem = difference_from_newer(sweep, results);

	for (int attempts = 1; problem && attempts < ATTEMPTS && cf_retry_until(cf_call_deadline(&sweep->call));
	     attempts++) {
		json_decref(problem);
		json_decref(results);
		refresh_newer_results(sweep);
		results = ask_for_results(sweep, sweep->valid);
		problem = difference_from_newer(sweep, results);
	}
	if (problem)
		note_problem(sweep, "values", problem);
	json_decref(sweep->newer_results);
	json_decref(sweep->newer_valid);
	sweep->newer_results = results;
	sweep->newer_valid = json_incref(sweep->valid);
	sweep->newer_version = sweep->version;
}

/* A broker may close the connection instead, which is no reason to end the step. */
static void check_denial(struct sweep *sweep)
{
	struct cf_call *call = &sweep->call;
	json_int_t first = cf_integer(call->args, "deniedFrom", 0);
	const char *api = kw_api_name(sweep->api);
	struct cf_request request;

	if (!call->run->target->can[CF_CAN_UNPRIVILEGED].present || first < 0 || sweep->version < first)
		return;
	if (!send_as(sweep, CF_UNPRIVILEGED, sweep->valid, &request) ||
	    cf_request_receive(&request, call->out, call->err) || cf_find_error(call->out->body, cf_is_denial))
		return;
	int error = cf_first_error(call->out->body);

	if (!call->out->body)
		cf_link_close(request.link);
	if (call->out->body && !error && !cf_api_is_read_only(sweep->api))
		cf_call_violation(call, CF_KIND_UNAUTHORIZED, "%s v%d succeeded for a principal without ACLs", api,
				  sweep->version);
	else
		note_problem(sweep, CF_UNPRIVILEGED,
			     json_sprintf("%s v%d returned %s to a principal without ACLs, instead of a denial", api,
					  sweep->version, call->out->body ? kw_error_name(error) : "no response"));
}

static void check_valid(struct sweep *sweep)
{
	struct cf_call *call = &sweep->call;
	int64_t deadline = cf_call_deadline(call);
	json_t *response;
	int error;

	do {
		response = exchange(sweep, sweep->valid);
		error = cf_first_error(response);
	} while (error != sweep->error && cf_is_retriable(error) && cf_retry_until(deadline));
	if (error == KW_ERR_SECURITY_DISABLED)
		kt_fail(call->err, KT_EABSENT, "the broker has no authorizer");
	else if (!sweep->error || cf_is_denial(error))
		cf_call_fail_on_error(call, error);
	else if (response && error != sweep->error)
		note_problem(sweep, "error",
			     json_sprintf("%s v%d returned %s instead of %s", kw_api_name(sweep->api), sweep->version,
					  kw_error_name(error), kw_error_name(sweep->error)));
	if (cf_call_ok(call))
		check_topics(sweep, response);
	if (cf_call_ok(call) && !is_listed(sweep, "byVersion", "valid"))
		check_values(sweep, response);
}

/* Whether the call has ended with a failure of its last request, rather than with a condition that would also stop the
 * next ones, such as a denial or a refused connection. */
static bool can_resume(const struct cf_call *call)
{
	if (call->err->code)
		return cf_is_broker_fault(call->err->code) && call->kind;
	return call->error && !cf_is_retriable(call->error) && !call->run->session.current->met.obstacle;
}

/* Runs one check, and returns whether its requests were served. The first failure is confirmed by a repeat of the case.
 * That would not confirm the later ones, so those must recur at once. */
static bool run_check(struct sweep *sweep, const char *name, void (*check)(struct sweep *))
{
	struct cf_call *call = &sweep->call;

	for (int tries = sweep->problems.worst ? 2 : 1; cf_call_ok(call) && tries-- > 0;) {
		check(sweep);
		if (!can_resume(call))
			return cf_call_ok(call);
		bool is_silent = call->kind == CF_KIND_NO_RESPONSE && call->has_timed_out;

		if (tries == 0)
			add_problem(sweep, name, cf_problem_of_call(call));
		if (tries == 0 && is_silent)
			json_array_append_new(sweep->silent, json_string(name));
		sweep->timeouts += is_silent;
		if (sweep->timeouts < MAX_TIMEOUTS)
			cf_problems_resume(call);
	}
	return false;
}

static void sweep_version(struct sweep *sweep)
{
	struct cf_call *call = &sweep->call;
	json_t *variations;
	size_t i;

	if (!run_check(sweep, "valid", check_valid))
		return;
	run_check(sweep, CF_UNPRIVILEGED, check_denial);
	variations =
		cf_variations(sweep->api, sweep->version, sweep->valid, json_string_value(call->run->session.prefix));
	json_array_foreach (variations, i, sweep->variation) {
		const char *name = cf_text(sweep->variation, "name");

		if (!is_listed(sweep, "except", name) && !cf_mentions(sweep->silent, name))
			run_check(sweep, name, check_variation);
	}
	json_decref(variations);
}

/* Goes from the newest version to the oldest. If there is none, the step is unsupported. */
static void sweep_versions(struct sweep *sweep)
{
	struct cf_call *call = &sweep->call;
	struct cf_versions versions = cf_call_versions(call, sweep->api);

	/* The range 0 to 0 would demand version 0, even of an API whose oldest versions the kit avoids. */
	if (versions.min == 0 && versions.max > 0)
		versions.min = -1;
	while (cf_call_ok(call) && versions.max >= versions.min) {
		struct cf_link *link =
			cf_session_step_link(&call->run->session, call->actor->name, call->args, NULL, call->err);
		struct cf_port port = {.api = sweep->api, .lossy = true, .topic_ids = call->run->session.topic_ids};

		port.needs_ids =
			json_array_size(call->run->session.topics) > 0 && json_object_size(port.topic_ids) == 0;
		sweep->valid = link ? cf_negotiate(link->conn, &port, versions, json_object_get(call->args, "body"),
						   sweep->requests ? &(struct kt_err){0} : call->err)
				    : NULL;
		if (!sweep->valid)
			return;
		sweep->version = port.version;
		sweep_version(sweep);
		json_decref(sweep->valid);
		versions.max = versions.preferred = port.version - 1;
	}
}

/* Adds "problems" (variation -> the reason of a tolerated problem) and "variations" (all problems) to the subject. */
static void list_problems(const struct sweep *sweep, json_t *subject)
{
	const struct cf_problems *problems = &sweep->problems;
	json_t *tolerated = cf_object_member(subject, "problems"), *variations = json_array(), *entry;
	size_t i;

	json_array_foreach (problems->list, i, entry) {
		if (cf_row_kind(entry) == CF_KIND_TOLERATED)
			json_object_set(tolerated, cf_text(entry, "variation"), json_object_get(entry, "reason"));
		json_array_append_new(variations, json_copy(entry));
		json_object_del(json_array_get(variations, i), "evidence");
	}
	/* The list stands for the step's result, so it must have that result. */
	if (problems->worst || (cf_call_ok(&sweep->call) && problems->tolerated))
		json_object_set(subject, "variations", variations);
	json_decref(variations);
}

static int end_sweep(struct sweep *sweep)
{
	struct cf_call *call = &sweep->call;
	const char *reason = cf_text(sweep->problems.worst, "reason");
	json_t *subject = json_pack("{s:I, s:o*}", "requests", sweep->requests, "stoppedAtVersion",
				    cf_call_ok(call) ? NULL : json_integer(sweep->version));

	list_problems(sweep, subject);
	if (sweep->problems.worst && cf_call_ok(call))
		cf_problems_fail_call(&sweep->problems, call, "%s", reason);
	else if (sweep->problems.worst)
		cf_problems_fail_call(&sweep->problems, call, "%s; the sweep then ended early: %s", reason,
				      cf_problem_of_call(call).reason);
	return cf_problems_end_call(&sweep->problems, call, subject);
}

static int verb_sweep(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	struct sweep sweep = {.api = kw_api_key(cf_text(args, "api")), .problems.name_member = "variation"};

	if (sweep.api < 0)
		return kt_fail(err, KT_EUSAGE, "unknown API \"%s\"", cf_text(args, "api"));
	if (*cf_text(args, "error") && kw_error_code(cf_text(args, "error"), &sweep.error))
		return kt_fail(err, KT_EUSAGE, "unknown error \"%s\"", cf_text(args, "error"));
	if (!cf_call_begin(&sweep.call, run, args, out, err))
		return err->code;
	sweep.outcomes = json_object();
	sweep.silent = json_array();
	sweep_versions(&sweep);
	json_decref(sweep.newer_valid);
	json_decref(sweep.newer_results);
	json_decref(sweep.outcomes);
	json_decref(sweep.silent);
	return end_sweep(&sweep);
}

static void sweep_accesses(json_t *args, cf_access_fn *visit, void *arg)
{
	cf_send_access(args, visit, arg);
	cf_send_access(json_object_get(args, "before"), visit, arg);
}

const struct cf_verb cf_sweep_verb = {
	.name = "sweep",
	.help = "sends a request in every version, with one field changed at a time",
	.args = sweep_args,
	.with_run = verb_sweep,
	.flags = CF_VERB_JUDGES_REJECTIONS | CF_VERB_TAKES_REQUEST | CF_VERB_GENERATES_REQUESTS |
		 CF_VERB_USES_UNPRIVILEGED,
	.subjects =
		CF_SUBJECTS({CF_OWN_SUBJECT,
			     CF_CALL_MEMBERS "requests stoppedAtVersion tolerated problems(?) variations(?)", NULL}),
	.more_accesses = sweep_accesses,
};
