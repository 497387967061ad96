#include "lib/text/opt.h"
#include "loadgen/workload/clock.h"
#include "loadgen/cli/commands.h"

int main(int argc, char **argv)
{
	static const struct kt_command commands[] = {
		{"produce", "send records at a set rate, verify them", lg_cmd_produce},
		{"fetch", "read a topic and check what the load generator wrote there", lg_cmd_fetch},
		{"run", "run a scenario: phases of load, with concurrent changes to the cluster", lg_cmd_run},
		{"cost", "measure the overhead of an observer, a validator or a setting", lg_cmd_cost},
		{"merge", "combine the results of several workers", lg_cmd_merge},
		{"report", "compare two clusters' audit files", lg_cmd_report},
		{0},
	};
	static const struct kt_cli cli = {
		.program = "loadgen",
		.args = "COMMAND ...",
		.about = "Generates open-loop load on a Kafka cluster, measures latency from each record's scheduled "
			 "send time, and reports lost, duplicated, reordered, corrupt and rejected records.",
		.commands = commands,
		.examples = "loadgen produce --bootstrap-server 127.0.0.1:9092 --topic t --rate 1000 --duration 10\n"
			    "loadgen fetch --bootstrap-server 127.0.0.1:9092 --topic t\n"
			    "loadgen run scenario.json --out out/run",
		.exits = {"as expected, every record accounted for (if verified)",
			  "an expectation or the verification failed",
			  "wrong usage, scenario, file or directory",
			  "the target cannot be reached, or the program itself failed",
			  "interrupted, incomplete or inconclusive"},
	};

	lg_stop_on_signals();
	return kt_cli_run(&cli, argc, argv);
}
