/* What diff's page shows of a finding. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conformance/diff/save.h"

/* Takes its arguments. */
static bool shows_words(json_t *step, json_t *row, json_t *topic_configs)
{
	json_t *finding = json_pack("{s:s, s:[s], s:s, s:{s:[o]}}", "summary", "got swordfish", "lines", "set sword",
				    "replay", "conformance replay", "case", "steps", step);
	json_t *shown = cf_finding_shown(finding, row, topic_configs);
	bool has_words = json_object_get(shown, "summary") || json_object_get(shown, "lines");

	assert_non_null(json_object_get(shown, "replay"));
	json_decref(shown);
	json_decref(finding);
	json_decref(row);
	json_decref(topic_configs);
	return has_words;
}

static json_t *config(const char *name, const char *value)
{
	return json_pack("{s:s}", name, value);
}

static void a_secret_hides_the_words_of_a_finding(void **state)
{
	(void)state;
	assert_true(shows_words(json_object(), json_object(), NULL));
	assert_true(shows_words(json_object(), json_object(), config("retention.ms", "1000")));
	assert_false(shows_words(json_object(), json_object(), config("x.password", "swordfish")));
	assert_false(shows_words(config("x.password", "swordfish"), json_object(), NULL));
	assert_false(shows_words(json_object(), config("value", "*********"), NULL));
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(a_secret_hides_the_words_of_a_finding)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
