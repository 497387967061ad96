/* DescribeTopicPartitions (75): partitions in name order, one page at a time (KIP-966). */
#include <stdlib.h>

#include "fakebroker/access/access.h"
#include "fakebroker/api/admin.h"
#include "fakebroker/config/topicname.h"

typedef struct kw_DescribeTopicPartitionsResponse_DescribeTopicPartitionsResponseTopic topic_result;
typedef struct kw_DescribeTopicPartitionsResponse_DescribeTopicPartitionsResponsePartition partition_result;

static int32_t *copy_ids(struct fb_request *req, const int32_t *ids, int32_t n)
{
	int32_t *copy = kw_alloc(&req->arena, (size_t)n * sizeof *ids);

	return copy ? memcpy(copy, ids, (size_t)n * sizeof *ids) : NULL;
}

static partition_result describe_partition(struct fb_request *req, const struct fb_partition *partition)
{
	int32_t offline[FB_MAX_NODES], noffline = 0;

	for (int32_t i = 0; i < partition->replicas.n; i++)
		if (!fb_node_runs(req->cluster, partition->replicas.v[i]))
			offline[noffline++] = partition->replicas.v[i];
	return (partition_result){
		.partitionIndex = partition->index,
		.leaderId = partition->leader,
		.leaderEpoch = partition->leaderEpoch,
		.replicaNodes = {copy_ids(req, partition->replicas.v, partition->replicas.n), partition->replicas.n},
		.isrNodes = {copy_ids(req, partition->isr.v, partition->isr.n), partition->isr.n},
		.eligibleLeaderReplicas = {copy_ids(req, partition->elr.v, partition->elr.n), partition->elr.n},
		.lastKnownElr = {copy_ids(req, &partition->lastKnown, 1), partition->lastKnown != FB_NO_LEADER},
		.offlineReplicas = {copy_ids(req, offline, noffline), noffline},
	};
}

static void set_cursor(struct fb_request *req, struct kw_str name, int32_t index)
{
	struct kw_DescribeTopicPartitionsResponse *response = req->response;

	response->nextCursor = kw_alloc(&req->arena, sizeof *response->nextCursor);
	if (response->nextCursor) {
		response->nextCursor->topicName = name;
		response->nextCursor->partitionIndex = index;
	}
}

/* Describes at most `room` partitions from `first` on, and returns how many. */
static int32_t describe_topic(struct fb_request *req, struct kw_str name, int32_t first, int32_t room,
			      topic_result *out)
{
	const struct fb_topic *topic = fb_topic_find(req->cluster, name);
	int32_t n = topic && first < topic->npartitions ? topic->npartitions - first : 0;

	out->name = name;
	out->topicAuthorizedOperations = fb_authorized_operations(req, KW_ACL_TOPIC, name);
	if (!topic) {
		out->errorCode = fb_topic_name_fault(name, &req->arena) ? KW_ERR_INVALID_TOPIC_EXCEPTION
									: KW_ERR_UNKNOWN_TOPIC_OR_PARTITION;
		return 0;
	}
	out->topicId = topic->id;
	out->isInternal = topic->internal;
	if (n > room) {
		n = room;
		set_cursor(req, name, first + n);
	}
	out->partitions.v = kw_alloc(&req->arena, (size_t)n * sizeof(partition_result));
	for (int32_t i = 0; out->partitions.v && i < n; i++)
		out->partitions.v[out->partitions.n++] = describe_partition(req, topic->partitions[first + i]);
	return n;
}

static int32_t page_size(const struct fb_request *req)
{
	int32_t wanted = ((const struct kw_DescribeTopicPartitionsRequest *)req->body)->responsePartitionLimit;
	int64_t limit = fb_configs_long(req->cluster->configs, FB_BROKER, KW_NULL_STR, req->node->id,
					"max.request.partition.size.limit", INT32_MAX);

	if (wanted < 1)
		return 1;
	return wanted < limit ? wanted : (int32_t)limit;
}

static void add_error(struct kw_DescribeTopicPartitionsResponse *response, struct kw_str name, int16_t error)
{
	response->topics.v[response->topics.n++] =
		(topic_result){.errorCode = error, .name = name, .topicAuthorizedOperations = INT32_MIN};
}

static void describe_page(struct fb_request *req, const struct kw_str *names, size_t n)
{
	const struct kw_DescribeTopicPartitionsRequest *body = req->body;
	struct kw_DescribeTopicPartitionsResponse *response = req->response;
	int32_t room = page_size(req);

	for (size_t i = 0; i < n; i++) {
		int order = body->cursor ? kw_str_cmp(names[i], body->cursor->topicName) : 1;

		if (order < 0 || (i > 0 && kw_str_eq(names[i - 1], names[i])))
			continue;
		if (body->topics.n > 0 && fb_topic_denied(req, names[i]))
			add_error(response, names[i], KW_ERR_TOPIC_AUTHORIZATION_FAILED);
		else if (response->nextCursor || fb_topic_hidden(req, names[i]))
			continue;
		else if (room == 0)
			set_cursor(req, names[i], 0);
		else
			room -= describe_topic(req, names[i], order == 0 ? body->cursor->partitionIndex : 0, room,
					       &response->topics.v[response->topics.n++]);
	}
}

static bool cursor_is_valid(const struct kw_DescribeTopicPartitionsRequest *body)
{
	bool named = body->topics.n == 0;

	for (int32_t i = 0; i < body->topics.n; i++)
		named |= kw_str_eq(body->topics.v[i].name, body->cursor->topicName);
	return named && body->cursor->partitionIndex >= 0;
}

static int compare_names(const void *a, const void *b)
{
	return kw_str_cmp(*(const struct kw_str *)a, *(const struct kw_str *)b);
}

enum fb_outcome fb_describe_topic_partitions(struct fb_request *req)
{
	const struct kw_DescribeTopicPartitionsRequest *body = req->body;
	struct kw_DescribeTopicPartitionsResponse *response = req->response;
	bool all = body->topics.n == 0;
	struct kw_str *names;
	size_t n;

	pthread_rwlock_rdlock(&req->cluster->lock);
	n = all ? req->cluster->ntopics : (size_t)body->topics.n;
	names = kw_alloc(&req->arena, n * sizeof *names);
	response->topics.v = kw_alloc(&req->arena, n * sizeof(topic_result));
	for (size_t i = 0; names && i < n; i++)
		names[i] =
			all ? kw_str_dup(&req->arena, kw_str(req->cluster->topics[i]->name)) : body->topics.v[i].name;
	if (req->arena.failed)
		return fb_admin_end(req);
	qsort(names, n, sizeof *names, compare_names);
	if (!body->cursor || cursor_is_valid(body))
		describe_page(req, names, n);
	else
		for (int32_t i = 0; i < body->topics.n; i++)
			add_error(response, names[i], KW_ERR_INVALID_REQUEST);
	return fb_admin_end(req);
}
