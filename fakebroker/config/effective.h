/* How the layers of a configuration lie above each other. */
#ifndef KASSAY_FAKEBROKER_CONFIG_EFFECTIVE_H
#define KASSAY_FAKEBROKER_CONFIG_EFFECTIVE_H

#include "fakebroker/config/state.h"
#include "lib/config/defs.h"
#include "lib/config/synonyms.h"

/* Would Kafka use this dynamic BROKER value? (DynamicBrokerConfig.fromPersistentProps leaves the others out.) */
bool fb_dynamic_usable(const struct fb_configdefs *defs, struct kw_str name, struct kw_str value, bool perBroker,
		       struct kw_arena *arena);

/* The value of exactly this name of a broker in one layer; null if it is not set there. */
struct kw_str fb_layer(const struct fb_configs *configs, int32_t node, enum fb_source layer, struct kw_str name,
		       struct kw_arena *arena);

/* A broker's layers as a check sees them. */
struct fb_layers {
	const struct fb_configs *configs;
	int32_t node, static_node;
	bool is_reported;            /* the static values are those in `reported`, not those of static_node */
	const struct fb_static_config *reported;
	size_t nreported;
	const struct fb_change *pending; /* they override the dynamic values */
	size_t npending;
};

struct fb_value_origin {
	enum fb_source source;
	struct kw_str name;          /* of the broker config, unless the source is FB_SRC_DEFAULT */
};

/* The value of a topic or group config that has none of its own. Null if there is none, or if it is hidden. */
struct kw_str fb_inherited_value(const struct fb_layers *layers, const struct fb_configdef *def, struct kw_arena *arena,
				 struct fb_value_origin *origin);

#endif
