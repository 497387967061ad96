/* Consumers of a group, and its committed offsets (app.h). */
#include <stdlib.h>
#include <string.h>

#include "conformance/client/app.h"

rd_kafka_t *cf_app_group_consumer(const struct cf_app *app, const char *name, const char *value)
{
	/* Members learn of a rebalance by their heartbeats. */
	rd_kafka_t *consumer = cf_app_client(RD_KAFKA_CONSUMER, "group.id", app->id, "auto.offset.reset", "earliest",
					     "enable.auto.commit", "false", "heartbeat.interval.ms", "200",
					     "fetch.wait.max.ms", "100", name, value, NULL);

	rd_kafka_poll_set_consumer(consumer);
	return consumer;
}

void cf_app_subscribe(rd_kafka_t *consumer, const char *topic)
{
	rd_kafka_topic_partition_list_t *topics = rd_kafka_topic_partition_list_new(1);

	rd_kafka_topic_partition_list_add(topics, topic, RD_KAFKA_PARTITION_UA);
	cf_app_check(rd_kafka_subscribe(consumer, topics));
}

rd_kafka_t *cf_app_member(const struct cf_app *app, const char *name, const char *value)
{
	rd_kafka_t *consumer = cf_app_group_consumer(app, name, value);

	cf_app_subscribe(consumer, app->topic);
	return consumer;
}

rd_kafka_t *cf_app_join(struct cf_app *app, struct cf_app_cursor *cursor)
{
	cf_app_stage("join a new group");
	cf_app_blame("consumer-group");
	rd_kafka_t *member = cf_app_member(app, NULL, NULL);

	cf_app_await_balance(app, cursor, member, NULL);
	cf_app_blame(NULL);
	return member;
}

struct cf_app_cursor cf_app_resumed(struct cf_app_log *log, int offset)
{
	struct cf_app_cursor cursor = cf_app_cursor(log, offset);

	cursor.wrong_start = CF_KIND_COMMITTED_OFFSET;
	return cursor;
}

unsigned cf_app_assignment(rd_kafka_t *consumer, const char *topic)
{
	rd_kafka_topic_partition_list_t *list;
	unsigned partitions = 0;

	cf_app_check(rd_kafka_assignment(consumer, &list));
	for (int i = 0; i < list->cnt; i++)
		if (strcmp(list->elems[i].topic, topic) == 0)
			partitions |= 1U << (unsigned)list->elems[i].partition % CF_APP_MAX_PARTITIONS;
	rd_kafka_topic_partition_list_destroy(list);
	return partitions;
}

/* Waits only if neither member has anything. */
static void poll_once(struct cf_app *app, struct cf_app_cursor *cursor, rd_kafka_t *first, rd_kafka_t *second)
{
	rd_kafka_message_t *message = second ? rd_kafka_consumer_poll(second, 0) : NULL;

	cf_app_verify(app, cursor, message ? message : rd_kafka_consumer_poll(first, CF_APP_POLL_MS));
}

void cf_app_await_balance(struct cf_app *app, struct cf_app_cursor *cursor, rd_kafka_t *first, rd_kafka_t *second)
{
	const unsigned all = (1U << app->partitions) - 1;

	for (;;) {
		unsigned a = cf_app_assignment(first, app->topic);
		unsigned b = second ? cf_app_assignment(second, app->topic) : 0;
		bool is_even = abs(__builtin_popcount(a) - __builtin_popcount(b)) <= 1;

		if ((a | b) == all && !(a & b) && (!second || is_even))
			return;
		if (cf_app_expired())
			cf_app_fail(a & b ? 0 : RD_KAFKA_RESP_ERR__TIMED_OUT,
				    "the %d partitions were not assigned evenly in time: the first member has %d, the "
				    "second has %d, and %d are assigned to both",
				    app->partitions, __builtin_popcount(a), __builtin_popcount(b),
				    __builtin_popcount(a & b));
		poll_once(app, cursor, first, second);
	}
}

void cf_app_poll(struct cf_app *app, struct cf_app_cursor *cursor, rd_kafka_t *first, rd_kafka_t *second)
{
	while (cf_app_remaining(cursor)) {
		poll_once(app, cursor, first, second);
		cf_app_check_progress(cursor);
	}
}

/* ---- offsets ---- */

/* A broker may start a further rebalance; an application would then commit again. */
void cf_app_commit(struct cf_app *app, struct cf_app_cursor *cursor, rd_kafka_t *member)
{
	rd_kafka_resp_err_t code;

	cf_app_blame("committed-offsets");
	while ((code = rd_kafka_commit(member, NULL, 0)) == RD_KAFKA_RESP_ERR_REBALANCE_IN_PROGRESS &&
	       !cf_app_expired())
		poll_once(app, cursor, member, NULL);
	cf_app_check(code);
	cf_app_blame(NULL);
}

void cf_app_commit_offsets(rd_kafka_t *consumer, const rd_kafka_topic_partition_list_t *offsets)
{
	rd_kafka_resp_err_t code;

	while (cf_app_coordinator_unready(code = rd_kafka_commit(consumer, offsets, 0)) && cf_app_may_retry())
		continue;
	cf_app_check(code);
}

void cf_app_store_offset(const struct cf_app *app, rd_kafka_t *consumer, int64_t offset)
{
	cf_app_stage("commit offsets without joining the group");
	cf_app_blame("committed-offsets");
	cf_app_commit_offsets(consumer, cf_app_partitions(app, offset));
	cf_app_expect_committed(app, consumer, offset);
	cf_app_blame(NULL);
}

rd_kafka_topic_partition_list_t *cf_app_committed(const struct cf_app *app, rd_kafka_t *consumer)
{
	rd_kafka_topic_partition_list_t *list = cf_app_partitions(app, RD_KAFKA_OFFSET_INVALID);
	rd_kafka_resp_err_t code;

	/* librdkafka leaves this retry to the application. A new cluster needs it. */
	while (cf_app_coordinator_unready(code = rd_kafka_committed(consumer, list, cf_app_left_ms())) &&
	       cf_app_may_retry())
		continue;
	cf_app_check(code);
	for (int i = 0; i < list->cnt; i++)
		cf_app_check(list->elems[i].err);
	return list;
}

/* Returns the first committed offset that is not the expected one, or else that. */
static int64_t find_other_offset(const struct cf_app *app, rd_kafka_t *consumer, int64_t expected)
{
	rd_kafka_topic_partition_list_t *list = cf_app_committed(app, consumer);

	for (int i = 0; i < list->cnt; i++) {
		int64_t committed = list->elems[i].offset < 0 ? -1 : list->elems[i].offset;

		if (committed != expected)
			return committed;
	}
	return expected;
}

static void expect_offset(int64_t expected, int64_t committed)
{
	if (committed != expected)
		cf_app_diagnose(CF_KIND_COMMITTED_OFFSET, "OffsetFetch", NULL);
	cf_app_expect("the committed offset", expected, committed);
}

void cf_app_expect_committed(const struct cf_app *app, rd_kafka_t *consumer, int64_t offset)
{
	expect_offset(offset, find_other_offset(app, consumer, offset));
}

void cf_app_await_committed(const struct cf_app *app, rd_kafka_t *consumer, int64_t offset)
{
	enum { LAST_READ_MS = 1000 };
	int64_t committed;

	while ((committed = find_other_offset(app, consumer, offset)) != offset && cf_app_may_retry() &&
	       cf_app_left_ms() > LAST_READ_MS)
		continue;
	expect_offset(offset, committed);
}
