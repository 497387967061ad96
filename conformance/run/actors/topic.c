/* createTopic, growTopic and deleteTopic: an actor changes a topic, and waits until clients can see the change. */
#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/run/actors/call.h"
#include "conformance/run/session/state_reader.h"
#include "conformance/run/verbs/verbs.h"
#include "conformance/target/new_topic.h"

enum { DELETION_MS = 25000 };

static const struct cf_arg create_topic_args[] = {
	{"topic", CF_ARG_STR, true, "name of the topic to create; the broker chooses the partition leaders"},
	{"count", CF_ARG_INT, true, "number of partitions"},
	CF_VERSION_ARG,
	{0},
};

static const struct cf_arg grow_topic_args[] = {
	{"topic", CF_ARG_STR, true, "name of the topic"},
	{"count", CF_ARG_INT, true, "new total number of partitions"},
	CF_VERSION_ARG,
	{0},
};

static const struct cf_arg delete_topic_args[] = {
	{"topic", CF_ARG_STR, true, "name of the topic"},
	{"byId", CF_ARG_BOOL, false, "true: delete the topic by id instead of by name"},
	CF_VERSION_ARG,
	{0},
};

static void administer(struct cf_call *call, int api, const char *member, json_t *topic)
{
	cf_call_ask(call, (struct cf_destination){0}, api, cf_call_versions(call, api),
		    json_pack("{s:[o], s:i}", member, topic, "timeoutMs", call->run->target->profile->timeout));
}

/* A leader serves a partition a moment after Metadata names it. */
static void await_leaders(struct cf_call *call, struct cf_partitions partitions)
{
	const struct cf_partition *partition;
	int min, max;
	size_t i;

	if (!cf_target_lists(call->run->target->apis, KW_API_ListOffsets, &min, &max))
		return;
	cf_partitions_foreach (partitions, i, partition)
		cf_call_ask(call, cf_leader_of(partition), KW_API_ListOffsets, CF_ANY_VERSION,
			    cf_lookup_body(partition, KW_LATEST_TIMESTAMP));
}

static int await_partitions(struct cf_call *call)
{
	size_t count = (size_t)cf_integer(call->args, "count", 0);
	int64_t deadline = cf_call_deadline(call);
	struct cf_partitions partitions;

	do {
		partitions = cf_call_partitions(call, json_object_get(call->args, "topic"), NULL);
	} while (cf_call_ok(call) && partitions.n != count && cf_call_awaits_change(call, deadline));
	if (partitions.n != count)
		cf_call_violation(call, CF_KIND_WRONG_STATE, "Metadata lists %zu partitions of the topic, expected %zu",
				  partitions.n, count);
	if (cf_call_ok(call))
		cf_topic_learn_id(&call->run->session, cf_text(call->args, "topic"));
	await_leaders(call, partitions);
	return cf_call_end(call,
			   json_pack("{s:O*}", "topicId",
				     json_object_get(call->run->session.topic_ids, cf_text(call->args, "topic"))));
}

static int verb_create_topic(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	struct cf_new_topic topic = {.name = cf_text(args, "topic"), .configs = run->target->pins};
	struct cf_call call;
	int64_t deadline;

	if (!cf_call_begin(&call, run, args, out, err))
		return err->code;
	json_t *request = cf_new_topic_request(run->target, &topic), *wanted = cf_at(request, "topics[0]");

	json_object_set_new(wanted, "numPartitions", json_integer(cf_integer(args, "count", 1)));
	/* With ZooKeeper, the name of a deleted topic stays taken for a while. */
	deadline = cf_call_deadline(&call) + cf_profile_wait(run->target->profile, DELETION_MS);
	do {
		call.error = 0;
		administer(&call, KW_API_CreateTopics, "topics", json_incref(wanted));
	} while (call.error == KW_ERR_TOPIC_ALREADY_EXISTS && cf_retry_until(deadline));
	json_decref(request);
	cf_append_unique(run->session.pinned_topics, json_string(topic.name));
	return await_partitions(&call);
}

static int verb_grow_topic(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	struct cf_call call;
	struct cf_partitions partitions;

	if (!cf_call_begin(&call, run, args, out, err))
		return err->code;
	partitions = cf_call_partitions(&call, json_object_get(args, "topic"), NULL);
	cf_call_skips(&call, (json_int_t)partitions.n >= cf_integer(args, "count", 1));
	if (run->session.current->skipped)
		return cf_call_end(&call, json_object());
	administer(&call, KW_API_CreatePartitions, "topics",
		   json_pack("{s:s, s:I, s:n}", "name", cf_text(args, "topic"), "count", cf_integer(args, "count", 1),
			     "assignments"));
	return await_partitions(&call);
}

/* Where asking for the topic could create it again, this asks for all topics. */
static bool is_listed(struct cf_call *call, const char *topic)
{
	struct cf_link *link = cf_session_link(&call->run->session, "broker", NULL, call->err);
	struct cf_request request = {.link = link, .port = {.api = KW_API_Metadata, .lossy = true}};
	int version = link ? kc_version(link->conn, KW_API_Metadata, CF_LATEST) : 0;
	json_t *body = json_pack("{s:[], s:b}", "topics", "allowAutoTopicCreation", 0), *topics, *listed;
	size_t i;

	if (!cf_metadata_may_create(&call->run->session))
		json_array_append_new(json_object_get(body, "topics"), json_pack("{s:s}", "name", topic));
	else if (version > 0)
		json_object_set_new(body, "topics", json_null());
	cf_call_send(call, &request, CF_ANY_VERSION, body);
	topics = json_object_get(cf_call_receive(call, &request), "topics");
	json_array_foreach (topics, i, listed)
		if (strcmp(cf_text(listed, "name"), topic) == 0)
			return cf_at(listed, "partitions[0]") != NULL;
	return false;
}

static void forget(struct cf_call *call, struct cf_partitions partitions, json_t *topic)
{
	const struct cf_partition *partition;
	size_t i;

	cf_partitions_foreach (partitions, i, partition)
		cf_history_forget(call->run->history, partition);
	cf_topic_note_id(&call->run->session, json_string_value(topic), NULL);
	cf_remove_equal(call->run->session.topics, topic);
	cf_remove_equal(call->run->session.pinned_topics, topic);
}

static int verb_delete_topic(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	const char *topic = cf_text(args, "topic");
	struct cf_call call;
	struct cf_partitions partitions;
	int64_t deadline;

	if (!cf_call_begin(&call, run, args, out, err))
		return err->code;
	partitions = cf_call_partitions(&call, json_object_get(args, "topic"), NULL);
	if (!cf_flag(args, "byId"))
		administer(&call, KW_API_DeleteTopics, "topicNames", json_string(topic));
	else if (json_object_get(run->session.topic_ids, topic))
		administer(&call, KW_API_DeleteTopics, "topics",
			   json_pack("{s:O}", "topicId", json_object_get(run->session.topic_ids, topic)));
	else
		kt_fail(err, KT_EABSENT,
			"the case deletes a topic by id, but the broker's Metadata response has no topic ids");
	deadline = cf_call_deadline(&call);
	while (cf_call_ok(&call) && is_listed(&call, topic))
		if (!cf_call_awaits_change(&call, deadline))
			cf_call_violation(&call, CF_KIND_WRONG_STATE,
					  "Metadata still lists the topic after DeleteTopics succeeded");
	if (cf_call_ok(&call))
		forget(&call, partitions, json_object_get(args, "topic"));
	return cf_call_end(&call, json_object());
}

const struct cf_verb cf_create_topic_verb = {
	.name = "createTopic",
	.help = "creates a topic and waits for its leaders",
	.args = create_topic_args,
	.with_run = verb_create_topic,
	.workflow = "topic-admin",
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, CF_CALL_MEMBERS "topicId", NULL}),
	.accesses = CF_ACCESSES({KW_API_CreateTopics, CF_TOPIC, "topic", "Create", true}),
};

const struct cf_verb cf_grow_topic_verb = {
	.name = "growTopic",
	.help = "adds partitions and waits for their leaders",
	.args = grow_topic_args,
	.with_run = verb_grow_topic,
	.event = CF_EVENT_GROWTH,
	.workflow = "topic-admin",
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, CF_CALL_MEMBERS "topicId", NULL}),
	.accesses = CF_ACCESSES({KW_API_CreatePartitions, CF_TOPIC, "topic", "Alter", true}),
};

const struct cf_verb cf_delete_topic_verb = {
	.name = "deleteTopic",
	.help = "deletes a topic and waits until it is gone",
	.args = delete_topic_args,
	.with_run = verb_delete_topic,
	.flags = CF_VERB_REMOVES_RECORDS,
	.event = CF_EVENT_DELETION,
	.workflow = "topic-admin",
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, CF_CALL_MEMBERS, NULL}),
	.accesses = CF_ACCESSES({KW_API_DeleteTopics, CF_TOPIC, "topic", "Delete", true}),
};
