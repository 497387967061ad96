/* Checks the capabilities that a profile claims. */
#ifndef KASSAY_CONFORMANCE_CLAIMS_H
#define KASSAY_CONFORMANCE_CLAIMS_H

#include "conformance/run/runner/runner.h"

/* Returns a new array with one row for each claim. One that neither the probe nor the results of the items bear out
 * fails. */
json_t *cf_claim_rows(const struct cf_target *target, const struct cf_items *items, json_t *results);

#endif
