/* The tasks that read without a group: consume and seek. */
#include "conformance/client/app.h"

enum { LENGTH = 5 * CF_APP_BATCH, INSIDE_A_BATCH = 27, FAR_OFFSET = 1000000 };

/* ---- consume ---- */

static void consume(struct cf_app *app)
{
	cf_app_fill(&app->log, LENGTH);
	cf_app_stage("consume with the default limits");
	cf_app_read(app, cf_app_cursor(&app->log, 0), 0, NULL, NULL);
}

static void start_inside_batch(struct cf_app *app)
{
	cf_app_fill(&app->log, LENGTH);
	cf_app_stage("consume from the middle of a batch");
	cf_app_read(app, cf_app_cursor(&app->log, INSIDE_A_BATCH), INSIDE_A_BATCH, NULL, NULL);
}

/* Small batches follow the large ones, so that the limit also falls inside a batch. */
static void fetch_little(struct cf_app *app)
{
	app->log.value_size = CF_APP_LONG_VALUE;
	cf_app_fill(&app->log, 2 * CF_APP_BATCH);
	for (int i = 0; i < 4; i++)
		cf_app_fill(&app->log, 1);
	cf_app_stage("consume batches that are larger than the fetch size limit");
	cf_app_read(app, cf_app_cursor(&app->log, 0), 0, "max.partition.fetch.bytes", "4096");
}

static void await_new_records(struct cf_app *app)
{
	struct cf_app_cursor cursor = cf_app_cursor(&app->log, 0);

	cf_app_stage("reach the end of an empty topic");
	struct cf_app_reader reader = cf_app_reader(&app->log, 0, "fetch.wait.max.ms", "500");

	cf_app_read_on(app, reader, &cursor);
	for (int count = 2; count > 0; count--) {
		cf_app_fill(&app->log, count);
		cf_app_stage("receive new records");
		cf_app_read_on(app, reader, &cursor);
	}
}

static void start_beyond_end(struct cf_app *app)
{
	cf_app_fill(&app->log, 1);
	cf_app_stage("learn that an offset is beyond the end");
	struct cf_app_reader reader = cf_app_reader(&app->log, FAR_OFFSET, NULL, NULL);

	for (int errors = 0; errors < app->partitions;) {
		rd_kafka_message_t *message = rd_kafka_consume_queue(reader.queue, cf_app_left_ms());

		if (message && message->err == RD_KAFKA_RESP_ERR__AUTO_OFFSET_RESET)
			errors++;
		else if (message && !message->err)
			cf_app_fail(0, "the consumer received the record at offset %lld", (long long)message->offset);
		else if (cf_app_expired())
			cf_app_fail(RD_KAFKA_RESP_ERR__TIMED_OUT, "the consumer got no error");
		else
			cf_app_verify(app, NULL, message);
	}
}

/* librdkafka computes the lag from the high watermark of the last Fetch response. */
static void check_lag(struct cf_app *app)
{
	struct cf_app_cursor cursor = cf_app_cursor(&app->log, 0);
	int64_t low, high;

	cursor.needs_end = true;
	cf_app_fill(&app->log, CF_APP_BATCH);
	cf_app_stage("report no lag at the end of a topic");
	struct cf_app_reader reader = cf_app_reader(&app->log, 0, NULL, NULL);

	cf_app_read_on(app, reader, &cursor);
	for (int partition = 0; partition < app->partitions; partition++) {
		cf_app_check(rd_kafka_get_watermark_offsets(reader.consumer, app->topic, partition, &low, &high));
		cf_app_expect("the lag", 0, high - CF_APP_BATCH);
	}
}

const struct cf_app_task cf_consume_tasks[] = {
	{CF_ORDINARY_TASK, consume},
	{"mid-batch", start_inside_batch},
	{"small-fetches", fetch_little},
	{"new-records", await_new_records},
	{"beyond-end", start_beyond_end},
	{"lag", check_lag},
	{0},
};

/* ---- seek ---- */

/* `timestamp` is that for partition 0. Those of the others are as much later as their records. */
static void expect_offset_at(const struct cf_app *app, rd_kafka_t *consumer, int64_t timestamp, int64_t expected)
{
	rd_kafka_topic_partition_list_t *list = cf_app_partitions(app, timestamp);

	for (int partition = 0; partition < app->partitions; partition++)
		list->elems[partition].offset += cf_app_timestamp(&app->log, partition) - app->log.epoch;
	cf_app_check(rd_kafka_offsets_for_times(consumer, list, cf_app_left_ms()));
	for (int i = 0; i < list->cnt; i++) {
		cf_app_check(list->elems[i].err);
		cf_app_expect("offset", expected, list->elems[i].offset);
	}
}

static void expect_range(const struct cf_app *app, rd_kafka_t *consumer, int64_t earliest)
{
	int64_t low, high;

	cf_app_stage("find the earliest and the latest offset");
	for (int partition = 0; partition < app->partitions; partition++) {
		cf_app_check(rd_kafka_query_watermark_offsets(consumer, app->topic, partition, &low, &high,
							      cf_app_left_ms()));
		cf_app_expect("the earliest offset", earliest, low);
		cf_app_expect("the latest offset", LENGTH, high);
	}
}

static rd_kafka_t *fill_with_timestamps(struct cf_app *app)
{
	app->log.has_timestamps = true;
	cf_app_fill(&app->log, LENGTH);
	return cf_app_client(RD_KAFKA_CONSUMER, NULL);
}

static void seek(struct cf_app *app)
{
	rd_kafka_t *consumer = fill_with_timestamps(app);

	expect_range(app, consumer, 0);
	if (app->sets_timestamps)
		return;
	cf_app_stage("find the offset of a record's timestamp");
	expect_offset_at(app, consumer, cf_app_timestamp(&app->log, INSIDE_A_BATCH * app->partitions), INSIDE_A_BATCH);
}

static void seek_between_records(struct cf_app *app)
{
	if (app->sets_timestamps)
		cf_app_skip("cannot choose timestamps, because the topics have LogAppendTime");
	rd_kafka_t *consumer = fill_with_timestamps(app);

	cf_app_stage("find the offset of a time between two records");
	expect_offset_at(app, consumer, cf_app_timestamp(&app->log, INSIDE_A_BATCH * app->partitions) + 1,
			 INSIDE_A_BATCH + 1);
	cf_app_stage("find the offset of a time after the last record");
	expect_offset_at(app, consumer, cf_app_timestamp(&app->log, app->log.count), RD_KAFKA_OFFSET_END);
}

/* Reads from an offset that the consumer has to look up, and that turns out to be `first`. */
static void read_from_lookup(struct cf_app *app, int64_t offset, int first)
{
	struct cf_app_cursor cursor = cf_app_cursor(&app->log, first);

	cursor.wrong_start = CF_KIND_OFFSET_LOOKUP;
	cf_app_read(app, cursor, offset, "auto.offset.reset", "earliest");
}

static void read_tail(struct cf_app *app)
{
	cf_app_fill(&app->log, LENGTH);
	cf_app_stage("consume the last records");
	read_from_lookup(app, RD_KAFKA_OFFSET_TAIL(CF_APP_BATCH), LENGTH - CF_APP_BATCH);
}

static void reset_position(struct cf_app *app)
{
	cf_app_fill(&app->log, LENGTH);
	cf_app_stage("reset an out-of-range position to the earliest offset");
	read_from_lookup(app, FAR_OFFSET, 0);
}

static void seek_after_trim(struct cf_app *app)
{
	cf_app_fill(&app->log, LENGTH);
	cf_app_blame("topic-admin");
	cf_app_trim(app, CF_APP_BATCH);
	cf_app_blame(NULL);
	expect_range(app, cf_app_client(RD_KAFKA_CONSUMER, NULL), CF_APP_BATCH);
	cf_app_stage("reset a deleted position to the earliest offset");
	read_from_lookup(app, 0, CF_APP_BATCH);
}

const struct cf_app_task cf_seek_tasks[] = {
	{CF_ORDINARY_TASK, seek},	  {"between-records", seek_between_records}, {"tail", read_tail},
	{"out-of-range", reset_position}, {"after-trim", seek_after_trim},	     {0},
};
