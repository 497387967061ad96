/* Finds a way around a broken basic. */
#ifndef KASSAY_CONFORMANCE_DETOUR_H
#define KASSAY_CONFORMANCE_DETOUR_H

#include "conformance/run/runner/facts.h"

/* The first basic whose result is in, and that has not been examined; or CF_NO_TASK. */
size_t cf_unexamined_basic(const struct cf_facts *facts);

/* Nothing may be running for the following. */

/* Examines that basic. Returns false if there is none. */
bool cf_detour_examine(struct cf_facts *facts);
/* Begins with a basic, or with the finding of a hang, that is broken. */
void cf_detour_begin(struct cf_facts *facts, size_t fault);
/* Takes the next step, if there is one. */
bool cf_detour_step(struct cf_facts *facts);

#endif
