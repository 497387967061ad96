/* Adapts the order of the cases and the number of jobs to the distance of the target. */
#ifndef KASSAY_CONFORMANCE_PACE_H
#define KASSAY_CONFORMANCE_PACE_H

#include "conformance/run/runner/scheduler_state.h"
#include "conformance/run/runner/runner.h"

/* The default number of concurrent cases. */
int cf_pace_jobs(const struct cf_target *target);
/* Whether the broker allows so few connections that the case must run alone. */
bool cf_pace_needs_room(const struct cf_target *target, const struct cf_case *cas);
/* For a distant target, moves the record cases and the slow ones forward among the concurrent cases. */
void cf_pace_order(struct cf_items *items, const struct cf_target *target);
/* cf_topics_create(), for at most CF_NEAR_JOBS cases at a time if the target is distant or faulty. */
int cf_pace_create_topics(struct cf_run *run, struct kt_err *err);
/* Whether many cases are waiting in cf_pace_create_topics() now. */
bool cf_pace_is_creation_slow(void);

#endif
