/* init and end: producer ids and transactions. */
#include "conformance/run/actors/transaction.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/run/verbs/verbs.h"

/* The first versions of KIP-890's protocol, and of AddPartitionsToTxn between brokers. */
enum { NEW_PRODUCE = 12, NEW_END_TXN = 5, NEW_TXN_OFFSET_COMMIT = 5, BROKERS_ADD_PARTITIONS = 4 };
enum { TIMEOUT_MS = 60000 };

static const struct cf_arg init_args[] = {
	{"transactionalId", CF_ARG_STR, false,
	 "transactional id; if omitted, the producer is idempotent but not transactional"},
	{"timeoutMs", CF_ARG_INT, false, "transaction timeout in ms (default: 60000)"},
	{"bump", CF_ARG_BOOL, false, "true: bump the producer epoch, as after a failed batch (KIP-360)"},
	CF_VERSION_ARG,
	{0},
};

static const struct cf_arg end_args[] = {
	{"outcome", CF_ARG_STR, true, "\"commit\", \"abort\", or \"timeout\" to leave the abort to the broker"},
	{"twice", CF_ARG_BOOL, false, "true: repeat the request, as after a lost response"},
	CF_VERSION_ARG,
	{0},
};

static struct cf_destination coordinator(const struct cf_producer *producer)
{
	return (struct cf_destination){.role = *producer->transactional_id ? CF_TO_TRANSACTION : CF_TO_BROKER,
				       .name = producer->transactional_id};
}

static bool allows(const struct cf_call *call, int api, struct cf_versions versions, int version)
{
	int min, max;

	return cf_target_lists(call->run->target->apis, api, &min, &max) && MIN(max, versions.max) >= version;
}

static bool uses_new_protocol(const struct cf_call *call)
{
	struct cf_versions versions = cf_step_versions(&call->run->session, KW_API_EndTxn, NULL);
	int min, max, level;

	cf_feature(call->run->target->apis, "transaction.version", &min, &max, &level);
	return level >= 2 && versions.preferred >= NEW_END_TXN && allows(call, KW_API_EndTxn, versions, NEW_END_TXN);
}

/* Narrows the versions of an API to one protocol. Returns whether that is the new one. */
static bool choose_protocol(const struct cf_call *call, int api, int first_new, struct cf_versions *versions)
{
	bool is_new;

	*versions = cf_call_versions(call, api);
	is_new = uses_new_protocol(call) && allows(call, api, *versions, first_new);
	if (is_new)
		versions->min = MAX(versions->min, first_new);
	else
		versions->preferred = MIN(versions->preferred, first_new - 1);
	return is_new;
}

/* Returns the open transaction; NULL without memory. */
static struct cf_transaction *begin(struct cf_call *call)
{
	struct cf_producer *producer = &call->actor->producer;

	if (!*producer->transactional_id)
		kt_fail(call->err, KT_EUSAGE,
			"a transactional step needs an earlier `init` step with a transactionalId");
	if (producer->transaction)
		return producer->transaction;
	producer->transaction = malloc(sizeof *producer->transaction);
	if (!producer->transaction) {
		kt_fail(call->err, KT_ENOMEM, "out of memory");
		return NULL;
	}
	*producer->transaction = (struct cf_transaction){.state = CF_TXN_OPEN,
							 .expires_at = kc_now_ms() + producer->timeout_ms,
							 .next = call->run->history->transactions};
	call->run->history->transactions = producer->transaction;
	return producer->transaction;
}

static void finish(struct cf_call *call, enum cf_txn_state state)
{
	struct cf_producer *producer = &call->actor->producer;

	cf_producer_forget(producer, 0);
	if (producer->transaction) {
		producer->transaction->ended_at = ++call->run->history->clock;
		producer->transaction->state = state;
	}
	producer->transaction = NULL;
}

static json_t *identity(const struct cf_producer *producer)
{
	return json_pack("{s:s, s:I, s:i}", "transactionalId", producer->transactional_id, "producerId", producer->id,
			 "producerEpoch", producer->epoch);
}

struct cf_versions cf_transaction_add_partitions(struct cf_call *call, struct cf_partitions partitions)
{
	struct cf_versions produce, add = cf_step_versions(&call->run->session, KW_API_AddPartitionsToTxn, NULL);
	const struct cf_producer *producer = &call->actor->producer;
	struct cf_transaction *transaction = begin(call);
	json_t *topics;

	if (choose_protocol(call, KW_API_Produce, NEW_PRODUCE, &produce))
		return produce;
	topics = json_array();
	for (size_t i = 0; transaction && i < partitions.n; i++)
		if (cf_partitions_insert(call->run, &transaction->added, partitions.v[i]))
			cf_partition_add(topics, "name", "partitions", partitions.v[i],
					 json_integer(partitions.v[i]->index));
	add.preferred = MIN(add.preferred, BROKERS_ADD_PARTITIONS - 1);
	if (json_array_size(topics) > 0)
		cf_call_ask(call, coordinator(producer), KW_API_AddPartitionsToTxn, add,
			    json_pack("{s:s, s:I, s:i, s:O}", "v3AndBelowTransactionalId", producer->transactional_id,
				      "v3AndBelowProducerId", producer->id, "v3AndBelowProducerEpoch", producer->epoch,
				      "v3AndBelowTopics", topics));
	json_decref(topics);
	return produce;
}

struct cf_versions cf_transaction_add_group(struct cf_call *call, const char *group)
{
	const struct cf_producer *producer = &call->actor->producer;
	struct cf_versions commit;
	json_t *body;

	begin(call);
	if (choose_protocol(call, KW_API_TxnOffsetCommit, NEW_TXN_OFFSET_COMMIT, &commit))
		return commit;
	body = identity(producer);
	json_object_set_new(body, "groupId", json_string(group));
	cf_call_ask(call, coordinator(producer), KW_API_AddOffsetsToTxn,
		    cf_step_versions(&call->run->session, KW_API_AddOffsetsToTxn, NULL), body);
	return commit;
}

static void adopt(struct cf_call *call, json_int_t id, json_int_t epoch)
{
	struct cf_producer *producer = &call->actor->producer;

	producer->id = id;
	producer->epoch = (int)epoch;
	for (struct cf_log *log = call->run->history->logs; log; log = log->next)
		log->sequences[call->actor->index] = 0;
	cf_producer_forget(producer, 0);
}

/* A new producer must differ from every other, and aborts what its predecessors left open. */
static void succeed(struct cf_call *call, json_int_t id, json_int_t epoch)
{
	struct cf_producer *producer = &call->actor->producer;
	struct cf_history *history = call->run->history;

	if (id < 0 || epoch < 0)
		cf_call_violation(call, CF_KIND_UNREADABLE, "InitProducerId returned a negative producer id or epoch");
	for (size_t i = 0; i < history->nactors && cf_call_ok(call); i++) {
		struct cf_producer *other = &history->actors[i].producer;
		bool same =
			*other->transactional_id && strcmp(other->transactional_id, producer->transactional_id) == 0;

		if (other->id == id && !same) {
			/* The case goes on, so that the ledger can see what that does to their records. */
			cf_call_note_wrong_value(call, "producerId",
						 "InitProducerId gave two unrelated producers the same producer id");
			call->run->ledgers.shares_producer_id = true;
		} else if (other->id == id && epoch <= other->epoch) {
			cf_call_violation(call, CF_KIND_ZOMBIE_WRITE,
					  "InitProducerId did not bump the producer epoch, so the old "
					  "producer is not fenced");
		}
		if (same && other->transaction)
			other->transaction->state = CF_TXN_ABORTED;
	}
	finish(call, CF_TXN_ABORTED);
	adopt(call, id, epoch);
}

static int end_step(struct cf_call *call)
{
	const struct cf_producer *producer = &call->actor->producer;

	return cf_call_end(call, json_pack("{s:I, s:i}", "producerId", producer->id, "producerEpoch", producer->epoch));
}

int cf_verb_init(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	bool bump = cf_flag(args, "bump");
	struct cf_producer *producer;
	struct cf_call call;
	json_t *response;

	if (!cf_call_begin(&call, run, args, out, err))
		return err->code;
	producer = &call.actor->producer;
	if (cf_call_skips(&call, bump && producer->transaction))
		return end_step(&call);
	if (!bump)
		snprintf(producer->transactional_id, CF_ID_SIZE, "%s", cf_text(args, "transactionalId"));
	if (bump && !*producer->transactional_id) {
		adopt(&call, producer->id, producer->epoch + 1);
		return end_step(&call);
	}
	producer->timeout_ms = (int)cf_integer(args, "timeoutMs", TIMEOUT_MS);
	response = cf_call_ask(&call, coordinator(producer), KW_API_InitProducerId,
			       cf_call_versions(&call, KW_API_InitProducerId),
			       json_pack("{s:s?, s:i, s:I, s:i}", "transactionalId",
					 *producer->transactional_id ? producer->transactional_id : NULL,
					 "transactionTimeoutMs", producer->timeout_ms, "producerId",
					 bump ? producer->id : -1, "producerEpoch", bump ? producer->epoch : -1));
	if (response)
		succeed(&call, cf_integer(response, "producerId", -1), cf_integer(response, "producerEpoch", -1));
	return end_step(&call);
}

void cf_transaction_end(struct cf_call *call, bool commit)
{
	struct cf_producer *producer = &call->actor->producer;
	json_t *body = identity(producer), *response = NULL;
	struct cf_versions versions;
	bool is_new = choose_protocol(call, KW_API_EndTxn, NEW_END_TXN, &versions);

	json_object_set_new(body, "committed", json_boolean(commit));
	if (!is_new && versions.min >= NEW_END_TXN)
		kt_fail(call->err, KT_EABSENT,
			"the case needs a broker that supports EndTxn v%d and has transaction.version 2 or higher",
			versions.min);
	for (int i = 0; i <= (int)cf_flag(call->args, "twice"); i++)
		response = cf_call_ask(call, coordinator(producer), KW_API_EndTxn, versions, json_incref(body));
	json_decref(body);
	if (!response)
		return;
	finish(call, commit ? CF_TXN_COMMITTED : CF_TXN_ABORTED);
	if (cf_integer(response, "producerId", -1) >= 0)
		adopt(call, cf_integer(response, "producerId", -1), cf_integer(response, "producerEpoch", -1));
}

int cf_verb_end(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	const char *outcome = cf_text(args, "outcome");
	struct cf_call call;

	if (!cf_call_begin(&call, run, args, out, err))
		return err->code;
	if (cf_call_skips(&call, !call.actor->producer.transaction))
		return end_step(&call);
	if (!begin(&call))
		return end_step(&call);
	if (strcmp(outcome, "timeout") == 0)
		call.actor->producer.transaction->state = CF_TXN_ABORTED;
	else if (strcmp(outcome, "commit") == 0 || strcmp(outcome, "abort") == 0)
		cf_transaction_end(&call, strcmp(outcome, "commit") == 0);
	else
		kt_fail(err, KT_EUSAGE, "\"outcome\" must be \"commit\", \"abort\" or \"timeout\", not \"%s\"",
			outcome);
	return end_step(&call);
}

const struct cf_verb cf_init_verb = {
	.name = "init",
	.help = "initializes an idempotent or transactional producer",
	.args = init_args,
	.with_run = cf_verb_init,
	.flags = CF_VERB_STARTS_PRODUCER,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, CF_CALL_MEMBERS "producerId producerEpoch", NULL}),
	.accesses = CF_ACCESSES({KW_API_InitProducerId, CF_TRANSACTIONAL_ID, "transactionalId", "Write", true}),
};

const struct cf_verb cf_end_verb = {
	.name = "end",
	.help = "commits or aborts a producer's transaction",
	.args = end_args,
	.with_run = cf_verb_end,
	.follows = CF_VERB_STARTS_PRODUCER,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, CF_CALL_MEMBERS "producerId producerEpoch", NULL}),
};
