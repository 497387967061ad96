/* Rules, observers, the request history and a reset with share sessions, in a broker and in a proxy. */
#include "fakebroker/cluster/failover.h"
#include "fakebroker/tests/support/proxied.h"
#include "fakebroker/tests/support/share.h"

#define ACCEPT_FIRST "{'firstOffset': 0, 'lastOffset': 0, 'acknowledgeTypes': [1]}"
#define FAIL_ONCE(api) \
	"{'match': {'api': '" api "', 'partition': 0, 'times': 1}, 'action': {'error': 'KAFKA_STORAGE_ERROR'}}"
#define LOSE(api, match) "{'match': {'api': '" api "', " match "}, 'action': {'ackWithoutApply': true}}"

/* The consumed records that the observers of all nodes have counted. */
static int64_t observed(struct running *r)
{
	json_t *nodes = control(r, "GET", "/v1/observer", NULL), *node, *sample;
	int64_t records = 0;
	size_t i, k;

	json_array_foreach (nodes, i, node)
		json_array_foreach (at(node, "observers.0.metrics.traffic_topic_records_total.samples"), k, sample)
			if (strcmp(str_at(sample, "direction"), "consumed") == 0)
				records += num_at(sample, "value");
	return records;
}

static struct sharer check_hooks(struct running *r)
{
	struct sharer member;

	assert_int_equal(fb_move_coordinator(upstream.process.cluster, FB_GROUP_COORDINATOR, kw_str("g"), 1, NULL), 0);
	ASK("Metadata", 12, "{'topics': [{'name': 't'}]}");
	control(r, "PUT", "/v1/observer", "{'classes': 'TrafficObserver'}");
	member = share_join(r, client, "a");
	rule(r, FAIL_ONCE("ShareFetch"));
	assert_string_equal(share_fetch(&member, ""), "KAFKA_STORAGE_ERROR");
	assert_string_equal(share_fetch(&member, ""), "");
	assert_int_equal(produce(r, client, "t", THREE_RECORDS), 0);
	assert_string_equal(share_fetch(&member, ""), "0-2x1");
	rule(r, FAIL_ONCE("ShareFetch"));
	assert_string_equal(share_fetch(&member, ACCEPT_FIRST), "KAFKA_STORAGE_ERROR KAFKA_STORAGE_ERROR");
	rule(r, FAIL_ONCE("ShareAcknowledge"));
	assert_int_equal(share_ack(&member, 0, 0, ACCEPT), KW_ERR_KAFKA_STORAGE_ERROR);
	assert_int_equal(share_ack(&member, 0, 0, RELEASE), 0);
	assert_string_equal(share_fetch(&member, ""), "0-0x2");
	ASK("Metadata", 12, "{}");
	assert_int_equal(observed(r), 6);
	assert_int_equal(json_array_size(control(r, "GET", "/v1/requests?api=ShareFetch", NULL)), 5);
	return member;
}

/* The member holds offset 0, and can release it only if all three acknowledgements were lost. */
static void check_lost_acknowledgements(struct running *r, struct sharer *member)
{
	rule(r, LOSE("ShareAcknowledge", "'times': 1"));
	assert_int_equal(share_ack(member, 0, 0, ACCEPT), 0);
	rule(r, LOSE("ShareAcknowledge", "'times': 1, 'partition': 0"));
	assert_int_equal(share_ack(member, 0, 0, ACCEPT), 0);
	rule(r, LOSE("ShareFetch", "'times': 2"));
	assert_string_equal(share_fetch(member, ACCEPT_FIRST), "");
	assert_int_equal(share_ack(member, 0, 0, RELEASE), 0);
	assert_string_equal(share_fetch(member, ""), "0-0x3");
}

static void check_lost_group_changes(struct running *r)
{
	static const char reset[] =
		"{'groupId': 'g', 'topics': [{'topicName': 't', 'partitions': [{'partitionIndex': 7}]}]}";

	rule(r, LOSE("ShareGroupHeartbeat", "'times': 1"));
	assert_int_equal(ask_num(r, client, "memberEpoch", "ShareGroupHeartbeat", 1,
				 "{'groupId': 'g', 'memberId': 'a', 'memberEpoch': -1}"),
			 -1);
	assert_int_equal(ask_num(r, client, "errorCode", "AlterShareGroupOffsets", 0, reset), KW_ERR_NON_EMPTY_GROUP);
	rule(r, LOSE("AlterShareGroupOffsets", "'times': 1"));
	assert_int_equal(
		ask_num(r, client, "responses.0.partitions.0.partitionIndex", "AlterShareGroupOffsets", 0, reset), 7);
	rule(r, LOSE("DeleteShareGroupOffsets", "'times': 1"));
	assert_int_equal(ask_num(r, client, "responses.0.errorCode", "DeleteShareGroupOffsets", 0,
				 "{'groupId': 'g', 'topics': [{'topicName': 't'}]}"),
			 0);
}

static void hooks_work_in_the_proxy(void **state)
{
	struct sharer member = check_hooks(&proxy);

	(void)state;
	check_lost_acknowledgements(&proxy, &member);
	check_lost_group_changes(&proxy);
}

static void hooks_and_a_reset_work_in_the_broker(void **state)
{
	struct sharer member;

	(void)state;
	kc_free(client);
	client = dial(&upstream, 1);
	member = check_hooks(&upstream);
	check_lost_acknowledgements(&upstream, &member);
	check_lost_group_changes(&upstream);
	assert_int_equal(produce(&upstream, client, "t", THREE_RECORDS), 3);
	rule(&upstream, FAIL_ONCE("ShareFetch"));
	assert_string_equal(share_fetch(&member, ""), "KAFKA_STORAGE_ERROR");
	assert_string_equal(share_fetch(&member, ""), "3-5x1");
	share_send_fetch(&member, INT32_MAX, "");
	control(&upstream, "POST", "/v1/reset", NULL);
	kc_free(client);
	member.conn = client = dial(&upstream, 1);
	assert_string_equal(share_fetch(&member, ""), "SHARE_SESSION_NOT_FOUND");
}

int main(void)
{
	const struct CMUnitTest tests[] = {PROXIED(hooks_work_in_the_proxy),
					   PROXIED(hooks_and_a_reset_work_in_the_broker)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
