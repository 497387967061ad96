/* The classic rebalance protocol, with static membership (KIP-345).
 *
 *   Empty -> PreparingRebalance -> CompletingRebalance -> Stable
 *            members send JoinGroup; the leader's SyncGroup carries the assignment
 *
 * A join, a leave or an expired session returns the group to PreparingRebalance. The coordinator holds no pointers to
 * blocked requests: it clears member->joining or member->syncing and wakes the group, and each request is retried.
 * Eager and cooperative rebalancing differ only in the clients.
 */
#ifndef KASSAY_FAKEBROKER_GROUP_CLASSIC_H
#define KASSAY_FAKEBROKER_GROUP_CLASSIC_H

#include "fakebroker/group/state.h"

/* In place of an error code: the request must wait for fb_group_wake(). */
enum { FB_GROUP_BLOCKED = INT16_MIN };
enum { FB_JOIN_FIRST_REQUIRING_ID = 4 };

/* Starts a rebalance unless one is being prepared, and ends the join phase if every member has joined. */
void fb_classic_rebalance(struct fb_group *group);
/* Starts or extends the delay of an empty group's first rebalance, for a new member. */
void fb_classic_delay(struct fb_member *member, int64_t delay_ms);
/* Restarts the member's session timer. */
void fb_classic_touch(struct fb_member *member);
/* Removes a member or a reserved id, and rebalances if necessary. */
void fb_classic_remove(struct fb_member *member);
/* The same for LeaveGroup, after which even a reserved id causes a rebalance. */
void fb_classic_leave(struct fb_member *member);
/* The protocol with most votes among those that all members support. The group has members. */
struct kw_str fb_classic_vote(const struct fb_group *group);

/* The caller has identified the member and checked its generation. */
int16_t fb_classic_heartbeat(struct fb_member *member);
int16_t fb_classic_sync(const struct fb_group_call *call, struct fb_member *member,
			const struct kw_SyncGroupRequest *request, struct kw_SyncGroupResponse *response);
/* Retries a blocked SyncGroup. */
int16_t fb_classic_sync_result(const struct fb_group_call *call, const struct fb_member *member,
			       struct kw_SyncGroupResponse *response);

/* Sets response->memberId even when it blocks. */
int16_t fb_classic_join(const struct fb_group_call *call, struct fb_group *group,
			const struct kw_JoinGroupRequest *request, struct kw_JoinGroupResponse *response);
/* Retries a blocked JoinGroup. */
int16_t fb_classic_join_result(const struct fb_group_call *call, const struct fb_member *member,
			       struct kw_JoinGroupResponse *response);

#endif
