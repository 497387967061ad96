/* OffsetCommit (8). */
#include "fakebroker/api/group.h"
#include "fakebroker/group/commit.h"

enum { FIRST_WITH_EPOCH_ERRORS = 9, FIRST_BY_ID = 10 };

static void add_topic(struct fb_request *req, struct fb_commit *commit,
		      const struct kw_OffsetCommitRequest_OffsetCommitRequestTopic *topic,
		      struct kw_OffsetCommitResponse_OffsetCommitResponseTopic *out)
{
	const struct kw_OffsetCommitRequest *body = req->body;

	out->name = topic->name;
	out->topicId = topic->topicId;
	if (!FB_RESPONSE_ARRAY(req, out->partitions, kw_OffsetCommitResponse_OffsetCommitResponsePartition_struct,
			       topic->partitions.n))
		return;
	for (int32_t i = 0; i < topic->partitions.n; i++) {
		const struct kw_OffsetCommitRequest_OffsetCommitRequestPartition *in = &topic->partitions.v[i];
		struct fb_commit_item item = {
			.value = {.offset = in->committedOffset,
				  .leader_epoch = in->committedLeaderEpoch,
				  .metadata = in->committedMetadata,
				  .retention_ms = body->retentionTimeMs},
			.error = &out->partitions.v[i].errorCode,
		};

		out->partitions.v[i].partitionIndex = in->partitionIndex;
		*item.error = fb_group_resolve(req, req->version >= FIRST_BY_ID ? &topic->topicId : NULL, topic->name,
					       in->partitionIndex, &item.partition);
		if (item.partition)
			fb_commit_add(commit, item, &req->arena);
	}
}

enum fb_outcome fb_offset_commit(struct fb_request *req)
{
	const struct kw_OffsetCommitRequest *body = req->body;
	struct kw_OffsetCommitResponse *response = req->response;
	struct fb_group_call call = fb_group_begin(req);
	struct fb_commit commit = {
		.group_id = body->groupId,
		.member_id = body->memberId,
		.instance_id = body->groupInstanceId,
		.epoch = body->generationIdOrMemberEpoch,
		.producer_id = -1,
		.has_epoch_errors = req->version >= FIRST_WITH_EPOCH_ERRORS,
	};

	if (FB_RESPONSE_ARRAY(req, response->topics, kw_OffsetCommitResponse_OffsetCommitResponseTopic_struct,
			      body->topics.n))
		for (int32_t i = 0; i < body->topics.n; i++)
			add_topic(req, &commit, &body->topics.v[i], &response->topics.v[i]);
	if (req->version == 0) /* stored offsets in ZooKeeper */
		fb_commit_reject(&commit, KW_ERR_UNSUPPORTED_VERSION);
	else if (!req->arena.failed)
		fb_commit_apply(&call, &commit);
	return fb_group_end(req);
}
