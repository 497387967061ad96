/* The merge of worker results. The input is a JSON array of them, or a log with one in a line. */
#include "lib/text/fuzz/fuzz.h"
#include "loadgen/run/around.h"
#include "loadgen/run/merge.h"

FUZZ_TARGET

enum { WORKERS = 4 };

static void merge(struct kt_json *results, size_t n)
{
	struct kt_err err = {0};
	json_t *merged = lg_merge_results(results, n, &err);

	FUZZ_CHECK(!merged == (err.code != 0));
	lg_around_steps(merged);
	json_decref(merged);
}

static void merge_log(const uint8_t *data, size_t size)
{
	FILE *log = fmemopen((void *)data, size, "r");
	struct lg_results results = {0};

	if (!log)
		return;
	if (lg_merge_read_log(&results, log, &(struct kt_err){0}) == 0)
		merge(results.v, results.n);
	lg_results_fini(&results);
	fclose(log);
}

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
	if (n > 0)
		merge(results, n);
	else
		merge_log(data, size);
	json_decref(all);
	return 0;
}
