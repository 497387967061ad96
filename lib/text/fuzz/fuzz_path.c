/* Paths: each step makes progress, and only a valid path finds a value. */
#include "lib/text/fuzz/fuzz.h"
#include "lib/text/json_path.h"

FUZZ_TARGET

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	json_t *json = json_loads("{\"a\": [{\"a\": 0, \"b\": [[1], null]}], \"a.b\": 2}", 0, NULL);
	char *text = fuzz_text(p, n);
	struct kt_path path = kt_path_open(text, KT_PATH_SINGLE | KT_PATH_ALL);
	json_t *found = kt_json_collect(json, text);
	const char *before = text;
	struct kt_path_step step;
	struct kt_err err = {0};
	int rc;

	while ((rc = kt_path_next(&path, &step, &err)) > 0) {
		FUZZ_CHECK(path.rest > before && path.rest <= text + n);
		before = path.rest;
	}
	FUZZ_CHECK(rc == 0 ? !*path.rest : err.text[0] && json_array_size(found) == 0);
	FUZZ_CHECK(!kt_json_at(json, text) || kt_path_check(text, KT_PATH_SINGLE, NULL) == 0);
	json_decref(found);
	json_decref(json);
	free(text);
	return 0;
}
