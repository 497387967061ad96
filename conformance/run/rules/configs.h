/* configRules: the rules for the configs of one type of resource, through each API and operation.
 *
 * A legal value at its limit, such as an index of four bytes, can harm a broker. So legal values are only validated,
 * and so is everything that is not the case's own. */
#ifndef KASSAY_CONFORMANCE_RULES_CONFIGS_H
#define KASSAY_CONFORMANCE_RULES_CONFIGS_H

#include "conformance/suite/case.h"

/* Without --cluster-wide, such a case only lists its rules. */
bool cf_case_tries_shared_configs(const struct cf_case *cas);

#endif
