/* The limits of configs that depend on the broker's own settings, and not only on their definitions. */
#ifndef KASSAY_CONFORMANCE_RULES_CONFIG_LIMITS_H
#define KASSAY_CONFORMANCE_RULES_CONFIG_LIMITS_H

#include <jansson.h>

#include "lib/config/configdef.h"

/* Adds values and rules to the result of cf_config_rules(). `current` has the resource's values, and `settings` the
 * broker's. */
void cf_apply_config_limits(json_t *rules, enum fb_scope scope, json_t *current, json_t *settings);

#endif
