/* write and retry: an actor produces records, and the history keeps those that the broker acknowledges. */
#include "conformance/run/actors/write.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/run/actors/new_batch.h"
#include "conformance/run/actors/transaction.h"
#include "conformance/run/session/ledgers.h"
#include "conformance/run/verbs/verbs.h"
#include "lib/client/login.h"

enum { IN_FLIGHT_MAX = 16, COUNT_MAX = 10000, SIZE_MAX_BYTES = 8 << 20 };

static const struct cf_arg write_args[] = {
	{"topic", CF_ARG_ANY, true, "topic name, or an array of topic names"},
	{"partitions", CF_ARG_ARRAY, false, "partitions to produce to (default: all)"},
	{"batches", CF_ARG_INT, false, "number of batches per partition (default: 1)"},
	{"records", CF_ARG_INT, false, "number of records per batch (default: 3)"},
	{"size", CF_ARG_INT, false, "minimum value size in bytes; a batch's first value is never null or empty"},
	{"keys", CF_ARG_INT, false, "cycle through this many keys; otherwise keys are unique or null"},
	{"codec", CF_ARG_STR, false, "compression codec (default: none)"},
	{"acks", CF_ARG_INT, false, "acks of the Produce requests (default: -1)"},
	{"inFlight", CF_ARG_INT, false, "maximum number of in-flight Produce requests (default: 1)"},
	{"parallel", CF_ARG_BOOL, false, "true: each request in flight has its own connection"},
	{"together", CF_ARG_BOOL, false, "true: send all partitions to one leader first, as with stale metadata"},
	{"shuffled", CF_ARG_BOOL, false, "true: produce records with out-of-order timestamps"},
	{"appendTime", CF_ARG_ANY, false,
	 "true if all topics use LogAppendTime, or the name of the only topic that uses it"},
	{"timeShiftMs", CF_ARG_INT, false, "ms to add to the record timestamps, which start two minutes in the past"},
	CF_VERSION_ARG,
	{0},
};

static const struct cf_arg retry_args[] = {
	{"last", CF_ARG_INT, false, "number of recent Produce requests to resend (default: 1, at most 5)"},
	{0},
};

/* A Produce request. */
struct flight {
	struct cf_request request;
	struct cf_batches batches;
	bool is_duplicate; /* it carries the acknowledged batches too */
};

/* ---- requests ---- */

static bool send_batches(struct cf_call *call, struct flight *flight, struct cf_link *link, struct cf_versions versions)
{
	const char *transactional_id = call->actor->producer.transactional_id;
	json_t *topics = json_array();

	for (size_t i = 0; i < flight->batches.n; i++) {
		struct cf_batch *batch = &flight->batches.v[i];
		const struct cf_partition *partition = batch->partition;

		if (!batch->is_acknowledged || flight->is_duplicate)
			cf_partition_add(topics, "name", "partitionData", partition,
					 json_pack("{s:i, s:{s:[O]}}", "index", partition->index, "records", "batches",
						   batch->encoded));
	}
	cf_request_fini(&flight->request);
	flight->request = (struct cf_request){.link = link, .port.api = KW_API_Produce};
	return cf_call_send(call, &flight->request, versions,
			    json_pack("{s:s?, s:I, s:i, s:o}", "transactionalId",
				      *transactional_id ? transactional_id : NULL, "acks",
				      cf_integer(call->args, "acks", -1), "timeoutMs",
				      call->run->target->profile->timeout, "topicData", topics));
}

static json_t *result_of(struct cf_call *call, json_t *response, const struct cf_partition *partition)
{
	json_t *result = cf_partition_result(response, "responses", "name", "partitionResponses", "index", partition);

	if (!result)
		cf_call_violation(call, CF_KIND_UNREADABLE, "the Produce response has no result for partition %s",
				  partition->label);
	return result;
}

/* Only requests on different connections may overtake each other. A resent one may get its original offset. */
static void acknowledge(struct cf_call *call, struct cf_batch *batch, json_int_t offset)
{
	const struct cf_partition *partition = batch->partition;
	json_t *records = batch->records, *record;
	struct cf_log *log = cf_log_of(call->run->history, partition);
	bool may_fill_gap = cf_flag(call->args, "parallel") || call->run->resent_after;
	size_t at = cf_log_search(log, offset), i;

	if (offset < 0 ||
	    (at < log->n && (!may_fill_gap || cf_log_offset(log, at) < offset + (json_int_t)json_array_size(records))))
		cf_call_suspect(call, "baseOffset", "Produce to partition %s returned base offset %lld, which %s",
				partition->label, (long long)offset,
				offset < 0 ? "is not a valid offset"
					   : "is not higher than the offsets of previously acknowledged records");
	batch->is_acknowledged = true;
	batch->offset = offset;
	json_array_foreach (records, i, record) {
		json_object_set_new(record, "offset", json_integer(offset + (json_int_t)i));
		cf_log_insert(call->run->history, log, at + i,
			      (struct cf_entry){offset + (json_int_t)i, record, call->actor->producer.transaction,
						offset + (json_int_t)json_array_size(records)});
	}
}

static void take_append_time(struct cf_call *call, struct cf_batch *batch, json_int_t time)
{
	const struct cf_partition *partition = batch->partition;
	bool expected = json_is_true(json_object_get(call->args, "appendTime")) ||
			strcmp(cf_text(call->args, "appendTime"), partition->topic) == 0;
	json_t *record;
	size_t i;

	if (expected != (time > 0))
		cf_call_note_wrong_value(call, "logAppendTimeMs",
					 "Produce returned %s append time for partition %s, whose topic uses %s",
					 expected ? "no" : "an", partition->label,
					 expected ? "LogAppendTime" : "CreateTime");
	json_array_foreach (expected ? batch->records : NULL, i, record)
		json_object_set_new(record, CF_CLAIMED_TIME, json_integer(time));
}

/* Without a response, the records are expected at the end of the log. A broker that does not lead their partition can
 * report that only by closing the connection. Returns that error, or 0. */
static int assume_appended(struct cf_call *call, struct flight *flight)
{
	bool is_misrouted = call->run->session.current->step->misroute;
	enum cf_fate fate;

	cf_request_skip(&flight->request, call->out);
	/* A proxy may respond to ApiVersions by itself, before the broker has closed the connection. */
	fate = cf_link_ping(flight->request.link, is_misrouted ? KW_API_Metadata : KW_API_ApiVersions,
			    call->out->evidence);
	if (is_misrouted && fate == CF_CLOSED) {
		cf_ledgers_note_close(call->run, flight->request.link);
		return KW_ERR_NOT_LEADER_OR_FOLLOWER;
	}
	if (fate != CF_KEPT && fate != CF_UNASKED)
		json_object_set_new(call->out->evidence, "connection", json_string(cf_fate_words[fate]));
	if (fate == CF_EXPIRED)
		cf_outcome_expire(call->out, call->err);
	else if (fate == CF_UNASKED)
		cf_call_violation(call, CF_KIND_WRONG_CONNECTION, "the broker responded to a Produce with acks=0");
	else if (fate != CF_KEPT)
		cf_call_violation(call, CF_KIND_WRONG_CONNECTION,
				  "the connection is not usable after a Produce with acks=0");
	for (size_t i = 0; i < flight->batches.n; i++) {
		struct cf_batch *batch = &flight->batches.v[i];
		struct cf_log *log = cf_log_of(call->run->history, batch->partition);

		acknowledge(call, batch, cf_log_end(log, log->n));
	}
	return 0;
}

/* Returns the first error of a batch, or 0. */
static int receive_offsets(struct cf_call *call, struct flight *flight)
{
	json_t *response;
	int error = 0;

	if (cf_call_ok(call) && cf_integer(call->args, "acks", -1) == 0)
		return assume_appended(call, flight);
	response = cf_call_receive(call, &flight->request);
	for (size_t i = 0; i < flight->batches.n; i++) {
		struct cf_batch *batch = &flight->batches.v[i];
		json_t *result =
			!response || batch->is_acknowledged ? NULL : result_of(call, response, batch->partition);

		if (result && !cf_error_code(result)) {
			acknowledge(call, batch, cf_integer(result, "baseOffset", -1));
			if (json_object_get(call->args, "appendTime"))
				take_append_time(call, batch, cf_integer(result, "logAppendTimeMs", -1));
		} else if (!error) {
			error = cf_error_code(result);
		}
		/* Even NOT_LEADER_OR_FOLLOWER can follow the append, unless the broker never was the leader. */
		if (cf_is_transient(cf_error_code(result)) && call->actor->producer.id < 0 &&
		    !call->run->session.current->step->misroute)
			call->run->has_resent = true;
	}
	return error;
}

static bool take_off(struct cf_call *call, struct flight *flight, struct cf_partitions partitions, json_int_t nth)
{
	flight->batches.v = calloc(partitions.n, sizeof *flight->batches.v);
	if (!flight->batches.v) {
		kt_fail(call->err, KT_ENOMEM, "out of memory");
		return false;
	}
	for (size_t i = 0; i < partitions.n; i++)
		flight->batches.v[i] = cf_new_batch(call, partitions.v[i], nth);
	flight->batches.n = partitions.n;
	return true;
}

/* The producer keeps the batches, for `retry`. */
static void flight_fini(struct cf_producer *producer, struct flight *flight)
{
	cf_request_fini(&flight->request);
	if (!flight->batches.v)
		return;
	cf_producer_forget(producer, CF_PRODUCER_WINDOW - 1);
	producer->recent[producer->nrecent++] = flight->batches;
	flight->batches = (struct cf_batches){0};
}

static const struct cf_partition *first_unstored(const struct flight *flight)
{
	size_t i = 0;

	while (i + 1 < flight->batches.n && flight->batches.v[i].is_acknowledged)
		i++;
	return flight->batches.v[i].partition;
}

/* Sends a request alone, and again after each retriable error. Returns the last connection. */
static struct cf_link *deliver(struct cf_call *call, struct flight *flight, struct cf_versions versions)
{
	int64_t deadline = cf_call_deadline(call);
	struct cf_link *link;
	int error;

	do {
		link = cf_session_route(&call->run->session, call->actor->name, cf_leader_of(first_unstored(flight)),
					call->err);
		send_batches(call, flight, link, versions);
		error = receive_offsets(call, flight);
	} while (cf_retry_request(error, deadline));
	cf_call_fail_on_error(call, error);
	return link;
}

/* For two requests of an idempotent producer to the same partitions. */
static void check_order(struct cf_call *call, struct cf_batches earlier, struct cf_batches later)
{
	for (size_t i = 0; i < earlier.n && i < later.n; i++)
		if (later.v[i].offset < earlier.v[i].offset)
			cf_call_violation(call, CF_KIND_REORDERED,
					  "partition %s stored a batch at offset %lld, before its "
					  "retried predecessor at %lld",
					  later.v[i].partition->label, (long long)later.v[i].offset,
					  (long long)earlier.v[i].offset);
}

/* Ends flights[oldest % window]. After a retriable error it does as a producer does: it awaits the later requests,
 * which may be out of sequence now, and resends all that were rejected in their order. */
static void land(struct cf_call *call, struct flight *flights, json_int_t window, json_int_t oldest,
		 struct cf_versions versions)
{
	bool is_idempotent = call->actor->producer.id >= 0;
	int errors[IN_FLIGHT_MAX] = {0};
	json_int_t count = 1;

	if (!flights[oldest % window].batches.v || !cf_call_ok(call))
		return;
	errors[0] = receive_offsets(call, &flights[oldest % window]);
	if (cf_is_transient(errors[0])) {
		call->run->resent_after = errors[0];
		for (; count < window && flights[(oldest + count) % window].batches.v; count++)
			errors[count] = receive_offsets(call, &flights[(oldest + count) % window]);
	}
	for (json_int_t i = 0; i < count && cf_call_ok(call); i++) {
		if (cf_is_transient(errors[i]) ||
		    (i > 0 && is_idempotent && errors[i] == KW_ERR_OUT_OF_ORDER_SEQUENCE_NUMBER))
			deliver(call, &flights[(oldest + i) % window], versions);
		else
			cf_call_fail_on_error(call, errors[i]);
		if (i > 0 && is_idempotent)
			check_order(call, flights[(oldest + i - 1) % window].batches,
				    flights[(oldest + i) % window].batches);
	}
	for (json_int_t i = 0; i < count; i++)
		flight_fini(&call->actor->producer, &flights[(oldest + i) % window]);
}

/* The first request goes alone, until the leader and the transaction are ready. */
static struct cf_link *write_first(struct cf_call *call, struct cf_partitions partitions, struct cf_versions versions)
{
	struct flight flight = {0};
	struct cf_link *link = take_off(call, &flight, partitions, 0) ? deliver(call, &flight, versions) : NULL;

	flight_fini(&call->actor->producer, &flight);
	return link;
}

static struct cf_link *parallel_link(struct cf_call *call, struct cf_partitions partitions, json_int_t slot)
{
	char name[CF_ACTOR_SIZE];

	snprintf(name, sizeof name, "#writer%d", (int)slot);
	return cf_session_route(&call->run->session, name, cf_leader_of(partitions.v[0]), call->err);
}

/* The ledger can miss only what it knows to be acknowledged. So if a response has ended the step, those that are
 * still due are read too. */
static void abandon(struct cf_call *call, struct flight *flight)
{
	struct cf_request *request = &flight->request;
	struct cf_outcome out = {0};

	if (!request->evidence)
		return;
	request->session = NULL; /* the step already has its result */
	if (call->error || call->kind == CF_KIND_WRONG_VALUE)
		cf_request_receive(request, &out, &(struct kt_err){0});
	if (!out.body)
		cf_link_close(request->link);
	cf_outcome_fini(&out);
}

static void write_to_leader(struct cf_call *call, struct cf_partitions partitions)
{
	json_int_t count = cf_integer(call->args, "batches", 1), window = cf_integer(call->args, "inFlight", 1);
	struct cf_versions versions = *call->actor->producer.transactional_id
					      ? cf_transaction_add_partitions(call, partitions)
					      : cf_call_versions(call, KW_API_Produce);
	struct cf_link *link = cf_call_ok(call) ? write_first(call, partitions, versions) : NULL;
	struct flight flights[IN_FLIGHT_MAX] = {0};
	json_int_t nth;

	for (nth = 1; link && nth <= count && cf_call_ok(call); nth++) {
		struct flight *flight = &flights[nth % window];
		/* A SASL session can be renewed only while no request is in flight. */
		bool drain = nth == count || (link->conn && kc_reauth_due(link->conn));

		for (json_int_t i = 0; i < (drain ? window : 1); i++)
			land(call, flights, window, nth + i, versions);
		if (nth == count || !cf_call_ok(call))
			break;
		take_off(call, flight, partitions, nth);
		send_batches(call, flight,
			     cf_flag(call->args, "parallel") ? parallel_link(call, partitions, nth % window) : link,
			     versions);
	}
	for (json_int_t i = 0; i < window; i++) {
		abandon(call, &flights[(nth + i) % window]);
		flight_fini(&call->actor->producer, &flights[(nth + i) % window]);
	}
}

static int check_bounds(json_t *args, struct kt_err *err)
{
	static const struct {
		const char *name;
		json_int_t max;
	} bounds[] = {
		{"batches", COUNT_MAX}, {"records", COUNT_MAX}, {"size", SIZE_MAX_BYTES}, {"inFlight", IN_FLIGHT_MAX}};

	for (size_t i = 0; i < sizeof bounds / sizeof *bounds; i++)
		if (cf_integer(args, bounds[i].name, 1) < 1 || cf_integer(args, bounds[i].name, 1) > bounds[i].max)
			return kt_fail(err, KT_EUSAGE, "%s: must be between 1 and %lld", bounds[i].name,
				       (long long)bounds[i].max);
	return 0;
}

int cf_verb_write(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	struct cf_partitions rest, led;
	struct cf_call call;
	json_int_t before;

	if (check_bounds(args, err) || !cf_call_begin(&call, run, args, out, err))
		return err->code;
	before = run->history->written;
	rest = cf_call_step_partitions(&call);
	if (cf_flag(args, "together") && cf_call_ok(&call) && rest.n > 0)
		write_to_leader(&call, rest);
	else
		while (cf_call_ok(&call) && (led = cf_partitions_take_leader(run, &rest)).n > 0)
			write_to_leader(&call, led);
	return cf_call_end(&call, json_pack("{s:I}", "records", run->history->written - before));
}

/* ---- while the broker stops ---- */

void cf_stream_open(struct cf_call *call, struct cf_stream *stream)
{
	struct cf_partitions all = cf_call_step_partitions(call);

	if (call->actor->producer.id < 0)
		kt_fail(call->err, KT_EUSAGE, "producing during a `bounce` step needs an earlier `init` step");
	if (!cf_call_ok(call))
		return;
	stream->partitions = cf_partitions_take_leader(call->run, &all);
	stream->versions = *call->actor->producer.transactional_id
				   ? cf_transaction_add_partitions(call, stream->partitions)
				   : cf_call_versions(call, KW_API_Produce);
	stream->link = cf_call_ok(call) ? write_first(call, stream->partitions, stream->versions) : NULL;
}

bool cf_stream_write(struct cf_call *call, struct cf_stream *stream)
{
	struct flight flights[CF_PRODUCER_WINDOW] = {0};
	size_t n = 0;

	for (; n < CF_PRODUCER_WINDOW && cf_call_ok(call) && take_off(call, &flights[n], stream->partitions, 0); n++)
		send_batches(call, &flights[n], stream->link, stream->versions);
	for (size_t i = 0; i < n; i++) {
		/* A request after a rejected one may still be stored in its other partitions. */
		if (receive_offsets(call, &flights[i]) == 0 && cf_call_ok(call)) {
			flight_fini(&call->actor->producer, &flights[i]);
			continue;
		}
		cf_request_fini(&flights[i].request);
		stream->unacknowledged[stream->n++] = flights[i].batches;
	}
	/* A connection that ends now is the purpose of the step. */
	if (call->kind == CF_KIND_NO_RESPONSE || call->err->code == KT_ENET || call->err->code == KT_ECLOSED) {
		kt_err_init(call->err);
		call->kind = CF_KIND_NONE;
	}
	return stream->n == 0 && cf_call_ok(call);
}

void cf_stream_close(struct cf_call *call, struct cf_stream *stream)
{
	for (size_t i = 0; i < stream->n; i++) {
		struct flight flight = {.batches = stream->unacknowledged[i]};

		if (cf_call_ok(call))
			deliver(call, &flight, stream->versions);
		flight_fini(&call->actor->producer, &flight);
	}
}

/* ---- retry ---- */

static void check_duplicates(struct cf_call *call, struct cf_batches originals, json_t *response)
{
	for (size_t i = 0; i < originals.n; i++) {
		const struct cf_partition *partition = originals.v[i].partition;
		json_t *result = result_of(call, response, partition);
		json_int_t offset = cf_integer(result, "baseOffset", -1);

		if (cf_error_code(result) != KW_ERR_DUPLICATE_SEQUENCE_NUMBER)
			cf_call_fail_on_error(call, cf_error_code(result));
		if (!cf_error_code(result) && offset >= 0 && offset != originals.v[i].offset)
			cf_call_violation(call, CF_KIND_RETRY_OFFSET,
					  "a retried batch for partition %s got offset %lld, but the original got "
					  "%lld; the broker must deduplicate the retry and return the original "
					  "offset",
					  partition->label, (long long)offset, (long long)originals.v[i].offset);
	}
}

static void send_again(struct cf_call *call, struct cf_batches originals)
{
	int64_t deadline = cf_call_deadline(call);
	struct flight flight = {.batches = originals, .is_duplicate = true};
	struct cf_partitions partitions = {0};
	struct cf_versions versions;
	json_t *response;
	bool must_split;

	for (size_t i = 0; i < originals.n; i++)
		cf_partitions_insert(call->run, &partitions, originals.v[i].partition);
	versions = *call->actor->producer.transactional_id ? cf_transaction_add_partitions(call, partitions)
							   : cf_call_versions(call, KW_API_Produce);
	do {
		send_batches(call, &flight,
			     cf_session_route(&call->run->session, call->actor->name,
					      cf_leader_of(originals.v[0].partition), call->err),
			     versions);
		response = cf_call_receive(call, &flight.request);
		/* The request's partitions may no longer have one leader. */
		must_split = originals.n > 1 && cf_is_transient(cf_first_error(response));
	} while (!must_split && cf_retry_request(cf_first_error(response), deadline));
	if (response && !must_split)
		check_duplicates(call, originals, response);
	cf_request_fini(&flight.request);
	for (size_t i = 0; must_split && i < originals.n && cf_call_ok(call); i++)
		send_again(call, (struct cf_batches){.v = &originals.v[i], .n = 1});
}

static int verb_retry(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	size_t last = (size_t)cf_integer(args, "last", 1), n;
	struct cf_call call;

	if (!cf_call_begin(&call, run, args, out, err))
		return err->code;
	n = call.actor->producer.nrecent;
	if (cf_call_skips(&call, last > n))
		return cf_call_end(&call, json_object());
	if (last < 1 || last > n)
		return kt_fail(err, KT_EUSAGE,
			       "\"last\" must be between 1 and the number of requests that can be resent (%zu)", n);
	cf_session_disconnect(&run->session, call.actor->name);
	for (size_t i = n - last; i < n && cf_call_ok(&call); i++)
		send_again(&call, call.actor->producer.recent[i]);
	return cf_call_end(&call, json_object());
}

const struct cf_verb cf_write_verb = {
	.name = "write",
	.help = "produces records and remembers them for later checks",
	.args = write_args,
	.with_run = cf_verb_write,
	.flags = CF_VERB_WRITES_RECORDS,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, CF_CALL_MEMBERS "records", NULL}),
	.accesses = CF_ACCESSES({KW_API_Produce, CF_TOPIC, "topic", "Write", true}),
};

const struct cf_verb cf_retry_verb = {
	.name = "retry",
	.help = "resends a producer's last Produce requests",
	.args = retry_args,
	.with_run = verb_retry,
	.follows = CF_VERB_WRITES_RECORDS,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, CF_CALL_MEMBERS, NULL}),
};
