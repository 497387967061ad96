/* Legal and illegal values of Kafka's configs, from their definitions in lib/config. */
#ifndef KASSAY_CONFORMANCE_CONFIG_VALUES_H
#define KASSAY_CONFORMANCE_CONFIG_VALUES_H

#include <jansson.h>

#include "lib/config/configdef.h"

/* Returns a new object: config -> {"legal": TEXT or null, "variants": [TEXT, ...], "illegal": [TEXT, ...]}; NULL
 * without memory. It has the dynamic configs of a scope that are common, or those that are rare. Only topic configs can
 * be common, and only those have variants, which are further legal values. All releases agree on these. */
json_t *cf_config_values(enum fb_scope scope, bool common);

/* Whether cf_config_rules() covers a config. Streams groups and tiered storage are out of scope. */
bool cf_config_is_tested(const struct fb_configdef *def);
/* Returns a new array with a rule (docs/reference/cases.md) for each config that has illegal values. They are those of
 * the release with this newest metadata.version. If that is not known, they are those of the newest release, and each
 * rule names the releases that disagree. */
json_t *cf_config_rules(enum fb_scope scope, int level);

#endif
