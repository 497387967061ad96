#include "fakebroker/access/needs.h"

#include "lib/wire/errors.h"

enum { GROUP_KEY, TRANSACTION_KEY, SHARE_KEY }; /* of FindCoordinator */
enum { FIRST_FOR_BROKERS = 4 };			/* version of AddPartitionsToTxn */

/* ---- conditions ---- */

/* Kafka checks the transactional id exactly if the batches require one. */
static bool is_transactional(struct fb_request *req)
{
	const struct kw_ProduceRequest *body = req->body;
	const struct kw_ProduceRequest without_id = {.transactionalId = KW_NULL_STR, .topicData = body->topicData};
	struct kw_verdict verdict;

	return !kw_verdict_request(&without_id, &req->arena, &verdict) &&
	       verdict.errorCode == KW_ERR_TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
}

static bool is_follower(struct fb_request *req)
{
	return fb_fetch_is_from_follower(req->body);
}

static bool is_consumer(struct fb_request *req)
{
	return !is_follower(req);
}

static bool has_group_key(struct fb_request *req)
{
	return ((const struct kw_FindCoordinatorRequest *)req->body)->keyType == GROUP_KEY;
}

static bool has_transaction_key(struct fb_request *req)
{
	return ((const struct kw_FindCoordinatorRequest *)req->body)->keyType == TRANSACTION_KEY;
}

static bool has_share_key(struct fb_request *req)
{
	return ((const struct kw_FindCoordinatorRequest *)req->body)->keyType == SHARE_KEY;
}

static bool has_transactional_id(struct fb_request *req)
{
	return ((const struct kw_InitProducerIdRequest *)req->body)->transactionalId.n >= 0;
}

static bool is_only_idempotent(struct fb_request *req)
{
	return !has_transactional_id(req);
}

static bool is_broker_version(struct fb_request *req)
{
	return req->version >= FIRST_FOR_BROKERS;
}

static bool is_client_version(struct fb_request *req)
{
	return req->version < FIRST_FOR_BROKERS;
}

static bool is_on_controller(struct fb_request *req)
{
	return req->node->controller;
}

static bool is_by_name(const struct fb_target *target)
{
	return target->roles & FB_ROLE_TOPIC;
}

static bool is_topic_config(const struct fb_target *target)
{
	return target->config_type == FB_TOPIC;
}

static bool is_group_config(const struct fb_target *target)
{
	return target->config_type == FB_GROUP;
}

static bool is_cluster_config(const struct fb_target *target)
{
	return target->config_type == FB_BROKER || target->config_type == FB_BROKER_LOGGER ||
	       target->config_type == FB_CLIENT_METRICS;
}

/* ---- the table ---- */

#define NEED(how, what, on) .kind = FB_NEED_##how, .operation = KW_ACL_##what, .resource = KW_ACL_##on

static const struct fb_need needs[FB_API_KEYS][FB_MAX_NEEDS + 1] = {
	[KW_API_Produce] = {{NEED(NAMED, WRITE, TRANSACTIONAL_ID), .when = is_transactional},
			    {NEED(NAMED, WRITE, TOPIC)}},
	[KW_API_Fetch] = {{NEED(RESOLVED, READ, TOPIC), .when = is_consumer},
			  {NEED(RESOLVED, CLUSTER_ACTION, CLUSTER), .when = is_follower}},
	[KW_API_ListOffsets] = {{NEED(NAMED, DESCRIBE, TOPIC)}},
	[KW_API_Metadata] = {{NEED(RESOLVED, DESCRIBE, TOPIC)},
			     {NEED(AUTO_CREATED, CREATE, TOPIC), .or_cluster = KW_ACL_CREATE}},
	[KW_API_OffsetCommit] = {{NEED(NAMED, READ, GROUP)}, {NEED(NAMED, READ, TOPIC)}},
	[KW_API_OffsetFetch] = {{NEED(NAMED, DESCRIBE, GROUP)},
				{NEED(NAMED, DESCRIBE, TOPIC)},
				{NEED(LISTED, DESCRIBE, TOPIC)}},
	[KW_API_FindCoordinator] = {{NEED(NAMED, DESCRIBE, GROUP), .when = has_group_key},
				    {NEED(NAMED, DESCRIBE, TRANSACTIONAL_ID), .when = has_transaction_key},
				    {NEED(NAMED, CLUSTER_ACTION, CLUSTER), .when = has_share_key}},
	[KW_API_JoinGroup] = {{NEED(NAMED, READ, GROUP)}},
	[KW_API_Heartbeat] = {{NEED(NAMED, READ, GROUP)}},
	[KW_API_LeaveGroup] = {{NEED(NAMED, READ, GROUP)}},
	[KW_API_SyncGroup] = {{NEED(NAMED, READ, GROUP)}},
	[KW_API_DescribeGroups] = {{NEED(NAMED, DESCRIBE, GROUP)}},
	[KW_API_ListGroups] = {{NEED(LISTED, DESCRIBE, GROUP), .or_cluster = KW_ACL_DESCRIBE}},
	[KW_API_SaslHandshake] = {{.kind = FB_NEED_NOTHING}},
	[KW_API_ApiVersions] = {{.kind = FB_NEED_NOTHING}},
	[KW_API_CreateTopics] = {{NEED(NAMED, CREATE, TOPIC), .or_cluster = KW_ACL_CREATE},
				 {NEED(CONFIGS, DESCRIBE_CONFIGS, TOPIC)}},
	[KW_API_DeleteTopics] = {{NEED(NAMED, DESCRIBE, TOPIC), .or_cluster = KW_ACL_DELETE, .only = is_by_name},
				 {NEED(NAMED, DELETE, TOPIC), .or_cluster = KW_ACL_DELETE}},
	[KW_API_DeleteRecords] = {{NEED(NAMED, DELETE, TOPIC)}},
	[KW_API_InitProducerId] = {{NEED(NAMED, WRITE, TRANSACTIONAL_ID), .when = has_transactional_id},
				   {NEED(SOME, WRITE, TOPIC), .or_cluster = KW_ACL_IDEMPOTENT_WRITE,
				    .when = is_only_idempotent}},
	[KW_API_OffsetForLeaderEpoch] = {{NEED(NAMED, DESCRIBE, TOPIC), .or_cluster = KW_ACL_CLUSTER_ACTION}},
	[KW_API_AddPartitionsToTxn] = {{NEED(NAMED, CLUSTER_ACTION, CLUSTER), .when = is_broker_version},
				       {NEED(NAMED, WRITE, TRANSACTIONAL_ID), .when = is_client_version},
				       {NEED(RESOLVED, WRITE, TOPIC), .when = is_client_version}},
	[KW_API_AddOffsetsToTxn] = {{NEED(NAMED, WRITE, TRANSACTIONAL_ID)}, {NEED(NAMED, READ, GROUP)}},
	[KW_API_EndTxn] = {{NEED(NAMED, WRITE, TRANSACTIONAL_ID)}},
	[KW_API_WriteTxnMarkers] = {{NEED(NAMED, CLUSTER_ACTION, CLUSTER), .or_cluster = KW_ACL_ALTER}},
	[KW_API_TxnOffsetCommit] = {{NEED(NAMED, WRITE, TRANSACTIONAL_ID)},
				    {NEED(NAMED, READ, GROUP)},
				    {NEED(NAMED, READ, TOPIC)}},
	[KW_API_DescribeAcls] = {{NEED(NAMED, DESCRIBE, CLUSTER)}},
	[KW_API_CreateAcls] = {{NEED(NAMED, ALTER, CLUSTER)}},
	[KW_API_DeleteAcls] = {{NEED(NAMED, ALTER, CLUSTER)}},
	[KW_API_DescribeConfigs] = {{NEED(NAMED, DESCRIBE_CONFIGS, TOPIC), .only = is_topic_config},
				    {NEED(NAMED, DESCRIBE_CONFIGS, GROUP), .only = is_group_config},
				    {NEED(NAMED, DESCRIBE_CONFIGS, CLUSTER), .only = is_cluster_config}},
	[KW_API_AlterConfigs] = {{NEED(NAMED, ALTER_CONFIGS, TOPIC), .only = is_topic_config},
				 {NEED(NAMED, ALTER_CONFIGS, GROUP), .only = is_group_config},
				 {NEED(NAMED, ALTER_CONFIGS, CLUSTER), .only = is_cluster_config}},
	[KW_API_AlterReplicaLogDirs] = {{NEED(NAMED, ALTER, CLUSTER)}},
	[KW_API_DescribeLogDirs] = {{NEED(NAMED, DESCRIBE, CLUSTER)}},
	[KW_API_SaslAuthenticate] = {{.kind = FB_NEED_NOTHING}},
	[KW_API_CreatePartitions] = {{NEED(NAMED, ALTER, TOPIC)}},
	[KW_API_DeleteGroups] = {{NEED(NAMED, DELETE, GROUP)}},
	[KW_API_ElectLeaders] = {{NEED(NAMED, ALTER, CLUSTER)}},
	[KW_API_IncrementalAlterConfigs] = {{NEED(NAMED, ALTER_CONFIGS, TOPIC), .only = is_topic_config},
					    {NEED(NAMED, ALTER_CONFIGS, GROUP), .only = is_group_config},
					    {NEED(NAMED, ALTER_CONFIGS, CLUSTER), .only = is_cluster_config}},
	[KW_API_AlterPartitionReassignments] = {{NEED(NAMED, ALTER, CLUSTER)}},
	[KW_API_ListPartitionReassignments] = {{NEED(NAMED, DESCRIBE, CLUSTER)}},
	[KW_API_OffsetDelete] = {{NEED(NAMED, DELETE, GROUP)}, {NEED(NAMED, READ, TOPIC)}},
	[KW_API_DescribeClientQuotas] = {{NEED(NAMED, DESCRIBE_CONFIGS, CLUSTER)}},
	[KW_API_AlterClientQuotas] = {{NEED(NAMED, ALTER_CONFIGS, CLUSTER)}},
	[KW_API_DescribeUserScramCredentials] = {{NEED(NAMED, DESCRIBE, CLUSTER)}},
	[KW_API_AlterUserScramCredentials] = {{NEED(NAMED, ALTER, CLUSTER)}},
	[KW_API_DescribeQuorum] = {{NEED(NAMED, DESCRIBE, CLUSTER)}},
	[KW_API_UpdateFeatures] = {{NEED(NAMED, ALTER, CLUSTER)}},
	[KW_API_DescribeCluster] = {{NEED(NAMED, ALTER, CLUSTER), .when = is_on_controller}},
	[KW_API_DescribeProducers] = {{NEED(NAMED, READ, TOPIC)}},
	[KW_API_BrokerRegistration] = {{NEED(NAMED, CLUSTER_ACTION, CLUSTER)}},
	[KW_API_BrokerHeartbeat] = {{NEED(NAMED, CLUSTER_ACTION, CLUSTER)}},
	[KW_API_UnregisterBroker] = {{NEED(NAMED, ALTER, CLUSTER)}},
	[KW_API_DescribeTransactions] = {{NEED(NAMED, DESCRIBE, TRANSACTIONAL_ID)}, {NEED(LISTED, DESCRIBE, TOPIC)}},
	[KW_API_ListTransactions] = {{NEED(LISTED, DESCRIBE, TRANSACTIONAL_ID)}},
	[KW_API_ConsumerGroupHeartbeat] = {{NEED(NAMED, READ, GROUP)}, {NEED(SUBSCRIBED, DESCRIBE, TOPIC)}},
	[KW_API_ConsumerGroupDescribe] = {{NEED(NAMED, DESCRIBE, GROUP)}, {NEED(ASSIGNED, DESCRIBE, TOPIC)}},
	[KW_API_ListConfigResources] = {{NEED(NAMED, DESCRIBE_CONFIGS, CLUSTER)}},
	[KW_API_DescribeTopicPartitions] = {{NEED(RESOLVED, DESCRIBE, TOPIC)}},
	[KW_API_ShareGroupHeartbeat] = {{NEED(NAMED, READ, GROUP)}, {NEED(SUBSCRIBED, DESCRIBE, TOPIC)}},
	[KW_API_ShareGroupDescribe] = {{NEED(NAMED, DESCRIBE, GROUP)}, {NEED(ASSIGNED, DESCRIBE, TOPIC)}},
	[KW_API_ShareFetch] = {{NEED(NAMED, READ, GROUP)}, {NEED(NAMED, READ, TOPIC)}},
	[KW_API_ShareAcknowledge] = {{NEED(NAMED, READ, GROUP)}, {NEED(NAMED, READ, TOPIC)}},
	[KW_API_StreamsGroupHeartbeat] = {{.kind = FB_NEED_NOTHING}}, /* it always fails */
	[KW_API_DescribeShareGroupOffsets] = {{NEED(NAMED, DESCRIBE, GROUP)},
					      {NEED(NAMED, DESCRIBE, TOPIC)},
					      {NEED(LISTED, DESCRIBE, TOPIC)}},
	[KW_API_AlterShareGroupOffsets] = {{NEED(NAMED, READ, GROUP)}, {NEED(NAMED, READ, TOPIC)}},
	[KW_API_DeleteShareGroupOffsets] = {{NEED(NAMED, DELETE, GROUP)}, {NEED(NAMED, READ, TOPIC)}},
};

const struct fb_need *fb_needs_of(int api_key)
{
	return needs[api_key];
}
