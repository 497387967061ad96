/* The names and units of a broker config. For a topic config, start from fb_configdef.synonym. */
#ifndef KASSAY_CONFIG_SYNONYMS_H
#define KASSAY_CONFIG_SYNONYMS_H

#include "lib/config/configdef.h"

enum { FB_MAX_SYNONYMS = 3 };

/* The names that a broker configuration can be set by, strongest first, and what one unit of each is worth in units of
 * the first. Source: DynamicBrokerConfig.brokerConfigSynonyms. */
struct fb_names {
	struct kw_str name[FB_MAX_SYNONYMS];
	int64_t factor[FB_MAX_SYNONYMS];
	size_t n;
};
void fb_broker_names(struct kw_str name, struct fb_names *names);

/* Can the key only be altered for one listener (listener.name.NAME.KEY)? Source: DYNAMIC_SECURITY_CONFIGS. */
bool fb_security_key(struct kw_str name);

#endif
