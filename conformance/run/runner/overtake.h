/* Lets the cases on rules go first in a run that is held up. */
#ifndef KASSAY_CONFORMANCE_OVERTAKE_H
#define KASSAY_CONFORMANCE_OVERTAKE_H

#include "conformance/run/runner/facts.h"

/* Sets is_held_up once the facts show that. */
void cf_overtake_watch(struct cf_facts *facts);
/* The case that may begin ahead of its turn, or CF_NO_TASK. */
size_t cf_overtaker(const struct cf_facts *facts);
/* Returns `wait`, a shorter wait, or the order that takes the job of a real client which holds up the run. */
struct cf_order cf_overtake_wait(const struct cf_facts *facts, struct cf_order wait, int64_t now);
/* Whether a basic or a real client has waited in vain, and each case that could go first has had an attempt, or is a
 * long one. */
bool cf_have_overtaken(const struct cf_facts *facts);

#endif
