/* Builds a consumer's requests, and the subscriptions and assignments that members of classic groups embed in them. */
#ifndef KASSAY_LOADGEN_CONSUMER_PROTOCOL_H
#define KASSAY_LOADGEN_CONSUMER_PROTOCOL_H

#include "kw_messages.h"

#define LG_PROTOCOL_TYPE "consumer"
#define LG_ASSIGNOR "roundrobin"

/* Encodes version 0 of a message, with its version prefix, into the arena. Empty after a failure. */
struct kw_bytes lg_consumer_protocol_encode(const struct kw_msg *type, const void *message, struct kw_arena *arena,
					    struct kt_err *err);
/* Decodes an assignment with its version prefix into the arena. NULL if it is invalid. */
const struct kw_ConsumerProtocolAssignment *lg_consumer_assignment_decode(struct kw_bytes bytes,
									  struct kw_arena *arena);
/* The JoinGroup of a dynamic member that subscribes to the topics. NULL without memory. */
struct kw_JoinGroupRequest *lg_join_request(const char *group, struct kw_str member, struct kw_str *topics,
					    int32_t ntopics, int32_t session_ms, int32_t rebalance_ms,
					    struct kw_arena *arena);

/* A Fetch without a session, which does not wait and reads uncommitted records. It points to `topics`. */
struct kw_FetchRequest lg_fetch_request(struct kw_FetchRequest_FetchTopic *topics, int32_t ntopics, int32_t max_bytes);
struct kw_FetchRequest_FetchPartition lg_fetch_partition(int32_t index, int64_t offset, int32_t max_bytes);

#endif
