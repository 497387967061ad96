#include "fakebroker/control/hook_records.h"

#include <string.h>

/* A batch with its place in a Produce request or in the response to a fetch. */
struct batch {
	const json_t *json, *topic;
	json_int_t partition;
};

/* Walks the batches of a list of topics. */
struct batches {
	const json_t *topics;
	size_t topic, partition, batch;
};

static json_int_t number(const json_t *object, const char *name)
{
	return json_integer_value(json_object_get(object, name));
}

static bool has_text(const json_t *object, const char *name, const char *text)
{
	return kw_str_is(kw_str(json_string_value(json_object_get(object, name))), text);
}

static json_t *either(const json_t *object, const char *name, const char *other)
{
	json_t *member = json_object_get(object, name);

	return member ? member : json_object_get(object, other);
}

static json_t *body_of(const json_t *entry, const char *message)
{
	return json_object_get(json_object_get(entry, message), "body");
}

static void check_size(const json_t *entry, const char *message, struct kt_err *err)
{
	if (json_object_get(json_object_get(entry, message), "bodyCut"))
		kt_fail(err, KT_ELIMIT, "a %s is too large for a hook", message);
}

static bool next_batch(struct batches *at, struct batch *out)
{
	for (; (out->topic = json_array_get(at->topics, at->topic)); at->topic++, at->partition = 0) {
		const json_t *partitions = either(out->topic, "partitionData", "partitions"), *partition;

		for (; (partition = json_array_get(partitions, at->partition)); at->partition++, at->batch = 0) {
			out->partition = json_integer_value(either(partition, "index", "partitionIndex"));
			out->json = json_array_get(json_object_get(partition, "batches"), at->batch++);
			if (out->json)
				return true;
		}
	}
	return false;
}

/* Empty for an unknown topic id. */
static const char *topic_of(const struct batch *batch)
{
	const char *name = json_string_value(json_object_get(batch->topic, "topic"));

	return name ? name : "";
}

static json_int_t timestamp_of(const json_t *batch, const json_t *record)
{
	json_int_t sum;

	if (json_object_get(record, "timestamp")) /* magic 0 or 1 */
		return number(record, "timestamp");
	if (number(batch, "attributes") & KW_A_LOG_APPEND_TIME)
		return number(batch, "maxTimestamp");
	/* It wraps, as in Java. */
	__builtin_add_overflow(number(batch, "baseTimestamp"), number(record, "timestampDelta"), &sum);
	return sum;
}

/* Returns their number. */
static size_t add_records(json_t *list, const struct batch *batch, struct kt_err *err)
{
	const json_t *records = json_object_get(batch->json, "records");

	if (json_object_get(batch->json, "recordsCut"))
		kt_fail(err, KT_ELIMIT, "a batch for %s-%lld is too large for a hook", topic_of(batch),
			batch->partition);
	for (size_t i = 0; i < json_array_size(records); i++) {
		const json_t *record = json_array_get(records, i);
		json_t *headers = json_object_get(record, "headers");
		json_t *flat = json_pack(
			"{s:s, s:I, s:O, s:O, s:o, s:I}", "topic", topic_of(batch), "partition", batch->partition,
			"key", json_object_get(record, "key"), "value", json_object_get(record, "value"), "headers",
			headers ? json_incref(headers) : json_array(), "timestamp", timestamp_of(batch->json, record));

		if (json_array_append_new(list, flat) < 0)
			kt_fail(err, KT_ENOMEM, "out of memory");
	}
	return json_array_size(records);
}

/* ---- for validators ---- */

static bool is_listed(const json_t *rejected, const struct batch *batch)
{
	for (size_t i = 0; i < json_array_size(rejected); i++) {
		const json_t *entry = json_array_get(rejected, i);

		if (number(entry, "partition") == batch->partition && has_text(entry, "topic", topic_of(batch)))
			return true;
	}
	return false;
}

bool fb_has_unknown_topic_id(const json_t *held)
{
	struct batches at = {.topics = json_object_get(body_of(held, "request"), "topicData")};
	struct batch batch;

	while (next_batch(&at, &batch))
		if (!*topic_of(&batch) && json_object_get(batch.topic, "topicId"))
			return true;
	return false;
}

json_t *fb_records_to_validate(const json_t *held, const json_t *rejected, json_t *batches, struct kt_err *err)
{
	struct batches at = {.topics = json_object_get(body_of(held, "request"), "topicData")};
	json_t *records = json_array();
	struct batch batch;

	check_size(held, "request", err);
	if (!at.topics)
		kt_fail(err, KT_ESYNTAX, "a Produce request cannot be decoded for the validators");
	while (next_batch(&at, &batch)) {
		const char *error = json_string_value(json_object_get(batch.json, "error"));
		json_t *entry;

		if (!*topic_of(&batch) || is_listed(rejected, &batch))
			continue;
		if (error) /* in lax mode */
			kt_fail(err, KT_ESYNTAX, "a batch for %s-%lld cannot be read for the validators: %s",
				topic_of(&batch), batch.partition, error);
		entry = json_pack("{s:s, s:I, s:I}", "topic", topic_of(&batch), "partition", batch.partition, "count",
				  (json_int_t)add_records(records, &batch, err));
		if (json_array_append_new(batches, entry) < 0)
			kt_fail(err, KT_ENOMEM, "out of memory");
	}
	return records;
}

/* ---- for observers ---- */

enum result { NO_RESULT, SUCCEEDED, FAILED };

static enum result result_of(const json_t *response, const struct batch *batch)
{
	const json_t *topics = json_object_get(response, "responses");

	for (size_t t = 0; t < json_array_size(topics); t++) {
		const json_t *topic = json_array_get(topics, t);
		const json_t *results = json_object_get(topic, "partitionResponses");

		if (!json_equal(either(topic, "name", "topicId"), either(batch->topic, "name", "topicId")))
			continue;
		for (size_t p = 0; p < json_array_size(results); p++)
			if (number(json_array_get(results, p), "index") == batch->partition)
				return number(json_array_get(results, p), "errorCode") ? FAILED : SUCCEEDED;
	}
	return NO_RESULT;
}

static bool is_retry(struct fb_sender **senders, const struct batch *batch)
{
	const struct kw_batch header = {.producerId = number(batch->json, "producerId"),
					.producerEpoch = (int16_t)number(batch->json, "producerEpoch"),
					.baseSequence = (int32_t)number(batch->json, "baseSequence")};

	return json_object_get(batch->json, "producerId") &&
	       fb_senders_add(senders, kw_str(topic_of(batch)), (int32_t)batch->partition, &header);
}

/* Appends to a list in the exchange's frames, if it has any. */
static void add_to_frames_take(json_t *exchange, const char *list, json_t *element)
{
	json_t *frames = json_object_get(exchange, "frames");

	if (!json_object_get(frames, list))
		json_object_set_new(frames, list, json_array());
	json_array_append_new(json_object_get(frames, list), element);
}

/* The results of a Produce request that got no response. */
static void add_error_codes(json_t *exchange, const json_t *results)
{
	const json_t *topics = json_object_get(results, "responses");

	for (size_t t = 0; t < json_array_size(topics); t++) {
		const json_t *partitions = json_object_get(json_array_get(topics, t), "partitionResponses");

		for (size_t p = 0; p < json_array_size(partitions); p++)
			add_to_frames_take(exchange, "errorCodes",
					   json_integer(number(json_array_get(partitions, p), "errorCode")));
	}
}

static void add_produced(json_t *exchange, const json_t *entry, struct fb_sender **senders, struct kt_err *err)
{
	struct batches at = {.topics = json_object_get(body_of(entry, "request"), "topicData")};
	const json_t *applied = json_object_get(entry, "applied"), *results = json_object_get(entry, "results");
	struct batch batch;

	if (!results)
		applied = results = body_of(entry, "response");
	if (!json_object_get(entry, "response"))
		add_error_codes(exchange, results);
	while (next_batch(&at, &batch)) {
		bool is_stored = result_of(applied, &batch) == SUCCEEDED;

		if (is_stored && !is_retry(senders, &batch))
			add_records(json_object_get(exchange, "produced"), &batch, err);
		else if (is_stored)
			add_to_frames_take(
				exchange, "duplicates",
				json_pack("{s:s, s:I}", "topic", topic_of(&batch), "partition", batch.partition));
		else if (result_of(results, &batch) == FAILED)
			add_records(json_object_get(exchange, "rejected"), &batch, err);
	}
}

static bool is_from_follower(const json_t *fetch)
{
	const json_t *state = json_object_get(fetch, "replicaState");
	const json_t *id = json_object_get(state ? state : fetch, "replicaId");

	return id && json_integer_value(id) >= 0;
}

static void add_consumed(json_t *exchange, const json_t *entry, struct kt_err *err)
{
	struct batches at = {.topics = json_object_get(body_of(entry, "response"), "responses")};
	struct batch batch;

	while (next_batch(&at, &batch))
		if (!(number(batch.json, "attributes") & KW_A_CONTROL))
			add_records(json_object_get(exchange, "consumed"), &batch, err);
}

json_t *fb_exchange_to_observe(const json_t *entry, struct fb_sender **senders, struct kt_err *err)
{
	const json_t *header = json_object_get(json_object_get(entry, "request"), "header");
	json_t *request = body_of(entry, "request"), *response = body_of(entry, "response");
	json_t *exchange = json_pack("{s:O, s:O, s:O, s:O, s:O?, s:o, s:O?, s:[], s:[], s:[]}", "api",
				     json_object_get(entry, "api"), "node", json_object_get(entry, "node"), "principal",
				     json_object_get(entry, "principal"), "address", json_object_get(entry, "address"),
				     "clientId", json_object_get(header, "clientId"), "request",
				     request ? json_incref(request) : json_object(), "response", response, "produced",
				     "rejected", "consumed");

	if (json_object_get(entry, "frames"))
		json_object_set(exchange, "frames", json_object_get(entry, "frames"));
	check_size(entry, "request", err);
	check_size(entry, "response", err);
	if (json_object_get(entry, "responseCut"))
		kt_fail(err, KT_ELIMIT, "the observers missed a response, because \"wholeResponses\" was switched off");
	if (has_text(entry, "api", "Produce"))
		add_produced(exchange, entry, senders, err);
	else if ((has_text(entry, "api", "Fetch") && !is_from_follower(request)) ||
		 has_text(entry, "api", "ShareFetch"))
		add_consumed(exchange, entry, err);
	return exchange;
}
