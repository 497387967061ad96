/* What an entry of a baseline covers, in today's format and in the one before. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conformance/run/result/row.h"
#include "conformance/run/runner/baseline.h"
#include "conformance/run/runner/baseline_file.h"

#define CHANGED "{'verdict': 'fail', 'steps': 1, 'differences': [{'kind': 'records-changed', 'step': 1}]}"
#define SILENT \
	"{'verdict': 'fail', 'steps': 1, 'differences': [{'kind': 'no-response', 'api': 'LeaveGroup', 'version': 5}]}"
#define BLOCKED "{'verdict': 'inconclusive', 'steps': 0, 'blocked': true}"
#define FAILS(difference) "'verdict': 'fail', 'differences': [{" difference "}], " difference

static const struct scenario {
	int format;
	const char *own, *other; /* the baseline's entries */
	const char *row;
	enum cf_baseline_change change;
} scenarios[] = {
	{2, CHANGED, BLOCKED, FAILS("'kind': 'records-lost', 'step': 1"), CF_CHANGE_KNOWN},
	{2, CHANGED, BLOCKED, FAILS("'kind': 'records-lost', 'step': 2"), CF_CHANGE_NEW},
	{3, CHANGED, BLOCKED, FAILS("'kind': 'records-lost', 'step': 1"), CF_CHANGE_NEW},
	{3, CHANGED, BLOCKED, FAILS("'kind': 'wrong-value', 'step': 1"), CF_CHANGE_NEW},
	{3, BLOCKED, SILENT, FAILS("'kind': 'wrong-connection', 'api': 'LeaveGroup', 'version': 5"), CF_CHANGE_KNOWN},
	{3, BLOCKED, SILENT, FAILS("'kind': 'wrong-connection', 'api': 'JoinGroup', 'version': 5"), CF_CHANGE_NEW},
	{3, BLOCKED, SILENT, FAILS("'kind': 'zombie-commit', 'api': 'LeaveGroup', 'version': 5"), CF_CHANGE_NEW},
	{3, SILENT, BLOCKED, "'verdict': 'unsupported', 'denied': true", CF_CHANGE_NONE},
	{3, SILENT, BLOCKED, "'verdict': 'unsupported', 'denied': true, 'lacksAcl': true", CF_CHANGE_UNTESTED},
	{3, SILENT, BLOCKED, "'verdict': 'unsupported', 'lacks': 'brokers'", CF_CHANGE_UNTESTED},
};

/* Takes JSON with single quotes. */
static json_t *parse(struct cf_store *store, const char *quoted)
{
	char text[1000] = "";

	for (size_t i = 0; quoted[i]; i++)
		text[i] = (char)(quoted[i] == '\'' ? '"' : quoted[i]);
	json_t *json = json_loads(text, 0, NULL);

	assert_non_null(json);
	return cf_store_keep(store, json);
}

static void test_each_scenario_gets_its_change(void **state)
{
	(void)state;
	for (const struct scenario *it = scenarios; it < scenarios + sizeof scenarios / sizeof *scenarios; it++) {
		struct cf_baseline baseline = {0};
		struct cf_store *store = &baseline.store;
		const char *file =
			cf_store_printf(store, "{'baselineFormat': %d, 'cases': {'a.own': %s, 'a.other': %s}}",
					it->format, it->own, it->other);
		const char *row = cf_store_printf(store, "{'id': 'a.own', 'steps': [{}, {}], %s}", it->row);

		cf_baseline_read(&baseline, parse(store, file));
		if (cf_baseline_compare(&baseline, NULL, cf_row_read(store, parse(store, row))).change != it->change)
			fail_msg("scenario %td gets another change", it - scenarios);
		cf_store_fini(store);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_each_scenario_gets_its_change)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
