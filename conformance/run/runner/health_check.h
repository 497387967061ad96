/* Notices a broker that hangs: it still responds to a handshake, but fails the basic checks that it had passed. */
#ifndef KASSAY_CONFORMANCE_RUNNER_HEALTH_CHECK_H
#define KASSAY_CONFORMANCE_RUNNER_HEALTH_CHECK_H

#include "conformance/run/runner/scheduler_state.h"

/* Begins and continues the checks that run concurrently with other attempts. Call it after each event. */
void cf_health_watch(struct cf_scheduler *sched);
/* Notes the result of CF_DO_RESTART. */
void cf_health_note_restart(struct cf_scheduler *sched, bool is_back);

/* Begins a check if a unit has been unsuccessful since the last one, and returns whether it has. No attempt may be
 * running. */
bool cf_health_check(struct cf_scheduler *sched);
/* Takes the next step of a check or a recovery, and returns false if the broker is healthy. No attempt may be
 * running. */
bool cf_health_step(struct cf_scheduler *sched);

#endif
