/* Changes the state of a unit after an attempt. */
#ifndef KASSAY_CONFORMANCE_RUNNER_UNIT_STATE_H
#define KASSAY_CONFORMANCE_RUNNER_UNIT_STATE_H

#include "conformance/run/runner/blocking.h"

/* Adds the unit's last attempt to its results, and decides whether it is repeated. */
void cf_unit_count_attempt(struct cf_scheduler *sched, size_t unit);
/* Ends a unit, unless its obstacle must still be confirmed. */
void cf_unit_release(struct cf_scheduler *sched, size_t unit);
/* Ends the unit, so that it is not retried. */
void cf_unit_end(struct cf_scheduler *sched, size_t unit);
/* Ends the unit, because another unit's fault keeps it from running. */
void cf_unit_block(struct cf_scheduler *sched, size_t unit, struct cf_block block);
/* Discards an attempt that a crash or a hang has invalidated, and queues the unit again. Ends the unit instead if it
 * cannot be repeated, or has lost too many attempts. */
void cf_unit_requeue(struct cf_scheduler *sched, size_t unit, enum cf_purpose purpose);

#endif
