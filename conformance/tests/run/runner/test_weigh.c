/* Levels, --strict and the profile's expected failures, including the entries that a migration adds. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conformance/run/runner/weigh.h"
#include "conformance/suite/migrate.h"

#define KIND(name) .kind = CF_KIND_##name, .pattern.kinds = CF_KIND_BIT(CF_KIND_##name)
#define MESSAGE(text) .pattern.message = text

/* A failure is a wrong baseOffset in step 2, which a "should" finds harmless. */
static json_t *row_of(const char *verdict, const char *level, const char *reason)
{
	return json_pack("{s:s, s:s, s:s, s:b, s:s, s:s, s:s, s:s, s:[{}, {}]}", "id", "a.b", "verdict", verdict,
			 "level", level, "harmless", level[0] == 's', "reason", reason, "alternative", "other way",
			 "kind", "wrong-value", "field", "baseOffset", "steps");
}

/* Takes the row. */
static const char *weigh(json_t *row, const struct cf_expected_failure *expected, bool is_strict)
{
	struct cf_expected_failure entry = expected ? *expected : (struct cf_expected_failure){0};
	struct cf_profile profile = {.failures = &entry, .nfailures = expected != NULL};

	entry.glob = entry.glob ? entry.glob : "a.*";
	cf_migrate_profile(&profile);
	enum cf_verdict verdict = cf_weigh(cf_row_read(&profile.store, row), &profile, is_strict).verdict;

	cf_store_fini(&profile.store);
	json_decref(row);
	return cf_verdict_word(verdict);
}

static void test_levels(void **state)
{
	static const struct {
		const char *found, *level, *plain, *strict;
	} rows[] = {
		{"fail", "must", "fail", "fail"},
		{"fail", "should", "pass-lenient", "fail"},
		{"fail", "may", "pass", "pass"},
		{"fail", "observe", "pass", "pass"},
		{"pass-lenient", "must", "pass-lenient", "fail"},
		{"pass-lenient", "should", "pass-lenient", "fail"},
		{"pass-lenient", "may", "pass-lenient", "pass-lenient"},
		{"inconclusive", "should", "inconclusive", "inconclusive"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		assert_string_equal(weigh(row_of(rows[i].found, rows[i].level, ""), NULL, false), rows[i].plain);
		assert_string_equal(weigh(row_of(rows[i].found, rows[i].level, ""), NULL, true), rows[i].strict);
	}
}

static void test_expected_failures(void **state)
{
	static const struct {
		struct cf_expected_failure expected;
		const char *found, *level, *reason, *plain, *strict;
	} rows[] = {
		{{KIND(WRONG_VALUE)}, "fail", "must", "", "xfail", "xfail"},
		{{KIND(WRONG_VALUE)}, "fail", "observe", "", "xfail", "xfail"},
		{{KIND(WRONG_VALUE), .glob = "b.*"}, "fail", "must", "", "fail", "fail"},
		{{KIND(WRONG_VALUE), .evidence = "markerSkipped"}, "fail", "must", "", "fail", "fail"},
		{{KIND(WRONG_VALUE), .pattern.step = 2, .pattern.field = "baseOffset"},
		 "fail",
		 "must",
		 "",
		 "xfail",
		 "xfail"},
		{{KIND(WRONG_VALUE), .pattern.step = 1}, "fail", "must", "", "fail", "fail"},
		{{KIND(WRONG_VALUE), .pattern.field = "offset"}, "fail", "must", "", "fail", "fail"},
		{{KIND(REJECTED)}, "fail", "should", "", "pass-lenient", "fail"},
		{{MESSAGE("step 2 produce")}, "fail", "must", "step 2 produce: no", "xfail", "xfail"},
		{{MESSAGE("step 1")}, "fail", "must", "step 2 produce: no", "fail", "fail"},
		{{KIND(REJECTED)}, "pass", "must", "", "xpass", "xpass"},
		{{KIND(REJECTED), .may_pass = true}, "pass", "must", "", "pass", "pass"},
		{{KIND(REJECTED)}, "pass-lenient", "should", "", "xpass", "xpass"},
		{{KIND(REJECTED)}, "unsupported", "must", "", "unsupported", "unsupported"},
		{{KIND(TOLERATED)}, "pass-lenient", "must", "", "pass-lenient", "xfail"},
		{{KIND(TOLERATED)}, "pass-lenient", "observe", "", "xpass", "xpass"},

		/* As earlier releases named them. */
		{{KIND(DUPLICATED)}, "fail", "must", "", "xfail", "xfail"},
		{{KIND(DUPLICATED), .pattern.step = 2}, "fail", "must", "", "fail", "fail"},
		{{MESSAGE("only allowed, and")}, "pass-lenient", "must", "", "pass-lenient", "xfail"},
		{{MESSAGE("step 2: records.length: 9")}, "fail", "must", "step 2: records.bytes: 7", "xfail", "xfail"},
		{{MESSAGE("step 1: records.length: 9")}, "fail", "must", "step 2: records.bytes: 7", "fail", "fail"},
		{{MESSAGE("errorMessage: expected a text like \"rejected\"")}, "pass", "must", "", "pass", "pass"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
		for (int is_strict = 0; is_strict < 2; is_strict++)
			assert_string_equal(weigh(row_of(rows[i].found, rows[i].level, rows[i].reason),
						  &rows[i].expected, is_strict),
					    is_strict ? rows[i].strict : rows[i].plain);
}

static void test_an_expected_difference_hides_no_wrong_data(void **state)
{
	(void)state;
	for (int is_lost = 0; is_lost < 2; is_lost++) {
		json_t *row = row_of("fail", "must", "");

		json_object_set_new(
			row, "differences",
			json_pack("[{s:s, s:i}]", "kind", is_lost ? "records-lost" : "rejected", "step", 1));
		assert_string_equal(weigh(row, &(struct cf_expected_failure){KIND(WRONG_VALUE)}, false),
				    is_lost ? "fail" : "xfail");
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_levels),
		cmocka_unit_test(test_expected_failures),
		cmocka_unit_test(test_an_expected_difference_hides_no_wrong_data),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
