/* Identifies the process of a broker, and keeps other measurements away from it. */
#ifndef KASSAY_LOADGEN_PROCESS_H
#define KASSAY_LOADGEN_PROCESS_H

#include <jansson.h>
#include <stdbool.h>
#include <sys/types.h>

#include "lib/text/process.h"

/* What GET /v1/status tells of the process behind the control API. */
struct lg_process {
	pid_t pid;		    /* 0: not known here, as of another machine or pid namespace */
	char text[KT_PROCESS_TEXT]; /* tells it from all others; "" if it does not say */
};

void lg_cost_take_process(json_t *status, struct lg_process *process);
/* Whether the process has ended and been reaped, so that its CPU time can no longer be read. */
bool lg_process_is_gone(pid_t pid);
int lg_cost_process(const char *control, struct lg_process *process, struct kt_err *err);
/* Takes that fakebroker for this process alone, until *fd is closed or this process ends: what a second measurement
 * finds in force would be what the first one just switched to. Only those on this machine are kept away. KT_EPEER when
 * another one has it, KT_ESYS; *fd is -1 then. */
int lg_cost_claim(const char *control, const struct lg_process *process, int *fd, struct kt_err *err);

#endif
