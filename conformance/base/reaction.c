#include "conformance/base/reaction.h"

#include "conformance/base/protocol.h"
#include "lib/client/retry.h"
#include "lib/wire/errors.h"

enum { RETRIES = 1, REJOINS = 2, GIVES_UP = 4 };

/* Where Kafka's Java client has one reaction in an API. */
static const struct {
	int api, error, reaction;
} by_api[] = {
	{KW_API_Produce, KW_ERR_CORRUPT_MESSAGE, RETRIES},
	{KW_API_Produce, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION, RETRIES},
	{KW_API_Produce, KW_ERR_UNKNOWN_TOPIC_ID, RETRIES},
	{KW_API_Fetch, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION, RETRIES},
	{KW_API_Fetch, KW_ERR_UNKNOWN_TOPIC_ID, RETRIES},
	{KW_API_Fetch, KW_ERR_FETCH_SESSION_ID_NOT_FOUND, RETRIES},
	{KW_API_Fetch, KW_ERR_INVALID_FETCH_SESSION_EPOCH, RETRIES},
	{KW_API_Fetch, KW_ERR_FETCH_SESSION_TOPIC_ID_ERROR, RETRIES},
	{KW_API_Fetch, KW_ERR_INCONSISTENT_TOPIC_ID, RETRIES},
	{KW_API_Fetch, KW_ERR_CORRUPT_MESSAGE, GIVES_UP},
	{KW_API_ListOffsets, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION, RETRIES},
	{KW_API_OffsetForLeaderEpoch, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION, RETRIES},
	{KW_API_AddPartitionsToTxn, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION, RETRIES},
	{KW_API_TxnOffsetCommit, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION, RETRIES},
	{KW_API_ShareFetch, KW_ERR_SHARE_SESSION_NOT_FOUND, RETRIES},
	{KW_API_ShareFetch, KW_ERR_INVALID_SHARE_SESSION_EPOCH, RETRIES},
	{KW_API_ShareFetch, KW_ERR_SHARE_SESSION_LIMIT_REACHED, RETRIES},
	{KW_API_ShareAcknowledge, KW_ERR_SHARE_SESSION_NOT_FOUND, RETRIES},
	{KW_API_ShareAcknowledge, KW_ERR_INVALID_SHARE_SESSION_EPOCH, RETRIES},
	{KW_API_ShareAcknowledge, KW_ERR_SHARE_SESSION_LIMIT_REACHED, RETRIES},
};

/* A set, because some reactions depend on the client or on the API. */
static int usual_reactions(int error)
{
	switch (error) {
	case KW_ERR_UNKNOWN_MEMBER_ID:
	case KW_ERR_ILLEGAL_GENERATION:
	case KW_ERR_REBALANCE_IN_PROGRESS:
	case KW_ERR_MEMBER_ID_REQUIRED:
	case KW_ERR_FENCED_MEMBER_EPOCH:
	case KW_ERR_STALE_MEMBER_EPOCH:
		return REJOINS;
	case KW_ERR_UNKNOWN_TOPIC_OR_PARTITION:
	case KW_ERR_UNKNOWN_TOPIC_ID:
	case KW_ERR_CORRUPT_MESSAGE:
		return RETRIES | GIVES_UP;
	default:
		return kc_is_retriable(error) ? RETRIES : GIVES_UP;
	}
}

/* A member rejoins only after the codes of its own group protocol. */
static bool can_rejoin(int api, int error)
{
	switch (api) {
	case KW_API_ConsumerGroupHeartbeat:
	case KW_API_ShareGroupHeartbeat:
		return error == KW_ERR_UNKNOWN_MEMBER_ID || error == KW_ERR_FENCED_MEMBER_EPOCH;
	case KW_API_JoinGroup:
	case KW_API_SyncGroup:
	case KW_API_Heartbeat:
		return error != KW_ERR_FENCED_MEMBER_EPOCH && error != KW_ERR_STALE_MEMBER_EPOCH;
	case KW_API_Produce:
	case KW_API_CreateTopics:
	case KW_API_AlterConfigs:
	case KW_API_IncrementalAlterConfigs:
	case KW_API_AlterClientQuotas:
	case KW_API_UpdateFeatures:
		return false;
	default:
		return true;
	}
}

static int reactions(int api, int error)
{
	for (size_t i = 0; i < sizeof by_api / sizeof *by_api; i++)
		if (by_api[i].api == api && by_api[i].error == error)
			return by_api[i].reaction;
	return usual_reactions(error) == REJOINS && !can_rejoin(api, error) ? GIVES_UP : usual_reactions(error);
}

/* No retry can fix a corrupt batch, and librdkafka attempts none. So a code that ends the write at once will do. */
bool cf_clients_react_alike(int api, int right, int got)
{
	if (api == KW_API_Produce && right == KW_ERR_CORRUPT_MESSAGE && reactions(api, got) == GIVES_UP)
		return true;
	return (reactions(api, right) & reactions(api, got)) != 0;
}

const char *cf_client_reaction(int api, int error)
{
	int set = reactions(api, error);

	return set & GIVES_UP ? "give up" : set == REJOINS ? "rejoin the group" : "retry";
}
