/* The configs that are set on one node, and how its listeners resolve them. A listener's config can have the prefix of
 * the listener, and also of the SASL mechanism. */
#ifndef KASSAY_CONFIG_NODE_CONFIGS_H
#define KASSAY_CONFIG_NODE_CONFIGS_H

#include "lib/config/configdef.h"

struct fb_node_setting {
	const char *name;
	const char *value;  /* NULL if it is hidden */
	const void *origin; /* the caller's record of where it is set */
	struct fb_node_setting *next;
};

/* Starts with only `arena` and `is_partial`. A lack of memory shows in arena->failed. */
struct fb_node_configs {
	struct kw_arena *arena;
	bool is_partial; /* an unset config is unknown */
	struct fb_node_setting *settings, *last;
};

/* Adds a setting that is weaker than all earlier ones. */
void fb_node_add(struct fb_node_configs *node, struct kw_str name, struct kw_str value, const void *origin);
/* The strongest setting of that name, or NULL. */
const struct fb_node_setting *fb_node_find(const struct fb_node_configs *node, const char *name);
/* Text in the node's arena; "" without memory. */
const char *fb_node_text(const struct fb_node_configs *node, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* Whether a comma-separated list, which may be NULL, has the entry or one that begins with "ENTRY:". Ignores case. */
bool fb_list_has(const char *list, struct kw_str entry);
/* False for a config with the prefix of a listener that neither list has. Without `listeners`, any may exist. */
bool fb_listeners_read(const char *listeners, const char *controller_names, const char *name);
/* The same with the node's own lists. */
bool fb_node_reads(const struct fb_node_configs *node, const char *name);

struct fb_node_listener {
	const struct fb_node_configs *node;
	const char *name; /* in lower case; NULL behind the last listener */
	const char *rest; /* of the config `listeners` */
};

/* The first listener in a list of NAME://HOST:PORT or of names, which may be NULL. */
struct fb_node_listener fb_listener_in(const struct fb_node_configs *node, const char *list);
struct fb_node_listener fb_first_listener(const struct fb_node_configs *node);

#define FB_EACH_LISTENER(listener, node)                                                \
	for (struct fb_node_listener listener = fb_first_listener(node); listener.name; \
	     listener = fb_listener_in(node, listener.rest))

/* The prefixed name of a config. `mechanism` is "" or has a final dot. */
const char *fb_listener_config(const struct fb_node_listener *listener, const char *mechanism, const char *name);
/* The setting that applies to the listener, or NULL. */
const struct fb_node_setting *fb_listener_find(const struct fb_node_listener *listener, const char *mechanism,
					       const char *name);
bool fb_listener_has_mechanism(const struct fb_node_listener *listener, struct kw_str mechanism);

#endif
