/* Whole runs of random suites on scripted brokers. SEED=N makes only that run of each test and prints its events, and
 * RUNS=N makes so many. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "conformance/run/runner/budget.h"
#include "conformance/tests/run/runner/simulator.h"
#include "lib/text/random.h"

enum { RUNS = 10000, LARGE_ONE_IN = 500, LARGE = 2000, FAMILIES = 8, MAX_ADDED_MS = 75000 };
/* A fresh broker survives a basic, any one case and another basic. */
enum { FEWEST_REQUESTS = 20 };

/* The basics use the first four. */
static const int apis[] = {KW_API_Produce,	  KW_API_Fetch,	     KW_API_JoinGroup,	   KW_API_OffsetCommit,
			   KW_API_InitProducerId, KW_API_ListGroups, KW_API_DeleteRecords, KW_API_DescribeConfigs};

struct draw {
	uint64_t random;
	struct sim_case cases[LARGE];
	struct cf_case_info infos[LARGE];
	struct sim_script script;
};

static struct draw draw;

static int below(int bound)
{
	return (int)(kt_random(&draw.random) % (uint64_t)bound);
}

static int any_api(void)
{
	return apis[below(sizeof apis / sizeof *apis)];
}

/* ---- suites and brokers ---- */

static struct cf_case_info *add_case(enum cf_run_stage stage, struct sim_case cas)
{
	size_t i = draw.script.ncases++;
	struct cf_case_info *info = &draw.infos[i];

	cas.request_ms = 5 + below(100);
	draw.cases[i] = cas;
	*info = (struct cf_case_info){.stage = stage,
				      .cas = &draw.cases[i],
				      .family = UINT64_C(1) << below(FAMILIES),
				      .can_run = true,
				      .can_repeat = true,
				      .is_essential = stage <= CF_CLIENT_TASKS};
	info->apis.has[KW_API_CreateTopics] = true;
	for (int step = 0; step < cas.steps; step++)
		info->apis.has[cas.apis[step]] = true;
	return info;
}

static struct cf_case_info *add_any_case(enum cf_run_stage stage, bool has_wrong_data)
{
	struct sim_case cas = {.steps = 1 + below(SIM_MAX_STEPS), .is_unusual = below(3) == 0};

	for (int step = 0; step < cas.steps; step++)
		cas.apis[step] = below(20) == 0 ? KW_API_DeleteTopics : any_api();
	cas.is_witness = stage == CF_CLIENT_TASKS;
	if (has_wrong_data && below(10) == 0)
		cas.wrong_data_until = below(2) ? 1 : CF_MAX_ATTEMPTS;
	return add_case(stage, cas);
}

static const struct sim_case sanity = {.apis = {KW_API_Produce, KW_API_Fetch}, .steps = 2};

static void begin_draw(uint64_t seed)
{
	draw.random = seed;
	draw.script = (struct sim_script){
		.seed = seed, .cases = draw.cases, .infos = draw.infos, .is_traced = getenv("SEED") != NULL};
}

static void add_basics(void)
{
	struct cf_case_info *opening = add_case(CF_BASICS, sanity);

	opening->is_opening = opening->is_alone = true;
	add_case(CF_BASICS, (struct sim_case){.apis = {KW_API_JoinGroup}, .steps = 1});
	add_case(CF_BASICS, (struct sim_case){.apis = {KW_API_OffsetCommit}, .steps = 1});
}

/* It has the order of select.c. */
static void draw_suite(uint64_t seed, bool has_wrong_data)
{
	struct cf_case_info *info;

	begin_draw(seed);
	int size = seed % LARGE_ONE_IN == 0 ? LARGE - 50 : 10 + below(50);

	add_basics();
	for (int i = below(4); i > 0; i--)
		add_any_case(CF_CLIENT_TASKS, has_wrong_data);
	for (int i = 0; i < size; i++)
		add_any_case(i < size / 4 ? CF_CORE_CASES : CF_OTHER_CASES, has_wrong_data);
	for (int i = below(10); i > 0; i--)
		add_any_case(CF_OTHER_CASES, has_wrong_data)->is_alone = true;
	for (int i = below(3); i > 0; i--)
		add_any_case(CF_OTHER_CASES, has_wrong_data)->ages = true;
	for (int i = below(8); i > 0; i--) {
		info = add_any_case(CF_OTHER_CASES, has_wrong_data);
		info->is_staggered = info->is_risky = true;
		info->family = UINT64_C(1) << FAMILIES;
	}
	info = add_case(CF_OTHER_CASES, sanity);
	info->is_alone = info->is_essential = true;
	draw.script.has_launcher = below(4) > 0;
	draw.script.start_ms = 200 + below(3000);
}

static void add_fault(enum sim_fault_kind kind)
{
	struct sim_fault fault = {.kind = kind, .api = any_api(), .needs_unusual = below(2)};

	fault.from_version = below(4) == 0 ? 1 + below(3) : 0;
	if (kind == SIM_CRASH_AFTER_REQUESTS || kind == SIM_HANG_AFTER_REQUESTS)
		fault.number = FEWEST_REQUESTS + below(4 * (int)draw.script.ncases);
	else if (kind == SIM_HANG_AFTER_DELETION)
		fault.number = below(2) ? 0 : below(1000);
	else if (kind == SIM_SLOW_START || kind == SIM_SLOWNESS)
		fault.number = 5500 + below(20000);
	draw.script.faults[draw.script.nfaults++] = fault;
	if (draw.script.is_traced)
		print_message("fault %d: API %d from version %d, unusual %d, number %d\n", kind, fault.api,
			      fault.from_version, fault.needs_unusual, fault.number);
}

/* ---- properties ---- */

#define REQUIRE(condition, what)                                                                            \
	do {                                                                                                \
		if (!(condition))                                                                           \
			fail_msg("SEED=%llu, case %zu: %s", (unsigned long long)draw.script.seed, i, what); \
	} while (0)

static bool triggers_any(size_t i, bool must_bring_down)
{
	for (int k = 0; k < draw.script.nfaults; k++) {
		const struct sim_fault *fault = &draw.script.faults[k];

		if (sim_triggers(fault, &draw.cases[i]) && (!must_bring_down || fault->kind >= SIM_CRASH))
			return true;
	}
	return false;
}

static bool has_fault(enum sim_fault_kind kind)
{
	for (int k = 0; k < draw.script.nfaults; k++)
		if (draw.script.faults[k].kind == kind)
			return true;
	return false;
}

/* A hang shows only in a basic that has worked. A slow response looks like the silence of another case at that API. */
static bool cannot_be_told_from_fault(const struct sim_result *result, size_t i)
{
	if (result->rows[i].conclusion.rule == CF_BY_SAME_SYMPTOM && has_fault(SIM_SLOWNESS))
		return true;
	return (has_fault(SIM_POISON) || has_fault(SIM_HANG_AFTER_REQUESTS) || has_fault(SIM_HANG_AFTER_DELETION)) &&
	       (draw.infos[i].stage == CF_BASICS || result->rows[0].conclusion.verdict != CF_PASS);
}

static void check_row(const struct sim_result *result, size_t i)
{
	const struct sim_row *row = &result->rows[i];
	const struct cf_conclusion *c = &row->conclusion;

	REQUIRE(row->times_reported == 1 || (result->is_stopped && row->times_reported == 0), "not reported once");
	REQUIRE(!row->has_shown_wrong_data || (row->times_reported && c->verdict == CF_FAIL), "wrong data is excused");
	if (!row->times_reported || c->verdict != CF_FAIL)
		return;
	if (c->rule == CF_BY_CRASH)
		REQUIRE(triggers_any(i, true), "an innocent case is convicted");
	else if (c->rule == CF_BY_SUSPECTED_CRASH)
		REQUIRE(!draw.script.has_launcher || draw.script.stays_down, "a guess stands that could be tested");
	else
		REQUIRE(row->has_shown_wrong_data || triggers_any(i, false) || cannot_be_told_from_fault(result, i),
			"an innocent case fails");
}

static struct sim_result run_and_check(void)
{
	struct sim_result result = sim_run(&draw.script);
	bool has_open_row = false;
	size_t i = 0;

	REQUIRE(!result.violation, result.violation);
	for (i = 0; i < draw.script.ncases; i++) {
		check_row(&result, i);
		has_open_row |= result.rows[i].conclusion.verdict != CF_PASS;
	}
	REQUIRE(result.is_stopped || !result.has_met_fault || result.failures > 0 || has_open_row, "a fault is hidden");
	return result;
}

static void for_each_seed(int runs, void (*run)(uint64_t seed))
{
	const char *only = getenv("SEED"), *given = getenv("RUNS");
	uint64_t first = only ? strtoull(only, NULL, 10) : 1;
	uint64_t count = given ? strtoul(given, NULL, 10) : (uint64_t)(only ? 1 : runs);

	for (uint64_t seed = first; seed < first + count; seed++)
		run(seed);
}

/* ---- tests ---- */

static void run_any_broker(uint64_t seed)
{
	draw_suite(seed, true);
	for (int i = 1 + below(SIM_MAX_FAULTS); i > 0; i--)
		add_fault((enum sim_fault_kind)below(SIM_FAULT_KINDS));
	draw.script.stays_down = below(20) == 0;
	draw.script.jobs = below(5) == 0 ? 1 + below(8) : 0;
	draw.script.interrupt_at = below(10) == 0 ? 1 + below(60000) : 0;
	free(run_and_check().rows);
}

static void test_every_run_ends_with_fair_verdicts(void **state)
{
	(void)state;
	for_each_seed(RUNS, run_any_broker);
}

static void run_sound_broker(uint64_t seed)
{
	bool is_slow = seed % 4 > 0;

	draw_suite(seed, false);
	if (is_slow)
		add_fault(SIM_SLOWNESS);
	struct sim_result result = run_and_check();

	for (size_t i = 0; i < draw.script.ncases; i++) {
		REQUIRE(result.rows[i].times_reported && result.rows[i].conclusion.verdict == CF_PASS, "it is lost");
		REQUIRE(is_slow || result.rows[i].attempts == 1, "it is repeated");
		REQUIRE(result.failures == 0, "the broker is blamed");
	}
	free(result.rows);
}

static void test_a_slow_broker_loses_no_case(void **state)
{
	(void)state;
	for_each_seed(RUNS / 5, run_sound_broker);
}

/* The simulator reports an overlap as a violation. */
static void run_with_shared_settings(uint64_t seed)
{
	draw_suite(seed, true);
	for (size_t i = 0; i < draw.script.ncases; i++)
		draw.infos[i].uses_settings = draw.infos[i].stage >= CF_CORE_CASES && below(4) == 0;
	for (int i = below(3); i > 0; i--)
		add_fault((enum sim_fault_kind)below(SIM_FAULT_KINDS));
	free(run_and_check().rows);
}

static void test_cases_that_use_settings_never_overlap(void **state)
{
	(void)state;
	for_each_seed(RUNS / 10, run_with_shared_settings);
}

/* Each real client must fail twice by itself, and waits as long as its client does. That comes on top of the budget, so
 * here they are ordinary cases. A request that hangs the broker needs patience twice: for the hang, and for its
 * culprit. */
static void run_against_the_clock(uint64_t seed)
{
	size_t i;

	draw_suite(seed, false);
	for (i = 0; i < draw.script.ncases; i++) {
		draw.infos[i].is_essential &= !draw.cases[i].is_witness;
		draw.cases[i].is_witness = false;
	}
	struct sim_result healthy = run_and_check();
	int64_t limit_ms = healthy.ms;

	for (int faults = 1 + (below(4) == 0); faults > 0; faults--) {
		add_fault((enum sim_fault_kind)below(SIM_SLOWNESS));
		limit_ms += draw.script.faults[draw.script.nfaults - 1].kind == SIM_POISON ? 2 * MAX_ADDED_MS
											   : MAX_ADDED_MS;
	}
	struct sim_result faulty = run_and_check();

	REQUIRE(faulty.ms <= limit_ms, "the faults cost too much time");
	free(healthy.rows);
	free(faulty.rows);
}

static void test_each_fault_adds_at_most_75_seconds(void **state)
{
	(void)state;
	for_each_seed(RUNS / 2, run_against_the_clock);
}

/* ---- the cases on rules, on a fragile broker ---- */

enum { RULE_CASES = 300, CASES_PER_RULE = 6, PATH_ONE_IN = 12, PATH_MARK = CF_TAGS - 1, TRIGGER = 1 };
enum fragility { ON_TOPIC_KIND, ON_BATCH_KIND, ON_CONFIG, HANGS_NOW_AND_THEN, CRASHES_NOW_AND_THEN, FRAGILITIES };

/* Two thirds are on records. The first few cases are grids, which try every rule of their API, on every path. */
static void add_rule_case(int number, enum fragility fragility, int bad_rule)
{
	bool is_grid = number < 8, is_on_records = is_grid ? number % 2 : number < RULE_CASES * 2 / 3;
	bool has_path = is_on_records && (is_grid || below(PATH_ONE_IN) == 0);
	int rule = is_grid ? RULE_CASES / CASES_PER_RULE + number : number / CASES_PER_RULE;
	bool is_hit = fragility == ON_TOPIC_KIND ? has_path : is_grid || rule == bad_rule;
	struct sim_case cas = {.apis = {is_on_records ? KW_API_Produce : KW_API_IncrementalAlterConfigs,
					is_on_records ? KW_API_Fetch : KW_API_DescribeConfigs},
			       .steps = 2,
			       .is_unusual = below(2),
			       .trigger = is_hit ? TRIGGER : 0};
	struct cf_case_info *info = add_case(is_grid ? CF_CORE_CASES : CF_OTHER_CASES, cas);

	info->tests_rules = true;
	info->family = UINT64_C(1) << (FAMILIES + is_on_records);
	info->tags[info->ntags++] = (uint16_t)rule;
	if (has_path)
		info->tags[info->ntags++] = PATH_MARK;
}

static struct sim_fault fault_of(enum fragility fragility)
{
	if (fragility >= HANGS_NOW_AND_THEN)
		return (struct sim_fault){.kind = fragility == HANGS_NOW_AND_THEN ? SIM_HANG_AFTER_REQUESTS
										  : SIM_CRASH_AFTER_REQUESTS,
					  .number = 2 * FEWEST_REQUESTS + below(400)};
	return (struct sim_fault){.kind = below(3) ? SIM_CRASH : SIM_POISON,
				  .api = fragility == ON_CONFIG ? KW_API_IncrementalAlterConfigs : KW_API_Produce,
				  .trigger = TRIGGER};
}

static void run_fragile_broker(uint64_t seed)
{
	enum fragility fragility = seed % FRAGILITIES;
	size_t i = 0, innocent = 0, judged = 0;

	begin_draw(seed);
	add_basics();
	int bad_rule = fragility == ON_CONFIG ? 35 + below(15) : 2 + below(30);

	for (int number = 0; number < RULE_CASES; number++)
		add_rule_case(number, fragility, bad_rule);
	for (int number = 0; fragility < HANGS_NOW_AND_THEN && number < RULE_CASES; number++)
		add_any_case(CF_OTHER_CASES, false);
	draw.script.has_launcher = true;
	draw.script.start_ms = 200 + below(10000);
	draw.script.faults[draw.script.nfaults++] = fault_of(fragility);
	struct sim_result result = run_and_check();

	for (i = 0; i < draw.script.ncases; i++) {
		const struct cf_conclusion *c = &result.rows[i].conclusion;

		REQUIRE(fragility < HANGS_NOW_AND_THEN || c->rule != CF_BY_BUDGET, "an unknown cause withholds a rule");
		innocent += !triggers_any(i, true);
		judged += !triggers_any(i, true) && c->verdict == CF_PASS;
	}
	REQUIRE(result.failures > 0, "the fault is not reported");
	REQUIRE(10 * judged >= 9 * innocent, "cases that do not meet the fault have no verdict");
	free(result.rows);
}

static void test_a_fragile_broker_still_gets_its_rules_tested(void **state)
{
	(void)state;
	for_each_seed(RUNS / 100, run_fragile_broker);
}

/* ---- the real clients' tasks, and the first table ---- */

enum { WORKFLOWS = 8, CLIENTS = 2, FURTHER_TASKS = 3, FIRST_TABLE_MS = 30000 };

/* Each workflow has one API of its own, and builds on the first. */
static void add_client_tasks(enum cf_run_stage stage, int each)
{
	for (int i = 0; i < CLIENTS * WORKFLOWS * each; i++) {
		int workflow = i % WORKFLOWS;
		struct cf_case_info *info = add_case(
			stage, (struct sim_case){.apis = {apis[0], apis[workflow]}, .steps = 2, .is_witness = true});

		info->client = 1 + i / WORKFLOWS % CLIENTS;
		info->is_essential = true;
		info->workflow = workflow;
		info->is_further_task = stage != CF_CLIENT_TASKS;
	}
}

/* It has the order of select.c. */
static void draw_suite_with_tasks(uint64_t seed)
{
	begin_draw(seed);
	add_basics();
	add_client_tasks(CF_CLIENT_TASKS, 1);
	add_any_case(CF_CORE_CASES, false)->is_alone = true;
	add_client_tasks(CF_CORE_CASES, FURTHER_TASKS);
	for (int number = 0; number < RULE_CASES; number++)
		add_rule_case(number, ON_CONFIG, -1);
	draw.script.has_launcher = true;
}

/* The rules need neither groups nor transactions. Only the first two of these APIs have a basic. */
static void run_half_silent_broker(uint64_t seed)
{
	static const int silent[] = {KW_API_JoinGroup, KW_API_OffsetCommit, KW_API_InitProducerId, KW_API_ListGroups};

	draw_suite_with_tasks(seed);
	for (int faults = 1 + below(2); faults > 0; faults--)
		draw.script.faults[draw.script.nfaults++] =
			(struct sim_fault){.kind = SIM_SILENCE, .api = silent[below(sizeof silent / sizeof *silent)]};
	struct sim_result result = run_and_check();

	for (size_t i = 0; i < draw.script.ncases; i++) {
		const struct sim_row *row = &result.rows[i];
		const struct cf_case_info *info = &draw.infos[i];

		if (info->tests_rules)
			REQUIRE(row->conclusion.verdict == CF_PASS && row->reported_at < FIRST_TABLE_MS,
				"the first table is held up");
		else if (info->client && !triggers_any(i, false))
			REQUIRE(row->conclusion.verdict == CF_PASS, "a task that works is not done");
		else if (info->client && !info->is_further_task)
			REQUIRE(row->conclusion.verdict == CF_FAIL, "an ordinary task does not fail");
		else if (info->client)
			REQUIRE(row->attempts == 0 && row->conclusion.rule == CF_BY_BLOCKED &&
					draw.infos[row->conclusion.depends_on].client == info->client,
				"a further task is not blocked by its client's ordinary task");
	}
	free(result.rows);
}

static void test_waiting_cases_do_not_hold_up_the_first_table(void **state)
{
	(void)state;
	for_each_seed(RUNS / 200, run_half_silent_broker);
}

static void run_units_on_any_broker(uint64_t seed)
{
	draw_suite_with_tasks(seed);
	for (int i = seed % 5 == 0 ? 0 : 1 + below(SIM_MAX_FAULTS); i > 0; i--)
		add_fault((enum sim_fault_kind)below(SIM_FAULT_KINDS));
	struct sim_result result = run_and_check();
	int64_t ordinary_end = 0;

	for (size_t i = 0; draw.script.nfaults == 0 && i < draw.script.ncases; i++) {
		if (draw.infos[i].client && !draw.infos[i].is_further_task)
			ordinary_end = result.rows[i].reported_at;
		REQUIRE(result.rows[i].attempts == 1, "it does not run once");
		REQUIRE(!draw.infos[i].tests_rules || result.rows[i].reported_at > ordinary_end,
			"invalid input is sent before the ordinary tasks are done");
	}
	free(result.rows);
}

static void test_runs_with_further_tasks_end_with_fair_verdicts(void **state)
{
	(void)state;
	for_each_seed(RUNS / 50, run_units_on_any_broker);
}

static void test_causes_without_an_api_have_their_own_budgets(void **state)
{
	const struct cf_attempt_result wrong_offset = {.attempt.kind = CF_KIND_COMMITTED_OFFSET, .api = -1};
	const struct cf_attempt_result silence = {.attempt.kind = CF_KIND_NO_RESPONSE, .api = -1};
	static struct cf_scheduler sched;

	(void)state;
	assert_ptr_not_equal(cf_cause_of(&sched, &wrong_offset), cf_cause_of(&sched, &silence));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_every_run_ends_with_fair_verdicts),
		cmocka_unit_test(test_a_slow_broker_loses_no_case),
		cmocka_unit_test(test_cases_that_use_settings_never_overlap),
		cmocka_unit_test(test_each_fault_adds_at_most_75_seconds),
		cmocka_unit_test(test_a_fragile_broker_still_gets_its_rules_tested),
		cmocka_unit_test(test_waiting_cases_do_not_hold_up_the_first_table),
		cmocka_unit_test(test_runs_with_further_tasks_end_with_fair_verdicts),
		cmocka_unit_test(test_causes_without_an_api_have_their_own_budgets),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
