/* Legal and illegal values of Kafka's standard configs, on which all releases in lib/config agree. */
#ifndef KASSAY_CONFORMANCE_CONFIG_VALUES_H
#define KASSAY_CONFORMANCE_CONFIG_VALUES_H

#include <jansson.h>

#include "lib/config/configdef.h"

/* Returns a new object: config -> {"legal": TEXT or null, "variants": [TEXT, ...], "illegal": [TEXT, ...]}; NULL
 * without memory. It has the dynamic configs of a scope that are common, or those that are rare. Only topic configs can
 * be common, and only those have variants, which are further legal values. */
json_t *cf_config_values(enum fb_scope scope, bool common);

#endif
