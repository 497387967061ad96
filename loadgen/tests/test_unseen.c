/* CPU time that `loadgen cost` cannot charge, with this process as the broker. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "loadgen/cost/unseen.h"
#include "loadgen/workload/clock.h"

static struct lg_broker broker;
static const struct lg_cost_target target;
static struct lg_ruler ruler = {.target = &target, .brokers = {{.n = 1, .v = &broker}}};

/* `ended` is how much more CPU time the ended threads have than at the reset. */
static const char *doubt(int64_t ended)
{
	struct lg_cost cost = {0};

	broker.process = (struct lg_process){.pid = getpid(), .clock = CLOCK_PROCESS_CPUTIME_ID};
	ruler.sides[LG_B].brokers = ruler.brokers;
	ruler.sides[LG_B].used.cpu = 100 * LG_SECOND;
	lg_check_unseen_cpu(&ruler, lg_ended_threads_cpu(&ruler) - ended, &cost);
	return cost.doubt ? cost.doubt : "";
}

static void short_lived_threads(void **state)
{
	(void)state;
	assert_string_equal(doubt(LG_SECOND), "");
	assert_non_null(strstr(doubt(10 * LG_SECOND), "short-lived threads"));
}

static void a_child_process(void **state)
{
	pid_t child = fork();

	(void)state;
	if (child == 0)
		_exit(0);
	assert_non_null(strstr(doubt(0), "child process"));
	assert_int_equal(waitpid(child, NULL, 0), child);
	assert_string_equal(doubt(0), "");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(short_lived_threads),
		cmocka_unit_test(a_child_process),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
