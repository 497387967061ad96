/* The tasks that write without transactions: produce, idempotent-produce, compaction and routing. */
#include "conformance/client/app.h"

/* Each batch waits for the acknowledgement of the one before, because a retry could reorder them. */
static void write_batches(struct cf_app *app, const char *name, const char *value)
{
	enum { BATCHES = 3, BATCH_RECORDS = 5 };

	if (name)
		cf_app_stage("produce with %s=%s", name, value);
	else
		cf_app_stage("produce with the default settings");
	rd_kafka_t *producer = cf_app_client(RD_KAFKA_PRODUCER, name, value, NULL);

	for (int i = 0; i < BATCHES; i++)
		cf_app_write(producer, &app->log, BATCH_RECORDS);
}

static void read_back(struct cf_app *app, struct cf_app_cursor cursor)
{
	cursor.log = &app->log;
	for (int partition = 0; partition < app->partitions; partition++)
		cursor.next[partition] = partition;
	app->log.tests_storage = true;
	cf_app_stage("read the records back");
	cf_app_read(app, cursor, 0, NULL, NULL);
}

/* ---- produce ---- */

static void produce(struct cf_app *app)
{
	write_batches(app, NULL, NULL);
	read_back(app, (struct cf_app_cursor){0});
}

static void check_record_metadata(struct cf_app *app)
{
	write_batches(app, NULL, NULL);
	read_back(app, (struct cf_app_cursor){.checks_offsets = true});
}

static void produce_with_acks_1(struct cf_app *app)
{
	write_batches(app, "acks", "1");
	read_back(app, (struct cf_app_cursor){.checks_offsets = true});
}

/* A broker drops such a request if its partition is not ready, but the suite has waited for that. */
static void produce_with_acks_0(struct cf_app *app)
{
	app->log.lacks_acks = true;
	write_batches(app, "acks", "0");
	read_back(app, (struct cf_app_cursor){0});
}

/* The task has the name of its codec. */
static void compress(struct cf_app *app)
{
	app->log.value_size = CF_APP_LONG_VALUE;
	write_batches(app, "compression.type", app->task);
	read_back(app, (struct cf_app_cursor){.checks_offsets = true});
}

static void produce_keys(struct cf_app *app)
{
	app->log.shape = CF_APP_ODD_KEYS;
	produce(app);
}

static void produce_null_values(struct cf_app *app)
{
	app->log.shape = CF_APP_ODD_VALUES;
	produce(app);
}

static void produce_headers(struct cf_app *app)
{
	app->log.shape = CF_APP_HEADERS;
	produce(app);
}

static void produce_timestamps(struct cf_app *app)
{
	app->log.has_timestamps = true;
	produce(app);
}

static void check_append_time(struct cf_app *app)
{
	app->log.has_timestamps = true;
	write_batches(app, NULL, NULL);
	read_back(app, (struct cf_app_cursor){.expects_append_time = true});
}

static void produce_large_record(struct cf_app *app)
{
	enum { OVERHEAD = 512 };

	app->log.value_size = app->batch_bytes - OVERHEAD;
	cf_app_stage("produce a record near the size limit");
	cf_app_write(cf_app_client(RD_KAFKA_PRODUCER, NULL), &app->log, 1);
	read_back(app, (struct cf_app_cursor){0});
}

const struct cf_app_task cf_produce_tasks[] = {
	{CF_ORDINARY_TASK, produce},
	{"record-metadata", check_record_metadata},
	{"acks-1", produce_with_acks_1},
	{"acks-0", produce_with_acks_0},
	{"gzip", compress},
	{"snappy", compress},
	{"lz4", compress},
	{"zstd", compress},
	{"keys", produce_keys},
	{"null-values", produce_null_values},
	{"headers", produce_headers},
	{"timestamps", produce_timestamps},
	{"append-time", check_append_time},
	{"large-record", produce_large_record},
	{0},
};

const struct cf_app_task cf_compaction_tasks[] = {{CF_ORDINARY_TASK, produce}, {0}};

/* ---- idempotent-produce ---- */

/* Enough for several requests in flight. */
enum { MANY = 70 };

static rd_kafka_t *write_idempotently(struct cf_app *app, int number)
{
	cf_app_stage("produce small batches with idempotent producer %d", number);
	rd_kafka_t *producer =
		cf_app_client(RD_KAFKA_PRODUCER, "enable.idempotence", "true", "batch.num.messages", "10", NULL);

	cf_app_write(producer, &app->log, MANY);
	return producer;
}

static void produce_idempotently(struct cf_app *app)
{
	write_idempotently(app, 1);
	read_back(app, (struct cf_app_cursor){0});
}

static void use_two_producers(struct cf_app *app)
{
	rd_kafka_t *first = write_idempotently(app, 1);

	write_idempotently(app, 2);
	cf_app_stage("go on with the first producer");
	cf_app_write(first, &app->log, 1);
	read_back(app, (struct cf_app_cursor){0});
}

static void retry(struct cf_app *app)
{
	rd_kafka_t *producer = write_idempotently(app, 1);

	cf_app_stage("retry a request whose response was lost");
	cf_app_lose_next_response();
	cf_app_write(producer, &app->log, MANY);
	read_back(app, (struct cf_app_cursor){0});
}

const struct cf_app_task cf_idempotence_tasks[] = {
	{CF_ORDINARY_TASK, produce_idempotently},
	{"two-producers", use_two_producers},
	{"retry", retry},
	{0},
};

/* ---- routing ---- */

static int count_leaders(const struct cf_app *app)
{
	const struct rd_kafka_metadata *metadata;
	int count = 0;

	cf_app_check(rd_kafka_metadata(cf_app_admin(), 0, rd_kafka_topic_new(cf_app_admin(), app->topic, NULL),
				       &metadata, cf_app_left_ms()));
	for (int i = 0; metadata->topic_cnt > 0 && i < metadata->topics[0].partition_cnt; i++)
		for (int k = 0; k < metadata->broker_cnt; k++)
			count += metadata->topics[0].partitions[i].leader == metadata->brokers[k].id;
	return count;
}

static void find_leaders(struct cf_app *app)
{
	int led;

	cf_app_stage("find the leader of each partition");
	while ((led = count_leaders(app)) < app->partitions && cf_app_may_retry())
		continue;
	cf_app_expect("the partitions with a leader", app->partitions, led);
	cf_app_stage("reach the leader of each partition");
	cf_app_blame("produce");
	cf_app_write(cf_app_admin(), &app->log, 1);
}

/* Any response of the coordinator will do. */
static void find_coordinator(struct cf_app *app)
{
	rd_kafka_resp_err_t code;

	cf_app_stage("reach the coordinator of a group");
	while (cf_app_coordinator_unready(code = cf_app_delete_group(app->id)) && cf_app_may_retry())
		continue;
	if (code < 0 || cf_app_coordinator_unready(code))
		cf_app_check(code);
}

const struct cf_app_task cf_routing_tasks[] = {
	{CF_ORDINARY_TASK, find_leaders}, {"coordinator", find_coordinator}, {0}};
