/* The sub-commands: each gets its name and what follows it, and returns the program's exit code. */
#ifndef KASSAY_LOADGEN_COMMANDS_H
#define KASSAY_LOADGEN_COMMANDS_H

#include "loadgen/run/run.h"

int lg_cmd_produce(int argc, char **argv);
int lg_cmd_fetch(int argc, char **argv);
int lg_cmd_run(int argc, char **argv);
int lg_cmd_cost(int argc, char **argv);
int lg_cmd_merge(int argc, char **argv);
int lg_cmd_report(int argc, char **argv);
int lg_cmd_reconcile(int argc, char **argv);

struct lg_output {
	const char *dir;             /* for result.json and the other files, or NULL */
	bool json;                   /* the result is also the last line of the standard output */
	bool steps;                  /* each step is printed as it happens */
};

/* Runs a plan, and prints the report. */
int lg_execute(const char *program, struct lg_plan *plan, const struct lg_output *output);

#endif
