/* Share groups: what the suite and `conformance diff` cannot reach, such as the clock, failover and limits. */
#include <poll.h>

#include "fakebroker/group/groups.h"
#include "fakebroker/net/loop.h"
#include "fakebroker/tests/support/share.h"
#include "fakebroker/tests/support/three_brokers.h"

enum { LOCK_MS = 30000, SESSION_MS = 45000 };

static struct sharer a, b;

/* Two members with open sessions, of which a holds the topic's three records. */
static void begin(void)
{
	a = share_join(&run, conn, "a");
	b = share_join(&run, other, "b");
	assert_string_equal(share_fetch(&a, ""), "");
	assert_int_equal(produce(&run, conn, "t", THREE_RECORDS), 0);
	assert_string_equal(share_fetch(&a, ""), "0-2x1");
	assert_string_equal(share_fetch(&b, ""), "");
}

static bool is_any_request_waiting(void)
{
	for (int i = 0; i < cluster->server->opts.threads; i++)
		if (atomic_load(&cluster->server->loops[i].waiting) > 0)
			return true;
	return false;
}

/* Sends a fetch, and returns when it waits for records. The first request shows that an earlier wait is over. */
static void block(struct sharer *member)
{
	int64_t deadline = soon();

	json_decref(talk(&run, member->conn, "ApiVersions", 0, "{}"));
	share_send_fetch(member, INT32_MAX, "");
	while (!is_any_request_waiting()) {
		assert_true(kc_now_ms() < deadline);
		poll(NULL, 0, 1);
	}
}

static void locks_and_members_expire_by_the_clock(void **state)
{
	struct fb_group_status status;

	(void)state;
	begin();
	advance(LOCK_MS - 1);
	assert_int_equal(share_ack(&a, 1, 1, RENEW), 0);
	assert_string_equal(share_fetch(&b, ""), "");
	advance(1);
	assert_string_equal(share_fetch(&b, ""), "0-0x2 2-2x2");
	assert_int_equal(share_ack(&a, 0, 0, ACCEPT), KW_ERR_INVALID_RECORD_STATE);
	assert_int_equal(share_ack(&a, 1, 1, ACCEPT), 0);
	advance(SESSION_MS - LOCK_MS);
	assert_true(fb_groups_status(cluster, kw_str("g"), &status));
	assert_string_equal(status.type, "share");
	assert_int_equal(status.members, 0);
	advance(INT32_MAX);
	assert_true(fb_groups_status(cluster, kw_str("g"), &status));
}

static void a_waiting_fetch_is_woken(void **state)
{
	(void)state;
	begin();
	block(&b);
	assert_int_equal(share_ack(&a, 0, 0, RELEASE), 0);
	assert_string_equal(share_receive(&b), "0-0x2");
	block(&b);
	assert_int_equal(produce(&run, conn, "t", THREE_RECORDS), 3);
	assert_string_equal(share_receive(&b), "3-5x1");
	block(&b);
	reconnect(&conn, 1);
	assert_string_equal(share_receive(&b), "1-2x2");
	block(&b);
	json_decref(talk(&run, conn, "DeleteTopics", 5, "{'topicNames': ['t'], 'timeoutMs': 9000}"));
	assert_string_equal(share_receive(&b), "UNKNOWN_TOPIC_ID");
}

static void a_new_leader_knows_only_ended_deliveries(void **state)
{
	json_t *response;

	(void)state;
	begin();
	assert_int_equal(share_ack(&a, 0, 0, RELEASE), 0);
	assert_int_equal(share_ack(&a, 1, 1, ACCEPT), 0);
	share_send_fetch(&b, 0, "");
	assert_string_equal(share_receive(&b), "0-0x2");
	block(&b);
	assert_int_equal(fb_move_leader(cluster, kw_str("t"), 0, 2, NULL), 0);
	response = hear(&run, other, "ShareFetch", 2);
	assert_int_equal(num_at(response, "responses.0.partitions.0.currentLeader.leaderId"), 2);
	assert_int_equal(num_at(response, "nodeEndpoints.0.port"), cluster->nodes[1].port);
	json_decref(response);
	assert_int_equal(share_ack(&a, 2, 2, ACCEPT), KW_ERR_UNKNOWN_TOPIC_OR_PARTITION);
	reconnect(&other, 2);
	b.conn = other;
	assert_string_equal(share_fetch(&b, ""), "SHARE_SESSION_NOT_FOUND");
	b.epoch = 0;
	assert_string_equal(share_fetch(&b, ""), "0-0x2 2-2x1");
}

static void a_closed_session_acquires_nothing(void **state)
{
	struct sharer closer;

	(void)state;
	begin();
	block(&b);
	closer = (struct sharer){&run, conn, b.id, b.topic_id, .epoch = -1};
	assert_string_equal(share_fetch(&closer, ""), "");
	assert_int_equal(produce(&run, conn, "t", THREE_RECORDS), 3);
	share_receive(&b);
	assert_string_equal(share_fetch(&a, ""), "3-5x1");
}

static void a_group_starts_by_duration(void **state)
{
	(void)state;
	json_decref(talk(&run, conn, "IncrementalAlterConfigs", 1,
			 "{'resources': [{'resourceType': 32, 'resourceName': 'g', 'configs': "
			 "[{'name': 'share.auto.offset.reset', 'value': 'by_duration:PT1M0.25S'}]}, "
			 "{'resourceType': 2, 'resourceName': 't', 'configs': "
			 "[{'name': 'message.timestamp.type', 'value': 'LogAppendTime'}]}]}"));
	produce(&run, conn, "t", THREE_RECORDS);
	advance(1);
	produce(&run, conn, "t", THREE_RECORDS);
	advance(60250);
	a = share_join(&run, conn, "a");
	assert_string_equal(share_fetch(&a, ""), "3-5x1");
}

static void sessions_are_limited(void **state)
{
	(void)state;
	a = share_join(&run, conn, "a");
	for (int i = 0; i < 200; i++) {
		b = a;
		b.id = kw_sprintf(&run.arena, "%d", i);
		assert_string_equal(share_fetch(&b, ""), "");
	}
	assert_string_equal(share_fetch(&a, ""), "SHARE_SESSION_LIMIT_REACHED");
	b.epoch = -1;
	assert_string_equal(share_fetch(&b, ""), "");
	a.epoch = 0;
	assert_string_equal(share_fetch(&a, ""), "");
}

static void members_are_limited(void **state)
{
	(void)state;
	share_join(&run, conn, "a");
	assert_int_equal(ask_num(&run, conn, "errorCode", "ShareGroupHeartbeat", 1, SHARE_JOIN, "b"),
			 KW_ERR_GROUP_MAX_SIZE_REACHED);
}

static void earlier_releases_have_none_by_default(void **state)
{
	int min, max;

	(void)state;
	running_start(&run, &(struct fb_settings){.release = "3.9"});
	conn = dial(&run, 1);
	assert_false(kc_advertised(conn, KW_API_ShareFetch, &min, &max));
	kc_free(conn);
	running_stop(&run);
	running_start(&run, &(struct fb_settings){.release = "4.1"});
	conn = dial(&run, 1);
	assert_true(kc_advertised(conn, KW_API_ShareFetch, &min, &max) && max == 1);
	assert_int_equal(ask_num(&run, conn, "errorCode", "ShareGroupHeartbeat", 1, SHARE_JOIN, "a"),
			 KW_ERR_UNSUPPORTED_VERSION);
	make_topic(&run, "t");
	json_decref(talk(&run, conn, "UpdateFeatures", 1,
			 "{'featureUpdates': [{'feature': 'share.version', 'maxVersionLevel': 1}]}"));
	share_join(&run, conn, "a");
	kc_free(conn);
	running_stop(&run);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		CLUSTER_TEST(locks_and_members_expire_by_the_clock, "log.retention.ms=-1"),
		CLUSTER_TEST(a_waiting_fetch_is_woken, NULL),
		CLUSTER_TEST(a_new_leader_knows_only_ended_deliveries, NULL),
		CLUSTER_TEST(a_closed_session_acquires_nothing, NULL),
		CLUSTER_TEST(a_group_starts_by_duration, NULL),
		CLUSTER_TEST(sessions_are_limited, "group.share.max.share.sessions=200"),
		CLUSTER_TEST(members_are_limited, "group.share.max.size=1"),
		cmocka_unit_test(earlier_releases_have_none_by_default),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
