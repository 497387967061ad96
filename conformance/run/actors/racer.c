/* readAlong: a client reads partition 0 with every read API while other actors' writes, commits and deletions are in
 * flight.
 *
 * A read that races with a change may see the state before it or after it. Every offset that is read here only grows,
 * and each is read again when the step ends, so any other value shows as a step back. The records that were fetched on
 * the way are checked at that point too, when the history knows them. The case's own reads check the final state.
 *
 * The reads take turns, because a fast broker responds during the first one. With a group, its offset gets every other
 * turn. A short window may still be missed.
 *
 * With `latest`, the racing reads are instead pairs of ListOffsets and Fetch. They are pipelined on one connection, so
 * the broker handles them in order and close together, however far away it is. */
#include <poll.h>
#include <stdlib.h>

#include "conformance/base/vars.h"
#include "conformance/run/actors/delivery.h"
#include "conformance/run/verbs/verbs.h"
#include "conformance/suite/access.h"

#define ACTOR "#watcher"

enum { EARLIEST, LATEST, STABLE, BY_TIME, FETCHED, FETCHED_STABLE, COMMITTED, NREADS };
enum { ROUNDS_PER_REQUEST = 8, ROUND_PAUSE_MS = 2, MAX_FETCHES = 64, FETCH_BYTES = 1 << 20, MAX_PAIRS = 8 };

static const struct cf_arg read_along_args[] = {
	{"topic", CF_ARG_STR, true, "the topic whose partition 0 is read"},
	{"group", CF_ARG_STR, false, "also read this group's committed offset, which must only grow"},
	{"latest", CF_ARG_BOOL, false,
	 "true: race only to check that the latest offset is not above the high watermark"},
	{0},
};

static const struct read {
	const char *name, *path; /* of the offset, in messages and in the response */
	int api;
	enum cf_kind kind; /* of a step back */
	int timestamp;
	bool committed_only;
} reads[NREADS] = {
	[EARLIEST] = {"earliest offset", "topics[0].partitions[0].offset", KW_API_ListOffsets, CF_KIND_OFFSET_LOOKUP,
		      KW_EARLIEST_TIMESTAMP, false},
	[LATEST] = {"latest offset", "topics[0].partitions[0].offset", KW_API_ListOffsets, CF_KIND_OFFSET_LOOKUP,
		    KW_LATEST_TIMESTAMP, false},
	[STABLE] = {"last stable offset", "topics[0].partitions[0].offset", KW_API_ListOffsets, CF_KIND_OFFSET_LOOKUP,
		    KW_LATEST_TIMESTAMP, true},
	[BY_TIME] = {"offset for timestamp 0", "topics[0].partitions[0].offset", KW_API_ListOffsets,
		     CF_KIND_TIME_LOOKUP, 0, false},
	[FETCHED] = {"high watermark", "responses[0].partitions[0].highWatermark", KW_API_Fetch, CF_KIND_WRONG_VALUE, 0,
		     false},
	[FETCHED_STABLE] = {"last stable offset", "responses[0].partitions[0].lastStableOffset", KW_API_Fetch,
			    CF_KIND_WRONG_VALUE, 0, true},
	[COMMITTED] = {"committed offset", "topics[0].partitions[0].committedOffset", KW_API_OffsetFetch,
		       CF_KIND_COMMITTED_OFFSET, 0, false},
};

struct racer {
	struct cf_racer hooks;
	const struct cf_partition *partition;
	json_t *group;			      /* or NULL */
	struct cf_link *leader, *coordinator; /* NULL if it must be looked up */
	json_int_t highest[NREADS];
	json_int_t fetch_offset; /* the end of the stable records when the step began, which `trim` does not pass */
	int turn;
	struct fetch {
		json_t *partition; /* of the response */
		bool committed_only;
	} fetches[MAX_FETCHES];
	size_t nfetches;
};

static struct racer *racer_of(const struct cf_call *call)
{
	return (struct racer *)call->run->history->racer;
}

static json_t *request_body(const struct racer *racer, const struct read *read)
{
	const char *topic = racer->partition->topic;
	json_t *body;

	if (read->api == KW_API_OffsetFetch)
		return json_pack("{s:O, s:[{s:s, s:[i]}]}", "groupId", racer->group, "topics", "name", topic,
				 "partitionIndexes", 0);
	if (read->api == KW_API_ListOffsets)
		body = cf_lookup_body(racer->partition, read->timestamp);
	else
		body = json_pack("{s:i, s:i, s:[{s:s, s:[{s:i, s:I, s:i}]}]}", "maxWaitMs", 0, "maxBytes", FETCH_BYTES,
				 "topics", "topic", topic, "partitions", "partition", 0, "fetchOffset",
				 racer->fetch_offset, "partitionMaxBytes", FETCH_BYTES);
	json_object_set_new(body, "isolationLevel", json_integer(read->committed_only));
	return body;
}

/* Returns the response; NULL after any error. One that clients retry costs only this attempt, until the deadline. */
static json_t *ask(struct cf_call *call, struct racer *racer, const struct read *read, int64_t deadline)
{
	bool to_group = read->api == KW_API_OffsetFetch;
	struct cf_destination group = {.role = CF_TO_GROUP, .name = json_string_value(racer->group)};
	struct cf_link **link = to_group ? &racer->coordinator : &racer->leader;
	struct cf_request request = {.port.api = read->api};
	json_t *response;
	int error;

	if (!*link || !(*link)->conn)
		*link = cf_session_route(&call->run->session, ACTOR, to_group ? group : cf_leader_of(racer->partition),
					 call->err);
	request.link = *link;
	cf_call_send(call, &request, CF_ANY_VERSION, request_body(racer, read));
	response = cf_call_receive(call, &request);
	error = cf_first_error(response);
	if (cf_retry_request(error, deadline)) {
		/* A new leader may report a lower high watermark at first. */
		racer->highest[FETCHED] = racer->highest[FETCHED_STABLE] = -1;
		*link = NULL;
	} else {
		cf_call_fail_on_error(call, error);
	}
	return error ? NULL : response;
}

static void take_turn(struct cf_call *call, struct racer *racer, int turn, bool is_racing)
{
	const struct read *read = &reads[turn];
	int64_t deadline = cf_call_deadline(call);
	json_t *response, *value;

	if (turn == COMMITTED && !racer->group)
		return;
	do
		response = ask(call, racer, read, deadline);
	while (!response && !is_racing && cf_call_ok(call));
	value = cf_at(response, read->path);
	if (!value)
		return;
	if (json_integer_value(value) < racer->highest[turn])
		cf_call_violation(call, read->kind,
				  "the %s of partition %s went back from %lld to %lld, so one of these was "
				  "wrong when %s raced with a change",
				  read->name, racer->partition->label, (long long)racer->highest[turn],
				  (long long)json_integer_value(value), kw_api_name(read->api));
	/* Kafka can report too high a last stable offset during a transaction's first write. */
	if (!is_racing || !read->committed_only)
		racer->highest[turn] = json_integer_value(value);
	if (read->api == KW_API_Fetch && racer->nfetches < MAX_FETCHES)
		racer->fetches[racer->nfetches++] = (struct fetch){
			json_incref(cf_at(response, "responses[0].partitions[0]")), read->committed_only};
}

static void read_during(struct cf_call *call, const struct cf_request *request)
{
	struct racer *racer = racer_of(call);

	if (cf_api_is_read_only(request->port.api))
		return;
	for (int i = 1; i <= ROUNDS_PER_REQUEST * NREADS && cf_call_ok(call); i++) {
		take_turn(call, racer, racer->group && i % 2 ? COMMITTED : racer->turn++ % COMMITTED, true);
		if (cf_request_is_ready(request))
			return;
		if (i % NREADS == 0)
			poll(NULL, 0, ROUND_PAUSE_MS * i / NREADS);
	}
}

/* Returns the offset, or -1 after an error code, which is left to the reads at the end of the step. */
static json_int_t receive_offset(struct cf_call *call, struct cf_request *request, const struct read *read)
{
	json_t *response = cf_call_receive(call, request), *value = cf_at(response, read->path);

	cf_request_fini(request);
	return value && !cf_first_error(response) ? json_integer_value(value) : -1;
}

/* The pauses between the pairs grow, because a write may take a millisecond or hundreds. */
static void compare_ends_during(struct cf_call *call, const struct cf_request *request)
{
	struct cf_request lookups[MAX_PAIRS], fetches[MAX_PAIRS];
	struct racer *racer = racer_of(call);
	int n = 0;

	if (cf_api_is_read_only(request->port.api) || !racer->leader || !racer->leader->conn)
		return;
	do {
		lookups[n] = (struct cf_request){.link = racer->leader, .port.api = KW_API_ListOffsets};
		fetches[n] = (struct cf_request){.link = racer->leader, .port.api = KW_API_Fetch};
		cf_call_send(call, &lookups[n], CF_ANY_VERSION, request_body(racer, &reads[LATEST]));
		cf_call_send(call, &fetches[n], CF_ANY_VERSION, request_body(racer, &reads[FETCHED]));
		poll(NULL, 0, (1 << n) / 2);
	} while (++n < MAX_PAIRS && !cf_request_is_ready(request));
	for (int i = 0; i < n; i++) {
		json_int_t latest = receive_offset(call, &lookups[i], &reads[LATEST]);
		json_int_t watermark = receive_offset(call, &fetches[i], &reads[FETCHED]);

		if (watermark >= 0 && watermark < latest)
			cf_call_violation(
				call, CF_KIND_OFFSET_LOOKUP,
				"during a write, ListOffsets returned %lld as the latest offset of partition %s, "
				"but a later Fetch returned the high watermark %lld",
				(long long)latest, racer->partition->label, (long long)watermark);
	}
}

static void forget_fetches(struct racer *racer)
{
	while (racer->nfetches > 0)
		json_decref(racer->fetches[--racer->nfetches].partition);
}

static void end_step(struct cf_call *call)
{
	struct racer *racer = racer_of(call);
	const struct cf_log *log = cf_log_of(call->run->history, racer->partition);

	for (int turn = 0; turn < NREADS && cf_call_ok(call); turn++)
		take_turn(call, racer, turn, false);
	for (size_t i = 0; i < racer->nfetches && cf_call_ok(call); i++)
		cf_deliver(call, racer->partition, racer->fetches[i].partition,
			   &(struct cf_cursor){.position = racer->fetch_offset}, racer->fetches[i].committed_only);
	forget_fetches(racer);
	racer->fetch_offset = cf_log_end(log, cf_log_stable(log));
}

static void racer_free(struct cf_racer *hooks)
{
	struct racer *racer = (struct racer *)hooks;

	forget_fetches(racer);
	json_decref(racer->group);
	free(racer);
}

static int verb_read_along(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	struct cf_call call;
	struct racer *racer;

	if (!cf_call_begin(&call, run, args, out, err))
		return err->code;
	if (run->history->racer)
		return kt_fail(err, KT_EUSAGE, "a case can have only one `readAlong` step");
	racer = calloc(1, sizeof *racer);
	if (!racer)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	racer->hooks =
		(struct cf_racer){cf_flag(args, "latest") ? compare_ends_during : read_during, end_step, racer_free};
	cf_call_partitions(&call, json_object_get(args, "topic"), NULL); /* learns the topic id */
	racer->partition = cf_partition_of(run, cf_text(args, "topic"), NULL, 0);
	racer->group = json_incref(json_object_get(args, "group"));
	racer->fetch_offset = cf_log_of(run->history, racer->partition)->start;
	for (int turn = 0; turn < NREADS; turn++)
		racer->highest[turn] = -1;
	run->history->racer = &racer->hooks;
	return cf_call_end(&call, json_object());
}

const struct cf_verb cf_read_along_verb = {
	.name = "readAlong",
	.help = "reads a partition while later steps' requests are in flight",
	.args = read_along_args,
	.with_run = verb_read_along,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, CF_CALL_MEMBERS, NULL}),
	.accesses = CF_ACCESSES({KW_API_Fetch, CF_TOPIC, "topic", "Read", false}),
};
