/* Consumes with librdkafka's simple consumer. It needs no coordinator, so a fault of groups fails no other workflow. */
#include <sys/param.h>

#include "conformance/client/app.h"

struct cf_app_reader cf_app_reader(const struct cf_app_log *log, int64_t offset, const char *name, const char *value)
{
	/* Its last Fetch, which finds the end of a partition, waits that long. */
	rd_kafka_t *consumer = cf_app_client(RD_KAFKA_CONSUMER, "check.crcs", "true", "fetch.wait.max.ms", "100",
					     "auto.offset.reset", "error", name, value, NULL);
	struct cf_app_reader reader = {consumer, rd_kafka_topic_new(consumer, log->topic, NULL),
				       rd_kafka_queue_new(consumer)};

	for (int partition = 0; partition < log->partitions; partition++)
		if (!reader.topic || rd_kafka_consume_start_queue(reader.topic, partition, offset, reader.queue))
			cf_app_check(rd_kafka_last_error());
	return reader;
}

static bool is_at_end(const struct cf_app_cursor *cursor)
{
	for (int partition = 0; partition < cursor->log->partitions; partition++)
		if (!cursor->is_at_end[partition])
			return false;
	return true;
}

/* The end of a partition shows that no surplus record follows. But a default consumer does not report it, so a broker
 * that hides it fails only a task that needs it. */
void cf_app_read_on(struct cf_app *app, struct cf_app_reader reader, struct cf_app_cursor *cursor)
{
	enum { END_WAIT_MS = 5000 };

	while (cf_app_remaining(cursor)) {
		cf_app_check_progress(cursor);
		cf_app_verify(app, cursor, rd_kafka_consume_queue(reader.queue, cf_app_left_ms()));
	}
	int64_t deadline = kc_now_ms() + (cursor->needs_end ? cf_app_left_ms() : MIN(END_WAIT_MS, cf_app_left_ms()));

	for (int64_t left; !is_at_end(cursor) && (left = deadline - kc_now_ms()) > 0;)
		cf_app_verify(app, cursor, rd_kafka_consume_queue(reader.queue, (int)left));
	if (cursor->needs_end && !is_at_end(cursor))
		cf_app_fail(RD_KAFKA_RESP_ERR__TIMED_OUT, "the consumer never reached the end of a partition");
}

void cf_app_read(struct cf_app *app, struct cf_app_cursor cursor, int64_t offset, const char *name, const char *value)
{
	struct cf_app_reader reader = cf_app_reader(cursor.log, offset, name, value);

	cf_app_read_on(app, reader, &cursor);
	for (int partition = 0; partition < cursor.log->partitions; partition++)
		rd_kafka_consume_stop(reader.topic, partition);
}
