/* Changes feature levels, for UpdateFeatures and for the events "upgrade" and "downgrade". */
#ifndef KASSAY_FAKEBROKER_CLUSTER_UPDATE_FEATURES_H
#define KASSAY_FAKEBROKER_CLUSTER_UPDATE_FEATURES_H

#include "fakebroker/cluster/cluster.h"

struct fb_features_change {
	const struct fb_feature_update *updates;
	size_t n;
	bool validate_only;
	bool has_one_error; /* the error of any feature fails the whole change, also on a controller of 3.9 */
};

/* Checks the change, and applies it if it is valid. The result lives in arena. Under no lock. */
struct fb_upgrade_answer fb_cluster_update_features(struct fb_cluster *cluster, const struct fb_features_change *change,
						    struct kw_arena *arena);

#endif
