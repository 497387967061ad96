/* The families `fetch`, and `produce` with valid requests: writes, deletions and reads of one topic. */
#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/diff/families/records.h"

enum { PARTITIONS = 3, REMEMBERED = 5, ALL_BYTES = 1 << 20, FIRST_FETCH = 4, FIRST_WITH_SESSIONS = 7 };
enum { FIRST_WITH_ZSTD = 10, FIRST_WITH_IDS = 13 };

struct state {
	json_int_t start[PARTITIONS], end[PARTITIONS];
	bool append_time, trimmed, waits_for_all;
	char producer[CF_TOKEN_SIZE], epoch[CF_TOKEN_SIZE];
	int sequence[PARTITIONS], bumps;
	json_t *sent; /* the idempotent producer's last requests, oldest first */
	struct {
		char id[CF_TOKEN_SIZE]; /* "" without a session */
		int epoch, version, isolation;
	} session;
};

/* One partition, or all of them in any rotation. */
static int draw_partitions(struct cf_sequence *seq, int partitions[PARTITIONS])
{
	int first = cf_draw(seq, 2 * PARTITIONS) % (PARTITIONS + 1) % PARTITIONS;

	for (int i = 0; i < PARTITIONS; i++)
		partitions[i] = (first + i) % PARTITIONS;
	return cf_unusual(seq, 3) && seq->pair.setup.one_leader ? PARTITIONS : 1;
}

/* Mostly inside the log. A correct consumer can also be below it, after a deletion, or beyond it. */
static long long draw_offset(struct cf_sequence *seq, int partition)
{
	const struct state *s = seq->state;
	json_int_t start = s->start[partition], end = s->end[partition];
	int roll = cf_draw(seq, 1 << 20);

	if (cf_unusual(seq, 10))
		return roll % 2 && start > 0 ? start - 1 : end + 1;
	if (cf_invalid(seq, 40))
		return -1;
	if (cf_unusual(seq, 5))
		return end;
	return cf_unusual(seq, 3) ? start : start + roll % (end - start + 1);
}

static void draw_leader_epoch(struct cf_sequence *seq, json_t *partition)
{
	bool current = cf_unusual(seq, 3), future = cf_invalid(seq, 20);

	if (seq->pair.setup.leader_epochs && (current || future))
		json_object_set_new(partition, "currentLeaderEpoch", json_integer(future));
}

/* ---- writes and deletions ---- */

static json_t *produce_body(struct cf_sequence *seq, bool acks_all)
{
	return cf_json("{'acks': %d, 'timeoutMs': 5000, 'topicData': [{'name': '$topic', 'partitionData': []}]}",
		       cf_unusual(seq, 4) && !acks_all ? 1 : -1);
}

/* Takes the body. Returns whether the first partition accepted its batch. */
static bool produce(struct cf_sequence *seq, int version, json_t *body)
{
	json_t *response = cf_ask(seq, cf_to_leader("producer", KW_API_Produce, version), json_incref(body)), *data;
	struct state *s = seq->state;
	bool accepted = false;
	size_t i;

	json_array_foreach (cf_at(body, "topicData[0].partitionData"), i, data) {
		json_int_t index = cf_integer(data, "index", 0), end;
		char path[80];

		snprintf(path, sizeof path, "responses[0].partitionResponses[index=%d].baseOffset", (int)index);
		if (!cf_at(response, path) || index >= PARTITIONS)
			continue;
		end = json_integer_value(cf_at(response, path)) + cf_batch_count(cf_at(data, "records.batches[0]"));
		s->end[index] = end > s->end[index] ? end : s->end[index];
		accepted |= i == 0;
	}
	json_decref(body);
	return accepted;
}

static void write_records(struct cf_sequence *seq)
{
	int version = cf_version(seq, KW_API_Produce, 3, CF_NEWEST), partitions[PARTITIONS];
	int n = draw_partitions(seq, partitions);
	json_t *body = produce_body(seq, false);

	/* A waiting fetch may be woken after any partition of a write. */
	if (((struct state *)seq->state)->waits_for_all && json_object_size(seq->pair.blocked) > 0)
		n = 1;

	for (int i = 0; i < n; i++) {
		int partition = cf_invalid(seq, 40) ? CF_UNKNOWN_PARTITION + i : partitions[i];

		cf_add(body, "topicData[0].partitionData", cf_partition_data(partition, cf_draw_batch(seq, version)));
	}
	produce(seq, version, body);
}

static bool start_producer(struct cf_sequence *seq)
{
	struct state *s = seq->state;
	int version = cf_version(seq, KW_API_InitProducerId, 0, CF_NEWEST);

	if (!*s->producer) {
		json_t *response = cf_ask(
			seq, (struct cf_ask){.actor = "producer", .api = KW_API_InitProducerId, .version = version},
			cf_json("{'transactionalId': null, 'transactionTimeoutMs': 60000}"));

		cf_token(s->producer, response, "producerId");
		cf_token(s->epoch, response, "producerEpoch");
	}
	return *s->producer;
}

static void write_in_sequence(struct cf_sequence *seq, int partition)
{
	int version = cf_version(seq, KW_API_Produce, 3, CF_NEWEST), gap = cf_draw(seq, 2) * 2 - 1;
	json_t *batch = cf_draw_batch(seq, version), *body = produce_body(seq, true);
	struct state *s = seq->state;
	int *next = &s->sequence[partition];

	/* A broker need not check the sequence of a producer that it has no records of. */
	gap = cf_invalid(seq, 6) && *next > 1 && !s->trimmed ? gap : 0;
	cf_add(body, "topicData[0].partitionData", cf_partition_data(partition, batch));
	if (start_producer(seq)) {
		cf_add(batch, "",
		       cf_json("{'producerId': %s, 'producerEpoch': %s, 'baseSequence': %d}", s->producer, s->epoch,
			       *next + gap));
		if (produce(seq, version, json_incref(body)) && gap == 0) {
			*next += cf_batch_count(batch);
			json_array_append_new(s->sent, json_pack("{s:i, s:O}", "version", version, "body", body));
		}
	}
	json_decref(body);
}

static void write_idempotently(struct cf_sequence *seq)
{
	int partitions[PARTITIONS], n = cf_unusual(seq, 5) ? REMEMBERED : 1;

	draw_partitions(seq, partitions);
	while (n-- > 0)
		write_in_sequence(seq, partitions[0]);
}

/* KIP-360: after an error, an idempotent producer raises its own epoch and starts its sequences again. */
static void bump_epoch(struct cf_sequence *seq)
{
	struct state *s = seq->state;

	if (!*s->producer)
		return;
	snprintf(s->epoch, sizeof s->epoch, "%d", ++s->bumps);
	memset(s->sequence, 0, sizeof s->sequence);
	if (!cf_invalid(seq, 3))
		json_array_clear(s->sent);
	write_idempotently(seq);
}

/* A client has at most five requests in flight; an older one is no longer recognized. */
static void retry_write(struct cf_sequence *seq)
{
	struct state *s = seq->state;
	size_t n = json_array_size(s->sent),
	       back = (size_t)cf_draw(seq, cf_invalid(seq, 3) ? 2 * REMEMBERED : REMEMBERED);
	json_t *request = n ? json_array_get(s->sent, n - 1 - back % n) : NULL;

	if (request)
		produce(seq, (int)cf_integer(request, "version", -1), json_deep_copy(json_object_get(request, "body")));
}

static void delete_records(struct cf_sequence *seq)
{
	int version = cf_version(seq, KW_API_DeleteRecords, 0, CF_NEWEST), partitions[PARTITIONS];
	json_t *body = cf_json("{'topics': [{'name': '$topic', 'partitions': []}], 'timeoutMs': 5000}"), *result;
	int n = draw_partitions(seq, partitions);
	struct state *s = seq->state;
	size_t i;

	for (int k = 0; k < n; k++) {
		long long offset = draw_offset(seq, partitions[k]);
		int partition = cf_invalid(seq, 15) ? CF_UNKNOWN_PARTITION + k : partitions[k];

		cf_add(body, "topics[0].partitions",
		       cf_json("{'partitionIndex': %d, 'offset': %lld}", partition,
			       cf_unusual(seq, 8) ? KW_LATEST_TIMESTAMP : offset));
	}
	body = cf_ask(seq, cf_to_leader("admin", KW_API_DeleteRecords, version), body);
	json_array_foreach (cf_at(body, "topics[0].partitions"), i, result) {
		json_int_t index = cf_integer(result, "partitionIndex", 0),
			   low = cf_integer(result, "lowWatermark", -1);

		if (index >= 0 && index < PARTITIONS && low > s->start[index] && low <= s->end[index]) {
			s->start[index] = low;
			s->trimmed = true;
		}
	}
}

/* ---- reads ---- */

static json_t *fetch_body(struct cf_sequence *seq, const int *partitions, int n)
{
	json_t *body = cf_json("{'maxWaitMs': 5, 'minBytes': 1, 'maxBytes': %d, 'topics': []}",
			       cf_unusual(seq, 6) ? 1 : ALL_BYTES);

	if (cf_unusual(seq, 4))
		cf_add(body, "", cf_json("{'isolationLevel': 1}"));
	if (n > 0)
		cf_add(body, "topics", cf_json("{'topic': '$topic', 'partitions': []}"));
	for (int i = 0; i < n; i++) {
		long long offset = draw_offset(seq, partitions[i]);
		json_t *partition = cf_json("{'partition': %d, 'fetchOffset': %lld, 'partitionMaxBytes': %d}",
					    partitions[i], offset, cf_unusual(seq, 5) ? 1 : ALL_BYTES);

		draw_leader_epoch(seq, partition);
		cf_add(body, "topics[0].partitions", partition);
	}
	return body;
}

static void fetch(struct cf_sequence *seq)
{
	int version = cf_version(seq, KW_API_Fetch, FIRST_FETCH, CF_NEWEST), partitions[PARTITIONS];
	json_t *body = fetch_body(seq, partitions, draw_partitions(seq, partitions));

	if (cf_invalid(seq, 25))
		cf_add(body, "topics[0].partitions[0]", cf_json("{'partition': %d}", CF_UNKNOWN_PARTITION));
	if (cf_invalid(seq, 40))
		cf_add(body, "topics[0].partitions[0]", cf_json("{'partitionMaxBytes': -1}"));
	if (cf_invalid(seq, 20) && seq->pair.setup.leader_epochs)
		cf_add(body, "topics[0].partitions[0]", cf_json("{'lastFetchedEpoch': %d}", cf_draw(seq, 2)));
	if (cf_invalid(seq, 60))
		cf_add(body, "", cf_json("{'isolationLevel': 2}"));
	cf_ask(seq, cf_to_leader("consumer", KW_API_Fetch, version), body);
}

/* Blocks at the end of its partitions, until a later action writes to one. */
static void wait_for_records(struct cf_sequence *seq)
{
	struct cf_ask ask =
		cf_to_leader("waiter", KW_API_Fetch, cf_version(seq, KW_API_Fetch, FIRST_WITH_ZSTD, CF_NEWEST));
	int partitions[PARTITIONS], n = draw_partitions(seq, partitions);
	struct state *s = seq->state;
	json_t *body;

	if (json_object_get(seq->pair.blocked, ask.actor))
		return;
	body = cf_json("{'maxWaitMs': 120000, 'minBytes': 1, 'maxBytes': %d, 'topics': [{'topic': '$topic', "
		       "'partitions': []}]}",
		       ALL_BYTES);
	for (int i = 0; i < n; i++)
		cf_add(body, "topics[0].partitions",
		       cf_json("{'partition': %d, 'fetchOffset': %lld, 'partitionMaxBytes': %d}", partitions[i],
			       (long long)s->end[partitions[i]], ALL_BYTES));
	s->waits_for_all = n > 1;
	ask.traits.may_block = true;
	cf_ask(seq, ask, body);
}

static struct cf_ask in_session(const struct state *s)
{
	struct cf_ask ask = cf_to_leader("session", KW_API_Fetch, s->session.version);

	ask.traits.changes = true;
	return ask;
}

static json_t *closing_fetch(const char *id)
{
	return cf_json("{'maxWaitMs': 0, 'minBytes': 1, 'sessionId': %s, 'sessionEpoch': -1}", id);
}

static void open_session(struct cf_sequence *seq)
{
	struct state *s = seq->state;
	int partitions[PARTITIONS];
	json_t *body = fetch_body(seq, partitions, draw_partitions(seq, partitions)), *response;

	s->session.version = cf_version(seq, KW_API_Fetch, FIRST_WITH_SESSIONS, CF_NEWEST);
	s->session.isolation = (int)cf_integer(body, "isolationLevel", 0);
	cf_add(body, "", cf_json("{'sessionId': 0, 'sessionEpoch': 0}"));
	response = cf_ask(seq, in_session(s), body);
	if (json_is_string(json_object_get(response, "sessionId")))
		cf_token(s->session.id, response, "sessionId");
	s->session.epoch = 1;
}

static void close_session(struct cf_sequence *seq)
{
	struct state *s = seq->state;

	cf_ask(seq, in_session(s), closing_fetch(s->session.id));
	if (cf_invalid(seq, 2))
		cf_ask(seq, in_session(s),
		       cf_json("{'sessionId': %s, 'sessionEpoch': %d}", s->session.id, s->session.epoch));
	*s->session.id = '\0';
}

static void fetch_in_session(struct cf_sequence *seq)
{
	struct state *s = seq->state;
	int partitions[PARTITIONS], n = draw_partitions(seq, partitions);
	struct cf_ask ask = in_session(s);
	json_t *body, *response;

	if (!seq->pair.setup.one_leader)
		return;
	if (!*s->session.id) {
		open_session(seq);
		return;
	}
	if (cf_unusual(seq, 12)) {
		close_session(seq);
		return;
	}
	body = fetch_body(seq, partitions, cf_unusual(seq, 2) ? n : 0);
	cf_add(body, "",
	       cf_json("{'sessionId': %s, 'sessionEpoch': %d}", s->session.id, s->session.epoch + cf_invalid(seq, 15)));
	json_object_set_new(body, "isolationLevel", json_integer(s->session.isolation));
	if (cf_unusual(seq, 4) && n == 1)
		cf_add(body, "",
		       cf_json("{'forgottenTopicsData': [{'topic': '$topic', 'partitions': [%d]}]}", partitions[1]));
	if (cf_invalid(seq, 15))
		ask.version = ask.version < FIRST_WITH_IDS ? cf_newest(seq, KW_API_Fetch, FIRST_WITH_IDS, CF_NEWEST)
							   : cf_newest(seq, KW_API_Fetch, 0, FIRST_WITH_IDS - 1);
	response = cf_ask(seq, ask, body);
	if (response && !cf_error_code(response))
		s->session.epoch++;
	else if (cf_error_code(response) != KW_ERR_INVALID_FETCH_SESSION_EPOCH && ask.version >= 0)
		*s->session.id = '\0';
}

static long long draw_lookup(struct cf_sequence *seq, int version)
{
	enum { FIRST_WITH_MAX = 7, FIRST_WITH_LOCAL = 8 };
	const struct state *s = seq->state;
	long long shift = 5LL * (cf_draw(seq, 3) - 1), time = cf_draw_time(seq) + shift;

	switch (cf_draw(seq, 8)) {
	case 0:
	case 1:
		return KW_LATEST_TIMESTAMP;
	case 2:
		return KW_EARLIEST_TIMESTAMP;
	case 3: /* Kafka may return a deleted record, and its clock may or may not tie */
		return version >= FIRST_WITH_MAX && !s->trimmed && !s->append_time ? KW_MAX_TIMESTAMP : time;
	case 4:
		return version >= FIRST_WITH_LOCAL ? KW_EARLIEST_LOCAL_TIMESTAMP : KW_EARLIEST_TIMESTAMP;
	default:
		return time;
	}
}

static void list_offsets(struct cf_sequence *seq)
{
	int version = cf_version(seq, KW_API_ListOffsets, 1, CF_NEWEST), partitions[PARTITIONS];
	json_t *body = cf_json("{'replicaId': -1, 'topics': [{'name': '$topic', 'partitions': []}]}");
	int n = draw_partitions(seq, partitions);

	if (cf_invalid(seq, 8))
		partitions[1] = partitions[0];
	if (cf_invalid(seq, 20))
		partitions[0] = CF_UNKNOWN_PARTITION;
	for (int i = 0; i < n; i++) {
		json_t *partition =
			cf_json("{'partitionIndex': %d, 'timestamp': %lld}", partitions[i], draw_lookup(seq, version));

		draw_leader_epoch(seq, partition);
		cf_add(body, "topics[0].partitions", partition);
	}
	if (cf_unusual(seq, 4))
		cf_add(body, "", cf_json("{'isolationLevel': %d}", cf_invalid(seq, 8) ? 2 : 1));
	cf_ask(seq, cf_to_leader("consumer", KW_API_ListOffsets, version), body);
}

static void recreate_topic(struct cf_sequence *seq)
{
	struct state *s = seq->state;
	json_t *sent = s->sent;

	if (*s->session.id || json_object_size(seq->pair.blocked) > 0 ||
	    cf_newest(seq, KW_API_DeleteTopics, 0, CF_NEWEST) < 0 || seq->pair.setup.targets[CF_B]->keeps_topics)
		return;
	/* The brokers would choose the new leaders. */
	if (seq->pair.setup.targets[CF_A]->brokers > 1 || seq->pair.setup.targets[CF_B]->brokers > 1)
		return;
	cf_pair_step(&seq->pair, cf_json("{'as': 'admin', 'deleteTopic': {'topic': '$topic'}}"),
		     (struct cf_step_traits){0});
	cf_pair_step(&seq->pair,
		     cf_json("{'as': 'admin', 'createTopic': {'topic': '$topic', 'count': %d}}", PARTITIONS),
		     (struct cf_step_traits){0});
	json_array_clear(sent);
	*s = (struct state){.sent = sent};
}

/* ---- the families ---- */

static void create_topic(struct cf_sequence *seq)
{
	static const char *const codecs[] = {"uncompressed", "gzip", "lz4"};
	json_t *spec = cf_json("{'partitions': %d}", PARTITIONS);
	const char *codec = CF_DRAW(seq, codecs);
	struct state *s = seq->state;

	s->sent = json_array();
	s->append_time = cf_unusual(seq, 8);
	if (s->append_time)
		cf_add(cf_object_member(spec, "configs"), "", cf_json("{'message.timestamp.type': 'LogAppendTime'}"));
	if (cf_unusual(seq, 6))
		cf_add(cf_object_member(spec, "configs"), "", cf_json("{'compression.type': '%s'}", codec));
	if (cf_unusual(seq, 12)) /* the ratio keeps the cleaner away */
		cf_add(cf_object_member(spec, "configs"), "",
		       cf_json("{'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '1'}"));
	cf_pair_create_topic(&seq->pair, spec, true);
}

static const struct cf_operation *begin_fetch(struct cf_sequence *seq)
{
	static const struct cf_operation operations[] = {
		{write_records, 40, false},
		{write_idempotently, 12, false},
		{retry_write, 8, false},
		{bump_epoch, 5, false},
		{delete_records, 14, false},
		{fetch, 40, false},
		{fetch_in_session, 40, false},
		{wait_for_records, 5, false},
		{list_offsets, 30, false},
		{recreate_topic, 1, false},
		{0},
	};

	create_topic(seq);
	return operations;
}

static const struct cf_operation *begin_writes(struct cf_sequence *seq)
{
	static const struct cf_operation operations[] = {
		{write_records, 6, false},
		{write_idempotently, 8, false},
		{retry_write, 3, false},
		{bump_epoch, 1, false},
		{fetch, 3, false},
		{list_offsets, 1, false},
		{0},
	};

	create_topic(seq);
	return operations;
}

/* An open session would occupy a slot of the broker's cache for minutes. */
static void end(struct cf_sequence *seq)
{
	struct cf_ask ask = cf_to_leader(NULL, KW_API_Fetch, cf_newest(seq, KW_API_Fetch, 0, CF_NEWEST));
	json_t *closed = json_array(), *id;
	struct state *s = seq->state;
	const char *name;

	for (int side = 0; side < CF_SIDES; side++) {
		json_object_foreach (seq->pair.runs[side].session.vars, name, id) {
			char token[CF_TOKEN_SIZE];

			if (strncmp(name, "session", strlen("session")) != 0 || !json_integer_value(id) ||
			    cf_contains(closed, id))
				continue;
			snprintf(token, sizeof token, "%lld", (long long)json_integer_value(id));
			cf_pair_release(&seq->pair, side, cf_ask_step(ask, closing_fetch(token)));
			json_array_append(closed, id);
		}
		json_array_clear(closed);
	}
	json_decref(closed);
	json_decref(s->sent);
}

const struct cf_diff_family cf_family_fetch = {.name = "fetch",
					       .apis = {KW_API_Produce, KW_API_Fetch},
					       .state_size = sizeof(struct state),
					       .begin = begin_fetch,
					       .end = end};
const struct cf_diff_family cf_family_writes = {.name = "produce",
						.apis = {KW_API_Produce, KW_API_Fetch},
						.state_size = sizeof(struct state),
						.begin = begin_writes,
						.end = end};
