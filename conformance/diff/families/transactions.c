/* The family `transactions`: three producers, two of which share a transactional id and so fence each other. */
#include <stdlib.h>
#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/diff/families/records.h"
#include "conformance/run/actors/call.h"
#include "lib/wire/batch.h"

#define GROUP "${run}-group"

enum { INIT_DRAWS = 20 }; /* more than init() makes */
enum { PRODUCERS = 3, PARTITIONS = 2, LAST_CLIENT_ADD = 3, FIRST_WITH_BUMP = 3, FIRST_WITH_MEMBER = 3 };

/* The first versions of KIP-890's protocol, in which partitions are added implicitly and EndTxn bumps the epoch. */
enum { NEW_PRODUCE = 12, NEW_END = 5, NEW_COMMIT = 5 };

struct identity {
	char id[CF_TOKEN_SIZE], epoch[CF_TOKEN_SIZE];
};

struct producer {
	const char *name, *transaction;
	struct identity now, before; /* now.id is "" until InitProducerId, and after a fatal error */
	int sequence[PARTITIONS];
	bool added[PARTITIONS], added_group;
	bool bumped;			 /* its last request was an InitProducerId that named its epoch */
	json_t *last_produce, *last_end; /* for retries: {"version", "body"} */
};

struct state {
	struct producer producers[PRODUCERS];
	bool new_protocol;
	bool has_offsets; /* some transaction has had offsets */
};

static struct producer *draw_producer(struct cf_sequence *seq)
{
	struct state *s = seq->state;
	int other = 1 + cf_draw(seq, PRODUCERS - 1);

	return &s->producers[cf_unusual(seq, 2) ? other : 0];
}

static int protocol_version(struct cf_sequence *seq, int api, int oldest, int first_new)
{
	const struct state *s = seq->state;

	return s->new_protocol ? cf_version(seq, api, first_new, CF_NEWEST)
			       : cf_version(seq, api, oldest, first_new - 1);
}

static struct cf_ask to_coordinator(const struct producer *p, int api, int version)
{
	return (struct cf_ask){p->name, api, version, .transaction = p->transaction, .traits.scope = p->transaction};
}

/* Mostly the producer's own. Epochs of different producers are not comparable between brokers, so they are not mixed.
 */
static struct identity draw_identity(struct cf_sequence *seq, const struct producer *p)
{
	struct identity identity = cf_invalid(seq, 12) && *p->before.id ? p->before : p->now;

	if (cf_invalid(seq, 40))
		snprintf(identity.epoch, sizeof identity.epoch, "1000");
	if (cf_invalid(seq, 30))
		snprintf(identity.id, sizeof identity.id, "8000000000000");
	return identity;
}

static const char *draw_transactional_id(struct cf_sequence *seq, const struct producer *p)
{
	return cf_invalid(seq, 50) ? "" : p->transaction;
}

static bool is_open(const struct producer *p)
{
	return p->added[0] || p->added[1] || p->added_group;
}

static void forget_transaction(struct producer *p)
{
	memset(p->added, 0, sizeof p->added);
	p->added_group = p->bumped = false;
	json_decref(p->last_produce);
	p->last_produce = NULL;
}

static void adopt_epoch(struct producer *p, json_t *response)
{
	if (*p->now.id)
		p->before = p->now;
	cf_token(p->now.id, response, "producerId");
	cf_token(p->now.epoch, response, "producerEpoch");
	memset(p->sequence, 0, sizeof p->sequence);
}

/* Returns whether the request succeeded. After an error, a correct producer starts again. */
static bool succeeded(struct cf_sequence *seq, struct producer *p, json_t *response)
{
	if (response && !cf_first_error(response))
		return true;
	if (response && seq->generator->valid_only) {
		forget_transaction(p);
		*p->now.id = '\0';
	}
	return false;
}

/* Kafka writes markers after it has responded. Later steps need them in the log. */
static void await_markers(struct cf_sequence *seq)
{
	struct cf_ask ask =
		cf_to_leader("consumer", KW_API_ListOffsets, cf_newest(seq, KW_API_ListOffsets, 2, CF_NEWEST));
	const struct state *s = seq->state;

	ask.traits.barrier = true;
	for (int first = 0; first < (seq->pair.setup.one_leader ? 1 : PARTITIONS); first++) {
		json_t *body = cf_json("{'replicaId': -1, 'topics': [{'name': '$topic', 'partitions': []}]}");

		for (int i = first; i < (seq->pair.setup.one_leader ? PARTITIONS : first + 1); i++)
			cf_add(body, "topics[0].partitions", cf_json("{'partitionIndex': %d, 'timestamp': -1}", i));
		cf_ask(seq, ask, body);
	}
	if (s->has_offsets)
		cf_ask(seq,
		       (struct cf_ask){"consumer", KW_API_OffsetFetch, cf_newest(seq, KW_API_OffsetFetch, 7, 7), GROUP,
				       .traits.barrier = true},
		       cf_json("{'groupId': '" GROUP "', 'topics': [{'name': '$topic', 'partitionIndexes': [0, 1]}], "
			       "'requireStable': true}"));
}

/* ---- producers ---- */

static void init(struct cf_sequence *seq, struct producer *p)
{
	static const int wrong_timeouts[] = {0, -1, INT32_MAX};
	int version = cf_version(seq, KW_API_InitProducerId, 0, CF_NEWEST), timeout = CF_DRAW(seq, wrong_timeouts);
	json_t *body = cf_json("{'transactionalId': '%s', 'transactionTimeoutMs': %d}", p->transaction,
			       cf_invalid(seq, 20)  ? timeout
			       : cf_unusual(seq, 4) ? 50000
						    : 60000),
	       *response;
	bool response_lost = cf_unusual(seq, 3) && *p->before.id && p->bumped;
	struct identity identity = response_lost ? p->before : draw_identity(seq, p);
	struct state *s = seq->state;
	bool aborts = false, bumps, stranger = cf_invalid(seq, 8);

	if (cf_unusual(seq, 2) && *p->now.id && version >= FIRST_WITH_BUMP && (!is_open(p) || cf_invalid(seq, 2)))
		cf_add(body, "",
		       cf_json("{'producerId': %s, 'producerEpoch': %s}", stranger ? "8000000000000" : identity.id,
			       cf_invalid(seq, 8) ? "-1" : identity.epoch));
	if (cf_invalid(seq, 40))
		cf_add(body, "", cf_json("{'transactionalId': ''}"));
	bumps = json_object_get(body, "producerId") != NULL;
	response = cf_ask(seq, to_coordinator(p, KW_API_InitProducerId, version), body);
	for (int i = 0; i < PRODUCERS; i++)
		aborts |= strcmp(s->producers[i].transaction, p->transaction) == 0 && is_open(&s->producers[i]);
	if (succeeded(seq, p, response)) {
		adopt_epoch(p, response);
		forget_transaction(p);
		p->bumped = bumps && !response_lost;
		json_decref(p->last_end);
		p->last_end = NULL;
	}
	if (aborts && cf_error_code(response))
		await_markers(seq);
}

static void restart(struct cf_sequence *seq)
{
	init(seq, draw_producer(seq));
}

/* A producer that has an id, or NULL. */
static struct producer *running_producer(struct cf_sequence *seq)
{
	struct producer *p = draw_producer(seq);
	struct cf_dice dice = seq->dice;
	int draws = seq->draws;

	/* The action's further draws must not depend on whether this was needed. */
	if (!*p->now.id)
		init(seq, p);
	seq->dice.state = dice.state + 1;
	seq->draws = draws + INIT_DRAWS;
	return *p->now.id ? p : NULL;
}

static bool add_partition(struct cf_sequence *seq, struct producer *p, int partition)
{
	int version = cf_version(seq, KW_API_AddPartitionsToTxn, 0, LAST_CLIENT_ADD);
	struct identity identity = draw_identity(seq, p);
	json_t *body =
		cf_json("{'v3AndBelowTransactionalId': '%s', 'v3AndBelowProducerId': %s, "
			"'v3AndBelowProducerEpoch': %s, 'v3AndBelowTopics': [{'name': '$topic', 'partitions': [%d]}]}",
			draw_transactional_id(seq, p), identity.id, identity.epoch, partition);
	bool both = cf_unusual(seq, 6);

	if (both)
		cf_add(body, "v3AndBelowTopics[0].partitions", json_integer(!partition));
	if (cf_invalid(seq, 20))
		cf_add(body, "v3AndBelowTopics[0].partitions", json_integer(CF_UNKNOWN_PARTITION));
	if (!succeeded(seq, p, cf_ask(seq, to_coordinator(p, KW_API_AddPartitionsToTxn, version), body)))
		return false;
	p->added[!partition] |= both;
	return p->added[partition] = true;
}

static json_t *produce_body(const char *transaction, int partition, json_t *batch)
{
	return json_pack("{s:s?, s:i, s:i, s:[{s:s, s:[o]}]}", "transactionalId", transaction, "acks", -1, "timeoutMs",
			 5000, "topicData", "name", "$topic", "partitionData", cf_partition_data(partition, batch));
}

static void write_in_transaction(struct cf_sequence *seq)
{
	struct producer *p = running_producer(seq);
	int partition = cf_unusual(seq, 3), version = protocol_version(seq, KW_API_Produce, 3, NEW_PRODUCE);
	bool unannounced = cf_invalid(seq, 10), gap = cf_invalid(seq, 12), plain = cf_invalid(seq, 20);
	json_t *batch = cf_draw_batch(seq, 0), *body;
	const struct state *s = seq->state;
	struct identity identity;

	json_object_del(batch, "codec"); /* it is part of the attributes */
	body = produce_body(p && !plain ? p->transaction : NULL, partition, batch);
	if (p) {
		/* A batch outside transactions is not verified, and a future epoch would fence the coordinator's
		 * markers. */
		identity = plain ? p->now : draw_identity(seq, p);
		cf_add(batch, "",
		       cf_json("{'producerId': %s, 'producerEpoch': %s, 'baseSequence': %d, 'attributes': %d}",
			       identity.id, identity.epoch, p->sequence[partition] + gap,
			       plain ? 0 : KW_A_TRANSACTIONAL));
	}
	if (p && (s->new_protocol || p->added[partition] || unannounced || add_partition(seq, p, partition))) {
		json_t *response = cf_ask(seq, cf_to_leader(p->name, KW_API_Produce, version), json_incref(body));

		/* With KIP-890, a rejected batch may still have begun the transaction. */
		p->added[partition] |= s->new_protocol && !plain;
		if (succeeded(seq, p, response)) {
			p->sequence[partition] += gap + cf_batch_count(batch);
			json_decref(p->last_produce);
			p->last_produce = json_pack("{s:i, s:O}", "version", version, "body", body);
		}
	}
	json_decref(body);
}

static void commit_in_transaction(struct cf_sequence *seq)
{
	struct producer *p = running_producer(seq);
	int version = protocol_version(seq, KW_API_TxnOffsetCommit, 0, NEW_COMMIT);
	int add_version = cf_version(seq, KW_API_AddOffsetsToTxn, 0, CF_NEWEST);
	bool unannounced = cf_invalid(seq, 10), stranger = cf_invalid(seq, 10) && version >= FIRST_WITH_MEMBER;
	struct state *s = seq->state;
	struct identity identity;
	json_t *body;

	if (!p)
		return;
	identity = draw_identity(seq, p);
	body = cf_json("{'transactionalId': '%s', 'producerId': %s, 'producerEpoch': %s, 'groupId': '" GROUP "'}",
		       p->transaction, identity.id, identity.epoch);
	s->has_offsets = true;
	if (!s->new_protocol && !p->added_group && !unannounced)
		p->added_group = succeeded(
			seq, p,
			cf_ask(seq, to_coordinator(p, KW_API_AddOffsetsToTxn, add_version), json_deep_copy(body)));
	json_object_set_new(body, "topics", cf_draw_commits(seq));
	if (stranger)
		cf_add(body, "", cf_json("{'memberId': '${run}-stranger', 'generationIdOrMemberEpoch': 1}"));
	p->added_group |= s->new_protocol;
	if (p->added_group || unannounced)
		succeeded(seq, p,
			  cf_ask(seq, (struct cf_ask){p->name, KW_API_TxnOffsetCommit, version, .group = GROUP},
				 json_incref(body)));
	json_decref(body);
}

static void end_transaction(struct cf_sequence *seq)
{
	struct producer *p = draw_producer(seq);
	int version = protocol_version(seq, KW_API_EndTxn, 0, NEW_END);
	bool commits = cf_draw(seq, 2), needless = cf_invalid(seq, 3);
	struct identity identity = draw_identity(seq, p);
	json_t *body, *response;

	if (!*p->now.id || (!is_open(p) && !needless))
		return;
	body = cf_json("{'transactionalId': '%s', 'producerId': %s, 'producerEpoch': %s, 'committed': %s}",
		       draw_transactional_id(seq, p), identity.id, identity.epoch, commits ? "true" : "false");
	response = cf_ask(seq, to_coordinator(p, KW_API_EndTxn, version), json_incref(body));
	if (succeeded(seq, p, response)) {
		if (version >= NEW_END)
			adopt_epoch(p, response);
		forget_transaction(p);
		json_decref(p->last_end);
		p->last_end = json_pack("{s:i, s:O}", "version", version, "body", body);
		await_markers(seq);
	}
	json_decref(body);
}

/* A producer sends its last request again, as after a lost response. A late EndTxn is not from a correct one. */
static void retry(struct cf_sequence *seq)
{
	struct producer *p = draw_producer(seq);
	bool late = cf_invalid(seq, 4), ends = p->last_end && (!is_open(p) || late);
	json_t *request = ends ? p->last_end : p->last_produce, *body;
	int version = (int)cf_integer(request, "version", -1);

	if (!request || !*p->now.id)
		return;
	body = json_deep_copy(json_object_get(request, "body"));
	if (!ends) {
		cf_ask(seq, cf_to_leader(p->name, KW_API_Produce, version), body);
		return;
	}
	if (cf_invalid(seq, 3))
		json_object_set_new(body, "committed", json_boolean(!cf_flag(body, "committed")));
	body = cf_ask(seq, to_coordinator(p, KW_API_EndTxn, version), body);
	if (body && !cf_error_code(body))
		await_markers(seq);
}

static void write_plainly(struct cf_sequence *seq)
{
	int version = cf_version(seq, KW_API_Produce, 3, CF_NEWEST), partition = cf_unusual(seq, 3);

	cf_ask(seq, cf_to_leader("plain", KW_API_Produce, version),
	       produce_body(NULL, partition, cf_draw_batch(seq, 0)));
}

static void commit_plainly(struct cf_sequence *seq)
{
	int version = cf_version(seq, KW_API_OffsetCommit, 2, CF_NEWEST);

	cf_ask(seq, (struct cf_ask){"consumer", KW_API_OffsetCommit, version, .group = GROUP},
	       json_pack("{s:s, s:o}", "groupId", GROUP, "topics", cf_draw_commits(seq)));
}

/* ---- what no client sends ---- */

static void write_as_two(struct cf_sequence *seq)
{
	int version = protocol_version(seq, KW_API_Produce, 3, NEW_PRODUCE);
	const struct producer *producers = ((struct state *)seq->state)->producers;
	json_t *body;

	if (!*producers[0].now.id || !*producers[1].now.id || !seq->pair.setup.one_leader)
		return;
	body = cf_json("{'transactionalId': '%s', 'acks': -1, 'timeoutMs': 5000, 'topicData': [{'name': '$topic', "
		       "'partitionData': []}]}",
		       producers[0].transaction);
	for (int i = 0; i < PARTITIONS; i++)
		cf_add(body, "topicData[0].partitionData",
		       cf_partition_data(
			       i, cf_json("{'baseTimestamp': %lld, 'records': [{'value': 'v'}], 'producerId': %s, "
					  "'producerEpoch': %s, 'baseSequence': %d, 'attributes': %d}",
					  cf_draw_time(seq), producers[i].now.id, producers[i].now.epoch,
					  producers[i].sequence[i], KW_A_TRANSACTIONAL)));
	cf_ask(seq, cf_to_leader(producers[0].name, KW_API_Produce, version), body);
}

static void verify(struct cf_sequence *seq)
{
	struct producer *p = draw_producer(seq);
	int version = cf_version(seq, KW_API_AddPartitionsToTxn, LAST_CLIENT_ADD + 1, CF_NEWEST);
	struct cf_ask ask = to_coordinator(p, KW_API_AddPartitionsToTxn, version);
	int first = cf_draw(seq, PARTITIONS), second = cf_draw(seq, PARTITIONS);
	struct identity identity = draw_identity(seq, p);

	ask.traits.needs_cluster = true;
	if (*p->now.id)
		cf_ask(seq, ask,
		       cf_json("{'transactions': [{'transactionalId': '%s', 'producerId': %s, 'producerEpoch': %s, "
			       "'verifyOnly': true, 'topics': [{'name': '$topic', 'partitions': [%d, %d]}]}]}",
			       p->transaction, identity.id, identity.epoch, first, second));
}

/* As kafka-transactions.sh aborts a hanging transaction. The producer id is made up, because a marker could fence the
 * coordinator of a real one. */
static void write_marker(struct cf_sequence *seq)
{
	int version = cf_version(seq, KW_API_WriteTxnMarkers, 0, CF_NEWEST),
	    epoch = cf_unusual(seq, 4) ? -1 - cf_draw(seq, 2) : cf_draw(seq, 3);
	struct cf_ask ask = cf_to_leader("operator", KW_API_WriteTxnMarkers, version);
	bool commits = cf_draw(seq, 2), writes = cf_draw(seq, 2);
	json_t *batch = cf_json("{'baseTimestamp': %lld, 'records': [{'value': 'v'}], 'producerId': 7000000000000, "
				"'producerEpoch': 1, 'baseSequence': 0}",
				cf_draw_time(seq));

	if (writes && version >= 0)
		cf_ask(seq,
		       cf_to_leader("operator", KW_API_Produce, cf_newest(seq, KW_API_Produce, 3, NEW_PRODUCE - 1)),
		       produce_body(NULL, 0, json_incref(batch)));
	json_decref(batch);
	ask.traits.needs_cluster = true;
	cf_ask(seq, ask,
	       cf_json("{'markers': [{'producerId': 7000000000000, 'producerEpoch': %d, 'transactionResult': %s, "
		       "'topics': [{'name': '$topic', 'partitionIndexes': [%d]}], 'coordinatorEpoch': 0}]}",
		       epoch, commits ? "true" : "false", cf_unusual(seq, 6) ? CF_UNKNOWN_PARTITION : 0));
}

/* ---- reads ---- */

static void consume(struct cf_sequence *seq)
{
	int version = cf_version(seq, KW_API_Fetch, 4, CF_NEWEST), offset = cf_draw(seq, 8);
	bool uncommitted = cf_unusual(seq, 5), later = cf_unusual(seq, 2), one_batch = cf_unusual(seq, 5);

	cf_ask(seq, cf_to_leader("consumer", KW_API_Fetch, version),
	       cf_json("{'maxWaitMs': 5, 'minBytes': 1, 'isolationLevel': %d, 'topics': [{'topic': '$topic', "
		       "'partitions': [{'partition': %d, 'fetchOffset': %d, 'partitionMaxBytes': %d}]}]}",
		       !uncommitted, cf_unusual(seq, 3), later ? offset : 0, one_batch ? 1 : 1 << 20));
}

static void seek(struct cf_sequence *seq)
{
	int version = cf_version(seq, KW_API_ListOffsets, 2, CF_NEWEST), partition = cf_unusual(seq, 3);
	long long time = cf_draw_time(seq);

	cf_ask(seq, cf_to_leader("consumer", KW_API_ListOffsets, version),
	       cf_json("{'replicaId': -1, 'isolationLevel': 1, 'topics': [{'name': '$topic', 'partitions': "
		       "[{'partitionIndex': %d, 'timestamp': %lld}]}]}",
		       partition, cf_unusual(seq, 3) ? time : -1));
}

static void validate_position(struct cf_sequence *seq)
{
	int version = cf_version(seq, KW_API_OffsetForLeaderEpoch, 3, CF_NEWEST);
	bool future = cf_invalid(seq, 4), unknown = cf_invalid(seq, 4);

	if (seq->pair.setup.leader_epochs)
		cf_ask(seq, cf_to_leader("consumer", KW_API_OffsetForLeaderEpoch, version),
		       cf_json("{'replicaId': -1, 'topics': [{'topic': '$topic', 'partitions': [{'partition': 0, "
			       "'currentLeaderEpoch': %d, 'leaderEpoch': %d}]}]}",
			       future, unknown));
}

static void read_offsets(struct cf_sequence *seq)
{
	cf_fetch_offsets(seq, GROUP, NULL);
}

static void describe_transaction(struct cf_sequence *seq)
{
	const struct producer *p = draw_producer(seq);
	struct cf_ask ask = to_coordinator(p, KW_API_DescribeTransactions,
					   cf_version(seq, KW_API_DescribeTransactions, 0, CF_NEWEST));

	ask.actor = "admin";
	cf_ask(seq, ask, cf_json("{'transactionalIds': ['%s']}", p->transaction));
}

static void describe_producers(struct cf_sequence *seq)
{
	int version = cf_version(seq, KW_API_DescribeProducers, 0, CF_NEWEST), partition = cf_unusual(seq, 3);
	bool misnamed = cf_invalid(seq, 10);

	cf_ask(seq, cf_to_leader("admin", KW_API_DescribeProducers, version),
	       cf_json("{'topics': [{'name': '%s', 'partitionIndexes': [%d]}]}", misnamed ? "${run} ?" : "$topic",
		       cf_invalid(seq, 10) ? CF_UNKNOWN_PARTITION : partition));
}

/* Each broker lists only the ids that it coordinates, so the producer id selects one. */
static void list_transactions(struct cf_sequence *seq)
{
	static const char *const states[] = {"Ongoing", "Empty", "CompleteCommit", "CompleteAbort"};
	const struct producer *p = draw_producer(seq);
	struct cf_ask ask =
		to_coordinator(p, KW_API_ListTransactions, cf_version(seq, KW_API_ListTransactions, 0, CF_NEWEST));
	const char *state = CF_DRAW(seq, states);
	int pattern = cf_draw(seq, 2);
	json_t *body;

	if (!*p->now.id)
		return;
	body = cf_json("{'producerIdFilters': [%s]}", p->now.id);
	if (cf_unusual(seq, 2))
		cf_add(body, "", cf_json("{'stateFilters': ['%s']}", state));
	if (cf_unusual(seq, 3))
		cf_add(body, "", cf_json("{'transactionalIdPattern': '.*-%c'}", 'a' + pattern));
	ask.actor = "admin";
	cf_ask(seq, ask, body);
}

/* ---- the family ---- */

static bool offers_new_protocol(struct cf_sequence *seq)
{
	for (int side = 0; side < CF_SIDES; side++)
		if (strtol(cf_text(seq->pair.setup.targets[side]->settings, "transaction.version"), NULL, 10) < 2)
			return false;
	return cf_newest(seq, KW_API_EndTxn, NEW_END, CF_NEWEST) >= 0;
}

static const struct cf_operation *begin(struct cf_sequence *seq)
{
	static const struct cf_operation operations[] = {
		{restart, 20, false},
		{write_in_transaction, 50, false},
		{commit_in_transaction, 18, false},
		{end_transaction, 40, false},
		{retry, 10, false},
		{write_plainly, 6, false},
		{commit_plainly, 4, false},
		{write_as_two, 2, true},
		{verify, 4, true},
		{write_marker, 3, true},
		{consume, 26, false},
		{seek, 6, false},
		{validate_position, 2, false},
		{read_offsets, 10, false},
		{describe_transaction, 8, false},
		{describe_producers, 6, false},
		{list_transactions, 3, false},
		{0},
	};
	struct state *s = seq->state;

	s->producers[0] = (struct producer){.name = "p", .transaction = "${run}-a"};
	s->producers[1] = (struct producer){.name = "q", .transaction = "${run}-b"};
	s->producers[2] = (struct producer){.name = "successor", .transaction = "${run}-a"};
	s->new_protocol = !cf_unusual(seq, 2) && offers_new_protocol(seq);
	cf_pair_create_topic(&seq->pair, cf_json("{'partitions': %d}", PARTITIONS), true);
	return operations;
}

static void end(struct cf_sequence *seq)
{
	struct state *s = seq->state;

	for (int i = 0; i < PRODUCERS; i++) {
		json_decref(s->producers[i].last_produce);
		json_decref(s->producers[i].last_end);
	}
}

const struct cf_diff_family cf_family_transactions = {.name = "transactions",
						      .apis = {KW_API_Produce, KW_API_EndTxn},
						      .state_size = sizeof(struct state),
						      .begin = begin,
						      .end = end};
