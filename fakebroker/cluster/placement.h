/* Checks of replica placement for CreateTopics, CreatePartitions and reassignments. Under the cluster's lock.
 *
 * Each returns 0, or Kafka's error code with *message in the arena.
 */
#ifndef KASSAY_FAKEBROKER_CLUSTER_PLACEMENT_H
#define KASSAY_FAKEBROKER_CLUSTER_PLACEMENT_H

#include "fakebroker/cluster/cluster.h"

/* A manual assignment of one partition. rf is the required number of replicas, or 0 for any. */
int16_t fb_check_replicas(struct fb_cluster *cluster, int32_t index, const struct fb_ids *replicas, int32_t rf,
			  struct kw_arena *arena, const char **message);
/* Are there enough brokers to place rf replicas automatically? */
int16_t fb_check_replication_factor(struct fb_cluster *cluster, int32_t rf, struct kw_arena *arena,
				    const char **message);

#endif
