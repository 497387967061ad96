/* A sequence that is partly shrunk at the time limit is kept. The linker replaces the clock and the plays. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conformance/diff/reduce.h"

enum { PLAY_MS = 1500 };

static const atomic_int never;
static int64_t now;
static size_t last_length; /* of the last sequence that has shown the difference */
static struct cf_play shown;

/* NOLINTBEGIN(bugprone-reserved-identifier) */
int64_t __wrap_kc_now_ms(void);
struct cf_play *__wrap_cf_play_reproduce(struct cf_search *search, struct cf_actions *actions, struct cf_pace pace,
					 const char *cause);
void __wrap_cf_play_free(struct cf_play *play);

int64_t __wrap_kc_now_ms(void)
{
	return now;
}

/* The difference needs every action with an odd seed. A play that outlasts the overtime shows nothing. */
struct cf_play *__wrap_cf_play_reproduce(struct cf_search *search, struct cf_actions *actions, struct cf_pace pace,
					 const char *cause)
{
	size_t needed = 0;

	(void)pace;
	(void)cause;
	now += PLAY_MS;
	for (size_t i = 0; i < actions->n; i++)
		needed += actions->v[i].seed % 2;
	if (needed < CF_ACTIONS_MAX / 2 || cf_diff_time_is_up(&search->limits))
		return NULL;
	last_length = actions->n;
	return &shown;
}

void __wrap_cf_play_free(struct cf_play *play)
{
	(void)play;
}
/* NOLINTEND(bugprone-reserved-identifier) */

static struct cf_play *reduce_with_limit(int64_t deadline)
{
	struct cf_search search = {.limits = {.deadline = deadline, .stop = &never}};
	struct cf_actions actions = {.n = CF_ACTIONS_MAX};

	for (size_t i = 0; i < actions.n; i++)
		actions.v[i] = (struct cf_action){.seed = i, .writes = i % 4 != 2};
	now = 0;
	return cf_reduce(&search, actions, "cause");
}

static void test_the_last_play_has_time(void **state)
{
	(void)state;
	assert_non_null(reduce_with_limit(0));
	assert_in_range(last_length, CF_ACTIONS_MAX / 2 + 2, CF_ACTIONS_MAX - 1);
	assert_in_range(now, CF_DIFF_OVERTIME_MS / 2, CF_DIFF_OVERTIME_MS);
}

static void test_nothing_is_played_after_the_overtime(void **state)
{
	(void)state;
	assert_null(reduce_with_limit(-CF_DIFF_OVERTIME_MS));
	assert_int_equal(now, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_the_last_play_has_time),
		cmocka_unit_test(test_nothing_is_played_after_the_overtime),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
