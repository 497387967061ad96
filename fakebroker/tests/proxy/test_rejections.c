#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "fakebroker/proxy/rejections.h"

static void a_full_table_keeps_its_rows_and_counts_the_rest(void **state)
{
	static struct fb_rejections table;
	const struct kw_verdict verdict = {.records = 10, .nrecordErrors = 3};
	char client[20];

	(void)state;
	for (int i = 0; i < FB_REJECTION_ROWS + 5; i++) {
		snprintf(client, sizeof client, "%d", i);
		fb_rejections_add(&table, "t", kw_str(client), &verdict);
	}
	fb_rejections_add(&table, "t", kw_str("0"), &verdict);
	json_t *rows = fb_rejections_json(&table), *rest = json_array_get(rows, FB_REJECTION_ROWS);

	assert_int_equal(json_integer_value(json_object_get(json_array_get(rows, 0), "validRecords")), 14);
	assert_true(json_is_null(json_object_get(rest, "topic")));
	assert_int_equal(json_integer_value(json_object_get(rest, "invalidRecords")), 15);
	json_decref(rows);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(a_full_table_keeps_its_rows_and_counts_the_rest)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
