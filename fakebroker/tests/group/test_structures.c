/* Seeded property tests of the timer heap and the assignors. */
#include "fakebroker/base/timers.h"
#include "fakebroker/group/assignor.h"
#include "fakebroker/tests/support/running.h"

enum { TIMERS = 50, MEMBERS = 9, TOPICS = 4 };

static int32_t below(int32_t n)
{
	static unsigned seed = 1;

	return rand_r(&seed) % n;
}

static int64_t now, last_fired;

/* arg: the model's deadline, 0 while the timer is not set. */
static void fire(void *arg)
{
	int64_t *due = arg;

	assert_in_range(*due, last_fired, now);
	last_fired = *due;
	*due = 0;
}

static void timers_fire_once_and_in_order(void **state)
{
	struct fb_timers heap = {0};
	struct fb_timer timers[TIMERS] = {0};
	int64_t due[TIMERS] = {0};

	(void)state;
	for (now = last_fired = 1; now < 20000; now += below(3)) {
		int32_t i = below(TIMERS);
		int64_t next = INT64_MAX;

		due[i] = below(4) ? now + below(100) : 0;
		if (due[i])
			fb_timer_set(&heap, &timers[i], due[i], fire, &due[i]);
		else
			fb_timer_cancel(&heap, &timers[i]);
		fb_timers_run(&heap, now);
		for (i = 0; i < TIMERS; i++)
			next = due[i] && due[i] < next ? due[i] : next;
		assert_true(next > now);
		assert_int_equal(fb_timers_next(&heap), next);
	}
}

/* Member 0 subscribes to every topic. */
static void subscribe(struct fb_assignee *members, bool equally, struct kw_arena *arena)
{
	for (int i = 0; i < MEMBERS; i++)
		assert_true(fb_set_init(&members[i].topics, TOPICS, arena));
	for (int t = 0; t < TOPICS; t++) {
		int32_t last = below(12);

		for (int i = 0; i < MEMBERS; i++)
			if (equally || i == 0 || below(2))
				fb_set_add(&members[i].topics, (struct kw_uuid){{(uint8_t)t}}, &last, 1);
	}
}

static void check_topic(const struct fb_assignee *members, int n, const struct fb_partition_id *last, bool uniform)
{
	for (struct fb_partition_id id = *last; id.index >= 0; id.index--) {
		int owners = 0, owner = 0;

		for (int i = 0; i < n; i++) {
			if (fb_set_find(&members[i].result, &id)) {
				owners++;
				owner = i;
			}
		}
		assert_int_equal(owners, 1);
		assert_non_null(fb_set_find(&members[owner].topics, last));
		for (int i = 0; uniform && i < n; i++)
			assert_true(!fb_set_find(&members[i].topics, last) ||
				    members[owner].result.n <= members[i].result.n + 1);
	}
}

static void assignments_are_complete_balanced_and_sticky(void **state)
{
	(void)state;
	for (int round = 0; round < 400; round++) {
		struct fb_assignee members[MEMBERS] = {0};
		bool uniform = round & 1, equally = round & 2;
		struct kw_arena arena = {0};

		subscribe(members, equally, &arena);
		for (int step = 0; step < 10; step++) {
			int n = 1 + below(MEMBERS);

			assert_true(fb_assign(uniform ? FB_ASSIGN_UNIFORM : FB_ASSIGN_RANGE, members, n, &arena));
			for (int t = 0; t < TOPICS; t++)
				check_topic(members, n, &members[0].topics.v[t], uniform);
			for (int i = 0; i < MEMBERS; i++) {
				int32_t kept = fb_set_common(&members[i].previous, &members[i].result);

				if (uniform && equally && i < n) /* nobody both loses and gains */
					assert_true(kept == members[i].previous.n || kept == members[i].result.n);
				members[i].previous = i < n ? members[i].result : (struct fb_partition_set){0};
			}
		}
		kw_arena_fini(&arena);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(timers_fire_once_and_in_order),
		cmocka_unit_test(assignments_are_complete_balanced_and_sticky),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
