#include "conformance/base/reaction.h"

#include "conformance/base/protocol.h"
#include "lib/client/retry.h"
#include "lib/wire/errors.h"

/* ENDS_*: a code that clients retry elsewhere, but that this one does not expect here. Kafka never sends it here. */
enum { RETRIES = 1, REJOINS = 2, GIVES_UP = 4, SPLITS = 8, ENDS_JAVA = 16, ENDS_LIBRDKAFKA = 32 };
/* Every code of kc_is_retriable() that has no earlier row for the API. */
enum { OTHER_RETRIABLE = -2 };

/* Where clients have one reaction in an API. `make check-reactions` reads these rows, and tries them with Java and
 * librdkafka. */
static const struct {
	int api, error, reaction;
} by_api[] = {
	{KW_API_Produce, KW_ERR_CORRUPT_MESSAGE, RETRIES},
	{KW_API_Produce, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION, RETRIES},
	{KW_API_Produce, KW_ERR_UNKNOWN_TOPIC_ID, RETRIES},
	{KW_API_Produce, KW_ERR_MESSAGE_TOO_LARGE, SPLITS},
	{KW_API_Produce, KW_ERR_FENCED_LEADER_EPOCH, ENDS_LIBRDKAFKA},
	{KW_API_Produce, KW_ERR_UNKNOWN_LEADER_EPOCH, ENDS_LIBRDKAFKA},
	{KW_API_Produce, KW_ERR_LISTENER_NOT_FOUND, ENDS_LIBRDKAFKA},
	{KW_API_Produce, KW_ERR_NOT_CONTROLLER, ENDS_LIBRDKAFKA},
	{KW_API_Produce, KW_ERR_OFFSET_NOT_AVAILABLE, ENDS_LIBRDKAFKA},
	{KW_API_Produce, KW_ERR_UNSTABLE_OFFSET_COMMIT, ENDS_LIBRDKAFKA},
	{KW_API_Produce, KW_ERR_THROTTLING_QUOTA_EXCEEDED, ENDS_LIBRDKAFKA},
	{KW_API_Fetch, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION, RETRIES},
	{KW_API_Fetch, KW_ERR_UNKNOWN_TOPIC_ID, RETRIES},
	{KW_API_Fetch, KW_ERR_FETCH_SESSION_ID_NOT_FOUND, RETRIES},
	{KW_API_Fetch, KW_ERR_INVALID_FETCH_SESSION_EPOCH, RETRIES},
	{KW_API_Fetch, KW_ERR_FETCH_SESSION_TOPIC_ID_ERROR, RETRIES},
	{KW_API_Fetch, KW_ERR_INCONSISTENT_TOPIC_ID, RETRIES},
	{KW_API_Fetch, KW_ERR_NOT_LEADER_OR_FOLLOWER, RETRIES},
	{KW_API_Fetch, KW_ERR_REPLICA_NOT_AVAILABLE, RETRIES},
	{KW_API_Fetch, KW_ERR_KAFKA_STORAGE_ERROR, RETRIES},
	{KW_API_Fetch, KW_ERR_FENCED_LEADER_EPOCH, RETRIES},
	{KW_API_Fetch, KW_ERR_UNKNOWN_LEADER_EPOCH, RETRIES},
	{KW_API_Fetch, KW_ERR_OFFSET_NOT_AVAILABLE, RETRIES},
	{KW_API_Fetch, KW_ERR_CORRUPT_MESSAGE, GIVES_UP},
	{KW_API_Fetch, OTHER_RETRIABLE, ENDS_JAVA},
	{KW_API_ListOffsets, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION, RETRIES},
	{KW_API_OffsetForLeaderEpoch, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION, RETRIES},
	{KW_API_JoinGroup, KW_ERR_COORDINATOR_NOT_AVAILABLE, RETRIES},
	{KW_API_JoinGroup, KW_ERR_NOT_COORDINATOR, RETRIES},
	{KW_API_JoinGroup, KW_ERR_COORDINATOR_LOAD_IN_PROGRESS, RETRIES},
	{KW_API_JoinGroup, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION, ENDS_JAVA},
	{KW_API_JoinGroup, OTHER_RETRIABLE, ENDS_JAVA},
	{KW_API_SyncGroup, KW_ERR_COORDINATOR_NOT_AVAILABLE, RETRIES},
	{KW_API_SyncGroup, KW_ERR_NOT_COORDINATOR, RETRIES},
	{KW_API_SyncGroup, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION, ENDS_JAVA},
	{KW_API_SyncGroup, OTHER_RETRIABLE, ENDS_JAVA},
	{KW_API_ConsumerGroupHeartbeat, KW_ERR_COORDINATOR_NOT_AVAILABLE, RETRIES},
	{KW_API_ConsumerGroupHeartbeat, KW_ERR_NOT_COORDINATOR, RETRIES},
	{KW_API_ConsumerGroupHeartbeat, KW_ERR_COORDINATOR_LOAD_IN_PROGRESS, RETRIES},
	{KW_API_ConsumerGroupHeartbeat, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION, ENDS_JAVA},
	{KW_API_ConsumerGroupHeartbeat, OTHER_RETRIABLE, ENDS_JAVA},
	{KW_API_OffsetCommit, KW_ERR_COORDINATOR_NOT_AVAILABLE, RETRIES},
	{KW_API_OffsetCommit, KW_ERR_NOT_COORDINATOR, RETRIES},
	{KW_API_OffsetCommit, KW_ERR_COORDINATOR_LOAD_IN_PROGRESS, RETRIES},
	{KW_API_OffsetCommit, KW_ERR_REQUEST_TIMED_OUT, RETRIES},
	{KW_API_OffsetCommit, OTHER_RETRIABLE, ENDS_JAVA},
	{KW_API_AddPartitionsToTxn, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION, RETRIES},
	{KW_API_EndTxn, KW_ERR_COORDINATOR_NOT_AVAILABLE, RETRIES},
	{KW_API_EndTxn, KW_ERR_NOT_COORDINATOR, RETRIES},
	{KW_API_EndTxn, KW_ERR_COORDINATOR_LOAD_IN_PROGRESS, RETRIES},
	{KW_API_EndTxn, KW_ERR_CONCURRENT_TRANSACTIONS, RETRIES},
	{KW_API_EndTxn, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION, ENDS_LIBRDKAFKA},
	{KW_API_EndTxn, OTHER_RETRIABLE, ENDS_LIBRDKAFKA},
	{KW_API_TxnOffsetCommit, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION, RETRIES},
	{KW_API_TxnOffsetCommit, KW_ERR_COORDINATOR_NOT_AVAILABLE, RETRIES},
	{KW_API_TxnOffsetCommit, KW_ERR_NOT_COORDINATOR, RETRIES},
	{KW_API_TxnOffsetCommit, KW_ERR_COORDINATOR_LOAD_IN_PROGRESS, RETRIES},
	{KW_API_TxnOffsetCommit, KW_ERR_CONCURRENT_TRANSACTIONS, RETRIES},
	{KW_API_TxnOffsetCommit, KW_ERR_REQUEST_TIMED_OUT, RETRIES},
	{KW_API_TxnOffsetCommit, OTHER_RETRIABLE, ENDS_LIBRDKAFKA},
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
		if (by_api[i].api == api &&
		    (by_api[i].error == OTHER_RETRIABLE ? kc_is_retriable(error) : by_api[i].error == error))
			return by_api[i].reaction;
	return usual_reactions(error) == REJOINS && !can_rejoin(api, error) ? GIVES_UP : usual_reactions(error);
}

/* No retry can fix a corrupt batch, and librdkafka attempts none. So a code that ends the write at once will do. */
bool cf_clients_react_alike(int api, int right, int got)
{
	/* A client that splits a batch in vain gives up in the end. */
	int after_got = reactions(api, got) == SPLITS && got != right ? GIVES_UP : reactions(api, got);

	if (api == KW_API_Produce && right == KW_ERR_CORRUPT_MESSAGE && after_got == GIVES_UP)
		return true;
	return (reactions(api, right) & after_got) != 0;
}

const char *cf_client_ended_by(int api, int error)
{
	int set = error ? reactions(api, error) : 0;

	return set == ENDS_JAVA ? "Java" : set == ENDS_LIBRDKAFKA ? "librdkafka" : NULL;
}

const char *cf_client_reaction(int api, int error)
{
	int set = reactions(api, error);

	if (set & (GIVES_UP | ENDS_JAVA | ENDS_LIBRDKAFKA))
		return "give up";
	return set == SPLITS ? "split the batch" : set == REJOINS ? "rejoin the group" : "retry";
}
