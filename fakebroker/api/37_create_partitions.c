/* CreatePartitions (37). */
#include "fakebroker/api/admin.h"
#include "fakebroker/cluster/metadata_records.h"
#include "fakebroker/cluster/placement.h"
#include "lib/config/twins.h"

typedef struct kw_CreatePartitionsRequest_CreatePartitionsTopic topic_request;
typedef struct kw_CreatePartitionsResponse_CreatePartitionsTopicResult topic_result;

/* A validated entry of the request. */
struct growth {
	struct fb_topic *topic;
	int32_t count, rf;
	int32_t *replicas; /* of the new partitions, or NULL to place them automatically */
	topic_result *result;
};

static int16_t check_placement(struct fb_request *req, const topic_request *wanted, struct growth *growth,
			       const char **message)
{
	size_t row = (size_t)growth->rf * sizeof *growth->replicas;

	if (wanted->assignments.n < 0)
		return fb_check_replication_factor(req->cluster, growth->rf, &req->arena, message);
	growth->replicas = kw_alloc(&req->arena, (size_t)wanted->assignments.n * row);
	if (!growth->replicas)
		return KW_ERR_UNKNOWN_SERVER_ERROR;
	for (int32_t i = 0; i < wanted->assignments.n; i++) {
		const struct fb_ids ids = {wanted->assignments.v[i].brokerIds.v, wanted->assignments.v[i].brokerIds.n};
		int16_t error = fb_check_replicas(req->cluster, growth->topic->npartitions + i, &ids, growth->rf,
						  &req->arena, message);

		if (error)
			return error;
		memcpy(growth->replicas + i * growth->rf, ids.v, row);
	}
	return 0;
}

static int16_t check(struct fb_request *req, const topic_request *wanted, topic_result *out, struct growth *growth)
{
	struct fb_topic *topic = fb_topic_find(req->cluster, wanted->name);
	const char *message = NULL;
	int16_t error;

	if (!topic)
		return KW_ERR_UNKNOWN_TOPIC_OR_PARTITION;
	if (wanted->count == topic->npartitions)
		return fb_admin_reject(req, &out->errorMessage, KW_ERR_INVALID_PARTITIONS,
				       "Topic already has %d partition(s).", topic->npartitions);
	if (wanted->count < topic->npartitions)
		return fb_admin_reject(req, &out->errorMessage, KW_ERR_INVALID_PARTITIONS,
				       "The topic %s currently has %d partition(s); %d would not be an increase.",
				       topic->name, topic->npartitions, wanted->count);
	if (wanted->assignments.n >= 0 && wanted->assignments.n != wanted->count - topic->npartitions)
		return fb_admin_reject(
			req, &out->errorMessage, KW_ERR_INVALID_REPLICA_ASSIGNMENT,
			"Attempted to add %d additional partition(s), but only %d assignment(s) were specified.",
			wanted->count - topic->npartitions, wanted->assignments.n);
	*growth = (struct growth){topic, wanted->count, topic->partitions[0]->replicas.n, NULL, out};
	error = check_placement(req, wanted, growth, &message);
	out->errorMessage = kw_str(message);
	return error;
}

static void grow(struct fb_cluster *cluster, const struct growth *growth)
{
	int32_t first = growth->topic->npartitions;

	if (fb_topic_grow(cluster, growth->topic, growth->count, growth->rf, growth->replicas) < 0)
		growth->result->errorCode = KW_ERR_UNKNOWN_SERVER_ERROR;
	fb_write_partitions(cluster, growth->topic, first);
}

static void create_all(struct fb_request *req, const struct fb_twins *duplicates)
{
	const struct kw_CreatePartitionsRequest *body = req->body;
	struct kw_CreatePartitionsResponse *response = req->response;
	int32_t room = FB_MAX_RECORDS;

	for (int32_t i = 0; i < body->topics.n; i++) {
		topic_result *out = &response->results.v[response->results.n];
		struct growth growth = {0};

		if (duplicates[i].first != (size_t)i)
			continue;
		response->results.n++;
		*out = (topic_result){.name = body->topics.v[i].name, .errorMessage = KW_NULL_STR};
		if (duplicates[i].last != (size_t)i)
			out->errorCode = fb_admin_reject(req, &out->errorMessage, KW_ERR_INVALID_REQUEST,
							 "Duplicate topic name.");
		else
			out->errorCode = check(req, &body->topics.v[i], out, &growth);
		if (!out->errorCode && growth.count - growth.topic->npartitions > room)
			out->errorCode =
				fb_admin_reject(req, &out->errorMessage, KW_ERR_POLICY_VIOLATION,
						"Excessively large number of additional partitions per request.");
		if (out->errorCode)
			continue;
		room -= growth.count - growth.topic->npartitions;
		if (!body->validateOnly)
			grow(req->cluster, &growth);
	}
}

enum fb_outcome fb_create_partitions(struct fb_request *req)
{
	const struct kw_CreatePartitionsRequest *body = req->body;
	struct kw_CreatePartitionsResponse *response = req->response;
	size_t n = (size_t)body->topics.n;
	struct fb_named *names = kw_alloc(&req->arena, n * sizeof *names);
	const struct fb_twins *duplicates;

	if (body->timeoutMs <= 0)
		return fb_request_fail(req, KW_ERR_REQUEST_TIMED_OUT, NULL);
	for (size_t i = 0; names && i < n; i++)
		names[i].name = body->topics.v[i].name;
	duplicates = names ? fb_find_twins(names, n, &req->arena) : NULL;
	response->results.v = kw_alloc(&req->arena, n * sizeof(topic_result));
	if (!duplicates || !response->results.v)
		return FB_CLOSE;
	pthread_rwlock_wrlock(&req->cluster->lock);
	create_all(req, duplicates);
	fb_wrote(req->cluster);
	return fb_admin_end(req);
}
