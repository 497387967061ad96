/* Share sessions: the partitions that a member fetches from one broker, and the epoch of its next request.
 *
 * A session is independent of membership, and its group need not exist. It ends with the connection that opened it.
 */
#ifndef KASSAY_FAKEBROKER_GROUP_SHARE_SESSIONS_H
#define KASSAY_FAKEBROKER_GROUP_SHARE_SESSIONS_H

#include "fakebroker/group/state.h"

enum { FB_SHARE_SESSION_OPEN = 0, FB_SHARE_SESSION_CLOSE = -1 };

struct fb_share_session {
	int32_t node;
	struct kw_str group_id, member_id; /* within the key */
	uint64_t connection;
	int32_t epoch;
	uint32_t fetches; /* rotates the partitions, so that none starves */
	struct fb_partition_set partitions;
	UT_hash_handle hh;
	char key[];
};

/* The member's session on the call's node, or NULL. Neither id may be null. */
struct fb_share_session *fb_share_session_find(const struct fb_group_call *call, struct kw_str group_id,
					       struct kw_str member_id);
/* Replaces an earlier session, whose records stay acquired. 0 or SHARE_SESSION_LIMIT_REACHED. */
int16_t fb_share_session_open(const struct fb_group_call *call, struct kw_str group_id, struct kw_str member_id,
			      uint64_t connection, struct fb_share_session **session);
/* Checks the epoch of a later request, and counts it. session may be NULL. */
int16_t fb_share_session_continue(struct fb_share_session *session, int32_t epoch);
/* Releases the member's records in the session's partitions, and frees the session. */
void fb_share_session_close(struct fb_groups *groups, struct fb_share_session *session);
/* Closes a connection's sessions. If the group then has none on the node, the node unloads its partitions. */
void fb_share_sessions_disconnect(struct fb_groups *groups, int32_t node, uint64_t connection, struct kw_str group_id);
/* Frees all sessions, and releases nothing. */
void fb_share_sessions_clear(struct fb_groups *groups);

#endif
