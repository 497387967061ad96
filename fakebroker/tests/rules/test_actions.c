/* Selectors and actions of rules, as a client sees them. */
#include "fakebroker/request/targets.h"
#include "fakebroker/tests/support/script.h"
#include "lib/wire/fields.h"

#define PRODUCE                                                                          \
	"Produce", 9,                                                                    \
		"{'acks': -1, 'topicData': [{'name': 't', 'partitionData': ["            \
		"{'index': 0, 'records': {'batches': [{'records': [{'value': 'a'}]}]}}," \
		"{'index': 1, 'records': {'batches': [{'records': [{'value': 'b'}, {'value': 'bad'}]}]}}]}]}"
#define FETCH                                                                                     \
	"Fetch", 12,                                                                              \
		"{'sessionEpoch': 0, 'maxBytes': 9999, 'topics': [{'topic': 't', 'partitions': [" \
		"{'partition': 0, 'partitionMaxBytes': 999}, {'partition': 1, 'partitionMaxBytes': 999}]}]}"
#define PRODUCED "responses.0.partitionResponses."
#define FETCHED "responses.0.partitions."

static void assert_end_offsets(int first, int second)
{
	assert_int_equal(get_num("/v1/partitions/t/0", "logEndOffset"), first);
	assert_int_equal(get_num("/v1/partitions/t/1", "logEndOffset"), second);
}

static void one_partition_fails_alone(void **state)
{
	json_t *json;

	(void)state;
	rule("'topic': 't', 'partition': 1", "'error': 'KAFKA_STORAGE_ERROR'");
	json = ASK(PRODUCE);
	assert_int_equal(json_array_size(at(json, "responses")), 1);
	assert_int_equal(num_at(json, PRODUCED "0.errorCode"), KW_ERR_NONE);
	assert_int_equal(num_at(json, PRODUCED "1.errorCode"), KW_ERR_KAFKA_STORAGE_ERROR);
	assert_int_equal(num_at(json, PRODUCED "1.baseOffset"), -1);
	assert_end_offsets(1, 0);
	json = ASK(FETCH);
	assert_int_equal(num_at(json, FETCHED "0.highWatermark"), 1);
	assert_int_equal(num_at(json, FETCHED "1.errorCode"), KW_ERR_KAFKA_STORAGE_ERROR);
	rule("'api': 'Metadata', 'topicPattern': 't*', 'partition': 1", "'error': 'LEADER_NOT_AVAILABLE'");
	json = ASK("Metadata", 12, "{'topics': null}");
	assert_int_equal(num_at(json, "topics.0.partitions.0.leaderId"), 1);
	assert_int_equal(num_at(json, "topics.0.partitions.1.leaderId"), -1);
	rule("'api': 'Metadata', 'topicPattern': 'x*'", "'error': 'TOPIC_AUTHORIZATION_FAILED'");
	ASK("Metadata", 12, "{'topics': null}");
	assert_int_equal(get_num("/v1/rules/r", "hits"), 0);
	json = ASK("Metadata", 12, "{'topics': [{'name': 'new'}, {'name': 'x'}]}");
	assert_int_equal(num_at(json, "topics.1.errorCode"), KW_ERR_TOPIC_AUTHORIZATION_FAILED);
	control(200, "GET", "/v1/partitions/new/0", NULL);
	control(404, "GET", "/v1/partitions/x/0", NULL);
}

static void fetch_sessions_cannot_hide_a_partition(void **state)
{
	int session = (int)num_at(ASK(FETCH), "sessionId");

	(void)state;
	rule("'api': 'Fetch'", "'errorAfterApply': 'KAFKA_STORAGE_ERROR'");
	assert_int_equal(
		num_at(ASK("Fetch", 12, "{'sessionId': %d, 'sessionEpoch': 1}", session), FETCHED "1.errorCode"),
		KW_ERR_KAFKA_STORAGE_ERROR);
	rule("'partition': 1", "'error': 'KAFKA_STORAGE_ERROR'");
	assert_int_equal(num_at(ASK("Fetch", 12, "{'sessionId': %d, 'sessionEpoch': 2}", session), "errorCode"),
			 KW_ERR_FETCH_SESSION_ID_NOT_FOUND);
	assert_int_equal(num_at(ASK(FETCH), "sessionId"), 0);
}

static void a_record_is_named(void **state)
{
	(void)state;
	rule("'record': {'value': 'ba?'}", "'error': 'INVALID_RECORD'");
	assert_int_equal(num_at(ASK(PRODUCE), PRODUCED "1.recordErrors.0.batchIndex"), 1);
	assert_end_offsets(1, 0);
}

static void groups_and_transactions_are_told_apart(void **state)
{
	json_t *json;

	(void)state;
	rule("'group': 'b*'", "'error': 'GROUP_AUTHORIZATION_FAILED'");
	json = ASK("FindCoordinator", 4, "{'coordinatorKeys': ['a', 'b']}");
	assert_int_equal(num_at(json, "coordinators.0.errorCode"), KW_ERR_NONE);
	assert_int_equal(num_at(json, "coordinators.1.errorCode"), KW_ERR_GROUP_AUTHORIZATION_FAILED);
	assert_string_equal(str_at(json, "coordinators.1.key"), "b");
	assert_int_equal(num_at(ASK("FindCoordinator", 3, "{'key': 'b', 'keyType': 1}"), "errorCode"), KW_ERR_NONE);
	rule("'transactionalId': 'b'", "'error': 'PRODUCER_FENCED'");
	assert_int_equal(num_at(ASK("InitProducerId", 4, "{'transactionalId': 'b'}"), "errorCode"),
			 KW_ERR_PRODUCER_FENCED);
	assert_int_equal(num_at(ASK("InitProducerId", 4, "{'transactionalId': null}"), "errorCode"), KW_ERR_NONE);
}

static void conditions_match_or_do_not(void **state)
{
	static const struct {
		const char *match;
		int hits;
	} rows[] = {
		{"'fields': {'acks': -1, 'transactionalId': null}", 1},
		{"'fields': {'acks': 1}", 0},
		{"'fields': {'topicData.partitionData.index': {'min': 1}}", 1},
		{"'fields': {'topicData[*].partitionData[0].index': 1}", 0},
		{"'fields': {'topicData.name': '[s-u]'}", 1},
		{"'connection': 1", 1},
		{"'connection': 2", 0},
		{"'topicPattern': 'u*'", 0},
		{"'partition': 0, 'record': {'index': 1}", 0},
		{"'transactionalId': '*'", 0},
	};

	(void)state;
	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		rule(kw_sprintf(&run.arena, "'api': 'Produce', %s", rows[i].match), "'delay': 0");
		ASK(PRODUCE);
		if (get_num("/v1/rules/r", "hits") != rows[i].hits)
			fail_msg("%s", rows[i].match);
	}
}

static void the_response_can_contradict_the_log(void **state)
{
	json_t *json;

	(void)state;
	rule("'api': 'Produce', 'partition': 0", "'errorAfterApply': 'REQUEST_TIMED_OUT'");
	json = ASK(PRODUCE);
	assert_int_equal(num_at(json, PRODUCED "0.errorCode"), KW_ERR_REQUEST_TIMED_OUT);
	assert_int_equal(num_at(json, PRODUCED "1.errorCode"), KW_ERR_NONE);
	rule("'api': 'Produce'", "'ackWithoutApply': true");
	assert_int_equal(num_at(ASK(PRODUCE), PRODUCED "1.baseOffset"), 2);
	assert_end_offsets(1, 2);
	rule("'api': 'Produce', 'partition': 1",
	     "'set': {'responses.partitionResponses.baseOffset': 77}, 'throttle': 5,"
	     "'trickle': {'bytes': 7, 'ms': 0}, 'delayResponse': {'ms': 0, 'jitterMs': 2}");
	json = ASK(PRODUCE);
	assert_int_equal(num_at(json, PRODUCED "0.baseOffset"), 1);
	assert_int_equal(num_at(json, PRODUCED "1.baseOffset"), 77);
	assert_int_equal(num_at(json, "throttleTimeMs"), 5);
}

static void connections_end_before_or_after_applying(void **state)
{
	static const struct {
		const char *action;
		int applied;
		enum kc_fate fate;
	} rows[] = {
		{"'reset': true", 0, KC_RESET},
		{"'resetAfterApply': true", 1, KC_RESET},
		{"'loseResponse': true", 1, KC_CLOSED},
		{"'cut': 9", 1, KC_CLOSED},
		{"'cut': 0", 1, KC_CLOSED},
		{"'blackHole': true", 0, KC_CLOSED},
		{"'blackHoleResponse': true", 1, KC_CLOSED},
	};
	int applied = 0;

	(void)state;
	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		reconnect(1);
		rule("", rows[i].action);
		tell(&run, conn, PRODUCE);
		post("/v1/wait", "{'rule': 'r'}");
		if (strstr(rows[i].action, "blackHole"))
			assert_int_equal(kc_wait_close(conn, 0), KC_OPEN);
		control(200, "DELETE", "/v1/rules", NULL);
		assert_int_equal(kc_wait_close(conn, soon()), rows[i].fate);
		assert_false(kc_has_frame(conn));
		applied += rows[i].applied;
		assert_end_offsets(applied, 2 * applied);
	}
}

static void holds_end_on_release_or_removal(void **state)
{
	(void)state;
	rule("", "'hold': true");
	tell(&run, conn, PRODUCE);
	tell(&run, conn, PRODUCE);
	post("/v1/wait", "{'rule': 'r', 'held': 1}");
	assert_end_offsets(0, 0);
	post("/v1/release", "{'rule': 'r'}");
	keep(hear(&run, conn, "Produce", 9));
	post("/v1/wait", "{'rule': 'r', 'hits': 2}");
	assert_end_offsets(1, 2);
	rule("", "'holdResponse': true");
	keep(hear(&run, conn, "Produce", 9));
	tell(&run, conn, PRODUCE);
	post("/v1/wait", "{'topic': 't', 'partition': 1, 'endOffset': 6}");
	post("/v1/wait", "{'rule': 'r', 'held': 1}");
	kc_wait_close(conn, 0);
	assert_false(kc_has_frame(conn));
}

static void an_edit_counts_only_when_it_applies(void **state)
{
	const char *edited;

	(void)state;
	rule("'api': 'Fetch', 'times': 1",
	     "'edits': [{'edit': 'split', 'at': [2, 9]},"
	     "{'edit': 'crc', 'at': 'responses[0].partitions[0].records[0]', 'value': 0}]");
	ASK(FETCH);
	assert_int_equal(get_num("/v1/rules/r", "hits"), 0);
	ASK(PRODUCE);
	edited = str_at(ASK(FETCH), FETCHED "0.records");
	assert_string_not_equal(edited, str_at(ASK(FETCH), FETCHED "0.records"));
	assert_int_equal(get_num("/v1/rules/r", "hits"), 1);
	assert_int_equal(get_num("/v1/rules/r", "skipped"), 1);
}

/* A request with one entry in each list of targets. */
static void *one_target(const struct kw_struct *request, const struct kw_struct *response, int version)
{
	struct fb_target_list list = fb_target_list(request, response, version);
	void *value = request ? kw_new_array(request, 1, &run.arena) : memset(kw_alloc(&run.arena, 16), 0, 16);

	if (list.request)
		*(struct kw_arr *)kw_field_at(list.request, value) =
			(struct kw_arr){one_target(list.request->sub, list.response->sub, version), 1};
	return value;
}

static void assert_fails(int key, int version)
{
	void *body = one_target(kw_request(key)->root, kw_response(key)->root, version);
	char *text;

	if (key == KW_API_Produce)
		((struct kw_ProduceRequest *)body)->acks = 1;
	if (key == KW_API_AlterReplicaLogDirs) /* its topics are one level deeper than in the response */
		((struct kw_AlterReplicaLogDirsRequest *)body)->dirs.v = one_target(
			&kw_AlterReplicaLogDirsRequest_AlterReplicaLogDir_struct, kw_response(key)->root, version);
	text = json_dumps(keep(kw_to_json(kw_response(key), version, call(&run, conn, key, version, body), NULL)), 0);
	if (!strstr(text, kw_sprintf(&run.arena, "rrorCode\": %d", KW_ERR_KAFKA_STORAGE_ERROR)))
		fail_msg("%s v%d: %s", kw_api_name(key), version, text);
	free(text);
}

static void every_version_of_every_api_can_fail(void **state)
{
	const struct fb_api *api;

	(void)state;
	rule("", "'error': 'KAFKA_STORAGE_ERROR'");
	for (size_t i = 0; (api = fb_api_at(i)); i++) {
		reconnect(api->listeners & FB_ON_BROKER ? 1 : FB_CONTROLLER_ID);
		for (int version = api->min; version <= api->max; version++)
			assert_fails(api->key, version);
	}
}

static void rules_that_cannot_apply_are_rejected(void **state)
{
	static const char *const rows[][3] = {
		{"'api': 'Heartbeat', 'partition': 0", "'close': true", "partition: this condition cannot"},
		{"'api': 'Produce', 'fields': {'ack': 1}", "'close': true", "did you mean \"acks\""},
		{"'api': 'Produce', 'fields': {'acks': []}", "'close': true", "$.match.fields.acks: "},
		{"'api': 'Fetch', 'version': 4", "'set': {'sessionId': 1}", "$.action.set.sessionId: FetchResponse v4"},
		{"'api': 'Fetch'", "'ackWithoutApply': true", "$.action.ackWithoutApply: "},
		{"'api': 'SaslHandshake'", "'throttle': 1", "$.action.throttle: "},
		{"'api': 'Fetch'", "'edits': [{'edit': 'omit', 'at': 'nope'}]", "$.action.edits[0].at: "},
		{"", "'edits': [{'edit': 'nope'}]", "$.action.edits[0].edit: "},
		{"", "'loseResponse': true, 'cut': 1", "$.action.cut: cannot be combined"},
		{"", "'events': [{'stopNode': {'node': 3}}]", "$.action.events[0].stopNode.node: "},
	};

	(void)state;
	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		const char *body = kw_sprintf(&run.arena, "{'match': {%s}, 'action': {%s}}", rows[i][0], rows[i][1]);
		const char *error = str_at(control(400, "PUT", "/v1/rules/r", body), "error");

		if (!strstr(error, rows[i][2]))
			fail_msg("%s", error);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		SCRIPTED(one_partition_fails_alone),
		SCRIPTED(fetch_sessions_cannot_hide_a_partition),
		SCRIPTED(a_record_is_named),
		SCRIPTED(groups_and_transactions_are_told_apart),
		SCRIPTED(conditions_match_or_do_not),
		SCRIPTED(the_response_can_contradict_the_log),
		SCRIPTED(connections_end_before_or_after_applying),
		SCRIPTED(holds_end_on_release_or_removal),
		SCRIPTED(an_edit_counts_only_when_it_applies),
		SCRIPTED(every_version_of_every_api_can_fail),
		SCRIPTED(rules_that_cannot_apply_are_rejected),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
