#include "conformance/run/verdict/obstacles.h"

#include <stdlib.h>
#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/run/session/creation.h"
#include "conformance/run/verdict/members.h"
#include "conformance/run/verdict/stand_ins.h"
#include "conformance/run/verdict/watch.h"
#include "conformance/target/resend.h"
#include "lib/client/wait.h"

enum { DEFAULT_MAX_MESSAGE_BYTES = 1048588, TRANSACTION_KEY = 1 };

/* A step and its result. `step` is NULL for the set-up. */
struct scene {
	const struct cf_run *run;
	const struct cf_step *step;
	const struct cf_outcome *out;
	struct cf_judgement *j;
};

/* Returns the obstacle that it finds, or CF_NO_OBSTACLE. */
typedef enum cf_obstacle finder_fn(const struct scene *scene);

enum cf_obstacle cf_because(struct cf_judgement *j, enum cf_obstacle obstacle, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	vsnprintf(j->excuse, sizeof j->excuse, format, ap);
	va_end(ap);
	return obstacle;
}

static int api_of(const struct cf_outcome *out)
{
	return kw_api_key(cf_text(out->evidence, "api"));
}

/* ---- what voids even a pass ---- */

static enum cf_obstacle find_signal(const struct scene *scene)
{
	return kc_thread_is_cancelled() ? cf_because(scene->j, CF_OBSTACLE_SIGNAL, "the run was interrupted")
					: CF_NO_OBSTACLE;
}

static enum cf_obstacle find_guard(const struct scene *scene)
{
	const struct cf_sighting *met = &scene->run->session.current->met;

	return cf_is_blocked(&scene->run->session) ? cf_because(scene->j, met->obstacle, "%s", met->reason)
						   : CF_NO_OBSTACLE;
}

/* After a SASL session has expired, the broker closes the connection without reading the next request. That can cause
 * a pass too, where the step expects a closed connection. It cannot explain what a response shows. */
static enum cf_obstacle find_session_end(const struct scene *scene)
{
	const struct cf_outcome *out = scene->out;
	const struct cf_judgement *j = scene->j;
	bool response_is_wrong = j->verdict == CF_FAIL && out->answered && j->kind != CF_KIND_WRONG_CONNECTION &&
				 j->kind != CF_KIND_NO_RESPONSE;

	if (j->verdict == CF_ERROR || j->verdict == CF_UNSUPPORTED || j->kind == CF_KIND_UNREADABLE ||
	    !(out->session_ended || (out->fate == CF_EXPIRED && !response_is_wrong)))
		return CF_NO_OBSTACLE;
	return cf_because(scene->j, CF_OBSTACLE_SESSION_END, CF_SESSION_ENDED);
}

/* ---- faults that another case has shown ---- */

static bool is_failed_request(enum cf_kind kind)
{
	return cf_kinds[kind].harm == CF_HARM_NONE || cf_kinds[kind].harm == CF_REJECTED_VALID ||
	       kind == CF_KIND_NONE || kind == CF_KIND_TOLERATED || kind == CF_KIND_WRONG_ERROR ||
	       kind == CF_KIND_WRONG_CONNECTION || kind == CF_KIND_GROUP_STALLS || kind == CF_KIND_CONSUMER_STALLS;
}

static enum cf_obstacle find_broken_request(const struct scene *scene)
{
	const struct cf_break *broken =
		is_failed_request(scene->j->kind) ? cf_trail_find_blocker(scene->j->error) : NULL;

	if (!broken)
		return CF_NO_OBSTACLE;
	return cf_because(scene->j, CF_OBSTACLE_BLOCKED, "the case needs %s%s, which does not work: see %s",
			  broken->has_one_shape ? "a kind of " : "", kw_api_name(broken->request.api), broken->cause);
}

/* ---- denials, limits and quotas ---- */

static enum cf_obstacle find_reported(const struct scene *scene)
{
	return scene->out->obstacle;
}

static enum cf_obstacle find_stand_in(const struct scene *scene)
{
	if (!scene->run->stand_ins || !cf_stand_ins_explain(scene->j))
		return CF_NO_OBSTACLE;
	return cf_because(scene->j, CF_OBSTACLE_FOREIGN_ID,
			  "kassay replaced an id that may belong to another client, which may be why the broker "
			  "returned %s: capture the id from a response",
			  kw_error_name(scene->j->error));
}

/* A broker may close a connection that has been quiet for this long, even while it holds a request. Clients connect
 * again, but a case cannot tell what became of the request. The broker's timer may be off by a tenth. */
static enum cf_obstacle find_idle_close(const struct scene *scene)
{
	long long limit_ms = strtoll(cf_text(scene->run->target->settings, "connections.max.idle.ms"), NULL, 10);

	if (scene->j->verdict != CF_FAIL || limit_ms <= 0 || scene->out->idle_ms < limit_ms - limit_ms / 10)
		return CF_NO_OBSTACLE;
	return cf_because(scene->j, CF_OBSTACLE_UNCLEAR,
			  "the broker closed a connection that had been quiet for its connections.max.idle.ms; raise "
			  "that setting");
}

/* A validator may reject an invalid batch with POLICY_VIOLATION, which a lenient alternative accepts. */
static enum cf_obstacle find_denial(const struct scene *scene)
{
	const struct cf_sighting *met = &scene->run->session.current->met;
	const struct cf_judgement *j = scene->j;
	bool is_rejection = j->verdict == CF_PASS_LENIENT && api_of(scene->out) == KW_API_Produce &&
			    j->resource_error == KW_ERR_POLICY_VIOLATION;

	if (!cf_is_denied(&scene->run->session) || j->is_unrelated || is_rejection ||
	    cf_step_has(scene->step, CF_VERB_JUDGES_DENIALS))
		return CF_NO_OBSTACLE;
	return cf_because(scene->j, met->obstacle, "%s", met->reason);
}

static enum cf_obstacle find_limit(const struct scene *scene)
{
	const struct cf_sighting *met = &scene->run->session.current->met;
	json_t *evidence = scene->out->evidence;

	if (met->obstacle == CF_OBSTACLE_LIMIT && (scene->j->error || scene->j->kind == CF_KIND_NOT_REACHED))
		return cf_because(scene->j, met->obstacle, "%s", met->reason);
	/* KIP-227 allows this, and Kafka does it when its session cache is full. */
	if (!scene->j->error && strcmp(scene->j->field, "sessionId") == 0 &&
	    cf_integer(json_object_get(evidence, "request"), "sessionEpoch", -1) == 0 &&
	    cf_integer(json_object_get(evidence, "response"), "sessionId", -1) == 0)
		return cf_because(scene->j, CF_OBSTACLE_NO_FEATURE, "the broker declined to create a fetch session");
	if (scene->j->error == KW_ERR_NOT_LEADER_OR_FOLLOWER && scene->step &&
	    strcmp(cf_text(scene->step->args, "to"), "follower") == 0)
		return cf_because(scene->j, CF_OBSTACLE_NO_FEATURE, "the broker's followers do not serve consumers");
	return CF_NO_OBSTACLE;
}

bool cf_is_throttled(json_t *evidence)
{
	json_t *response = json_object_get(evidence, "response");

	return cf_is_over_quota(response) ||
	       (kw_api_key(cf_text(evidence, "api")) == KW_API_Fetch && cf_integer(response, "throttleTimeMs", 0) > 0 &&
		!cf_at(response, "responses[0]"));
}

static enum cf_obstacle find_quota(const struct scene *scene)
{
	const struct cf_outcome *out = scene->out;
	enum cf_obstacle obstacle = CF_OBSTACLE_QUOTA;

	if (scene->j->is_unrelated || !cf_is_throttled(out->evidence))
		return CF_NO_OBSTACLE;
	if (api_of(out) == KW_API_Fetch)
		obstacle = CF_OBSTACLE_THROTTLE;
	else if (cf_step_sends_one_request(scene->step) && cf_changes_topics(api_of(out)) && !cf_has_effect(out->body))
		obstacle = CF_OBSTACLE_QUOTA_WAIT;
	return cf_because(scene->j, obstacle, CF_QUOTA_REASON);
}

static bool is_offered(const struct cf_target *target, const struct cf_workflow *workflow)
{
	int min, max;

	for (const char *const *api = workflow->apis; *api; api++)
		if (!cf_target_lists(target->apis, kw_api_key(*api), &min, &max) || max < 0)
			return false;
	return true;
}

static bool is_transactional(const struct cf_step *step)
{
	json_t *body = json_object_get(step->args, "body");

	return *cf_text(step->args, "transactionalId") || *cf_text(body, "transactionalId") ||
	       cf_integer(body, "keyType", 0) == TRANSACTION_KEY;
}

/* A workflow shares APIs with others, such as InitProducerId and FindCoordinator. A broker that does not list the
 * workflow's own APIs may turn down its requests to the shared ones in any way. */
static enum cf_obstacle find_unoffered_feature(const struct scene *scene)
{
	const struct cf_workflow *workflow =
		is_transactional(scene->step) ? cf_workflow_find("transactions") : scene->run->instance->cas->workflow;
	enum cf_kind kind = scene->j->kind;

	if (scene->j->verdict == CF_PASS_LENIENT || !workflow || is_offered(scene->run->target, workflow) ||
	    (kind != CF_KIND_REJECTED && kind != CF_KIND_WRONG_ERROR && kind != CF_KIND_NO_RESPONSE &&
	     kind != CF_KIND_UNREADABLE && kind != CF_KIND_WRONG_CONNECTION && kind != CF_KIND_CLIENT_FAILED &&
	     kind != CF_KIND_NOT_REACHED))
		return CF_NO_OBSTACLE;
	for (const char *const *api = workflow->owns; *api; api++)
		if (strcmp(*api, cf_text(scene->out->evidence, "api")) == 0)
			return CF_NO_OBSTACLE;
	return cf_because(scene->j, CF_OBSTACLE_NOT_OFFERED, "the broker does not offer the workflow %s",
			  workflow->name);
}

/* ---- settings that differ from those that cases assume ---- */

/* A setting, and the error with which it makes the broker reject a request. */
struct setting_error {
	const char *name;
	int error;
};

/* The topic configs that cases assume to have Kafka's default. */
static const struct setting_error config_effects[] = {
	{"max.message.bytes", KW_ERR_MESSAGE_TOO_LARGE},
	{"message.timestamp.after.max.ms", KW_ERR_INVALID_TIMESTAMP},
	{"message.timestamp.before.max.ms", KW_ERR_INVALID_TIMESTAMP},
	{"message.timestamp.difference.max.ms", KW_ERR_INVALID_TIMESTAMP},
	{"min.insync.replicas", KW_ERR_NOT_ENOUGH_REPLICAS},
	{"segment.bytes", KW_ERR_RECORD_LIST_TOO_LARGE},
};

/* A topic has no pins if a case creates it with a request of its own, even one that the broker rejects. */
static bool is_unpinned(const struct cf_run *run, json_t *topic)
{
	return cf_contains(run->session.topics, topic) && !cf_contains(run->session.pinned_topics, topic);
}

static bool uses_unpinned_topic(const struct cf_run *run, const struct cf_step *step)
{
	json_t *given = json_object_get(step->args, "topic"), *topic;
	json_t *topics = given ? cf_expand(given, run->session.vars, &(struct kt_err){0}) : NULL;
	bool found = is_unpinned(run, topics);
	size_t i;

	json_array_foreach (topics, i, topic)
		found |= is_unpinned(run, topic);
	json_decref(topics);
	return found;
}

/* Returns a config of --topic-config that shows in a DescribeConfigs response where the step does not expect it. */
static const char *described_config(const struct scene *scene)
{
	const struct cf_step *step = scene->step;
	bool checks_all_sources = cf_step_expects(step, "configSource") && !json_object_get(step->args, "keys");
	const char *name;
	json_t *value;

	if (api_of(scene->out) != KW_API_DescribeConfigs || scene->j->error)
		return NULL;
	json_object_foreach (scene->run->target->profile->topic_configs, name, value)
		if (cf_mentions(scene->out->body, json_string_value(value)) &&
		    !cf_mentions(scene->run->instance->cas->topics, name) &&
		    (checks_all_sources || cf_step_expects(step, name) || cf_mentions(step->args, name)))
			return name;
	return NULL;
}

/* Returns a config of the cluster or of --topic-config that has made the broker reject, or accept, a batch. */
static const char *imposed_config(const struct scene *scene)
{
	const struct cf_target *target = scene->run->target;
	const struct cf_traits *traits = &scene->run->instance->cas->traits;

	if (scene->j->kind == CF_KIND_INVALID_RECORDS && cf_step_expects(scene->step, "MESSAGE_TOO_LARGE") &&
	    strtol(cf_text(target->unpinned, "max.message.bytes"), NULL, 10) > DEFAULT_MAX_MESSAGE_BYTES &&
	    !cf_traits_set_config(traits, "max.message.bytes"))
		return "max.message.bytes";
	for (size_t i = 0; i < sizeof config_effects / sizeof *config_effects; i++) {
		const char *name = config_effects[i].name;

		if (scene->j->error == config_effects[i].error && json_object_get(target->stricter, name) &&
		    !cf_traits_set_config(traits, name) &&
		    (json_object_get(target->unpinned, name) || uses_unpinned_topic(scene->run, scene->step)))
			return name;
	}
	return described_config(scene);
}

static enum cf_obstacle find_topic_config(const struct scene *scene)
{
	const char *config = scene->j->verdict == CF_FAIL ? imposed_config(scene) : NULL;

	if (!config)
		return CF_NO_OBSTACLE;
	return cf_because(scene->j, CF_OBSTACLE_OTHER_SETTING,
			  "the case needs the default value of the topic config %s, but the cluster or --topic-config "
			  "demands another",
			  config);
}

/* CreateTopics leaves these fields out for a principal that may not describe the topic's configs. */
static enum cf_obstacle find_withheld_field(const struct scene *scene)
{
	const char *field = scene->j->field;

	if (cf_integer(scene->out->subject, "topicConfigErrorCode", 0) != KW_ERR_TOPIC_AUTHORIZATION_FAILED ||
	    (strcmp(field, "numPartitions") != 0 && strcmp(field, "replicationFactor") != 0 &&
	     strcmp(field, "configs") != 0))
		return CF_NO_OBSTACLE;
	return cf_because(scene->j, CF_OBSTACLE_DENIAL, "missing ACL: DescribeConfigs on Topic %s*",
			  scene->run->target->profile->topicPrefix);
}

static enum cf_obstacle find_wrong_leader(const struct scene *scene)
{
	const struct cf_run *run = scene->run;
	enum cf_obstacle obstacle = CF_OBSTACLE_WRONG_LEADER;

	if (!cf_verdict_judged(scene->j->verdict) ||
	    (!run->session.setup.misplaced && run->session.current->met.obstacle != obstacle))
		return CF_NO_OBSTACLE;
	/* The leader may not have the broker config that makes these records invalid. */
	if (run->session.setup.misplaced && scene->j->kind == CF_KIND_INVALID_RECORDS)
		obstacle = CF_OBSTACLE_UNCLEAR_SETTING;
	else if (run->target->limits && cf_is_vague_denial(run->target->limits->assignment_error))
		obstacle = CF_OBSTACLE_UNCLEAR_DENIAL;
	return cf_because(scene->j, obstacle,
			  "the case needs the tested broker to lead its partitions, but the cluster rejects or ignores "
			  "replica assignments");
}

/* ---- passing conditions ---- */

/* An actor has already sent its request again, for as long as it may wait, if that cannot take effect twice. */
static enum cf_obstacle find_retriable_error(const struct scene *scene)
{
	const struct cf_judgement *j = scene->j;
	int error =
		j->verdict == CF_INCONCLUSIVE ? cf_find_error(scene->out->body, cf_is_retriable) : j->resource_error;
	bool is_actor = scene->step && !cf_step_has(scene->step, CF_VERB_NEEDS_EXPECT) && cf_verdict_judged(j->verdict);

	if (!cf_is_retriable(error))
		return CF_NO_OBSTACLE;
	return is_actor && cf_is_transient(error) ? CF_OBSTACLE_TIMEOUT : CF_OBSTACLE_RETRIABLE;
}

static bool is_closed(const struct cf_outcome *out)
{
	return (out->evidence && out->fate == CF_CLOSED) ||
	       strcmp(cf_text(out->evidence, "connection"), cf_fate_words[CF_CLOSED]) == 0;
}

static enum cf_obstacle find_one_way_close(const struct scene *scene)
{
	bool is_one_way = cf_integer(json_object_get(scene->out->evidence, "request"), "acks", -1) == 0;

	return is_one_way && scene->j->kind == CF_KIND_WRONG_CONNECTION && is_closed(scene->out)
		       ? CF_OBSTACLE_ONE_WAY_CLOSE
		       : CF_NO_OBSTACLE;
}

static bool rests_on_time(const struct scene *scene)
{
	const struct cf_trail *trail = scene->run->trail;

	/* The step has waited for a deletion, which can queue behind those of the other cases. */
	if (scene->step && scene->step->within && scene->j->error == KW_ERR_TOPIC_ALREADY_EXISTS)
		return true;
	/* A member of raw steps is removed if a busy machine lets its timeout pass between two of them. */
	if (cf_step_has(scene->step, CF_VERB_NEEDS_EXPECT) && scene->j->kind == CF_KIND_REJECTED &&
	    scene->j->error == KW_ERR_UNKNOWN_MEMBER_ID)
		return cf_member_may_have_expired(scene->run, json_object_get(scene->out->evidence, "request"));
	switch (scene->j->kind) {
	case CF_KIND_WRONG_TIMING:
	case CF_KIND_GROUP_STALLS:
		return true;
	case CF_KIND_CONSUMER_STALLS: /* a share consumer can only wait for its records */
		return cf_step_has(scene->step, CF_VERB_AWAITS_RECORDS);
	case CF_KIND_WRONG_CONNECTION:
	case CF_KIND_NO_RESPONSE:
	case CF_KIND_CANNOT_CONNECT:
		return trail->timed_out;
	case CF_KIND_UNREADABLE: /* also the kind of a failed request on the way to a step's own */
		return trail->timed_out && !json_object_get(scene->out->evidence, "unreadable") &&
		       !json_object_get(scene->run->session.current->asked, "unreadable");
	case CF_KIND_NOT_REACHED:
		return trail->timed_out || trail->topic_error == KW_ERR_THROTTLING_QUOTA_EXCEEDED ||
		       scene->run->session.current->met.obstacle == CF_OBSTACLE_TIMEOUT ||
		       (!scene->step && trail->sent_at && !trail->topic_error &&
			!json_object_size(scene->run->session.current->asked));
	default:
		return false;
	}
}

static enum cf_obstacle find_timeout(const struct scene *scene)
{
	return rests_on_time(scene) ? CF_OBSTACLE_TIMEOUT : CF_NO_OBSTACLE;
}

static enum cf_obstacle find_no_room(const struct scene *scene)
{
	const struct cf_judgement *j = scene->j;
	int error = scene->run->trail->topic_error;
	bool may_be_limit = cf_is_topic_limit(error) || error == KW_ERR_UNKNOWN_SERVER_ERROR;
	bool is_affected = j->error == error || j->kind == CF_KIND_CLIENT_FAILED ||
			   (j->kind == CF_KIND_WRONG_VALUE && api_of(scene->out) == KW_API_CreateTopics);

	if (!error || error == KW_ERR_TOPIC_AUTHORIZATION_FAILED)
		return CF_NO_OBSTACLE;
	return j->kind == CF_KIND_NOT_REACHED || (may_be_limit && is_affected) ? CF_OBSTACLE_NO_ROOM : CF_NO_OBSTACLE;
}

static enum cf_obstacle find_close(const struct scene *scene)
{
	enum cf_kind kind = scene->j->kind;
	bool wants_close = scene->step && scene->step->nalternatives > 0 &&
			   scene->step->alternatives->connection == CF_WANT_CLOSED;
	bool is_affected = kind == CF_KIND_NO_RESPONSE || kind == CF_KIND_NOT_REACHED ||
			   ((kind == CF_KIND_WRONG_CONNECTION || kind == CF_KIND_CANNOT_CONNECT) &&
			    is_closed(scene->out) && !wants_close);

	return scene->run->trail->was_closed && is_affected ? CF_OBSTACLE_CLOSE : CF_NO_OBSTACLE;
}

/* ---- the search ---- */

/* The first that finds an obstacle which can explain the result decides, so lasting obstacles come first. */
static void search(const struct scene *scene, finder_fn *const *finders)
{
	struct cf_judgement *j = scene->j;

	for (; *finders && !j->obstacle; finders++) {
		j->excuse[0] = '\0';
		struct cf_attempt attempt = {.verdict = j->verdict, .kind = j->kind, .obstacle = (*finders)(scene)};

		if (!cf_shows_wrong_data(&attempt))
			j->obstacle = attempt.obstacle;
	}
}

void cf_explain_step(const struct cf_run *run, const struct cf_step *step, const struct cf_outcome *out,
		     struct cf_judgement *j)
{
	static finder_fn *const of_any_result[] = {find_guard, find_signal, find_session_end, NULL};
	static finder_fn *const of_deviations[] = {find_unoffered_feature,
						   find_broken_request,
						   find_reported,
						   find_stand_in,
						   find_idle_close,
						   find_denial,
						   find_limit,
						   find_quota,
						   find_withheld_field,
						   find_wrong_leader,
						   find_topic_config,
						   find_retriable_error,
						   find_one_way_close,
						   find_timeout,
						   find_no_room,
						   find_close,
						   NULL};
	const struct scene scene = {run, step, out, j};

	search(&scene, of_any_result);
	if (j->verdict != CF_PASS && j->verdict != CF_ERROR)
		search(&scene, of_deviations);
}

/* A plain topic says nothing about the case's needs, so the run must not pass without it. */
static enum cf_obstacle find_plain_topic_denial(const struct scene *scene)
{
	const struct cf_run *run = scene->run;

	if (!cf_is_denied(&run->session) || !run->session.setup.is_plain ||
	    !cf_is_topic_limit(run->session.setup.error))
		return CF_NO_OBSTACLE;
	return cf_because(scene->j, CF_OBSTACLE_UNCLEAR_TOPIC_DENIAL, "%s", run->session.current->met.reason);
}

void cf_explain_set_up(const struct cf_run *run, struct cf_judgement *j)
{
	static finder_fn *const finders[] = {find_guard,  find_signal,	find_broken_request, find_plain_topic_denial,
					     find_denial, find_timeout, find_no_room,	     find_close,
					     NULL};
	bool lacks_config = j->verdict == CF_UNSUPPORTED && run->session.setup.error == KW_ERR_INVALID_CONFIG;

	if (!lacks_config)
		search(&(struct scene){run, NULL, &(struct cf_outcome){0}, j}, finders);
}
