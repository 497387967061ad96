/* What a measurement of costs says, of measurements that are made up. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "loadgen/cost/rate.h"
#include "loadgen/cost/verdict.h"

static struct lg_cost_spec spec;
static struct lg_cost_target target;
static struct lg_cost cost;

static int make(void **state)
{
	(void)state;
	lg_cost_spec_init(&spec);
	spec.margin = 0.05;
	target = (struct lg_cost_target){.a = "one:9092", .b = "other:9092"};
	cost = (struct lg_cost){.n = 1, .verdict = LG_COST_PASS, .why = ""};
	return 0;
}

static void says(const char *line, bool due)
{
	char *text = NULL;
	size_t size;
	FILE *out = open_memstream(&text, &size);

	lg_cost_print(&spec, &target, &cost, out);
	fclose(out);
	for (char *wrap; (wrap = strstr(text, "\n    "));)
		memmove(wrap, wrap + strlen("\n   "), strlen(wrap + strlen("\n   ")) + 1);
	if (!strstr(text, line) == due)
		fail_msg("\"%s\" %s in \"%s\"", line, due ? "is not" : "is", text);
	free(text);
}

/* Whoever reads the verdict alone learns that B may have drawn the better process. */
static void two_brokers_of_which_one_is_cheaper(void **state)
{
	static const char line[] = "\npass: CPU per request changed by -1.00 [-1.55, -0.60] us, or -20.00 % "
				   "(margin 5.00 %); the cost per request was 20.00 % lower on broker B than on A, "
				   "which may be random variation between processes: restart both brokers and measure "
				   "again\n";
	json_t *json;

	(void)state;
	cost.has_cpu = true;
	cost.v[0].cpu.share = (struct lg_interval){.at = -0.2, .low = -0.31, .high = -0.12};
	cost.v[0].cpu.ns = (struct lg_interval){-1000, -1550, -600};
	says(line, true);
	json = lg_cost_json(&spec, &target, &cost);
	assert_non_null(strstr(json_string_value(json_object_get(json, "why")), "20.00 % lower on broker B"));
	json_decref(json);
	cost.v[0].cpu.share.high = 0.01;
	says("us, or -20.00 %, within the noise (margin 5.00 %)\n", true);
	cost.v[0].cpu.share.high = -0.12;
	/* within one process it is B's doing */
	target = (struct lg_cost_target){0};
	spec.a.classes = "TrafficObserver";
	spec.b.classes = "NoOpObserver";
	says("\npass: CPU per request changed by -1.00 [-1.55, -0.60] us, or -20.00 % (margin 5.00 %)\n", true);
}

static void the_headline_without_a_margin(void **state)
{
	(void)state;
	spec.margin = -1;
	cost.verdict = LG_COST_MEASURED;
	cost.has_cpu = true;
	cost.v[0].cpu.share = cost.v[0].wall.share = (struct lg_interval){.at = 0.04, .low = 0.03, .high = 0.05};
	cost.v[0].cpu.ns = (struct lg_interval){2000, 1500, 2500};
	says("\nmeasured: CPU per request changed by +2.00 [+1.50, +2.50] us, or +4.00 %; give", true);
	cost.v[0].cpu_same.share.high = 0.06;
	says("or +4.00 % (within the noise);", true);
	cost.v[0].wall.share = (struct lg_interval){.at = 9, .low = 8, .high = 10};
	cost.v[0].throughput.share.at = -0.9;
	says("or +4.00 % (within the noise), max requests/s by -90 %;", true);
}

static void the_slowest_api_is_beyond_the_noise(void **state)
{
	struct lg_api_latency *fetch = &cost.apis[LG_FETCH], *metadata = &cost.apis[LG_METADATA];

	(void)state;
	*fetch = (struct lg_api_latency){.share = 0.5, .p99 = {.a = 4e6, .b = 7e6, .ns = {3e6, 2e6, 4e6}}};
	*metadata = (struct lg_api_latency){.share = 0.5, .p50 = {.a = 1e5, .b = 3e5, .ns = {2e5, 1e5, 3e5}}};
	says("; Fetch slowed most", true);
	fetch->p99_same.share.low = -0.6;
	says("; Metadata slowed most: p50 from 100 us to 300 us", true);
	cost.v[0].latency_same[0] = (struct lg_effect){.a = 2e5, .share.high = 0.6};
	says("slowed most", false);
}

static void headline_has(const char *clause, bool due)
{
	json_t *json;
	const char *text;

	lg_cost_judge(&spec, &cost);
	json = lg_cost_json(&spec, &target, &cost);
	text = json_string_value(json_object_get(json, "headline"));
	if (!strstr(text, clause) == due)
		fail_msg("\"%s\" %s in \"%s\"", clause, due ? "is not" : "is", text);
	json_decref(json);
}

static void the_headline_names_each_leak_once(void **state)
{
	(void)state;
	spec.margin = -1;
	cost.has_cpu = true;
	headline_has("leak", false);
	cost.memory.gauges[LG_HEAP] = (struct lg_growth){.retained.ns.at = 208, .growing = true};
	cost.memory.gauges[LG_THREADS] = (struct lg_growth){.retained.ns.at = 0.002, .growing = true};
	headline_has("let it fill; B keeps 2 threads per 1000 requests: probably a leak", true);
	spec.margin = 0.05;
	headline_has("inconclusive: the change (B) retains 208 bytes", true);
	headline_has("keeps 208", false);
	headline_has("keeps 2 threads", true);
	cost.v[0].cpu.share = (struct lg_interval){.at = 0.5, .low = 0.4, .high = 0.6};
	headline_has("the overhead exceeds the margin; B keeps 208 bytes", true);
	cost.throttled = true;
	headline_has("distorts the measurement; B keeps 208 bytes", true);
}

static void the_headline_names_other_harm_without_a_margin(void **state)
{
	(void)state;
	spec.margin = -1;
	cost.stalls[LG_A].longest[0] = 5000000;
	cost.stalls[LG_B].longest[0] = 9000000;
	headline_has("stalled", false);
	cost.stalls[LG_B].longest[0] = 800000000;
	headline_has("; a response took 800 ms with B (A: 5.00 ms), which may be chance", true);
	cost.stalls[LG_B].longest[LG_STALLS - 1] = 700000000;
	headline_has("; B stalled the broker for up to 800 ms (A: 5.00 ms)", true);
	cost.v[0].latency[1] = (struct lg_effect){.a = 1e6, .b = 5e7, .ns = {4.9e7, 4e7, 6e7}};
	headline_has("; the p99 latency rose from 1.00 ms to 50.0 ms", true);
	cost.doubt = "a background thread of B may be leaking";
	headline_has(cost.doubt, true);
	cost.details = json_pack("{s:{s:{s:n, s:f}}}", "sweep", "saturatesAt", "a", "b", 5000.0);
	headline_has("; B saturates at 5000 requests/s, which A sustains", true);
	json_decref(cost.details);
}

static void the_headline_omits_stalls_that_the_verdict_discounts(void **state)
{
	(void)state;
	cost.stalls[LG_A].longest[0] = 100000000;
	cost.stalls[LG_B].longest[0] = cost.stalls[LG_B].longest[LG_STALLS - 1] = 800000000;
	spec.margin = 5;
	headline_has("stall", false);
	spec.margin = -1;
	headline_has("stall", true);
	cost.throttled = true;
	headline_has("stall", false);
	cost.throttled = false;
	cost.single_jvm_pair = true;
	headline_has("stall", false);
}

static void without_cpu_the_headline_has_the_latency(void **state)
{
	(void)state;
	spec.margin = -1;
	spec.rate = 1000;
	cost.v[0].latency[0] = (struct lg_effect){.ns = {129000, 120000, 140000}, .share = {1.5, 1.4, 1.6}};
	headline_has("measured: p50 latency changed by +129.00 [+120.00, +140.00] us, or +150.00 %; CPU time was not",
		     true);
	spec.margin = 0.05;
	cost.v[0].throughput.share.at = -0.02;
	headline_has("or +150.00 %, and max requests/s by -2.0 % (margin 5.00 %);", true);
}

/* An overloaded broker, with intervals from few rounds. */
static void large_figures(void **state)
{
	const struct lg_effect slow = {.a = 3e7, .b = 1.548747e9, .ns = {1.518747e9, -1.5e8, 2.4e9},
				       .share = {50.6, 6.4, 168.7}};
	char *text = NULL;
	size_t size;
	FILE *out = open_memstream(&text, &size);

	(void)state;
	spec.rate = cost.rate = 2000;
	spec.workload.name = "mixed";
	cost.achieved[LG_A] = 1115;
	cost.achieved[LG_B] = 851;
	cost.has_cpu = true;
	cost.v[0].cpu = cost.v[0].cpu_same = cost.v[0].latency[0] = slow;
	for (int api = 0; api < LG_APIS; api++)
		cost.apis[api] = (struct lg_api_latency){.share = 0.002, .p50 = slow, .p99 = slow};
	cost.apis[LG_FIND_COORDINATOR].has_objection = true;
	lg_check_achieved_rates(&cost);
	says("30.0 ms  1.55 s  +1.52 s  +5060 [+640, +16870] %", true);
	says("--rate 400", true);
	says("FindCoordinator", true);
	says("SyncGroup", false);
	lg_cost_print(&spec, &target, &cost, out);
	fclose(out);
	assert_ptr_equal(strstr(text, "warning: the baseline (A) handled only 1115 of 2000 requests/s"), text);
	for (const char *line = text; *line; line = strchr(line, '\n') + 1)
		assert_in_range(strcspn(line, "\n"), 0, 100);
	free(text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(the_headline_without_a_margin, make),
		cmocka_unit_test_setup(the_slowest_api_is_beyond_the_noise, make),
		cmocka_unit_test_setup(the_headline_names_each_leak_once, make),
		cmocka_unit_test_setup(the_headline_names_other_harm_without_a_margin, make),
		cmocka_unit_test_setup(the_headline_omits_stalls_that_the_verdict_discounts, make),
		cmocka_unit_test_setup(without_cpu_the_headline_has_the_latency, make),
		cmocka_unit_test_setup(large_figures, make),
		cmocka_unit_test_setup(two_brokers_of_which_one_is_cheaper, make),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
