/* Configs whose values are Java classes. */
#ifndef KASSAY_CONFIG_PLUGINS_H
#define KASSAY_CONFIG_PLUGINS_H

#include "lib/config/configdef.h"

/* Kafka defines many of them as strings or lists, so the name decides too. */
static inline bool fb_configdef_names_class(const struct fb_configdef *def)
{
	return def->type == FB_CLASS || strstr(def->name, ".class") || strstr(def->name, ".assignors") ||
	       strstr(def->name, ".reporters");
}

#endif
