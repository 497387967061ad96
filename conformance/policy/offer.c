#include "conformance/policy/offer.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "conformance/base/protocol.h"
#include "conformance/base/vars.h"
#include "conformance/policy/offer_log.h"
#include "conformance/run/result/result.h"
#include "conformance/run/verbs/verbs.h"
#include "conformance/target/resend.h"
#include "lib/wire/batch.h"
#include "lib/wire/compress.h"

enum { MANY_RECORDS = 2000, MANY_BYTES = 300000, TRANSIENT_MS = 2000 };
enum { DEFAULT_MAX_MESSAGE_BYTES = 1048588, RECORD_OVERHEAD = 64 };

const char *const cf_offer_log_words[CF_OFFER_LOGS] = {"main", "second", "other"};

/* The first violation that the responses show. The logs take precedence over it. */
struct violation {
	enum cf_kind kind;
	enum cf_obstacle obstacle; /* that may explain it */
	char text[400];
	bool is_presumed; /* an invalid sample was acknowledged; the log shows whether it is stored or lost */
};

/* A request and its latest response. */
struct flight {
	json_t *request;
	struct cf_request sent;
	size_t writes[CF_OFFER_LOGS]; /* the index of each batch in its log's ledger */
	struct cf_outcome response;
	bool was_closed; /* the broker closed the connection instead of responding */
	int attempts;
	int64_t deadline; /* for transient errors */
};

static bool is_certain(const struct violation *violation)
{
	return violation->kind && !violation->obstacle;
}

/* Kafka's Java producer also retries a batch that is reported as corrupt. */
static bool producers_retry(int error)
{
	return cf_is_retriable(error) || error == KW_ERR_CORRUPT_MESSAGE;
}

/* ---- requests ---- */

static int copies(const struct cf_offer *offer, char letter)
{
	return letter == 'V' ? MIN(MANY_RECORDS, MANY_BYTES / (offer->valid->value.n + 1) + 1) : 1;
}

json_t *cf_offer_record(const struct cf_offer *offer, char letter)
{
	const struct cf_rule *rule = offer->run->instance->cas->rule;
	json_t *with = letter == 'i' ? offer->invalid->with : NULL, *headers = json_array(), *value;
	json_t *key = json_object_get(with, "key"), *given = json_object_get(with, "headers");
	const char *name;

	json_object_foreach (given ? given : rule->headers, name, value)
		json_array_append_new(headers,
				      json_pack("{s:s, s:s?}", "key", name, "value", json_string_value(value)));
	return json_pack("{s:s?, s:o, s:o, s:i}", "key", key ? json_string_value(key) : rule->key, "value",
			 letter == 't' ? json_null() : cf_sample_json(letter == 'i' ? offer->invalid : offer->valid),
			 "headers", headers, "repeat", copies(offer, letter));
}

/* A rule on keys or headers decides which ones a record may have, so a request must not add its own to a record
 * that they make valid or invalid. */
static bool has_rule_on(const struct cf_rule *rule, const char *part)
{
	for (size_t i = 0; i < rule->invalid.n; i++)
		if (json_object_get(rule->invalid.v[i].with, part))
			return true;
	return false;
}

/* A later run must tell these records from others' in a named topic, whatever its own samples are. A mark in the key,
 * value or headers could change the rule's verdict, so the mark is the remainder of the timestamp. It makes a batch up
 * to five seconds older, and one in 4096 of other producers' batches has it by chance. No round time has it. */
int64_t cf_sample_timestamp(int64_t now)
{
	enum { PERIOD_MS = 4096, REMAINDER = 2749 };

	return now < REMAINDER ? REMAINDER : now - (now - REMAINDER) % PERIOD_MS;
}

static json_t *batch_json(const struct cf_offer *offer, json_t *args, json_t *request, const char *letters)
{
	const struct cf_rule *rule = offer->run->instance->cas->rule;
	json_t *batch =
		json_pack("{s:O*, s:O*, s:O*, s:O*}", "codec", json_object_get(request, "codec"), "baseSequence",
			  json_object_get(request, "sequence"), "producerId", json_object_get(args, "producerId"),
			  "producerEpoch", json_object_get(args, "producerEpoch"));

	if (rule->topic)
		json_object_set_new(batch, "baseTimestamp", json_integer(cf_sample_timestamp(time(NULL) * 1000)));
	if (json_object_get(args, "transactionalId"))
		json_object_set_new(
			batch, "attributes",
			json_integer(KW_A_TRANSACTIONAL | MAX(KW_NONE, kw_codec_find(cf_text(request, "codec")))));
	json_object_set(batch, "snappyFraming", json_object_get(request, "snappyFraming"));
	for (; *letters; letters++) {
		json_t *record = cf_offer_record(offer, *letters);

		if (!rule->key && !has_rule_on(rule, "key"))
			json_object_set(record, "key", json_object_get(request, "key"));
		if (*letters == 'i' ? !json_object_get(offer->invalid->with, "headers") : !has_rule_on(rule, "headers"))
			json_array_append(json_object_get(record, "headers"), json_object_get(request, "header"));
		json_array_append_new(cf_array_member(batch, "records"), record);
	}
	return batch;
}

/* The ledger demands a batch with acks=0 only once its request's outcome shows that the broker had to store it. */
static void demand(const struct cf_offer *offer, const struct flight *flight, int log, bool is_demanded)
{
	struct cf_ledger *ledger = &offer->logs[log].entry->ledger;

	if (flight->writes[log] < ledger->nwrites)
		ledger->writes[flight->writes[log]].is_one_way = is_demanded;
}

static int send_request(const struct cf_offer *offer, json_t *args, struct flight *flight, struct kt_err *err)
{
	json_t *request = flight->request, *topics = json_array(), *topic = NULL, *step;

	for (int i = 0; i < CF_OFFER_LOGS; i++) {
		const char *letters = cf_text(request, cf_offer_log_words[i]);

		if (!*letters)
			continue;
		flight->writes[i] = offer->logs[i].entry->ledger.nwrites;
		if (!topic || i == CF_OTHER_LOG) {
			topic = json_pack("{s:s}", "name", offer->logs[i].topic);
			json_array_insert_new(topics, cf_flag(request, "otherFirst") ? 0 : json_array_size(topics),
					      topic);
		}
		json_array_append_new(cf_array_member(topic, "partitionData"),
				      json_pack("{s:i, s:{s:[o]}}", "index", offer->logs[i].index, "records", "batches",
						batch_json(offer, args, request, letters)));
	}
	step = json_pack("{s:s, s:s, s:s, s:i, s:O*, s:{s:O?, s:I, s:i, s:o}}", "api", "Produce", "to", "leader",
			 "topic", offer->logs->topic, "partition", offer->logs->index, "version",
			 json_object_get(args, "version"), "body", "transactionalId",
			 json_object_get(args, "transactionalId"), "acks", cf_integer(request, "acks", -1), "timeoutMs",
			 offer->run->target->profile->timeout, "topicData", topics);
	cf_send(&offer->run->session, offer->run->session.current->options, step, &flight->sent, err);
	json_decref(step);
	for (int i = 0; i < CF_OFFER_LOGS; i++)
		if (*cf_text(request, cf_offer_log_words[i]))
			demand(offer, flight, i, false);
	return err->code;
}

/* ---- responses ---- */

static bool has_invalid(json_t *request)
{
	for (int i = 0; i < CF_OFFER_LOGS; i++)
		if (strchr(cf_text(request, cf_offer_log_words[i]), 'i'))
			return true;
	return false;
}

static const char *rejection_note(const struct cf_offer *offer, const char *letters, json_t *result)
{
	json_t *errors = json_object_get(result, "recordErrors");
	bool are_right = true, has_tombstone = strchr(letters, 't'); /* which the rule may reject too */
	size_t reported = 0;

	if (cf_error_code(result) != KW_ERR_INVALID_RECORD)
		return "an invalid record is rejected with a permanent error other than INVALID_RECORD";
	for (int index = 0; *letters; index += copies(offer, *letters++))
		if (*letters == 'i')
			are_right &= cf_integer(json_array_get(errors, reported++), "batchIndex", -1) == index;
	return !errors || has_tombstone || (are_right && reported == json_array_size(errors))
		       ? NULL
		       : "recordErrors does not list exactly the invalid records";
}

/* Producers act on these errors instead of failing the record: they retry, stop, or take it for stored. */
static bool is_about_producer(int error)
{
	return error == KW_ERR_OUT_OF_ORDER_SEQUENCE_NUMBER || error == KW_ERR_DUPLICATE_SEQUENCE_NUMBER ||
	       error == KW_ERR_UNKNOWN_PRODUCER_ID || error == KW_ERR_PRODUCER_FENCED;
}

static struct violation judge_result(struct cf_offer *offer, const struct flight *flight, json_t *request,
				     const char *letters)
{
	json_t *result = flight->response.subject;
	bool is_invalid = strchr(letters, 'i');
	int error = cf_error_code(result);
	struct violation found = {.obstacle = producers_retry(error) ? CF_OBSTACLE_RETRIABLE : CF_NO_OBSTACLE};
	const char *outcome = "", *note = NULL;
	char why[200] = "";

	offer->accepted += result && !error;
	offer->rejected += error != KW_ERR_NONE;
	if (!result) {
		found.kind = CF_KIND_NO_RESPONSE;
		if (!flight->response.answered)
			found.obstacle = flight->was_closed ? CF_OBSTACLE_CLOSE : CF_OBSTACLE_TIMEOUT;
		outcome = "got no response, so a producer would retry it until it times out";
	} else if (is_invalid && !error) {
		found.kind = CF_KIND_INVALID_RECORDS;
		found.is_presumed = true;
		outcome = "was acknowledged, but not stored";
	} else if (is_invalid && producers_retry(error)) {
		found.kind = CF_KIND_WRONG_ERROR;
		outcome = "was rejected with a retriable error: ";
	} else if (is_invalid && is_about_producer(error) && !json_object_get(request, "sequence")) {
		found.kind = CF_KIND_WRONG_ERROR;
		outcome = "was rejected with an error that producers do not take for a rejection: ";
	} else if (is_invalid) {
		note = rejection_note(offer, letters, result);
	} else if (error && has_invalid(request)) {
		note = "an invalid record also fails the valid batches of other partitions in its request";
	} else if (error && strchr(letters, 't')) {
		note = "tombstones are rejected, so keys cannot be deleted";
	} else if (error) {
		found.kind = CF_KIND_REJECTED;
		outcome = "was rejected: ";
	}
	if (note)
		offer->run->session.current->tolerated = note;
	snprintf(found.text, sizeof found.text, "%s sample %s %s%s", is_invalid ? "invalid" : "valid",
		 (is_invalid ? offer->invalid : offer->valid)->origin, outcome,
		 error ? cf_error_text(result, why, sizeof why) : "");
	return found;
}

/* Producers send a batch again after a retriable error or a closed connection, so only one that persists counts. */
static bool is_resent(const struct flight *flight, int error)
{
	if (flight->attempts < CF_OFFER_TRIES)
		return flight->was_closed || producers_retry(error);
	return error != KW_ERR_CORRUPT_MESSAGE && cf_retry_request(error, flight->deadline);
}

static int valid_records(const struct cf_offer *offer, json_t *request, const char *letters)
{
	int count = 0;

	if (!strchr(letters, 'i') && !cf_flag(request, "duplicate"))
		for (; *letters; letters++)
			count += copies(offer, *letters);
	return count;
}

/* Before compression. */
static long batch_bytes(const struct cf_offer *offer, const char *letters)
{
	long bytes = 0;

	for (; *letters; letters++)
		bytes += (long)copies(offer, *letters) *
			 ((*letters == 'i' ? offer->invalid : offer->valid)->value.n + RECORD_OVERHEAD);
	return bytes;
}

/* The max.message.bytes of the rule's topics, as far as it is known. */
static long size_limit(const struct cf_run *run)
{
	json_t *layers[] = {run->instance->cas->rule->topic_config, run->target->pins, run->target->settings};

	for (size_t i = 0; i < sizeof layers / sizeof *layers; i++)
		if (*cf_text(layers[i], "max.message.bytes"))
			return strtol(cf_text(layers[i], "max.message.bytes"), NULL, 10);
	return DEFAULT_MAX_MESSAGE_BYTES;
}

/* Ends the step if the error shows that the rule has not seen the batch. An error that does not fit the batch's size or
 * codec is a rejection like any other. */
static void require_validation(struct cf_offer *offer, json_t *request, const char *letters, int error,
			       struct kt_err *err)
{
	long bytes = error == KW_ERR_MESSAGE_TOO_LARGE && letters[1] ? batch_bytes(offer, letters) : 0;

	if (bytes > size_limit(offer->run) ||
	    (error == KW_ERR_UNSUPPORTED_COMPRESSION_TYPE && json_object_get(request, "codec")))
		kt_fail(err, KT_EABSENT, "the batch was not validated: Produce returned %s", kw_error_name(error));
	else if (bytes > CF_ORDINARY_BATCH_BYTES)
		kt_fail(err, KT_EPEER,
			"the batch was not validated: Produce returned %s for about %ld bytes, although "
			"max.message.bytes is %ld",
			kw_error_name(error), bytes, size_limit(offer->run));
	else if (cf_is_denial(error) && error != KW_ERR_POLICY_VIOLATION)
		kt_fail(err, KT_EPEER, "the batch was not validated: Produce returned %s", kw_error_name(error));
	else if (cf_is_retriable(error) && !has_invalid(request))
		kt_fail(err, KT_EPEER, "the partition is unavailable: Produce keeps returning %s for valid records",
			kw_error_name(error));
}

/* Nothing tells when a batch with acks=0 is appended, but a broker appends the batches of one connection in order. So
 * once a consumer reads a later batch of that connection and partition, a missing one is lost, however slow the broker
 * is. A closed connection or a repeated request voids this evidence. */
static void note_order(struct cf_offer_partition *log, const struct flight *flight, bool is_one_way)
{
	json_t *result = flight->response.subject;

	log->later_offset = 0;
	if (!flight->sent.link->conn || flight->attempts > 1)
		log->one_way = CF_ONE_WAY_UNORDERED;
	else if (is_one_way && log->one_way == CF_NO_ONE_WAY)
		log->one_way = CF_ONE_WAY_IN_ORDER;
	else if (!is_one_way && log->one_way == CF_ONE_WAY_IN_ORDER && !cf_error_code(result))
		log->later_offset = cf_integer(result, "baseOffset", 0);
}

/* Returns whether batches must be sent again. Only those remain in flight->request. */
static bool judge_response(struct cf_offer *offer, struct flight *flight, struct violation *first, struct kt_err *err)
{
	json_t *request = json_copy(flight->request);
	struct cf_outcome *response = &flight->response;
	bool is_one_way = cf_integer(request, "acks", -1) == 0, resends = false;

	for (int i = 0; i < CF_OFFER_LOGS; i++) {
		const char *letters = cf_text(request, cf_offer_log_words[i]);
		struct cf_offer_partition *log = &offer->logs[i];
		struct violation found = {0};

		if (!*letters)
			continue;
		cf_outcome_select(response, "responses[name=%s].partitionResponses[index=%d]", log->topic, log->index);
		int error = cf_error_code(response->subject), valid = valid_records(offer, request, letters);

		if (!is_one_way && is_resent(flight, error)) {
			resends = true;
			continue;
		}
		json_object_del(flight->request, cf_offer_log_words[i]);
		note_order(log, flight, is_one_way);
		if (response->session_ended) {
			offer->has_expired = true;
			log->in_doubt += valid;
			continue;
		}
		require_validation(offer, request, letters, error, err);
		if (!is_one_way && !err->code)
			found = judge_result(offer, flight, request, letters);
		if (first->kind ? first->obstacle && is_certain(&found) : found.kind != CF_KIND_NONE)
			*first = found;
		/* With acks=0, closing the connection is the only way to fail a request. */
		if (is_one_way ? flight->was_closed && has_invalid(request)
			       : !response->subject || cf_is_retriable(error))
			log->in_doubt += valid;
		else if (is_one_way)
			demand(offer, flight, i, valid > 0);
		else if (error)
			cf_ledger_reject(&log->entry->ledger, flight->writes[i]); /* a producer reports it as failed */
		if (is_one_way && flight->was_closed && !has_invalid(request))
			log->disconnected += valid;
	}
	json_decref(request);
	return resends;
}

/* With acks=0, a ping behind the request shows that the broker has dealt with it. */
static void await_one_way(struct cf_offer *offer, struct flight *flight, struct violation *first)
{
	cf_request_skip(&flight->sent, &flight->response);
	enum cf_fate fate = cf_link_fate(flight->sent.link, flight->response.evidence);

	flight->was_closed = fate == CF_CLOSED;
	flight->response.session_ended = fate == CF_EXPIRED;
	if (fate == CF_KEPT && has_invalid(flight->request))
		offer->run->session.current->tolerated =
			"with acks=0, the connection stays open after an invalid record";
	if (fate == CF_CLOSED && !has_invalid(flight->request))
		offer->run->session.current->tolerated =
			"with acks=0, the connection is closed after a valid record, so a "
			"producer can lose the records that follow";
	if (fate == CF_UNASKED && !first->kind)
		*first = (struct violation){CF_KIND_WRONG_CONNECTION, CF_NO_OBSTACLE,
					    .text = "a request with acks=0 got a response"};
	if (fate == CF_SILENT && !first->kind)
		*first = (struct violation){CF_KIND_NO_RESPONSE, CF_OBSTACLE_TIMEOUT,
					    .text = "the connection stalled after a request with acks=0"};
	if (fate != CF_KEPT)
		cf_link_close(flight->sent.link);
}

static void await_response(struct cf_offer *offer, struct flight *flight, struct violation *first, struct kt_err *err)
{
	struct cf_link *link = flight->sent.link;

	/* A case on a named topic is not repeated after a timeout. */
	if (offer->run->instance->cas->named_topic)
		link->timeout = cf_client_patience_ms(offer->run->target->profile);
	flight->attempts++;
	flight->was_closed = false;
	if (cf_integer(flight->request, "acks", -1) == 0) {
		await_one_way(offer, flight, first);
	} else if (cf_request_receive(&flight->sent, &flight->response, err) == 0 && !flight->response.answered) {
		flight->was_closed = kc_now_ms() - link->sent_at < link->timeout;
		cf_link_close(link);
	}
}

static void ping_after_rejection(struct cf_offer *offer, struct cf_link *link, struct violation *first)
{
	enum cf_fate fate = cf_link_fate(link, NULL);

	if (fate == CF_EXPIRED)
		offer->has_expired = true;
	else if (fate == CF_CLOSED)
		offer->run->session.current->tolerated = "the connection is closed after a rejection";
	else if (fate != CF_KEPT && !first->kind)
		*first = (struct violation){CF_KIND_NO_RESPONSE, CF_OBSTACLE_TIMEOUT,
					    .text = "the connection is open but unusable after a rejection"};
}

/* Resends until each batch has its outcome. The step's evidence is the first exchange with a violation, or else one
 * that expired, or else the first exchange. */
static void settle(struct cf_offer *offer, json_t *args, struct flight *flight, struct violation *first,
		   struct cf_outcome *out, struct kt_err *err)
{
	bool was_clean = !first->kind && !out->kind;
	int rejected = offer->rejected;

	flight->deadline = kc_now_ms() + (was_clean ? TRANSIENT_MS : 0);
	while (!err->code && judge_response(offer, flight, first, err) && !err->code &&
	       send_request(offer, args, flight, err) == 0)
		await_response(offer, flight, first, err);
	if (!out->evidence || (was_clean && (first->kind || flight->response.session_ended))) {
		json_decref(out->evidence);
		out->evidence = json_incref(flight->response.evidence);
	}
	if (!err->code && offer->rejected != rejected && flight->sent.link->conn)
		ping_after_rejection(offer, flight->sent.link, first);
}

static void exchange(struct cf_offer *offer, json_t *args, struct violation *first, struct cf_outcome *out,
		     struct kt_err *err)
{
	json_t *requests = json_deep_copy(json_object_get(args, "requests"));
	size_t n = MIN(json_array_size(requests), (size_t)CF_PENDING);
	size_t window = cf_flag(args, "pipelined") ? n : 1;
	struct flight flights[CF_PENDING] = {0};

	for (size_t i = 0; i < n; i++)
		flights[i].request = json_array_get(requests, i);
	for (size_t start = 0; start < n && !err->code; start += window) {
		size_t end = start + window;

		for (size_t i = start; i < end && !err->code; i++)
			send_request(offer, args, &flights[i], err);
		for (size_t i = start; i < end && !err->code; i++)
			await_response(offer, &flights[i], first, err);
		for (size_t i = start; i < end && !err->code; i++)
			settle(offer, args, &flights[i], first, out, err);
		if (flights[start].response.session_ended && json_object_get(flights[start].request, "sequence"))
			break; /* the broker may reject the later sequences */
	}
	for (size_t i = 0; i < n; i++) {
		cf_request_fini(&flights[i].sent);
		cf_outcome_fini(&flights[i].response);
	}
	json_decref(requests);
}

/* ---- logs ---- */

/* Even an overtaken batch gets one timeout, so that a broker which only reorders it is not accused of losing it. */
static int loss_wait_ms(const struct cf_profile *profile, const struct cf_offer_partition *log)
{
	return log->shows_later ? cf_profile_wait(profile, profile->timeout) : cf_client_patience_ms(profile);
}

/* Reads the log until the ledger has seen every record that it demands. Waits only while the log is a correct prefix.
 */
static struct cf_tally await_records(const struct cf_offer *offer, struct cf_offer_partition *log, bool may_wait,
				     json_t *stored, struct cf_finding *finding, struct kt_err *err)
{
	int64_t began = kc_now_ms();
	size_t known = json_array_size(stored);
	const struct cf_ledger *ledger = &log->entry->ledger;
	struct cf_tally tally;

	do {
		cf_offer_read_log(offer, log, stored, err);
		*finding = log->entry->finding;
		cf_ledger_check_retries(ledger, finding);
		may_wait &= !finding->kind && json_array_size(stored) == known && !err->code;
		tally = cf_ledger_check_kept(ledger, ledger->match.write, finding);
	} while (tally.missing && may_wait && cf_retry_until(began + loss_wait_ms(offer->run->target->profile, log)));
	return tally;
}

static struct violation damage(const struct cf_offer *offer, const struct cf_offer_partition *log,
			       const struct cf_finding *finding, int64_t missing)
{
	struct violation found = {.kind = finding->kind};
	bool is_missing = missing && !log->entry->finding.kind;

	if (is_missing && missing <= log->disconnected)
		found.obstacle = CF_OBSTACLE_ONE_WAY_CLOSE;
	snprintf(found.text, sizeof found.text, "%.300s%s (sample %s)", finding->text,
		 is_missing && log->shows_later ? ", including the last one" : "", offer->valid->origin);
	return found;
}

static void judge_log(const struct cf_offer *offer, struct cf_offer_partition *log, json_t *stored,
		      struct violation *first, struct kt_err *err)
{
	bool has_wrong_data = is_certain(first) && (first->is_presumed || cf_kind_is_wrong_data(first->kind));
	size_t known = json_array_size(stored);
	struct cf_finding finding;
	struct cf_tally tally = await_records(offer, log, !has_wrong_data, stored, &finding, err);

	if (json_array_size(stored) > known) {
		*first = (struct violation){.kind = CF_KIND_INVALID_RECORDS};
		snprintf(first->text, sizeof first->text, "invalid sample %s is stored in partition %d at offset %lld",
			 offer->invalid->origin, log->index, cf_integer(json_array_get(stored, known), "offset", -1));
	} else if (!err->code && first->is_presumed && finding.kind) {
		first->kind = finding.kind;
	} else if (err->code || has_wrong_data) {
		return;
	} else if (finding.kind) {
		struct violation found = damage(offer, log, &finding, tally.missing);

		if (is_certain(&found) || !is_certain(first))
			*first = found;
	} else if (tally.fetched < tally.owed + log->in_doubt) {
		offer->run->session.current->tolerated =
			"valid records in flight are dropped when a request fails as a whole";
	}
}

/* A step may make several offers, and takes the violation that says most about the broker. */
static int report(const struct violation *found, struct cf_outcome *out, struct kt_err *err)
{
	bool outweighs = !out->kind || found->kind == CF_KIND_INVALID_RECORDS ||
			 (is_certain(found) &&
			  (out->obstacle || (cf_kind_is_wrong_data(found->kind) && !cf_kind_is_wrong_data(out->kind))));

	if (outweighs) {
		out->kind = found->kind;
		out->obstacle = found->obstacle;
	}
	return kt_fail(err, KT_EWRONG, "%s", found->text);
}

int cf_offer_run(struct cf_offer *offer, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	struct cf_offer_partition *log, *end = offer->logs + CF_OFFER_LOGS;
	struct violation first = {0};
	struct kt_err unsent = {0}, unread = {0};

	for (log = offer->logs; log < end && !err->code; log++) {
		*log = (struct cf_offer_partition){.topic = log->topic, .index = log->index};
		if (log->topic)
			cf_offer_open_log(offer->run, log, err);
	}
	if (err->code)
		return err->code;
	exchange(offer, args, &first, out, &unsent);
	for (log = offer->logs; log < end; log++) {
		json_t *stored = cf_array_member(out->subject, "stored");

		if (log->topic && !unread.code)
			judge_log(offer, log, stored, &first, &unread);
		if (log->topic && unread.code)
			cf_offer_note_unread(offer, log, args, stored);
	}
	/* Only the log shows what became of an invalid sample that was acknowledged. */
	if (first.is_presumed && unread.code)
		out->obstacle = out->kind ? out->obstacle : CF_OBSTACLE_UNCLEAR;
	else if (is_certain(&first) || (first.kind && !unsent.code && !unread.code))
		return report(&first, out, err);
	if (unsent.code || unread.code)
		*err = unsent.code ? unsent : unread;
	return err->code;
}
