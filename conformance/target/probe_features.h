/* A target's feature levels, and whether they let it run share groups. */
#ifndef KASSAY_CONFORMANCE_PROBE_FEATURES_H
#define KASSAY_CONFORMANCE_PROBE_FEATURES_H

#include "conformance/target/target.h"

/* Adds each level to the target's settings. A supported feature that is not finalized is at level 0. */
void cf_add_feature_settings(struct cf_target *target);
/* Sets the capability from the target's APIs and settings. It sends no request. */
void cf_probe_share_groups(struct cf_target *target);

#endif
