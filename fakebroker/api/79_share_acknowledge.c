/* ShareAcknowledge (79): acknowledges records without fetching, and closes share sessions. */
#include "fakebroker/api/share.h"
#include "fakebroker/group/share_sessions.h"

static void acknowledge_partition(struct fb_share_request *request, struct kw_uuid topic,
				  const struct kw_ShareAcknowledgeRequest_AcknowledgePartition *partition,
				  struct kw_ShareAcknowledgeResponse_PartitionData *out)
{
	const struct kw_ShareAcknowledgeRequest_AcknowledgementBatch *batch = partition->acknowledgementBatches.v;
	int32_t n = partition->acknowledgementBatches.n;
	struct fb_share_ack *acks = kw_alloc(request->call.arena, (size_t)n * sizeof *acks);

	if (!acks)
		return;
	for (int32_t i = 0; i < n; i++, batch++)
		acks[i] = (struct fb_share_ack){batch->firstOffset, batch->lastOffset, batch->acknowledgeTypes.v,
						batch->acknowledgeTypes.n};
	out->partitionIndex = partition->partitionIndex;
	out->errorCode = fb_share_request_acknowledge(request, topic, partition->partitionIndex, acks, n);
	out->errorMessage = kw_str(request->call.message);
}

static void acknowledge_topic(struct fb_share_request *request,
			      const struct kw_ShareAcknowledgeRequest_AcknowledgeTopic *topic,
			      struct kw_ShareAcknowledgeResponse_ShareAcknowledgeTopicResponse *out)
{
	out->topicId = topic->topicId;
	if (FB_RESPONSE_ARRAY(request->req, out->partitions, kw_ShareAcknowledgeResponse_PartitionData_struct,
			      topic->partitions.n))
		for (int32_t i = 0; i < topic->partitions.n; i++)
			acknowledge_partition(request, topic->topicId, &topic->partitions.v[i], &out->partitions.v[i]);
}

static int16_t acknowledge(struct fb_share_request *request)
{
	const struct kw_ShareAcknowledgeRequest *body = request->req->body;
	struct kw_ShareAcknowledgeResponse *response = request->req->response;
	struct fb_share_session *session = fb_share_session_find(&request->call, body->groupId, body->memberId);
	int16_t error = fb_share_session_continue(session, body->shareSessionEpoch);

	if (error)
		return error;
	response->acquisitionLockTimeoutMs = request->settings.lock_ms;
	if (FB_RESPONSE_ARRAY(request->req, response->responses,
			      kw_ShareAcknowledgeResponse_ShareAcknowledgeTopicResponse_struct, body->topics.n))
		for (int32_t i = 0; i < body->topics.n; i++)
			acknowledge_topic(request, &body->topics.v[i], &response->responses.v[i]);
	if (body->shareSessionEpoch == FB_SHARE_SESSION_CLOSE)
		fb_share_session_close(request->call.groups, session);
	return 0;
}

enum fb_outcome fb_share_acknowledge(struct fb_request *req)
{
	const struct kw_ShareAcknowledgeRequest *body = req->body;
	struct kw_ShareAcknowledgeResponse *response = req->response;
	struct fb_share_request request = {.req = req,
					   .call = fb_group_begin(req),
					   .group_id = body->groupId,
					   .member_id = body->memberId,
					   .renews = body->isRenewAck};
	int16_t error = fb_share_request_check(&request);

	response->errorMessage = kw_str(request.call.message);
	response->errorCode = error ? error : acknowledge(&request);
	return fb_group_end(req);
}
