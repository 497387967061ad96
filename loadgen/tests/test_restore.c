/* The commands that restore a cluster after `loadgen cost` was killed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "loadgen/cost/restore.h"

static void a_masked_value_is_in_no_command(void **state)
{
	struct lg_property configs[] = {{"record.validator.classes", "A,B"},
					{"record.validator.A.url", "https://user:hunter2@registry"},
					{"record.validator.A.limit", NULL}};
	struct lg_switcher switcher = {.target = &(struct lg_cost_target){.what = LG_SWITCH_VALIDATOR},
				       .brokers = &(struct lg_brokers){.bootstrap = "kafka:9092"},
				       .saved = &(struct lg_saved){.name = "orders", .configs = {3, configs}},
				       .nsaved = 1};
	char *text;
	size_t size;
	FILE *out = open_memstream(&text, &size);

	(void)state;
	lg_print_restore_commands(&switcher, out);
	fclose(out);
	assert_string_equal(strchr(text, '\n') + 1,
			    "  kafka-configs.sh --bootstrap-server kafka:9092 --alter --topic orders "
			    "--add-config 'record.validator.classes=[A,B]' --delete-config 'record.validator.A.limit'\n"
			    "  # and set record.validator.A.url back yourself; its value has a secret\n");
	free(text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(a_masked_value_is_in_no_command)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
