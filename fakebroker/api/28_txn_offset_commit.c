/* TxnOffsetCommit (28): offsets that take effect when the producer's transaction commits. */
#include "fakebroker/api/group.h"
#include "fakebroker/cluster/transactions.h"
#include "fakebroker/group/commit.h"

enum { FIRST_ABORTABLE = 4, FIRST_ADDING_PARTITION = 5, FIRST_BY_ID = 6 };

static void add_topic(struct fb_request *req, struct fb_commit *commit,
		      const struct kw_TxnOffsetCommitRequest_TxnOffsetCommitRequestTopic *topic,
		      struct kw_TxnOffsetCommitResponse_TxnOffsetCommitResponseTopic *out)
{
	out->name = topic->name;
	out->topicId = topic->topicId;
	if (!FB_RESPONSE_ARRAY(req, out->partitions, kw_TxnOffsetCommitResponse_TxnOffsetCommitResponsePartition_struct,
			       topic->partitions.n))
		return;
	for (int32_t i = 0; i < topic->partitions.n; i++) {
		const struct kw_TxnOffsetCommitRequest_TxnOffsetCommitRequestPartition *in = &topic->partitions.v[i];
		struct fb_commit_item item = {
			.value = {.offset = in->committedOffset,
				  .leader_epoch = in->committedLeaderEpoch,
				  .metadata = in->committedMetadata,
				  .retention_ms = -1},
			.error = &out->partitions.v[i].errorCode,
		};

		out->partitions.v[i].partitionIndex = in->partitionIndex;
		*item.error = fb_group_resolve(req, req->version >= FIRST_BY_ID ? &topic->topicId : NULL, topic->name,
					       in->partitionIndex, &item.partition);
		if (item.partition)
			fb_commit_add(commit, item, &req->arena);
	}
}

/* Holds the transactions' lock throughout: offsets stored after the marker would stay unstable. */
static int16_t commit_if_open(struct fb_request *req, const struct fb_commit *commit,
			      const struct fb_txn_producer *producer, const struct fb_txn_partition *partition)
{
	struct fb_transactions *transactions = req->cluster->transactions;
	struct fb_group_call call = fb_group_call_of(req);
	int16_t error;

	pthread_mutex_lock(&transactions->lock);
	error = fb_txn_check_open(transactions, producer, partition);
	if (!error) {
		fb_groups_lock(call.groups);
		fb_commit_apply(&call, commit);
		fb_groups_unlock(call.groups);
	}
	pthread_mutex_unlock(&transactions->lock);
	return error;
}

static int16_t commit_in_transaction(struct fb_request *req, const struct fb_commit *commit)
{
	const struct kw_TxnOffsetCommitRequest *body = req->body;
	const struct fb_txn_producer producer = {body->transactionalId, body->producerId, body->producerEpoch};
	const struct fb_partition *coordinator = fb_group_partition(req->cluster, body->groupId);
	struct fb_txn_partition partition;
	int16_t error = 0;

	if (body->groupId.n == 0)
		return KW_ERR_INVALID_GROUP_ID;
	if (!coordinator || coordinator->leader != req->node->id)
		return KW_ERR_NOT_COORDINATOR;
	partition = (struct fb_txn_partition){coordinator->topic, coordinator->index};
	if (req->version >= FIRST_ADDING_PARTITION)
		error = fb_txn_add(req->cluster, &producer, &partition, 1);
	if (!error)
		error = commit_if_open(req, commit, &producer, &partition);
	if (error == KW_ERR_TRANSACTION_ABORTABLE && req->version < FIRST_ABORTABLE)
		return KW_ERR_INVALID_TXN_STATE;
	return error == KW_ERR_PRODUCER_FENCED ? KW_ERR_INVALID_PRODUCER_EPOCH : error;
}

enum fb_outcome fb_txn_offset_commit(struct fb_request *req)
{
	const struct kw_TxnOffsetCommitRequest *body = req->body;
	struct kw_TxnOffsetCommitResponse *response = req->response;
	struct fb_commit commit = {
		.group_id = body->groupId,
		.member_id = body->memberId,
		.instance_id = body->groupInstanceId,
		.epoch = body->generationIdOrMemberEpoch,
		.producer_id = body->producerId,
		.has_epoch_errors = req->version >= FIRST_BY_ID,
	};
	int16_t error = 0;

	if (!FB_RESPONSE_ARRAY(req, response->topics, kw_TxnOffsetCommitResponse_TxnOffsetCommitResponseTopic_struct,
			       body->topics.n))
		return FB_CLOSE;
	pthread_rwlock_rdlock(&req->cluster->lock);
	for (int32_t i = 0; i < body->topics.n; i++)
		add_topic(req, &commit, &body->topics.v[i], &response->topics.v[i]);
	if (commit.items && !req->arena.failed)
		error = commit_in_transaction(req, &commit);
	pthread_rwlock_unlock(&req->cluster->lock);
	if (error)
		fb_commit_reject(&commit, error);
	return req->arena.failed ? FB_CLOSE : FB_REPLY;
}
