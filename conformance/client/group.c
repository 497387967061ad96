/* The tasks of consumer-group and committed-offsets. Where one cursor serves all members, a record that the group reads
 * twice or skips is a failure. */
#include <stdio.h>
#include <string.h>

#include "conformance/base/protocol.h"
#include "conformance/client/app.h"

enum { ROUND = CF_APP_BATCH };

/* ---- consumer-group ---- */

/* Writes a round of records, and returns a new member that has read them. */
static rd_kafka_t *consume_alone(struct cf_app *app, struct cf_app_cursor *cursor, const char *name, const char *value)
{
	*cursor = cf_app_resumed(&app->log, 0);
	cf_app_fill(&app->log, ROUND);
	cf_app_stage("join a new group");
	rd_kafka_t *member = cf_app_member(app, name, value);

	cf_app_await_balance(app, cursor, member, NULL);
	cf_app_stage("consume as the only member");
	cf_app_poll(app, cursor, member, NULL);
	return member;
}

/* `second` may be NULL. */
static void commit(struct cf_app *app, struct cf_app_cursor *cursor, rd_kafka_t *first, rd_kafka_t *second)
{
	cf_app_stage("commit the consumed offsets");
	cf_app_commit(app, cursor, first);
	if (second)
		cf_app_commit(app, cursor, second);
	cf_app_blame("committed-offsets");
	cf_app_expect_committed(app, first, app->log.count / app->partitions);
	cf_app_blame(NULL);
}

static rd_kafka_t *add_member(struct cf_app *app, struct cf_app_cursor *cursor, rd_kafka_t *first)
{
	cf_app_stage("share the partitions with a second member");
	rd_kafka_t *second = cf_app_member(app, NULL, NULL);

	cf_app_await_balance(app, cursor, first, second);
	return second;
}

static void take_over(struct cf_app *app, struct cf_app_cursor *cursor, rd_kafka_t *leaver, rd_kafka_t *heir)
{
	cf_app_stage("take over the partitions of a member that leaves");
	cf_app_check(rd_kafka_consumer_close(leaver));
	cf_app_await_balance(app, cursor, heir, NULL);
}

static void resume(struct cf_app *app, struct cf_app_cursor *cursor, rd_kafka_t *member)
{
	cf_app_fill(&app->log, ROUND);
	cf_app_stage("resume at the offsets that the other member committed");
	cf_app_poll(app, cursor, member, NULL);
}

/* With one partition, nothing shows when a second member has joined. */
static void require_partitions(const struct cf_app *app)
{
	if (app->partitions == 1)
		cf_app_skip("needs a topic with several partitions for this task");
}

/* Nothing is committed, so a new owner reads its partitions again. */
static void rebalance(struct cf_app *app)
{
	struct cf_app_cursor cursor;
	rd_kafka_t *first = consume_alone(app, &cursor, NULL, NULL);

	take_over(app, NULL, first, add_member(app, NULL, first));
}

static void join(struct cf_app *app)
{
	struct cf_app_cursor cursor;

	require_partitions(app);
	rd_kafka_t *first = consume_alone(app, &cursor, NULL, NULL);

	commit(app, &cursor, first, NULL);
	rd_kafka_t *second = add_member(app, &cursor, first);

	cf_app_fill(&app->log, ROUND);
	cf_app_stage("consume with two members");
	cf_app_poll(app, &cursor, first, second);
	commit(app, &cursor, first, second);
}

static void leave(struct cf_app *app)
{
	struct cf_app_cursor cursor;
	rd_kafka_t *first = consume_alone(app, &cursor, NULL, NULL);

	commit(app, &cursor, first, NULL);
	rd_kafka_t *second = add_member(app, &cursor, first);

	take_over(app, &cursor, first, second);
	resume(app, &cursor, second);
	cf_app_stage("leave the group");
	cf_app_check(rd_kafka_consumer_close(second));
	cf_app_stage("join an empty group");
	cf_app_await_balance(app, NULL, cf_app_member(app, NULL, NULL), NULL);
}

/* The first member ends without LeaveGroup. */
static void kill_member(struct cf_app *app)
{
	struct cf_app_cursor cursor;
	char session_ms[sizeof "2147483647"];

	snprintf(session_ms, sizeof session_ms, "%d", app->session_ms);
	rd_kafka_t *first = consume_alone(app, &cursor, "session.timeout.ms", session_ms);

	commit(app, &cursor, first, NULL);
	rd_kafka_t *second = add_member(app, &cursor, first);

	cf_app_stage("take over the partitions of a member that was killed");
	rd_kafka_destroy_flags(first, RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE);
	cf_app_await_balance(app, &cursor, second, NULL);
	resume(app, &cursor, second);
}

/* A static member does not leave when it is closed. */
static void restart_static_member(struct cf_app *app)
{
	struct cf_app_cursor cursor;
	rd_kafka_t *member = consume_alone(app, &cursor, "group.instance.id", app->id);

	commit(app, &cursor, member, NULL);
	cf_app_stage("get the partitions back after a restart");
	cf_app_check(rd_kafka_consumer_close(member));
	member = cf_app_member(app, "group.instance.id", app->id);
	cf_app_await_balance(app, &cursor, member, NULL);
	resume(app, &cursor, member);
}

static void start_at_latest(struct cf_app *app)
{
	struct cf_app_cursor cursor = cf_app_resumed(&app->log, ROUND);

	cf_app_fill(&app->log, ROUND);
	cf_app_stage("start at the end without a committed offset");
	rd_kafka_t *member = cf_app_member(app, "auto.offset.reset", "latest");

	for (int partition = 0; partition < app->partitions; partition++)
		while (!cursor.is_at_end[partition]) {
			cf_app_verify(app, &cursor, rd_kafka_consumer_poll(member, cf_app_left_ms()));
			if (cf_app_expired())
				cf_app_fail(RD_KAFKA_RESP_ERR__TIMED_OUT,
					    "the consumer never reached the end of a partition");
		}
	cf_app_fill(&app->log, ROUND);
	cf_app_stage("receive only the new records");
	cf_app_poll(app, &cursor, member, NULL);
}

static void change_subscription(struct cf_app *app)
{
	cf_app_stage("join a new group");
	rd_kafka_t *member = cf_app_member(app, NULL, NULL);

	cf_app_await_balance(app, NULL, member, NULL);
	cf_app_stage("get the partitions of another topic");
	app->topic = app->second_topic;
	cf_app_subscribe(member, app->topic);
	cf_app_await_balance(app, NULL, member, NULL);
}

/* The group waits for it as long as its max.poll.interval.ms. */
static rd_kafka_t *polling_member(const struct cf_app *app)
{
	rd_kafka_t *member = cf_app_client(RD_KAFKA_CONSUMER, "group.id", app->id, "heartbeat.interval.ms", "200",
					   "max.poll.interval.ms", "60000", CF_APP_REBALANCE_IN_POLL, "true", NULL);

	rd_kafka_poll_set_consumer(member);
	cf_app_subscribe(member, app->topic);
	return member;
}

/* The first member does not poll for a few heartbeats, so it cannot have given up a partition. */
static void join_beside_busy_member(struct cf_app *app)
{
	enum { HEARTBEATS = 10 };

	cf_app_stage("join a new group");
	rd_kafka_t *busy = polling_member(app);

	cf_app_await_balance(app, NULL, busy, NULL);
	cf_app_stage("wait for a member that is busy");
	int joins = cf_app_sent(KW_API_JoinGroup), heartbeats = cf_app_sent(KW_API_Heartbeat);
	rd_kafka_t *second = polling_member(app);

	do {
		if (cf_app_sent(KW_API_JoinGroup) == joins)
			heartbeats = cf_app_sent(KW_API_Heartbeat);
		cf_app_verify(app, NULL, rd_kafka_consumer_poll(second, CF_APP_POLL_MS));
		if (cf_app_assignment(second, app->topic) & cf_app_assignment(busy, app->topic)) {
			cf_app_diagnose(CF_KIND_TWO_OWNERS, NULL, NULL);
			cf_app_fail(0, "the new member got a partition that the busy member still has");
		}
	} while (cf_app_sent(KW_API_Heartbeat) < heartbeats + HEARTBEATS && !cf_app_expired());
	cf_app_stage("share the partitions with a second member");
	cf_app_await_balance(app, NULL, busy, second);
}

const struct cf_app_task cf_group_tasks[] = {
	{CF_ORDINARY_TASK, rebalance},
	{"join", join},
	{"leave", leave},
	{"kill", kill_member},
	{"static-member", restart_static_member},
	{"latest", start_at_latest},
	{"change-subscription", change_subscription},
	{"busy-member", join_beside_busy_member},
	{0},
};

/* ---- committed-offsets ---- */

enum { POSITION = CF_APP_BATCH };

static void resume_as_member(struct cf_app *app)
{
	struct cf_app_cursor cursor = cf_app_resumed(&app->log, POSITION);
	rd_kafka_t *member = cf_app_join(app, &cursor);

	cf_app_stage("resume at the committed offsets as a member");
	cf_app_poll(app, &cursor, member, NULL);
	cf_app_stage("commit as a member");
	cf_app_commit(app, &cursor, member);
	cf_app_expect_committed(app, member, 2 * (int64_t)ROUND);
}

static void commit_and_resume(struct cf_app *app)
{
	struct cf_app_cursor cursor = cf_app_resumed(&app->log, POSITION);

	cf_app_fill(&app->log, 2 * ROUND);
	cf_app_stage("fetch the offsets of a group that has not committed any");
	rd_kafka_t *consumer = cf_app_group_consumer(app, NULL, NULL);

	cf_app_expect_committed(app, consumer, -1);
	cf_app_stage("commit offsets without joining the group");
	cf_app_commit_offsets(consumer, cf_app_partitions(app, POSITION));
	cf_app_stage("fetch the committed offsets in another consumer");
	consumer = cf_app_group_consumer(app, "auto.offset.reset", "error");
	cf_app_expect_committed(app, consumer, POSITION);
	cf_app_stage("resume at the committed offsets");
	cf_app_check(rd_kafka_assign(consumer, cf_app_partitions(app, RD_KAFKA_OFFSET_STORED)));
	cf_app_poll(app, &cursor, consumer, NULL);
	if (app->has_groups)
		resume_as_member(app);
}

static void commit_metadata(struct cf_app *app)
{
	static const char metadata[] = "checkpoint";
	rd_kafka_topic_partition_list_t *offsets = cf_app_partitions(app, POSITION);

	for (int i = 0; i < offsets->cnt; i++) {
		offsets->elems[i].metadata = strdup(metadata);
		offsets->elems[i].metadata_size = strlen(metadata);
	}
	cf_app_stage("commit offsets with metadata");
	rd_kafka_t *consumer = cf_app_group_consumer(app, NULL, NULL);

	cf_app_commit_offsets(consumer, offsets);
	cf_app_stage("fetch the metadata of the committed offsets");
	offsets = cf_app_committed(app, consumer);
	for (int i = 0; i < offsets->cnt; i++)
		if (offsets->elems[i].metadata_size != strlen(metadata) ||
		    memcmp(offsets->elems[i].metadata, metadata, strlen(metadata)) != 0)
			cf_app_fail(0, "the offset's metadata is missing, or differs from the committed metadata");
}

static void forget_deleted_topic(struct cf_app *app)
{
	rd_kafka_t *consumer = cf_app_group_consumer(app, NULL, NULL);

	cf_app_store_offset(app, consumer, POSITION);
	cf_app_blame("topic-admin");
	cf_app_recreate_topic(app);
	cf_app_blame(NULL);
	cf_app_stage("find no offsets for a recreated topic");
	cf_app_await_committed(app, consumer, -1);
}

const struct cf_app_task cf_offsets_tasks[] = {
	{CF_ORDINARY_TASK, commit_and_resume},
	{"metadata", commit_metadata},
	{"recreated-topic", forget_deleted_topic},
	{0},
};
