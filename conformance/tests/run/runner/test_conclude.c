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
		.like_basic = CF_NO_TASK, __VA_ARGS__                                         \
	}

/* Only the attempts that are weighed have rows. */
#define ROW(...)                                                                                          \
	&(const struct cf_row)                                                                            \
	{                                                                                                 \
		.case_id = "", .family = "", .task = "", .alternative = "", .own.reason = "", __VA_ARGS__ \
	}

static const struct cf_ending passed =
	ENDING(PASS, NONE, NO_OBSTACLE, .rows = {[CF_WHOLE] = ROW(), [CF_AS_CRASH] = ROW()});
static const struct cf_ending lenient = ENDING(PASS_LENIENT, TOLERATED, NO_OBSTACLE, .rows = {ROW()});
static const struct cf_ending failed = ENDING(FAIL, WRONG_VALUE, NO_OBSTACLE, .rows = {ROW()});
static const struct cf_ending harmless = ENDING(FAIL, WRONG_VALUE, NO_OBSTACLE, .rows = {ROW(.is_harmless = true)});
static const struct cf_ending lost = ENDING(FAIL, LOST, NO_OBSTACLE);
static const struct cf_ending timed_out = ENDING(FAIL, NO_RESPONSE, OBSTACLE_TIMEOUT);
static const struct cf_ending denied = ENDING(UNSUPPORTED, MISSING_ACL, OBSTACLE_DENIAL);
static const struct cf_ending blocked = ENDING(INCONCLUSIVE, NOT_REACHED, OBSTACLE_BLOCKED, .is_blocked = true);
static const struct cf_ending unsteady = ENDING(FAIL, CLIENT_FAILED, NO_OBSTACLE, .wants_second_look = true);
static const struct cf_ending rejected = ENDING(FAIL, REJECTED, NO_OBSTACLE, .is_rule_rejection = true);
static const struct cf_ending no_topic = ENDING(INCONCLUSIVE, NOT_REACHED, NO_OBSTACLE, .has_broken_set_up = true);
static const struct cf_ending like_basic = {
	.attempt = {CF_FAIL, CF_KIND_REJECTED, .step = 1}, .weighed = CF_FAIL, .like_basic = 0};

/* A retriable error that strikes each attempt at another step. */
#define STRUCK(at, firm)                                                                                       \
	{                                                                                                      \
		.attempt = {CF_FAIL, CF_KIND_REJECTED, CF_OBSTACLE_RETRIABLE, .step = at}, .weighed = CF_FAIL, \
		.firm_kind = CF_KIND_##firm, .like_basic = CF_NO_TASK                                          \
	}
static const struct cf_ending struck[] = {STRUCK(1, NONE), STRUCK(2, NONE), STRUCK(3, NONE), STRUCK(3, WRONG_VALUE)};

enum { BASIC, CASE, TASKS };

static const struct scenario {
	enum cf_verdict_rule rule;
	enum cf_verdict verdict;
	const struct cf_ending *endings[4];
	bool is_void; /* the last of them */
	enum cf_blame blame;
	enum cf_hindrance hindrance;
	bool rests_on_basic, names_basic, may_fail, has_passed_before;
	bool is_expected, is_strict;
} scenarios[] = {
	{CF_BY_CRASH, CF_FAIL, {&passed}, .is_void = true, .blame = CF_CONVICTED},
	{CF_BY_SUSPECTED_CRASH, CF_FAIL, {&passed}, .is_void = true, .blame = CF_GUESSED},
	{CF_BY_WRONG_DATA, CF_FAIL, {&lost, &passed}, .is_void = false},
	{CF_BY_WRONG_DATA, CF_FAIL, {&lost}, .is_void = true, .hindrance = CF_OVER_BUDGET},
	{CF_BY_BUDGET, CF_INCONCLUSIVE, .hindrance = CF_OVER_BUDGET, .rests_on_basic = true, .names_basic = true},
	{CF_BY_BLOCKED, CF_INCONCLUSIVE, .hindrance = CF_RESTART_LOSES, .rests_on_basic = true, .names_basic = true},
	{CF_BY_BLOCKED, CF_INCONCLUSIVE, .endings = {&blocked}},
	{CF_BY_BLOCKED, CF_INCONCLUSIVE, {&like_basic}, .names_basic = true},
	{CF_BY_RESULT, CF_FAIL, {&like_basic}, .has_passed_before = true},
	{CF_BY_LOST_BROKER, CF_INCONCLUSIVE, {&failed}, .is_void = true},
	{CF_BY_RULE_REJECTION, CF_INCONCLUSIVE, .endings = {&rejected}},
	{CF_BY_SET_UP, CF_FAIL, {&no_topic}, .may_fail = true},
	{CF_BY_UNCONFIRMED, CF_INCONCLUSIVE, .endings = {&timed_out}},
	{CF_BY_OTHER_DIFFERENCE, CF_FAIL, .endings = {&struck[0], &struck[1], &struck[3]}},
	{CF_BY_UNSTEADY_OBSTACLE, CF_INCONCLUSIVE, .endings = {&struck[0], &struck[1], &struck[2]}},
	{CF_BY_SAME_SYMPTOM, CF_FAIL, {&timed_out}, .rests_on_basic = true, .names_basic = true},
	{CF_BY_OBSTACLE, CF_UNSUPPORTED, .endings = {&denied}},
	{CF_BY_ONE_OF_TWO, CF_FAIL, .endings = {&unsteady, &passed}},
	{CF_BY_REPEAT, CF_PASS, .endings = {&timed_out, &passed}},
	{CF_BY_RESULT, CF_FAIL, .endings = {&failed}},
	{CF_BY_NEEDED_TO_FAIL, CF_XFAIL, {&failed}, .may_fail = true},
	{CF_BY_PROFILE, CF_XFAIL, {&failed}, .is_expected = true},
	{CF_BY_PROFILE, CF_XFAIL, {&passed}, .is_void = true, .blame = CF_CONVICTED, .is_expected = true},
	{CF_BY_PROFILE, CF_XPASS, {&passed}, .is_expected = true},
	{CF_BY_STRICT, CF_FAIL, {&lenient}, .is_strict = true},
	{CF_BY_LEVEL, CF_PASS_LENIENT, .endings = {&harmless}},
};

enum { SCENARIOS = sizeof scenarios / sizeof *scenarios };

/* A failure without differences is known to any baseline, and so is the basic's. */
static struct cf_conclusion conclude(struct scenario scenario)
{
	const struct cf_nature natures[TASKS] = {[BASIC] = {.id = "basic"},
						 [CASE] = {.id = "case",
							   .can_repeat = true,
							   .may_fail = scenario.may_fail,
							   .has_passed_before = scenario.has_passed_before}};
	const struct cf_profile profile = {.failures = &(struct cf_expected_failure){.glob = "case"},
					   .nfailures = scenario.is_expected};
	const struct cf_terms terms = {.jobs = 1,
				       .is_strict = scenario.is_strict,
				       .profile = &profile,
				       .baseline = &(struct cf_baseline){.runs = 1}};
	struct cf_facts facts;

	assert_true(cf_facts_init(&facts, &terms, natures, TASKS));
	struct cf_task *basic = &facts.tasks[BASIC], *task = &facts.tasks[CASE];

	basic->last = basic->endings[basic->count++] = &failed;
	for (const struct cf_ending *const *ending = scenario.endings; *ending; ending++) {
		task->last = task->crash = task->endings[task->count++] = *ending;
		if (cf_shows_wrong_data(&(*ending)->attempt))
			task->wrong_data = *ending;
	}
	task->count -= scenario.is_void;
	task->blame = scenario.blame;
	task->hindrance = scenario.hindrance;
	task->rests_on = scenario.rests_on_basic ? BASIC : CF_NO_TASK;
	struct cf_conclusion conclusion = cf_conclude(&facts, CASE);

	cf_facts_fini(&facts);
	return conclusion;
}

static void test_each_scenario_gets_its_rule(void **state)
{
	(void)state;
	for (const struct scenario *scenario = scenarios; scenario < scenarios + SCENARIOS; scenario++) {
		struct cf_conclusion conclusion = conclude(*scenario);

		assert_string_equal(cf_verdict_rules[conclusion.rule].name, cf_verdict_rules[scenario->rule].name);
		assert_string_equal(cf_verdict_word(conclusion.verdict), cf_verdict_word(scenario->verdict));
		assert_int_equal(conclusion.rests_on, scenario->names_basic ? BASIC : CF_NO_TASK);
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
