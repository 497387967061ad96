/* The stall limit of a consumer group while a silent member's session runs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "loadgen/group/history.h"
#include "loadgen/workload/clock.h"

enum { SILENT = 1, ALIVE = 2, PARTITIONS = 2 };

#define MAX_STALL (90 * LG_SECOND)

/* Returns a bit for each partition that is stalled 20 s after the coordinator has moved. The silent member had
 * partition 0, and the other has partition 1. */
static int stalled_after(int64_t pause, int member, int64_t renewal)
{
	struct lg_history history;
	int bits;

	assert_int_equal(lg_history_init(&history, "t", (struct lg_range[PARTITIONS]){0}, PARTITIONS, NULL), 0);
	lg_history_assign(&history, 0, &(struct lg_claim){SILENT, 1, 2});
	lg_history_assign(&history, 1, &(struct lg_claim){ALIVE, 1, 2});
	history.partitions[0].served = history.partitions[1].served = lg_now() - pause;
	lg_history_await(&history, member, renewal);
	lg_history_new_coordinator(&history);
	if (history.sessions_began)
		history.sessions_began -= 20 * LG_SECOND;
	lg_history_assign(&history, 0, &(struct lg_claim){ALIVE, 3, 4});
	lg_history_progress(&history, MAX_STALL);
	bits = history.partitions[0].stalled + 2 * history.partitions[1].stalled;
	lg_history_fini(&history);
	return bits;
}

static void a_new_coordinator_extends_only_the_waiting_partitions_limit(void **state)
{
	(void)state;
	assert_int_equal(stalled_after(2 * MAX_STALL, LG_NO_MEMBER, 0), 3);
	assert_int_equal(stalled_after(2 * MAX_STALL, SILENT, MAX_STALL), 2);
	assert_int_equal(stalled_after(2 * MAX_STALL, LG_ALL_MEMBERS, MAX_STALL), 0);
}

static void the_extension_is_bounded(void **state)
{
	(void)state;
	assert_int_equal(stalled_after(3 * MAX_STALL, SILENT, MAX_STALL), 2);
	assert_int_equal(stalled_after(2 * MAX_STALL, LG_ALL_MEMBERS, 12 * LG_SECOND), 3);
	assert_int_equal(stalled_after(5 * MAX_STALL, SILENT, MAX_STALL), 3);
}

/* Three members and three partitions. */
static void latency_excludes_the_start_up_but_no_later_rebalance(void **state)
{
	struct lg_history history;
	int64_t now = lg_now();

	(void)state;
	assert_int_equal(lg_history_init(&history, "t", (struct lg_range[3]){0}, 3, NULL), 0);
	history.initial_members = 3;
	for (int32_t p = 0; p < 3; p++)
		lg_history_assign(&history, p, &(struct lg_claim){1, now - 90, now - 90});
	for (int32_t p = 1; p < 3; p++) {
		lg_history_assign(&history, p, &(struct lg_claim){p + 1, now - 70, now - 70});
		lg_history_process(&history, p, 0, 0, now - 80);
	}
	assert_int_equal(history.latency.total, 0);
	lg_history_assign(&history, 2, &(struct lg_claim){1, now - 50, now - 50});
	lg_history_process(&history, 2, 1, 0, now - 60);
	assert_int_equal(history.latency.total, 1);
	lg_history_fini(&history);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_new_coordinator_extends_only_the_waiting_partitions_limit),
		cmocka_unit_test(the_extension_is_bounded),
		cmocka_unit_test(latency_excludes_the_start_up_but_no_later_rebalance),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
