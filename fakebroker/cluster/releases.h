/* Nodes that start as another Kafka release, as in a rolling upgrade.
 *
 * A broker's release decides its API versions and feature ranges. Everything else has one copy for the whole cluster,
 * and follows the controller's release: config definitions, batch validation and the coordinators.
 */
#ifndef KASSAY_FAKEBROKER_CLUSTER_RELEASES_H
#define KASSAY_FAKEBROKER_CLUSTER_RELEASES_H

#include "fakebroker/cluster/cluster.h"

/* The config definitions of a release, with those of the scenario. They live as long as the cluster. NULL without
 * memory. Under the cluster's lock, for writing, like the next two. */
struct fb_configdefs *fb_release_defs(struct fb_cluster *cluster, const struct fb_release *release);
/* Would Kafka of the node's release start with the cluster's state? 0, KT_EVERSION or KT_ENOMEM. */
int fb_release_check(struct fb_cluster *cluster, const struct fb_node *node, struct kt_err *err);
/* Gives the cluster the release of its controller. */
int fb_release_adopt(struct fb_cluster *cluster, struct kt_err *err);
void fb_release_defs_free(struct fb_release_defs *list);

#endif
