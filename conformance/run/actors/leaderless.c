#include "conformance/run/actors/leaderless.h"

#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/run/actors/transaction.h"
#include "conformance/run/verbs/verbs.h"
#include "conformance/target/resend.h"
#include "lib/wire/batch.h"

enum { NO_LEADER = -1, FETCH_BYTES = 50 << 20 };

/* Takes body. Returns a new response, or NULL. */
static json_t *ask(struct cf_link *link, int api, json_t *body)
{
	json_t *response = NULL;

	if (link)
		cf_link_call(link, api, CF_LATEST, body, &response, &(struct kt_err){0});
	else
		json_decref(body);
	return response;
}

/* ---- the commit ---- */

/* Returns a new reference to Metadata's entry for the partition, or NULL. cf_link_call() would wait for a leader. */
static json_t *describe_partition(struct cf_call *call)
{
	struct cf_request request = {.link = cf_session_link(&call->run->session, "broker", NULL, call->err),
				     .port = {.api = KW_API_Metadata, .lossy = true}};

	cf_call_send(call, &request, CF_ANY_VERSION,
		     cf_topic_metadata_body(cf_text(call->args, "commitLeaderless"), false));
	return json_incref(cf_at(cf_call_receive(call, &request), "topics[0].partitions[partitionIndex=0]"));
}

void cf_leaderless_check(struct cf_call *call)
{
	const struct cf_target *target = call->run->target;
	json_t *partition = describe_partition(call);
	bool is_only_replica = json_array_size(json_object_get(partition, "replicaNodes")) == 1 &&
			       cf_integer(partition, "leaderId", NO_LEADER) == target->broker_id;

	json_decref(partition);
	if (!cf_call_ok(call))
		return;
	if (target->brokers < 2 || (!target->profile->restart && !target->profile->launcher))
		kt_fail(call->err, KT_EABSENT, "bounce: the case needs a command that restarts one broker of several");
	else if (!is_only_replica)
		kt_fail(call->err, KT_EABSENT, "the case needs a partition whose only replica is on the tested broker");
}

static bool lacks_leader(struct cf_call *call)
{
	json_t *partition = describe_partition(call);
	bool lacks = cf_integer(partition, "leaderId", 0) == NO_LEADER;

	json_decref(partition);
	return lacks;
}

/* The tested broker is down meanwhile, so the requests bootstrap from another one. */
bool cf_leaderless_commit(struct cf_call *call, const struct cf_bounce_ticket *ticket)
{
	struct cf_run *run = call->run;
	struct cf_address other = {0};
	struct cf_step_state side;
	char path[40];

	snprintf(path, sizeof path, "brokers[nodeId=%d]", (int)cf_integer(run->session.vars, "otherBroker", -1));
	cf_node_address(cf_at(run->target->metadata, path), other.host, &other.port, call->err);
	cf_run_disconnect_all(run);
	cf_side_begin(&run->session, &side);
	side.bootstrap = &other;
	while (cf_call_ok(call) && !lacks_leader(call) && !cf_bounce_is_over(ticket))
		cf_retry_until(cf_call_deadline(call));
	if (cf_call_ok(call) && lacks_leader(call))
		cf_transaction_end(call, true);
	bool has_committed = cf_call_ok(call) && !call->actor->producer.transaction && lacks_leader(call);

	/* The rest of the cluster need not be able to commit without the broker, or may have stopped with it. A
	 * coordinator that waits for that broker's replica may also respond later than the run waits. */
	if ((!cf_is_broker_fault(call->err->code) || call->kind == CF_KIND_NO_RESPONSE) &&
	    (!call->error || cf_is_transient(call->error))) {
		kt_err_init(call->err);
		call->error = 0;
	}
	cf_run_disconnect_all(run);
	cf_side_merge(&run->session);
	return has_committed;
}

/* ---- the evidence ---- */

static struct cf_link *link_to(struct cf_call *call, struct cf_destination to)
{
	return cf_session_route(&call->run->session, call->actor->name, to, &(struct kt_err){0});
}

/* The producer whose open transaction begins at this offset, or -1. */
static json_int_t find_open_producer(struct cf_call *call, const struct cf_partition *partition, json_int_t offset)
{
	json_t *response = ask(link_to(call, cf_leader_of(partition)), KW_API_DescribeProducers,
			       json_pack("{s:[{s:s, s:[i]}]}", "topics", "name", partition->topic, "partitionIndexes",
					 partition->index));
	json_t *producer;
	json_int_t id = -1;
	size_t i;

	json_array_foreach (cf_at(response, "topics[0].partitions[0].activeProducers"), i, producer)
		if (cf_integer(producer, "currentTxnStartOffset", -1) == offset)
			id = cf_integer(producer, "producerId", -1);
	json_decref(response);
	return id;
}

static bool is_complete(struct cf_call *call, const char *transactional_id)
{
	json_t *response =
		ask(link_to(call, (struct cf_destination){.role = CF_TO_TRANSACTION, .name = transactional_id}),
		    KW_API_DescribeTransactions, json_pack("{s:[s]}", "transactionalIds", transactional_id));
	const char *state = cf_text(cf_at(response, "transactionStates[0]"), "transactionState");
	bool complete = strcmp(state, "CompleteCommit") == 0 || strcmp(state, "CompleteAbort") == 0;

	json_decref(response);
	return complete;
}

/* A broker that has the marker and ignores it has another bug. */
static bool lacks_marker(struct cf_call *call, const struct cf_partition *partition, json_int_t offset, json_int_t id)
{
	json_t *topics = json_array(), *decoded = json_pack("{s:[], s:[]}", "records", "batches"), *batch;
	size_t i;

	cf_partition_add(topics, "topic", "partitions", partition,
			 json_pack("{s:i, s:I, s:i}", "partition", partition->index, "fetchOffset", offset,
				   "partitionMaxBytes", FETCH_BYTES));
	json_t *response = ask(link_to(call, cf_leader_of(partition)), KW_API_Fetch,
			       json_pack("{s:i, s:o}", "maxBytes", FETCH_BYTES, "topics", topics));
	json_t *fetched = cf_at(response, "responses[0].partitions[0]");
	bool lacks = fetched && cf_records_decode(fetched, decoded) >= cf_integer(fetched, "highWatermark", INT64_MAX);

	json_array_foreach (json_object_get(decoded, "batches"), i, batch)
		lacks &= !(cf_integer(batch, "attributes", 0) & KW_A_CONTROL) ||
			 cf_integer(batch, "producerId", -1) != id;
	json_decref(decoded);
	json_decref(response);
	return lacks;
}

bool cf_marker_was_skipped(struct cf_call *call, const struct cf_partition *partition, json_int_t stable_offset)
{
	const struct cf_history *history = call->run->history;
	/* Only a restart takes a partition's leader away. */
	json_int_t id =
		cf_instance_bounce(call->run->instance) ? find_open_producer(call, partition, stable_offset) : -1;

	for (size_t i = 0; id >= 0 && i < history->nactors; i++)
		if (history->actors[i].producer.id == id)
			return is_complete(call, history->actors[i].producer.transactional_id) &&
			       lacks_marker(call, partition, stable_offset, id);
	return false;
}
