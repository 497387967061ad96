/* The commands of the program; each gets its own name and what follows it, and returns the exit code. */
#ifndef KASSAY_CONFORMANCE_COMMAND_H
#define KASSAY_CONFORMANCE_COMMAND_H

#include "conformance/suite/case.h"
#include "lib/text/opt.h"

int cf_command_run(int argc, char **argv);
int cf_command_cleanup(int argc, char **argv);
int cf_command_list(int argc, char **argv);
int cf_command_show(int argc, char **argv);
int cf_command_requirements(int argc, char **argv);
int cf_command_probe(int argc, char **argv);
int cf_command_preflight(int argc, char **argv);
int cf_command_replay(int argc, char **argv);
int cf_command_inspect(int argc, char **argv);
int cf_command_scan(int argc, char **argv);
int cf_command_capture(int argc, char **argv);
int cf_command_report(int argc, char **argv);
int cf_command_mutants(int argc, char **argv);
int cf_command_diff(int argc, char **argv);
int cf_command_lint(int argc, char **argv);

/* The option --data, for a table of options. */
#define CF_DATA_OPTION(to) KT_STR(0, "data", "DIR", (to), "directory with requirements/, cases/ and profiles/")

#define CF_COMMAND_CONFIG_OPTION(to) \
	KT_STR(0, "command-config", "FILE", (to), "client properties for TLS and SASL, as for Kafka's tools")

/* Loads the suite and tells on stderr, as `program`, of every file that is not right. Returns 0 or the exit code. */
int cf_load_or_complain(struct cf_suite *suite, const char *data, const char *program);
/* The same for the cases of an open suite, unless they are loaded already. */
int cf_load_cases_or_complain(struct cf_suite *suite, const struct cf_case_filter *filter, const char *program);

#endif
