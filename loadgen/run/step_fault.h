/* The step that injects a fault, ends it, and waits until the cluster has recovered. */
#ifndef KASSAY_LOADGEN_STEP_FAULT_H
#define KASSAY_LOADGEN_STEP_FAULT_H

#include "loadgen/run/run.h"

/* control is the URL of a fakebroker's control API, for a kind of fault without commands. A fault that may have begun
 * is always ended, also after a signal. */
void lg_step_fault(const struct lg_run *run, const struct lg_fault *fault, const char *control,
		   struct lg_step_result *result, struct kt_err *err);
/* KT_EUSAGE if a program does not exist. One whose name depends on the node is checked just before its fault. */
int lg_fault_commands_check(const struct lg_fault_commands *commands, struct kt_err *err);

#endif
