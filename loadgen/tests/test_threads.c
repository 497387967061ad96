/* CPU time of threads, with this process as the broker. */
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "loadgen/cost/threads.h"
#include "loadgen/workload/clock.h"

/* Several scheduler ticks, at which the kernel updates its figure. */
static void burn_50_ms(void)
{
	for (clock_t end = clock() + CLOCKS_PER_SEC / 20; clock() < end;)
		continue;
}

static void only_a_thread_that_got_busier_counts(void **state)
{
	static struct lg_threads threads;
	const struct lg_process self = {.pid = getpid()};
	char name[LG_THREAD_NAME];

	(void)state;
	lg_threads_list(&threads, &self);
	lg_threads_cpu(&threads);
	burn_50_ms();
	lg_threads_lower_baseline(&threads);
	burn_50_ms();
	assert_true(lg_threads_above_baseline(&threads, 10, name) < 20 * LG_MS);
	burn_50_ms();
	assert_true(lg_threads_above_baseline(&threads, 0.1, name) > 20 * LG_MS);
	pthread_setname_np(pthread_self(), "GC Thread#0");
	burn_50_ms();
	assert_true(lg_threads_above_baseline(&threads, 0.1, name) < 20 * LG_MS);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(only_a_thread_that_got_busier_counts)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
