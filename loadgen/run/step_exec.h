/* The step that runs a command. */
#ifndef KASSAY_LOADGEN_STEP_EXEC_H
#define KASSAY_LOADGEN_STEP_EXEC_H

#include "loadgen/run/steps.h"

/* Runs step->argv without a shell and fills done, ok, exit_code and why. The command's output is shown only if the step
 * fails. On a timeout, or an interrupt that it does not outlast, its process group is terminated. */
void lg_step_exec(const struct lg_step *step, struct lg_step_result *result);
/* KT_EUSAGE unless the program is an executable file, at its path or on the PATH. */
int lg_program_check(const char *program, struct kt_err *err);

#endif
