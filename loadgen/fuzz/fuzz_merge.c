/* The merge of worker results. The input is a JSON array of them. */
#include "lib/text/fuzz/fuzz.h"
#include "loadgen/run/around.h"
#include "loadgen/run/merge.h"

FUZZ_TARGET

enum { WORKERS = 4 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	json_t *all = json_loadb((const char *)data, size, 0, NULL);
	struct kt_json results[WORKERS] = {0};
	struct kt_err err = {0};
	size_t n = 0;

	for (; n < json_array_size(all) && n < WORKERS; n++) {
		results[n].root = json_array_get(all, n);
		lg_merge_condense(results[n].root, &err);
	}
	if (n > 0) {
		json_t *merged = lg_merge_results(results, n, &err);

		FUZZ_CHECK(!merged == (err.code != 0));
		lg_around_steps(merged);
		json_decref(merged);
	}
	json_decref(all);
	return 0;
}
