/* Rules, validators and the control API in front of an upstream cluster. */
#include "fakebroker/proxy/state.h"
#include "fakebroker/tests/support/proxied.h"

#define MIXED "{'acks': %d, 'topicData': [" TO("u", GOOD) ", " TO("t", BAD) "]}"

static void validate(struct running *r)
{
	control(r, "PUT", "/v1/validators", "{'topic': 't', 'configs': {'record.validator.classes': 'NonEmptyValue'}}");
}

static void a_batch_is_rejected_as_on_the_fake(void **state)
{
	struct kc_conn *direct = dial(&upstream, 1);
	json_t *proxied, *expected;

	(void)state;
	validate(&proxy);
	proxied = ASK("Produce", 9, MIXED, 1);
	assert_int_equal(num_at(proxied, RESULT(0, "errorCode")), KW_ERR_NONE);
	assert_int_equal(num_at(proxied, RESULT(1, "recordErrors.0.batchIndex")), 1);
	SEND("Produce", 9, MIXED, 0);
	expect_close();
	await(&upstream, "'topic': 'u', 'endOffset': 2");
	assert_int_equal(stored("t"), 0);

	validate(&upstream);
	expected = kept(talk(&upstream, direct, "Produce", 9, MIXED, 1));
	json_integer_set(at(expected, RESULT(1, "logStartOffset")), -1);
	assert_true(json_equal(at(proxied, "responses.1"), at(expected, "responses.1")));
	kc_free(direct);
}

static void a_partition_named_twice_is_rejected_whole(void **state)
{
#define TWICE "{'acks': 1, 'topicData': [" TO("t", "%s") ", " TO("t", "%s") "]}"
	(void)state;
	validate(&proxy);
	assert_int_equal(num_at(ASK("Produce", 9, TWICE, BAD, GOOD), RESULT(0, "errorCode")), KW_ERR_INVALID_RECORD);
	assert_int_equal(num_at(ASK("Produce", 9, TWICE, GOOD, BAD), RESULT(0, "errorCode")), KW_ERR_INVALID_RECORD);
	assert_int_equal(stored("t"), 0);
}

static void an_unseen_topic_id_does_not_evade_validators(void **state)
{
#define BY_ID "{'acks': 1, 'topicData': [{'topicId': '%s', 'partitionData': [{'records': %s}]}]}"
	const char *id = str_at(control(&upstream, "GET", "/v1/status", NULL), "topics.0.topicId");

	(void)state;
	validate(&proxy);
	assert_int_equal(num_at(ASK("Produce", 13, BY_ID, id, BAD), RESULT(0, "errorCode")), KW_ERR_INVALID_RECORD);
	assert_int_equal(num_at(ASK("Produce", 13, BY_ID, id, GOOD), RESULT(0, "baseOffset")), 0);
	assert_int_equal(num_at(ASK("Produce", 13, BY_ID, "BBBBBBBBBBBBBBBBBBBBBA", BAD), RESULT(0, "errorCode")),
			 KW_ERR_UNKNOWN_TOPIC_ID);

	ASK("DeleteTopics", 5, "{'topicNames': ['t'], 'timeoutMs': 30000}");
	make_topic(&upstream, "t");
	id = str_at(control(&upstream, "GET", "/v1/status", NULL), "topics.0.topicId");
	assert_int_equal(num_at(ASK("Produce", 13, BY_ID, id, BAD), RESULT(0, "errorCode")), KW_ERR_INVALID_RECORD);
}

static void audit_names_the_producer_and_forwards(void **state)
{
	json_t *refused;

	(void)state;
	stop_proxy();
	start_proxy((struct fb_settings){.audit = true});
	validate(&proxy);
	assert_int_equal(produce(&proxy, client, "t", BAD), 0);
	assert_int_equal(stored("t"), 2);
	refused = control(&proxy, "GET", "/v1/validators/refused", NULL);
	assert_int_equal(num_at(refused, "refused"), 1);
	assert_string_equal(str_at(refused, "records.0.clientId"), "test");
	assert_string_equal(str_at(refused, "records.0.address"), "127.0.0.1");
	produce(&proxy, client, "t", "{'batches': [{'crc': 1, 'records': [{'value': 'v'}]}]}");
	refused = control(&proxy, "GET", "/v1/validators/refused?after=1", NULL);
	assert_int_equal(num_at(refused, "records.0.errorCode"), KW_ERR_CORRUPT_MESSAGE);
	refused = control(&proxy, "GET", "/v1/status", NULL);
	assert_string_equal(str_at(refused, "rejections.0.clientId"), "test");
	assert_int_equal(num_at(refused, "rejections.0.batches"), 2);
	assert_int_equal(num_at(refused, "rejections.0.invalidRecords"), 1);
	assert_int_equal(num_at(refused, "rejections.0.validRecords"), 1);
}

static void rules_act_before_or_after_the_broker(void **state)
{
	(void)state;
	rule(&proxy, "{'match': {'topicPattern': 't'}, 'action': {'error': 'POLICY_VIOLATION'}}");
	assert_int_equal(num_at(ASK("Produce", 9, MIXED, 1), RESULT(1, "errorCode")), KW_ERR_POLICY_VIOLATION);
	assert_int_equal(stored("u"), 1);
	assert_int_equal(stored("t"), 0);
	rule(&proxy, "{'action': {'errorAfterApply': 'REQUEST_TIMED_OUT', 'delay': 1, 'delayResponse': 1}}");
	assert_int_equal(produce(&proxy, client, "t", GOOD), -KW_ERR_REQUEST_TIMED_OUT);
	assert_int_equal(stored("t"), 1);
	rule(&proxy, "{'match': {'api': 'Produce'}, 'action': {'loseResponse': true}}");
	SEND("Produce", 9, MIXED, 1);
	expect_close();
	assert_int_equal(stored("t"), 3);
	rule(&proxy, "{'action': {'error': 'POLICY_VIOLATION'}}");
	assert_int_equal(num_at(ASK("Metadata", 1, "{'topics': [{'name': 't'}]}"), "topics.0.errorCode"),
			 KW_ERR_POLICY_VIOLATION);
	rule(&proxy, "{'match': {'api': 'ShareGroupHeartbeat'}, 'action': {'error': 'NOT_COORDINATOR'}}");
	assert_int_equal(num_at(ASK("ShareGroupHeartbeat", 1, "{}"), "errorCode"), KW_ERR_NOT_COORDINATOR);
}

static void a_failed_request_leaves_the_cluster_unchanged(void **state)
{
	json_t *before = at(control(&upstream, "GET", "/v1/status", NULL), "topics");

	(void)state;
	rule(&proxy, "{'match': {'topic': 't'}, 'action': {'error': 'POLICY_VIOLATION'}}");
	ASK("DeleteTopics", 6, "{'topics': [{'topicId': '%s'}], 'timeoutMs': 30000}", str_at(before, "0.topicId"));
	rule(&proxy, "{'action': {'error': 'POLICY_VIOLATION'}}");
	for (int version = 0; version <= 4; version++)
		ASK("Metadata", version, "{'topics': [{'name': 'new'}]}");
	assert_int_equal(json_array_size(at(ASK("Metadata", 0, "{}"), "topics")), 2);
	assert_true(json_equal(before, at(control(&upstream, "GET", "/v1/status", NULL), "topics")));
}

static void a_fetch_session_cannot_hide_an_error(void **state)
{
#define FULL "{'sessionEpoch': 0, 'minBytes': 1, 'maxWaitMs': %d, 'topics': [{'topic': 't', 'partitions': [{}]}]}"
	int session = (int)num_at(ASK("Fetch", 12, FULL, 0), "sessionId");
	json_t *response;

	(void)state;
	assert_int_not_equal(session, 0);
	rule(&proxy, "{'match': {'api': 'Fetch'}, 'action': {'error': 'KAFKA_STORAGE_ERROR'}}");
	response = ASK("Fetch", 12, "{'sessionId': %d, 'sessionEpoch': 1}", session);
	assert_int_equal(num_at(response, "errorCode"), KW_ERR_FETCH_SESSION_ID_NOT_FOUND);
	response = ASK("Fetch", 12, FULL, INT32_MAX);
	assert_int_equal(num_at(response, "sessionId"), 0);
	assert_int_equal(num_at(response, "responses.0.partitions.0.errorCode"), KW_ERR_KAFKA_STORAGE_ERROR);
}

static void an_oauth_challenge_is_no_authentication(void **state)
{
	(void)state;
	proxy.process.cluster->proxy->clients_need_sasl = true;
	control(&upstream, "PUT", "/v1/rules/handshake",
		"{'match': {'api': 'SaslHandshake'}, 'action': {'set': {'errorCode': 0}}}");
	rule(&upstream,
	     "{'match': {'api': 'SaslAuthenticate'}, 'action': {'set': {'errorCode': 0, 'authBytes': 'e30='}}}");
	ASK("SaslHandshake", 1, "{'mechanism': 'OAUTHBEARER'}");
	ASK("SaslAuthenticate", 2, "{}");
	SEND("ListGroups", 0, "{}");
	expect_close();
	ASK("SaslHandshake", 1, "{'mechanism': 'VENDOR'}"); /* its last response may have content */
	ASK("SaslAuthenticate", 2, "{}");
	assert_int_equal(num_at(ASK("ListGroups", 0, "{}"), "errorCode"), KW_ERR_NONE);
	rule(&upstream, "{'match': {'api': 'SaslAuthenticate'}, 'action': {'set': {'errorCode': 0}}}");
	ASK("SaslHandshake", 1, "{'mechanism': 'OAUTHBEARER'}");
	ASK("SaslAuthenticate", 2, "{}");
	assert_int_equal(num_at(ASK("ListGroups", 0, "{}"), "errorCode"), KW_ERR_NONE);
}

static void local_state_is_rejected(void **state)
{
	static const struct {
		int status;
		const char *method, *path, *body;
	} calls[] = {
		{409, "POST", "/v1/reset", NULL},
		{409, "POST", "/v1/nodes/1/stop", NULL},
		{409, "POST", "/v1/clock", "{'advance': 1}"},
		{409, "POST", "/v1/events", "{'stopNode': {'node': 1}}"},
		{409, "GET", "/v1/partitions/t/0", NULL},
		{409, "GET", "/v1/metadata-log", NULL},
		{400, "POST", "/v1/wait", "{'topic': 't', 'endOffset': 0}"},
		{400, "POST", "/v1/wait", "{'group': 'g', 'state': 'Dead'}"},
		{400, "PUT", "/v1/rules/r", "{'action': {'events': [{'stopNode': {'node': 1}}]}}"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof calls / sizeof *calls; i++) {
		json_t *json = expect_status(&proxy, calls[i].status, calls[i].method, calls[i].path, calls[i].body);

		assert_non_null(strstr(str_at(json, "error"), FB_NOT_IN_PROXY));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		PROXIED(a_batch_is_rejected_as_on_the_fake),
		PROXIED(a_partition_named_twice_is_rejected_whole),
		PROXIED(an_unseen_topic_id_does_not_evade_validators),
		PROXIED(audit_names_the_producer_and_forwards),
		PROXIED(rules_act_before_or_after_the_broker),
		PROXIED(a_failed_request_leaves_the_cluster_unchanged),
		PROXIED(a_fetch_session_cannot_hide_an_error),
		PROXIED(an_oauth_challenge_is_no_authentication),
		PROXIED(local_state_is_rejected),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
