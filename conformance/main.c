/* conformance: does a Kafka broker answer as it must? */
#include <string.h>

#include "conformance/cli/command.h"
#include "conformance/client/child.h"

static const struct kt_command commands[] = {
#define CF_X(name, fn, help) {#name, help, fn},
	CF_COMMANDS(CF_X)
#undef CF_X
	{0},
};

static const struct kt_cli cli = {
	.program = "conformance",
	.args = "COMMAND ...",
	.about = "Sends valid and invalid requests to a Kafka broker and checks the responses. The test cases "
		 "cover record batches, configuration, feature versions, broker registration and malformed frames. "
		 "They also cover three proposals: record validators (KIP-729), config validation that depends on "
		 "metadata.version (KIP-1294) and request observer plugins (KIP-388).",
	.commands = commands,
	.examples =
		"  conformance run --bootstrap-server localhost:9092\n"
		"  conformance run --bootstrap-server localhost:9092 --only 'records.*' --out out/records\n"
		"  conformance show records.crc.mismatch\n"
		"  conformance probe --bootstrap-server localhost:9092\n"
		"  conformance report out/kafka/result.json out/mine/result.json --out out/matrix",
	.exits = {
		[KT_EXIT_OK] = "every case had the expected result",
		[KT_EXIT_VERDICT] = "a case failed, or passed although it was expected to fail",
		[KT_EXIT_USAGE] = "invalid usage, or a file is invalid",
		[KT_EXIT_ENGINE] = "the target cannot be reached, or the program itself failed",
		[KT_EXIT_INCOMPLETE] = "a case was inconclusive, no case could be run, or the run was interrupted",
	},
};

int main(int argc, char **argv)
{
	if (argc == 2 && strcmp(argv[1], CF_CHILD_ARGUMENT) == 0)
		return cf_child_main();
	return kt_cli_run(&cli, argc, argv);
}
