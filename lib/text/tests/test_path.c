#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>

#include "lib/text/json_path.h"

static const char document[] = "{\"t\": [{\"n\": \"a.b\", \"p\": [1, 2]}, {\"n\": 7, \"p\": [3]}, {\"p\": null}],"
			       " \"x.]\": true}";

static void assert_json(json_t *value, const char *expected)
{
	char *text = value ? json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY) : NULL;

	assert_string_equal(text ? text : "none", expected);
	free(text);
}

static void finds_one_value(void **state)
{
	static const char *const rows[][2] = {
		{"t[0].p[1]", "2"},    {".t[1].n", "7"}, {"t[n=a.b].p", "[1,2]"}, {"t[n=7].p[0]", "3"},
		{"[\"x.]\"]", "true"}, {"t[3]", "none"}, {"t[n=a]", "none"},	  {"t.n", "none"},
	};
	json_t *json = json_loads(document, 0, NULL);

	(void)state;
	assert_ptr_equal(kt_json_at(json, ""), json);
	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
		assert_json(kt_json_at(json, rows[i][0]), rows[i][1]);
	json_decref(json);
}

static void rejects_malformed_paths(void **state)
{
	static const char *const paths[] = {"t[banana]", "t[*]",  "t[]",   "t[-0]",  "t[ 0]",	      "t[0x0]",
					    "t[0",	 "t[0]n", "t[0].", "t.[0]",  "t[0]..n",	      "t]",
					    "t[=7]",	 "t[0]]", "t[\"n", "t[0:1]", "t[4294967296]", "."};
	json_t *json = json_loads(document, 0, NULL);

	(void)state;
	for (size_t i = 0; i < sizeof paths / sizeof *paths; i++) {
		assert_int_equal(kt_path_check(paths[i], KT_PATH_SINGLE, NULL), KT_ESYNTAX);
		assert_null(kt_json_at(json, paths[i]));
	}
	json_decref(json);
}

static void names_the_place_and_the_supported_selectors(void **state)
{
	struct kt_err err = {0};

	(void)state;
	assert_int_equal(kt_path_check("t[*].p[]", KT_PATH_ALL, NULL), 0);
	kt_path_check("t[0].p[n=1]", KT_PATH_INDEX | KT_PATH_ALL, &err);
	assert_string_equal(err.text, "invalid path \"t[0].p[n=1]\": expected [INDEX] or [*] at \"[n=1]\"");
}

static void collects_through_arrays(void **state)
{
	static const char *const rows[][2] = {
		{"t.p", "[1,2,3]"},  {"t[*].p[*]", "[1,2,3]"}, {"t.p[0]", "[1,3]"},
		{"t[n=7].p", "[3]"}, {"t.p[x]", "[]"},	       {"t.q", "[]"},
	};
	json_t *json = json_loads(document, 0, NULL);

	(void)state;
	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		json_t *found = kt_json_collect(json, rows[i][0]);

		assert_json(found, rows[i][1]);
		json_decref(found);
	}
	json_decref(json);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(finds_one_value),
		cmocka_unit_test(rejects_malformed_paths),
		cmocka_unit_test(names_the_place_and_the_supported_selectors),
		cmocka_unit_test(collects_through_arrays),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
