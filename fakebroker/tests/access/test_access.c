/* What the draws against Kafka (test_draws.sh) leave out: effects, sessions, limits and other addresses. */
#include "fakebroker/access/needs.h"
#include "fakebroker/cluster/acls.h"
#include "fakebroker/tests/support/talk.h"
#include "lib/wire/errors.h"

#define DENIED KW_ERR_TOPIC_AUTHORIZATION_FAILED
#define PARTITION_DATA "'partitionData': [{'records': " BATCH("{'value': 'v'}") "}]"

static struct running run;
static struct kc_conn *conn;

static int set_up(void **state)
{
	static const char *configs[] = {FB_AUTHORIZER_CLASS "=" FB_STANDARD_AUTHORIZER, FB_ALLOW_WITHOUT_ACL "=True"};

	(void)state;
	running_start(&run, &(struct fb_settings){.set = {.v = configs, .n = 2}});
	make_topic(&run, "open");
	make_topic(&run, "secret");
	conn = dial(&run, 1);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	kc_free(conn);
	running_stop(&run);
	return 0;
}

static int64_t create_acl(int permission, int operation, int resource, const char *name)
{
	return ask_num(&run, conn, "results.0.errorCode", "CreateAcls", 3,
		       "{'creations': [{'resourceType': %d, 'resourceName': '%s', 'principal': 'User:ANONYMOUS', "
		       "'host': '*', 'operation': %d, 'permissionType': %d}]}",
		       resource, name, operation, permission);
}

static void deny_secret(void)
{
	assert_int_equal(create_acl(KW_ACL_DENY, KW_ACL_ALL, KW_ACL_TOPIC, "secret"), 0);
}

static void every_api_has_a_row(void **state)
{
	const struct fb_api *api;

	(void)state;
	for (size_t i = 0; (api = fb_api_at(i)); i++) {
		if (fb_needs_of(api->key)->kind == FB_NEED_END)
			fail_msg("%s has no row in fakebroker/access/needs.c", kw_api_name(api->key));
		assert_int_equal(fb_needs_of(api->key)[FB_MAX_NEEDS].kind, FB_NEED_END);
	}
	assert_int_equal(fb_needs_of(KW_API_Vote)->kind, FB_NEED_END);
}

/* Otherwise fb_need_met() would find no name, and allow the request. Config resources have no role. */
static void requests_name_the_resources_of_their_rows(void **state)
{
	static const unsigned roles[] = {[KW_ACL_TOPIC] = FB_ROLE_TOPIC | FB_ROLE_TOPIC_ID,
					 [KW_ACL_GROUP] = FB_ROLE_GROUP,
					 [KW_ACL_TRANSACTIONAL_ID] = FB_ROLE_TRANSACTION};
	const struct fb_api *api;

	(void)state;
	for (size_t i = 0; (api = fb_api_at(i)); i++)
		for (const struct fb_need *need = fb_needs_of(api->key); need->kind != FB_NEED_END; need++)
			if (need->kind == FB_NEED_NAMED && need->resource != KW_ACL_CLUSTER && !need->only &&
			    !(fb_api_roles(api->key) & roles[need->resource]))
				fail_msg("%s names no %s", kw_api_name(api->key), kw_acl_resources[need->resource]);
}

static void only_the_allowed_part_is_appended(void **state)
{
	(void)state;
	deny_secret();
	tell(&run, conn, "Produce", 9,
	     "{'acks': 0, 'topicData': [{'name': 'secret', " PARTITION_DATA "}, {'name': 'open', " PARTITION_DATA
	     "}]}");
	assert_int_not_equal(kc_wait_close(conn, soon()), KC_OPEN);
	kc_free(conn);
	conn = dial(&run, 1);
	assert_int_equal(produce(&run, conn, "open", BATCH("{'value': 'v'}")), 1);
	assert_int_equal(end_of(&run, "secret"), 0);
}

static void a_fetch_session_loses_a_revoked_topic(void **state)
{
	int64_t session = ask_num(&run, conn, "sessionId", "Fetch", 12,
				  "{'sessionEpoch': 0, 'topics': [{'topic': 'secret', 'partitions': [{}]}]}");

	(void)state;
	deny_secret();
	assert_int_equal(ask_num(&run, conn, "responses.0.partitions.0.errorCode", "Fetch", 12,
				 "{'sessionId': %d, 'sessionEpoch': 1}", (int)session),
			 DENIED);
}

static void only_allowed_topics_are_auto_created(void **state)
{
	static const char body[] = "{'allowAutoTopicCreation': %s, 'topics': [{'name': 'denied'}, {'name': 'new'}]}";

	(void)state;
	assert_int_equal(create_acl(KW_ACL_ALLOW, KW_ACL_ALTER, KW_ACL_CLUSTER, KW_ACL_CLUSTER_NAME), 0);
	assert_int_equal(create_acl(KW_ACL_ALLOW, KW_ACL_WRITE, KW_ACL_TOPIC, "denied"), 0);
	assert_int_equal(ask_num(&run, conn, "topics.0.errorCode", "Metadata", 9, body, "true"), DENIED);
	assert_int_equal(ask_num(&run, conn, "topics.0.errorCode", "Metadata", 9, body, "false"),
			 KW_ERR_UNKNOWN_TOPIC_OR_PARTITION);
	assert_int_equal(ask_num(&run, conn, "topics.1.errorCode", "Metadata", 9, body, "false"), 0);
}

static size_t topics_assigned_by_regex(const char *group)
{
	json_t *response = talk(&run, conn, "ConsumerGroupHeartbeat", 1,
				"{'groupId': '%s', 'memberId': 'm', 'rebalanceTimeoutMs': 60000, 'topicPartitions': "
				"[], 'subscribedTopicRegex': 'open|secret'}",
				group);
	size_t n = json_array_size(at(response, "assignment.topicPartitions"));

	json_decref(response);
	return n;
}

static void a_regex_matches_only_visible_topics(void **state)
{
	(void)state;
	json_decref(talk(&run, conn, "FindCoordinator", 3, "{'key': 'before'}"));
	assert_int_equal(topics_assigned_by_regex("before"), 2);
	deny_secret();
	assert_int_equal(topics_assigned_by_regex("after"), 1);
}

static void the_controller_checks_too(void **state)
{
	struct kc_conn *controller = dial(&run, FB_CONTROLLER_ID);

	(void)state;
	assert_int_equal(create_acl(KW_ACL_ALLOW, KW_ACL_DESCRIBE, KW_ACL_CLUSTER, KW_ACL_CLUSTER_NAME), 0);
	assert_int_equal(ask_num(&run, controller, "errorCode", "BrokerRegistration", 0, "{}"),
			 KW_ERR_CLUSTER_AUTHORIZATION_FAILED);
	assert_int_equal(ask_num(&run, controller, "errorCode", "DescribeCluster", 1, "{'endpointType': 2}"),
			 KW_ERR_CLUSTER_AUTHORIZATION_FAILED);
	kc_free(controller);
}

static void acls_are_bounded(void **state)
{
	struct kw_CreateAclsRequest request = {.creations.n = FB_MAX_ACLS};
	char name[FB_MAX_ACL_BYTES] = "";

	(void)state;
	memset(name, 'x', sizeof name - 1);
	assert_int_equal(create_acl(KW_ACL_ALLOW, KW_ACL_ALL, KW_ACL_TOPIC, name), KW_ERR_POLICY_VIOLATION);
	request.creations.v = kw_alloc(&run.arena, FB_MAX_ACLS * sizeof *request.creations.v);
	for (int i = 0; i < FB_MAX_ACLS; i++)
		request.creations.v[i] = (struct kw_CreateAclsRequest_AclCreation){
			.resourceType = KW_ACL_TOPIC,
			.resourceName = kw_str(kw_sprintf(&run.arena, "%05d", i)),
			.resourcePatternType = KW_ACL_LITERAL,
			.principal = kw_str(FB_ANONYMOUS),
			.host = kw_str("*"),
			.operation = KW_ACL_ALL,
			.permissionType = KW_ACL_ALLOW};
	call(&run, conn, KW_API_CreateAcls, 3, &request);
	assert_int_equal(create_acl(KW_ACL_ALLOW, KW_ACL_ALL, KW_ACL_TOPIC, "more"), KW_ERR_POLICY_VIOLATION);
	assert_int_equal(create_acl(KW_ACL_ALLOW, KW_ACL_ALL, KW_ACL_TOPIC, "09999"), 0); /* a duplicate */
}

static void filters_are_bounded(void **state)
{
	struct kw_DeleteAclsRequest request = {.filters.n = FB_MAX_ACLS + 1};
	const struct kw_DeleteAclsResponse *response;

	(void)state;
	request.filters.v = kw_alloc(&run.arena, (size_t)request.filters.n * sizeof *request.filters.v);
	for (int i = 0; i < request.filters.n; i++)
		request.filters.v[i] = (struct kw_DeleteAclsRequest_DeleteAclsFilter){.resourceTypeFilter = KW_ACL_ANY,
										      .resourceNameFilter = KW_NULL_STR,
										      .patternTypeFilter = KW_ACL_ANY,
										      .principalFilter = KW_NULL_STR,
										      .hostFilter = KW_NULL_STR,
										      .operation = KW_ACL_ANY,
										      .permissionType = KW_ACL_ANY};
	response = call(&run, conn, KW_API_DeleteAcls, 3, &request);
	assert_int_equal(response->filterResults.v[0].errorCode, KW_ERR_POLICY_VIOLATION);
}

static bool host_matches(const char *host, const char *address)
{
	const struct fb_acl acl = {
		.principal = kw_str(KW_ACL_ANY_USER), .host = kw_str(host), .range = fb_range_parse(kw_str(host))};
	const struct fb_client client = fb_client_of(kw_str(FB_ANONYMOUS), kw_str(address));

	return fb_acl_is_for(&acl, &client);
}

static void ipv6_hosts(void **state)
{
	(void)state;
	assert_true(host_matches("0:0:0:0:0:0:0:1", "::1"));
	assert_false(host_matches("::1", "::1"));
	assert_true(host_matches("::1/128", "::1"));
	assert_true(host_matches("2001:db8::/33", "2001:db8:7fff::1"));
	assert_false(host_matches("2001:db8::/33", "2001:db8:8000::1"));
	assert_true(host_matches("127.0.0.1", "::ffff:127.0.0.1"));
	assert_false(host_matches("0.0.0.0/0", "::1"));
}

#define WITH_BROKER(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_api_has_a_row),
		cmocka_unit_test(requests_name_the_resources_of_their_rows),
		cmocka_unit_test(ipv6_hosts),
		WITH_BROKER(only_the_allowed_part_is_appended),
		WITH_BROKER(a_fetch_session_loses_a_revoked_topic),
		WITH_BROKER(only_allowed_topics_are_auto_created),
		WITH_BROKER(a_regex_matches_only_visible_topics),
		WITH_BROKER(the_controller_checks_too),
		WITH_BROKER(acls_are_bounded),
		WITH_BROKER(filters_are_bounded),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
