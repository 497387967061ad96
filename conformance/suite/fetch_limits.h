/* The invariant that a Fetch response keeps to the byte limits of its request. */
#ifndef KASSAY_CONFORMANCE_SUITE_FETCH_LIMITS_H
#define KASSAY_CONFORMANCE_SUITE_FETCH_LIMITS_H

#include "conformance/base/protocol.h"

void cf_check_fetch_limits(const struct cf_sent_request *request, json_t *response, struct kt_err *why);

#endif
