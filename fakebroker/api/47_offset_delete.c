/* OffsetDelete (47): deletes offsets of topics to which no member subscribes. */
#include "fakebroker/api/group.h"
#include "fakebroker/group/offsets.h"
#include "fakebroker/group/subscription.h"

static int16_t delete_offset(struct fb_group *group, const struct fb_partition *partition)
{
	struct fb_offset *offset = fb_offset_find(group, partition);

	if (!partition)
		return KW_ERR_UNKNOWN_TOPIC_OR_PARTITION;
	if (fb_group_subscribes(group, partition->topic))
		return KW_ERR_GROUP_SUBSCRIBED_TO_TOPIC;
	if (offset)
		fb_offset_remove(offset);
	return 0;
}

static void delete_topic(struct fb_request *req, struct fb_group *group,
			 const struct kw_OffsetDeleteRequest_OffsetDeleteRequestTopic *topic,
			 struct kw_OffsetDeleteResponse_OffsetDeleteResponseTopic *out)
{
	out->name = topic->name;
	if (!FB_RESPONSE_ARRAY(req, out->partitions, kw_OffsetDeleteResponse_OffsetDeleteResponsePartition_struct,
			       topic->partitions.n))
		return;
	for (int32_t i = 0; i < topic->partitions.n; i++) {
		int32_t index = topic->partitions.v[i].partitionIndex;

		out->partitions.v[i].partitionIndex = index;
		out->partitions.v[i].errorCode =
			delete_offset(group, fb_partition_find(req->cluster, topic->name, index));
	}
}

static int16_t check_group(const struct fb_group *group)
{
	if (!group || group->type == FB_GROUP_SHARE)
		return KW_ERR_GROUP_ID_NOT_FOUND;
	return !fb_group_is_empty(group) && !kw_str_is(group->protocol_type, FB_CONSUMER_PROTOCOL)
		       ? KW_ERR_NON_EMPTY_GROUP
		       : 0;
}

enum fb_outcome fb_offset_delete(struct fb_request *req)
{
	const struct kw_OffsetDeleteRequest *body = req->body;
	struct kw_OffsetDeleteResponse *response = req->response;
	struct fb_group_call call = fb_group_begin(req);
	struct fb_group *group;
	int16_t error = fb_group_open_named(&call, body->groupId, &group);

	response->errorCode = error ? error : check_group(group);
	if (!response->errorCode &&
	    FB_RESPONSE_ARRAY(req, response->topics, kw_OffsetDeleteResponse_OffsetDeleteResponseTopic_struct,
			      body->topics.n))
		for (int32_t i = 0; i < body->topics.n; i++)
			delete_topic(req, group, &body->topics.v[i], &response->topics.v[i]);
	return fb_group_end(req);
}
