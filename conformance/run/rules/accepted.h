/* Shows what the invalid batches that a broker has accepted do to real consumers. */
#ifndef KASSAY_CONFORMANCE_RULES_ACCEPTED_H
#define KASSAY_CONFORMANCE_RULES_ACCEPTED_H

#include "conformance/run/session/state.h"

/* The first of a case's failed expectations that is an accepted invalid batch, or NULL. */
json_t *cf_find_accepted_batch(const struct cf_run *run, json_t *differences);
/* For a case that has its verdict, and still has its topics. Adds "consumers" (result/consumers.h) to that difference,
 * and to the results in `steps` of each rule that the batch breaks. `trial_run` is a new run, which sends the requests.
 */
void cf_try_accepted_batch(struct cf_run *run, struct cf_run *trial_run, json_t *steps, json_t *difference);

#endif
