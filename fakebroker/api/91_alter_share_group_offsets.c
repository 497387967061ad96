/* AlterShareGroupOffsets (91): sets the start offsets of an empty or new group, and discards its records in flight. */
#include "fakebroker/api/group.h"
#include "fakebroker/group/share.h"
#include "fakebroker/group/share_partition.h"

static int16_t alter_partition(struct fb_group *group, struct fb_topic *topic, int32_t index, int64_t start)
{
	struct fb_partition *partition = topic ? fb_topic_partition(topic, index) : NULL;

	if (!partition)
		return KW_ERR_UNKNOWN_TOPIC_OR_PARTITION;
	if (!fb_share_initialize(group, partition, start < 0 ? FB_SHARE_UNSET : start))
		return KW_ERR_UNKNOWN_SERVER_ERROR;
	return 0;
}

static void alter_topic(struct fb_request *req, struct fb_group *group,
			const struct kw_AlterShareGroupOffsetsRequest_AlterShareGroupOffsetsRequestTopic *change,
			struct kw_AlterShareGroupOffsetsResponse_AlterShareGroupOffsetsResponseTopic *out)
{
	struct fb_topic *topic = fb_topic_find(req->cluster, change->topicName);

	out->topicName = change->topicName;
	if (topic)
		out->topicId = topic->id;
	if (!FB_RESPONSE_ARRAY(req, out->partitions,
			       kw_AlterShareGroupOffsetsResponse_AlterShareGroupOffsetsResponsePartition_struct,
			       change->partitions.n))
		return;
	for (int32_t i = 0; i < change->partitions.n; i++) {
		int32_t index = change->partitions.v[i].partitionIndex;

		out->partitions.v[i].partitionIndex = index;
		out->partitions.v[i].errorCode =
			alter_partition(group, topic, index, change->partitions.v[i].startOffset);
	}
}

enum fb_outcome fb_alter_share_group_offsets(struct fb_request *req)
{
	const struct kw_AlterShareGroupOffsetsRequest *body = req->body;
	struct kw_AlterShareGroupOffsetsResponse *response = req->response;
	struct fb_group_call call = fb_group_begin(req);
	struct fb_group *group;

	response->errorCode = fb_share_open_empty(&call, body->groupId, true, &group);
	response->errorMessage = kw_str(call.message);
	if (!response->errorCode &&
	    FB_RESPONSE_ARRAY(req, response->responses,
			      kw_AlterShareGroupOffsetsResponse_AlterShareGroupOffsetsResponseTopic_struct,
			      body->topics.n))
		for (int32_t i = 0; i < body->topics.n; i++)
			alter_topic(req, group, &body->topics.v[i], &response->responses.v[i]);
	return fb_group_end(req);
}
