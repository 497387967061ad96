#include "conformance/base/workflow.h"

#include <string.h>

#define APIS(...) ((const char *const[]){__VA_ARGS__, NULL})

const struct cf_workflow cf_workflows[] = {
	{"produce", "write with every acks setting and codec, also to a topic that is auto-created", APIS("Produce")},
	{"idempotent-produce", "retry without duplicates or reordering", APIS("Produce", "InitProducerId")},
	{"consume", "read everything once and in order, from any offset, over many fetches", APIS("Fetch")},
	{"seek", "find the earliest, the latest and a timestamp's offset, and recover from an offset out of range",
	 APIS("ListOffsets")},
	{"consumer-group", "share partitions while members, subscriptions and topics change",
	 APIS("FindCoordinator", "JoinGroup", "SyncGroup", "Heartbeat", "LeaveGroup")},
	{"consumer-group-848", "share partitions with the consumer protocol of KIP-848",
	 APIS("FindCoordinator", "ConsumerGroupHeartbeat")},
	{"committed-offsets", "resume where it committed, with or without a membership",
	 APIS("FindCoordinator", "OffsetCommit", "OffsetFetch")},
	{"transactions", "commit and abort atomically, with isolation and fencing",
	 APIS("FindCoordinator", "InitProducerId", "AddPartitionsToTxn", "EndTxn")},
	{"exactly-once", "commit offsets together with its output",
	 APIS("FindCoordinator", "InitProducerId", "AddPartitionsToTxn", "EndTxn", "AddOffsetsToTxn", "TxnOffsetCommit",
	      "OffsetFetch")},
	{"compaction", "keep the latest value of each key", APIS("CreateTopics")},
	{"topic-admin", "create, list, grow and delete topics", APIS("CreateTopics", "DeleteTopics")},
	{"config-admin", "describe and change the configs of topics",
	 APIS("DescribeConfigs", "IncrementalAlterConfigs")},
	{"group-admin", "list, describe, reset and delete consumer groups",
	 APIS("FindCoordinator", "JoinGroup", "OffsetCommit", "ListGroups", "DescribeGroups")},
	{"routing", "find leaders and coordinators, and be redirected when it asks the wrong broker", APIS("Metadata")},
	{"authentication", "rely on clients without valid credentials being rejected",
	 APIS("SaslHandshake", "SaslAuthenticate")},
	{"authorization", "rely on principals without rights being denied", APIS("Metadata")},
	{0},
};

const struct cf_workflow *cf_workflow_find(const char *name)
{
	for (const struct cf_workflow *workflow = cf_workflows; workflow->name; workflow++)
		if (strcmp(workflow->name, name) == 0)
			return workflow;
	return NULL;
}
