/* A capture or a request log: the workload that is derived from it is whole JSON, within the limits of the format. */
#include "conformance/base/member.h"
#include "conformance/inspect/workload/draft.h"
#include "conformance/inspect/workload/sources.h"
#include "lib/text/fuzz/fuzz.h"
#include "lib/wire/workload_limits.h"

FUZZ_TARGET

static void check_draft(struct cf_request_tally *tally)
{
	struct cf_draft draft = {.tally = tally};
	json_int_t partitions = 0;
	json_t *class;
	size_t i;

	cf_request_tally_finish(tally);
	cf_draft_workload(&draft);
	json_array_foreach (json_object_get(draft.workload, "topics"), i, class)
		partitions += cf_integer(class, "count", 0) * cf_integer(class, "partitions", 0);
	FUZZ_CHECK(partitions <= KW_WORKLOAD_PARTITIONS && draft.groups <= KW_WORKLOAD_GROUPS);
	FUZZ_CHECK(json_array_size(json_object_get(draft.workload, "producers")) <= KW_WORKLOAD_CLASSES);
	FUZZ_CHECK(json_array_size(json_object_get(draft.workload, "consumers")) <= KW_WORKLOAD_CLASSES);
	json_array_foreach (json_object_get(draft.workload, "producers"), i, class) {
		json_int_t bytes = cf_integer(class, "topicsPerRequest", 0) *
				   cf_integer(class, "partitionsPerTopic", 0) * cf_integer(class, "bytes", 0);

		FUZZ_CHECK(bytes > 0 && bytes <= KW_WORKLOAD_REQUEST_BYTES);
		FUZZ_CHECK(json_real_value(json_object_get(class, "rate")) > 0);
	}
	cf_draft_fini(&draft);
}

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	struct kw_slice bytes = {p, n};
	struct cf_request_tally tally = {0};
	struct kt_err err = {0};

	if (n == 0)
		return 0;
	struct cf_pcap_file file = cf_pcap_in_memory(&bytes);

	if (cf_is_pcap(&bytes)) {
		cf_tally_capture(&tally, file, 0, &err);
	} else {
		cf_tally_request_log(&tally, file.stream, &err);
		fclose(file.stream);
	}
	if (!err.code && tally.requests > 0)
		check_draft(&tally);
	cf_request_tally_fini(&tally);
	return 0;
}
