/* configRules: the rules for the configs of one type of resource, through each API and operation.
 *
 * A legal value at its limit, such as an index of four bytes, can harm a broker. So legal values are only validated,
 * and so is everything that is not the case's own. */
#ifndef KASSAY_CONFORMANCE_RULES_CONFIGS_H
#define KASSAY_CONFORMANCE_RULES_CONFIGS_H

#include <stdbool.h>

/* Whether the verb needs --cluster-wide for this "type". */
bool cf_config_type_is_shared(const char *word);

#endif
