/* Help with a config name that a release or a scope does not have. */
#ifndef KASSAY_CONFIG_SUGGEST_H
#define KASSAY_CONFIG_SUGGEST_H

#include "lib/config/configdef.h"

enum { FB_HINT_SIZE = 200 };

/* True if any release has a config of this name, in any scope. */
bool fb_is_kafka_config(struct kw_str name);

/* The end of an error message, such as `; did you mean "retention.ms"?`, or "". Returns hint. */
const char *fb_config_hint(const struct fb_configdefs *defs, enum fb_scope scope, struct kw_str name,
			   char hint[FB_HINT_SIZE]);

#endif
