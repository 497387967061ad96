/* Runs a command so that none of its processes outlives loadgen, even after SIGKILL.
 *
 * A small process stands between the two. It adopts the command's orphans, and ends them all once a pipe from loadgen
 * closes. PR_SET_PDEATHSIG alone would reach a wrapper script, but not the broker that the script started. */
#ifndef KASSAY_LOADGEN_COST_SUPERVISOR_H
#define KASSAY_LOADGEN_COST_SUPERVISOR_H

#include <sys/types.h>

#include "lib/text/err.h"

/* The exit code of a command that could not be run, as in a shell. */
enum { LG_COMMAND_NOT_RUN = 127 };

/* All zero is one that never started. */
struct lg_supervisor {
	pid_t pid; /* 0 once it has ended */
	int lifeline;
	int exit_code; /* the command's, once it has ended */
};

/* The command writes to `output`. The caller must have no other threads. KT_ESYS. */
int lg_supervisor_start(struct lg_supervisor *supervisor, const char *const *argv, int output, struct kt_err *err);
/* True once the command and all that it started have ended. */
bool lg_supervisor_has_ended(struct lg_supervisor *supervisor);
/* Sends SIGTERM, and SIGKILL if that is ignored. Returns when all have ended. */
void lg_supervisor_stop(struct lg_supervisor *supervisor);
/* Whether the command started this process, or is this process. */
bool lg_supervisor_owns(const struct lg_supervisor *supervisor, pid_t pid);

#endif
