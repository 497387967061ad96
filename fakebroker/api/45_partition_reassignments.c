/* AlterPartitionReassignments (45) and ListPartitionReassignments (46). No data has to be copied, so a reassignment
 * completes within its request and none is ever in progress. */
#include "fakebroker/api/admin.h"
#include "fakebroker/cluster/metadata_records.h"
#include "fakebroker/cluster/placement.h"

static int16_t reassign(struct fb_request *req, struct kw_str name,
			const struct kw_AlterPartitionReassignmentsRequest_ReassignablePartition *wanted,
			struct kw_str *message)
{
	const struct kw_AlterPartitionReassignmentsRequest *body = req->body;
	struct fb_partition *partition = fb_partition_find(req->cluster, name, wanted->partitionIndex);
	const struct fb_ids replicas = {wanted->replicas.v, wanted->replicas.n};
	const char *problem;
	int16_t error;

	if (!fb_topic_find(req->cluster, name))
		return fb_admin_reject(req, message, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION,
				       "Unable to find a topic named %.*s.", FB_STR(name));
	if (!partition)
		return fb_admin_reject(req, message, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION,
				       "Unable to find partition %.*s:%d.", FB_STR(name), wanted->partitionIndex);
	if (replicas.n < 0)
		return KW_ERR_NO_REASSIGNMENT_IN_PROGRESS;
	error = fb_check_replicas(req->cluster, partition->index, &replicas, 0, &req->arena, &problem);
	*message = kw_str(problem);
	if (error)
		return error;
	if (!body->allowReplicationFactorChange && replicas.n != partition->replicas.n)
		return fb_admin_reject(req, message, KW_ERR_INVALID_REPLICATION_FACTOR,
				       "The replication factor is changed from %d to %d", partition->replicas.n,
				       replicas.n);
	fb_partition_reassign(req->cluster, partition, &replicas);
	return 0;
}

static void reassign_topic(struct fb_request *req,
			   const struct kw_AlterPartitionReassignmentsRequest_ReassignableTopic *topic,
			   struct kw_AlterPartitionReassignmentsResponse_ReassignableTopicResponse *out)
{
	out->name = topic->name;
	if (!FB_RESPONSE_ARRAY(req, out->partitions,
			       kw_AlterPartitionReassignmentsResponse_ReassignablePartitionResponse_struct,
			       topic->partitions.n))
		return;
	for (int32_t i = 0; i < topic->partitions.n; i++) {
		out->partitions.v[i].partitionIndex = topic->partitions.v[i].partitionIndex;
		out->partitions.v[i].errorMessage = KW_NULL_STR;
		out->partitions.v[i].errorCode =
			reassign(req, topic->name, &topic->partitions.v[i], &out->partitions.v[i].errorMessage);
	}
}

enum fb_outcome fb_alter_partition_reassignments(struct fb_request *req)
{
	const struct kw_AlterPartitionReassignmentsRequest *body = req->body;
	struct kw_AlterPartitionReassignmentsResponse *response = req->response;

	if (body->timeoutMs <= 0)
		return fb_request_fail(req, KW_ERR_REQUEST_TIMED_OUT, NULL);
	response->errorMessage = KW_NULL_STR;
	response->allowReplicationFactorChange = body->allowReplicationFactorChange;
	if (!FB_RESPONSE_ARRAY(req, response->responses,
			       kw_AlterPartitionReassignmentsResponse_ReassignableTopicResponse_struct, body->topics.n))
		return FB_CLOSE;
	pthread_rwlock_wrlock(&req->cluster->lock);
	for (int32_t i = 0; i < body->topics.n; i++)
		reassign_topic(req, &body->topics.v[i], &response->responses.v[i]);
	fb_wrote(req->cluster);
	return fb_admin_end(req);
}

enum fb_outcome fb_list_partition_reassignments(struct fb_request *req)
{
	struct kw_ListPartitionReassignmentsResponse *response = req->response;

	response->errorMessage = KW_NULL_STR;
	return FB_REPLY;
}
