/* Finds a way around a basic check that fails: an older API version, or another way to set up topics. */
#ifndef KASSAY_CONFORMANCE_RUNNER_FALLBACK_H
#define KASSAY_CONFORMANCE_RUNNER_FALLBACK_H

#include "conformance/run/runner/scheduler_state.h"

/* The first basic check that has a result and has not been examined; or CF_NO_UNIT. */
size_t cf_fallback_candidate(const struct cf_scheduler *sched);

/* Ends that candidate if it works, and otherwise begins the search for a fallback. Returns false if there is no
 * candidate. No attempt may be running. */
bool cf_fallback_examine(struct cf_scheduler *sched);
/* Begins the search for a fallback. `fault` is a broken basic check, or the finding of a hang. No attempt may be
 * running. */
void cf_fallback_begin(struct cf_scheduler *sched, size_t fault);
/* Takes the next step of the search, and returns false if none is open. No attempt may be running. */
bool cf_fallback_step(struct cf_scheduler *sched);

#endif
