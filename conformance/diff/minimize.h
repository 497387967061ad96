/* Shrinks a sequence to the fewest and simplest actions that still show a difference. */
#ifndef KASSAY_CONFORMANCE_DIFF_MINIMIZE_H
#define KASSAY_CONFORMANCE_DIFF_MINIMIZE_H

#include "conformance/diff/sequence.h"

/* Plays the actions. If the difference recurs, drops those after it and returns true. `mutation`, unless NULL, then
 * gets a new reference to the malformed request that shows it, or NULL. */
typedef bool cf_recurs_fn(void *arg, struct cf_actions *actions, json_t **mutation);

/* The caller releases the `mutation` of the last action. */
struct cf_actions cf_actions_minimize(struct cf_actions actions, cf_recurs_fn *recurs, void *arg);

#endif
