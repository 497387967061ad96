/* ConsumerGroupDescribe (69). */
#include "fakebroker/access/access.h"
#include "fakebroker/api/group.h"
#include "lib/config/parse.h"
#include "fakebroker/group/consumer.h"

enum { CLASSIC_MEMBER = 0, CONSUMER_MEMBER = 1 };

typedef struct kw_ConsumerGroupDescribeResponse_DescribedGroup described_group;
typedef struct kw_ConsumerGroupDescribeResponse_TopicPartitions topic_partitions;

static void describe_assignment(struct fb_request *req, const struct fb_partition_set *set,
				struct kw_ConsumerGroupDescribeResponse_Assignment *out)
{
	int32_t n;
	const struct fb_topic_run *runs = fb_set_runs(set, &req->arena, &n);

	out->topicPartitions.v = kw_alloc(&req->arena, (size_t)n * sizeof(topic_partitions));
	for (int32_t i = 0; out->topicPartitions.v && i < n; i++) {
		const struct fb_topic *topic = fb_topic_find_id(req->cluster, runs[i].topic);

		if (topic)
			out->topicPartitions.v[out->topicPartitions.n++] = (topic_partitions){
				.topicId = topic->id,
				.topicName = kw_str_dup(&req->arena, kw_str(topic->name)),
				.partitions = {runs[i].indexes, runs[i].n},
			};
	}
}

static void describe_member(struct fb_request *req, const struct fb_member *member,
			    struct kw_ConsumerGroupDescribeResponse_Member *out)
{
	struct kw_arena *arena = &req->arena;
	struct fb_partition_set owned = fb_set_union(&member->assigned, &member->revoking, arena);

	out->memberId = kw_str_dup(arena, member->id);
	out->instanceId = kw_str_dup(arena, member->instance_id);
	out->rackId = kw_str_dup(arena, member->rack);
	out->memberEpoch = member->epoch;
	out->clientId = kw_str_dup(arena, member->client_id);
	out->clientHost = kw_str_dup(arena, member->host);
	out->subscribedTopicRegex = kw_str_dup(arena, member->regex);
	out->memberType = fb_member_is_classic(member) ? CLASSIC_MEMBER : CONSUMER_MEMBER;
	out->subscribedTopicNames.v = kw_alloc(arena, (size_t)member->ntopics * sizeof *member->topics);
	for (int32_t i = 0; out->subscribedTopicNames.v && i < member->ntopics; i++)
		out->subscribedTopicNames.v[out->subscribedTopicNames.n++] = kw_str_dup(arena, member->topics[i]);
	describe_assignment(req, &owned, &out->assignment);
	describe_assignment(req, &member->target, &out->targetAssignment);
}

static int16_t describe(struct fb_request *req, struct fb_group_call *call, described_group *out)
{
	struct fb_group *group;
	int16_t error = fb_group_open_named(call, out->groupId, &group);
	int32_t n = 0;

	if (error)
		return error;
	if (!group || group->type != FB_GROUP_CONSUMER)
		return fb_group_reject(call, KW_ERR_GROUP_ID_NOT_FOUND, "Group %.*s %s.", FB_STR(out->groupId),
				       group ? "is not a consumer group" : "not found");
	out->groupState = kw_str(fb_group_state_name(group));
	out->groupEpoch = group->epoch;
	out->assignmentEpoch = group->assignment_epoch;
	out->assignorName = kw_str(fb_consumer_assignor(call, group));
	if (FB_RESPONSE_ARRAY(req, out->members, kw_ConsumerGroupDescribeResponse_Member_struct, fb_group_size(group)))
		FB_HASH_EACH (member, group->members)
			describe_member(req, member, &out->members.v[n++]);
	return 0;
}

enum fb_outcome fb_consumer_group_describe(struct fb_request *req)
{
	const struct kw_ConsumerGroupDescribeRequest *body = req->body;
	struct kw_ConsumerGroupDescribeResponse *response = req->response;
	struct fb_group_call call;
	bool enabled;

	if (!FB_RESPONSE_ARRAY(req, response->groups, kw_ConsumerGroupDescribeResponse_DescribedGroup_struct,
			       body->groupIds.n))
		return FB_CLOSE;
	call = fb_group_begin(req);
	enabled = fb_consumer_enabled(&call);
	for (int32_t i = 0; i < body->groupIds.n; i++) {
		described_group *out = &response->groups.v[i];

		call.message = NULL;
		out->groupId = body->groupIds.v[i];
		out->errorCode = enabled ? describe(req, &call, out) : KW_ERR_UNSUPPORTED_VERSION;
		out->errorMessage = kw_str(call.message);
		if (!out->errorCode && body->includeAuthorizedOperations)
			out->authorizedOperations = fb_authorized_operations(req, KW_ACL_GROUP, out->groupId);
	}
	return fb_group_end(req);
}
