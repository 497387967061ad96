/* AddOffsetsToTxn (25): adds the group's partition of __consumer_offsets to a transaction. */
#include "fakebroker/api/txn.h"
#include "fakebroker/cluster/on_demand.h"
#include "fakebroker/config/topicname.h"
#include "fakebroker/group/state.h"

enum { FIRST_WITH_PRODUCER_FENCED = 2 };

static int16_t add(struct fb_request *req)
{
	const struct kw_AddOffsetsToTxnRequest *body = req->body;
	const struct fb_txn_producer producer = {body->transactionalId, body->producerId, body->producerEpoch};
	const struct fb_partition *partition = fb_group_partition(req->cluster, body->groupId);
	int16_t error = fb_txn_judge(req, body->transactionalId);

	if (error)
		return error;
	if (!partition)
		return KW_ERR_COORDINATOR_NOT_AVAILABLE;
	return fb_txn_add(req->cluster, &producer, &(struct fb_txn_partition){partition->topic, partition->index}, 1);
}

enum fb_outcome fb_add_offsets_to_txn(struct fb_request *req)
{
	struct kw_AddOffsetsToTxnResponse *response = req->response;

	/* Producers send this request before they look for the group's coordinator. */
	fb_topic_ensure(req->cluster, req->node, FB_OFFSETS_TOPIC);
	pthread_rwlock_rdlock(&req->cluster->lock);
	response->errorCode = fb_txn_error(add(req), req->version >= FIRST_WITH_PRODUCER_FENCED);
	pthread_rwlock_unlock(&req->cluster->lock);
	return FB_REPLY;
}
