/* Moves a task on from an attempt. */
#ifndef KASSAY_CONFORMANCE_SEQUEL_H
#define KASSAY_CONFORMANCE_SEQUEL_H

#include "conformance/run/runner/blocking.h"

/* The task's last attempt counts. */
void cf_task_count_attempt(struct cf_facts *facts, size_t task);
/* Releases a task that was held: it ends, or awaits a confirmation. */
void cf_task_release(struct cf_facts *facts, size_t task);
/* It gets no further attempt. */
void cf_task_end(struct cf_facts *facts, size_t task);
void cf_task_block(struct cf_facts *facts, size_t task, struct cf_block block);
/* A crash or a hang has cost it an attempt. It gets another, if it can be repeated and that is not too often. */
void cf_task_requeue(struct cf_facts *facts, size_t task, enum cf_aim aim);

#endif
