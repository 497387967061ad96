/* The consumer's side of the classic protocol: subscriptions and assignments as the bytes that brokers pass on. */
#ifndef KASSAY_CONFORMANCE_ASSIGNOR_H
#define KASSAY_CONFORMANCE_ASSIGNOR_H

#include "conformance/run/actors/group.h"

/* A member's metadata for JoinGroup, in base64. */
json_t *cf_subscription_encode(const struct cf_actor *actor, const char *assignor);
/* Both are base64. */
bool cf_subscriptions_have_same_topics(json_t *left, json_t *right);
/* The leader's `assignments` for SyncGroup, from the `members` of its JoinGroup response. */
json_t *cf_assign(const struct cf_group *group, const struct cf_member *leader, json_t *members);
/* False if the bytes are not empty and cannot be decoded. */
bool cf_assignment_decode(const struct cf_run *run, json_t *base64, struct cf_partitions *partitions);

#endif
