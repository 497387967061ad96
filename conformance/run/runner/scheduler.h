/* Decides what a run does next. scheduler_state.h has the types and an overview. */
#ifndef KASSAY_CONFORMANCE_RUNNER_SCHEDULER_H
#define KASSAY_CONFORMANCE_RUNNER_SCHEDULER_H

#include "conformance/run/runner/scheduler_state.h"

/* Returns the next action, and changes nothing. `is_creation_slow` says that many running cases are waiting for
 * their topics. */
struct cf_sched_action cf_scheduler_next(const struct cf_scheduler *sched, int64_t now, bool is_creation_slow);
/* Applies an event. Every action but CF_DO_WAIT and CF_DO_END must come back as an event before the next action is
 * asked for. While actions are queued, no other event may be handled. */
void cf_scheduler_handle(struct cf_scheduler *sched, const struct cf_sched_event *event);

#endif
