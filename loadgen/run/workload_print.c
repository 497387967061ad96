#include "loadgen/run/workload_print.h"

#include "loadgen/client/lease.h"
#include "loadgen/run/members.h"
#include "loadgen/run/print.h"

void lg_workload_print(const json_t *phase, FILE *out)
{
	static const char *const percentiles[] = {"p50", "p90", "p99", "p99.9", "max"};
	const json_t *workload = json_object_get(phase, "workload");
	double responses = lg_number(workload, "responses");
	const char *api;
	json_t *value;
	size_t i;

	if (responses > 0)
		fprintf(out, "  %-18s%8s%10s%10s%10s%10s%10s\n", "response time, ms", "p50", "p90", "p99", "p99.9",
			"max", "share");
	json_object_foreach (json_object_get(workload, "apis"), api, value) {
		if (responses <= 0 || lg_integer(value, "count") == 0)
			continue;
		lg_printf(out, "  %-18s", api);
		for (i = 0; i < sizeof percentiles / sizeof *percentiles; i++)
			fprintf(out, " %*.3f", i == 0 ? 7 : 9, lg_number(value, percentiles[i]) / 1e6);
		fprintf(out, " %7.1f %%\n", 100 * lg_number(value, "count") / responses);
	}
	json_object_foreach (json_object_get(workload, "failed"), api, value)
		if (json_integer_value(value) > 0)
			lg_printf(out, "  failed       %-10lld %s requests\n", json_integer_value(value), api);
	json_array_foreach (json_object_get(workload, "kept"), i, value)
		lg_printf(out,
			  "  note: the verification failed, so the topics and groups \"%s-*\" were not "
			  "deleted; " LG_CLEANUP_HINT "\n",
			  json_is_string(value) ? json_string_value(value) : "");
}
