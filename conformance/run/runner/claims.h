/* Checks the capabilities that a profile claims. */
#ifndef KASSAY_CONFORMANCE_CLAIMS_H
#define KASSAY_CONFORMANCE_CLAIMS_H

#include "conformance/run/runner/runner.h"

/* Returns a new array with one row for each claim. A row fails if neither the probe nor the results confirm its
 * claim. */
json_t *cf_claim_rows(const struct cf_target *target, const struct cf_items *items, json_t *results);

#endif
