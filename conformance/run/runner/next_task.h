/* Chooses the attempt that begins next. */
#ifndef KASSAY_CONFORMANCE_RUNNER_NEXT_TASK_H
#define KASSAY_CONFORMANCE_RUNNER_NEXT_TASK_H

#include "conformance/run/runner/scheduler_state.h"

/* The task whose turn is next, even if it must wait for a job; or CF_NO_TASK. */
size_t cf_next_task(const struct cf_scheduler *sched);
/* Returns the action that begins the task, releases a job for it, or waits for that. */
struct cf_sched_action cf_next_task_action(const struct cf_scheduler *sched, size_t task, int64_t now,
					   bool is_creation_slow);
/* Returns the action that runs the next attempt of a task, in the task's mode. */
struct cf_sched_action cf_run_action(const struct cf_scheduler *sched, size_t task);

#endif
