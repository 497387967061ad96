/* Timers, coordinator moves and limits. test_recorded.c covers the responses. */
#include <poll.h>

#include "fakebroker/cluster/transactions.h"
#include "fakebroker/group/groups.h"
#include "fakebroker/group/state.h"
#include "fakebroker/tests/support/three_brokers.h"

#define G kw_str("g")
#define JOIN                                                                                                   \
	"{'groupId': 'g', 'sessionTimeoutMs': 10000, 'rebalanceTimeoutMs': 7000, 'protocolType': 'consumer', " \
	"'protocols': [{'name': 'range', 'metadata': {'hex': '000000000001000174ffffffff'}}]}"
#define MEMBER "{'groupId': 'g', 'memberId': '%s', 'generationId': 1}"
#define CONSUMER_JOIN                                                                                    \
	"{'groupId': 'g', 'memberId': '%s', 'rebalanceTimeoutMs': 7000, 'subscribedTopicRegex': 't.?', " \
	"'topicPartitions': []}"
#define CONSUMER_BEAT "{'groupId': 'g', 'memberId': 'a', 'memberEpoch': %d}"

enum { DAY_MS = 86400000 };

static void expect_group(const char *state, int members)
{
	struct fb_group_status status;

	assert_true(fb_groups_status(cluster, G, &status));
	assert_string_equal(status.state, state);
	assert_int_equal(status.members, members);
}

static const char *join(bool sync)
{
	json_t *response = talk(&run, conn, "JoinGroup", 3, JOIN);
	const char *id = kw_sprintf(&run.arena, "%s", str_at(response, "memberId"));

	json_decref(response);
	if (sync)
		assert_int_equal(ask_num(&run, conn, "errorCode", "SyncGroup", 3, MEMBER, id), 0);
	return id;
}

static void start_join(struct kc_conn *on, int members)
{
	struct fb_group_status status;
	int64_t deadline = soon();

	tell(&run, on, "JoinGroup", 3, JOIN);
	while ((!fb_groups_status(cluster, G, &status) || status.members < members) && kc_now_ms() < deadline)
		poll(NULL, 0, 1);
	expect_group("PreparingRebalance", members);
}

static void expect_joined(struct kc_conn *on, int error, int generation)
{
	json_t *response = hear(&run, on, "JoinGroup", 3);

	assert_int_equal(num_at(response, "errorCode"), error);
	assert_int_equal(num_at(response, "generationId"), generation);
	json_decref(response);
}

static int64_t heartbeat(const char *id)
{
	return ask_num(&run, conn, "errorCode", "Heartbeat", 3, MEMBER, id);
}

static int64_t commit(void)
{
	return ask_num(&run, conn, "topics.0.partitions.0.errorCode", "OffsetCommit", 8,
		       "{'groupId': 'g', 'topics': [{'name': 't', 'partitions': [{'committedOffset': 5}]}]}");
}

static int64_t committed(void)
{
	return fb_groups_committed(cluster, G, kw_str("t"), 0);
}

static void sessions_follow_the_clock(void **state)
{
	const char *id = join(true);

	(void)state;
	advance(9999);
	assert_int_equal(heartbeat(id), 0);
	advance(-DAY_MS);
	advance(9999);
	expect_group("Stable", 1);
	advance(1);
	assert_int_equal(heartbeat(id), KW_ERR_UNKNOWN_MEMBER_ID);
}

static void both_phases_time_out(void **state)
{
	(void)state;
	join(true);
	start_join(other, 2);
	advance(7000);
	expect_joined(other, 0, 2);
	expect_group("CompletingRebalance", 1);
	advance(7000);
	expect_group("Empty", 0);
}

static void the_initial_delay_collects_members(void **state)
{
	(void)state;
	start_join(conn, 1);
	advance(2999);
	start_join(other, 2);
	advance(2990);
	expect_group("PreparingRebalance", 2);
	fb_clock_set(cluster->clock, fb_cluster_now(cluster), false);
	fb_cluster_tick(cluster, true);
	expect_joined(conn, 0, 1);
	expect_joined(other, 0, 1);
}

static const char *reserve_id(void)
{
	json_t *response = talk(&run, conn, "JoinGroup", 5, JOIN);
	const char *id = kw_sprintf(&run.arena, "%s", str_at(response, "memberId"));

	assert_int_equal(num_at(response, "errorCode"), KW_ERR_MEMBER_ID_REQUIRED);
	json_decref(response);
	return id;
}

static void reserved_ids_do_not_delay_the_first_rebalance_but_can_leave(void **state)
{
	const char *reserved = reserve_id();

	(void)state;
	join(true);
	expect_group("Stable", 1);
	assert_int_equal(
		ask_num(&run, conn, "errorCode", "LeaveGroup", 1, "{'groupId': 'g', 'memberId': '%s'}", reserved), 0);
	expect_group("PreparingRebalance", 1);
}

static void a_rebalance_without_members_waits_for_reserved_ids(void **state)
{
	const char *id = join(true);

	(void)state;
	reserve_id();
	assert_int_equal(ask_num(&run, conn, "errorCode", "LeaveGroup", 1, "{'groupId': 'g', 'memberId': '%s'}", id),
			 0);
	expect_group("PreparingRebalance", 0);
	assert_int_equal(commit(), KW_ERR_UNKNOWN_MEMBER_ID);
	assert_int_equal(ask_num(&run, conn, "results.0.errorCode", "DeleteGroups", 2, "{'groupsNames': ['g']}"),
			 KW_ERR_NON_EMPTY_GROUP);
	advance(7000);
	assert_int_equal(commit(), 0);
}

static int64_t static_heartbeat(int epoch)
{
	return ask_num(&run, conn, "errorCode", "ConsumerGroupHeartbeat", 1,
		       "{'groupId': 'g', 'memberId': 'a', 'instanceId': 'i', 'memberEpoch': %d, "
		       "'rebalanceTimeoutMs': 7000, 'subscribedTopicNames': ['t'], 'topicPartitions': []}",
		       epoch);
}

static void a_static_member_joins_again_only_after_leaving(void **state)
{
	(void)state;
	assert_int_equal(static_heartbeat(FB_EPOCH_JOIN), 0);
	assert_int_equal(static_heartbeat(FB_EPOCH_JOIN), KW_ERR_UNRELEASED_INSTANCE_ID);
	assert_int_equal(static_heartbeat(FB_EPOCH_STATIC_LEAVE), 0);
	assert_int_equal(static_heartbeat(FB_EPOCH_JOIN), 0);
}

/* Joins a member, and checks that exactly one member is to own the only partition. */
static void join_and_expect_owner(const char *id, const char *assignor, const char *owner)
{
	assert_int_equal(
		ask_num(&run, conn, "errorCode", "ConsumerGroupHeartbeat", 1,
			"{'groupId': 'g', 'memberId': '%s', 'serverAssignor': '%s', 'rebalanceTimeoutMs': 7000, "
			"'subscribedTopicNames': ['t'], 'topicPartitions': []}",
			id, assignor),
		0);
	fb_groups_lock(cluster->groups);
	FB_HASH_EACH (member, fb_group_find(cluster->groups, G)->members)
		assert_int_equal(member->target.n, kw_str_is(member->id, owner));
	fb_groups_unlock(cluster->groups);
}

static void idle_members_are_assigned_like_the_others(void **state)
{
	(void)state;
	join_and_expect_owner("m", "uniform", "m");
	join_and_expect_owner("d", "uniform", "m");
	join_and_expect_owner("x", "range", "m");
	join_and_expect_owner("y", "range", "m");
	join_and_expect_owner("z", "range", "d"); /* range has the majority now, and prefers the lowest id */
	join_and_expect_owner("e", "range", "d");
	join_and_expect_owner("c", "range", "c");
	join_and_expect_owner("b", "uniform", "b");
}

static void offsets_expire_after_the_group_empties(void **state)
{
	(void)state;
	commit();
	advance(-20 * DAY_MS);
	advance(20 * DAY_MS);
	advance(6 * DAY_MS);
	join(false);
	advance(10000);
	advance(6 * DAY_MS);
	assert_int_equal(committed(), 5);
	advance(DAY_MS);
	assert_false(fb_groups_status(cluster, G, &(struct fb_group_status){0}));
}

static void a_stopped_coordinator_loses_nothing(void **state)
{
	struct fb_group_status status;
	const char *id;

	(void)state;
	commit();
	id = join(true);
	assert_int_equal(fb_node_stop(cluster, &cluster->nodes[0], &(bool){false}, NULL), 0);
	advance(9999);
	fb_groups_status(cluster, G, &status);
	reconnect(&conn, status.coordinator);
	assert_int_equal(heartbeat(id), 0);
	assert_int_equal(committed(), 5);
	assert_int_equal(fb_groups_rebalance(cluster, G, NULL), 0);
	assert_int_equal(heartbeat(id), KW_ERR_REBALANCE_IN_PROGRESS);
}

static void timers_pause_without_a_coordinator(void **state)
{
	(void)state;
	join(false);
	fb_move_coordinator(cluster, FB_GROUP_COORDINATOR, G, FB_NO_LEADER, NULL);
	advance(DAY_MS);
	fb_move_coordinator(cluster, FB_GROUP_COORDINATOR, G, 2, NULL);
	advance(6999);
	expect_group("CompletingRebalance", 1);
	advance(1);
	expect_group("Empty", 0);
}

static void more_partitions_move_no_coordinator(void **state)
{
	(void)state;
	assert_int_equal(ask_num(&run, conn, "results.0.errorCode", "CreatePartitions", 3,
				 "{'topics': [{'name': '__consumer_offsets', 'count': 51, 'assignments': null}], "
				 "'timeoutMs': 1000}"),
			 0);
	assert_int_equal(fb_group_partition(cluster, G)->index, 'g' % 50);
}

static void blocked_joins_end_with_their_coordinator_or_group(void **state)
{
	(void)state;
	join(true);
	start_join(other, 2);
	fb_move_coordinator(cluster, FB_GROUP_COORDINATOR, G, 2, NULL);
	expect_joined(other, KW_ERR_NOT_COORDINATOR, -1);
	reconnect(&other, 2);
	start_join(other, 3);
	fb_groups_clear(cluster);
	expect_joined(other, KW_ERR_UNKNOWN_MEMBER_ID, -1);
}

static void consumer_groups_follow_topics_and_time_out(void **state)
{
	const char *api = "ConsumerGroupHeartbeat";

	(void)state;
	assert_int_equal(ask_num(&run, conn, "memberEpoch", api, 1, CONSUMER_JOIN, "a"), 2);
	make_topic(&run, "unrelated");
	assert_int_equal(ask_num(&run, conn, "memberEpoch", api, 1, CONSUMER_BEAT, 2), 2);
	make_topic(&run, "t2");
	assert_int_equal(ask_num(&run, conn, "assignment.topicPartitions.1.partitions.0", api, 1, CONSUMER_BEAT, 2), 0);
	assert_int_equal(ask_num(&run, conn, "memberEpoch", api, 1, CONSUMER_JOIN, "b"), 4);
	assert_int_equal(ask_num(&run, conn, "memberEpoch", api, 1, CONSUMER_BEAT, 3), 3);
	advance(7000); /* a does not revoke */
	expect_group("Assigning", 1);
	advance(38000);
	expect_group("Empty", 0);
}

static void a_timed_out_transaction_drops_its_offsets(void **state)
{
	const struct fb_txn_producer producer = {kw_str("x"), 7, 0};
	const char *fetch = "{'groupId': 'g', 'requireStable': true, 'topics': null}",
		   *error = "topics.0.partitions.0.errorCode";

	(void)state;
	commit();
	fb_txn_set(cluster, &producer, 1000);
	assert_int_equal(ask_num(&run, conn, error, "TxnOffsetCommit", 5,
				 "{'transactionalId': 'x', 'producerId': 7, 'groupId': 'g', "
				 "'topics': [{'name': 't', 'partitions': [{'committedOffset': 9}]}]}"),
			 0);
	assert_int_equal(ask_num(&run, conn, error, "OffsetFetch", 7, "%s", fetch), KW_ERR_UNSTABLE_OFFSET_COMMIT);
	advance(1001);
	assert_int_equal(ask_num(&run, conn, error, "OffsetFetch", 7, "%s", fetch), 0);
	assert_int_equal(committed(), 5);
}

/* Raises the limit in small steps, so that allocations fail at every point of a commit, a join and an upgrade. */
static void the_memory_limit_rejects_cleanly(void **state)
{
	int64_t error = KW_ERR_UNKNOWN_SERVER_ERROR;
	size_t limit = 0;

	(void)state;
	for (; error == KW_ERR_UNKNOWN_SERVER_ERROR && limit < 10000; limit += 8) {
		fb_groups_clear(cluster);
		pthread_mutex_lock(&cluster->groups->lock);
		assert_int_equal(cluster->groups->memory.used, 0);
		cluster->groups->memory.limit = limit;
		pthread_mutex_unlock(&cluster->groups->lock);
		error = commit();
		if (!error)
			error = ask_num(&run, conn, "errorCode", "JoinGroup", 3, JOIN);
		if (!error)
			error = ask_num(&run, conn, "errorCode", "ConsumerGroupHeartbeat", 1, CONSUMER_JOIN, "a");
	}
	assert_int_equal(error, 0);
	assert_int_equal(ask_num(&run, conn, "errorCode", "ConsumerGroupHeartbeat", 1, CONSUMER_JOIN, "a"), 0);
	assert_true(limit > 2 * sizeof(struct fb_member));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		CLUSTER_TEST(sessions_follow_the_clock, NULL),
		CLUSTER_TEST(both_phases_time_out, NULL),
		CLUSTER_TEST(the_initial_delay_collects_members, "group.initial.rebalance.delay.ms=3000"),
		CLUSTER_TEST(reserved_ids_do_not_delay_the_first_rebalance_but_can_leave, NULL),
		CLUSTER_TEST(a_rebalance_without_members_waits_for_reserved_ids, NULL),
		CLUSTER_TEST(a_static_member_joins_again_only_after_leaving, NULL),
		CLUSTER_TEST(idle_members_are_assigned_like_the_others, NULL),
		CLUSTER_TEST(offsets_expire_after_the_group_empties, NULL),
		CLUSTER_TEST(a_stopped_coordinator_loses_nothing, NULL),
		CLUSTER_TEST(timers_pause_without_a_coordinator, NULL),
		CLUSTER_TEST(more_partitions_move_no_coordinator, NULL),
		CLUSTER_TEST(blocked_joins_end_with_their_coordinator_or_group, NULL),
		CLUSTER_TEST(consumer_groups_follow_topics_and_time_out, NULL),
		CLUSTER_TEST(a_timed_out_transaction_drops_its_offsets, NULL),
		CLUSTER_TEST(the_memory_limit_rejects_cleanly, NULL),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
