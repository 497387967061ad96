/* How a broker's recording becomes the result's "profile". */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "loadgen/cost/profile_summary.h"
#include "loadgen/run/members.h"

/* record() calls the named function, which calls a library. */
static json_t *stack(const char *kind, const char *name, int line, int weight)
{
	return json_pack("{s:s, s:i, s:i, s:[{s:s, s:b}, {s:s, s:b, s:i}, {s:s}]}", "kind", kind, "samples", 50,
			 "weight", weight, "frames", "name", "record", "own", true, "name", name, "own", true, "line",
			 line, "name", "library");
}

static json_t *summarize(int hook_ns)
{
	json_t *recording =
		json_pack("{s:[{s:s, s:i, s:i}], s:[o, o, o, o]}", "apis", "api", "Fetch", "calls", 10, "nanoseconds",
			  hook_ns, "stacks", stack("time", "parse", 5, 40000), stack("time", "save", 8, 25000),
			  stack("lock", "save", 9, 35000), stack("allocation", "parse", 6, 7000));
	json_t *profile = lg_profile_summarize(recording, recording, false);

	json_decref(recording);
	return profile;
}

static const json_t *entry(const json_t *profile, const char *list, size_t i)
{
	return json_array_get(json_object_get(profile, list), i);
}

static void expect_site(const json_t *site, const char *name, int line, int percent)
{
	assert_string_equal(lg_string(site, "name"), name);
	assert_int_equal(lg_integer(site, "line"), line);
	assert_in_range((int)(1000 * lg_number(site, "share")), 10 * percent - 1, 10 * percent);
}

static void time_counts_for_the_innermost_own_function(void **state)
{
	json_t *profile = summarize(100000);

	(void)state;
	expect_site(entry(profile, "frames", 0), "save", 9, 60);
	expect_site(entry(profile, "frames", 1), "parse", 5, 40);
	assert_null(entry(profile, "frames", 2));
	expect_site(entry(profile, "callees", 0), "library", 5, 40);
	expect_site(entry(profile, "callees", 1), "library", 9, 35);
	expect_site(entry(profile, "blocked", 0), "save", 9, 35);
	expect_site(entry(profile, "allocations", 0), "parse", 6, 100);
	assert_true(lg_number(entry(profile, "apis", 0), "nsPerCall") == 10000);
	assert_true(lg_number(json_object_get(profile, "stacks"), "record;save;library;[lock]") == 35);
	assert_null(entry(profile, "notes", 0));
	json_decref(profile);
}

static void weak_profiles_get_a_note(void **state)
{
	json_t *partial = summarize(400000), *empty = lg_profile_summarize(NULL, NULL, true);

	(void)state;
	assert_non_null(strstr(json_string_value(entry(partial, "notes", 0)), "cover only 25 %"));
	assert_non_null(strstr(json_string_value(entry(empty, "notes", 0)), "too few samples"));
	json_decref(partial);
	json_decref(empty);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(time_counts_for_the_innermost_own_function),
		cmocka_unit_test(weak_profiles_get_a_note),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
