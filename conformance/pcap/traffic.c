#include "conformance/pcap/traffic.h"

#include "conformance/base/protocol.h"

enum { BROKER_LISTENER = 1, FIRST_ADD_PARTITIONS_OF_BROKERS = 4 };

enum cf_traffic cf_traffic_of(int api, int version, json_t *request)
{
	switch (api) {
	case KW_API_SaslHandshake:
	case KW_API_SaslAuthenticate:
		return CF_TRAFFIC_LOGIN;
	case KW_API_ApiVersions:
	case KW_API_Metadata:
	case KW_API_DescribeCluster:
	case KW_API_DescribeTopicPartitions:
	case KW_API_FindCoordinator:
	case KW_API_GetTelemetrySubscriptions:
	case KW_API_PushTelemetry:
		return CF_TRAFFIC_DISCOVERY;
	case KW_API_Fetch:
	case KW_API_OffsetForLeaderEpoch:
		return cf_integer(request, "replicaId",
				  cf_integer(json_object_get(request, "replicaState"), "replicaId", -1)) >= 0
			       ? CF_TRAFFIC_REPLICATION
			       : CF_TRAFFIC_CLIENT;
	case KW_API_AddPartitionsToTxn:
		return version >= FIRST_ADD_PARTITIONS_OF_BROKERS ? CF_TRAFFIC_REPLICATION : CF_TRAFFIC_CLIENT;
	case KW_API_LeaderAndIsr:
	case KW_API_StopReplica:
	case KW_API_UpdateMetadata:
	case KW_API_ControlledShutdown:
	case KW_API_WriteTxnMarkers:
	case KW_API_InitializeShareGroupState:
	case KW_API_ReadShareGroupState:
	case KW_API_ReadShareGroupStateSummary:
	case KW_API_WriteShareGroupState:
	case KW_API_DeleteShareGroupState:
		return CF_TRAFFIC_REPLICATION;
	default:
		return kw_request(api) && !(kw_request(api)->listeners & BROKER_LISTENER) ? CF_TRAFFIC_REPLICATION
											  : CF_TRAFFIC_CLIENT;
	}
}
