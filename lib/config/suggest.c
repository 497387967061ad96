#include "lib/config/suggest.h"

#include <stdio.h>

#include "lib/config/synonyms.h"
#include "lib/text/near.h"

bool fb_is_kafka_config(struct kw_str name)
{
	static const char *const names[] = {
#define FB_CONFIG(first, last, scope, name, ...) name,
#include "lib/config/kafka/configs.def"
#undef FB_CONFIG
	};

	for (size_t i = 0; i < sizeof names / sizeof *names; i++)
		if (kw_str_is(name, names[i]))
			return true;
	return false;
}

static const char *synonym_in(const struct fb_configdefs *defs, enum fb_scope scope, struct kw_str name)
{
	const struct fb_configdef *def = NULL;
	struct fb_names names;

	if (scope == FB_BROKER) {
		def = fb_configdef_find(defs, FB_TOPIC, name);
		return def ? def->synonym : NULL;
	}
	fb_broker_names(name, &names);
	while ((def = fb_configdef_next(defs, scope, def)))
		if (def->synonym && kw_str_is(names.name[0], def->synonym))
			return def->name;
	return NULL;
}

const char *fb_configdef_near(const struct fb_configdefs *defs, enum fb_scope scope, struct kw_str name)
{
	struct kt_near near;
	char word[256];

	if (name.n <= 0 || name.n >= (int32_t)sizeof word)
		return NULL;
	if (fb_is_kafka_config(name))
		return fb_configdef_find(defs, scope, name) ? NULL : synonym_in(defs, scope, name);
	snprintf(word, sizeof word, "%.*s", (int)name.n, name.s);
	kt_near_init(&near, word);
	for (const struct fb_configdef *def = NULL; (def = fb_configdef_next(defs, scope, def));)
		kt_near_offer_config(&near, def->name);
	return near.best && strcmp(near.best, word) != 0 ? near.best : NULL;
}

const char *fb_config_hint(const struct fb_configdefs *defs, enum fb_scope scope, struct kw_str name,
			   char hint[FB_HINT_SIZE])
{
	const char *near = fb_configdef_near(defs, scope, name), *prefix = scope == FB_BROKER ? "log." : "";
	struct fb_names names;

	fb_broker_names(name, &names);
	*hint = '\0';
	if (kw_str_is(name, "message.timestamp.difference.max.ms") ||
	    kw_str_is(name, "log.message.timestamp.difference.max.ms"))
		snprintf(hint, FB_HINT_SIZE,
			 "; set both %smessage.timestamp.before.max.ms and %smessage.timestamp.after.max.ms instead",
			 prefix, prefix);
	else if (near)
		snprintf(hint, FB_HINT_SIZE, "; did you mean \"%s\"?%s", near,
			 kw_str_eq(names.name[0], name) ? "" : " Convert the value to milliseconds");
	return hint;
}
