/* Compares patterns with the verdicts of fixtures/oracle/JavaPatterns.java: recorded ones, or the file in argv[1]. */
#include <jansson.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>

#include <cmocka.h>

#include "lib/text/java_pattern.h"

static const char *verdicts_file = "lib/text/tests/java_patterns.jsonl";

static int matches(const struct kt_java_pattern *pattern, json_t *text)
{
	return kt_java_pattern_matches(pattern, json_string_value(text), json_string_length(text));
}

/* Returns whether the pattern is accepted. */
static bool compare(const char *pattern, const char *verdicts, json_t *texts, int *differences)
{
	struct kt_java_pattern found, whole;
	json_t *text;
	size_t i;

	if (kt_java_pattern_init(&found, pattern, KT_REGEX_FOUND, NULL))
		return false;
	assert_int_equal(kt_java_pattern_init(&whole, pattern, KT_REGEX_WHOLE, NULL), 0);
	json_array_foreach (texts, i, text) {
		if (verdicts && matches(&found, text) + matches(&whole, text) == verdicts[i] - '0')
			continue;
		print_error("%s on text %zu: Java has %.1s\n", pattern, i, verdicts ? verdicts + i : "-");
		++*differences;
		break;
	}
	kt_java_pattern_fini(&found);
	kt_java_pattern_fini(&whole);
	return true;
}

static void test_same_as_java_or_rejected(void **state)
{
	FILE *file = fopen(verdicts_file, "r");
	int valid = 0, accepted = 0, differences = 0;

	(void)state;
	assert_non_null(file);
	json_t *texts = json_loadf(file, JSON_DISABLE_EOF_CHECK, NULL);

	for (json_t *row; (row = json_loadf(file, JSON_DISABLE_EOF_CHECK, NULL)); json_decref(row)) {
		const char *verdicts = json_string_value(json_array_get(row, 1));

		valid += verdicts != NULL;
		accepted += compare(json_string_value(json_array_get(row, 0)), verdicts, texts, &differences);
	}
	print_message("%d valid in Java, %d accepted, %d differences\n", valid, accepted, differences);
	assert_true(feof(file));
	assert_int_equal(differences, 0);
	assert_true(accepted > valid / 2);
	json_decref(texts);
	fclose(file);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_same_as_java_or_rejected)};

	if (argc > 1)
		verdicts_file = argv[1];
	return cmocka_run_group_tests(tests, NULL, NULL);
}
