/* The requests of a workload that change nothing: Metadata, those that clients send when they start, rebalance or
 * stop, and those of monitoring tools. */
#include "lib/client/retry.h"
#include "lib/wire/errors.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/dial.h"
#include "loadgen/traffic/internal.h"

enum { TRANSACTION_TIMEOUT_MS = 60000 };
/* From these versions on, a request has a list of keys or members. */
enum { FIND_LIST = 4, LEAVE_LIST = 3 };

static void *build_metadata(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	const struct lg_client *client = exchange->client;
	struct kw_MetadataRequest *request = LG_NEW(MetadataRequest, 1);
	struct kw_MetadataRequest_MetadataRequestTopic *topics =
		LG_NEW(MetadataRequest_MetadataRequestTopic, client->ntopics);

	if (!request || !topics)
		return NULL;
	for (int32_t t = 0; t < client->ntopics; t++)
		topics[t].name = traffic->names[client->topics[t]];
	request->allowAutoTopicCreation = false;
	request->topics.v = topics;
	request->topics.n = exchange->source->asks_all_topics ? -1 : client->ntopics;
	return request;
}

/* Others may be creating or deleting their own topics. */
static int take_metadata(struct lg_traffic *traffic, struct lg_exchange *exchange, const void *body, int64_t now,
			 struct kt_err *err)
{
	const struct kw_MetadataResponse *response = body;
	int code = response->errorCode;

	(void)now;
	for (int32_t t = 0; t < response->topics.n && !code && !exchange->source->asks_all_topics; t++)
		code = response->topics.v[t].errorCode;
	return code ? lg_traffic_complain(traffic, exchange, -1, code, KW_NULL_STR, err) : 0;
}

bool lg_start_metadata(struct lg_traffic *traffic, struct lg_source *source, struct lg_client *client, int64_t intended)
{
	static const struct lg_request_type type = {LG_METADATA, LG_TO_ANY, build_metadata, take_metadata, NULL};
	struct lg_exchange request = lg_request_of(&type, client, source, intended);

	lg_sender_submit(traffic->sender, &request);
	return true;
}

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
	*key = kw_str(client->consumer->group->id);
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
	request->groupId = kw_str(client->consumer->group->id);
	request->members.v = member;
	if (version >= LEAVE_LIST)
		request->members.n = 1;
	else
		request->memberId = member->memberId;
	return request;
}

void *lg_build_list_offsets(struct lg_traffic *traffic, int32_t slot, int64_t timestamp)
{
	struct kw_ListOffsetsRequest *request = LG_NEW(ListOffsetsRequest, 1);
	struct kw_ListOffsetsRequest_ListOffsetsTopic *topic = LG_NEW(ListOffsetsRequest_ListOffsetsTopic, 1);
	struct kw_ListOffsetsRequest_ListOffsetsPartition *partition =
		LG_NEW(ListOffsetsRequest_ListOffsetsPartition, 1);

	if (!request || !topic || !partition)
		return NULL;
	partition->partitionIndex = traffic->slots[slot].partition;
	partition->timestamp = timestamp;
	topic->name = traffic->names[traffic->slots[slot].topic];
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
	*group = kw_str(client->consumer->group->id);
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
	resource->resourceName = traffic->names[client->topics[0]];
	resource->configurationKeys.n = -1;
	request->resources.v = resource;
	request->resources.n = 1;
	return request;
}

static void *build_rare(struct lg_traffic *traffic, struct lg_exchange *exchange)
{
	const struct lg_client *client = exchange->client;

	switch (exchange->api) {
	case LG_API_VERSIONS:
		return build_api_versions(traffic);
	case LG_LIST_OFFSETS:
		return lg_build_list_offsets(traffic, exchange->slot, KW_LATEST_TIMESTAMP);
	case LG_INIT_PRODUCER_ID:
		return build_init_producer_id(traffic);
	case LG_DESCRIBE_CONFIGS:
		return build_describe_configs(traffic, client);
	case LG_FIND_COORDINATOR:
		return build_find_coordinator(traffic, client, exchange->version);
	case LG_JOIN_GROUP:
		return lg_build_join(traffic, exchange);
	case LG_SYNC_GROUP:
		return lg_build_sync(traffic, exchange);
	case LG_LEAVE_GROUP:
		return build_leave(traffic, client, exchange->version);
	default:
		return build_describe_groups(traffic, client);
	}
}

/* A hook sees a rare request even if the broker rejects it, as an ACL may. Some have a retriable error on a healthy
 * cluster, such as a broker's first InitProducerId. The member that LeaveGroup names is unknown on purpose. */
static int take_rare(struct lg_traffic *traffic, struct lg_exchange *exchange, const void *response, int64_t now,
		     struct kt_err *err)
{
	int code = exchange->api == LG_LEAVE_GROUP ? KW_ERR_NONE : kc_first_error(lg_api_keys[exchange->api], response);

	(void)now;
	exchange->has_failed = code != KW_ERR_NONE;
	if (code && traffic->load && !kc_is_retriable(code))
		return exchange->api == LG_JOIN_GROUP || exchange->api == LG_SYNC_GROUP
			       ? lg_consumer_complain(traffic, exchange, code, err)
			       : lg_traffic_complain(traffic, exchange, exchange->slot, code, KW_NULL_STR, err);
	lg_traffic_follow_role(traffic, exchange, exchange->slot, code);
	return 0;
}

/* A leader's JoinGroup would start a rebalance, and during one the coordinator would hold these two requests. */
bool lg_start_rare(struct lg_traffic *traffic, struct lg_source *source, struct lg_client *client, int64_t intended)
{
#define RARE(api, target) [api] = { api, target, build_rare, take_rare, NULL }
	static const struct lg_request_type types[LG_END_OF_RARE] = {
		RARE(LG_API_VERSIONS, LG_TO_ANY),      RARE(LG_LIST_OFFSETS, LG_TO_LEADER),
		RARE(LG_INIT_PRODUCER_ID, LG_TO_ANY),  RARE(LG_DESCRIBE_CONFIGS, LG_TO_ANY),
		RARE(LG_FIND_COORDINATOR, LG_TO_ANY),  RARE(LG_JOIN_GROUP, LG_TO_GROUP),
		RARE(LG_SYNC_GROUP, LG_TO_GROUP),      RARE(LG_LEAVE_GROUP, LG_TO_GROUP),
		RARE(LG_DESCRIBE_GROUPS, LG_TO_GROUP),
	};
#undef RARE
	const struct lg_traffic_topic *topic = &traffic->topics[client->topics[0]];
	struct lg_exchange request = lg_request_of(&types[source->api], client, source, intended);

	if ((source->api == LG_JOIN_GROUP && client->consumer->is_leader) ||
	    ((source->api == LG_JOIN_GROUP || source->api == LG_SYNC_GROUP) && !client->consumer->group->is_settled))
		return false;
	if (source->api == LG_LIST_OFFSETS)
		request.slot = topic->first_slot + lg_traffic_draw(traffic, topic->class->partitions);
	lg_sender_submit(traffic->sender, &request);
	return true;
}
