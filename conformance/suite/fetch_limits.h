/* The invariants that a Fetch response keeps to the upper and lower byte limits of its request. */
#ifndef KASSAY_CONFORMANCE_SUITE_FETCH_LIMITS_H
#define KASSAY_CONFORMANCE_SUITE_FETCH_LIMITS_H

#include "conformance/suite/fetches.h"

void cf_check_fetch_limits(const struct cf_fetch *fetch, struct kt_err *why);
void cf_check_fetch_wait(const struct cf_fetch *fetch, struct kt_err *why);

#endif
