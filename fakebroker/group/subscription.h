/* A member's subscription: topic names, a regular expression, or the protocols of a JoinGroup request. */
#ifndef KASSAY_FAKEBROKER_GROUP_SUBSCRIPTION_H
#define KASSAY_FAKEBROKER_GROUP_SUBSCRIPTION_H

#include "fakebroker/group/state.h"

enum { FB_MAX_PROTOCOLS = 100 }; /* per member; clients send one for each assignor */

/* Decodes a version-prefixed ConsumerProtocolSubscription or ConsumerProtocolAssignment. NULL if it is malformed. */
void *fb_embedded_decode(const struct kw_msg *msg, struct kw_str bytes, struct kw_arena *arena);

/* These return false without memory. They set *changed if the subscription changed, and never clear it. */
bool fb_member_set_topics(struct fb_member *member, const struct kw_str *names, int32_t n, bool *changed);
/* Stores client, timeouts, protocols and, for consumers, topic names. The request has at least one protocol. */
bool fb_member_set_protocols(struct fb_member *member, const struct fb_group_call *call,
			     const struct kw_JoinGroupRequest *request, bool *changed);
/* Matches names and regular expression against the cluster's topics and updates member->resolved. */
bool fb_member_resolve(struct fb_member *member, bool *changed);
/* The same for all members, if topics have changed since the last call. */
bool fb_group_resolve_all(struct fb_group *group, bool *changed);

/* NULL if the member does not support the protocol. */
const struct fb_join_protocol *fb_member_protocol(const struct fb_member *member, struct kw_str name);
/* Do all classic members support the protocol? */
bool fb_group_supports(const struct fb_group *group, struct kw_str name);
/* Do the request's protocol type and one of its protocols fit the group? */
bool fb_group_accepts_protocols(struct fb_group *group, const struct kw_JoinGroupRequest *request);
bool fb_group_subscribes(const struct fb_group *group, const struct fb_topic *topic);

#endif
