/* Fault injection: moves leaders and coordinators and changes ISRs.
 *
 * Thread-safe; call under no lock. Each returns 0, KT_EUNKNOWN (no such partition), KT_ERANGE (an unsuitable broker or
 * offset; nothing changes) or KT_ENOMEM. A broker that is to lead must be running. If it holds no replica, it takes
 * over the old leader's.
 */
#ifndef KASSAY_FAKEBROKER_CLUSTER_FAILOVER_H
#define KASSAY_FAKEBROKER_CLUSTER_FAILOVER_H

#include "fakebroker/cluster/cluster.h"

enum fb_coordinator_type { FB_GROUP_COORDINATOR, FB_TRANSACTION_COORDINATOR };

/* Starts a new leader epoch, even if `node` leads already. FB_NO_LEADER takes the partition offline. */
int fb_move_leader(struct fb_cluster *cluster, struct kw_str topic, int32_t index, int32_t node, struct kt_err *err);
/* Moves the leader of the key's internal partition, and with it all keys of that partition. */
int fb_move_coordinator(struct fb_cluster *cluster, enum fb_coordinator_type type, struct kw_str key, int32_t node,
			struct kt_err *err);
/* `isr` lists distinct running replicas, including the leader. It holds until a broker starts. */
int fb_set_isr(struct fb_cluster *cluster, struct kw_str topic, int32_t index, const struct fb_ids *isr,
	       struct kt_err *err);
/* Elects `node` as if its log ended at `offset`: the batch that holds that offset and all later ones are lost. */
int fb_elect_unclean(struct fb_cluster *cluster, struct kw_str topic, int32_t index, int32_t node, int64_t offset,
		     struct kt_err *err);

#endif
