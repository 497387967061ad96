/* Carries out the scheduler's actions that concern the broker or the user, such as a restart or a warning. */
#ifndef KASSAY_CONFORMANCE_RUNNER_ACTIONS_H
#define KASSAY_CONFORMANCE_RUNNER_ACTIONS_H

#include "conformance/run/runner/rows.h"

/* Returns whether the action has worked. If the run cannot go on, runner->stopped gets the reason. */
bool cf_action_run(struct cf_runner *runner, const struct cf_scheduler *sched, const struct cf_sched_action *action);
/* For a broker that stays down: puts the case that crashed it, or the suspects, at the start of runner->stopped. */
void cf_explain_lost_broker(struct cf_runner *runner, const struct cf_scheduler *sched);

#endif
