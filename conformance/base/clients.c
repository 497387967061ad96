#include "conformance/base/clients.h"

#include <stddef.h>
#include <stdint.h>
#include <sys/param.h>

#include "conformance/base/protocol.h"

enum { NEWEST = INT16_MAX };

const char *const cf_client_names[CF_KNOWN_CLIENTS] = {"Java", "franz-go", "librdkafka", "Sarama"};

/* Java 4.4, franz-go 1.22, librdkafka 2.16 and Sarama 1.62. `make check-grades CLAIMS=versions` compares these rows
 * with their requests. The first row that holds for an API counts. */
static const struct {
	int api, newest[CF_KNOWN_CLIENTS];
	int below_level; /* the row holds only below this transaction.version; 0 if always */
} preferences[] = {
	{KW_API_EndTxn, {4, 4, 1, 3}, 2},
	{KW_API_TxnOffsetCommit, {4, 4, 3, 3}, 2},
	{KW_API_ApiVersions, {NEWEST, NEWEST, 3, 3}, 0},
	{KW_API_Produce, {NEWEST, NEWEST, 10, 9}, 0},
	{KW_API_Fetch, {NEWEST, NEWEST, 16, 12}, 0},
	{KW_API_ListOffsets, {NEWEST, NEWEST, 7, 6}, 0},
	{KW_API_Metadata, {NEWEST, NEWEST, 13, 11}, 0},
	{KW_API_OffsetCommit, {NEWEST, NEWEST, 9, 8}, 0},
	{KW_API_OffsetFetch, {NEWEST, NEWEST, 9, 7}, 0},
	{KW_API_FindCoordinator, {NEWEST, NEWEST, 2, 3}, 0},
	{KW_API_JoinGroup, {NEWEST, NEWEST, 5, 7}, 0},
	{KW_API_Heartbeat, {NEWEST, NEWEST, 3, 4}, 0},
	{KW_API_LeaveGroup, {NEWEST, NEWEST, 1, 4}, 0},
	{KW_API_SyncGroup, {NEWEST, NEWEST, 3, 5}, 0},
	{KW_API_DescribeGroups, {NEWEST, NEWEST, 5, 5}, 0},
	{KW_API_ListGroups, {NEWEST, NEWEST, 5, 4}, 0},
	{KW_API_CreateTopics, {NEWEST, NEWEST, 4, 7}, 0},
	{KW_API_DeleteTopics, {NEWEST, NEWEST, 4, 6}, 0},
	{KW_API_InitProducerId, {NEWEST, NEWEST, 4, 4}, 0},
	{KW_API_AddPartitionsToTxn, {3, 3, 0, 3}, 0},
	{KW_API_AddOffsetsToTxn, {NEWEST, NEWEST, 0, 3}, 0},
	{KW_API_EndTxn, {NEWEST, NEWEST, 1, 3}, 0},
	{KW_API_TxnOffsetCommit, {NEWEST, NEWEST, 3, 3}, 0},
	{KW_API_DescribeConfigs, {NEWEST, NEWEST, 1, 4}, 0},
};

int cf_client_version(enum cf_known_client client, int api, int transaction_level)
{
	for (size_t i = 0; i < sizeof preferences / sizeof *preferences; i++)
		if (preferences[i].api == api &&
		    (!preferences[i].below_level || transaction_level < preferences[i].below_level))
			return preferences[i].newest[client];
	return -1;
}

bool cf_client_sends(enum cf_known_client client, int api, int version, int offered, int transaction_level)
{
	/* The last version with topic names, which Java's consumer sends in a classic group. */
	enum { WITH_TOPIC_NAMES = 9 };
	int newest = MIN(cf_client_version(client, api, transaction_level), kw_request(api)->versions.max);

	if (client == CF_CLIENT_JAVA && (api == KW_API_OffsetCommit || api == KW_API_OffsetFetch) &&
	    version == WITH_TOPIC_NAMES)
		return true;
	return newest >= 0 && version == (api == KW_API_ApiVersions ? newest : MIN(newest, offered));
}
