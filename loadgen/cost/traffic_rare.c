/* The rare requests of a workload: those that clients send when they start, rebalance or stop, and those of monitoring
 * tools. None of them changes a group or waits, so they share the connections with all other requests. */
#include "kw_messages.h"
#include "loadgen/client/admin.h"
#include "loadgen/cost/traffic.h"

#define NEW(type) kw_new_array(&kw_##type##_struct, 1, &traffic->scratch)

enum { TRANSACTION_TIMEOUT_MS = 60000 };

static void *build_api_versions(struct lg_traffic *traffic)
{
	struct kw_ApiVersionsRequest *request = NEW(ApiVersionsRequest);

	if (!request)
		return NULL;
	request->clientSoftwareName = kw_str(LG_BLOCKS_CLIENT_ID);
	request->clientSoftwareVersion = kw_str(KASSAY_VERSION);
	return request;
}

static void *build_find_coordinator(struct lg_traffic *traffic, const struct lg_client *client)
{
	struct kw_FindCoordinatorRequest *request = NEW(FindCoordinatorRequest);

	if (request)
		request->key = kw_str(client->group);
	return request;
}

/* Names a member that the group does not have, because a real departure would start a rebalance. */
static void *build_leave(struct lg_traffic *traffic, const struct lg_client *client)
{
	struct kw_LeaveGroupRequest *request = NEW(LeaveGroupRequest);

	if (!request)
		return NULL;
	request->groupId = kw_str(client->group);
	request->memberId = kw_str("former-member");
	return request;
}

static void *build_offset_fetch(struct lg_traffic *traffic, const struct lg_client *client)
{
	struct kw_OffsetFetchRequest *request = NEW(OffsetFetchRequest);
	struct kw_OffsetFetchRequest_OffsetFetchRequestTopic *topic = NEW(OffsetFetchRequest_OffsetFetchRequestTopic);

	if (!request || !topic)
		return NULL;
	topic->name = traffic->topics[client->assigned->topic];
	topic->partitionIndexes.v = &client->assigned->partition;
	topic->partitionIndexes.n = 1;
	request->groupId = kw_str(client->group);
	request->topics.v = topic;
	request->topics.n = 1;
	return request;
}

static void *build_list_offsets(struct lg_traffic *traffic, const struct lg_client *client)
{
	struct kw_ListOffsetsRequest *request = NEW(ListOffsetsRequest);
	struct kw_ListOffsetsRequest_ListOffsetsTopic *topic = NEW(ListOffsetsRequest_ListOffsetsTopic);
	struct kw_ListOffsetsRequest_ListOffsetsPartition *partition = NEW(ListOffsetsRequest_ListOffsetsPartition);

	if (!request || !topic || !partition)
		return NULL;
	partition->timestamp = LG_LATEST;
	topic->name = traffic->topics[client->first_topic];
	topic->partitions.v = partition;
	topic->partitions.n = 1;
	request->replicaId = -1;
	request->topics.v = topic;
	request->topics.n = 1;
	return request;
}

static void *build_init_producer_id(struct lg_traffic *traffic)
{
	struct kw_InitProducerIdRequest *request = NEW(InitProducerIdRequest);

	if (!request)
		return NULL;
	request->transactionalId = KW_NULL_STR;
	request->transactionTimeoutMs = TRANSACTION_TIMEOUT_MS;
	return request;
}

static void *build_describe_groups(struct lg_traffic *traffic, const struct lg_client *client)
{
	struct kw_DescribeGroupsRequest *request = NEW(DescribeGroupsRequest);
	struct kw_str *group = kw_alloc(&traffic->scratch, sizeof *group);

	if (!request || !group)
		return NULL;
	*group = kw_str(client->group);
	request->groups.v = group;
	request->groups.n = 1;
	return request;
}

static void *build_describe_configs(struct lg_traffic *traffic, const struct lg_client *client)
{
	struct kw_DescribeConfigsRequest *request = NEW(DescribeConfigsRequest);
	struct kw_DescribeConfigsRequest_DescribeConfigsResource *resource =
		NEW(DescribeConfigsRequest_DescribeConfigsResource);

	if (!request || !resource)
		return NULL;
	resource->resourceType = LG_RESOURCE_TOPIC;
	resource->resourceName = traffic->topics[client->first_topic];
	resource->configurationKeys.n = -1;
	request->resources.v = resource;
	request->resources.n = 1;
	return request;
}

void *lg_traffic_build_rare(struct lg_traffic *traffic, struct lg_source *source, struct lg_client *client)
{
	switch (source->api) {
	case LG_API_VERSIONS:
		return build_api_versions(traffic);
	case LG_LIST_OFFSETS:
		return build_list_offsets(traffic, client);
	case LG_INIT_PRODUCER_ID:
		return build_init_producer_id(traffic);
	case LG_DESCRIBE_CONFIGS:
		return build_describe_configs(traffic, client);
	case LG_FIND_COORDINATOR:
		return build_find_coordinator(traffic, client);
	case LG_JOIN_GROUP:
		return lg_traffic_join_request(traffic, client);
	case LG_SYNC_GROUP:
		return lg_traffic_sync_request(traffic, client);
	case LG_LEAVE_GROUP:
		return build_leave(traffic, client);
	case LG_OFFSET_FETCH:
		return build_offset_fetch(traffic, client);
	default:
		return build_describe_groups(traffic, client);
	}
}
