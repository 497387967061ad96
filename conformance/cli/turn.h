/* Prepares a command that changes the target: it takes a lease, and waits for its turn (lib/client/lease/turn.h).
 *
 * A run can create its lease's topic only after it has learned how the target creates topics. But whatever it learns
 * while another run changes the cluster may be wrong. So after each wait it probes and calibrates the target again.
 *
 * These functions return 0 or the exit code. */
#ifndef KASSAY_CONFORMANCE_CLI_TURN_H
#define KASSAY_CONFORMANCE_CLI_TURN_H

#include "conformance/cli/setup.h"

/* Like cf_setup_target(), but takes the lease first, and waits for the runs that change the cluster. */
int cf_turn_reach(struct cf_setup *setup, const char *bootstrap, const char *program);
/* Prepares to run cases: catches signals, starts the undo journal, calibrates the target and waits for the run's turn.
 * The run needs the cluster for itself with `is_exclusive`, or if setup->items do. */
int cf_turn_begin(struct cf_setup *setup, bool is_exclusive, const char *program);
/* The same for a replay of recorded requests, which needs no calibration. */
int cf_turn_begin_recorded(struct cf_setup *setup, bool is_exclusive);

#endif
