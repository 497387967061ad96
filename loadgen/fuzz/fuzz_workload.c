/* The reader of workload files. What it accepts must be safe for the code that builds the traffic. */
#include "lib/text/fuzz/fuzz.h"
#include "loadgen/workload/workload.h"

FUZZ_TARGET

static void check_bounds(const struct lg_workload *workload)
{
	int clients = workload->transactions.clients + workload->rebalances.clients, groups = clients;

	FUZZ_CHECK(workload->nproducers <= KW_WORKLOAD_CLASSES && workload->nconsumers <= KW_WORKLOAD_CLASSES);
	for (int i = 0; i < workload->nproducers; i++) {
		const struct lg_producer_class *class = &workload->producers[i];

		FUZZ_CHECK(class->topics <= workload->topics && class->partitions <= workload->partitions);
		clients += class->clients;
	}
	for (int i = 0; i < workload->nconsumers; i++) {
		const struct lg_consumer_class *class = &workload->consumers[i];

		FUZZ_CHECK(class->topics <= workload->topics && class->members <= class->topics * workload->partitions);
		clients += class->groups * class->members;
		groups += class->groups;
	}
	FUZZ_CHECK(clients > 0 && clients == workload->clients);
	FUZZ_CHECK(groups == workload->groups && groups <= KW_WORKLOAD_GROUPS);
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
