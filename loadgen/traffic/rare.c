/* The rare requests of a workload: those that clients send when they start, rebalance or stop, and those of monitoring
 * tools. None of them changes a group or waits, so they share the connections with all other requests. */
#include "loadgen/client/admin.h"
#include "loadgen/client/dial.h"
#include "loadgen/traffic/internal.h"

enum { TRANSACTION_TIMEOUT_MS = 60000 };
/* From these versions on, a request has a list of keys, members or groups. */
enum { FIND_LIST = 4, LEAVE_LIST = 3, OFFSET_FETCH_LIST = 8 };

static void *build_api_versions(struct lg_traffic *traffic)
{
	struct kw_ApiVersionsRequest *request = LG_NEW(ApiVersionsRequest, 1);

	if (!request)
		return NULL;
	request->clientSoftwareName = kw_str(LG_CLIENT_ID);
	request->clientSoftwareVersion = kw_str(KASSAY_VERSION);
	return request;
}

static void *build_find_coordinator(struct lg_traffic *traffic, const struct lg_client *client, int version)
{
	struct kw_FindCoordinatorRequest *request = LG_NEW(FindCoordinatorRequest, 1);
	struct kw_str *key = kw_alloc(&traffic->scratch, sizeof *key);

	if (!request || !key)
		return NULL;
	*key = kw_str(client->group->id);
	request->coordinatorKeys.v = key;
	if (version >= FIND_LIST)
		request->coordinatorKeys.n = 1;
	else
		request->key = *key;
	return request;
}

/* Names a member that the group does not have, because a real departure would start a rebalance. */
static void *build_leave(struct lg_traffic *traffic, const struct lg_client *client, int version)
{
	struct kw_LeaveGroupRequest *request = LG_NEW(LeaveGroupRequest, 1);
	struct kw_LeaveGroupRequest_MemberIdentity *member = LG_NEW(LeaveGroupRequest_MemberIdentity, 1);

	if (!request || !member)
		return NULL;
	member->memberId = kw_str("former-member");
	request->groupId = kw_str(client->group->id);
	request->members.v = member;
	if (version >= LEAVE_LIST)
		request->members.n = 1;
	else
		request->memberId = member->memberId;
	return request;
}

static void *build_old_offset_fetch(struct lg_traffic *traffic, const struct lg_client *client)
{
	struct kw_OffsetFetchRequest *request = LG_NEW(OffsetFetchRequest, 1);
	struct kw_OffsetFetchRequest_OffsetFetchRequestTopic *topic =
		LG_NEW(OffsetFetchRequest_OffsetFetchRequestTopic, 1);

	if (!request || !topic)
		return NULL;
	topic->name = traffic->topics[client->assigned->topic];
	topic->partitionIndexes.v = &client->assigned->partition;
	topic->partitionIndexes.n = 1;
	request->groupId = kw_str(client->group->id);
	request->topics.v = topic;
	request->topics.n = 1;
	return request;
}

static void *build_offset_fetch(struct lg_traffic *traffic, const struct lg_client *client)
{
	struct kw_OffsetFetchRequest *request = LG_NEW(OffsetFetchRequest, 1);
	struct kw_OffsetFetchRequest_OffsetFetchRequestGroup *group =
		LG_NEW(OffsetFetchRequest_OffsetFetchRequestGroup, 1);
	struct kw_OffsetFetchRequest_OffsetFetchRequestTopics *topic =
		LG_NEW(OffsetFetchRequest_OffsetFetchRequestTopics, 1);

	if (!request || !group || !topic)
		return NULL;
	topic->name = traffic->topics[client->assigned->topic];
	topic->topicId = traffic->roles.topic_ids[client->assigned->topic];
	topic->partitionIndexes.v = &client->assigned->partition;
	topic->partitionIndexes.n = 1;
	group->groupId = kw_str(client->group->id);
	group->topics.v = topic;
	group->topics.n = 1;
	request->groups.v = group;
	request->groups.n = 1;
	return request;
}

static void *build_list_offsets(struct lg_traffic *traffic, int32_t slot)
{
	struct kw_ListOffsetsRequest *request = LG_NEW(ListOffsetsRequest, 1);
	struct kw_ListOffsetsRequest_ListOffsetsTopic *topic = LG_NEW(ListOffsetsRequest_ListOffsetsTopic, 1);
	struct kw_ListOffsetsRequest_ListOffsetsPartition *partition =
		LG_NEW(ListOffsetsRequest_ListOffsetsPartition, 1);

	if (!request || !topic || !partition)
		return NULL;
	partition->partitionIndex = slot % traffic->workload->partitions;
	partition->timestamp = KW_LATEST_TIMESTAMP;
	topic->name = traffic->topics[slot / traffic->workload->partitions];
	topic->partitions.v = partition;
	topic->partitions.n = 1;
	request->replicaId = -1;
	request->topics.v = topic;
	request->topics.n = 1;
	return request;
}

static void *build_init_producer_id(struct lg_traffic *traffic)
{
	struct kw_InitProducerIdRequest *request = LG_NEW(InitProducerIdRequest, 1);

	if (!request)
		return NULL;
	request->transactionalId = KW_NULL_STR;
	request->transactionTimeoutMs = TRANSACTION_TIMEOUT_MS;
	return request;
}

static void *build_describe_groups(struct lg_traffic *traffic, const struct lg_client *client)
{
	struct kw_DescribeGroupsRequest *request = LG_NEW(DescribeGroupsRequest, 1);
	struct kw_str *group = kw_alloc(&traffic->scratch, sizeof *group);

	if (!request || !group)
		return NULL;
	*group = kw_str(client->group->id);
	request->groups.v = group;
	request->groups.n = 1;
	return request;
}

static void *build_describe_configs(struct lg_traffic *traffic, const struct lg_client *client)
{
	struct kw_DescribeConfigsRequest *request = LG_NEW(DescribeConfigsRequest, 1);
	struct kw_DescribeConfigsRequest_DescribeConfigsResource *resource =
		LG_NEW(DescribeConfigsRequest_DescribeConfigsResource, 1);

	if (!request || !resource)
		return NULL;
	resource->resourceType = LG_RESOURCE_TOPIC;
	resource->resourceName = traffic->topics[client->first_topic];
	resource->configurationKeys.n = -1;
	request->resources.v = resource;
	request->resources.n = 1;
	return request;
}

void *lg_build_rare(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	const struct lg_client *client = exchange->client;

	switch (exchange->api) {
	case LG_API_VERSIONS:
		return build_api_versions(traffic);
	case LG_LIST_OFFSETS:
		return build_list_offsets(traffic, exchange->slot);
	case LG_INIT_PRODUCER_ID:
		return build_init_producer_id(traffic);
	case LG_DESCRIBE_CONFIGS:
		return build_describe_configs(traffic, client);
	case LG_FIND_COORDINATOR:
		return build_find_coordinator(traffic, client, exchange->version);
	case LG_JOIN_GROUP:
		return lg_member_join_request(traffic, client, lg_client_seat(client), traffic->session_ms,
					      &traffic->scratch);
	case LG_SYNC_GROUP:
		return lg_member_sync_request(client, lg_client_seat(client), &traffic->scratch);
	case LG_LEAVE_GROUP:
		return build_leave(traffic, client, exchange->version);
	case LG_OFFSET_FETCH:
		return exchange->version >= OFFSET_FETCH_LIST ? build_offset_fetch(traffic, client)
							      : build_old_offset_fetch(traffic, client);
	default:
		return build_describe_groups(traffic, client);
	}
}
