/* Carries out the orders that concern the broker or the user, and not an attempt. */
#ifndef KASSAY_CONFORMANCE_ERRANDS_H
#define KASSAY_CONFORMANCE_ERRANDS_H

#include "conformance/run/runner/rows.h"

/* Returns whether it has worked. If the run cannot go on, runner->stopped gets the reason. */
bool cf_errand_run(struct cf_runner *runner, const struct cf_facts *facts, const struct cf_order *order);
/* Once the plan knows that the broker stays down: puts what it has concluded before that reason. */
void cf_explain_lost_broker(struct cf_runner *runner, const struct cf_facts *facts);

#endif
