/* Applications that write and read without groups or transactions. */
#include <poll.h>

#include "conformance/client/app.h"

static struct cf_app_log written;

static void check_offsets(int first, int end)
{
	for (int number = first; number < end; number++)
		cf_app_note_offset(number, written.offsets[number], number / written.partitions);
}

/* Each batch waits for the acknowledgement of the one before, because a retry could reorder them. */
static void write_batches(struct cf_app *app)
{
	enum { BATCHES = 3, BATCH_RECORDS = 5 };
	rd_kafka_t *producer = cf_app_client(RD_KAFKA_PRODUCER, NULL);

	cf_app_log_init(&written, app->topic, app->partitions);
	cf_app_stage("produce with the default settings");
	for (int i = 0; i < BATCHES; i++)
		cf_app_write(producer, &written, BATCH_RECORDS * app->partitions);
}

void cf_app_compaction(struct cf_app *app)
{
	write_batches(app);
	cf_app_read_back(app, &written);
}

static int count_leaders(const struct rd_kafka_metadata *metadata)
{
	int count = 0;

	for (int i = 0; metadata->topic_cnt > 0 && i < metadata->topics[0].partition_cnt; i++)
		for (int k = 0; k < metadata->broker_cnt; k++)
			count += metadata->topics[0].partitions[i].leader == metadata->brokers[k].id;
	return count;
}

void cf_app_routing(struct cf_app *app)
{
	rd_kafka_t *producer = cf_app_client(RD_KAFKA_PRODUCER, NULL);
	const struct rd_kafka_metadata *metadata;
	int led = 0;

	cf_app_stage("find the leader of each partition");
	while (led < app->partitions && !cf_app_expired()) {
		cf_app_check(rd_kafka_metadata(producer, 0, rd_kafka_topic_new(producer, app->topic, NULL), &metadata,
					       cf_app_left_ms()));
		led = count_leaders(metadata);
		poll(NULL, 0, CF_APP_POLL_MS);
	}
	cf_app_expect("the partitions with a leader", app->partitions, led);
	cf_app_stage("reach the leader of each partition");
	cf_app_log_init(&written, app->topic, app->partitions);
	cf_app_fill(producer, &written, app->partitions);
}

void cf_app_produce(struct cf_app *app)
{
	/* acks=0 comes last, because nothing orders its records before those of another producer. */
	static const char *const settings[][2] = {{"none", "1"}, {"gzip", "all"}, {"snappy", "all"},
						  {"lz4", "1"},	 {"zstd", "all"}, {"none", "0"}};

	write_batches(app);
	check_offsets(0, written.count);
	cf_app_read_back(app, &written);
	cf_app_use_unusual_records(&written);
	cf_app_when("with compression, acks=1, acks=0 or unusual records");
	for (size_t i = 0; i < sizeof settings / sizeof *settings; i++) {
		const char *codec = settings[i][0], *acks = settings[i][1];
		int first = written.count;

		cf_app_stage("produce with compression.type=%s and acks=%s", codec, acks);
		/* Without idempotence, a retry may reorder requests that are in flight together. */
		cf_app_write(cf_app_client(RD_KAFKA_PRODUCER, "compression.type", codec, "acks", acks, "max.in.flight",
					   "1", NULL),
			     &written, 60);
		if (*acks != '0')
			check_offsets(first, written.count);
	}
	cf_app_read_back(app, &written);
}

void cf_app_idempotence(struct cf_app *app)
{
	cf_app_log_init(&written, app->topic, app->partitions);
	for (int producer = 1; producer <= 2; producer++) {
		if (producer > 1)
			cf_app_when("with several producers");
		cf_app_stage("produce small batches with idempotent producer %d", producer);
		cf_app_write(cf_app_client(RD_KAFKA_PRODUCER, "enable.idempotence", "true", "batch.num.messages", "10",
					   NULL),
			     &written, 200);
		check_offsets(0, written.count);
		cf_app_read_back(app, &written);
	}
}

static void fill(const struct cf_app *app, int count)
{
	cf_app_stage("produce the test records");
	cf_app_log_init(&written, app->topic, app->partitions);
	cf_app_fill(cf_app_client(RD_KAFKA_PRODUCER, "max.in.flight", "1", NULL), &written, count);
}

static rd_kafka_t *reader(const char *name, const char *value)
{
	return cf_app_client(RD_KAFKA_CONSUMER, "check.crcs", "true", "fetch.wait.max.ms", "100", name, value, NULL);
}

void cf_app_consume(struct cf_app *app)
{
	enum { RECORDS = 300, INSIDE_A_BATCH = 107 };

	fill(app, RECORDS);
	cf_app_stage("consume with the default limits");
	cf_app_read(app, reader("auto.offset.reset", "error"), cf_app_cursor(&written, 0), 0);
	cf_app_use_unusual_records(&written);
	cf_app_stage("produce unusual records");
	cf_app_fill(cf_app_client(RD_KAFKA_PRODUCER, "max.in.flight", "1", NULL), &written, RECORDS);
	cf_app_stage("consume unusual records");
	cf_app_read(app, reader("auto.offset.reset", "error"), cf_app_cursor(&written, RECORDS),
		    RECORDS / app->partitions);
	cf_app_when("when a batch is larger than the fetch size limit");
	cf_app_stage("consume batches that are larger than the fetch size limit");
	cf_app_read(app, reader("max.partition.fetch.bytes", "4096"), cf_app_cursor(&written, 0), 0);
	cf_app_when("when it starts in the middle of a batch");
	cf_app_stage("consume from the middle of a batch");
	cf_app_read(app, reader("auto.offset.reset", "error"),
		    cf_app_cursor(&written, INSIDE_A_BATCH * app->partitions), INSIDE_A_BATCH);
}

/* `timestamp` is that for partition 0. Those of the others are as much later as their records. */
static void expect_offset_at(rd_kafka_t *consumer, int64_t timestamp, int64_t expected)
{
	rd_kafka_topic_partition_list_t *list = rd_kafka_topic_partition_list_new(written.partitions);

	for (int partition = 0; partition < written.partitions; partition++)
		rd_kafka_topic_partition_list_add(list, written.topic, partition)->offset =
			timestamp + cf_app_timestamp(&written, partition) - cf_app_timestamp(&written, 0);
	cf_app_check(rd_kafka_offsets_for_times(consumer, list, cf_app_left_ms()));
	for (int i = 0; i < list->cnt; i++) {
		cf_app_check(list->elems[i].err);
		cf_app_expect("offset", expected, list->elems[i].offset);
	}
}

void cf_app_seek(struct cf_app *app)
{
	enum { LENGTH = 50, MIDDLE = 27, TAIL = 5 };
	rd_kafka_t *consumer = reader("auto.offset.reset", "earliest");
	int64_t low, high;

	fill(app, LENGTH * app->partitions);
	cf_app_stage("find the earliest and the latest offset");
	for (int partition = 0; partition < app->partitions; partition++) {
		cf_app_check(rd_kafka_query_watermark_offsets(consumer, app->topic, partition, &low, &high,
							      cf_app_left_ms()));
		cf_app_expect("the earliest offset", 0, low);
		cf_app_expect("the latest offset", LENGTH, high);
	}
	cf_app_stage("find the offset of a record's timestamp");
	expect_offset_at(consumer, cf_app_timestamp(&written, MIDDLE * app->partitions), MIDDLE);
	cf_app_when("when no record has the timestamp");
	cf_app_stage("find the offset of a time between two records");
	expect_offset_at(consumer, cf_app_timestamp(&written, MIDDLE * app->partitions) + 1, MIDDLE + 1);
	cf_app_stage("find the offset of a time after the last record");
	expect_offset_at(consumer, cf_app_timestamp(&written, written.count), RD_KAFKA_OFFSET_END);
	cf_app_when("when a consumer starts near the end");
	cf_app_stage("consume the last records");
	cf_app_read(app, consumer, cf_app_cursor(&written, (LENGTH - TAIL) * app->partitions),
		    RD_KAFKA_OFFSET_TAIL(TAIL));
	cf_app_when("when its position is out of range");
	cf_app_stage("reset an out-of-range position to the earliest offset");
	cf_app_read(app, reader("auto.offset.reset", "earliest"), cf_app_cursor(&written, 0), 1000000);
}
