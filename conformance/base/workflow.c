#include "conformance/base/workflow.h"

#include <string.h>

#define APIS(...) ((const char *const[]){__VA_ARGS__, NULL})

const struct cf_workflow cf_workflows[] = {
	{"produce", "produce with every acks setting and codec, and produce to an auto-created topic", APIS("Produce"),
	 APIS("Produce")},
	{"idempotent-produce", "retry Produce requests without duplicates or reordering",
	 APIS("Produce", "InitProducerId"), APIS("InitProducerId")},
	{"consume", "consume every record once and in order, from any offset, over many fetches", APIS("Fetch"),
	 APIS("Fetch", "OffsetForLeaderEpoch")},
	{"seek", "look up offsets (earliest, latest or by timestamp) and recover from an out-of-range offset",
	 APIS("ListOffsets"), APIS("ListOffsets")},
	{"consumer-group", "rebalance a consumer group's partitions while members, subscriptions and topics change",
	 APIS("FindCoordinator", "JoinGroup", "SyncGroup", "Heartbeat"),
	 APIS("JoinGroup", "SyncGroup", "Heartbeat", "LeaveGroup")},
	{"consumer-group-848", "rebalance a group's partitions with the consumer protocol of KIP-848",
	 APIS("FindCoordinator", "ConsumerGroupHeartbeat"), APIS("ConsumerGroupHeartbeat")},
	{"committed-offsets", "resume consuming from committed offsets, with or without group membership",
	 APIS("FindCoordinator", "OffsetCommit", "OffsetFetch"), APIS("OffsetCommit", "OffsetFetch")},
	{"transactions", "commit and abort transactions atomically, with isolation and fencing",
	 APIS("FindCoordinator", "InitProducerId", "AddPartitionsToTxn", "EndTxn"),
	 APIS("AddPartitionsToTxn", "EndTxn")},
	{"exactly-once", "commit consumed offsets and produce records in one transaction",
	 APIS("FindCoordinator", "InitProducerId", "AddPartitionsToTxn", "EndTxn", "AddOffsetsToTxn", "TxnOffsetCommit",
	      "OffsetFetch"),
	 APIS("AddOffsetsToTxn", "TxnOffsetCommit")},
	{"compaction", "rely on compaction to keep the latest value of each key", APIS("CreateTopics"), APIS(NULL)},
	{"share-group", "use topics as queues, with locks and acknowledgements for single records (KIP-932)",
	 APIS("FindCoordinator", "ShareGroupHeartbeat", "ShareFetch", "ShareAcknowledge"),
	 APIS("ShareGroupHeartbeat", "ShareGroupDescribe", "ShareFetch", "ShareAcknowledge",
	      "DescribeShareGroupOffsets", "AlterShareGroupOffsets", "DeleteShareGroupOffsets")},
	{"topic-admin", "create, list and delete topics, and add partitions", APIS("CreateTopics", "DeleteTopics"),
	 APIS("CreateTopics", "DeleteTopics", "CreatePartitions", "DeleteRecords")},
	{"config-admin", "describe and change the configs of topics",
	 APIS("DescribeConfigs", "IncrementalAlterConfigs"), APIS("DescribeConfigs", "IncrementalAlterConfigs")},
	{"group-admin", "list, describe, reset and delete consumer groups",
	 APIS("FindCoordinator", "JoinGroup", "OffsetCommit", "ListGroups", "DescribeGroups"),
	 APIS("ListGroups", "DescribeGroups", "ConsumerGroupDescribe", "DeleteGroups", "OffsetDelete")},
	{"durability", "rely on everything that the broker has acknowledged, also after a restart or a crash",
	 APIS("Produce", "Fetch"), APIS(NULL)},
	{"routing",
	 "find leaders and coordinators, and be redirected after a request "
	 "to the wrong broker",
	 APIS("Metadata"), APIS(NULL)},
	{"authentication", "rely on the broker to reject any client that has no valid credentials",
	 APIS("SaslHandshake", "SaslAuthenticate"), APIS("SaslHandshake", "SaslAuthenticate")},
	{"authorization", "rely on the broker to allow a principal only what its ACLs allow", APIS("Metadata"),
	 APIS(NULL)},
	{0},
};

const struct cf_workflow *cf_workflow_find(const char *name)
{
	for (const struct cf_workflow *workflow = cf_workflows; workflow->name; workflow++)
		if (strcmp(workflow->name, name) == 0)
			return workflow;
	return NULL;
}

const struct cf_workflow *cf_workflow_owner(const char *api)
{
	for (const struct cf_workflow *workflow = cf_workflows; workflow->name; workflow++)
		for (const char *const *owned = workflow->owns; *owned; owned++)
			if (strcmp(*owned, api) == 0)
				return workflow;
	return strcmp(api, "Metadata") == 0 || strcmp(api, "FindCoordinator") == 0 ? cf_workflow_find("routing") : NULL;
}

bool cf_workflow_sends(const struct cf_workflow *workflow, const char *api)
{
	/* A broker offers the groups without this API, but a member asks it where to begin. */
	if (strcmp(api, "OffsetFetch") == 0 &&
	    (cf_workflow_sends(workflow, "JoinGroup") || cf_workflow_sends(workflow, "ConsumerGroupHeartbeat")))
		return true;
	if (strcmp(api, "Metadata") == 0 && cf_workflow_builds_on(workflow->name, "routing"))
		return true;
	/* Other workflows need it only to set up their topics. */
	if (strcmp(api, "CreateTopics") == 0)
		return strcmp(workflow->name, "topic-admin") == 0;
	for (const char *const *sent = workflow->apis; *sent; sent++)
		if (strcmp(*sent, api) == 0)
			return true;
	return false;
}

bool cf_workflow_builds_on(const char *name, const char *base)
{
	static const struct {
		const char *name, *base;
	} needs[] = {
		{"produce", "routing"},
		{"consume", "routing"},
		{"idempotent-produce", "produce"},
		{"seek", "consume"},
		{"consumer-group", "consume"},
		{"consumer-group", "committed-offsets"},
		{"consumer-group-848", "consume"},
		{"consumer-group-848", "committed-offsets"},
		{"committed-offsets", "consume"},
		{"transactions", "idempotent-produce"},
		{"transactions", "consume"},
		{"exactly-once", "transactions"},
		{"exactly-once", "consumer-group"},
		{"compaction", "produce"},
		{"compaction", "consume"},
		{"durability", "produce"},
		{"durability", "consume"},
		{"share-group", "routing"},
		{"group-admin", "routing"},
	};

	for (size_t i = 0; i < sizeof needs / sizeof *needs; i++)
		if (strcmp(needs[i].name, name) == 0 &&
		    (strcmp(needs[i].base, base) == 0 || cf_workflow_builds_on(needs[i].base, base)))
			return true;
	return false;
}
