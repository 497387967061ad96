/* The rule from the attempts of a case to its verdict. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conformance/base/attempts.h"
#include "lib/text/random.h"

#define PASSED                     \
	{                          \
		.verdict = CF_PASS \
	}
#define FAILED(what, by, ...)                                                                         \
	{                                                                                             \
		.verdict = CF_FAIL, .kind = CF_KIND_##what, .obstacle = CF_OBSTACLE_##by, __VA_ARGS__ \
	}
#define NEXT(...)                                   \
	cf_next((struct cf_attempt[]){__VA_ARGS__}, \
		sizeof((struct cf_attempt[]){__VA_ARGS__}) / sizeof(struct cf_attempt), true)

static void assert_verdict(struct cf_decision decision, enum cf_verdict verdict)
{
	assert_int_equal(decision.action, CF_DONE);
	assert_int_equal(decision.verdict, verdict);
}

static void test_results_without_an_obstacle_stand(void **state)
{
	(void)state;
	assert_verdict(NEXT(PASSED), CF_PASS);
	assert_verdict(NEXT({.verdict = CF_FAIL, .kind = CF_KIND_REJECTED}), CF_FAIL);
	assert_verdict(NEXT(FAILED(REJECTED, RETRIABLE, .step = 1), {.verdict = CF_FAIL, .kind = CF_KIND_WRONG_VALUE}),
		       CF_FAIL);
}

static void test_wrong_data_fails_beside_each_obstacle(void **state)
{
	static const enum cf_kind kinds[] = {CF_KIND_CHANGED, CF_KIND_LOST, CF_KIND_DUPLICATED, CF_KIND_INVALID_RECORDS,
					     CF_KIND_UNAUTHORIZED};
	int explaining = 0;

	(void)state;
	for (enum cf_obstacle obstacle = CF_NO_OBSTACLE; obstacle < CF_NOBSTACLES; obstacle++) {
		assert_non_null(cf_obstacles[obstacle].code);
		explaining += cf_obstacles[obstacle].explains_data;
		for (size_t i = 0; !cf_obstacles[obstacle].explains_data && i < sizeof kinds / sizeof *kinds; i++) {
			struct cf_attempt wrong = {.verdict = CF_FAIL, .kind = kinds[i], .obstacle = obstacle};
			struct cf_decision decision = NEXT(wrong, PASSED);

			assert_verdict(NEXT(wrong), CF_FAIL);
			assert_verdict(decision, CF_FAIL);
			assert_int_equal(decision.attempt, 0);
			assert_int_equal(decision.kind, kinds[i]);
		}
	}
	/* Each of these is a way past the first sentence of the rule, so a new one deserves a second look. */
	assert_int_equal(explaining, 7);
}

static void test_what_kafka_allows_is_repeated(void **state)
{
	const struct cf_attempt duplicate = FAILED(DUPLICATED, RESEND, .step = 2);

	(void)state;
	assert_int_equal(NEXT(duplicate).action, CF_REPEAT);
	assert_verdict(NEXT(duplicate, PASSED), CF_PASS);
	assert_verdict(NEXT(duplicate, duplicate, duplicate), CF_INCONCLUSIVE);
}

static void test_a_retriable_error_must_persist_alone(void **state)
{
	const struct cf_attempt error = FAILED(REJECTED, RETRIABLE, .step = 2);
	const struct cf_attempt alone = FAILED(REJECTED, RETRIABLE, .step = 2, .was_alone = true);

	(void)state;
	assert_int_equal(NEXT(error).action, CF_REPEAT);
	assert_int_equal(NEXT(error, error).action, CF_REPEAT);
	assert_int_equal(NEXT(error, error, error).action, CF_REPEAT_ALONE);
	assert_verdict(NEXT(error, error, error, PASSED), CF_PASS);
	assert_verdict(NEXT(error, error, error, alone), CF_FAIL);
}

static void test_an_error_that_comes_and_goes_is_inconclusive(void **state)
{
	const struct cf_attempt error = FAILED(REJECTED, RETRIABLE, .step = 2);
	struct cf_decision decision = NEXT(error, error, FAILED(REJECTED, RETRIABLE, .step = 5));

	(void)state;
	assert_verdict(decision, CF_INCONCLUSIVE);
	assert_non_null(decision.doubt);
	assert_verdict(NEXT(error, error, FAILED(REJECTED, RETRIABLE, .step = 2, .has_cleared = true)),
		       CF_INCONCLUSIVE);
}

static void test_timeouts_and_closes_have_one_rule(void **state)
{
	static const enum cf_obstacle obstacles[] = {CF_OBSTACLE_TIMEOUT, CF_OBSTACLE_CLOSE};

	(void)state;
	for (size_t i = 0; i < sizeof obstacles / sizeof *obstacles; i++) {
		struct cf_attempt first = {.verdict = CF_FAIL, .kind = CF_KIND_NO_RESPONSE, .obstacle = obstacles[i]};
		struct cf_attempt alone = first, other = first;

		alone.was_alone = true;
		other.obstacle = obstacles[1 - i];
		assert_int_equal(NEXT(first).action, CF_REPEAT_ALONE);
		assert_verdict(NEXT(first, PASSED), CF_PASS);
		assert_verdict(NEXT(first, alone), CF_FAIL);
		assert_int_equal(NEXT(other, alone).action, CF_REPEAT_ALONE);
		assert_verdict(cf_next(&first, 1, false), CF_FAIL);
		first.is_tolerated = true;
		assert_verdict(NEXT(first), CF_FAIL);
	}
}

static void test_a_lasting_obstacle_gives_its_verdict(void **state)
{
	const struct cf_attempt full = FAILED(REJECTED, TOPIC_DENIAL, .step = 0);

	(void)state;
	assert_verdict(NEXT(FAILED(REJECTED, DENIAL, .step = 1)), CF_UNSUPPORTED);
	assert_verdict(NEXT(FAILED(REJECTED, UNCLEAR_DENIAL, .step = 1)), CF_INCONCLUSIVE);
	assert_verdict(NEXT({.verdict = CF_ERROR, .obstacle = CF_OBSTACLE_GUARD}), CF_DISABLED);
	assert_int_equal(NEXT(full).action, CF_REPEAT_ALONE);
	assert_verdict(NEXT(full, FAILED(REJECTED, TOPIC_DENIAL, .was_alone = true)), CF_UNSUPPORTED);
}

/* Whatever a broker does, the repeats end, and an obstacle that was met only once fails no case. */
static void test_random_brokers(void **state)
{
	enum { ROUNDS = 20000, STEPS = 3 };
	uint64_t seed = 1;

	(void)state;
	for (int round = 0; round < ROUNDS; round++) {
		struct cf_attempt attempts[CF_MAX_ATTEMPTS];
		struct cf_decision decision = {.action = CF_REPEAT};
		int met[CF_NOBSTACLES] = {0};
		bool is_alone = false;
		size_t count = 0;

		while (decision.action != CF_DONE) {
			enum cf_obstacle obstacle =
				CF_OBSTACLE_QUOTA + (unsigned)(kt_random(&seed) % (CF_NOBSTACLES - CF_OBSTACLE_QUOTA));

			assert_true(count < CF_MAX_ATTEMPTS);
			is_alone |= decision.action == CF_REPEAT_ALONE;
			attempts[count++] = (struct cf_attempt){CF_FAIL, CF_KIND_REJECTED, obstacle,
								kt_random(&seed) % STEPS, .was_alone = is_alone};
			met[obstacle]++;
			decision = cf_next(attempts, count, true);
		}
		assert_int_not_equal(decision.verdict, CF_PASS);
		if (decision.verdict == CF_FAIL)
			assert_true(is_alone && met[attempts[count - 1].obstacle] > 1);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_results_without_an_obstacle_stand),
		cmocka_unit_test(test_wrong_data_fails_beside_each_obstacle),
		cmocka_unit_test(test_what_kafka_allows_is_repeated),
		cmocka_unit_test(test_a_retriable_error_must_persist_alone),
		cmocka_unit_test(test_an_error_that_comes_and_goes_is_inconclusive),
		cmocka_unit_test(test_timeouts_and_closes_have_one_rule),
		cmocka_unit_test(test_a_lasting_obstacle_gives_its_verdict),
		cmocka_unit_test(test_random_brokers),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
