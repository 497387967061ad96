/* move: an actor reassigns a partition so that it gets another leader, and waits until the reassignment is over. */
#include <stdio.h>

#include "conformance/base/vars.h"
#include "conformance/run/actors/call.h"
#include "conformance/run/verbs/verbs.h"

/* With fewer replicas, acks=all could fail on the usual min.insync.replicas. */
enum { FEWEST_REPLICAS = 2 };

static const struct cf_arg move_args[] = {
	{"topic", CF_ARG_STR, true, "name of the topic"},
	{"partition", CF_ARG_INT, false, "partition index (default: 0)"},
	{0},
};

/* Metadata's entry for the partition, valid until the next response. *brokers gets a new array of ids. */
static json_t *describe(struct cf_call *call, json_t **brokers)
{
	json_t *response = cf_call_ask(call, (struct cf_destination){0}, KW_API_Metadata, CF_ANY_VERSION,
				       cf_topic_metadata_body(cf_text(call->args, "topic"), false));
	char path[80];

	if (brokers)
		*brokers = cf_collect(response, "brokers.nodeId");
	snprintf(path, sizeof path, "topics[0].partitions[partitionIndex=%lld]",
		 (long long)cf_integer(call->args, "partition", 0));
	return cf_at(response, path);
}

/* The followers stay, and the next broker without a replica, if there is one, replaces the leader. A new array. */
static json_t *choose_replicas(json_t *partition, json_t *brokers)
{
	json_t *old = json_object_get(partition, "replicaNodes"), *leader = json_object_get(partition, "leaderId");
	json_t *replicas = json_array(), *id;
	size_t n = json_array_size(brokers), at = 0, i;

	json_array_foreach (old, i, id)
		if (!json_equal(id, leader))
			json_array_append(replicas, id);
	while (at < n && !json_equal(json_array_get(brokers, at), leader))
		at++;
	for (i = 1; i < n && json_array_size(replicas) < json_array_size(old); i++)
		if (!cf_contains(old, json_array_get(brokers, (at + i) % n)))
			json_array_append(replicas, json_array_get(brokers, (at + i) % n));
	if (json_array_size(replicas) < json_array_size(old) && json_array_size(replicas) < FEWEST_REPLICAS)
		json_array_clear(replicas);
	return replicas;
}

static bool has_moved(json_t *partition, json_t *replicas)
{
	return json_equal(json_object_get(partition, "replicaNodes"), replicas) &&
	       cf_contains(replicas, json_object_get(partition, "leaderId"));
}

/* A broker without replicas may list the API and reject every use, and an operator may bar a broker. */
static bool is_refusal(int error)
{
	return error == KW_ERR_UNSUPPORTED_VERSION || error == KW_ERR_INVALID_REQUEST ||
	       error == KW_ERR_POLICY_VIOLATION || error == KW_ERR_INVALID_REPLICA_ASSIGNMENT;
}

static int verb_move(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	json_t *brokers, *partition, *replicas;
	struct cf_call call;
	int64_t deadline;

	if (!cf_call_begin(&call, run, args, out, err))
		return err->code;
	partition = describe(&call, &brokers);
	replicas = choose_replicas(partition, brokers);
	if (cf_call_ok(&call) && json_array_size(replicas) == 0)
		kt_fail(err, KT_EABSENT,
			"the case reassigns a partition, but the cluster has no other broker to move it to");
	cf_call_ask(&call, (struct cf_destination){0}, KW_API_AlterPartitionReassignments, CF_ANY_VERSION,
		    json_pack("{s:i, s:[{s:s, s:[{s:I, s:O}]}]}", "timeoutMs", run->target->profile->timeout, "topics",
			      "name", cf_text(args, "topic"), "partitions", "partitionIndex",
			      cf_integer(args, "partition", 0), "replicas", replicas));
	if (is_refusal(call.error) && !err->code)
		kt_fail(err, KT_EABSENT, "the broker rejected the partition reassignment: %s", call.message);
	deadline = cf_call_deadline(&call);
	while (cf_call_ok(&call) && !has_moved(describe(&call, NULL), replicas))
		if (!cf_call_awaits_change(&call, deadline))
			cf_call_wrong_value(&call, "replicaNodes",
					    "Metadata does not show the new replicas of a reassigned partition, "
					    "or shows a leader that is not one of them");
	json_decref(brokers);
	json_decref(replicas);
	return cf_call_end(&call, json_object());
}

const struct cf_verb cf_move_verb = {
	.name = "move",
	.help = "reassigns a partition, so that another broker leads it",
	.args = move_args,
	.with_run = verb_move,
	.event = CF_EVENT_MOVE,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, CF_CALL_MEMBERS, NULL}),
	.accesses = CF_ACCESSES({KW_API_AlterPartitionReassignments, CF_TOPIC, "topic", "Describe", true},
				{KW_API_AlterPartitionReassignments, CF_CLUSTER, "", "Alter", false}),
};
