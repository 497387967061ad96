/* What a measurement of costs makes of what a broker tells, and of what went wrong. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>
#include <string.h>
#include <unistd.h>

#include "lib/text/opt.h"
#include "loadgen/cost/busiest.h"
#include "loadgen/cost/verdict.h"
#include "loadgen/cost/process.h"

static void exit_codes(void **state)
{
	static const struct {
		enum kt_code code;
		bool cannot_tell;
		enum lg_cost_verdict verdict;
		int exit;
	} rows[] = {
		{KT_OK, false, LG_COST_PASS, KT_EXIT_OK},
		{KT_OK, false, LG_COST_FAIL, KT_EXIT_VERDICT},
		{KT_OK, false, LG_COST_INCONCLUSIVE, KT_EXIT_INCOMPLETE},
		/* stopped, or no response in time */
		{KT_ETIMEOUT, true, LG_COST_PASS, KT_EXIT_INCOMPLETE},
		{KT_ETIMEOUT, false, LG_COST_PASS, KT_EXIT_ENGINE},
		{KT_ENET, false, LG_COST_PASS, KT_EXIT_ENGINE},
		{KT_EPEER, false, LG_COST_PASS, KT_EXIT_ENGINE},
		{KT_EUSAGE, false, LG_COST_PASS, KT_EXIT_USAGE},
	};

	(void)state;
	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		struct lg_cost cost = {.cannot_tell = rows[i].cannot_tell, .verdict = rows[i].verdict};
		struct kt_err err = {.code = rows[i].code};

		if (lg_cost_exit(&cost, &err) != rows[i].exit)
			fail_msg("row %zu: %d", i, lg_cost_exit(&cost, &err));
	}
}

static enum lg_cost_verdict verdict_with_time(double at, double low, double high)
{
	struct lg_cost cost = {.has_cpu = true, .v[0].wall.share = {at, low, high}};

	lg_cost_judge(&(struct lg_cost_spec){.margin = 0.2}, &cost);
	return cost.verdict;
}

static void lost_throughput_vetoes_a_pass(void **state)
{
	(void)state;
	assert_int_equal(verdict_with_time(0.05, -0.2, 0.3), LG_COST_PASS);
	assert_int_equal(verdict_with_time(2, -0.05, 6), LG_COST_INCONCLUSIVE);
	assert_int_equal(verdict_with_time(2.3, 2, 2.6), LG_COST_FAIL);
}

static void no_pass_without_cpu(void **state)
{
	const struct lg_cost_spec spec = {.margin = 0.2};
	struct lg_cost cost = {0};

	(void)state;
	lg_cost_judge(&spec, &cost);
	assert_int_equal(cost.verdict, LG_COST_INCONCLUSIVE);
	cost.v[0].wall.share = (struct lg_interval){2.3, 2, 2.6};
	lg_cost_judge(&spec, &cost);
	assert_int_equal(cost.verdict, LG_COST_FAIL);
}

static pid_t known(pid_t pid, const char *text)
{
	struct lg_process process;
	json_t *status = json_pack("{s:i, s:s?}", "pid", (int)pid, "process", text);

	lg_cost_take_process(status, &process);
	json_decref(status);
	assert_string_equal(process.text, text ? text : "");
	return process.pid;
}

/* A pid alone is that of some process here, too. */
static void processes_that_are_not_here(void **state)
{
	char text[KT_PROCESS_TEXT], other[KT_PROCESS_TEXT];

	(void)state;
	assert_int_equal(kt_process_text(getpid(), text, NULL), 0);
	assert_int_equal(known(getpid(), text), getpid());
	assert_int_equal(known(getpid(), NULL), 0);
	assert_int_equal(known(getpid(), ""), 0);
	assert_int_equal(known(getppid(), text), 0);
	for (size_t i = 0; i < strlen(text); i++) {   /* another boot, namespace, pid or start */
		if (text[i] < '0' || text[i] > '9')
			continue;
		memcpy(other, text, sizeof other);
		other[i] = other[i] == '9' ? '8' : (char)(other[i] + 1);
		assert_int_equal(known(getpid(), other), 0);
	}
}

static int report(struct lg_process *process, const char *threads)
{
	json_t *json = json_pack("{s:i, s:o?}", "cpuNs", 1, "threads", json_loads(threads, 0, NULL));
	int code = lg_process_take_report(process, json, &(struct kt_err){0});

	json_decref(json);
	return code;
}

static void reported_cpu_time_never_falls(void **state)
{
	static const char *const invalid[] = {
		"null", "[]", "[{}]", "[{\"id\": 1, \"cpuNs\": -1}]", "[{\"id\": 1, \"cpuNs\": 9223372036854775807}]",
	};
	struct lg_process process = {.reports = true};
	int64_t ns;

	(void)state;
	assert_int_equal(report(&process, "[{\"id\": 1, \"cpuNs\": 100}, {\"id\": 2, \"cpuNs\": 50}]"), 0);
	/* Thread 2 has ended, and 3 has started. */
	assert_int_equal(report(&process, "[{\"id\": 3, \"cpuNs\": 7}, {\"id\": 1, \"cpuNs\": 120}]"), 0);
	assert_int_equal(lg_process_cpu(&process), 177);
	assert_false(lg_thread_cpu(&process, 2, &ns));
	/* A new thread has the id 1. */
	assert_int_equal(report(&process, "[{\"id\": 1, \"cpuNs\": 3}]"), 0);
	for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++)
		assert_int_equal(report(&process, invalid[i]), KT_ECORRUPT);
	assert_int_equal(lg_process_cpu(&process), 180);
	lg_process_fini(&process);
}

/* Broker 2 is the busiest. The plugin adds 30 of its 60 us there, and deferred work is spread by CPU time. */
static void the_share_of_a_core_is_the_busiest_brokers(void **state)
{
	static struct lg_broker brokers[] = {
		{.id = 1, .used = {100000, 110000}},
		{.id = 2, .used = {270000, 300000}},
		{.id = 3, .used = {170000, 190000}},
	};
	static const struct lg_cost_target target;
	static struct lg_ruler ruler = {
		.target = &target, .rate = 1000, .brokers = {{.n = 3, .nodes = 3, .v = brokers}}};
	struct lg_busiest busiest;

	(void)state;
	ruler.sides[LG_A].used.requests = ruler.sides[LG_B].used.requests = 1;
	ruler.sides[LG_B].blocks = ruler.blocks;
	busiest = lg_find_busiest(&ruler);
	assert_int_equal(lg_cluster_load(&ruler, &busiest, 60000).busiest, 2);
	assert_int_equal(llround(1000 * lg_cluster_load(&ruler, &busiest, 60000).added_cores), 30);
	assert_int_equal(llround(1000 * lg_cluster_load(&ruler, &busiest, 80000).added_cores), 40);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(exit_codes),
		cmocka_unit_test(lost_throughput_vetoes_a_pass),
		cmocka_unit_test(no_pass_without_cpu),
		cmocka_unit_test(processes_that_are_not_here),
		cmocka_unit_test(reported_cpu_time_never_falls),
		cmocka_unit_test(the_share_of_a_core_is_the_busiest_brokers),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
