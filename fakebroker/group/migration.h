/* Online migration between the protocols: converts groups, and serves classic members of a consumer group.
 *
 * For such a member JoinGroup acts as the KIP-848 heartbeat, its generation is its member epoch, and Heartbeat returns
 * REBALANCE_IN_PROGRESS whenever it should reconcile.
 */
#ifndef KASSAY_FAKEBROKER_GROUP_MIGRATION_H
#define KASSAY_FAKEBROKER_GROUP_MIGRATION_H

#include "fakebroker/group/state.h"

/* Converts a classic group, with its members, to a consumer group. GROUP_ID_NOT_FOUND if that is impossible. */
int16_t fb_migration_upgrade(struct fb_group_call *call, struct fb_group *group);
/* Converts a consumer group without members to a classic group. */
void fb_migration_reset(struct fb_group *group);

/* The counterparts of fb_classic_join(), fb_classic_sync() and fb_classic_heartbeat(). They never block. */
int16_t fb_migration_join(struct fb_group_call *call, struct fb_group *group, const struct kw_JoinGroupRequest *request,
			  struct kw_JoinGroupResponse *response);
int16_t fb_migration_sync(const struct fb_group_call *call, struct fb_member *member,
			  const struct kw_SyncGroupRequest *request, struct kw_SyncGroupResponse *response);
int16_t fb_migration_heartbeat(struct fb_member *member);

#endif
