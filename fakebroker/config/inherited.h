/* KIP-1294 for the values that topics inherit.
 *
 * A topic without a value of its own has the one of the broker that hosts it. Replicas can move, so the topic config's
 * rules apply to the value of every registered broker. */
#ifndef KASSAY_FAKEBROKER_CONFIG_INHERITED_H
#define KASSAY_FAKEBROKER_CONFIG_INHERITED_H

#include "fakebroker/config/upgrade.h"

/* The question of one check. */
struct fb_inheritance {
	const struct fb_cluster_view *cluster;
	const struct fb_configdef *def; /* a topic config */
	int16_t level;
	const struct fb_change *pending; /* changes of broker configs that count as applied */
	size_t npending;
	struct kw_arena *arena;
};

struct fb_inherited {
	struct kw_str value; /* null if there is none, or if it is hidden */
	enum fb_source source;
	const char *violation; /* NULL if the value is valid; else the rule's message and the value's origin */
};

/* The value that topics get from a broker, or from the controller's configuration if `broker` is NULL. That also stands
 * in for static values that the broker has not reported. Without memory, arena->failed is set. */
struct fb_inherited fb_inherit(const struct fb_inheritance *query, const struct fb_broker_view *broker);
/* The distinct invalid values of all brokers, in the arena. Returns their number. */
size_t fb_invalid_inherited(const struct fb_inheritance *query, struct fb_inherited **found);
/* The first topic without a value of its own; null if there is none. */
struct kw_str fb_first_heir(const struct fb_inheritance *query);

#endif
