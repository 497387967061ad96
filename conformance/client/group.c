/* Applications with consumer groups and committed offsets. */
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/client/app.h"

enum { ROUND = 40 };

static struct cf_app_log written;

rd_kafka_t *cf_app_subscribe(const struct cf_app *app)
{
	/* Members learn of a rebalance by their heartbeats. */
	rd_kafka_t *consumer = cf_app_client(RD_KAFKA_CONSUMER, "group.id", app->id, "auto.offset.reset", "earliest",
					     "enable.auto.commit", "false", "heartbeat.interval.ms", "200",
					     "fetch.wait.max.ms", "100", NULL);
	rd_kafka_topic_partition_list_t *topics = rd_kafka_topic_partition_list_new(1);

	rd_kafka_poll_set_consumer(consumer);
	rd_kafka_topic_partition_list_add(topics, app->topic, RD_KAFKA_PARTITION_UA);
	cf_app_check(rd_kafka_subscribe(consumer, topics));
	return consumer;
}

void cf_app_poll(struct cf_app *app, rd_kafka_t *consumer, struct cf_app_cursor *cursor, int count)
{
	while (count > 0) {
		count -= cf_app_verify(app, cursor, rd_kafka_consumer_poll(consumer, CF_APP_POLL_MS));
		cf_app_check_progress(cursor);
	}
}

/* ---- a group that grows and shrinks ---- */

/* Returns a bit for each assigned partition. */
static unsigned assignment(rd_kafka_t *consumer)
{
	rd_kafka_topic_partition_list_t *list;
	unsigned partitions = 0;

	cf_app_check(rd_kafka_assignment(consumer, &list));
	for (int i = 0; i < list->cnt; i++)
		partitions |= 1U << (unsigned)list->elems[i].partition % CF_APP_MAX_PARTITIONS;
	rd_kafka_topic_partition_list_destroy(list);
	return partitions;
}

void cf_app_await_balance(struct cf_app *app, struct cf_app_cursor *cursor, rd_kafka_t *first, rd_kafka_t *second)
{
	const unsigned all = (1U << app->partitions) - 1;

	for (;;) {
		unsigned a = assignment(first), b = second ? assignment(second) : 0;
		bool is_even = abs(__builtin_popcount(a) - __builtin_popcount(b)) <= 1;

		if ((a | b) == all && !(a & b) && (!second || is_even))
			return;
		if (cf_app_expired())
			cf_app_fail(a & b ? 0 : RD_KAFKA_RESP_ERR__TIMED_OUT,
				    "the %d partitions were not assigned evenly in time: the first member has %d, the "
				    "second has %d, and %d are assigned to both",
				    app->partitions, __builtin_popcount(a), __builtin_popcount(b),
				    __builtin_popcount(a & b));
		cf_app_verify(app, cursor, rd_kafka_consumer_poll(first, CF_APP_POLL_MS));
		if (second)
			cf_app_verify(app, cursor, rd_kafka_consumer_poll(second, CF_APP_POLL_MS));
	}
}

/* A broker may start a further rebalance; the application would then commit again. */
static void commit(struct cf_app *app, struct cf_app_cursor *cursor, rd_kafka_t *consumer)
{
	rd_kafka_resp_err_t code;

	while ((code = rd_kafka_commit(consumer, NULL, 0)) == RD_KAFKA_RESP_ERR_REBALANCE_IN_PROGRESS &&
	       !cf_app_expired())
		cf_app_verify(app, cursor, rd_kafka_consumer_poll(consumer, CF_APP_POLL_MS));
	cf_app_check(code);
}

/* Nothing is committed, so a new owner reads its partitions again. */
static void rebalance(struct cf_app *app)
{
	struct cf_app_cursor cursor = cf_app_cursor(&written, 0);

	cf_app_stage("join a new group");
	rd_kafka_t *first = cf_app_subscribe(app);

	cf_app_await_balance(app, &cursor, first, NULL);
	cf_app_stage("consume as the only member");
	cf_app_poll(app, first, &cursor, cf_app_remaining(&cursor));
	cf_app_stage("share the partitions with a second member");
	rd_kafka_t *second = cf_app_subscribe(app);

	cf_app_await_balance(app, NULL, first, second);
	cf_app_stage("take over the partitions of a member that leaves");
	cf_app_check(rd_kafka_consumer_close(first));
	cf_app_await_balance(app, NULL, second, NULL);
	cf_app_when("when its last member leaves");
	cf_app_stage("leave the group");
	cf_app_check(rd_kafka_consumer_close(second));
}

/* After the ordinary task, one cursor serves all members, so a record that the group reads twice or skips is a failure.
 */
void cf_app_group(struct cf_app *app)
{
	rd_kafka_t *producer = cf_app_client(RD_KAFKA_PRODUCER, "max.in.flight", "1", NULL), *first, *second;

	cf_app_log_init(&written, app->topic, app->partitions);
	struct cf_app_cursor cursor = cf_app_cursor(&written, 0);

	cf_app_stage("produce the test records");
	cf_app_fill(producer, &written, ROUND);
	rebalance(app);
	if (app->partitions == 1) /* nothing would show when a second member has joined */
		return;
	cf_app_when("when members commit offsets");
	cf_app_stage("join an empty group");
	first = cf_app_subscribe(app);
	cf_app_await_balance(app, &cursor, first, NULL);
	cf_app_stage("consume and commit as the only member");
	cf_app_poll(app, first, &cursor, cf_app_remaining(&cursor));
	commit(app, &cursor, first);

	cf_app_stage("share the partitions with a second member");
	second = cf_app_subscribe(app);
	cf_app_await_balance(app, &cursor, first, second);
	cf_app_stage("consume and commit with two members");
	cf_app_fill(producer, &written, ROUND);
	while (cf_app_remaining(&cursor)) {
		cf_app_verify(app, &cursor, rd_kafka_consumer_poll(first, 1));
		cf_app_verify(app, &cursor, rd_kafka_consumer_poll(second, 1));
		cf_app_check_progress(&cursor);
	}
	commit(app, &cursor, first);
	commit(app, &cursor, second);

	cf_app_when("after a member leaves");
	cf_app_stage("take over the partitions of a member that leaves");
	cf_app_check(rd_kafka_consumer_close(first));
	cf_app_await_balance(app, &cursor, second, NULL);
	cf_app_stage("resume at the offsets that the other member committed");
	cf_app_fill(producer, &written, ROUND);
	cf_app_poll(app, second, &cursor, ROUND);
	cf_app_stage("leave the group");
	cf_app_check(rd_kafka_consumer_close(second));
}

/* ---- offsets without a membership ---- */

static rd_kafka_topic_partition_list_t *all_partitions(const struct cf_app *app, int64_t offset)
{
	rd_kafka_topic_partition_list_t *list = rd_kafka_topic_partition_list_new(app->partitions);

	for (int partition = 0; partition < app->partitions; partition++)
		rd_kafka_topic_partition_list_add(list, app->topic, partition)->offset = offset;
	return list;
}

void cf_app_expect_committed(const struct cf_app *app, rd_kafka_t *consumer, int64_t offset, const char *metadata)
{
	rd_kafka_topic_partition_list_t *list = all_partitions(app, RD_KAFKA_OFFSET_INVALID);
	rd_kafka_resp_err_t code;

	/* librdkafka leaves this retry to the application. A new cluster needs it. */
	while (cf_app_coordinator_unready(code = rd_kafka_committed(consumer, list, cf_app_left_ms())) &&
	       !cf_app_expired())
		poll(NULL, 0, CF_APP_POLL_MS);
	cf_app_check(code);
	for (int i = 0; i < list->cnt; i++) {
		const rd_kafka_topic_partition_t *entry = &list->elems[i];
		int64_t committed = entry->offset < 0 ? -1 : entry->offset;

		cf_app_check(entry->err);
		if (committed != offset)
			cf_app_diagnose(CF_KIND_COMMITTED_OFFSET, "OffsetFetch");
		cf_app_expect("the committed offset", offset, committed);
		if (metadata && (entry->metadata_size != strlen(metadata) ||
				 memcmp(entry->metadata, metadata, entry->metadata_size) != 0))
			cf_app_fail(0, "the offset's metadata is missing, or differs from the committed metadata");
	}
}

static rd_kafka_t *standalone(const struct cf_app *app)
{
	rd_kafka_t *consumer = cf_app_client(RD_KAFKA_CONSUMER, "group.id", app->id, "enable.auto.commit", "false",
					     "auto.offset.reset", "error", "fetch.wait.max.ms", "100", NULL);

	rd_kafka_poll_set_consumer(consumer);
	return consumer;
}

void cf_app_offsets(struct cf_app *app)
{
	enum { POSITION = 7, LENGTH = 20 };
	static const char metadata[] = "checkpoint";
	rd_kafka_topic_partition_list_t *offsets = all_partitions(app, POSITION);
	rd_kafka_t *consumer = standalone(app);

	cf_app_stage("produce the test records");
	cf_app_log_init(&written, app->topic, app->partitions);
	cf_app_fill(cf_app_client(RD_KAFKA_PRODUCER, "max.in.flight", "1", NULL), &written, LENGTH * app->partitions);
	cf_app_stage("fetch the offsets of a group that has not committed any");
	cf_app_expect_committed(app, consumer, -1, NULL);
	cf_app_stage("commit offsets without joining the group");
	for (int i = 0; i < offsets->cnt; i++) {
		offsets->elems[i].metadata = strdup(metadata);
		offsets->elems[i].metadata_size = strlen(metadata);
	}
	cf_app_check(rd_kafka_commit(consumer, offsets, 0));
	cf_app_stage("fetch the committed offsets in another consumer");
	consumer = standalone(app);
	cf_app_expect_committed(app, consumer, POSITION, NULL);
	cf_app_stage("resume at the committed offsets");
	struct cf_app_cursor cursor = cf_app_cursor(&written, POSITION * app->partitions);

	cf_app_check(rd_kafka_assign(consumer, all_partitions(app, RD_KAFKA_OFFSET_STORED)));
	cf_app_poll(app, consumer, &cursor, cf_app_remaining(&cursor));
	if (app->has_groups) {
		cf_app_stage("resume at the committed offsets as a member");
		cursor = cf_app_cursor(&written, POSITION * app->partitions);
		rd_kafka_t *member = cf_app_subscribe(app);

		cf_app_poll(app, member, &cursor, cf_app_remaining(&cursor));
		cf_app_check(rd_kafka_consumer_close(member));
	}
	cf_app_when("when a commit carries metadata");
	cf_app_stage("fetch the metadata of the committed offsets");
	cf_app_expect_committed(app, consumer, POSITION, metadata);
}
