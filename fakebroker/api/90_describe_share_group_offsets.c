/* DescribeShareGroupOffsets (90). An unknown group, topic or partition is no error: its start offset is -1. */
#include "fakebroker/api/group.h"
#include "fakebroker/group/share.h"
#include "fakebroker/group/share_partition.h"

typedef struct kw_DescribeShareGroupOffsetsRequest_DescribeShareGroupOffsetsRequestGroup group_query;
typedef struct kw_DescribeShareGroupOffsetsRequest_DescribeShareGroupOffsetsRequestTopic topic_query;
typedef struct kw_DescribeShareGroupOffsetsResponse_DescribeShareGroupOffsetsResponseGroup group_result;
typedef struct kw_DescribeShareGroupOffsetsResponse_DescribeShareGroupOffsetsResponseTopic topic_result;
typedef struct kw_DescribeShareGroupOffsetsResponse_DescribeShareGroupOffsetsResponsePartition partition_result;

static void describe_partition(struct fb_groups *groups, struct kw_str group_id, struct fb_partition *partition,
			       partition_result *out)
{
	const struct fb_share_partition *share;

	pthread_mutex_lock(&partition->lock);
	fb_groups_lock(groups);
	share = fb_share_find(fb_group_find(groups, group_id), partition);
	if (share) {
		out->startOffset = share->stored.start;
		out->leaderEpoch = share->stored.leader_epoch;
		if (share->stored.start != FB_SHARE_UNSET)
			out->lag = partition->log.logEndOffset - share->stored.start - share->stored.finished;
	}
	fb_groups_unlock(groups);
	pthread_mutex_unlock(&partition->lock);
}

static void describe_topic(struct fb_request *req, struct kw_str group_id, const topic_query *query, topic_result *out)
{
	struct fb_topic *topic = fb_topic_find(req->cluster, query->topicName);

	out->topicName = query->topicName;
	if (topic)
		out->topicId = topic->id;
	if (!FB_RESPONSE_ARRAY(req, out->partitions,
			       kw_DescribeShareGroupOffsetsResponse_DescribeShareGroupOffsetsResponsePartition_struct,
			       query->partitions.n))
		return;
	for (int32_t i = 0; i < query->partitions.n; i++) {
		struct fb_partition *partition = topic ? fb_topic_partition(topic, query->partitions.v[i]) : NULL;

		out->partitions.v[i].partitionIndex = query->partitions.v[i];
		out->partitions.v[i].startOffset = FB_SHARE_UNSET;
		if (partition)
			describe_partition(req->cluster->groups, group_id, partition, &out->partitions.v[i]);
	}
}

/* Makes the query name the partitions for which the group has state. Under the groups' lock. */
static int16_t query_all(const struct fb_group_call *call, group_query *query)
{
	const struct fb_topic_run *runs;
	struct fb_partition_set all;
	struct fb_group *group;
	int16_t error = fb_group_open(call, query->groupId, &group);
	int32_t n;

	query->topics.n = 0;
	if (!group || !fb_set_init(&all, HASH_COUNT(group->shares), call->arena))
		return error;
	FB_HASH_EACH (share, group->shares)
		fb_set_add(&all, share->partition->topic->id, &share->partition->index, 1);
	fb_set_sort(&all);
	runs = fb_set_runs(&all, call->arena, &n);
	query->topics.v = kw_alloc(call->arena, (size_t)n * sizeof(topic_query));
	for (int32_t i = 0; i < n && !call->arena->failed; i++) {
		const struct fb_topic *topic = fb_topic_find_id(call->groups->cluster, runs[i].topic);

		query->topics.v[query->topics.n++] = (topic_query){
			.topicName = kw_str_dup(call->arena, kw_str(topic->name)),
			.partitions = {runs[i].indexes, runs[i].n},
		};
	}
	return 0;
}

/* As in Kafka, only a query for all topics needs the group's coordinator. */
static void describe_group(struct fb_request *req, group_query query, group_result *out)
{
	const struct fb_group_call call = fb_group_call_of(req);

	out->groupId = query.groupId;
	if (!fb_share_enabled(&call)) {
		out->errorCode = KW_ERR_UNSUPPORTED_VERSION;
		return;
	}
	if (query.topics.n < 0) {
		fb_groups_lock(call.groups);
		out->errorCode = query_all(&call, &query);
		fb_groups_unlock(call.groups);
	}
	if (FB_RESPONSE_ARRAY(req, out->topics,
			      kw_DescribeShareGroupOffsetsResponse_DescribeShareGroupOffsetsResponseTopic_struct,
			      query.topics.n))
		for (int32_t i = 0; i < query.topics.n && !req->arena.failed; i++)
			describe_topic(req, query.groupId, &query.topics.v[i], &out->topics.v[i]);
}

enum fb_outcome fb_describe_share_group_offsets(struct fb_request *req)
{
	const struct kw_DescribeShareGroupOffsetsRequest *body = req->body;
	struct kw_DescribeShareGroupOffsetsResponse *response = req->response;

	if (!FB_RESPONSE_ARRAY(req, response->groups,
			       kw_DescribeShareGroupOffsetsResponse_DescribeShareGroupOffsetsResponseGroup_struct,
			       body->groups.n))
		return FB_CLOSE;
	pthread_rwlock_rdlock(&req->cluster->lock);
	for (int32_t i = 0; i < body->groups.n && !req->arena.failed; i++)
		describe_group(req, body->groups.v[i], &response->groups.v[i]);
	pthread_rwlock_unlock(&req->cluster->lock);
	return req->arena.failed ? FB_CLOSE : FB_REPLY;
}
