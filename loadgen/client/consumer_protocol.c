#include "loadgen/client/consumer_protocol.h"

struct kw_bytes lg_consumer_protocol_encode(const struct kw_msg *type, const void *message, struct kw_arena *arena,
					    struct kt_err *err)
{
	struct kw_bytes bytes = {0};
	struct kw_buf buf = {0};

	kw_put(&buf, "\0", sizeof(int16_t));
	if (kw_encode(type, 0, message, &buf, err) == 0)
		bytes.p = (const uint8_t *)kw_strndup(arena, (const char *)buf.p, buf.n);
	if (bytes.p)
		bytes.n = (int32_t)buf.n;
	else
		kt_fail(err, KT_ENOMEM, "out of memory");
	kw_buf_fini(&buf);
	return bytes;
}

const struct kw_ConsumerProtocolAssignment *lg_consumer_assignment_decode(struct kw_bytes bytes, struct kw_arena *arena)
{
	const size_t prefix = sizeof(int16_t);
	void *decoded;
	size_t used;

	if (bytes.n < (int32_t)prefix || kw_decode(&kw_msg_ConsumerProtocolAssignment, 0, bytes.p + prefix,
						   (size_t)bytes.n - prefix, arena, &decoded, &used, NULL))
		return NULL;
	return decoded;
}

struct kw_JoinGroupRequest *lg_join_request(const char *group, struct kw_str member, struct kw_str *topics,
					    int32_t ntopics, int32_t session_ms, int32_t rebalance_ms,
					    struct kw_arena *arena)
{
	struct kw_ConsumerProtocolSubscription *subscription = kw_new(&kw_msg_ConsumerProtocolSubscription, arena);
	struct kw_JoinGroupRequest_JoinGroupRequestProtocol *protocol = kw_alloc(arena, sizeof *protocol);
	struct kw_JoinGroupRequest *request = kw_new(kw_request(KW_API_JoinGroup), arena);

	if (!subscription || !protocol || !request)
		return NULL;
	subscription->topics.v = topics;
	subscription->topics.n = ntopics;
	protocol->name = kw_str(LG_ASSIGNOR);
	protocol->metadata =
		lg_consumer_protocol_encode(&kw_msg_ConsumerProtocolSubscription, subscription, arena, NULL);
	request->groupId = kw_str(group);
	request->sessionTimeoutMs = session_ms;
	request->rebalanceTimeoutMs = rebalance_ms;
	request->memberId = member;
	request->protocolType = kw_str(LG_PROTOCOL_TYPE);
	request->protocols.v = protocol;
	request->protocols.n = 1;
	return protocol->metadata.p ? request : NULL;
}

struct kw_FetchRequest lg_fetch_request(struct kw_FetchRequest_FetchTopic *topics, int32_t ntopics, int32_t max_bytes)
{
	struct kw_FetchRequest request;

	kw_set_defaults(&kw_FetchRequest_struct, &request);
	request.maxBytes = max_bytes;
	request.topics.v = topics;
	request.topics.n = ntopics;
	return request;
}

struct kw_FetchRequest_FetchPartition lg_fetch_partition(int32_t index, int64_t offset, int32_t max_bytes)
{
	struct kw_FetchRequest_FetchPartition partition;

	kw_set_defaults(&kw_FetchRequest_FetchPartition_struct, &partition);
	partition.partition = index;
	partition.fetchOffset = offset;
	partition.partitionMaxBytes = max_bytes;
	return partition;
}
