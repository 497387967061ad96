/* Applies requirement levels and a profile's expected failures to a row. */
#ifndef KASSAY_CONFORMANCE_VERDICT_POLICY_H
#define KASSAY_CONFORMANCE_VERDICT_POLICY_H

#include "conformance/run/result/result.h"
#include "conformance/suite/profile.h"

/* What profile and options make of a row's verdict: expected failures, requirements that are no must, --strict. */
void cf_policy(json_t *row, const struct cf_profile *profile, bool strict);
/* Makes the set-up row about an API's trailing bytes an expected failure, if the profile expects them in the cases that
 * have met them, as releases up to 0.6.0 required. */
void cf_policy_trailing_bytes(json_t *row, json_t *cases, const struct cf_profile *profile);
/* The failure that the profile expects of the row's case, whatever it fails with; NULL if it expects none. */
const struct cf_expected_failure *cf_policy_failure(json_t *row, const struct cf_profile *profile);
/* Does the row give the reason that is expected? */
bool cf_policy_is_failure(json_t *row, const struct cf_expected_failure *failure);

#endif
