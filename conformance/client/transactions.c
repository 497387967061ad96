/* Applications with transactions. */
#include <stdio.h>

#include "conformance/client/app.h"

enum { BATCH = 21 };

static struct cf_app_log input, output;

static rd_kafka_t *transactional_producer(const struct cf_app *app)
{
	rd_kafka_t *producer = cf_app_client(RD_KAFKA_PRODUCER, "transactional.id", app->id, NULL);

	cf_app_check_error(rd_kafka_init_transactions(producer, cf_app_left_ms()));
	return producer;
}

static void begin_and_write(rd_kafka_t *producer)
{
	cf_app_check_error(rd_kafka_begin_transaction(producer));
	cf_app_write(producer, &output, BATCH);
}

static void mark_aborted(void)
{
	for (int number = output.count - BATCH; number < output.count; number++)
		output.aborted[number] = true;
}

static void end(rd_kafka_t *producer, bool commit)
{
	if (commit) {
		cf_app_check_error(rd_kafka_commit_transaction(producer, cf_app_left_ms()));
	} else {
		cf_app_check_error(rd_kafka_abort_transaction(producer, cf_app_left_ms()));
		mark_aborted();
	}
}

static void read_output(struct cf_app *app, bool uncommitted)
{
	const char *level = uncommitted ? "read_uncommitted" : "read_committed";
	struct cf_app_cursor cursor = cf_app_cursor(&output, 0);

	cf_app_stage("consume with %s", level);
	cursor.uncommitted = uncommitted;
	cf_app_read(app, cf_app_client(RD_KAFKA_CONSUMER, "isolation.level", level, "fetch.wait.max.ms", "100", NULL),
		    cursor, 0);
}

void cf_app_transactions(struct cf_app *app)
{
	cf_app_log_init(&output, app->topic, app->partitions);
	cf_app_stage("initialize transactions");
	rd_kafka_t *producer = transactional_producer(app);

	cf_app_stage("commit a transaction");
	for (int i = 0; i < 2; i++) {
		begin_and_write(producer);
		end(producer, true);
	}
	read_output(app, false);
	cf_app_when("when a transaction is aborted");
	cf_app_stage("abort a transaction");
	begin_and_write(producer);
	end(producer, false);

	cf_app_when("after a producer is replaced");
	cf_app_stage("replace a producer whose transaction is open");
	begin_and_write(producer);
	mark_aborted();
	rd_kafka_t *successor = transactional_producer(app);

	cf_app_stage("fence the replaced producer");
	if (!rd_kafka_commit_transaction(producer, cf_app_left_ms())) {
		cf_app_diagnose(CF_KIND_ZOMBIE_WRITE, NULL);
		cf_app_fail(0, "the old producer's commit succeeded, but should have been rejected");
	}
	cf_app_stage("commit a transaction of the new producer");
	begin_and_write(successor);
	end(successor, true);
	read_output(app, false);
	read_output(app, true);
}

/* Reads a batch of the input and writes a batch of output, in one transaction with the consumer's position. */
static void copy_batch(struct cf_app *app, rd_kafka_t *consumer, rd_kafka_t *producer, int first, bool commit)
{
	struct cf_app_cursor cursor = cf_app_cursor(&input, first);
	rd_kafka_topic_partition_list_t *positions;

	cf_app_poll(app, consumer, &cursor, BATCH);
	begin_and_write(producer);
	cf_app_check(rd_kafka_assignment(consumer, &positions));
	cf_app_check(rd_kafka_position(consumer, positions));
	cf_app_check_error(rd_kafka_send_offsets_to_transaction(
		producer, positions, rd_kafka_consumer_group_metadata(consumer), cf_app_left_ms()));
	end(producer, commit);
}

/* The topic is the input. The output is the topic whose name ends in "-out", with as many partitions. */
void cf_app_exactly_once(struct cf_app *app)
{
	static char output_topic[300];

	snprintf(output_topic, sizeof output_topic, "%s-out", app->topic);
	cf_app_log_init(&input, app->topic, app->partitions);
	cf_app_log_init(&output, output_topic, app->partitions);
	cf_app_stage("produce the input records");
	rd_kafka_t *source = cf_app_client(RD_KAFKA_PRODUCER, "max.in.flight", "1", NULL);

	cf_app_fill(source, &input, BATCH);
	cf_app_stage("initialize transactions");
	rd_kafka_t *producer = transactional_producer(app), *consumer = cf_app_subscribe(app);

	cf_app_stage("commit a transaction with consumed offsets and output records");
	copy_batch(app, consumer, producer, 0, true);
	read_output(app, false);
	cf_app_stage("fetch the committed offsets");
	cf_app_expect_committed(app, consumer, BATCH / app->partitions, NULL);

	cf_app_when("after a transaction is aborted");
	cf_app_stage("abort a transaction with consumed offsets and output records");
	cf_app_fill(source, &input, BATCH);
	copy_batch(app, consumer, producer, BATCH, false);
	cf_app_check(rd_kafka_consumer_close(consumer));

	cf_app_when("after a consumer is replaced");
	cf_app_stage("resume after the last committed transaction");
	consumer = cf_app_subscribe(app);
	copy_batch(app, consumer, producer, BATCH, true);
	cf_app_check(rd_kafka_consumer_close(consumer));
	read_output(app, false);
}
