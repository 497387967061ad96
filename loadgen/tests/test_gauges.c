/* The gauges of a process, read from this one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#include "loadgen/cost/gauges.h"

static double gauge(enum lg_gauge which)
{
	return lg_gauge_read(getpid(), which);
}

static void an_unmapped_memory_file_is_resident(void **state)
{
	enum { BYTES = 32 << 20 };
	double before = gauge(LG_RESIDENT), descriptors = gauge(LG_DESCRIPTORS);
	int fd = memfd_create("spool", MFD_CLOEXEC);

	(void)state;
	assert_int_equal(posix_fallocate(fd, 0, BYTES), 0);
	assert_true(gauge(LG_RESIDENT) - before > 0.9 * BYTES);
	assert_true(gauge(LG_DESCRIPTORS) == descriptors + 1);
	close(fd);
}

static void timers_are_counted(void **state)
{
	double before = gauge(LG_TIMERS);
	timer_t timer;

	(void)state;
	if (access("/proc/self/timers", R_OK) != 0) /* the kernel lacks CONFIG_CHECKPOINT_RESTORE */
		skip();
	assert_int_equal(timer_create(CLOCK_MONOTONIC, &(struct sigevent){.sigev_notify = SIGEV_NONE}, &timer), 0);
	assert_true(gauge(LG_TIMERS) == before + 1);
	timer_delete(timer);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_unmapped_memory_file_is_resident),
		cmocka_unit_test(timers_are_counted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
