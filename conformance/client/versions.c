#include "conformance/client/versions.h"

#include <librdkafka/rdkafka.h>

/* The highest minimum version of a broker that librdkafka 2.0 and 2.15 can work with. For 2.0 this can be below the
 * version that it sends, because it detects features by one exact old version. */
static const struct limit {
	int api, old, current;
} limits[] = {
	{KW_API_Metadata, 4, 13},
	{KW_API_Produce, 3, 10},
	{KW_API_Fetch, 4, 16},
	{KW_API_ListOffsets, 1, 7},
	{KW_API_FindCoordinator, 0, 2},
	{KW_API_JoinGroup, 5, 5},
	{KW_API_SyncGroup, 3, 3},
	{KW_API_Heartbeat, 3, 3},
	{KW_API_LeaveGroup, 1, 1},
	{KW_API_OffsetCommit, 7, 9},
	{KW_API_OffsetFetch, 7, 9},
	{KW_API_InitProducerId, 0, 4},
	{KW_API_AddPartitionsToTxn, 0, 0},
	{KW_API_AddOffsetsToTxn, 0, 0},
	{KW_API_TxnOffsetCommit, 3, 3},
	{KW_API_EndTxn, 1, 1},
	{KW_API_CreateTopics, 4, 4},
	{KW_API_CreatePartitions, 0, 2},
	{KW_API_DeleteTopics, 1, 4},
	{KW_API_DescribeConfigs, 1, 1},
	{KW_API_AlterConfigs, 0, 2},
	{KW_API_ListGroups, 4, 4},
	{KW_API_DescribeGroups, 4, 5},
	{KW_API_DeleteGroups, 1, 2},
};

static bool uses(const struct cf_case *cas, int api)
{
	int needed, version;

	for (size_t i = 0; i < cas->nneeds; i++)
		if (cf_need_api(cas->needs[i], &needed, &version) && needed == api)
			return true;
	return api == KW_API_Metadata || api == KW_API_Produce || api == KW_API_Fetch;
}

enum cf_client_fit cf_client_fit(const struct cf_target *target, const struct cf_case *cas, char *why, size_t size)
{
	enum cf_client_fit fit = CF_CLIENT_FITS;
	int min, max;

	for (const struct limit *limit = limits; limit < limits + sizeof limits / sizeof *limits; limit++) {
		const char *api = kw_api_name(limit->api);

		if (!uses(cas, limit->api) || !cf_target_lists(target->apis, limit->api, &min, &max))
			continue;
		if (min > limit->current) {
			snprintf(why, size,
				 "the broker supports %s v%d to v%d, but librdkafka 2.15 supports at most v%d", api,
				 min, max, limit->current);
			return CF_BROKER_TOO_NEW;
		}
		if (min > limit->old && rd_kafka_version() < CF_CURRENT_RDKAFKA && fit == CF_CLIENT_FITS) {
			snprintf(why, size,
				 "librdkafka %s may be too old for this broker, which requires %s v%d or later; "
				 "use librdkafka 2.15 or later",
				 rd_kafka_version_str(), api, min);
			fit = CF_CLIENT_TOO_OLD;
		}
	}
	return fit;
}
