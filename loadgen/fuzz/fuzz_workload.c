/* The reader of workload files. What it accepts must be safe for the code that builds the traffic. */
#include "lib/text/fuzz/fuzz.h"
#include "loadgen/workload/workload.h"

FUZZ_TARGET

static void check_bounds(const struct lg_workload *workload)
{
	FUZZ_CHECK(workload->totals.clients > 0 && workload->totals.groups <= KW_WORKLOAD_GROUPS);
	FUZZ_CHECK(workload->totals.partitions <= KW_WORKLOAD_PARTITIONS);
	FUZZ_CHECK(workload->rate > 0 && lg_workload_scheduled(workload) <= 1.001 * workload->rate);
	for (int i = 0; i < workload->nproducers; i++) {
		const struct lg_producer_class *class = &workload->producers[i];
		int pool = lg_pool_size(workload, class->pool);

		FUZZ_CHECK(class->topics <= pool && class->topics_each <= pool);
		FUZZ_CHECK(class->is_idempotent ? class->acks == -1 : !class->transaction);
	}
	for (int i = 0; i < workload->nconsumers; i++) {
		const struct lg_consumer_class *class = &workload->consumers[i];

		FUZZ_CHECK(class->topics_each > 0 && class->topics_each <= lg_pool_size(workload, class->pool));
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct lg_workload workload;
	struct kt_err err = {0};

	if (lg_workload_parse(&workload, "input", (const char *)data, size, &err))
		FUZZ_CHECK(err.text[0]);
	else
		check_bounds(&workload);
	lg_workload_fini(&workload);
	return 0;
}
