/* Decides what a run does next. See facts.h. */
#ifndef KASSAY_CONFORMANCE_PLAN_H
#define KASSAY_CONFORMANCE_PLAN_H

#include "conformance/run/runner/facts.h"

/* `is_creation_slow`: many running cases are waiting for their topics. */
struct cf_order cf_plan_next(const struct cf_facts *facts, int64_t now, bool is_creation_slow);
/* Every order but CF_DO_WAIT and CF_DO_END must come back as a fact before the next is asked for. While there are
 * errands, no other fact may be noted. */
void cf_plan_note(struct cf_facts *facts, const struct cf_fact *fact);

#endif
