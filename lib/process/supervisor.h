/* Runs a command so that none of its processes outlives the program, even after SIGKILL.
 *
 * A small process stands between the two. It adopts the command's orphans, and ends them all once a socket from the
 * program closes. PR_SET_PDEATHSIG alone would reach a wrapper script, but not the broker that the script started. */
#ifndef KASSAY_PROCESS_SUPERVISOR_H
#define KASSAY_PROCESS_SUPERVISOR_H

#include <sys/types.h>

#include "lib/process/command.h"
#include "lib/process/workspace.h"

/* The exit code of a command that could not be run, as in a shell. */
enum { KX_COMMAND_NOT_RUN = 127 };

/* All zero is one that never started. */
struct kx_supervisor {
	pid_t pid; /* 0 once it has ended */
	int lifeline;
	int exit_code; /* the command's, once it has ended */
};

/* The command writes to `output`. It gets the variables of `workspace`, unless that is NULL; if the program dies, the
 * supervisor also removes that directory. KT_ESYS. */
int kx_supervisor_start(struct kx_supervisor *supervisor, const char *const *argv, int output,
			const struct kx_workspace *workspace, struct kt_err *err);
/* True once the command and all that it started have ended. */
bool kx_supervisor_has_ended(struct kx_supervisor *supervisor);
/* Sends SIGTERM, and SIGKILL if that is ignored. Returns when all have ended. */
void kx_supervisor_stop(struct kx_supervisor *supervisor);
/* The same, with this long between the two signals. */
void kx_supervisor_stop_within(struct kx_supervisor *supervisor, int grace_seconds);
/* The same with SIGKILL alone. */
void kx_supervisor_kill(struct kx_supervisor *supervisor);
/* The signal with which the command has crashed, such as SIGSEGV, also as a shell reports it; otherwise 0. */
int kx_supervisor_fault_signal(const struct kx_supervisor *supervisor);
/* Whether the command started this process, or is this process. */
bool kx_supervisor_owns(const struct kx_supervisor *supervisor, pid_t pid);

#endif
