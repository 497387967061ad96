/* Writes numbered records and verifies what is read (app.h). */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "conformance/client/app.h"

enum { LARGE_VALUE = 6000, TIMESTAMP_STEP_MS = 10, KEY_SIZE = 24, BATCH_RECORDS = 20 };

#define HEADER "number"

/* The log that is being written. Delivery reports are served by the writing thread. */
static struct cf_app_log *writing;

void cf_app_log_init(struct cf_app_log *log, const char *topic, int partitions)
{
	*log = (struct cf_app_log){.topic = topic, .partitions = partitions, .first_unusual = CF_APP_MAX_RECORDS};
	log->epoch = (int64_t)time(NULL) * 1000 - (int64_t)CF_APP_MAX_RECORDS * TIMESTAMP_STEP_MS;
}

int64_t cf_app_timestamp(const struct cf_app_log *log, int number)
{
	return log->epoch + (int64_t)number * TIMESTAMP_STEP_MS;
}

void cf_app_use_unusual_records(struct cf_app_log *log)
{
	log->first_unusual = log->count;
	cf_app_when("with null, empty or large values, or with headers");
}

static bool is_plain(const struct cf_app_log *log, int number)
{
	return number < log->first_unusual;
}

/* Returns the size, or -1 for null. */
static int make_value(const struct cf_app_log *log, int number, char value[LARGE_VALUE])
{
	if (is_plain(log, number))
		return snprintf(value, LARGE_VALUE, "the value of record %d", number);
	int size = number % 97 == 13 ? LARGE_VALUE : number % 11 * 9;

	for (int i = 0; i < size; i++)
		value[i] = (char)(number + i / 8);
	return number % 17 == 5 ? -1 : size;
}

static size_t make_key(int number, char key[KEY_SIZE])
{
	return (size_t)snprintf(key, KEY_SIZE, "record-%d", number);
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

	(void)opaque;
	cf_app_check(message->err);
	if (number < *last && is_idempotent(rk) && message->offset > writing->offsets[*last]) {
		cf_app_diagnose(CF_KIND_REORDERED, NULL);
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
	writing->unreported--;
}

void cf_app_write(rd_kafka_t *producer, struct cf_app_log *log, int count)
{
	char key[KEY_SIZE], value[LARGE_VALUE];

	writing = log;
	for (int end = log->count + count; log->count < end; log->count++) {
		int number = log->count, size = make_value(log, number, value);
		size_t key_size = make_key(number, key);
		rd_kafka_vu_t fields[] = {
			{.vtype = RD_KAFKA_VTYPE_TOPIC, .u.cstr = log->topic},
			{.vtype = RD_KAFKA_VTYPE_PARTITION, .u.i32 = number % log->partitions},
			{.vtype = RD_KAFKA_VTYPE_MSGFLAGS, .u.i = RD_KAFKA_MSG_F_COPY},
			{.vtype = RD_KAFKA_VTYPE_KEY, .u.mem = {key, key_size}},
			{.vtype = RD_KAFKA_VTYPE_VALUE,
			 .u.mem = {size < 0 ? NULL : value, size < 0 ? 0 : (size_t)size}},
			{.vtype = RD_KAFKA_VTYPE_TIMESTAMP, .u.i64 = cf_app_timestamp(log, number)},
			{.vtype = RD_KAFKA_VTYPE_OPAQUE, .u.ptr = &log->offsets[number]},
			{.vtype = RD_KAFKA_VTYPE_HEADER, .u.header = {HEADER, key, (ssize_t)key_size}},
		};
		size_t nfields = sizeof fields / sizeof *fields - is_plain(log, number);

		cf_app_check_error(rd_kafka_produceva(producer, fields, nfields));
		log->unreported++;
	}
	if (rd_kafka_flush(producer, cf_app_left_ms()))
		cf_app_fail(RD_KAFKA_RESP_ERR__TIMED_OUT, "%d of %d records were not acknowledged in time",
			    log->unreported, count);
}

/* Even with max.in.flight=1, librdkafka sends a queued request before the retry of an earlier one. Each batch therefore
 * waits for the acknowledgement of the one before. */
void cf_app_fill(rd_kafka_t *producer, struct cf_app_log *log, int count)
{
	int round = BATCH_RECORDS * log->partitions;

	cf_app_blame("produce");
	for (; count > 0; count -= round)
		cf_app_write(producer, log, count < round ? count : round);
	cf_app_blame(NULL);
}

/* ---- verifying ---- */

struct cf_app_cursor cf_app_cursor(struct cf_app_log *log, int first)
{
	struct cf_app_cursor cursor = {.log = log};

	for (int number = first; number < first + log->partitions; number++)
		cursor.next[number % log->partitions] = number;
	return cursor;
}

static bool is_expected(const struct cf_app_cursor *cursor, int number)
{
	return cursor->uncommitted || !cursor->log->aborted[number];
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

void cf_app_check_progress(const struct cf_app_cursor *cursor)
{
	if (!cf_app_expired())
		return;
	cf_app_diagnose(CF_KIND_CONSUMER_STALLS, "Fetch");
	/* Records that are still missing at the end of a partition may be lost or skipped, so that is no timeout. */
	cf_app_fail(has_ended_early(cursor) ? 0 : RD_KAFKA_RESP_ERR__TIMED_OUT, "%d records did not arrive in time",
		    cf_app_remaining(cursor));
}

static bool equals(const void *actual, size_t actual_size, const char *expected, int size)
{
	if (size < 0 || !actual)
		return size < 0 && !actual;
	return actual_size == (size_t)size && memcmp(actual, expected, actual_size) == 0;
}

static _Noreturn void fail_unexpected(const struct cf_app_cursor *cursor, int expected,
				      const rd_kafka_message_t *message)
{
	const struct cf_app_log *log = cursor->log;
	char key[KEY_SIZE];

	for (int number = 0; number < log->count; number++) {
		int size = (int)make_key(number, key);

		if (!equals(message->key, message->key_len, key, size))
			continue;
		if (log->aborted[number]) {
			cf_app_diagnose(CF_KIND_UNCOMMITTED, NULL);
			cf_app_fail(0, "the aborted record %d was delivered", number);
		}
		if (number > expected)
			cf_app_diagnose(CF_KIND_LOST, NULL);
		else if (!cursor->has_start && message->offset == log->offsets[number])
			cf_app_diagnose(CF_KIND_COMMITTED_OFFSET, "OffsetFetch");
		if (number < expected)
			cf_app_fail(0, "record %d was delivered again, or lies before the consumer's start offset",
				    number);
		cf_app_fail(0, "the consumer expected record %d, but received record %d", expected, number);
	}
	cf_app_fail(0, "the record at offset %lld has a key that was never written", (long long)message->offset);
}

static void verify_record(const struct cf_app_cursor *cursor, int number, const rd_kafka_message_t *message)
{
	const struct cf_app_log *log = cursor->log;
	char key[KEY_SIZE], value[LARGE_VALUE];
	int key_size = (int)make_key(number, key), size = make_value(log, number, value);
	rd_kafka_timestamp_type_t type;
	int64_t timestamp = rd_kafka_message_timestamp(message, &type);
	rd_kafka_headers_t *headers;
	const void *header = NULL;
	size_t header_size = 0;

	if (number >= log->count || !equals(message->key, message->key_len, key, key_size))
		fail_unexpected(cursor, number, message);
	if (!equals(message->payload, message->len, value, size))
		cf_app_fail(0, "record %d was consumed with a value that differs from the produced value", number);
	size_t nheaders = rd_kafka_message_headers(message, &headers) ? 0 : rd_kafka_header_cnt(headers);

	if (nheaders != !is_plain(log, number) ||
	    (nheaders > 0 && (rd_kafka_header_get_last(headers, HEADER, &header, &header_size) ||
			      !equals(header, header_size, key, key_size))))
		cf_app_fail(0, "record %d was consumed with headers that differ from the produced headers", number);
	if (type != RD_KAFKA_TIMESTAMP_LOG_APPEND_TIME)
		cf_app_expect("the timestamp of a record", cf_app_timestamp(log, number), timestamp);
	if (log->offsets[number] >= 0)
		cf_app_note_offset(number, log->offsets[number], message->offset);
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

bool cf_app_verify(struct cf_app *app, struct cf_app_cursor *cursor, rd_kafka_message_t *message)
{
	const struct cf_app_log *log = cursor ? cursor->log : NULL;

	if (!message)
		return false;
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
		verify_record(cursor, *next, message);
		*next += log->partitions;
		app->verified++;
	}
	rd_kafka_message_destroy(message);
	return is_record;
}

/* It uses the simple consumer, which needs no coordinator: a fault of groups must not fail other workflows. */
void cf_app_read(struct cf_app *app, rd_kafka_t *consumer, struct cf_app_cursor cursor, int64_t offset)
{
	rd_kafka_topic_t *topic = rd_kafka_topic_new(consumer, cursor.log->topic, NULL);
	rd_kafka_queue_t *queue = rd_kafka_queue_new(consumer);
	unsigned unfinished = (1U << cursor.log->partitions) - 1;

	cursor.has_start = true;
	for (int partition = 0; partition < cursor.log->partitions; partition++)
		if (!topic || rd_kafka_consume_start_queue(topic, partition, offset, queue))
			cf_app_check(rd_kafka_last_error());
	while (unfinished || cf_app_remaining(&cursor)) {
		rd_kafka_message_t *message = rd_kafka_consume_queue(queue, CF_APP_POLL_MS);

		if (message && message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF)
			unfinished &= ~(1U << message->partition);
		cf_app_verify(app, &cursor, message);
		if (cf_app_remaining(&cursor))
			cf_app_check_progress(&cursor);
		else if (unfinished && cf_app_expired())
			cf_app_fail(RD_KAFKA_RESP_ERR__TIMED_OUT, "the consumer never reached the end of a partition");
	}
	for (int partition = 0; partition < cursor.log->partitions; partition++)
		rd_kafka_consume_stop(topic, partition);
}

void cf_app_read_back(struct cf_app *app, struct cf_app_log *log)
{
	cf_app_stage("read the records back");
	cf_app_read(app, cf_app_client(RD_KAFKA_CONSUMER, "check.crcs", "true", NULL), cf_app_cursor(log, 0), 0);
}
