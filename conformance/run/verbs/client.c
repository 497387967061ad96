/* client: a task on librdkafka or on the Java client, in another process.
 *
 * The send guard cannot see the child's requests. The verb therefore accepts only topics of the run, and chooses the
 * group and the transactional id itself. */
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/client/app.h"
#include "conformance/client/child.h"
#include "conformance/client/java.h"
#include "conformance/client/versions.h"
#include "conformance/run/verbs/verbs.h"
#include "conformance/target/settings.h"
#include "conformance/target/trail.h"
#include "lib/text/address.h"

/* A stage may take this many timeouts of the profile. Brokers of metadata.version 3.8-IV0 and later check the SCRAM
 * nonce strictly. */
enum { STAGE_TIMEOUTS = 6, STRICT_SCRAM_LEVEL = 20, MAX_STAGE_MS = 3600000, JAVA_PARTITIONS = 3 };
/* Both clients send a batch of this size with their default settings. A member whose session is shorter than
 * SHORTEST_SESSION_MS may lose it by accident on a busy machine. */
enum { CLIENT_BATCH_BYTES = 1000000, SHORTEST_SESSION_MS = 3000, KAFKA_MIN_SESSION_MS = 6000 };

static const struct cf_arg client_args[] = {
	{"application", CF_ARG_STR, false,
	 "such as \"group\" (default: that of the case's workflow); it does the case's `task`"},
	{"java", CF_ARG_BOOL, false, "true: use the client of --java-client instead of librdkafka"},
	{"timestamp", CF_ARG_INT, false, "for Java's lookups: the timestamp of each partition's first record"},
	{"topic", CF_ARG_STR, true, "topic name, which must begin with ${run}-"},
	{"partitions", CF_ARG_INT, false, "the topic's number of partitions (default: 1, or 3 for Java)"},
	{"stageMs", CF_ARG_INT, false,
	 "time limit of each stage (default: six times the profile's timeout, and a new group's delay)"},
	{0},
};

static const struct application {
	const char *name, *workflow;
	bool group, transactions;
} applications[] = {
#define CF_X(name, workflow, tasks, group, transactions) {name, workflow, group, transactions},
	CF_APPS(CF_X)
#undef CF_X
	/* Only Java has these. */
	{"group-848", "consumer-group-848", true, false},
	{"share", "share-group", true, false},
};

static const char *client_of(json_t *args)
{
	return cf_flag(args, "java") ? CF_JAVA : CF_LIBRDKAFKA;
}

/* A task of another workflow has a group or a transactional id if its case needs their APIs. The name is NULL if there
 * is no such application. */
static struct application find_application(const struct cf_session *session, json_t *args)
{
	const struct cf_case *cas = session->instance->cas;
	const char *name = json_string_value(json_object_get(args, "application"));
	struct application found = {0};

	for (size_t i = 0; i < sizeof applications / sizeof *applications; i++)
		if (name ? strcmp(applications[i].name, name) == 0
			 : cas->workflow && strcmp(applications[i].workflow, cas->workflow->name) == 0)
			found = applications[i];
	for (size_t i = 0; cas->task && i < cas->nneeds; i++) {
		found.group |= strcmp(cas->needs[i], "api:DeleteGroups") == 0;
		found.transactions |= strcmp(cas->needs[i], "api:EndTxn") == 0;
	}
	return found;
}

static int check_args(const struct cf_session *session, json_t *args, struct kt_err *err)
{
	const char *prefix = cf_text(session->vars, "run"), *topic = cf_text(args, "topic");
	json_int_t partitions = cf_integer(args, "partitions", 1), stage_ms = cf_integer(args, "stageMs", 1);

	if (!find_application(session, args).name)
		return kt_fail(err, KT_EUSAGE, "application: there is no test application named \"%s\"",
			       cf_text(args, "application"));
	if (strncmp(topic, prefix, strlen(prefix)) != 0 || topic[strlen(prefix)] != '-')
		return kt_fail(err, KT_EUSAGE, "topic: must begin with \"${run}-\"");
	if (partitions < 1 || partitions > CF_APP_MAX_PARTITIONS)
		return kt_fail(err, KT_EUSAGE, "partitions: must be between 1 and %d", CF_APP_MAX_PARTITIONS);
	if (stage_ms < 1 || stage_ms > MAX_STAGE_MS)
		return kt_fail(err, KT_EUSAGE, "stageMs: must be between 1 and %d", MAX_STAGE_MS);
	return 0;
}

/* Whether a consumer with its default session timeout can join a group. */
static bool has_groups(const struct cf_target *target)
{
	char why[200];

	return cf_target_has(target, "api:JoinGroup", why, sizeof why) && !target->settings_denied &&
	       cf_target_has(target, "setting:group.min.session.timeout.ms<=45000", why, sizeof why) &&
	       cf_target_has(target, "setting:group.max.session.timeout.ms>=45000", why, sizeof why);
}

static int wanted_partitions(json_t *args)
{
	return (int)cf_integer(args, "partitions", cf_flag(args, "java") ? JAVA_PARTITIONS : 1);
}

static int count_partitions(const struct cf_session *session, json_t *args)
{
	return cf_topic_partitions(session, cf_text(args, "topic"), wanted_partitions(args));
}

static int delay_ms(const struct cf_session *session, json_t *args)
{
	return find_application(session, args).group ? cf_group_delay_ms(session->target) : 0;
}

/* The value that the run's topics have, or "". */
static const char *topic_config(const struct cf_target *target, const char *name)
{
	json_t *layers[] = {target->profile->topic_configs, target->pins, target->settings};

	for (size_t i = 0; i < sizeof layers / sizeof *layers; i++)
		if (*cf_text(layers[i], name))
			return cf_text(layers[i], name);
	return "";
}

/* One request may have a batch for each partition. */
static int batch_bytes(const struct cf_target *target, int partitions)
{
	const char *text = topic_config(target, "max.message.bytes");
	long limit = *text ? strtol(text, NULL, 10) : CLIENT_BATCH_BYTES;

	limit = MIN(limit, cf_setting(target, "socket.request.max.bytes", INT_MAX) / (partitions + 1));
	return (int)MAX(MIN(limit, CLIENT_BATCH_BYTES), 1);
}

static int session_ms(const struct cf_target *target)
{
	return MAX(cf_setting(target, "group.min.session.timeout.ms", KAFKA_MIN_SESSION_MS), SHORTEST_SESSION_MS);
}

json_t *cf_client_job(const struct cf_session *session, json_t *args, json_t *id)
{
	const struct cf_target *target = session->target;
	int replicas = target->profile->replication_factor;
	char address[KT_ADDRESS_MAX];
	json_t *job = json_pack("{s:O, s:i, s:i, s:b, s:{s:s}}", "id", id, "replicas", replicas ? replicas : 1,
				"stageMs", STAGE_TIMEOUTS * target->profile->timeout, "strictScram",
				target->max_level >= STRICT_SCRAM_LEVEL, "properties", "bootstrap.servers",
				kt_address(address, sizeof address, target->host, target->port));

	json_object_set_new(job, "keepsTopics", json_boolean(target->keeps_topics));
	json_object_set_new(job, "hasGroups", json_boolean(has_groups(target)));
	json_object_set_new(job, "topicConfigs", json_deep_copy(target->profile->topic_configs));
	json_object_set_new(job, "batchBytes", json_integer(batch_bytes(target, count_partitions(session, args))));
	json_object_set_new(job, "setsTimestamps",
			    json_boolean(!strcmp(topic_config(target, "message.timestamp.type"), "LogAppendTime")));
	json_object_set_new(job, "sessionMs", json_integer(session_ms(target)));
	json_object_set_new(job, "task", json_string(CF_ORDINARY_TASK));
	json_object_update(job, args);
	json_object_set_new(job, "partitions", json_integer(count_partitions(session, args)));
	return job;
}

/* The job of a step, which does the task of its case. */
static json_t *task_job(const struct cf_session *session, json_t *args, json_t *id)
{
	json_t *job = cf_client_job(session, args, id);

	json_object_set_new(job, "application", json_string(find_application(session, args).name));
	json_object_set_new(job, "task", json_string(session->instance->cas->task));
	if (!json_object_get(args, "stageMs"))
		json_object_set_new(job, "stageMs",
				    json_integer(cf_integer(job, "stageMs", 0) + delay_ms(session, args)));
	return job;
}

static void plan_undo(struct cf_undo *undo, json_t *args, json_t *id, json_t *report)
{
	cf_append_unique(undo->session->topics, json_incref(json_object_get(args, "topic")));
	if (find_application(undo->session, args).group)
		cf_append_unique(undo->groups, json_incref(id));
	if (find_application(undo->session, args).transactions)
		cf_append_unique(undo->transactions, json_incref(id));
	if (cf_flag(report, "hasSecondId"))
		cf_append_unique(undo->transactions, json_sprintf(CF_APP_SECOND_ID, json_string_value(id)));
}

/* librdkafka may retry a denied FindCoordinator until it times out, so the kit asks first. The client is left to meet
 * any other error. */
static bool is_denied(struct cf_session *session, enum cf_role role, const char *id)
{
	cf_session_route(session, session->current->options.actor, (struct cf_destination){.role = role, .name = id},
			 &(struct kt_err){0});
	session->current->routing.used = NULL;
	return cf_is_denied(session);
}

static int check_access(struct cf_session *session, struct application application, const char *id, struct kt_err *err)
{
	if ((application.transactions && is_denied(session, CF_TO_TRANSACTION, id)) ||
	    (application.group && is_denied(session, CF_TO_GROUP, id)))
		return kt_fail(err, KT_EABSENT, "%s", session->current->met.reason);
	json_object_clear(session->current->asked);
	return 0;
}

/* The tasks use the clients' default timeouts, and have up to two members. */
static bool meets_limit(const struct cf_session *session, json_t *args, int code, char *why, size_t size)
{
	const char *name = find_application(session, args).name;
	struct cf_demand demand = {strcmp(name, "group-848") ? KW_API_JoinGroup : KW_API_ConsumerGroupHeartbeat,
				   json_pack("{s:i, s:i}", "sessionTimeoutMs", 45000, "transactionTimeoutMs", 60000),
				   .members = 2};
	bool is_met = cf_limit_explains(session->target, code, demand, why, size);

	json_decref(demand.request);
	return is_met;
}

/* Brokers learn of a change one after another. librdkafka does not wait for a new topic's leader, and any client can
 * reach a broker that still has a recreated topic's old records. */
static bool may_have_met_stale_broker(const struct cf_target *target, json_t *report)
{
	return cf_integer(report, "code", 0) == KW_ERR_UNKNOWN_TOPIC_ID ||
	       (target->brokers > 1 && cf_flag(report, "recreated") && json_object_get(report, "failure"));
}

/* `mismatch` is "", or the versions that explain a failure. */
static int judge(struct cf_session *session, struct cf_outcome *out, const char *mismatch, struct kt_err *err)
{
	json_t *report = out->subject;
	const char *client = cf_text(report, "client");
	int code = (int)cf_integer(report, "code", 0);
	char why[300];

	if (meets_limit(session, json_object_get(out->evidence, "request"), code, why, sizeof why)) {
		out->obstacle = CF_OBSTACLE_LIMIT;
		return kt_fail(err, KT_EABSENT, "%s", why);
	}
	if (cf_flag(report, "starved"))
		return kt_fail(err, KT_ESYS, "the %s client lacks file descriptors or threads: %s", client,
			       cf_text(report, "obstacle"));
	if (json_object_get(report, "obstacle"))
		return kt_fail(err, KT_EABSENT, "%s", cf_text(report, "obstacle"));
	if (cf_flag(report, "abandoned")) {
		out->obstacle = CF_OBSTACLE_LATE_CLIENT;
		return kt_fail(err, KT_EPEER, "%s", cf_text(report, "failure"));
	}
	if (cf_is_denial(code))
		cf_meet(session,
			cf_is_topic_limit(code)			 ? CF_OBSTACLE_TOPIC_DENIAL
			: code == KW_ERR_TOPIC_DELETION_DISABLED ? CF_OBSTACLE_POLICY
								 : CF_OBSTACLE_DENIAL,
			"missing ACL, or denied by a broker policy: %s received %s", client, kw_error_name(code));
	else if (cf_flag(report, "timedOut") && !*mismatch)
		out->obstacle = CF_OBSTACLE_TIMEOUT;
	else if (may_have_met_stale_broker(session->target, report) && !*mismatch)
		out->obstacle = CF_OBSTACLE_RETRIABLE;
	if (cf_is_topic_limit(code) || code == KW_ERR_THROTTLING_QUOTA_EXCEEDED)
		cf_trail_note_error(KW_API_CreateTopics, code);
	if (code == KW_ERR_THROTTLING_QUOTA_EXCEEDED)
		out->obstacle = CF_OBSTACLE_QUOTA;
	if (json_object_get(report, "failure") && *mismatch)
		return kt_fail(err, KT_EWRONG, "librdkafka cannot negotiate API versions with the broker: %s",
			       mismatch);
	if (json_object_get(report, "failure"))
		return kt_fail(err, KT_EWRONG, "%s failed to %s", client, cf_text(report, "failure"));
	return 0;
}

static void describe_failure(struct cf_outcome *out)
{
	json_t *stages = json_object_get(out->subject, "stages");
	const char *field = cf_text(out->subject, "field");

	out->kind = cf_kind_find(cf_text(out->subject, "kind"));
	out->kind = out->kind ? out->kind : CF_KIND_CLIENT_FAILED;
	snprintf(out->field, sizeof out->field, "%s",
		 *field ? field : cf_text(json_array_get(stages, json_array_size(stages) - 1), "stage"));
	json_object_set(out->evidence, "api", json_object_get(out->subject, "api"));
}

static int verb_client(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	const struct cf_profile *profile = run->target->profile;
	bool is_java = cf_flag(args, "java");
	char mismatch[200] = "";

	if (check_args(&run->session, args, err))
		return err->code;
	if (is_java && !profile->java)
		return kt_fail(err, KT_EABSENT, "the step needs --java-client");
	if (!is_java && cf_client_fit(run->target, run->instance->cas, mismatch, sizeof mismatch) == CF_CLIENT_TOO_OLD)
		return kt_fail(err, KT_EABSENT, "%s", mismatch);
	json_t *id = json_sprintf("%s-client", cf_text(run->session.vars, "run"));

	if (check_access(&run->session, find_application(&run->session, args), json_string_value(id), err)) {
		json_decref(id);
		return err->code;
	}
	json_t *job = task_job(&run->session, args, id);

	/* An ordinary task of Java only reads a topic that its case has written. */
	run->ledgers.has_other_writer |=
		!is_java || !run->ledgers.partitions || strcmp(cf_text(job, "task"), CF_ORDINARY_TASK) != 0;
	out->subject = is_java ? cf_java_run(profile->java, job, &profile->login, run->target->limits->stop, err)
			       : cf_child_run(job, &profile->login, run->target->limits->stop, err);
	json_object_set_new(out->subject, "client", json_string(client_of(args)));
	json_int_t slowest_ms = cf_integer(out->subject, "slowestStageMs", 0) - delay_ms(&run->session, args);

	json_object_set_new(out->subject, "slowestStageMs", json_integer(slowest_ms > 0 ? slowest_ms : 0));
	json_object_set_new(out->subject, "hasFewerPartitions",
			    json_boolean(count_partitions(&run->session, args) < wanted_partitions(args)));
	/* A client that has begun a stage, or was stopped before it could say so, may have left something. */
	if (json_array_size(json_object_get(out->subject, "stages")) > 1 || cf_flag(out->subject, "abandoned"))
		plan_undo(&run->undo, args, id, out->subject);
	out->evidence = json_pack("{s:O}", "request", args);
	describe_failure(out);
	out->answered = true;
	out->fate = CF_NO_CONNECTION;
	json_decref(job);
	json_decref(id);
	return out->subject ? judge(&run->session, out, mismatch, err) : err->code;
}

const struct cf_verb cf_client_verb = {
	.name = "client",
	.help = "runs a test application on a real client",
	.args = client_args,
	.with_run = verb_client,
	.flags = CF_VERB_NEEDS_EXPECT | CF_VERB_RUNS_CLIENT | CF_VERB_HIDES_CHANGES,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, CF_CALL_MEMBERS "records slowestStageMs stages(?)", NULL}),
	.accesses = CF_ACCESSES({KW_API_Produce, CF_TOPIC, "topic", "Write", true},
				{KW_API_JoinGroup, CF_GROUP, "topic", "Read", true}),
};
