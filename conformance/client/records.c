/* Writes numbered records and verifies what is read (app.h). */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "conformance/client/app.h"

enum { TIMESTAMP_STEP_MS = 10, TEXT_SIZE = 48, MAX_HEADERS = 4 };

/* Null if `p` is. */
struct bytes {
	const char *p;
	size_t n;
};

struct record {
	struct bytes key, value;
	struct {
		const char *name;
		struct bytes value;
	} headers[MAX_HEADERS];
	size_t nheaders;
};

/* The log that is being written. Delivery reports are served by the writing thread. */
static struct cf_app_log *writing;

void cf_app_log_init(struct cf_app_log *log, const char *topic, int partitions)
{
	*log = (struct cf_app_log){.topic = topic, .partitions = partitions};
	log->epoch = (int64_t)time(NULL) * 1000 - (int64_t)CF_APP_MAX_RECORDS * TIMESTAMP_STEP_MS;
}

int64_t cf_app_timestamp(const struct cf_app_log *log, int number)
{
	return log->epoch + (int64_t)number * TIMESTAMP_STEP_MS;
}

/* Every byte value occurs, in runs that compress well. */
static struct bytes make_long_value(int number, size_t size)
{
	static char *value;
	char *grown = realloc(value, size);

	if (!grown)
		cf_app_abandon("librdkafka's process is out of memory");
	value = grown;
	for (size_t i = 0; i < size; i++)
		value[i] = (char)((size_t)number + i / 4);
	return (struct bytes){value, size};
}

/* Each partition gets a null, an empty, a binary and an ordinary one in turn. */
static struct bytes make_odd(const struct cf_app_log *log, int number, struct bytes ordinary)
{
	const struct bytes choices[] = {{NULL, 0}, {"", 0}, {"\0\xff\x80", 3}, ordinary};

	return choices[(size_t)(number / log->partitions) % (sizeof choices / sizeof *choices)];
}

/* The record is valid until the next call. */
static struct record make_record(const struct cf_app_log *log, int number)
{
	static char key[TEXT_SIZE], value[TEXT_SIZE];
	struct record record = {
		.key = {key, (size_t)snprintf(key, sizeof key, "record-%d", number)},
		.value = {value, (size_t)snprintf(value, sizeof value, "the value of record %d", number)}};

	if (log->value_size)
		record.value = make_long_value(number, (size_t)log->value_size);
	if (log->shape == CF_APP_ODD_KEYS)
		record.key = make_odd(log, number, record.key);
	if (log->shape == CF_APP_ODD_VALUES)
		record.value = make_odd(log, number, record.value);
	if (log->shape == CF_APP_HEADERS)
		record = (struct record){
			record.key,
			record.value,
			{{"number", record.key}, {"null", {NULL, 0}}, {"empty", {"", 0}}, {"number", record.value}},
			MAX_HEADERS};
	return record;
}

/* ---- writing ---- */

static bool is_idempotent(rd_kafka_t *producer)
{
	char value[sizeof "false"] = "";
	size_t size = sizeof value;

	rd_kafka_conf_get(rd_kafka_conf(producer), "enable.idempotence", value, &size);
	return strcmp(value, "true") == 0;
}

void cf_app_on_delivery(rd_kafka_t *rk, const rd_kafka_message_t *message, void *opaque)
{
	int64_t *offset = message->_private;
	int number = (int)(offset - writing->offsets), *last = &writing->last_reported[number % writing->partitions];
	rd_kafka_timestamp_type_t type;
	int64_t timestamp = rd_kafka_message_timestamp(message, &type);

	(void)opaque;
	if (message->err && writing->expects_rejection)
		return;
	cf_app_check(message->err);
	if (number < *last && is_idempotent(rk) && message->offset > writing->offsets[*last]) {
		cf_app_diagnose(CF_KIND_REORDERED, NULL, NULL);
		cf_app_fail(0, "record %d was stored after record %d", number, *last);
	}
	if (number < *last && !is_idempotent(rk))
		cf_app_abandon("librdkafka reordered its records when it retried a request");
	int64_t previous = number < writing->partitions ? -1 : writing->offsets[number - writing->partitions];

	/* The offsets in between may hold a first copy. */
	if (message->offset > previous + 1 && !is_idempotent(rk) && cf_app_has_failed_request())
		cf_app_abandon("librdkafka may have stored its records twice when it retried a request");
	*last = number;
	*offset = message->offset;
	writing->append_times[number] = type == RD_KAFKA_TIMESTAMP_LOG_APPEND_TIME ? timestamp : 0;
	writing->unreported--;
}

static void produce(rd_kafka_t *producer, struct cf_app_log *log, int number)
{
	struct record record = make_record(log, number);
	rd_kafka_headers_t *headers = record.nheaders ? rd_kafka_headers_new(record.nheaders) : NULL;

	for (size_t i = 0; i < record.nheaders; i++)
		rd_kafka_header_add(headers, record.headers[i].name, -1, record.headers[i].value.p,
				    (ssize_t)record.headers[i].value.n);
	rd_kafka_vu_t fields[] = {
		{.vtype = RD_KAFKA_VTYPE_TOPIC, .u.cstr = log->topic},
		{.vtype = RD_KAFKA_VTYPE_PARTITION, .u.i32 = number % log->partitions},
		{.vtype = RD_KAFKA_VTYPE_MSGFLAGS, .u.i = RD_KAFKA_MSG_F_COPY},
		{.vtype = RD_KAFKA_VTYPE_KEY, .u.mem = {(void *)record.key.p, record.key.n}},
		{.vtype = RD_KAFKA_VTYPE_VALUE, .u.mem = {(void *)record.value.p, record.value.n}},
		{.vtype = RD_KAFKA_VTYPE_TIMESTAMP, .u.i64 = log->has_timestamps ? cf_app_timestamp(log, number) : 0},
		{.vtype = RD_KAFKA_VTYPE_OPAQUE, .u.ptr = &log->offsets[number]},
		{.vtype = RD_KAFKA_VTYPE_HEADERS, .u.headers = headers},
	};

	cf_app_check_error(rd_kafka_produceva(producer, fields, sizeof fields / sizeof *fields - !headers));
	log->unreported++;
}

void cf_app_write(rd_kafka_t *producer, struct cf_app_log *log, int count)
{
	writing = log;
	for (int end = log->count + count * log->partitions; log->count < end; log->count++)
		produce(producer, log, log->count);
	if (rd_kafka_flush(producer, cf_app_left_ms()))
		cf_app_fail(RD_KAFKA_RESP_ERR__TIMED_OUT, "%d of %d records were not acknowledged in time",
			    log->unreported, count * log->partitions);
}

bool cf_app_is_accepted(rd_kafka_t *producer, struct cf_app_log *log)
{
	writing = log;
	log->expects_rejection = true;
	produce(producer, log, log->count);
	if (rd_kafka_flush(producer, cf_app_left_ms()))
		cf_app_fail(RD_KAFKA_RESP_ERR__TIMED_OUT, "the record was neither acknowledged nor rejected in time");
	bool is_accepted = log->unreported == 0;

	for (int end = log->count + log->partitions; log->count < end; log->count++)
		log->uncommitted[log->count] = true;
	log->unreported = 0;
	log->expects_rejection = false;
	return is_accepted;
}

/* Even with max.in.flight=1, librdkafka sends a queued request before the retry of an earlier one. Each batch therefore
 * waits for the acknowledgement of the one before. The producer lingers until it is flushed, to keep a batch whole. */
void cf_app_fill(struct cf_app_log *log, int count)
{
	static rd_kafka_t *producer;

	cf_app_stage("produce the test records");
	cf_app_blame("produce");
	if (!producer || log->count == 0)
		producer = cf_app_client(RD_KAFKA_PRODUCER, "max.in.flight", "1", "linger.ms", "1000", NULL);
	for (; count > 0; count -= CF_APP_BATCH)
		cf_app_write(producer, log, count < CF_APP_BATCH ? count : CF_APP_BATCH);
	cf_app_blame(NULL);
}

/* ---- verifying ---- */

struct cf_app_cursor cf_app_cursor(struct cf_app_log *log, int count)
{
	struct cf_app_cursor cursor = {.log = log};

	for (int partition = 0; partition < log->partitions; partition++)
		cursor.next[partition] = count * log->partitions + partition;
	return cursor;
}

static bool is_expected(const struct cf_app_cursor *cursor, int number)
{
	return cursor->uncommitted || !cursor->log->uncommitted[number];
}

static int remaining_in(const struct cf_app_cursor *cursor, int partition)
{
	const struct cf_app_log *log = cursor->log;
	int count = 0;

	for (int number = cursor->next[partition]; number < log->count; number += log->partitions)
		count += is_expected(cursor, number);
	return count;
}

int cf_app_remaining(const struct cf_app_cursor *cursor)
{
	int count = 0;

	for (int partition = 0; partition < cursor->log->partitions; partition++)
		count += remaining_in(cursor, partition);
	return count;
}

static bool has_ended_early(const struct cf_app_cursor *cursor)
{
	for (int partition = 0; partition < cursor->log->partitions; partition++)
		if (cursor->is_at_end[partition] && remaining_in(cursor, partition) > 0)
			return true;
	return false;
}

static _Noreturn void fail_unstored(const struct cf_app_log *log, int missing)
{
	cf_app_diagnose(CF_KIND_LOST, NULL, NULL);
	if (log->lacks_acks && missing == log->count)
		cf_app_fail(0, "no record with acks=0 was stored");
	cf_app_fail(0, "%d of %d %s were not stored", missing, log->count,
		    log->lacks_acks ? "records with acks=0" : "acknowledged records");
}

void cf_app_check_progress(const struct cf_app_cursor *cursor)
{
	if (!cf_app_expired() || !cf_app_remaining(cursor))
		return;
	if (cursor->log->tests_storage && has_ended_early(cursor))
		fail_unstored(cursor->log, cf_app_remaining(cursor));
	cf_app_diagnose(CF_KIND_CONSUMER_STALLS, "Fetch", NULL);
	/* Records that are still missing at the end of a partition may be lost or skipped, so that is no timeout. */
	cf_app_fail(has_ended_early(cursor) ? 0 : RD_KAFKA_RESP_ERR__TIMED_OUT, "%d records did not arrive in time",
		    cf_app_remaining(cursor));
}

static bool equals(const void *actual, size_t size, struct bytes expected)
{
	if (!expected.p || !actual)
		return !expected.p && !actual;
	return size == expected.n && memcmp(actual, expected.p, size) == 0;
}

/* Returns the number of the record that a message is, or -1. */
static int identify(const struct cf_app_log *log, const rd_kafka_message_t *message)
{
	for (int number = 0; number < log->count; number++) {
		struct record record = make_record(log, number);

		if (log->shape == CF_APP_ODD_KEYS ? equals(message->payload, message->len, record.value)
						  : equals(message->key, message->key_len, record.key))
			return number;
	}
	return -1;
}

static _Noreturn void fail_changed(int number, const char *field)
{
	cf_app_diagnose(CF_KIND_CHANGED, NULL, field);
	cf_app_fail(0, "record %d was consumed with a change to its %s", number, field);
}

/* The message is record `number`, but another one is due. */
static _Noreturn void fail_unexpected(const struct cf_app_cursor *cursor, int number, const rd_kafka_message_t *message)
{
	const struct cf_app_log *log = cursor->log;
	int expected = cursor->next[message->partition];
	bool is_first = !cursor->has_begun[message->partition];
	bool is_in_place = message->offset == log->offsets[number];

	if (!is_expected(cursor, number)) {
		cf_app_diagnose(CF_KIND_UNCOMMITTED, NULL, NULL);
		cf_app_fail(0, "the uncommitted record %d was delivered", number);
	}
	if (cursor->wrong_start && is_in_place && (is_first || number < expected))
		cf_app_diagnose(cursor->wrong_start,
				cursor->wrong_start == CF_KIND_OFFSET_LOOKUP ? "ListOffsets" : "OffsetFetch", NULL);
	else if (number > expected && number % log->partitions == message->partition)
		cf_app_diagnose(CF_KIND_LOST, NULL, NULL);
	else if (number < expected && !is_first && message->offset > cursor->last_offset[message->partition])
		cf_app_diagnose(CF_KIND_DUPLICATED, NULL, NULL);
	if (number < expected)
		cf_app_fail(0, "record %d was delivered again, or lies before the consumer's start offset", number);
	cf_app_fail(0, "the consumer expected record %d, but received record %d", expected, number);
}

static bool has_headers(const rd_kafka_message_t *message, const struct record *record)
{
	rd_kafka_headers_t *headers;
	const char *name;
	const void *value;
	size_t size;

	if (rd_kafka_message_headers(message, &headers) || rd_kafka_header_cnt(headers) != record->nheaders)
		return false;
	for (size_t i = 0; i < record->nheaders; i++)
		if (rd_kafka_header_get_all(headers, i, &name, &value, &size) ||
		    strcmp(name, record->headers[i].name) != 0 || !equals(value, size, record->headers[i].value))
			return false;
	return true;
}

static void verify_timestamp(const struct cf_app_cursor *cursor, int number, const rd_kafka_message_t *message)
{
	rd_kafka_timestamp_type_t type;
	int64_t timestamp = rd_kafka_message_timestamp(message, &type);

	if (cursor->expects_append_time) {
		if (type != RD_KAFKA_TIMESTAMP_LOG_APPEND_TIME || timestamp == cf_app_timestamp(cursor->log, number))
			cf_app_fail(0, "record %d was consumed without the broker's timestamp", number);
		cf_app_expect("the timestamp in a delivery report", timestamp, cursor->log->append_times[number]);
	} else if (type != RD_KAFKA_TIMESTAMP_LOG_APPEND_TIME && timestamp != cf_app_timestamp(cursor->log, number)) {
		fail_changed(number, "timestamp");
	}
}

static void verify_record(const struct cf_app_cursor *cursor, const rd_kafka_message_t *message)
{
	const struct cf_app_log *log = cursor->log;
	int number = cursor->next[message->partition];
	struct record record = make_record(log, number);
	bool has_key = equals(message->key, message->key_len, record.key);
	bool has_value = equals(message->payload, message->len, record.value);

	if (number >= log->count || !has_key || !has_value) {
		int actual = identify(log, message);

		if (actual >= 0 && actual != number)
			fail_unexpected(cursor, actual, message);
		if (number < log->count && (has_key || has_value))
			fail_changed(number, has_key ? "value" : "key");
		cf_app_fail(0, "the record at offset %lld was never written", (long long)message->offset);
	}
	if (log->shape == CF_APP_HEADERS && !has_headers(message, &record))
		fail_changed(number, "headers");
	if (log->has_timestamps)
		verify_timestamp(cursor, number, message);
	if (cursor->checks_offsets && log->offsets[number] != message->offset) {
		cf_app_diagnose(CF_KIND_WRONG_VALUE, "Produce", "baseOffset");
		cf_app_fail(0, "record %d was acknowledged at offset %lld instead of %lld", number,
			    (long long)log->offsets[number], (long long)message->offset);
	}
	if (cursor->checks_offsets)
		cf_app_expect("the offset of a record", number / log->partitions, message->offset);
}

bool cf_app_coordinator_unready(rd_kafka_resp_err_t code)
{
	return code == RD_KAFKA_RESP_ERR_COORDINATOR_LOAD_IN_PROGRESS || code == RD_KAFKA_RESP_ERR_NOT_COORDINATOR ||
	       code == RD_KAFKA_RESP_ERR_COORDINATOR_NOT_AVAILABLE;
}

/* The client recovers from these by itself. An error of the group has no topic, unlike one of a Fetch. */
static bool is_transient(rd_kafka_resp_err_t code, bool has_topic)
{
	return code == RD_KAFKA_RESP_ERR__PARTITION_EOF || code == RD_KAFKA_RESP_ERR__TRANSPORT ||
	       code == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN || code == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART ||
	       (code == RD_KAFKA_RESP_ERR_REBALANCE_IN_PROGRESS && !has_topic) || cf_app_coordinator_unready(code);
}

void cf_app_verify(struct cf_app *app, struct cf_app_cursor *cursor, rd_kafka_message_t *message)
{
	const struct cf_app_log *log = cursor ? cursor->log : NULL;

	if (!message)
		return;
	bool is_record = !message->err, is_end = message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF;
	bool has_partition = log && message->partition >= 0 && message->partition < log->partitions;

	if (message->err && !is_transient(message->err, message->rkt != NULL))
		cf_app_fail(message->err, "%s", rd_kafka_message_errstr(message));
	if (has_partition && (is_record || is_end))
		cursor->is_at_end[message->partition] = is_end;
	if (is_record && log) {
		if (!has_partition)
			cf_app_fail(0,
				    "the consumer received a record from partition %d, which the topic does not have",
				    (int)message->partition);
		int *next = &cursor->next[message->partition];

		while (*next < log->count && !is_expected(cursor, *next))
			*next += log->partitions;
		verify_record(cursor, message);
		*next += log->partitions;
		cursor->has_begun[message->partition] = true;
		cursor->last_offset[message->partition] = message->offset;
		app->verified++;
	}
	rd_kafka_message_destroy(message);
}
