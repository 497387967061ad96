/* DeleteShareGroupOffsets (92): removes an empty group's state for whole topics. */
#include "fakebroker/api/group.h"
#include "fakebroker/group/share.h"
#include "fakebroker/group/share_partition.h"

static void delete_topic(struct fb_group *group, struct kw_str name,
			 struct kw_DeleteShareGroupOffsetsResponse_DeleteShareGroupOffsetsResponseTopic *out)
{
	const struct fb_topic *topic = fb_topic_find(group->groups->cluster, name);

	out->topicName = name;
	if (topic && fb_share_has_topic(group, topic)) {
		out->topicId = topic->id;
		fb_share_remove(group, topic);
		return;
	}
	out->errorCode = KW_ERR_UNKNOWN_TOPIC_OR_PARTITION;
	out->errorMessage = kw_str(topic ? "There is no offset information to delete."
					 : "This server does not host this topic-partition.");
}

enum fb_outcome fb_delete_share_group_offsets(struct fb_request *req)
{
	const struct kw_DeleteShareGroupOffsetsRequest *body = req->body;
	struct kw_DeleteShareGroupOffsetsResponse *response = req->response;
	struct fb_group_call call = fb_group_begin(req);
	struct fb_group *group;

	response->errorCode = fb_share_open_empty(&call, body->groupId, false, &group);
	response->errorMessage = kw_str(call.message);
	/* Kafka returns no results for a group that never had a partition. */
	if (!response->errorCode && group->had_shares &&
	    FB_RESPONSE_ARRAY(req, response->responses,
			      kw_DeleteShareGroupOffsetsResponse_DeleteShareGroupOffsetsResponseTopic_struct,
			      body->topics.n))
		for (int32_t i = 0; i < body->topics.n; i++)
			delete_topic(group, body->topics.v[i].topicName, &response->responses.v[i]);
	return fb_group_end(req);
}
