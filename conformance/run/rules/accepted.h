/* Shows what the invalid batches that a broker has accepted do to real consumers. */
#ifndef KASSAY_CONFORMANCE_RULES_ACCEPTED_H
#define KASSAY_CONFORMANCE_RULES_ACCEPTED_H

#include "conformance/run/session/state.h"

/* For a case that has its verdict, and still has its topics. Adds "consumers" (result/consumers.h) to those of its
 * differences that are accepted batches, and to the batches, cells and findings of a grid in `steps`. */
void cf_try_accepted_batches(struct cf_run *run, json_t *steps, json_t *differences);

#endif
