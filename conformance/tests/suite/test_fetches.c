/* The invariants that compare a Fetch response with its request and its session. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "conformance/suite/fetch_limits.h"

enum { VERSION = 12, EXCHANGES = 3 };

#define WANTS(fields) "'topics': [{'topic': 't', 'partitions': [{" fields "}]}]"
#define GETS(fields) "'responses': [{'topic': 't', 'partitions': [{" fields "}]}]"
#define ONE_BATCH "'records': {'batches': [{'records': [{}]}]}"
#define TWO_BATCHES "'records': {'batches': [{'records': [{}]}, {'baseOffset': 1, 'records': [{}]}]}"
#define AT_END WANTS("'fetchOffset': 5"), GETS("'highWatermark': 5")
#define SESSION "'sessionId': 7"
#define OPENS_SESSION "'sessionEpoch': 0, " WANTS("'partitionMaxBytes': 100"), SESSION ", " GETS("")

/* Each has the members of a JSON object, with single quotes. */
struct exchange {
	const char *request, *response;
};

struct example {
	const char *name;
	struct exchange exchanges[EXCHANGES]; /* the last one is checked */
	int elapsed_ms;
	bool may_roll;
};

/* The codec fills in defaults and builds batches. A later member replaces an earlier one. */
static json_t *message(const struct kw_msg *type, const char *defaults, const char *members)
{
	struct kt_err err = {0};
	struct kw_arena arena;
	char text[1000];
	void *decoded;

	snprintf(text, sizeof text, "{%s, %s}", defaults, members);
	for (char *quote = text; (quote = strchr(quote, '\''));)
		*quote = '"';
	json_t *given = json_loads(text, 0, NULL);

	assert_non_null(given);
	kw_arena_init(&arena, 0);
	assert_int_equal(kw_from_json(type, VERSION, given, &arena, &decoded, &err), 0);
	json_t *json = kw_to_json(type, VERSION, decoded, &err);

	kw_arena_fini(&arena);
	json_decref(given);
	return json;
}

static void expect(void (*check)(const struct cf_fetch *, struct kt_err *), bool is_violated,
		   const struct example *examples)
{
	for (const struct example *example = examples; example->name; example++) {
		struct cf_fetch seen = {.elapsed_ms = example->elapsed_ms, .may_roll = example->may_roll};
		struct cf_fetches fetches = {0};
		const struct cf_fetch *fetch = NULL;
		struct kt_err why = {0};

		for (size_t i = 0; i < EXCHANGES && example->exchanges[i].request; i++) {
			const struct exchange *x = &example->exchanges[i];
			json_t *body =
				message(kw_request(KW_API_Fetch), "'minBytes': 99, 'maxWaitMs': 500", x->request);
			json_t *response = message(kw_response(KW_API_Fetch), "'errorCode': 0", x->response);

			fetch = cf_fetches_add(&fetches, seen,
					       &(struct cf_sent_request){.version = VERSION, .body = body}, response);
			json_decref(body);
			json_decref(response);
		}
		if (fetch)
			check(fetch, &why);
		cf_fetches_clear(&fetches);
		if ((why.code != KT_OK) != is_violated)
			fail_msg("%s: %s", example->name, is_violated ? "accepted" : why.text);
	}
}

static void only_one_batch_may_exceed_a_limit(void **state)
{
	static const struct example within[] = {
		{"one batch", .exchanges = {{"'maxBytes': 1, " WANTS(""), GETS(ONE_BATCH)}}},
		{"a raised limit", .exchanges = {{OPENS_SESSION},
						 {"'sessionEpoch': 1, " WANTS("'partitionMaxBytes': 999"),
						  SESSION ", " GETS(TWO_BATCHES)}}},
		{"a missed request",
		 .exchanges = {{OPENS_SESSION}, {"'sessionEpoch': 2", SESSION ", " GETS(TWO_BATCHES)}}},
		{0},
	};
	static const struct example beyond[] = {
		{"partitionMaxBytes", .exchanges = {{WANTS("'partitionMaxBytes': 100"), GETS(TWO_BATCHES)}}},
		{"maxBytes", .exchanges = {{"'maxBytes': 100, " WANTS("'partitionMaxBytes': 999"), GETS(TWO_BATCHES)}}},
		{"the session's limit", .exchanges = {{OPENS_SESSION},
						      {"'sessionEpoch': 1", SESSION},
						      {"'sessionEpoch': 2", SESSION ", " GETS(TWO_BATCHES)}}},
		{0},
	};

	(void)state;
	expect(cf_check_fetch_limits, false, within);
	expect(cf_check_fetch_limits, true, beyond);
}

static void an_early_response_is_found(void **state)
{
	static const struct example examples[] = {
		{"an empty log", {{WANTS(""), GETS("")}}, .elapsed_ms = 249},
		{"the end of a log", {{AT_END}, {AT_END}}, .may_roll = true},
		{"too few bytes", .exchanges = {{WANTS(""), GETS("'highWatermark': 1, " ONE_BATCH)}}},
		{"an open transaction",
		 .exchanges = {{"'isolationLevel': 1, " WANTS(""), GETS("'highWatermark': 5, 'lastStableOffset': 0")}}},
		{"an idle session", .exchanges = {{OPENS_SESSION}, {"'sessionEpoch': 1", SESSION}}},
		{0},
	};

	(void)state;
	expect(cf_check_fetch_wait, true, examples);
}

static void kafkas_reasons_to_respond_are_accepted(void **state)
{
	static const struct example examples[] = {
		{"half of the wait", {{WANTS(""), GETS("")}}, .elapsed_ms = 250},
		{"a short wait", .exchanges = {{"'maxWaitMs': 10, " WANTS(""), GETS("")}}},
		{"enough bytes", .exchanges = {{WANTS(""), GETS("'highWatermark': 2, " TWO_BATCHES)}}},
		{"maxBytes", .exchanges = {{"'maxBytes': 9, " WANTS(""), GETS("'highWatermark': 1, " ONE_BATCH)}}},
		{"an older segment", .exchanges = {{WANTS(""), GETS("'highWatermark': 2, " ONE_BATCH)}}},
		{"a new segment", {{WANTS(""), GETS("'highWatermark': 1, " ONE_BATCH)}}, .may_roll = true},
		{"an end that has just advanced", .exchanges = {{WANTS(""), GETS("'highWatermark': 4")}, {AT_END}}},
		{"an error", .exchanges = {{WANTS(""), "'errorCode': 70, " GETS("")}}},
		{"a partition's error", .exchanges = {{WANTS(""), GETS("'errorCode': 6")}}},
		{"a read replica", .exchanges = {{WANTS(""), GETS("'preferredReadReplica': 2")}}},
		{"a divergence", .exchanges = {{WANTS(""), GETS("'divergingEpoch': {'epoch': 0, 'endOffset': 0}")}}},
		{"a follower", .exchanges = {{"'replicaId': 2, " WANTS(""), GETS("")}}},
		{"a quota", .exchanges = {{OPENS_SESSION}, {"'sessionEpoch': 1", "'throttleTimeMs': 9, " SESSION}}},
		{"an unknown session", .exchanges = {{"'sessionEpoch': 1, " WANTS(""), SESSION ", " GETS("")}}},
		{"an emptied session",
		 .exchanges = {{OPENS_SESSION},
			       {"'sessionEpoch': 1, 'forgottenTopicsData': [{'topic': 't', 'partitions': [0]}]",
				SESSION}}},
		{0},
	};

	(void)state;
	expect(cf_check_fetch_wait, false, examples);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_one_batch_may_exceed_a_limit),
		cmocka_unit_test(an_early_response_is_found),
		cmocka_unit_test(kafkas_reasons_to_respond_are_accepted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
