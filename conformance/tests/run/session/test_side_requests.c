/* The failures of side requests excuse their step only if they are merged. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conformance/run/session/session.h"

struct attempt {
	struct cf_profile profile;
	struct cf_target target;
	struct cf_session session;
	struct cf_trail trail;
};

static int begin_attempt(void **state)
{
	static struct attempt attempt;

	attempt = (struct attempt){.profile.topicPrefix = "test-", .target.profile = &attempt.profile};
	cf_session_init(&attempt.session, &attempt.target, "run", 0);
	cf_trail_begin(&attempt.trail, &attempt.target);
	*state = &attempt;
	return 0;
}

static int end_attempt(void **state)
{
	struct attempt *attempt = *state;

	cf_trail_end(&attempt->trail);
	cf_session_fini(&attempt->session);
	return 0;
}

static void fail_requests(void)
{
	cf_trail_note_response(KW_API_Fetch, 4, KW_ERR_UNKNOWN_SERVER_ERROR);
	cf_trail_note_wait(&(struct cf_link){.host = "127.0.0.1", .port = 1}, KT_ETIMEOUT);
}

static void test_a_side_timeout_costs_time_but_excuses_nothing(void **state)
{
	struct attempt *attempt = *state;
	struct cf_step_state side;

	cf_side_begin(&attempt->session, &side);
	fail_requests();
	cf_side_end(&attempt->session);
	assert_false(attempt->trail.timed_out);
	assert_int_equal(attempt->trail.failures.rejected.outcome, 0);
	assert_true(attempt->trail.has_waited);
}

static void test_merged_failures_are_those_of_the_step(void **state)
{
	struct attempt *attempt = *state;
	struct cf_step_state side;

	cf_side_begin(&attempt->session, &side);
	fail_requests();
	cf_side_merge(&attempt->session);
	assert_true(attempt->trail.timed_out);
	assert_int_equal(attempt->trail.failures.rejected.outcome, KW_ERR_UNKNOWN_SERVER_ERROR);
}

static void test_a_side_success_keeps_the_failures_of_the_step(void **state)
{
	struct attempt *attempt = *state;
	struct cf_step_state side;

	fail_requests();
	cf_side_begin(&attempt->session, &side);
	cf_trail_note_response(KW_API_Fetch, 4, KW_ERR_NONE);
	cf_side_end(&attempt->session);
	assert_true(attempt->trail.timed_out);
	assert_int_equal(attempt->trail.failures.rejected.outcome, KW_ERR_UNKNOWN_SERVER_ERROR);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_a_side_timeout_costs_time_but_excuses_nothing, begin_attempt,
						end_attempt),
		cmocka_unit_test_setup_teardown(test_merged_failures_are_those_of_the_step, begin_attempt, end_attempt),
		cmocka_unit_test_setup_teardown(test_a_side_success_keeps_the_failures_of_the_step, begin_attempt,
						end_attempt),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
