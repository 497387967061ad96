/* The check of sliced windows against whole ones. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "loadgen/cost/round.h"

enum { ROUNDS = 5, BASELINE = 100 };

/* What B adds to the baseline. */
struct overhead {
	double cpu, threads_cpu, latency, noise;
};

static void fill(struct lg_round *rounds, struct overhead overhead)
{
	for (int i = 0; i < ROUNDS; i++) {
		for (int role = 0; role < LG_ROLES; role++) {
			rounds[i].paced[role] = (struct lg_window){.requests = 1, .cpu = BASELINE};
			rounds[i].mean_latency[role] = BASELINE;
		}
		rounds[i].paced[LG_B].cpu += overhead.cpu + overhead.noise * (i - 2);
		rounds[i].paced[LG_B].threads_cpu = overhead.threads_cpu;
		rounds[i].mean_latency[LG_B] += overhead.latency;
	}
}

static void only_a_clear_difference_counts(void **state)
{
	static const struct {
		const char *name;
		struct overhead sliced, whole;
		bool distorted;
	} rows[] = {
		{"nearly equal", {.cpu = 50}, {.cpu = 52}, false},
		{"within the noise", {.cpu = 50}, {.cpu = 65, .noise = 15}, false},
		{"own threads", {.cpu = 17, .threads_cpu = 17}, {.cpu = 45, .threads_cpu = 45}, false},
		{"work on a shared pool", {.cpu = 0}, {.cpu = 50, .noise = 5}, true},
		{"a flush by the clock", {.cpu = 150}, {.cpu = 50, .noise = 5}, true},
		{"a backlog", {.latency = 10}, {.latency = 5000}, true},
	};
	struct lg_round sliced[ROUNDS], whole[ROUNDS];

	(void)state;
	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		fill(sliced, rows[i].sliced);
		fill(whole, rows[i].whole);
		if (lg_slices_distort(sliced, whole, ROUNDS) != rows[i].distorted)
			fail_msg("%s", rows[i].name);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(only_a_clear_difference_counts)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
