/* Membership of share groups (KIP-932).
 *
 * Several members may read one partition, so nothing is revoked: after a change of members, subscriptions or topics,
 * each member gets its new assignment with its next heartbeat.
 */
#ifndef KASSAY_FAKEBROKER_GROUP_SHARE_H
#define KASSAY_FAKEBROKER_GROUP_SHARE_H

#include "fakebroker/group/state.h"

/* Is the feature share.version on? */
bool fb_share_enabled(const struct fb_group_call *call);
/* 0 or INVALID_REQUEST. */
int16_t fb_share_check_member_id(struct fb_group_call *call, struct kw_str id);
/* Finds or creates a share group. 0, UNSUPPORTED_VERSION, INVALID_GROUP_ID, NOT_COORDINATOR or GROUP_ID_NOT_FOUND. */
int16_t fb_share_open(struct fb_group_call *call, struct kw_str id, bool create, struct fb_group **group);
/* The same, or NON_EMPTY_GROUP. */
int16_t fb_share_open_empty(struct fb_group_call *call, struct kw_str id, bool create, struct fb_group **group);
/* Handles a ShareGroupHeartbeat request whose fields are valid. */
int16_t fb_share_heartbeat(struct fb_group_call *call, const struct kw_ShareGroupHeartbeatRequest *request,
			   struct kw_ShareGroupHeartbeatResponse *response);

#endif
