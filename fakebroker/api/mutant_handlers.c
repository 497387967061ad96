#include "fakebroker/api/mutant_handlers.h"

#include "fakebroker/base/mutants.h"
#include "fakebroker/group/share_partition.h"
#include "lib/wire/errors.h"

/* ---- requests ---- */

static void invert_markers(struct kw_WriteTxnMarkersRequest *body)
{
	for (int32_t i = 0; i < body->markers.n; i++)
		body->markers.v[i].transactionResult = !body->markers.v[i].transactionResult;
}

static void misread_static_configs(struct kw_BrokerRegistrationRequest *body)
{
	for (int32_t i = 0; i < body->staticConfigs.n; i++)
		if (body->staticConfigs.v[i].value.n >= 0)
			body->staticConfigs.v[i].value = body->staticConfigs.v[i].name;
}

static void correct_broker_epoch(struct fb_cluster *cluster, struct kw_BrokerHeartbeatRequest *body)
{
	const struct fb_broker *broker;

	pthread_rwlock_rdlock(&cluster->lock);
	broker = fb_cluster_broker(cluster, body->brokerId);
	if (broker)
		body->brokerEpoch = broker->epoch;
	pthread_rwlock_unlock(&cluster->lock);
}

static void misread_ack_types(int8_t *types, int32_t n)
{
	for (int32_t i = 0; i < n; i++) {
		if (types[i] < FB_ACK_GAP || types[i] > FB_ACK_RENEW)
			return;
		if (fb_mutant(FB_M_SHARE_FIRST_TYPE_FOR_ALL))
			types[i] = types[0];
		if (fb_mutant(FB_M_SHARE_RELEASE_LOST) && types[i] == FB_ACK_RELEASE)
			types[i] = FB_ACK_REJECT;
		else if ((fb_mutant(FB_M_SHARE_ACCEPT_REDELIVERED) && types[i] == FB_ACK_ACCEPT) ||
			 (fb_mutant(FB_M_SHARE_REJECT_REDELIVERED) &&
			  (types[i] == FB_ACK_REJECT || types[i] == FB_ACK_GAP)))
			types[i] = FB_ACK_RELEASE;
	}
}

/* ShareFetch and ShareAcknowledge have the same fields in different types. */
#define MISREAD_ACKS(body)                                                                                           \
	for (int32_t t = 0; t < (body)->topics.n; t++)                                                               \
		for (int32_t p = 0; p < (body)->topics.v[t].partitions.n; p++) {                                     \
			__auto_type batches = (body)->topics.v[t].partitions.v[p].acknowledgementBatches;            \
			for (int32_t b = 0; b < batches.n; b++)                                                      \
				misread_ack_types(batches.v[b].acknowledgeTypes.v, batches.v[b].acknowledgeTypes.n); \
		}

static void mutate_request(struct fb_request *req)
{
	void *body = (void *)req->body;
	int api = req->api->key;

	if (api == KW_API_WriteTxnMarkers && fb_mutant(FB_M_MARKER_INVERTED))
		invert_markers(body);
	if (api == KW_API_BrokerRegistration && fb_mutant(FB_M_MV_STATIC_MISREAD))
		misread_static_configs(body);
	if (api == KW_API_BrokerHeartbeat && fb_mutant(FB_M_HEARTBEAT_EPOCH_UNCHECKED))
		correct_broker_epoch(req->cluster, body);
	if (api == KW_API_ShareFetch)
		MISREAD_ACKS((struct kw_ShareFetchRequest *)body);
	if (api == KW_API_ShareAcknowledge)
		MISREAD_ACKS((struct kw_ShareAcknowledgeRequest *)body);
}

static bool is_live(struct fb_cluster *cluster, const struct kw_UnregisterBrokerRequest *body)
{
	const struct fb_broker *broker;
	bool live;

	pthread_rwlock_rdlock(&cluster->lock);
	broker = fb_cluster_broker(cluster, body->brokerId);
	live = broker && !broker->own && fb_broker_in_session(cluster, broker);
	pthread_rwlock_unlock(&cluster->lock);
	return live;
}

/* ---- responses ---- */

static void drop_unnamed_topics(struct kw_MetadataResponse *response)
{
	int32_t n = 0;

	for (int32_t i = 0; i < response->topics.n; i++)
		if (response->topics.v[i].name.n != 0 ||
		    response->topics.v[i].errorCode != KW_ERR_INVALID_TOPIC_EXCEPTION)
			response->topics.v[n++] = response->topics.v[i];
	response->topics.n = n;
}

static bool names_no_transaction(const struct fb_request *req)
{
	enum { FIRST_BATCHED_VERSION = 4 };
	const struct kw_AddPartitionsToTxnRequest *body = req->body;

	return req->version >= FIRST_BATCHED_VERSION && body->transactions.n <= 0;
}

static enum fb_outcome mutate_response(struct fb_request *req, enum fb_outcome outcome)
{
	int api = req->api->key;

	if (outcome != FB_REPLY)
		return outcome;
	if (api == KW_API_Fetch && fb_mutant(FB_M_FETCH_WAIT_ANSWERED_TWICE))
		req->twice = req->expired;
	if (api == KW_API_Metadata && fb_mutant(FB_M_METADATA_EMPTY_NAME_DROPPED))
		drop_unnamed_topics(req->response);
	if (api == KW_API_AddPartitionsToTxn && fb_mutant(FB_M_NO_TRANSACTIONS_SILENT) && names_no_transaction(req))
		return FB_SILENT;
	return FB_REPLY;
}

enum fb_outcome fb_mutant_handle(struct fb_request *req, fb_handler *handler)
{
	if (req->api->key == KW_API_UnregisterBroker && fb_mutant(FB_M_UNREGISTER_LIVE_REFUSED) &&
	    is_live(req->cluster, req->body))
		return fb_request_fail(req, KW_ERR_INVALID_REQUEST, NULL);
	if (req->api->key == KW_API_OffsetCommit && fb_mutant(FB_M_CONCURRENT_COMMIT_LOST))
		return fb_mutant_lose_commit(req, handler);
	if ((req->api->key == KW_API_Produce || req->api->key == KW_API_ListOffsets) && fb_mutant(FB_M_LATEST_AHEAD))
		return fb_mutant_latest_ahead(req, handler);
	if (req->api->key == KW_API_Produce)
		return fb_mutant_produce(req, handler);
	mutate_request(req);
	return mutate_response(req, fb_request_lead(req, handler));
}
