/* Evaluates the table in hazards.def for one node. */
#ifndef KASSAY_CONFIG_HAZARDS_H
#define KASSAY_CONFIG_HAZARDS_H

#include "lib/config/node_configs.h"

enum fb_hazard_id {
#define FB_HAZARD(symbol, ...) FB_HAZARD_##symbol,
#include "lib/config/hazards.def"
#undef FB_HAZARD
	FB_HAZARDS
};

struct fb_hazard_search;

struct fb_hazard {
	int major, minor;
	bool is_likely;
	void (*condition)(const struct fb_hazard_search *search);
	const char *config, *argument; /* their meaning depends on the condition */
	const char *effect, *remedy;
};

extern const struct fb_hazard fb_hazards[FB_HAZARDS];

/* The strings live as long as the node's arena. */
struct fb_hazard_finding {
	const char *config;
	const struct fb_node_setting *setting; /* NULL if the cause is that the config is unset */
	const char *set_name, *set_value;      /* a setting that removes the hazard, or NULL */
};

struct fb_hazard_search {
	const struct fb_hazard *hazard;
	const struct fb_node_configs *node;
	const struct fb_configdefs *defs; /* of the release that is to start */
	void (*found)(const struct fb_hazard_search *search, const struct fb_hazard_finding *finding);
	void *arg;
};

/* Calls `found` for each occurrence. The caller decides from major and minor whether the hazard applies. */
static inline void fb_hazard_search(const struct fb_hazard_search *search)
{
	search->hazard->condition(search);
}

#endif
