/* Repeats a case alone, to confirm that its obstacle (base/attempts.h) does not come from the run's own load. */
#ifndef KASSAY_CONFORMANCE_RUNNER_RETRY_ALONE_H
#define KASSAY_CONFORMANCE_RUNNER_RETRY_ALONE_H

#include "conformance/run/runner/scheduler_state.h"

/* Whether a round of confirmations should begin before any further case does. */
bool cf_confirm_is_due(const struct cf_scheduler *sched);
/* Ends the unconfirmed units whose symptom another unit has confirmed. Call it after each event. */
void cf_confirm_by_symptom(struct cf_scheduler *sched);
/* Takes the next step of a round, and returns false if none is needed. No attempt may be running. */
bool cf_confirm_step(struct cf_scheduler *sched);
/* How long a confirmation runs before the next one begins too. */
int64_t cf_confirm_gap_ms(const struct cf_scheduler *sched);

#endif
