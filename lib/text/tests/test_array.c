#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "lib/text/array.h"

static void elements_survive_growth_and_overflow(void **state)
{
	size_t *items = NULL, capacity = 0;

	(void)state;
	for (size_t i = 0; i < 1000; i++) {
		if (!KT_RESERVE(items, capacity, i + 1))
			abort();
		items[i] = i;
	}
	assert_false(KT_RESERVE(items, capacity, SIZE_MAX / sizeof *items + 2));
	assert_in_range(capacity, 1000, 2000);
	for (size_t i = 0; i < 1000; i++)
		assert_int_equal(items[i], i);
	free(items);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(elements_survive_growth_and_overflow)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
