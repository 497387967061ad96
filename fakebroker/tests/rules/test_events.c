/* Cluster events, the timeline, waiting and reset. */
#include "fakebroker/tests/support/script.h"

#define RECORD BATCH("{'value': 'a'}")

static int64_t max_produce_version(int32_t node)
{
	reconnect(node);
	return num_at(ASK("ApiVersions", 0, "{}"), "apiKeys.0.maxVersion");
}

static void a_rule_runs_events_around_its_request(void **state)
{
	(void)state;
	rule("'nth': 1", "'events': [{'moveLeader': {'topic': 't', 'node': 2}}]");
	assert_int_equal(produce(&run, conn, "t", RECORD), -KW_ERR_NOT_LEADER_OR_FOLLOWER);
	reconnect(2);
	rule("'nth': 1", "'eventsAfter': [{'uncleanElection': {'topic': 't', 'node': 1, 'truncateTo': 0}}]");
	assert_int_equal(produce(&run, conn, "t", RECORD), 0);
	assert_int_equal(get_num("/v1/partitions/t/0", "logEndOffset"), 0);
	rule("", "'events': [{'stopNode': {'node': 2}}]");
	tell(&run, conn, "ApiVersions", 0, "{}");
	assert_int_equal(kc_wait_close(conn, soon()), KC_CLOSED);
}

static void a_failed_event_is_not_silent(void **state)
{
	(void)state;
	control(409, "POST", "/v1/events", "{'rebalance': {'group': 'none'}}");
	rule("", "'events': [{'rebalance': {'group': 'none'}}]");
	ASK("ApiVersions", 0, "{}");
	assert_int_equal(get_num("/v1/status", "events.failed"), 1);
	assert_non_null(strstr(str_at(post("/v1/reset", NULL), "unmet"), "$.rebalance: "));
}

static void configs_are_seeded_and_the_isr_shrinks(void **state)
{
	json_t *json;

	(void)state;
	post("/v1/events",
	     "{'seedConfigs': {'topic': 't', 'config': {'segment.bytes': 999, 'min.insync.replicas': 2}}}");
	json = ASK("DescribeConfigs", 4,
		   "{'resources': [{'resourceType': 2, 'resourceName': 't',"
		   "'configurationKeys': ['segment.bytes']}]}");
	assert_string_equal(str_at(json, "results.0.configs.0.value"), "999");
	assert_int_equal(produce(&run, conn, "t", RECORD), 0);
	post("/v1/events", "{'setIsr': {'topic': 't', 'isr': [1]}}");
	assert_int_equal(produce(&run, conn, "t", RECORD), -KW_ERR_NOT_ENOUGH_REPLICAS);
}

static void versions_are_capped(void **state)
{
	(void)state;
	post("/v1/events", "{'capApiVersions': {'api': 'Produce', 'max': 7, 'node': 2}}");
	assert_int_equal(max_produce_version(1), 13);
	assert_int_equal(max_produce_version(2), 7);
	post("/v1/events", "{'capApiVersions': {'api': 'Produce', 'max': null}}");
	assert_int_equal(max_produce_version(2), 13);
}

static void a_node_restarts_as_another_release(void **state)
{
	control(409, "POST", "/v1/events", "{'restartNode': {'node': 2, 'release': '3.9'}}");
	script_tear_down(state);
	script_start(&(struct fb_settings){.nodes = 2, .metadata_version = "3.9"});
	post("/v1/events", "{'restartNode': {'node': 2, 'release': '3.9'}}");
	assert_int_equal(max_produce_version(2), 11);
	assert_int_equal(max_produce_version(1), 13);
	assert_int_equal(num_at(ASK("UpdateFeatures", 2,
				    "{'featureUpdates': [{'feature': 'metadata.version',"
				    "'maxVersionLevel': 25}]}"),
				"errorCode"),
			 KW_ERR_INVALID_UPDATE_VERSION);
}

static void levels_change_as_by_update_features(void **state)
{
	const char *rules[] = {"topic:retention.ms={\"4.2\": {\"atLeast\": 60000}}"};
	json_t *json;

	script_tear_down(state);
	script_start(&(struct fb_settings){.nodes = 2, .metadata_version = "4.1", .config_rules = {rules, 1}});
	post("/v1/events", "{'createTopic': {'topic': 't'}}");
	post("/v1/events", "{'seedConfigs': {'topic': 't', 'config': {'retention.ms': 1}}}");
	json = control(409, "POST", "/v1/events", "{'upgrade': {'level': '4.2'}}");
	assert_string_equal(str_at(json, "code"), "INVALID_CONFIG");
	assert_int_equal(num_at(json, "errorCode"), KW_ERR_INVALID_CONFIG);
	assert_non_null(strstr(str_at(json, "errorMessage"), "topic t retention.ms=1"));
	post("/v1/events", "{'upgrade': {'level': '4.2-IV0', 'validateOnly': true}}");
	assert_int_equal(get_num("/v1/status", "metadataVersion"), 27);
	post("/v1/events", "{'upgrade': {'level': 28}}");
	json = control(409, "POST", "/v1/events", "{'upgrade': {'level': 27}}");
	assert_non_null(strstr(str_at(json, "error"), "already at level 28"));
	post("/v1/events", "{'downgrade': {'level': '4.1'}}");
	assert_int_equal(get_num("/v1/status", "metadataVersion"), 27);
	control(400, "POST", "/v1/events", "{'upgrade': {'level': '4.9'}}");
	control(400, "POST", "/v1/events", "{'upgrade': {'feature': 'group.version', 'level': '4.2'}}");
	post("/v1/events", "{'stopNode': {'node': 1000}}");
	json = control(409, "POST", "/v1/events", "{'upgrade': {'level': 28}}");
	assert_string_equal(str_at(json, "code"), "NOT_CONTROLLER");
}

static void commits_are_awaited(void **state)
{
	(void)state;
	post("/v1/events", "{'moveCoordinator': {'group': 'g', 'node': 1}}");
	control(408, "POST", "/v1/wait", "{'group': 'g', 'timeoutMs': 0}");
	ASK("OffsetCommit", 8, "{'groupId': 'g', 'topics': [{'name': 't', 'partitions': [{'committedOffset': 4}]}]}");
	post("/v1/wait", "{'group': 'g', 'state': 'Empty', 'members': 0}");
	post("/v1/wait", "{'group': 'g', 'topic': 't', 'committedOffset': 4}");
	assert_int_equal(num_at(control(408, "POST", "/v1/wait",
					"{'group': 'g', 'topic': 't', 'committedOffset': 5, 'timeoutMs': 0}"),
				"actual"),
			 4);
}

static void a_reset_repeats_the_scenario(void **state)
{
	int64_t first_faults = 0;
	int port;

	script_tear_down(state);
	script_start(&(struct fb_settings){.scenario = "fakebroker/tests/scenarios/good-timeline.json", .threads = 2});
	port = run.process.cluster->nodes[0].port;
	for (int round = 0; round < 3; round++) {
		int64_t faults = 0;

		kc_free(conn);
		assert_int_equal(kc_connect("127.0.0.1", port, "test", soon(), &conn, NULL), 0);
		assert_int_equal(get_num("/v1/partitions/t/0", "logEndOffset"), 0);
		for (int i = 0; i < 32; i++)
			faults = 2 * faults + (produce(&run, conn, "t", RECORD) < 0);
		first_faults = round ? first_faults : faults;
		assert_true(faults == first_faults && faults != 0 && faults != UINT32_MAX);
		rule("", "'hold': true");
		post("/v1/clock", "{'advance': 3600000}");
		post("/v1/wait", "{'timeline': 1}");
		assert_false(get_num("/v1/status", "nodes.0.running"));
		assert_null(str_at(post("/v1/reset", NULL), "unmet"));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		SCRIPTED(a_rule_runs_events_around_its_request),  SCRIPTED(a_failed_event_is_not_silent),
		SCRIPTED(configs_are_seeded_and_the_isr_shrinks), SCRIPTED(versions_are_capped),
		SCRIPTED(a_node_restarts_as_another_release),	  SCRIPTED(commits_are_awaited),
		SCRIPTED(a_reset_repeats_the_scenario),		  SCRIPTED(levels_change_as_by_update_features),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
