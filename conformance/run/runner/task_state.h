/* Changes the state of a task after an attempt. */
#ifndef KASSAY_CONFORMANCE_RUNNER_TASK_STATE_H
#define KASSAY_CONFORMANCE_RUNNER_TASK_STATE_H

#include "conformance/run/runner/blocking.h"

/* Adds the task's last attempt to its results, and decides whether it is repeated. */
void cf_task_count_attempt(struct cf_scheduler *sched, size_t task);
/* Ends a task, unless its obstacle must still be confirmed. */
void cf_task_release(struct cf_scheduler *sched, size_t task);
/* Ends the task, so that it is not retried. */
void cf_task_end(struct cf_scheduler *sched, size_t task);
/* Ends the task, because another task's fault keeps it from running. */
void cf_task_block(struct cf_scheduler *sched, size_t task, struct cf_block block);
/* Discards an attempt that a crash or a hang has invalidated, and queues the task again. Ends the task instead if it
 * cannot be repeated, or has lost too many attempts. */
void cf_task_requeue(struct cf_scheduler *sched, size_t task, enum cf_purpose purpose);

#endif
