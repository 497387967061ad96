/* The rules across several static configs that Kafka applies at startup: listeners, roles and mutual bounds. */
#ifndef KASSAY_CONFIG_STARTUP_RULES_H
#define KASSAY_CONFIG_STARTUP_RULES_H

#include "lib/config/configdef.h"
#include "lib/text/props.h"

struct fb_startup_config {
	const struct fb_configdefs *defs;
	enum fb_scope scope; /* a topic has only the rules of its log, other resources have none */
	struct kw_arena *arena;
	bool fragment; /* an unset config is unknown, instead of having its default */
	/* False if the config is unset. A null *value is set but unknown; rules that need it are skipped. */
	bool (*lookup)(void *arg, const char *name, struct kw_str *value);
	/* Called for each broken rule. The strings live as long as the arena and defs. Returns 0 or KT_ENOMEM. */
	int (*reject)(void *arg, const char *name, const char *message);
	void *arg;
	const char *patch_release; /* such as "3.9.0", for rules that only it has; may be NULL */
};

/* True if the file has too few of the configs that a KRaft node needs to be meant as a whole server.properties. */
bool fb_startup_is_fragment(const struct kt_props *props);

/* True for configs that Kafka reads only as dynamic ones. */
bool fb_startup_ignores(struct kw_str name);

/* Returns 0, whether or not rules are broken, or KT_ENOMEM. */
int fb_startup_check(const struct fb_startup_config *config);

/* Reports a config whose effect the node's configs do not decide. `reason` follows "because". Unless it is a doubt,
 * nothing suggests a mistake. Returns 0 or KT_ENOMEM. */
typedef int fb_startup_unchecked_fn(void *arg, const char *name, const char *reason, bool is_doubt);
/* The same as fb_startup_check() for the SASL and TLS configs of a whole server.properties. */
int fb_startup_check_security(const struct fb_startup_config *config, fb_startup_unchecked_fn *unchecked);

#endif
