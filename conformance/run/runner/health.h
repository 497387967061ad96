/* Notices a broker that still responds to a handshake, but no longer serves the basics. */
#ifndef KASSAY_CONFORMANCE_HEALTH_H
#define KASSAY_CONFORMANCE_HEALTH_H

#include "conformance/run/runner/facts.h"

/* After each fact. It begins and continues the checks that run beside other attempts. */
void cf_health_watch(struct cf_facts *facts);
void cf_health_note_restart(struct cf_facts *facts, bool is_back);

/* Nothing may be running for these two. */

/* Begins a check, unless every task that has gone wrong is checked already. Returns whether it has changed anything. */
bool cf_health_check(struct cf_facts *facts);
/* Takes the next step, if there is one. */
bool cf_health_step(struct cf_facts *facts);

#endif
