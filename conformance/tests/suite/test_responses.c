/* The checks that apply to every response: invariants, version differences, secrets and harm. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "conformance/base/portable.h"
#include "conformance/base/registration_layout.h"
#include "lib/client/lease/run_name.h"
#include "conformance/run/result/redact.h"
#include "conformance/suite/invariant.h"

/* Parses JSON written with single quotes. */
__attribute__((format(printf, 1, 2))) static json_t *parse(const char *format, ...)
{
	char text[1000];
	json_t *json;
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof text, format, args);
	va_end(args);
	for (char *quote = text; (quote = strchr(quote, '\''));)
		*quote = '"';
	json = json_loads(text, 0, NULL);
	if (!json)
		fail_msg("not JSON: %s", text);
	return json;
}

static void assert_json_take(json_t *actual, const char *expected)
{
	json_t *wanted = parse("%s", expected);

	if (!json_equal(actual, wanted))
		fail_msg("got %s", json_dumps(actual, 0));
	json_decref(actual);
	json_decref(wanted);
}

/* The response passes through the codec, which fills in defaults and builds batches. */
static bool violates(const char *name, int api, const char *response_format, const char *part)
{
	const struct cf_invariant *invariant = cf_invariants;
	const struct kw_msg *message = kw_response(api);
	struct cf_sent_request request = {api, message->versions.max,
					  .body = parse("{'topics': [{'name': 't'}], 'groups': [{'groupId': 'g'}]}")};
	json_t *given = parse(response_format, part), *response;
	struct kt_err err = {0};
	struct kw_arena arena;
	void *decoded;

	while (!strstr(invariant->id, name))
		invariant++;
	kw_arena_init(&arena, 0);
	assert_int_equal(kw_from_json(message, request.version, given, &arena, &decoded, &err), 0);
	response = kw_to_json(message, request.version, decoded, &err);
	assert_non_null(response);
	cf_invariant_check(invariant, &request, response, &err);
	kw_arena_fini(&arena);
	json_decref(request.body);
	json_decref(given);
	json_decref(response);
	return err.code != 0;
}

#define FETCH(fields) "{'responses': [{'partitions': [{'highWatermark': 2, " fields "}]}]}"

static const struct {
	const char *invariant;
	int api;
	const char *response, *good, *bad[3];
} examples[] = {
	{"complete", KW_API_CreateTopics, "{'topics': [%s]}", "{'name': 't'}", {"", "{'name': 't'}, {'name': 'u'}"}},
	{"throttle", KW_API_Metadata, "{'throttleTimeMs': %s}", "0", {"-1"}},
	{"produce",
	 KW_API_Produce,
	 "{'responses': [{'partitionResponses': [{%s}]}]}",
	 "'errorCode': 2, 'baseOffset': -1",
	 {"'baseOffset': -1", "'recordErrors': [{}]"}},
	{"watermarks", KW_API_Fetch, FETCH("'logStartOffset': 1, 'lastStableOffset': %s"), "0", {"-1"}},
	{"watermarks", KW_API_Fetch, FETCH("'logStartOffset': 1, 'lastStableOffset': %s"), "3", {"-1"}},
	{"watermarks", KW_API_Fetch, FETCH("'logStartOffset': %s, 'lastStableOffset': 2"), "2", {"-1", "3"}},
	{"batches",
	 KW_API_Fetch,
	 FETCH("'records': {'batches': [{'records': [{}]}, {'records': [{}], %s}]}"),
	 "'baseOffset': 2",
	 {"'baseOffset': 0", "'baseOffset': 1, 'crc': 1"}},
	{"offsets", KW_API_ListOffsets, "{'topics': [{'partitions': [{%s}]}]}", "", {"'timestamp': 5", "'offset': -2"}},
	{"brokers", KW_API_Metadata, "{'controllerId': 0, 'brokers': [%s]}", "{}", {"", "{}, {}"}},
	{"partitions",
	 KW_API_Metadata,
	 "{'topics': [{'partitions': [{'replicaNodes': [0], %s}]}]}",
	 "'isrNodes': [0]",
	 {"'isrNodes': [1]", "'leaderId': 1", "'partitionIndex': 1"}},
	{"configs",
	 KW_API_DescribeConfigs,
	 "{'results': [{'configs': [%s]}]}",
	 "{'isSensitive': true, 'value': null}",
	 {"{'isSensitive': true, 'value': 'x'}", "{}, {}"}},
	{"created-configs", KW_API_CreateTopics, "{'topics': [{'configs': [{'configSource': %s}]}]}", "0", {"-1"}},
	{"described-configs",
	 KW_API_DescribeConfigs,
	 "{'results': [{'configs': [{%s}]}]}",
	 "'configSource': 5",
	 {"'configSource': -1", "'configSource': 5, 'configType': -1"}},
	{"fetched-groups", KW_API_OffsetFetch, "{'groups': [{'groupId': '%s'}]}", "g", {"", "h"}},
	{"leader",
	 KW_API_JoinGroup,
	 "{'leader': 'a', 'memberId': 'a', 'members': [%s]}",
	 "{'memberId': 'a'}",
	 {"", "{'memberId': 'b'}"}},
	{"errors.Produce", KW_API_Produce, "{'responses': [{'partitionResponses': [{'errorCode': %s}]}]}", "7", {"74"}},
	{"errors.Fetch", KW_API_Fetch, "{'responses': [{'partitions': [{'errorCode': %s}]}]}", "6", {"5"}},
	{"errors.JoinGroup", KW_API_JoinGroup, "{'errorCode': %s}", "14", {"7"}},
	{"errors.SyncGroup", KW_API_SyncGroup, "{'errorCode': %s}", "16", {"14"}},
	{"errors.ConsumerGroupHeartbeat", KW_API_ConsumerGroupHeartbeat, "{'errorCode': %s}", "14", {"7"}},
	{"errors.OffsetCommit", KW_API_OffsetCommit, "{'topics': [{'partitions': [{'errorCode': %s}]}]}", "7", {"6"}},
	{"errors.EndTxn", KW_API_EndTxn, "{'errorCode': %s}", "51", {"7"}},
	{"errors.TxnOffsetCommit",
	 KW_API_TxnOffsetCommit,
	 "{'topics': [{'partitions': [{'errorCode': %s}]}]}",
	 "7",
	 {"6"}},
};

static void every_invariant_can_pass_and_fail(void **state)
{
	const struct cf_invariant *untested = cf_invariants;

	(void)state;
	for (size_t i = 0; i < sizeof examples / sizeof *examples; i++) {
		/* The examples are in the order of the invariants, and an invariant may have several. */
		if (untested->id && !strcmp(untested->id + strlen("invariants."), examples[i].invariant))
			untested++;
		while (untested->id && !untested->check) /* see test_fetches.c and test_lost_records.sh */
			untested++;
		assert_false(violates(examples[i].invariant, examples[i].api, examples[i].response, examples[i].good));
		for (size_t k = 0; k < 3 && examples[i].bad[k]; k++)
			if (!violates(examples[i].invariant, examples[i].api, examples[i].response, examples[i].bad[k]))
				fail_msg("%s accepts %s", examples[i].invariant, examples[i].bad[k]);
	}
	assert_null(untested->id);
}

static void complete_compares_only_named_items(void **state)
{
	static const struct {
		int api;
		bool is_complete;
		const char *request, *response;
	} rows[] = {
		{KW_API_DeleteTopics, false, "{'topicNames': ['t', 'u']}", "{'responses': [{'name': 't'}]}"},
		{KW_API_DeleteTopics, true, "{'topics': [{'name': null, 'topicId': 'x'}]}",
		 "{'responses': [{'name': 't'}]}"},
		{KW_API_Metadata, false, "{'topics': [{'name': 't'}]}", "{'topics': [{'name': 'u'}]}"},
		{KW_API_Metadata, true, "{'topics': []}", "{'topics': [{'name': 'u'}]}"},
		{KW_API_OffsetFetch, true, "{'topics': null}", "{'topics': [{'name': 'u', 'partitions': [{}]}]}"},
		{KW_API_CreateTopics, false, "{'topics': []}", "{'topics': [{'name': 'u'}]}"},
		{KW_API_AlterReplicaLogDirs, false, "{'dirs': [{'topics': [{'name': 't', 'partitions': [0]}]}]}", "{}"},
		{KW_API_AlterReplicaLogDirs, true,
		 "{'dirs': [{'topics': [{'name': {'hex': 'ff'}, 'partitions': [0]}]}]}",
		 "{'results': [{'topicName': '?', 'partitions': [{'partitionIndex': 0}]}]}"},
		{KW_API_LeaveGroup, false, "{'members': [{}, {}]}", "{'members': [{}]}"},
		{KW_API_LeaveGroup, true, "{'members': [{}, {}]}", "{'members': [{}, {}]}"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		struct cf_sent_request request = {rows[i].api, 0, .body = parse("%s", rows[i].request)};
		json_t *response = parse("%s", rows[i].response);

		if (!cf_invariant_check(cf_invariants, &request, response, &(struct kt_err){0}) != rows[i].is_complete)
			fail_msg("wrong result for %s and %s", rows[i].request, rows[i].response);
		json_decref(request.body);
		json_decref(response);
	}
}

static void patterns_lose_only_fields_of_other_versions(void **state)
{
	json_t *pattern = parse("{'baseOffset': 1, 'recordErrors': [], 'misspelt': 1}");

	(void)state;
	cf_adapt_pattern(kw_response(KW_API_Produce)->root, 8, NULL, pattern);
	assert_int_equal(json_object_size(pattern), 3);
	cf_adapt_pattern(kw_response(KW_API_Produce)->root, 7, NULL, pattern);
	assert_json_take(pattern, "{'baseOffset': 1, 'misspelt': 1}");
}

#define ID "BBBBBBBBBBBBBBBBBBBBBA"

/* expected is the ported body, or the name of the field that does not fit. */
static void assert_ported(int api, int version, bool lossy, const char *portable, const char *expected)
{
	struct cf_port port = {.api = api, .version = version, .topic_ids = parse("{'t': '" ID "'}"), .lossy = lossy};
	json_t *body = parse("%s", portable);
	const char *misfit = cf_port_request(&port, body);

	json_decref(port.topic_ids);
	assert_json_take(misfit ? json_pack("[s]", misfit) : json_incref(body), expected);
	json_decref(body);
}

static void requests_take_the_form_of_their_version(void **state)
{
	(void)state;
	assert_ported(KW_API_OffsetFetch, 7, false, "{'groupId': 'g', 'topics': null}",
		      "{'groupId': 'g', 'topics': null}");
	assert_ported(KW_API_OffsetFetch, 10, false, "{'groupId': 'g', 'topics': [{'name': 't'}]}",
		      "{'groups': [{'groupId': 'g', 'topics': [{'topicId': '" ID "'}]}]}");
	assert_ported(KW_API_FindCoordinator, 4, false, "{'key': 'g'}", "{'coordinatorKeys': ['g']}");
	assert_ported(KW_API_LeaveGroup, 3, false, "{'memberId': 'm'}", "{'members': [{'memberId': 'm'}]}");
	assert_ported(KW_API_DeleteTopics, 6, false, "{'topicNames': ['t']}", "{'topics': [{'name': 't'}]}");
	assert_ported(KW_API_JoinGroup, 0, false, "{'rebalanceTimeoutMs': 5, 'groupInstanceId': null}", "{}");
}

static void requests_keep_their_meaning(void **state)
{
	(void)state;
	assert_ported(KW_API_JoinGroup, 4, false, "{'groupInstanceId': 'i'}", "['groupInstanceId']");
	assert_ported(KW_API_OffsetFetch, 1, false, "{'topics': null}", "['topics']");
	assert_ported(KW_API_Fetch, 13, false, "{'topics': [{'topic': 'unknown'}]}", "['topic']");
	assert_ported(KW_API_UpdateFeatures, 0, true, "{'featureUpdates': [{'upgradeType': 2}]}",
		      "{'featureUpdates': [{}]}");
	assert_ported(KW_API_UpdateFeatures, 0, true, "{'validateOnly': true}", "['validateOnly']");
}

static void responses_gain_the_portable_members(void **state)
{
	struct cf_port port = {.api = KW_API_OffsetFetch, .version = 10, .batched = true};
	json_t *body = parse("{'groups': [{'errorCode': 16, 'topics': [{'topicId': '" ID "'}]}]}");

	(void)state;
	port.topic_ids = parse("{'t': '" ID "'}");
	cf_port_response(&port, body);
	json_object_del(body, "groups");
	assert_json_take(body, "{'errorCode': 16, 'topics': [{'topicId': '" ID "', 'name': 't'}]}");
	json_decref(port.topic_ids);
}

static void secrets_are_masked_everywhere(void **state)
{
	(void)state;
	assert_json_take(cf_redact_take(parse("[{'isSensitive': true, 'value': 'abcd'}, 'got abcd.', '056162636400']")),
			 "[{'isSensitive': true, 'value': '****'}, 'got ****.', '052a2a2a2a00']");
	assert_json_take(cf_redact_take(parse("[{'sasl.jaas.config': 'LoginModule required pw=\\'xyz\\''}, "
					      "'LoginModule required pw=\\\\\\'x...']")),
			 "[{'sasl.jaas.config': '*****************************'}, '***************************...']");
}

static void only_generated_names_belong_to_runs(void **state)
{
	char run[KC_RUN_NAME_SIZE], name[64];

	(void)state;
	kc_run_name_new(run);
	snprintf(name, sizeof name, "team-%s-1", run);
	assert_true(kc_created_by_run(name, "team-"));
	assert_false(kc_created_by_run(name, "kassay-"));
	assert_false(kc_created_by_run("team-", "team-"));
	assert_false(kc_created_by_run("team-000000000000-1", "team-"));
	assert_false(kc_created_by_run("team-202401011200-1", "team-"));
}

/* Broker 7 has the static configs a=1 and b, which is sensitive. */
static void registrations_are_decoded_with_and_without_is_sensitive(void **state)
{
	static const uint8_t head[] = {0, 0, 0, 7, [29] = 1, 1, 0, 1, 0, 1, 2};
	static const struct {
		uint8_t n, bytes[16];
	} fields[] = {{12, {3, 2, 'a', 2, '1', 0, 0, 2, 'b', 0, 1, 0}}, {10, {3, 2, 'a', 2, '1', 0, 2, 'b', 0, 0}}};
	json_t *expected = parse("[{'name': 'a', 'value': '1'}, {'name': 'b', 'value': null}]"), *configs;
	uint8_t record[sizeof head + sizeof *fields];
	int32_t broker = 0;

	(void)state;
	memcpy(record, head, sizeof head);
	for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
		int32_t size = (int32_t)sizeof head + 1 + fields[i].n;

		memcpy(record + sizeof head, &fields[i], sizeof *fields);
		configs = cf_registration_record_decode((struct kw_bytes){record, size}, 5, &broker);
		assert_true(json_equal(configs, expected));
		assert_int_equal(broker, 7);
		json_decref(configs);
		while (size-- > 0)
			assert_null(cf_registration_record_decode((struct kw_bytes){record, size}, 5, &broker));
	}
	json_decref(expected);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_invariant_can_pass_and_fail),
		cmocka_unit_test(complete_compares_only_named_items),
		cmocka_unit_test(patterns_lose_only_fields_of_other_versions),
		cmocka_unit_test(requests_take_the_form_of_their_version),
		cmocka_unit_test(requests_keep_their_meaning),
		cmocka_unit_test(responses_gain_the_portable_members),
		cmocka_unit_test(registrations_are_decoded_with_and_without_is_sensitive),
		cmocka_unit_test(secrets_are_masked_everywhere),
		cmocka_unit_test(only_generated_names_belong_to_runs),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
