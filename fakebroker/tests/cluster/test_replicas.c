/* Racks, follower fetching, elections and reassignment. Topic t starts on brokers 1 and 3, one in each rack. */
#include "fakebroker/tests/support/three_brokers.h"

#define T kw_str("t")
#define FETCHED "responses.0.partitions.0."
#define FETCH "{'rackId': '%s', 'topics': [{'topic': 't', 'partitions': [{'partitionMaxBytes': 999}]}]}"
#define SEQUENCE(n) "{'batches': [{'producerId': 1, 'producerEpoch': 0, 'baseSequence': " #n ", 'records': [{}, {}]}]}"

static int64_t leader(void)
{
	return ask_num(&run, conn, "topics.0.partitions.0.leaderId", "Metadata", 9, "{'topics': [{'name': 't'}]}");
}

static int64_t elect(int type)
{
	return ask_num(&run, conn, "replicaElectionResults.0.partitionResult.0.errorCode", "ElectLeaders", 2,
		       "{'electionType': %d, 'topicPartitions': [{'topic': 't', 'partitions': [0]}]}", type);
}

static void set_sole_isr(int32_t id)
{
	assert_int_equal(fb_set_isr(cluster, T, 0, &(struct fb_ids){&id, 1}, NULL), 0);
}

static void consumers_read_from_their_rack(void **state)
{
	(void)state;
	produce(&run, conn, "t", BATCH("{}"));
	assert_int_equal(ask_num(&run, conn, FETCHED "preferredReadReplica", "Fetch", 11, FETCH, "a"), -1);
	assert_int_equal(ask_num(&run, conn, FETCHED "preferredReadReplica", "Fetch", 11, FETCH, "b"), 3);
	reconnect(&other, 3);
	assert_int_equal(ask_num(&run, other, FETCHED "highWatermark", "Fetch", 11, FETCH, "b"), 1);
	reconnect(&other, 2);
	assert_int_equal(ask_num(&run, other, FETCHED "errorCode", "Fetch", 11, FETCH, "a"),
			 KW_ERR_NOT_LEADER_OR_FOLLOWER);
	set_sole_isr(1);
	assert_int_equal(ask_num(&run, conn, FETCHED "preferredReadReplica", "Fetch", 11, FETCH, "b"), -1);
}

static void a_small_isr_rejects_acks_all(void **state)
{
	(void)state;
	assert_int_equal(fb_set_isr(cluster, T, 0, &(struct fb_ids){(int32_t[]){1, 2}, 2}, NULL), KT_ERANGE);
	assert_int_equal(produce(&run, conn, "t", BATCH("{}")), 0);
	set_sole_isr(1);
	assert_int_equal(produce(&run, conn, "t", BATCH("{}")), -KW_ERR_NOT_ENOUGH_REPLICAS);
}

static void elections_respect_the_isr(void **state)
{
	(void)state;
	assert_int_equal(fb_move_leader(cluster, T, 0, 3, NULL), 0);
	assert_int_equal(elect(0), 0);
	assert_int_equal(leader(), 1);
	fb_move_leader(cluster, T, 0, 3, NULL);
	set_sole_isr(3);
	assert_int_equal(elect(0), KW_ERR_PREFERRED_LEADER_NOT_AVAILABLE);
	fb_node_stop(cluster, &cluster->nodes[2], &(bool){false}, NULL);
	assert_int_equal(leader(), FB_NO_LEADER);
	assert_int_equal(elect(1), 0);
	assert_int_equal(leader(), 1);
}

static void reassignment_keeps_the_log(void **state)
{
	(void)state;
	produce(&run, conn, "t", BATCH("{}"));
	json_decref(talk(&run, conn, "AlterPartitionReassignments", 0,
			 "{'topics': [{'name': 't', 'partitions': [{'replicas': [2]}]}]}"));
	assert_int_equal(produce(&run, conn, "t", BATCH("{}")), -KW_ERR_NOT_LEADER_OR_FOLLOWER);
	reconnect(&conn, 2);
	assert_int_equal(produce(&run, conn, "t", BATCH("{}")), 1);
}

static void an_unclean_election_truncates_log_epoch_and_producers(void **state)
{
	(void)state;
	produce(&run, conn, "t", SEQUENCE(0));
	produce(&run, conn, "t", SEQUENCE(2));
	assert_int_equal(fb_elect_unclean(cluster, T, 0, 3, 5, NULL), KT_ERANGE);
	assert_int_equal(fb_elect_unclean(cluster, T, 0, 3, 3, NULL), 0);
	reconnect(&conn, 3);
	assert_int_equal(produce(&run, conn, "t", SEQUENCE(4)), -KW_ERR_OUT_OF_ORDER_SEQUENCE_NUMBER);
	assert_int_equal(produce(&run, conn, "t", BATCH("{}")), 2);
	assert_int_equal(ask_num(&run, conn, "topics.0.partitions.0.endOffset", "OffsetForLeaderEpoch", 4,
				 "{'topics': [{'topic': 't', 'partitions': [{'currentLeaderEpoch': 1}]}]}"),
			 2);
}

static void node_id_is_static_and_created_configs_are_echoed(void **state)
{
	json_t *response = talk(&run, conn, "CreateTopics", 7,
				"{'topics': [{'name': 'u', 'numPartitions': 1, 'replicationFactor': 1, "
				"'configs': [{'name': 'preallocate', 'value': 'TRUE'}]}]}");
	char *text = json_dumps(response, 0);

	(void)state;
	assert_non_null(strstr(text, "\"TRUE\""));
	free(text);
	json_decref(response);
	assert_int_equal(ask_num(&run, conn, "results.0.configs.0.configSource", "DescribeConfigs", 4,
				 "{'resources': [{'resourceType': 4, 'resourceName': '1', "
				 "'configurationKeys': ['node.id']}]}"),
			 FB_SRC_STATIC);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		CLUSTER_TEST(consumers_read_from_their_rack,
			     "replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector"),
		CLUSTER_TEST(a_small_isr_rejects_acks_all, "min.insync.replicas=2"),
		CLUSTER_TEST(elections_respect_the_isr, NULL),
		CLUSTER_TEST(reassignment_keeps_the_log, NULL),
		CLUSTER_TEST(an_unclean_election_truncates_log_epoch_and_producers, NULL),
		CLUSTER_TEST(node_id_is_static_and_created_configs_are_echoed, NULL),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
