/* The commands of the program; each gets its own name and what follows it, and returns the exit code. */
#ifndef KASSAY_CONFORMANCE_COMMAND_H
#define KASSAY_CONFORMANCE_COMMAND_H

#include "conformance/suite/case.h"
#include "lib/text/opt.h"

/* X(name, function, help) */
#define CF_COMMANDS(X)                                                                                        \
	X(run, cf_command_run, "run the suite against a broker")                                              \
	X(cleanup, cf_command_cleanup, "remove the topics, groups and changes that a killed run left behind") \
	X(list, cf_command_list, "list the cases")                                                     \
	X(show, cf_command_show, "print a case with its requirements")    \
	X(requirements, cf_command_requirements, "list the requirements and their cases")  \
	X(probe, cf_command_probe, "detect a broker's capabilities")                        \
	X(replay, cf_command_replay, "replay an incident, a test case or a network capture against a broker")   \
	X(inspect, cf_command_inspect, "decode segments, batches or frames and locate invalid bytes") \
	X(scan, cf_command_scan, "find the records of a live topic that consumers cannot deserialize") \
	X(capture, cf_command_capture, "save a live broker's batches to a file, unchanged")                   \
	X(report, cf_command_report, "compare the results of several runs on one HTML page") \
	X(mutants, cf_command_mutants, "check that the suite detects deliberate bugs in the fakebroker") \
	X(diff, cf_command_diff, "compare two brokers' responses to random requests")             \
	X(lint, cf_command_lint, "validate the case and requirement files")

#define CF_X(name, fn, help) int fn(int argc, char **argv);
CF_COMMANDS(CF_X)
#undef CF_X

/* The option --data, for a table of options. */
#define CF_DATA_OPTION(to) KT_STR(0, "data", "DIR", (to), "directory with requirements/, cases/ and profiles/")

#define CF_COMMAND_CONFIG_OPTION(to) \
	KT_STR(0, "command-config", "FILE", (to), "client properties for TLS and SASL, as for Kafka's tools")

/* Loads the suite and tells on stderr, as `program`, of every file that is not right. Returns 0 or the exit code. */
int cf_load_or_complain(struct cf_suite *suite, const char *data, const char *program);
/* The same for the cases of an open suite, unless they are loaded already. */
int cf_load_cases_or_complain(struct cf_suite *suite, const char *program);

#endif
