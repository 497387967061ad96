#include "conformance/report/testcases.h"

#include <string.h>

static json_t *test_row(const char *id, enum cf_verdict verdict, const char *title, const char *reason)
{
	return json_pack("{s:s, s:s%, s:s, s:s, s:s}", "id", id, "family", id, strcspn(id, "."), "verdict",
			 cf_verdict_word(verdict), "title", title, "reason", reason);
}

json_t *cf_testcases(json_t *result)
{
	json_t *rows = json_copy(json_object_get(result, "cases")), *id;
	const char *incomplete = cf_result_incomplete(result);
	size_t i;

	json_array_foreach (json_object_get(result, "notRun"), i, id)
		if (json_is_string(id))
			json_array_append_new(rows, test_row(json_string_value(id), CF_DISABLED, "",
							     "not run: the run stopped early"));
	if (incomplete)
		json_array_append_new(rows,
				      test_row("run.complete", CF_INCONCLUSIVE, "The run is complete", incomplete));
	return rows;
}
