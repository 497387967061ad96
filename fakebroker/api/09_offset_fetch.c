/* OffsetFetch (9). Versions before 8 name one group and are converted to and from the batched form. */
#include "fakebroker/api/group.h"
#include "fakebroker/group/offsets.h"

enum { FIRST_WITH_GROUP_ERROR = 2, FIRST_BATCHED = 8, FIRST_BY_ID = 10 };

typedef struct kw_OffsetFetchRequest_OffsetFetchRequestGroup group_query;
typedef struct kw_OffsetFetchRequest_OffsetFetchRequestTopics topic_query;
typedef struct kw_OffsetFetchResponse_OffsetFetchResponseGroup group_result;
typedef struct kw_OffsetFetchResponse_OffsetFetchResponseTopics topic_result;
typedef struct kw_OffsetFetchResponse_OffsetFetchResponsePartitions partition_result;

static partition_result describe(struct fb_request *req, int32_t index, const struct fb_offset *offset)
{
	const struct kw_OffsetFetchRequest *body = req->body;
	partition_result out = {
		.partitionIndex = index, .committedOffset = -1, .committedLeaderEpoch = -1, .metadata = kw_str("")};

	if (offset && offset->pending && body->requireStable) {
		out.errorCode = KW_ERR_UNSTABLE_OFFSET_COMMIT;
	} else if (offset && offset->value.sequence) {
		out.committedOffset = offset->value.offset;
		out.committedLeaderEpoch = offset->value.leader_epoch;
		out.metadata = kw_str_dup(&req->arena, offset->value.metadata);
	}
	return out;
}

static void fetch_all(struct fb_request *req, struct fb_group *group, group_result *out)
{
	size_t n = HASH_COUNT(group->offsets);
	partition_result *next = kw_alloc(&req->arena, n * sizeof *next);
	const struct fb_topic *topic = NULL;

	out->topics.v = kw_alloc(&req->arena, n * sizeof *out->topics.v);
	if (req->arena.failed)
		return;
	fb_offsets_sort(group);
	FB_HASH_EACH (offset, group->offsets) {
		if (!offset->value.sequence)
			continue;
		if (topic != offset->partition->topic) {
			topic = offset->partition->topic;
			out->topics.v[out->topics.n++] =
				(topic_result){.name = kw_str_dup(&req->arena, kw_str(topic->name)),
					       .topicId = topic->id,
					       .partitions.v = next};
		}
		*next++ = describe(req, offset->partition->index, offset);
		out->topics.v[out->topics.n - 1].partitions.n++;
	}
}

static void fetch_topic(struct fb_request *req, const struct fb_group *group, const topic_query *query,
			topic_result *out)
{
	out->name = query->name;
	out->topicId = query->topicId;
	if (!FB_RESPONSE_ARRAY(req, out->partitions, kw_OffsetFetchResponse_OffsetFetchResponsePartitions_struct,
			       query->partitionIndexes.n))
		return;
	for (int32_t i = 0; i < out->partitions.n; i++) {
		int32_t index = query->partitionIndexes.v[i];
		const struct fb_partition *partition;
		int16_t error = fb_group_resolve(req, req->version >= FIRST_BY_ID ? &query->topicId : NULL, query->name,
						 index, &partition);

		out->partitions.v[i] = describe(req, index, fb_offset_find(group, partition));
		if (error == KW_ERR_UNKNOWN_TOPIC_ID)
			out->partitions.v[i].errorCode = error;
	}
}

static int16_t check_member(const struct fb_group *group, const group_query *query)
{
	const struct fb_member *member;

	if (!group || group->type != FB_GROUP_CONSUMER || (query->memberId.n < 0 && query->memberEpoch < 0))
		return 0;
	member = fb_member_find(group, query->memberId);
	if (!member)
		return KW_ERR_UNKNOWN_MEMBER_ID;
	if (member->epoch == query->memberEpoch)
		return 0;
	return fb_member_is_classic(member) ? KW_ERR_ILLEGAL_GENERATION : KW_ERR_STALE_MEMBER_EPOCH;
}

static void fetch_group(struct fb_request *req, const struct fb_group_call *call, const group_query *query,
			group_result *out)
{
	struct fb_group *group = NULL;

	out->groupId = query->groupId;
	/* Version 0 read offsets from ZooKeeper. */
	out->errorCode = req->version == 0 ? KW_ERR_UNSUPPORTED_VERSION : fb_group_open(call, query->groupId, &group);
	if (!out->errorCode)
		out->errorCode = check_member(group, query);
	if (out->errorCode && req->version >= FIRST_WITH_GROUP_ERROR)
		return;
	if (query->topics.n < 0 && group)
		fetch_all(req, group, out);
	if (query->topics.n > 0 &&
	    FB_RESPONSE_ARRAY(req, out->topics, kw_OffsetFetchResponse_OffsetFetchResponseTopics_struct,
			      query->topics.n))
		for (int32_t i = 0; i < query->topics.n; i++)
			fetch_topic(req, group, &query->topics.v[i], &out->topics.v[i]);
}

static void unbatch_topic(struct fb_request *req, const topic_result *topic, int16_t group_error,
			  struct kw_OffsetFetchResponse_OffsetFetchResponseTopic *out)
{
	out->name = topic->name;
	if (!FB_RESPONSE_ARRAY(req, out->partitions, kw_OffsetFetchResponse_OffsetFetchResponsePartition_struct,
			       topic->partitions.n))
		return;
	for (int32_t i = 0; i < topic->partitions.n; i++) {
		const partition_result *in = &topic->partitions.v[i];

		out->partitions.v[i] = (struct kw_OffsetFetchResponse_OffsetFetchResponsePartition){
			.partitionIndex = in->partitionIndex,
			.committedOffset = in->committedOffset,
			.committedLeaderEpoch = in->committedLeaderEpoch,
			.metadata = in->metadata,
			.errorCode = group_error ? group_error : in->errorCode,
		};
	}
}

static void fetch_unbatched(struct fb_request *req, const struct fb_group_call *call)
{
	const struct kw_OffsetFetchRequest *body = req->body;
	struct kw_OffsetFetchResponse *response = req->response;
	group_query query = {.groupId = body->groupId, .memberId = KW_NULL_STR, .memberEpoch = -1, .topics.n = -1};
	group_result result = {0};

	if (body->topics.n >= 0 &&
	    !FB_RESPONSE_ARRAY(req, query.topics, kw_OffsetFetchRequest_OffsetFetchRequestTopics_struct,
			       body->topics.n))
		return;
	for (int32_t i = 0; i < body->topics.n; i++) {
		query.topics.v[i].name = body->topics.v[i].name;
		query.topics.v[i].partitionIndexes.v = body->topics.v[i].partitionIndexes.v;
		query.topics.v[i].partitionIndexes.n = body->topics.v[i].partitionIndexes.n;
	}
	fetch_group(req, call, &query, &result);
	response->errorCode = result.errorCode;
	if (FB_RESPONSE_ARRAY(req, response->topics, kw_OffsetFetchResponse_OffsetFetchResponseTopic_struct,
			      result.topics.n))
		for (int32_t i = 0; i < result.topics.n; i++)
			unbatch_topic(req, &result.topics.v[i], result.errorCode, &response->topics.v[i]);
}

enum fb_outcome fb_offset_fetch(struct fb_request *req)
{
	const struct kw_OffsetFetchRequest *body = req->body;
	struct kw_OffsetFetchResponse *response = req->response;
	struct fb_group_call call = fb_group_begin(req);

	if (req->version < FIRST_BATCHED)
		fetch_unbatched(req, &call);
	else if (FB_RESPONSE_ARRAY(req, response->groups, kw_OffsetFetchResponse_OffsetFetchResponseGroup_struct,
				   body->groups.n))
		for (int32_t i = 0; i < body->groups.n; i++)
			fetch_group(req, &call, &body->groups.v[i], &response->groups.v[i]);
	return fb_group_end(req);
}
