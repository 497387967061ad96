/* Repeats the cases whose obstacle must be confirmed (base/attempts.h). */
#ifndef KASSAY_CONFORMANCE_CONFIRM_H
#define KASSAY_CONFORMANCE_CONFIRM_H

#include "conformance/run/runner/facts.h"

/* Whether a round should begin before any further case does. */
bool cf_confirm_is_due(const struct cf_facts *facts);
/* After each fact. It ends the unconfirmed tasks that need no repeat of their own. */
void cf_confirm_by_examples(struct cf_facts *facts);
/* Takes the next step, if there is one. Nothing may be running. */
bool cf_confirm_step(struct cf_facts *facts);
/* For how long a confirmation runs before the next one begins beside it. */
int64_t cf_confirm_gap_ms(const struct cf_facts *facts);

#endif
