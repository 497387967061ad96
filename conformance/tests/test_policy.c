#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>
#include <string.h>

#include "conformance/run/runner/runner.h"

static struct cf_expected_failure expected[] = {
	{.glob = "records.crc.*", .message = "step 1 produce: errorCode", .why = "issue 7"},
	{.glob = "records.lenient", .message = "only allowed", .why = "issue 8"},
	{.glob = "old.length", .message = "step 4 send: records.length: expected 2000, got 4", .why = "old"},
	{.glob = "old.lenient", .message = "only allowed, and --strict asks for the right answer: x", .why = "old"},
	{.glob = "old.message", .message = "step 1 produce: errorMessage: expected a text", .why = "old"},
	{.glob = "old.word", .message = "step 1 produce: errorMessage: expected a text like \"rejected\"", .why = ""},
	{.glob = "old.silent", .message = "step 1 send: expected an answer, got", .why = "old"},
};

static void check(const char *verdict, const char *level, const char *id, const char *reason, bool strict,
		  const char *wanted, const char *wanted_reason)
{
	struct cf_profile profile = {.failures = expected, .nfailures = sizeof expected / sizeof *expected};
	json_t *row = json_pack("{s:s, s:s, s:s, s:s, s:s, s:s}", "id", id, "case", id, "verdict", verdict, "level",
				level, "reason", reason, "alternative", "other way");

	json_object_set_new(row, "harmless", json_boolean(strcmp(level, "should") == 0));
	cf_policy(row, &profile, strict);
	assert_string_equal(cf_text(row, "verdict"), wanted);
	assert_string_equal(cf_text(row, "reason"), wanted_reason);
	json_decref(row);
}

static void other_wording_excuses_no_earlier_step(void **state)
{
	const struct cf_expected_failure failure = {
		.message = "step 2 produce: errorMessage: expected a text like \"rejected\""};

	(void)state;
	for (int step = 1; step <= 3; step++) {
		json_t *row = json_pack("{s:s, s:o}", "kind", "wrong-value", "reason",
					json_sprintf("step %d produce: baseOffset: expected 0, got 7", step));

		assert_int_equal(cf_policy_is_failure(row, &failure), step >= 2);
		json_decref(row);
	}
}

static void levels_weigh(void **state)
{
	(void)state;
	check("fail", "must", "a.b", "why", false, "fail", "why");
	check("fail", "should", "a.b", "why", false, "pass-lenient", "should: why");
	check("fail", "should", "a.b", "why", true, "fail", "why");
	check("fail", "may", "a.b", "why", true, "pass", "may: why");
	check("fail", "observe", "a.b", "why", true, "pass", "observe: why");
	check("pass-lenient", "must", "a.b", "", false, "pass-lenient", "");
	check("pass-lenient", "must", "a.b", "", true, "fail",
	      "--strict rejects a response that is only tolerated: other way");
	check("pass-lenient", "should", "a.b", "", true, "fail",
	      "--strict rejects a response that is only tolerated: other way");
	check("inconclusive", "should", "a.b", "why", false, "inconclusive", "why");
}

/* What is only recorded never is red, and so no better answer can be worse than another. */
static void a_better_answer_is_not_worse(void **state)
{
	(void)state;
	check("pass-lenient", "may", "a.b", "other way", true, "pass-lenient", "other way");
	check("pass-lenient", "observe", "a.b", "other way", true, "pass-lenient", "other way");
	check("pass-lenient", "observe", "a.b", "other way", false, "pass-lenient", "other way");
}

static void former_wordings_match(void **state)
{
	(void)state;
	check("fail", "must", "old.length", "step 4 send: records.bytes: expected 1500, got 1", false, "xfail",
	      "step 4 send: records.bytes: expected 1500, got 1 (old)");
	check("fail", "must", "old.message", "step 1 produce: recordErrors: expected 2", false, "xfail",
	      "step 1 produce: recordErrors: expected 2 (old)");
	check("pass", "must", "old.word", "", false, "pass", "");
	check("pass-lenient", "must", "old.lenient", "other way", true, "xfail",
	      "--strict rejects a response that is only tolerated: other way (old)");
	check("fail", "must", "old.silent", "step 1 send: expected a response, but none came", false, "xfail",
	      "step 1 send: expected a response, but none came (old)");
	check("fail", "must", "old.silent", "step 2 send: expected a response, but none came", false, "fail",
	      "step 2 send: expected a response, but none came; the profile expects \"step 1 send: "
	      "expected an answer, got\" as the failure reason");
}

static void expected_failures(void **state)
{
	(void)state;
	check("fail", "must", "records.crc.x", "step 1 produce: errorCode: no", false, "xfail",
	      "step 1 produce: errorCode: no (issue 7)");
	check("fail", "must", "records.crc.x", "step 2 endOffset: no", false, "fail",
	      "step 2 endOffset: no; the profile expects \"step 1 produce: errorCode\" as the failure reason");
	check("pass", "must", "records.crc.x", "", false, "xpass",
	      "the case passed, but the profile expects it to fail (issue 7)");
	check("unsupported", "must", "records.crc.x", "no", false, "unsupported", "no");
	check("pass", "must", "records.other", "", false, "pass", "");
	check("inconclusive", "must", "records.crc.x", "gone", true, "inconclusive", "gone");
}

/* One profile serves who is strict and who is not: what is expected is what was found, not what it weighs. */
static void expected_failures_of_less_than_a_must(void **state)
{
	static const char *const levels[] = {"should", "may", "observe"};

	(void)state;
	for (size_t i = 0; i < sizeof levels / sizeof *levels; i++)
		for (int strict = 0; strict < 2; strict++)
			check("fail", levels[i], "records.crc.x", "step 1 produce: errorCode: no", strict, "xfail",
			      "step 1 produce: errorCode: no (issue 7)");
	check("fail", "should", "records.crc.x", "step 2: no", true, "fail",
	      "step 2: no; the profile expects \"step 1 produce: errorCode\" as the failure reason");
	check("fail", "should", "records.crc.x", "step 2: no", false, "pass-lenient",
	      "should: step 2: no; the profile expects \"step 1 produce: errorCode\" as the failure reason");
	check("fail", "observe", "records.crc.x", "step 2: no", true, "pass",
	      "observe: step 2: no; the profile expects \"step 1 produce: errorCode\" as the failure reason");
	check("pass-lenient", "should", "records.crc.x", "", false, "xpass",
	      "the case passed, but the profile expects it to fail (issue 7)");
	check("pass-lenient", "must", "records.lenient", "", true, "xfail",
	      "--strict rejects a response that is only tolerated: other way (issue 8)");
	check("pass-lenient", "must", "records.lenient", "", false, "pass-lenient", "");
	check("pass-lenient", "observe", "records.lenient", "", true, "xpass",
	      "the case passed, but the profile expects it to fail (issue 8)");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(levels_weigh),
		cmocka_unit_test(other_wording_excuses_no_earlier_step),
		cmocka_unit_test(a_better_answer_is_not_worse),
		cmocka_unit_test(expected_failures),
		cmocka_unit_test(former_wordings_match),
		cmocka_unit_test(expected_failures_of_less_than_a_must),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
