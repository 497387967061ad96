#include "lib/client/lease/lease.h"
#include "lib/text/memory.h"
#include "lib/text/opt.h"
#include "loadgen/workload/clock.h"
#include "loadgen/cli/commands.h"

int main(int argc, char **argv)
{
	static const struct kt_command commands[] = {
		{"produce", "send records at a set rate, then read them back and verify them", lg_cmd_produce},
		{"fetch", "read a topic and check the records that loadgen wrote to it", lg_cmd_fetch},
		{"run", "run a loadgen scenario: phases of load, with concurrent changes to the cluster", lg_cmd_run},
		{"cost", "measure the overhead of a request observer, a record validator or a broker setting",
		 lg_cmd_cost},
		{"merge", "combine the results of several loadgen processes (--worker)", lg_cmd_merge},
		{"report", "put the results of several loads side by side", lg_cmd_report},
		{"reconcile", "compare the record counts in two clusters' AuditObserver files", lg_cmd_reconcile},
		{0},
	};
	static const struct kt_cli cli = {
		.program = "loadgen",
		.args = "COMMAND ...",
		.about = "Generates open-loop load on a Kafka cluster, measures latency from each record's scheduled "
			 "send time, and reports lost, duplicated, reordered, corrupt and rejected records.",
		.commands = commands,
		.examples =
			"loadgen produce -b localhost:9092 -t load --partitions 3 --rate 1000 -d 10\n"
			"loadgen fetch -b localhost:9092 -t load\n"
			"loadgen run scenario.json --out out/run",
		.exits = {"success: every record is accounted for (if verification is on)",
			  "an expectation or the verification failed",
			  "invalid usage, scenario, file or directory",
			  "the cluster cannot be reached, or the program itself failed",
			  "interrupted, incomplete or inconclusive"},
	};

	kt_exit_without_memory();
	kc_lease_name_parent();
	lg_stop_on_signals();
	return kt_cli_run(&cli, argc, argv);
}
