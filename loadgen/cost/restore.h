/* The shell commands that undo a measurement's switches, for a user whose loadgen was killed. */
#ifndef KASSAY_LOADGEN_COST_RESTORE_H
#define KASSAY_LOADGEN_COST_RESTORE_H

#include "loadgen/cost/cost.h"

/* Prints one line for each broker or topic. Secrets are masked. */
void lg_print_restore_commands(const struct lg_switcher *switcher, FILE *out);

#endif
