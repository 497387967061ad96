/* A broker's reports of its CPU time. The input is a JSON array of them; the sum must never fall or overflow. */
#include "lib/text/fuzz/fuzz.h"
#include "loadgen/cost/threads.h"

FUZZ_TARGET

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct lg_threads threads;
	json_t *reports = json_loadb((const char *)data, size, 0, NULL), *report;
	struct lg_process process = {.reports = true};
	size_t i;

	json_array_foreach (reports, i, report) {
		int64_t before = lg_process_cpu(&process);
		struct kt_err err = {0};

		if (lg_process_take_report(&process, report, &err))
			FUZZ_CHECK(err.text[0] && lg_process_cpu(&process) == before);
		FUZZ_CHECK(lg_process_cpu(&process) >= before);
		lg_threads_list(&threads, &process);
		FUZZ_CHECK(lg_threads_cpu(&threads) >= 0);
	}
	lg_process_fini(&process);
	json_decref(reports);
	return 0;
}
