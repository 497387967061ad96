/* The group coordinator: set-up, inspection and fault injection.
 *
 * All nodes share one table of groups. A group's coordinator is the leader of its partition of __consumer_offsets, so
 * moving the coordinator loses no state. The functions here are thread-safe; call them under no lock.
 */
#ifndef KASSAY_FAKEBROKER_GROUP_GROUPS_H
#define KASSAY_FAKEBROKER_GROUP_GROUPS_H

#include "fakebroker/cluster/cluster.h"

/* Gives a configured cluster its coordinator, which is freed with the cluster. 0 or KT_ENOMEM. */
int fb_groups_attach(struct fb_cluster *cluster, struct kt_err *err);

struct fb_group_status {
	const char *type, *state; /* constants, as in ListGroups: "classic", "Stable" */
	int32_t members;
	int32_t epoch;	     /* generation or group epoch */
	int32_t coordinator; /* node id or FB_NO_LEADER */
};

/* False if the group does not exist. */
bool fb_groups_status(struct fb_cluster *cluster, struct kw_str id, struct fb_group_status *status);
/* The committed offset, or -1. Offsets of open transactions do not count. */
int64_t fb_groups_committed(struct fb_cluster *cluster, struct kw_str id, struct kw_str topic, int32_t partition);
/* Classic members must rejoin; KIP-848 members must revoke their partitions and get them back in a new epoch.
 * 0, or KT_EUNKNOWN if the group does not exist or has no members. */
int fb_groups_rebalance(struct fb_cluster *cluster, struct kw_str id, struct kt_err *err);
/* Ends the share sessions of a closed connection. share_group is the group of the last one that it opened. */
void fb_groups_disconnect(struct fb_cluster *cluster, int32_t node, uint64_t connection, struct kw_str share_group);
/* Drops all groups with their members and offsets. */
void fb_groups_clear(struct fb_cluster *cluster);

#endif
