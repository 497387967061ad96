/* Kafka's features and releases. */
#ifndef KASSAY_CONFIG_FEATURES_H
#define KASSAY_CONFIG_FEATURES_H

#include "lib/config/levels.h"
#include "lib/wire/types.h"

/* X(symbol, name), in the order in which Kafka writes them to a new cluster's log, metadata.version first */
#define FB_FEATURES(X)                                        \
	X(FB_METADATA_VERSION, "metadata.version")            \
	X(FB_KRAFT_VERSION, "kraft.version")                  \
	X(FB_ELR_VERSION, "eligible.leader.replicas.version") \
	X(FB_GROUP_VERSION, "group.version")                  \
	X(FB_SHARE_VERSION, "share.version")                  \
	X(FB_STREAMS_VERSION, "streams.version")              \
	X(FB_TRANSACTION_VERSION, "transaction.version")

enum fb_feature {
#define FB_X(sym, name) sym,
	FB_FEATURES(FB_X)
#undef FB_X
		FB_NFEATURES
};

const char *fb_feature_name(enum fb_feature feature);
/* -1 for a name that no feature has. */
int fb_feature_find(struct kw_str name);

/* One level for each feature; 0 = off (not finalized). */
struct fb_levels {
	int16_t v[FB_NFEATURES];
};

struct fb_range {
	int16_t min, max; /* both included; max 0: the release does not have the feature */
};

/* What a release supports. */
struct fb_release {
	const char *name; /* "4.4" */
	struct fb_range supported[FB_NFEATURES];
	int16_t level;	      /* metadata.version of a cluster that it formats */
	const char *imported; /* "4.4.0": the version whose jars gave the tables */
};

/* By name, with or without a patch number; NULL if there is none. */
const struct fb_release *fb_release_find(const char *name);
const struct fb_release *fb_release_newest(void);
/* index counts from 0; NULL past the end. */
const struct fb_release *fb_release_at(size_t index);
/* The least metadata.version that a cluster of the release can have. */
int16_t fb_release_least(const struct fb_release *release);
/* Is it an earlier release than `name`, a row of releases.def, from which on something is answered in another way? */
bool fb_release_before(const struct fb_release *release, const char *name);
/* True if the release is one of `first` to `last`. NULL leaves that end open. */
bool fb_release_within(const struct fb_release *release, const char *first, const char *last);

/* The stable versions of an API that the release serves, on any listener. max is -1 if it lacks the API. */
struct fb_range fb_release_api_versions(const struct fb_release *release, int api_key);

/* The levels that a cluster starts with which release formats at a metadata.version level. */
struct fb_levels fb_levels_at(const struct fb_release *release, int16_t level);

#endif
