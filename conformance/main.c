/* conformance: does a Kafka broker answer as it must? */
#include <string.h>

#include "conformance/cli/command.h"
#include "conformance/client/child.h"
#include "lib/client/lease/lease.h"
#include "lib/text/memory.h"

static struct kt_command commands[] = {
	{.name = "Commands that test a broker"},
	{"run", "run the suite against a broker", cf_command_run},
	{"preflight", "report what an upgrade to Kafka 4 will do to a running cluster", cf_command_preflight},
	{"probe", "detect a broker's capabilities", cf_command_probe},
	{"diff", "compare two brokers' responses to random requests", cf_command_diff},
	{"report", "compare the results of several runs on one HTML page", cf_command_report},
	{"cleanup", "remove the topics, groups and changes that a killed run left behind", cf_command_cleanup},
	{.name = "Commands that diagnose data"},
	{"scan", "find the records of a live topic that consumers cannot deserialize", cf_command_scan},
	{"inspect", "decode segments, batches or frames and locate invalid bytes", cf_command_inspect},
	{"capture", "save a live broker's batches to a file, unchanged", cf_command_capture},
	{"replay", "replay an incident, a test case or a network capture against a broker", cf_command_replay},
	{.name = "Commands that browse the suite"},
	{"list", "list the cases", cf_command_list},
	{"show", "print a case with its requirements", cf_command_show},
	{"requirements", "list the requirements and their cases", cf_command_requirements},
	{.name = "Commands that develop the suite"},
	{"lint", "validate the case and requirement files", cf_command_lint},
	{"mutants", "check that the suite detects deliberate bugs in the fakebroker", cf_command_mutants},
	{0},
};

static const struct kt_cli cli = {
	.program = "conformance",
	.args = "COMMAND ...",
	.about = "Sends valid and invalid requests to a Kafka broker and checks the responses. The test cases "
		 "cover producing, fetching, consumer groups, offsets, transactions, topics, configuration and "
		 "malformed data. They also cover three proposals: record validators (KIP-729), config validation "
		 "that depends on metadata.version (KIP-1294) and request observer plugins (KIP-388). "
		 "`conformance help COMMAND` describes a command.",
	.commands = commands,
	.examples =
		"conformance run -b localhost:9092 --only 'records.*' --out out/records\n"
		"conformance probe -b localhost:9092\n"
		"conformance replay S03 -b localhost:9092\n"
		"\n"
		"conformance run -b localhost:9092\n"
		"conformance preflight -b localhost:9092 --to 4.4\n"
		"conformance show records.crc.mismatch\n"
		"conformance report out/kafka/result.json out/mine/result.json --out out/matrix",
	.exits = {
		[KT_EXIT_OK] = "every case had the expected result",
		[KT_EXIT_VERDICT] = "a case failed, or passed although it was expected to fail",
		[KT_EXIT_USAGE] = "invalid usage, or a file is invalid",
		[KT_EXIT_ENGINE] = "the target cannot be reached, or the program itself failed",
		[KT_EXIT_INCOMPLETE] = "a case was inconclusive, no case could be run, or the run was interrupted",
	},
};

/* Ends the table at its last heading. Only for a command line that prints the short list, and runs no command. */
static void hide_developer_commands(void)
{
	struct kt_command *last = commands;

	for (struct kt_command *command = commands; command->name; command++)
		if (!command->run)
			last = command;
	last->name = NULL;
}

int main(int argc, char **argv)
{
	kt_exit_without_memory();
	if (argc == 2 && strcmp(argv[1], CF_CHILD_ARGUMENT) == 0)
		return cf_child_main();
	kc_lease_name_parent();
	if (argc == 1 || strcmp(argv[1], "-h") == 0)
		hide_developer_commands();
	return kt_cli_run(&cli, argc, argv);
}
