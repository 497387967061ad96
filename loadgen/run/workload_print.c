#include "loadgen/run/workload_print.h"

#include "loadgen/client/lease.h"
#include "loadgen/run/members.h"
#include "loadgen/run/phase_tables.h"
#include "loadgen/run/print.h"
#include "loadgen/run/table.h"

void lg_workload_print_heading(const json_t *phase, const char *prefix, FILE *out)
{
	const json_t *workload = json_object_get(phase, "workload");

	lg_printf(out, "\nphase %s: workload %s, clients %lld, groups %lld, connections %lld\n",
		  lg_string(phase, "name"), lg_string(workload, "name"), lg_integer(workload, "clients"),
		  lg_integer(workload, "groups"), lg_integer(workload, "connections"));
	lg_printf(out, "  topics       %-10lld %s%spartitions %lld, replication factor %lld\n",
		  lg_integer(workload, "topics"), prefix ? prefix : "", prefix ? "-*, " : "",
		  lg_integer(workload, "partitions"), lg_integer(workload, "replicationFactor"));
}

void lg_workload_print(const json_t *phase, FILE *out)
{
	const json_t *workload = json_object_get(phase, "workload");
	json_t *tables, *value;
	const char *api;
	size_t i;

	if (!workload)
		return;
	tables = json_array();
	lg_workload_tables(tables, phase);
	lg_tables_print(tables, "  ", out);
	json_decref(tables);
	fputc('\n', out);
	json_object_foreach (json_object_get(workload, "failed"), api, value)
		if (json_integer_value(value) > 0)
			lg_printf(out, "  failed       %-10lld %s requests\n", json_integer_value(value), api);
	json_array_foreach (json_object_get(workload, "kept"), i, value)
		lg_printf(out,
			  "  note: the verification failed, so the topics and groups \"%s-*\" were not "
			  "deleted; " LG_CLEANUP_HINT "\n",
			  json_is_string(value) ? json_string_value(value) : "");
}
