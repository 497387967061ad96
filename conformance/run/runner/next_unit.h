/* Chooses the attempt that begins next. */
#ifndef KASSAY_CONFORMANCE_RUNNER_NEXT_UNIT_H
#define KASSAY_CONFORMANCE_RUNNER_NEXT_UNIT_H

#include "conformance/run/runner/scheduler_state.h"

/* The unit whose turn is next, even if it must wait for a job; or CF_NO_UNIT. */
size_t cf_next_unit(const struct cf_scheduler *sched);
/* Returns the action that begins the unit, releases a job for it, or waits for that. */
struct cf_sched_action cf_next_unit_action(const struct cf_scheduler *sched, size_t unit, int64_t now,
					   bool is_creation_slow);
/* Returns the action that runs the next attempt of a unit, in the unit's mode. */
struct cf_sched_action cf_run_action(const struct cf_scheduler *sched, size_t unit);

#endif
