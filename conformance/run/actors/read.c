/* read: an actor fetches its partitions to the end, from where it left off. delivery.c checks the records. */
#include <string.h>
#include <sys/param.h>

#include "conformance/base/vars.h"
#include "conformance/run/actors/delivery.h"
#include "conformance/run/actors/leaderless.h"
#include "conformance/run/verbs/verbs.h"
#include "conformance/run/verdict/read_back.h"
#include "lib/text/array.h"

enum { TURNS_PER_PARTITION = 3, MAX_WAIT_MS = 50, MAX_BYTES = 50 << 20, PARTITION_MAX_BYTES = 1 << 20 };

static const struct cf_arg read_args[] = {
	{"topic", CF_ARG_ANY, true, "topic name, or an array of topic names"},
	{"partitions", CF_ARG_ARRAY, false, "partitions to read (default: all)"},
	{"from", CF_ARG_INT, false,
	 "first offset to read (default: the consumer's position, initially the log start offset)"},
	{"fromPercent", CF_ARG_INT, false, "start reading after this percentage of the produced records"},
	{"isolationLevel", CF_ARG_INT, false,
	 "isolation level: 0 for read_uncommitted (default), 1 for "
	 "read_committed"},
	{"maxBytes", CF_ARG_INT, false, "maximum size of a Fetch response (default: 50 MiB)"},
	{"partitionMaxBytes", CF_ARG_INT, false, "maximum bytes per partition in a Fetch response (default: 1 MiB)"},
	{"session", CF_ARG_BOOL, false, "true: use an incremental fetch session (KIP-227), if the broker creates it"},
	{"compacted", CF_ARG_BOOL, false,
	 "true: allow for compaction: a record may be missing if a later record has the same key"},
	{"resume", CF_ARG_BOOL, false,
	 "true: first validate the position with OffsetForLeaderEpoch, as a restarted consumer does"},
	{"waitMs", CF_ARG_INT, false, "extra time allowed for the broker to return the next record, in ms"},
	CF_VERSION_ARG,
	{0},
};

/* The fetches from one leader. */
struct reader {
	struct cf_call *call;
	struct cf_partitions partitions;
	struct cf_fetch_session *session;
	json_int_t records, fetches;
	json_int_t guesses; /* `fetches`, counting prefetched requests instead of checked ones */
	int error;	    /* transient, of the last response */
	int max_wait_ms;
	bool is_marker_skipped; /* and that has stalled the consumer */
};

static struct cf_cursor *cursor_of(const struct reader *r, const struct cf_partition *partition)
{
	return &cf_log_of(r->call->run->history, partition)->cursors[r->call->actor->index];
}

static json_int_t known_end(const struct cf_cursor *cursor)
{
	return cursor->has_fetched ? cursor->end : -1;
}

/* NULL without memory. */
static struct cf_fetch_session *session_with(struct cf_actor *actor, json_int_t leader)
{
	for (size_t i = 0; i < actor->nsessions; i++)
		if (actor->sessions[i].leader == leader)
			return &actor->sessions[i];
	if (!KT_RESERVE(actor->sessions, actor->sessions_capacity, actor->nsessions + 1))
		return NULL;
	actor->sessions[actor->nsessions] = (struct cf_fetch_session){.leader = leader};
	return &actor->sessions[actor->nsessions++];
}

static bool is_incremental(const struct reader *r)
{
	return r->session->id != 0;
}

static json_t *forget_others(const struct reader *r, struct cf_partitions known)
{
	struct cf_partitions forgotten = {0};

	for (size_t i = 0; i < known.n; i++)
		if (!cf_partitions_have(r->partitions, known.v[i]))
			cf_partitions_insert(r->call->run, &forgotten, known.v[i]);
	return cf_partitions_to_list(forgotten, "topic");
}

/* An incremental request names only the partitions whose position has changed. */
static json_t *fetch_body(struct reader *r)
{
	struct cf_partitions known = is_incremental(r) ? r->session->partitions : CF_NO_PARTITIONS;
	json_t *args = r->call->args, *topics = json_array();
	const struct cf_partition *partition;
	size_t i;

	r->session->partitions = r->partitions;
	cf_partitions_foreach (r->partitions, i, partition) {
		json_int_t position = cursor_of(r, partition)->position;

		if (cf_partitions_have(known, partition) && cursor_of(r, partition)->session_offset == position)
			continue;
		cursor_of(r, partition)->session_offset = position;
		cf_partition_add(topics, "topic", "partitions", partition,
				 json_pack("{s:i, s:i, s:I, s:I}", "partition", partition->index, "currentLeaderEpoch",
					   partition->leader_epoch, "fetchOffset", position, "partitionMaxBytes",
					   cf_integer(args, "partitionMaxBytes", PARTITION_MAX_BYTES)));
	}
	return json_pack("{s:i, s:i, s:I, s:I, s:I, s:I, s:o, s:o}", "maxWaitMs", r->max_wait_ms, "minBytes", 1,
			 "maxBytes", cf_integer(args, "maxBytes", MAX_BYTES), "isolationLevel",
			 cf_integer(args, "isolationLevel", 0), "sessionId", r->session->id, "sessionEpoch",
			 cf_flag(args, "session") ? r->session->epoch : -1, "topics", topics, "forgottenTopicsData",
			 forget_others(r, known));
}

static void advance_session(struct reader *r, json_t *response)
{
	json_int_t id = cf_integer(response, "sessionId", 0);

	r->session->id = cf_error_code(response) || !cf_flag(r->call->args, "session") ? 0 : id;
	r->session->epoch = r->session->id ? r->session->epoch + 1 : 0;
}

static void note_error(struct reader *r, int error)
{
	if (cf_is_transient(error) || error == KW_ERR_FETCH_SESSION_ID_NOT_FOUND ||
	    error == KW_ERR_INVALID_FETCH_SESSION_EPOCH)
		r->error = error;
	else
		cf_call_fail_on_error(r->call, error);
}

static bool is_broker(const struct reader *r, json_int_t id)
{
	json_t *broker;
	size_t i;

	json_array_foreach (json_object_get(r->call->run->target->metadata, "brokers"), i, broker)
		if (cf_integer(broker, "nodeId", -1) == id)
			return true;
	return false;
}

/* Returns whether the position moved towards the end of the history. */
static bool take_partition(struct reader *r, const struct cf_partition *partition, json_t *fetched)
{
	struct cf_cursor *cursor = cursor_of(r, partition);
	json_int_t before = cursor->position;
	json_int_t replica = cf_integer(fetched, "preferredReadReplica", -1);
	bool committed = cf_integer(r->call->args, "isolationLevel", 0) == 1;

	if (cf_error_code(fetched)) {
		note_error(r, cf_error_code(fetched));
		return false;
	}
	if (replica >= 0 && replica != partition->leader && !is_broker(r, replica))
		cf_call_violation(r->call, CF_KIND_READ_REPLICA,
				  "Fetch named broker %lld, which does not exist, as the preferred read replica "
				  "of partition %s (-1 means none)",
				  (long long)replica, partition->label);
	else if (replica != -1 && replica != partition->leader)
		cf_call_note_wrong_value(
			r->call, "preferredReadReplica",
			"Fetch named replica %lld as the preferred read replica of partition %s, although "
			"the consumer sent no rack id",
			(long long)replica, partition->label);
	r->records += cf_deliver(r->call, partition, fetched, cursor, committed);
	return cursor->position > before && before < cf_delivery_goal(r->call, partition);
}

/* A client cannot reorder the partitions of a session, so the broker must take turns among them (KIP-227). */
static void check_turns(struct reader *r, const struct cf_partition *partition)
{
	struct cf_cursor *cursor = cursor_of(r, partition);
	json_int_t before = cursor->fetched_from;
	bool waits = is_incremental(r) && cursor->position == before && before < cf_delivery_goal(r->call, partition) &&
		     before < known_end(cursor);

	cursor->turns_missed = waits ? cursor->turns_missed + 1 : 0;
	if (cursor->turns_missed > TURNS_PER_PARTITION * (int)r->partitions.n)
		cf_call_violation(r->call, CF_KIND_CONSUMER_STALLS,
				  "a fetch session keeps returning records of other partitions and never of "
				  "partition %s, so the consumer cannot read that partition",
				  partition->label);
}

/* Java's consumer discards a response that has other partitions than its session. */
static bool take_response(struct reader *r, json_t *response)
{
	json_t *all = cf_collect(response, "responses.partitions");
	const struct cf_partition *partition;
	bool moved = false, complete = !is_incremental(r) && cf_integer(response, "throttleTimeMs", 0) == 0;
	size_t i, found = 0;

	cf_partitions_foreach (r->partitions, i, partition) {
		json_t *fetched =
			cf_partition_result(response, "responses", "topic", "partitions", "partitionIndex", partition);

		found += fetched != NULL;
		cursor_of(r, partition)->fetched_from = cursor_of(r, partition)->position;
		if (fetched)
			moved |= take_partition(r, partition, fetched);
		else if (complete)
			cf_call_violation(r->call, CF_KIND_FETCH_PARTITIONS,
					  "the Fetch response omits partition %s, so a Java consumer discards the "
					  "whole response",
					  partition->label);
	}
	if (found < json_array_size(all))
		cf_call_violation(r->call, CF_KIND_FETCH_PARTITIONS,
				  "the Fetch response contains a partition that was not requested, or a duplicate "
				  "partition");
	for (i = 0; moved && i < r->partitions.n; i++)
		check_turns(r, r->partitions.v[i]);
	json_decref(all);
	return moved;
}

/* The first partition on which the consumer has not reached the end, or the broker reports too early an end. */
static const struct cf_partition *unfinished(const struct reader *r)
{
	const struct cf_partition *partition;
	size_t i;

	cf_partitions_foreach (r->partitions, i, partition) {
		struct cf_cursor *cursor = cursor_of(r, partition);
		json_int_t end = known_end(cursor);

		if (end < cf_delivery_goal(r->call, partition) || cursor->position < end)
			return partition;
	}
	return NULL;
}

/* A consumer that has every record does not depend on the end that Fetch reports. One that has reached the high
 * watermark may have lost the rest, whereas a last stable offset may only be stuck. */
static void report_stall(struct reader *r, const struct cf_partition *partition)
{
	bool committed = cf_integer(r->call->args, "isolationLevel", 0) == 1;
	const char *bound = committed ? "last stable offset" : "high watermark";
	long long position = cursor_of(r, partition)->position;
	long long end = known_end(cursor_of(r, partition)), goal = cf_delivery_goal(r->call, partition);

	if (position >= goal)
		cf_call_wrong_value(r->call, committed ? "lastStableOffset" : "highWatermark",
				    "Fetch reports %s %lld for partition %s, but its batches end at offset %lld", bound,
				    end, partition->label, position);
	r->is_marker_skipped = committed && cf_call_ok(r->call) && cf_marker_was_skipped(r->call, partition, end);
	r->call->run->session.current->suspicion.is_raised |= !committed && position == end;
	cf_call_violation(
		r->call, CF_KIND_CONSUMER_STALLS,
		"the consumer did not reach the end of partition %s: it is stuck at offset %lld, the produced records "
		"end at %lld, and Fetch reports %s %lld%s",
		partition->label, position, goal, bound, end,
		r->is_marker_skipped ? "; the coordinator calls the transaction complete, but has written no marker"
				     : "");
}

/* An offset without a record has a transaction marker, which is a batch by itself. */
static json_int_t batch_end(const struct cf_log *log, json_int_t offset)
{
	size_t i = cf_log_search(log, offset);

	return cf_log_offset(log, i) == offset && i < log->n ? log->entries[i].batch_end : offset + 1;
}

/* With a limit of one byte, Kafka returns one batch of the first partition that has any, so the following requests are
 * known. Those of a session cannot be guessed, because they change it. If a broker does otherwise, the fetches fall
 * behind the guesses, which then pause. */
static void prefetch_batches(struct reader *r)
{
	struct cf_call *call = r->call;
	json_int_t limit = r->guesses + CF_MAX_GUESSES;
	const struct cf_partition *partition;
	size_t i;

	if ((cf_integer(call->args, "maxBytes", 0) != 1 && cf_integer(call->args, "partitionMaxBytes", 0) != 1) ||
	    cf_flag(call->args, "session") || r->error || r->fetches <= r->guesses ||
	    !cf_call_prefetches(call, cf_leader_of(r->partitions.v[0])))
		return;
	cf_partitions_foreach (r->partitions, i, partition) {
		struct cf_cursor *cursor = cursor_of(r, partition);

		cursor->fetched_from = cursor->position;
		for (; cursor->position < known_end(cursor) && r->guesses < limit; r->guesses++) {
			cf_prefetch_add(&call->prefetch, KW_API_Fetch, cf_call_versions(call, KW_API_Fetch),
					fetch_body(r));
			cursor->position = batch_end(cf_log_of(call->run->history, partition), cursor->position);
		}
	}
	cf_partitions_foreach (r->partitions, i, partition)
		cursor_of(r, partition)->position = cursor_of(r, partition)->fetched_from;
}

static void read_from_leader(struct reader *r)
{
	struct cf_call *call = r->call;
	json_int_t extra = cf_integer(call->args, "waitMs", 0);
	int64_t deadline = cf_call_deadline(call) + extra;
	struct cf_link *link = NULL;

	r->guesses = r->fetches;
	while (cf_call_ok(call)) {
		struct cf_request request = {.port.api = KW_API_Fetch};
		const struct cf_partition *behind;
		json_t *response;
		bool moved = false;

		if (!link || r->error)
			link = cf_session_route(&call->run->session, call->actor->name,
						cf_leader_of(r->partitions.v[0]), call->err);
		request.link = link;
		prefetch_batches(r);
		cf_call_send(call, &request, cf_call_versions(call, KW_API_Fetch), fetch_body(r));
		response = cf_call_receive(call, &request);
		if (!response)
			return;
		r->fetches++;
		r->error = 0;
		if (cf_error_code(response))
			note_error(r, cf_error_code(response));
		else
			moved = take_response(r, response);
		advance_session(r, response);
		behind = unfinished(r);
		if (!r->error && !behind)
			return;
		if (moved)
			deadline = cf_call_deadline(call) + extra;
		else if (cf_retry_until(deadline))
			continue;
		else if (r->error)
			cf_call_fail_on_error(call, r->error);
		else if (r->max_wait_ms < cf_consumer_wait_ms(link))
			r->max_wait_ms = cf_consumer_wait_ms(link); /* a default consumer may get further */
		else
			report_stall(r, behind);
	}
}

/* A consumer whose position was deleted goes on at the log start. */
static json_int_t first_offset(const struct reader *r, const struct cf_partition *partition)
{
	const struct cf_log *log = cf_log_of(r->call->run->history, partition);
	json_t *percent = json_object_get(r->call->args, "fromPercent");
	json_int_t position = cursor_of(r, partition)->position;

	if (percent)
		return cf_log_percentile(log, json_integer_value(percent));
	return cf_integer(r->call->args, "from", MAX(position, log->start));
}

static void place_cursor(const struct reader *r, const struct cf_partition *partition)
{
	json_int_t first = first_offset(r, partition);
	struct cf_cursor *cursor = cursor_of(r, partition);
	bool moved = cursor->has_fetched && cursor->leader_epoch != partition->leader_epoch;

	if (first != cursor->position)
		cursor->batch_epoch = -1;
	cursor->position = first;
	if (moved)
		cf_sessions_reset(r->call->actor);
	if (moved || cf_flag(r->call->args, "resume"))
		cf_delivery_validate(r->call, partition, cursor);
}

/* The first partition with acknowledged records that the step is to read and `listed` lacks, or NULL. */
static const struct cf_partition *find_missing(const struct cf_call *call, struct cf_partitions listed)
{
	json_t *topics = cf_collect(json_object_get(call->args, "topic"), "");
	json_t *only = json_object_get(call->args, "partitions");
	const struct cf_partition *missing = NULL;

	for (const struct cf_log *log = call->run->history->logs; log && !missing; log = log->next) {
		json_t *index = json_integer(log->partition->index);

		if (cf_log_search(log, log->start) < log->n && cf_partition_is_in_topics(log->partition, topics) &&
		    (!only || cf_contains(only, index)) && !cf_partitions_have(listed, log->partition))
			missing = log->partition;
		json_decref(index);
	}
	json_decref(topics);
	return missing;
}

/* The step's partitions. Metadata may be behind for a while, but then it must list all that have records. */
static struct cf_partitions partitions_to_read(struct cf_call *call)
{
	json_t *topic = json_object_get(call->args, "topic"), *only = json_object_get(call->args, "partitions");
	int64_t deadline = cf_call_deadline(call);
	const struct cf_partition *missing;
	struct cf_partitions listed;

	do {
		listed = cf_call_partitions(call, topic, only);
		missing = find_missing(call, listed);
	} while (missing && cf_call_ok(call) && cf_retry_until(deadline));
	if (missing && call->error == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION &&
	    call->run->session.current->step->nalternatives == 0)
		call->error = 0;
	if (missing)
		cf_call_lost_state(call, "partitions",
				   "Metadata no longer lists partition %s, which has acknowledged records",
				   missing->label);
	return listed.n > 0 || !cf_call_ok(call) ? listed : cf_call_step_partitions(call);
}

static int verb_read(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	struct cf_call call;
	struct reader r = {.call = &call, .max_wait_ms = MAX_WAIT_MS};
	const struct cf_partition *partition;
	struct cf_partitions rest;
	size_t i;

	if (!cf_call_begin(&call, run, args, out, err))
		return err->code;
	if (!cf_flag(args, "session"))
		cf_sessions_reset(call.actor);
	rest = partitions_to_read(&call);
	while ((r.partitions = cf_partitions_take_leader(run, &rest)).n > 0) {
		cf_partitions_foreach (r.partitions, i, partition)
			place_cursor(&r, partition);
		r.session = session_with(call.actor, r.partitions.v[0]->leader);
		if (r.session)
			read_from_leader(&r);
		else
			run->history->out_of_memory = true;
	}
	return cf_call_end(&call, json_pack("{s:I, s:I, s:o*}", "records", r.records, "fetches", r.fetches,
					    "markerSkipped", r.is_marker_skipped ? json_true() : NULL));
}

const struct cf_verb cf_read_verb = {
	.name = "read",
	.help = "consumes to the log end and compares with the produced records",
	.args = read_args,
	.with_run = verb_read,
	.flags = CF_VERB_COMPARES_RECORDS | CF_VERB_READS_HISTORY,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, CF_CALL_MEMBERS "records fetches markerSkipped", NULL}),
	.accesses = CF_ACCESSES({KW_API_Fetch, CF_TOPIC, "topic", "Read", false}),
};
