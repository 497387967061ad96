/* Leases and turns, on a cluster that is a list of names. The other runs are on other machines. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "lib/client/lease/turn.h"
#include "lib/text/json.h"

enum { OTHER = 0x123456, THIRD = 0x654321, PATIENT_MS = 600000 };

static json_t *topics;
static bool is_denied, is_down;
static int notices;
static atomic_int stop;
static struct kc_lease lease;

static bool create_topic(void *arg, const char *topic)
{
	(void)arg;
	return !is_denied && json_array_append_new(topics, json_string(topic)) == 0;
}

static int delete_topic(void *arg, const char *topic, struct kt_err *err)
{
	(void)arg;
	for (size_t i = 0; i < json_array_size(topics); i++)
		if (strcmp(json_string_value(json_array_get(topics, i)), topic) == 0)
			return json_array_remove(topics, i);
	return kt_fail(err, KT_EPEER, "no such topic");
}

static json_t *list_topics(void *arg)
{
	(void)arg;
	return is_down ? NULL : json_deep_copy(topics);
}

static const char *name_of(char topic[KC_TOPIC_NAME_SIZE], const char *template, uint32_t number,
			   struct kc_lease_terms terms, int minutes_left)
{
	struct kc_lease_name name = {number, (int)((time(NULL) / 60 + minutes_left) % KC_LEASE_NAME_MINUTES),
				     (uint32_t)(terms.start % (KC_LEASE_NAME_STAMPS / 2)) * 2 + !terms.is_exclusive};

	return kc_lease_name(topic, template, "team-7", name);
}

/* `age` is in seconds before the own lease's start. */
static void add_other(uint32_t number, bool is_exclusive, int age, int minutes_left)
{
	char topic[KC_TOPIC_NAME_SIZE];

	name_of(topic, NULL, number, (struct kc_lease_terms){lease.terms.start - age, is_exclusive}, minutes_left);
	json_array_insert_new(topics, 0, json_string(topic));
}

static void end_other(const char *program, const char *text)
{
	(void)program;
	assert_non_null(strstr(text, json_string_value(json_array_get(topics, 0))));
	json_array_remove(topics, 0);
	notices++;
}

static void stop_broker(const char *program, const char *text)
{
	(void)program, (void)text;
	is_down = true;
}

static int await(int64_t wait_ms, void (*on_wait)(const char *, const char *))
{
	struct kc_turn turn = {.wait_ms = wait_ms, .stop = &stop, .on_wait = on_wait};

	return kc_turn_await(&lease, &turn, &(struct kt_err){0});
}

static int take(void **state)
{
	static const struct kc_lease_ops ops = {create_topic, delete_topic, list_topics};

	(void)state;
	topics = json_array();
	is_denied = is_down = false;
	notices = 0;
	stop = 0;
	unsetenv(KC_LEASE_VARIABLE);
	kc_lease_take(&lease, "test", "nowhere.invalid:1");
	kc_lease_locate(&lease, "id", json_array(), (struct kc_lease_topics){.ops = &ops, .prefix = "kassay-"});
	return 0;
}

static int release(void **state)
{
	(void)state;
	kc_lease_release(&lease, false, &(struct kt_err){0});
	json_decref(topics);
	return 0;
}

static void names_keep_the_terms(void **state)
{
	static const char *const templates[] = {NULL, "dev.{id}.v1"};
	char topic[KC_TOPIC_NAME_SIZE];
	unsigned seed = 1;

	(void)state;
	for (int i = 0; i < 2000; i++) {
		struct kc_lease_terms terms = {time(NULL) + 3600 - rand_r(&seed) % 1000000, rand_r(&seed) % 2}, read;
		uint32_t number = (uint32_t)rand_r(&seed) & 0xffffff, first;
		int minutes_left = i % 4 < 2 ? KC_LEASE_MINUTES : -2;
		bool has_expired;

		name_of(topic, templates[i % 2], number, terms, minutes_left);
		assert_true(kc_lease_read_topic(topic, &first, &read, &has_expired));
		assert_int_equal(first, number);
		assert_int_equal(read.start, terms.start);
		assert_int_equal(read.is_exclusive, terms.is_exclusive);
		assert_int_equal(has_expired, minutes_left < 0);
		assert_true(kc_created_by_run(topic, "team-7"));
		assert_false(kc_created_by_run(topic, "kassay-"));
	}
	assert_false(kc_lease_name_of("kassay-000000000000-900001-abcde-lease", &(struct kc_lease_name){0}));
}

static void names_of_loads(void **state)
{
	char name[KC_TOPIC_NAME_SIZE], topic[KC_TOPIC_NAME_SIZE + 2];
	struct kc_run_id id;

	(void)state;
	snprintf(topic, sizeof topic, "%s-0", kc_load_name_new(name, "team"));
	assert_true(kc_leftover_id_of(topic, KC_DEFAULT_PREFIX, &id));
	assert_true(kc_run_number_follows(id.number, kc_first_run_number()));
	assert_true(kc_leftover_id_of(topic, "team-", &id));
	assert_false(kc_leftover_id_of(topic, "other-", &id));
	assert_false(kc_leftover_id_of("team-loadgen-0123456789ab-0", KC_DEFAULT_PREFIX, &id));
}

static void only_conflicts_wait(void **state)
{
	(void)state;
	add_other(THIRD, true, 100, -2);
	add_other(OTHER, false, 10, KC_LEASE_MINUTES);
	kc_lease_declare(&lease, false, true);
	assert_int_equal(await(0, NULL), KT_OK);
	kc_lease_declare(&lease, true, true);
	assert_int_equal(await(0, NULL), KT_ETIMEOUT);
	stop = 1;
	assert_int_equal(await(PATIENT_MS, NULL), KT_ETIMEOUT);
}

/* The other run has looked before this lease could be seen, or its clock is ahead. */
static void a_younger_run_that_came_first_goes_first(void **state)
{
	int64_t start = lease.terms.start;

	(void)state;
	add_other(OTHER, true, -600, KC_LEASE_MINUTES);
	kc_lease_declare(&lease, false, true);
	assert_int_equal(await(PATIENT_MS, end_other), KT_OK);
	assert_int_equal(notices, 1);
	assert_true(lease.terms.start > start + 600);
	assert_int_equal(json_array_size(topics), 1);
	/* Whoever comes later sees this lease, and waits. */
	add_other(OTHER, true, -1, KC_LEASE_MINUTES);
	assert_int_equal(await(0, NULL), KT_OK);
}

static void a_stopped_broker_ends_no_wait(void **state)
{
	(void)state;
	add_other(OTHER, true, 10, KC_LEASE_MINUTES);
	assert_int_equal(await(1, stop_broker), KT_ETIMEOUT);
}

static void a_denied_lease_refuses_nothing(void **state)
{
	(void)state;
	is_denied = true;
	kc_lease_declare(&lease, true, true);
	assert_int_equal(await(0, NULL), KT_OK);
}

static void a_child_waits_neither_for_its_parent_nor_behind_it(void **state)
{
	(void)state;
	add_other(OTHER, false, 20, KC_LEASE_MINUTES);
	add_other(THIRD, true, 10, KC_LEASE_MINUTES);
	add_other(THIRD + 1, false, 5, KC_LEASE_MINUTES);
	kc_lease_declare(&lease, true, true);
	assert_int_equal(await(0, NULL), KT_ETIMEOUT);
	setenv(KC_LEASE_VARIABLE, "123456 ", 1);
	assert_int_equal(await(0, NULL), KT_OK);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(names_keep_the_terms),
		cmocka_unit_test(names_of_loads),
		cmocka_unit_test_setup_teardown(only_conflicts_wait, take, release),
		cmocka_unit_test_setup_teardown(a_younger_run_that_came_first_goes_first, take, release),
		cmocka_unit_test_setup_teardown(a_stopped_broker_ends_no_wait, take, release),
		cmocka_unit_test_setup_teardown(a_denied_lease_refuses_nothing, take, release),
		cmocka_unit_test_setup_teardown(a_child_waits_neither_for_its_parent_nor_behind_it, take, release),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
