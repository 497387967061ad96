/* ShareGroupDescribe (77). */
#include "fakebroker/access/access.h"
#include "fakebroker/api/group.h"
#include "fakebroker/group/share.h"

typedef struct kw_ShareGroupDescribeResponse_DescribedGroup described_group;
typedef struct kw_ShareGroupDescribeResponse_TopicPartitions topic_partitions;

static void describe_member(struct fb_request *req, const struct fb_member *member,
			    struct kw_ShareGroupDescribeResponse_Member *out)
{
	struct kw_arena *arena = &req->arena;
	int32_t n;
	const struct fb_topic_run *runs = fb_set_runs(&member->assigned, arena, &n);
	topic_partitions *topics = kw_alloc(arena, (size_t)n * sizeof *topics);

	out->memberId = kw_str_dup(arena, member->id);
	out->rackId = kw_str_dup(arena, member->rack);
	out->memberEpoch = member->epoch;
	out->clientId = kw_str_dup(arena, member->client_id);
	out->clientHost = kw_str_dup(arena, member->host);
	out->subscribedTopicNames.v = kw_alloc(arena, (size_t)member->ntopics * sizeof *member->topics);
	out->assignment.topicPartitions.v = topics;
	if (arena->failed)
		return;
	for (int32_t i = 0; i < member->ntopics; i++)
		out->subscribedTopicNames.v[out->subscribedTopicNames.n++] = kw_str_dup(arena, member->topics[i]);
	for (int32_t i = 0; i < n; i++) {
		const struct fb_topic *topic = fb_topic_find_id(req->cluster, runs[i].topic);

		if (topic)
			topics[out->assignment.topicPartitions.n++] = (topic_partitions){
				.topicId = topic->id,
				.topicName = kw_str_dup(arena, kw_str(topic->name)),
				.partitions = {runs[i].indexes, runs[i].n},
			};
	}
}

static void describe(struct fb_request *req, struct fb_group_call call, struct kw_str id, described_group *out)
{
	const struct kw_ShareGroupDescribeRequest *body = req->body;
	struct fb_group *group;
	int32_t n = 0;

	out->groupId = id;
	out->errorCode = fb_share_open(&call, id, false, &group);
	out->errorMessage = kw_str(call.message);
	if (out->errorCode)
		return;
	out->groupState = kw_str(fb_group_state_name(group));
	out->groupEpoch = group->epoch;
	out->assignmentEpoch = group->assignment_epoch;
	out->assignorName = kw_str("simple");
	if (body->includeAuthorizedOperations)
		out->authorizedOperations = fb_authorized_operations(req, KW_ACL_GROUP, group->id);
	if (FB_RESPONSE_ARRAY(req, out->members, kw_ShareGroupDescribeResponse_Member_struct, fb_group_size(group)))
		FB_HASH_EACH (member, group->members)
			describe_member(req, member, &out->members.v[n++]);
}

enum fb_outcome fb_share_group_describe(struct fb_request *req)
{
	const struct kw_ShareGroupDescribeRequest *body = req->body;
	struct kw_ShareGroupDescribeResponse *response = req->response;
	struct fb_group_call call = fb_group_begin(req);

	if (FB_RESPONSE_ARRAY(req, response->groups, kw_ShareGroupDescribeResponse_DescribedGroup_struct,
			      body->groupIds.n))
		for (int32_t i = 0; i < body->groupIds.n; i++)
			describe(req, call, body->groupIds.v[i], &response->groups.v[i]);
	return fb_group_end(req);
}
