/* Which differences between two responses count, and the expectations that show them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conformance/base/match.h"
#include "conformance/base/vars.h"
#include "conformance/diff/compare.h"
#include "conformance/diff/sequence.h"
#include "conformance/diff/view.h"

#define PARTITION(members) "{'responses': [{'partitions': [{'partitionIndex': 0, " members "}]}]}"
#define RECORD(offset, value) "{'offset': " #offset ", 'value': " #value ", 'headers': []}"

static const struct {
	const char *api, *a, *b;
	const char *cause; /* NULL if both are correct */
} rows[] = {
	{"JoinGroup", "{'memberId': 'x', 'leader': 'x', 'generationId': 1}",
	 "{'memberId': 'y', 'leader': 'y', 'generationId': 7}", NULL},
	{"JoinGroup", "{'memberId': 'x', 'leader': 'x'}", "{'memberId': 'y', 'leader': ''}", "JoinGroup leader"},
	{"JoinGroup", "{'errorCode': 25, 'memberId': 'x'}", "{'errorCode': 25, 'memberId': ''}", NULL},
	{"Heartbeat", "{'errorCode': 27}", "{'errorCode': 0}", "Heartbeat expected REBALANCE_IN_PROGRESS, got NONE"},
	{"DeleteGroups", "{'results': [{'groupId': 'a', 'errorCode': 68, 'errorMessage': 'x'}, {'groupId': 'b'}]}",
	 "{'results': [{'groupId': 'b'}, {'groupId': 'a', 'errorCode': 68, 'errorMessage': 'y'}]}", NULL},
	{"DeleteGroups", "{'results': [{'groupId': 'a'}, {'groupId': 'b'}]}", "{'results': [{'groupId': 'b'}]}",
	 "DeleteGroups results"},
	{"ListGroups", "{'groups': []}", "{'groups': [{'groupId': 'other'}, {'groupId': 'kassay-run-01-group'}]}",
	 NULL},
	{"ListGroups", "{'groups': [{'groupId': 'other'}]}", "{'groups': [{'groupId': 'kassay-run-0-group'}]}",
	 "ListGroups groups"},
	{"OffsetFetch", "{'metadata': ''}", "{'metadata': null}", NULL},
	{"OffsetFetch", "{'metadata': '$x'}", "{'metadata': ''}", "OffsetFetch metadata"},
	{"Produce", "{'logAppendTimeMs': 1800000000005}", "{'logAppendTimeMs': 1800000000006}", NULL},
	{"Produce", "{'logAppendTimeMs': 1700000000000}", "{'logAppendTimeMs': -1}", NULL},
	{"Fetch", PARTITION("'lastStableOffset': 2, 'nextOffset': 1, 'batchCount': 1, 'records': [" RECORD(0, 'a') "]"),
	 PARTITION("'lastStableOffset': 2, 'nextOffset': 2, 'batchCount': 2, "
		   "'records': [" RECORD(0, 'a') ", " RECORD(1, 'b') "]"),
	 "Fetch limit"},
	{"Produce", "{'logAppendTimeMs': 1800000000005}", "{'logAppendTimeMs': -1}", "Produce logAppendTimeMs"},
	{"Fetch", PARTITION("'nextOffset': 2, 'records': [" RECORD(0, 'a') ", " RECORD(1, 'b') "]"),
	 PARTITION("'nextOffset': 1, 'records': [" RECORD(0, 'a') "]"), NULL},
	{"Fetch", PARTITION("'nextOffset': 2, 'records': [" RECORD(0, 'a') ", " RECORD(1, 'b') "]"),
	 PARTITION("'nextOffset': 2, 'records': [" RECORD(1, 'b') "]"), "Fetch records"},
	{"Fetch", PARTITION("'nextOffset': 1, 'records': [" RECORD(0, 'a') "]"),
	 PARTITION("'nextOffset': -1, 'records': []"), "Fetch records"},
	{"Fetch", PARTITION("'nextOffset': 1, 'batchCount': 1, 'records': [" RECORD(0, 'a') "]"),
	 PARTITION("'nextOffset': 2, 'batchCount': 1, 'records': [" RECORD(0, 'a') ", " RECORD(1, 'b') "]"), NULL},
	{"Fetch", PARTITION("'nextOffset': 1, 'batchCount': 1, 'records': [" RECORD(0, 'a') "]"),
	 PARTITION("'nextOffset': 2, 'batchCount': 2, 'records': [" RECORD(0, 'a') ", " RECORD(1, 'b') "]"),
	 "Fetch records"},
	{"Fetch", PARTITION("'nextOffset': 1, 'records': [" RECORD(0, null) "]"),
	 PARTITION("'nextOffset': 1, 'records': [{'offset': 0, 'value': '', 'headers': []}]"), "Fetch value"},
};

struct side {
	struct cf_run run;
	struct cf_outcome out;
	json_t *view;
};

static void view_side(struct side *side, const struct cf_target *target, const char *api, const char *body)
{
	struct cf_viewer viewer = {.run = &side->run, .other = target, .ids = json_object(), .scope = "", .step = 1};

	cf_run_init(&side->run, target, &cf_no_instance, "run", 0);
	side->out = (struct cf_outcome){
		.answered = true, .subject = cf_json("%s", body), .evidence = json_pack("{s:s}", "api", api)};
	side->view = cf_view(&viewer, &side->out);
	json_decref(viewer.ids);
}

static bool meets(const struct side *side, json_t *expect)
{
	struct kt_err err = {0};
	json_t *pattern = cf_expand(cf_object_member(expect, "body"), side->run.session.vars, &err);
	bool met;

	assert_non_null(pattern);
	if (json_object_get(expect, "error"))
		json_object_set_new(pattern, "errorCode", cf_error_pattern(json_object_get(expect, "error"), &err));
	met = cf_match(pattern, side->out.subject, NULL);
	json_decref(pattern);
	return met;
}

static void only_promised_differences_count(void **state)
{
	const struct cf_profile profile = {.topicPrefix = "kassay-"};
	const struct cf_target target = {.profile = &profile};

	(void)state;
	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		struct side sides[CF_SIDES];
		json_t *differences, *expect;

		view_side(&sides[CF_A], &target, rows[i].api, rows[i].a);
		view_side(&sides[CF_B], &target, rows[i].api, rows[i].b);
		differences = cf_compare(rows[i].api, sides[CF_A].view, sides[CF_B].view);
		expect = cf_expectation(rows[i].api, sides[CF_A].view, sides[CF_B].view, rows[i].cause, false);
		assert_int_equal(json_array_size(differences), rows[i].cause != NULL);
		assert_string_equal(cf_text(json_array_get(differences, 0), "cause"),
				    rows[i].cause ? rows[i].cause : "");
		assert_true(meets(&sides[CF_A], expect));
		assert_int_equal(meets(&sides[CF_B], expect), !rows[i].cause);
		json_decref(differences);
		json_decref(expect);
		for (int side = 0; side < CF_SIDES; side++) {
			json_decref(sides[side].view);
			cf_outcome_fini(&sides[side].out);
			cf_run_fini(&sides[side].run);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(only_promised_differences_count)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
