/* One scenario for each rule of conclude.c. Without the rule, its scenario gets another verdict or another rule. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conformance/run/runner/conclude.h"

#define ENDING(as, what, by, ...)                                                             \
	{                                                                                     \
		.attempt = {CF_##as, CF_KIND_##what, CF_##by, .step = 1}, .weighed = CF_##as, \
		.like_basic = CF_NO_UNIT, __VA_ARGS__                                         \
	}

/* Only the attempts that are weighed have rows. */
#define ROW(...)                                                                                          \
	&(const struct cf_row)                                                                            \
	{                                                                                                 \
		.case_id = "", .family = "", .task = "", .alternative = "", .own.reason = "", __VA_ARGS__ \
	}

static const struct cf_attempt_result passed =
	ENDING(PASS, NONE, NO_OBSTACLE, .rows = {[CF_WHOLE] = ROW(), [CF_AS_CRASH] = ROW()});
static const struct cf_attempt_result lenient = ENDING(PASS_LENIENT, TOLERATED, NO_OBSTACLE, .rows = {ROW()});
static const struct cf_attempt_result failed = ENDING(FAIL, WRONG_VALUE, NO_OBSTACLE, .rows = {ROW()});
static const struct cf_attempt_result harmless =
	ENDING(FAIL, WRONG_VALUE, NO_OBSTACLE, .rows = {ROW(.is_harmless = true)});
static const struct cf_attempt_result lost = ENDING(FAIL, LOST, NO_OBSTACLE);
static const struct cf_attempt_result timed_out = ENDING(FAIL, NO_RESPONSE, OBSTACLE_TIMEOUT);
static const struct cf_attempt_result denied = ENDING(UNSUPPORTED, MISSING_ACL, OBSTACLE_DENIAL);
static const struct cf_attempt_result blocked = ENDING(INCONCLUSIVE, NOT_REACHED, OBSTACLE_BLOCKED, .is_blocked = true);
static const struct cf_attempt_result unsteady = ENDING(FAIL, CLIENT_FAILED, NO_OBSTACLE, .wants_retry = true);
static const struct cf_attempt_result rejected = ENDING(FAIL, REJECTED, NO_OBSTACLE, .is_rule_rejection = true);
static const struct cf_attempt_result no_topic =
	ENDING(INCONCLUSIVE, NOT_REACHED, NO_OBSTACLE, .has_broken_set_up = true);
static const struct cf_attempt_result like_basic = {
	.attempt = {CF_FAIL, CF_KIND_REJECTED, .step = 1}, .weighed = CF_FAIL, .like_basic = 0};

/* A retriable error that strikes each attempt at another step. */
#define STRUCK(at, firm)                                                                                       \
	{                                                                                                      \
		.attempt = {CF_FAIL, CF_KIND_REJECTED, CF_OBSTACLE_RETRIABLE, .step = at}, .weighed = CF_FAIL, \
		.confirmed_kind = CF_KIND_##firm, .like_basic = CF_NO_UNIT                                     \
	}
static const struct cf_attempt_result struck[] = {STRUCK(1, NONE), STRUCK(2, NONE), STRUCK(3, NONE),
						  STRUCK(3, WRONG_VALUE)};

enum { BASIC, CASE, UNITS };

static const struct scenario {
	enum cf_verdict_rule rule;
	enum cf_verdict verdict;
	const struct cf_attempt_result *results[4];
	bool is_void; /* the last of them */
	enum cf_blame blame;
	enum cf_block_reason block_reason;
	bool rests_on_basic, names_basic, may_fail, has_passed_before;
	bool is_expected, is_strict;
} scenarios[] = {
	{CF_BY_CRASH, CF_FAIL, {&passed}, .is_void = true, .blame = CF_REPRODUCED},
	{CF_BY_SUSPECTED_CRASH, CF_FAIL, {&passed}, .is_void = true, .blame = CF_GUESSED},
	{CF_BY_WRONG_DATA, CF_FAIL, {&lost, &passed}, .is_void = false},
	{CF_BY_WRONG_DATA, CF_FAIL, {&lost}, .is_void = true, .block_reason = CF_OVER_BUDGET},
	{CF_BY_BUDGET, CF_INCONCLUSIVE, .block_reason = CF_OVER_BUDGET, .rests_on_basic = true, .names_basic = true},
	{CF_BY_BLOCKED, CF_INCONCLUSIVE, .block_reason = CF_RESTART_LOSES, .rests_on_basic = true, .names_basic = true},
	{CF_BY_BLOCKED, CF_INCONCLUSIVE, .results = {&blocked}},
	{CF_BY_BLOCKED, CF_INCONCLUSIVE, {&like_basic}, .names_basic = true},
	{CF_BY_RESULT, CF_FAIL, {&like_basic}, .has_passed_before = true},
	{CF_BY_LOST_BROKER, CF_INCONCLUSIVE, {&failed}, .is_void = true},
	{CF_BY_RULE_REJECTION, CF_INCONCLUSIVE, .results = {&rejected}},
	{CF_BY_SET_UP, CF_FAIL, {&no_topic}, .may_fail = true},
	{CF_BY_UNCONFIRMED, CF_INCONCLUSIVE, .results = {&timed_out}},
	{CF_BY_OTHER_DIFFERENCE, CF_FAIL, .results = {&struck[0], &struck[1], &struck[3]}},
	{CF_BY_UNSTEADY_OBSTACLE, CF_INCONCLUSIVE, .results = {&struck[0], &struck[1], &struck[2]}},
	{CF_BY_SAME_SYMPTOM, CF_FAIL, {&timed_out}, .rests_on_basic = true, .names_basic = true},
	{CF_BY_OBSTACLE, CF_UNSUPPORTED, .results = {&denied}},
	{CF_BY_ONE_OF_TWO, CF_FAIL, .results = {&unsteady, &passed}},
	{CF_BY_REPEAT, CF_PASS, .results = {&timed_out, &passed}},
	{CF_BY_RESULT, CF_FAIL, .results = {&failed}},
	{CF_BY_NEEDED_TO_FAIL, CF_XFAIL, {&failed}, .may_fail = true},
	{CF_BY_PROFILE, CF_XFAIL, {&failed}, .is_expected = true},
	{CF_BY_PROFILE, CF_XFAIL, {&passed}, .is_void = true, .blame = CF_REPRODUCED, .is_expected = true},
	{CF_BY_PROFILE, CF_XPASS, {&passed}, .is_expected = true},
	{CF_BY_STRICT, CF_FAIL, {&lenient}, .is_strict = true},
	{CF_BY_LEVEL, CF_PASS_LENIENT, .results = {&harmless}},
};

enum { SCENARIOS = sizeof scenarios / sizeof *scenarios };

/* A failure without differences is known to any baseline, and so is the basic's. */
static struct cf_conclusion conclude(struct scenario scenario)
{
	const struct cf_case_info infos[UNITS] = {[BASIC] = {.id = "basic"},
						  [CASE] = {.id = "case",
							    .can_repeat = true,
							    .may_fail = scenario.may_fail,
							    .has_passed_before = scenario.has_passed_before}};
	const struct cf_profile profile = {.failures = &(struct cf_expected_failure){.glob = "case"},
					   .nfailures = scenario.is_expected};
	const struct cf_sched_config config = {.jobs = 1,
					       .is_strict = scenario.is_strict,
					       .profile = &profile,
					       .baseline = &(struct cf_baseline){.runs = 1}};
	struct cf_scheduler sched;

	assert_true(cf_scheduler_init(&sched, &config, infos, UNITS));
	struct cf_unit *basic = &sched.units[BASIC], *unit = &sched.units[CASE];

	basic->last = basic->results[basic->count++] = &failed;
	for (const struct cf_attempt_result *const *result = scenario.results; *result; result++) {
		unit->last = unit->crash = unit->results[unit->count++] = *result;
		if (cf_shows_wrong_data(&(*result)->attempt))
			unit->wrong_data = *result;
	}
	unit->count -= scenario.is_void;
	unit->blame = scenario.blame;
	unit->block_reason = scenario.block_reason;
	unit->depends_on = scenario.rests_on_basic ? BASIC : CF_NO_UNIT;
	struct cf_conclusion conclusion = cf_conclude(&sched, CASE);

	cf_scheduler_fini(&sched);
	return conclusion;
}

static void test_each_scenario_gets_its_rule(void **state)
{
	(void)state;
	for (const struct scenario *scenario = scenarios; scenario < scenarios + SCENARIOS; scenario++) {
		struct cf_conclusion conclusion = conclude(*scenario);

		assert_string_equal(cf_verdict_rules[conclusion.rule].name, cf_verdict_rules[scenario->rule].name);
		assert_string_equal(cf_verdict_word(conclusion.verdict), cf_verdict_word(scenario->verdict));
		assert_int_equal(conclusion.depends_on, scenario->names_basic ? BASIC : CF_NO_UNIT);
	}
}

static void test_each_rule_has_a_scenario(void **state)
{
	bool is_covered[CF_VERDICT_RULES] = {0};

	(void)state;
	for (size_t i = 0; i < SCENARIOS; i++)
		is_covered[scenarios[i].rule] = true;
	for (int rule = 0; rule < CF_VERDICT_RULES; rule++)
		if (!is_covered[rule])
			fail_msg("no scenario ends in the rule %s", cf_verdict_rules[rule].name);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_each_scenario_gets_its_rule),
		cmocka_unit_test(test_each_rule_has_a_scenario),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
