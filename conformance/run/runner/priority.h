/* Gives priority to the cases on rules for records and configs, once a basic check or a real client has stalled. */
#ifndef KASSAY_CONFORMANCE_RUNNER_PRIORITY_H
#define KASSAY_CONFORMANCE_RUNNER_PRIORITY_H

#include "conformance/run/runner/scheduler_state.h"

/* Sets sched->is_delayed if a basic check or a real client has stalled. Call it after each event. */
void cf_priority_watch(struct cf_scheduler *sched);
/* The unit that may begin ahead of its turn, or CF_NO_UNIT. */
size_t cf_priority_unit(const struct cf_scheduler *sched);
/* Returns `wait`, a shorter wait, or the action that releases the job of a real client which delays the run. */
struct cf_sched_action cf_priority_wait(const struct cf_scheduler *sched, struct cf_sched_action wait, int64_t now);
/* Whether the run is delayed, and each case with priority has had an attempt, or is in a long one. */
bool cf_priority_cases_are_done(const struct cf_scheduler *sched);

#endif
