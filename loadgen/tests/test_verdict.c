/* The rules of `loadgen cost`'s verdict, on made-up figures. Each test starts from a free observer. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "loadgen/cost/combine.h"
#include "loadgen/cost/verdict.h"
#include "loadgen/measure/hist_json.h"
#include "loadgen/workload/clock.h"

static struct lg_cost_spec spec;
static struct lg_cost cost;

/* B is `share` above A's `a` ns, give or take `error`. */
static struct lg_effect effect(double a, double share, double error)
{
	return (struct lg_effect){.a = a,
				  .b = a * (1 + share),
				  .ns = {a * share, a * (share - error), a * (share + error)},
				  .share = {share, share - error, share + error}};
}

static int free_observer(void **state)
{
	const struct lg_effect same = effect(2e5, 0, 0.05);

	(void)state;
	spec = (struct lg_cost_spec){.margin = 0.4};
	cost = (struct lg_cost){.n = 1, .has_cpu = true, .memory.readings = json_true()};
	cost.v[0] = (struct lg_comparison){.cpu = same, .cpu_same = same, .wall = same, .wall_same = same};
	for (int api = 0; api < LG_APIS; api++)
		cost.apis[api] =
			(struct lg_api_latency){api < LG_METADATA ? 0.2 : 0.002, same, same, same, same, false};
	for (int side = LG_A; side <= LG_B; side++)
		cost.stalls[side] = (struct lg_stalls){{20 * LG_MS, 15 * LG_MS, 10 * LG_MS}};
	return 0;
}

static void expect(enum lg_cost_verdict verdict, const char *reason)
{
	cost.why = "";
	lg_cost_judge(&spec, &cost);
	if (cost.verdict != verdict || !strstr(cost.why, reason))
		fail_msg("verdict %d, \"%s\"; expected %d, \"%s\"", cost.verdict, cost.why, verdict, reason);
}

static void median_of_a_frequent_api(void **state)
{
	(void)state;
	expect(LG_COST_PASS, "");
	cost.apis[LG_HEARTBEAT].p50 = effect(2e5, 0.42, 0.1);
	expect(LG_COST_INCONCLUSIVE, "median latency of Heartbeat");
	cost.apis[LG_HEARTBEAT].p50 = effect(2e5, 3, 0.1);
	expect(LG_COST_FAIL, "median latency of Heartbeat is 300 % higher");
	spec.margin = -1;
	expect(LG_COST_MEASURED, "");
}

static void median_of_a_rare_api(void **state)
{
	(void)state;
	cost.apis[LG_JOIN_GROUP].p50_same = effect(2e5, 0, 0.5);
	cost.apis[LG_JOIN_GROUP].p50 = effect(2e5, 0.6, 0.5);
	expect(LG_COST_PASS, "");
	cost.apis[LG_JOIN_GROUP].p50 = effect(2e5, 3, 2.7);
	expect(LG_COST_INCONCLUSIVE, "JoinGroup");
	cost.apis[LG_OFFSET_FETCH].p50 = effect(2e5, 50, 2);
	expect(LG_COST_FAIL, "OffsetFetch");
}

static void tail_of_an_api(void **state)
{
	(void)state;
	cost.apis[LG_COMMIT].p99 = effect(2e5, 3, 1);
	expect(LG_COST_PASS, "");
	cost.apis[LG_COMMIT].p99 = effect(2e5, 24, 1);
	expect(LG_COST_FAIL, "p99 latency of OffsetCommit is 0.2 ms with the baseline (A), but 5.0 ms");
}

static void stalls(void **state)
{
	(void)state;
	cost.stalls[LG_B].longest[0] = 200 * LG_MS;
	expect(LG_COST_PASS, "");
	cost.stalls[LG_B].longest[0] = 500 * LG_MS;
	expect(LG_COST_INCONCLUSIVE, "a response took 500 ms");
	cost.stalls[LG_B] = (struct lg_stalls){{500 * LG_MS, 400 * LG_MS, 300 * LG_MS}};
	expect(LG_COST_FAIL, "the change (B) stalls the broker");
	cost.stalls[LG_A].longest[0] = 300 * LG_MS;
	expect(LG_COST_PASS, "");
}

static void growth(void **state)
{
	static const char *const reasons[LG_GAUGES] = {
		"retains 700 bytes per request", "outside the heap",	  "leaks threads",
		"leaks file descriptors",	 "leaks memory mappings", "leaks POSIX timers"};

	for (int gauge = 0; gauge < LG_GAUGES; gauge++) {
		free_observer(state);
		cost.memory.gauges[gauge] = (struct lg_growth){.retained.ns = {700, 650, 750}, .growing = true};
		expect(LG_COST_FAIL, reasons[gauge]);
		spec.margin = -1;
		expect(LG_COST_FAIL, reasons[gauge]);
		spec.has_max_growth = true;
		spec.max_growth = 750;
		expect(gauge <= LG_RESIDENT ? LG_COST_MEASURED : LG_COST_FAIL, "");
		spec.max_growth = 700;
		expect(gauge <= LG_RESIDENT ? LG_COST_INCONCLUSIVE : LG_COST_FAIL, reasons[gauge]);
		spec.max_growth = 100;
		expect(LG_COST_FAIL, reasons[gauge]);
		cost.memory.gauges[gauge].stopped = true;
		expect(LG_COST_INCONCLUSIVE, "stopped growing");
	}
}

static void growth_that_may_be_a_leak(void **state)
{
	(void)state;
	spec.margin = -1;
	cost.memory.gauges[LG_HEAP] = (struct lg_growth){.retained.ns = {34.6, 34.3, 34.9}, .undecided = true};
	expect(LG_COST_INCONCLUSIVE, "grew by 34.6 bytes per request, but the run was too short to decide");
	cost.memory.gauges[LG_HEAP] = (struct lg_growth){.retained = {.a = 50, .b = 50}, .on_timer = true};
	expect(LG_COST_INCONCLUSIVE, "a background thread of B may be leaking");
	spec.has_max_growth = true;
	spec.max_growth = 100;
	expect(LG_COST_MEASURED, "");
}

static void a_reserved_buffer_is_no_leak(void **state)
{
	(void)state;
	spec.has_max_growth = true;
	cost.memory.gauges[LG_RESIDENT] = (struct lg_growth){.retained.ns = {700, 650, 750}, .growing = true};
	cost.memory.preallocated = true;
	expect(LG_COST_INCONCLUSIVE, "memory reserved earlier");
}

static void doubts_and_quotas(void **state)
{
	(void)state;
	cost.rate = 1000;
	cost.yield = 1;
	cost.timer.ns.at = 0.1;
	expect(LG_COST_INCONCLUSIVE, "timer work alone");
	cost.timer.ns.at = 0.05;
	expect(LG_COST_PASS, "");
	cost.doubt = "still warming up";
	expect(LG_COST_INCONCLUSIVE, "still warming up");
	cost.v[0].wall = effect(2e5, 3, 0.1);
	expect(LG_COST_FAIL, "time per request at full speed changed by +300.00 % (margin 40.00 %)");
	cost.throttled = true;
	expect(LG_COST_INCONCLUSIVE, "quota");
}

static void a_single_pair_of_jvms_fails_only_for_a_leak(void **state)
{
	(void)state;
	cost.single_jvm_pair = true;
	expect(LG_COST_INCONCLUSIVE, "--change");
	cost.v[0].cpu = cost.v[0].wall = cost.apis[LG_HEARTBEAT].p50 = effect(2e5, 2, 0.1);
	expect(LG_COST_INCONCLUSIVE, "--change");
	spec.has_max_growth = true;
	cost.memory.gauges[LG_HEAP] = (struct lg_growth){.retained.ns = {700, 650, 750}, .growing = true};
	expect(LG_COST_FAIL, "retains 700 bytes");
}

static void an_unconfirmed_change_needs_an_effect(void **state)
{
	(void)state;
	cost.unconfirmed = "nothing shows";
	expect(LG_COST_INCONCLUSIVE, "nothing shows");
	spec.margin = -1;
	expect(LG_COST_INCONCLUSIVE, "nothing shows");
	cost.v[0].cpu = effect(2e5, 0.5, 0.1);
	expect(LG_COST_MEASURED, "");
}

enum { PAIRS = 5 };

/* B's overhead in each pair, which its own rounds know to within `error`. The first `unsettled` pairs are so. */
static void combine(const double shares[PAIRS], double error, int unsettled)
{
	static struct lg_cost pairs[PAIRS];
	struct kt_err err = {0};
	struct kh_hist empty;

	assert_int_equal(kh_init_latency(&empty, &err), 0);
	for (int i = 0; i < PAIRS; i++) {
		pairs[i] = (struct lg_cost){.has_cpu = true, .unsettled = i < unsettled};
		pairs[i].v->cpu = pairs[i].v->wall = effect(2e5, shares[i], error);
		pairs[i].details =
			json_pack("{s:{s:o, s:o}}", "latencyNs", "a", lg_hist_json(&empty), "b", lg_hist_json(&empty));
	}
	spec = (struct lg_cost_spec){.margin = 0.1, .changes.n = 1};
	cost = (struct lg_cost){.notes = json_array()};
	assert_int_equal(lg_combine_pairs(pairs, PAIRS, &cost, &err), 0);
	json_decref(cost.notes);
	json_decref(cost.details);
	for (int i = 0; i < PAIRS; i++)
		json_decref(pairs[i].details);
	kh_fini(&empty);
}

static void each_pair_of_brokers_is_one_observation(void **state)
{
	const double equal[] = {0.02, -0.03, 0.01, 0, 0.03}, slower[] = {0.3, 0.33, 0.28, 0.35, 0.31};
	const double scattered[] = {0.29, 0.77, -0.1, 1.97, 0.25};

	(void)state;
	combine(equal, 0.01, 0);
	expect(LG_COST_PASS, "");
	combine(slower, 0.01, 2);
	expect(LG_COST_FAIL, "exceeds the margin");
	combine(scattered, 0.01, 0);
	expect(LG_COST_INCONCLUSIVE, "raise --starts");
	combine(slower, 1, 0); /* they agree by accident */
	expect(LG_COST_INCONCLUSIVE, "raise --starts");
	combine(slower, 0.01, 3);
	expect(LG_COST_INCONCLUSIVE, "still warming up");
	combine(equal, 0.01, 3);
	expect(LG_COST_INCONCLUSIVE, "still warming up");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(median_of_a_frequent_api, free_observer),
		cmocka_unit_test_setup(median_of_a_rare_api, free_observer),
		cmocka_unit_test_setup(tail_of_an_api, free_observer),
		cmocka_unit_test_setup(stalls, free_observer),
		cmocka_unit_test_setup(doubts_and_quotas, free_observer),
		cmocka_unit_test(growth),
		cmocka_unit_test_setup(an_unconfirmed_change_needs_an_effect, free_observer),
		cmocka_unit_test(each_pair_of_brokers_is_one_observation),
		cmocka_unit_test_setup(a_single_pair_of_jvms_fails_only_for_a_leak, free_observer),
		cmocka_unit_test_setup(a_reserved_buffer_is_no_leak, free_observer),
		cmocka_unit_test_setup(growth_that_may_be_a_leak, free_observer),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
