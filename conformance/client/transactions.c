/* The tasks of transactions and exactly-once. */
#include "conformance/base/protocol.h"
#include "conformance/client/app.h"

enum { BATCH = 7 };

/* The log that the transactions write to. */
static struct cf_app_log *output;

static rd_kafka_t *init_producer(const char *id)
{
	rd_kafka_t *producer = cf_app_client(RD_KAFKA_PRODUCER, "transactional.id", id, NULL);

	rd_kafka_topic_new(producer, output->topic, NULL); /* or its first write waits a second for metadata */
	cf_app_check_error(rd_kafka_init_transactions(producer, cf_app_left_ms()));
	return producer;
}

/* Writes into an open transaction. The records count as uncommitted unless it is going to be committed. */
static void write_records(rd_kafka_t *producer, int count, bool will_commit)
{
	int first = output->count;

	cf_app_write(producer, output, count);
	for (int number = first; number < output->count; number++)
		output->uncommitted[number] = !will_commit;
}

static void begin(rd_kafka_t *producer, bool will_commit)
{
	cf_app_check_error(rd_kafka_begin_transaction(producer));
	write_records(producer, BATCH, will_commit);
}

static void end(rd_kafka_t *producer, bool commit)
{
	cf_app_check_error(
		(commit ? rd_kafka_commit_transaction : rd_kafka_abort_transaction)(producer, cf_app_left_ms()));
}

static void transact(rd_kafka_t *producer, bool commit)
{
	cf_app_stage("%s a transaction", commit ? "commit" : "abort");
	begin(producer, commit);
	end(producer, commit);
}

/* librdkafka's default is read_committed. */
static void read_committed(struct cf_app *app)
{
	cf_app_stage("consume with read_committed");
	cf_app_read(app, cf_app_cursor(output, 0), 0, NULL, NULL);
}

/* ---- transactions ---- */

static rd_kafka_t *start(struct cf_app *app)
{
	output = &app->log;
	cf_app_stage("initialize transactions");
	return init_producer(app->id);
}

static void commit_transactions(struct cf_app *app)
{
	rd_kafka_t *producer = start(app);

	transact(producer, true);
	transact(producer, true);
	read_committed(app);
}

static void abort_transaction(struct cf_app *app)
{
	rd_kafka_t *producer = start(app);
	struct cf_app_cursor all = cf_app_cursor(output, 0);

	transact(producer, true);
	transact(producer, false);
	transact(producer, true);
	read_committed(app);
	cf_app_stage("consume with read_uncommitted");
	all.uncommitted = true;
	cf_app_read(app, all, 0, "isolation.level", "read_uncommitted");
}

static void leave_open(struct cf_app *app)
{
	rd_kafka_t *producer = start(app);
	struct cf_app_cursor cursor = cf_app_cursor(output, 0);

	transact(producer, true);
	cf_app_stage("write into an open transaction");
	begin(producer, false);
	cf_app_stage("consume up to an open transaction");
	struct cf_app_reader reader = cf_app_reader(output, 0, NULL, NULL);

	cf_app_read_on(app, reader, &cursor);
	cf_app_stage("receive the records once their transaction is committed");
	end(producer, true);
	for (int number = 0; number < output->count; number++)
		output->uncommitted[number] = false;
	cf_app_read_on(app, reader, &cursor);
}

static rd_kafka_t *replace(const struct cf_app *app, rd_kafka_t *old)
{
	cf_app_stage("replace a producer whose transaction is open");
	begin(old, false);
	return init_producer(app->id);
}

/* A request that gets no response has not been rejected. */
static bool is_rejected(rd_kafka_error_t *error)
{
	if (error && (rd_kafka_error_is_retriable(error) || cf_app_expired()))
		cf_app_check_error(error);
	return error != NULL;
}

static void expect_fenced(rd_kafka_t *old)
{
	if (is_rejected(rd_kafka_commit_transaction(old, cf_app_left_ms())))
		return;
	cf_app_diagnose(CF_KIND_ZOMBIE_WRITE, NULL, NULL);
	cf_app_fail(0, "the old producer's commit succeeded, but should have been rejected");
}

/* The old producer's commit must not commit the transaction of the new one. */
static void fence_commit(struct cf_app *app)
{
	rd_kafka_t *old = start(app), *successor = replace(app, old);

	cf_app_stage("fence the replaced producer");
	begin(successor, false);
	expect_fenced(old);
	end(successor, false);
	transact(successor, true);
	read_committed(app);
}

static void fence_write(struct cf_app *app)
{
	rd_kafka_t *old = start(app), *successor = replace(app, old);

	cf_app_stage("fence the replaced producer");
	if (cf_app_is_accepted(old, output)) {
		cf_app_diagnose(CF_KIND_ZOMBIE_WRITE, NULL, NULL);
		cf_app_fail(0, "the old producer's record was acknowledged, but should have been rejected");
	}
	transact(successor, true);
	read_committed(app);
}

/* The reader must learn of an aborted transaction that began before its first offset. */
static void start_inside_transaction(struct cf_app *app)
{
	rd_kafka_t *producer = start(app);

	cf_app_stage("abort a transaction");
	begin(producer, false);
	write_records(producer, BATCH, false);
	end(producer, false);
	transact(producer, true);
	cf_app_stage("consume from the middle of an aborted transaction");
	cf_app_read(app, cf_app_cursor(output, BATCH), BATCH, NULL, NULL);
}

static void interleave(struct cf_app *app)
{
	enum { ROUNDS = 3 };
	rd_kafka_t *aborter = start(app), *committer = init_producer(cf_app_second_id(app));

	output->value_size = CF_APP_LONG_VALUE;
	cf_app_stage("interleave two transactions");
	cf_app_check_error(rd_kafka_begin_transaction(aborter));
	cf_app_check_error(rd_kafka_begin_transaction(committer));
	for (int i = 0; i < ROUNDS; i++) {
		write_records(aborter, 1, false);
		write_records(committer, 1, true);
	}
	end(aborter, false);
	end(committer, true);
	cf_app_stage("consume with read_committed and small fetches");
	cf_app_read(app, cf_app_cursor(output, 0), 0, "max.partition.fetch.bytes", "4096");
}

const struct cf_app_task cf_transactions_tasks[] = {
	{CF_ORDINARY_TASK, commit_transactions},
	{"abort", abort_transaction},
	{"open", leave_open},
	{"fenced-commit", fence_commit},
	{"fenced-write", fence_write},
	{"mid-transaction", start_inside_transaction},
	{"interleaved", interleave},
	{0},
};

/* ---- exactly-once: the topic is the input, and the second topic the output ---- */

struct copier {
	rd_kafka_t *consumer, *producer;
	struct cf_app_cursor input;
};

static struct copier start_copier(struct cf_app *app)
{
	static struct cf_app_log log;
	struct copier copier = {.input = cf_app_resumed(&app->log, 0)};

	cf_app_log_init(output = &log, app->second_topic, app->partitions);
	cf_app_fill(&app->log, BATCH);
	cf_app_stage("initialize transactions");
	cf_app_blame("transactions");
	copier.producer = init_producer(app->id);
	copier.consumer = cf_app_join(app, &copier.input);
	return copier;
}

static rd_kafka_error_t *send_offset(const struct cf_app *app, rd_kafka_t *producer,
				     const rd_kafka_consumer_group_metadata_t *member, int offset)
{
	return rd_kafka_send_offsets_to_transaction(producer, cf_app_partitions(app, offset), member, cf_app_left_ms());
}

/* Reads the rest of the input, and leaves a batch of output and the consumer's position in an open transaction. */
static void process(struct cf_app *app, struct copier *copier, bool will_commit)
{
	cf_app_stage("%s a transaction with consumed offsets and output records", will_commit ? "commit" : "abort");
	cf_app_poll(app, &copier->input, copier->consumer, NULL);
	begin(copier->producer, will_commit);
	cf_app_check_error(send_offset(app, copier->producer, rd_kafka_consumer_group_metadata(copier->consumer),
				       app->log.count / app->partitions));
}

/* The consumer has read_committed, so it waits for an offset that is still pending. */
static void copy(struct cf_app *app, struct copier *copier, bool commit, int committed)
{
	process(app, copier, commit);
	end(copier->producer, commit);
	cf_app_stage("fetch the committed offsets");
	cf_app_expect_committed(app, copier->consumer, committed);
}

static void replace_consumer(struct cf_app *app, struct copier *copier, int offset)
{
	cf_app_stage("replace the consumer");
	cf_app_blame("consumer-group");
	cf_app_check(rd_kafka_consumer_close(copier->consumer));
	copier->consumer = cf_app_member(app, NULL, NULL);
	copier->input = cf_app_resumed(&app->log, offset);
	cf_app_blame(NULL);
}

static void copy_twice(struct cf_app *app)
{
	struct copier copier = start_copier(app);

	copy(app, &copier, true, BATCH);
	cf_app_fill(&app->log, BATCH);
	copy(app, &copier, true, 2 * BATCH);
	read_committed(app);
}

static void abort_offsets(struct cf_app *app)
{
	struct copier copier = start_copier(app);

	copy(app, &copier, true, BATCH);
	cf_app_fill(&app->log, BATCH);
	copy(app, &copier, false, BATCH);
	replace_consumer(app, &copier, BATCH);
	copy(app, &copier, true, 2 * BATCH);
	read_committed(app);
}

/* The new consumer must ask again until the transaction has ended, instead of processing its input a second time. */
static void await_pending_offsets(struct cf_app *app)
{
	struct copier copier = start_copier(app);

	process(app, &copier, true);
	int asked = cf_app_sent(KW_API_OffsetFetch);

	replace_consumer(app, &copier, BATCH);
	cf_app_stage("wait for the offsets of an open transaction");
	copier.input.wrong_start = CF_KIND_UNSTABLE_OFFSET;
	while (cf_app_sent(KW_API_OffsetFetch) < asked + 2 && !cf_app_expired())
		cf_app_verify(app, &copier.input, rd_kafka_consumer_poll(copier.consumer, CF_APP_POLL_MS));
	cf_app_stage("commit the open transaction");
	end(copier.producer, true);
	cf_app_fill(&app->log, BATCH);
	cf_app_stage("resume after the last committed transaction");
	cf_app_poll(app, &copier.input, copier.consumer, NULL);
}

static void commit_for_departed_member(struct cf_app *app)
{
	struct copier copier = start_copier(app);

	copy(app, &copier, true, BATCH);
	const rd_kafka_consumer_group_metadata_t *departed = rd_kafka_consumer_group_metadata(copier.consumer);

	replace_consumer(app, &copier, BATCH);
	cf_app_blame("consumer-group");
	cf_app_await_balance(app, NULL, copier.consumer, NULL);
	cf_app_blame(NULL);
	cf_app_stage("fence the offsets of a member that has left");
	begin(copier.producer, false);
	bool was_rejected = is_rejected(send_offset(app, copier.producer, departed, 1));

	/* After a rejection, the producer may be unable to abort. A successor does that for it. */
	if (was_rejected)
		init_producer(app->id);
	else
		end(copier.producer, true);
	if (cf_app_committed(app, copier.consumer)->elems[0].offset != BATCH)
		cf_app_diagnose(CF_KIND_ZOMBIE_COMMIT, NULL, NULL);
	else if (was_rejected)
		return;
	cf_app_fail(0, "the offsets were %s",
		    was_rejected ? "rejected, but stored" : "accepted, but should have been rejected");
}

const struct cf_app_task cf_exactly_once_tasks[] = {
	{CF_ORDINARY_TASK, copy_twice},
	{"abort", abort_offsets},
	{"pending-offsets", await_pending_offsets},
	{"departed-member", commit_for_departed_member},
	{0},
};
