/* ElectLeaders (43). Replicas share one log, so an unclean election loses no records here; see fb_elect_unclean(). */
#include "fakebroker/api/admin.h"
#include "fakebroker/cluster/metadata_records.h"

enum { PREFERRED = 0, UNCLEAN = 1 };

typedef struct kw_ElectLeadersResponse_PartitionResult partition_result;

static int16_t elect(struct fb_request *req, struct fb_partition *partition, struct kw_str *message)
{
	bool preferred = ((const struct kw_ElectLeadersRequest *)req->body)->electionType == PREFERRED;

	if (preferred ? partition->leader == partition->replicas.v[0] : partition->leader != FB_NO_LEADER)
		return fb_admin_reject(req, message, KW_ERR_ELECTION_NOT_NEEDED,
				       "Leader election not needed for topic partition.");
	for (int32_t i = 0; i < (preferred ? 1 : partition->replicas.n); i++) {
		int32_t id = partition->replicas.v[i];

		if (!fb_node_runs(req->cluster, id) || (preferred && !fb_ids_contain(&partition->isr, id)))
			continue;
		pthread_mutex_lock(&partition->lock);
		fb_partition_set_leader(req->cluster, partition, id);
		pthread_mutex_unlock(&partition->lock);
		if (!preferred)
			fb_partition_catch_up(req->cluster, partition);
		return 0;
	}
	if (preferred)
		return fb_admin_reject(req, message, KW_ERR_PREFERRED_LEADER_NOT_AVAILABLE,
				       "The preferred leader was not available.");
	return fb_admin_reject(req, message, KW_ERR_ELIGIBLE_LEADERS_NOT_AVAILABLE,
			       "Eligible topic partition leaders are not available.");
}

static int16_t elect_named(struct fb_request *req, struct kw_str name, int32_t index, struct kw_str *message)
{
	const struct kw_ElectLeadersRequest *body = req->body;
	const struct kw_ElectLeadersResponse *response = req->response;
	struct fb_partition *partition = fb_partition_find(req->cluster, name, index);

	if (response->errorCode)
		return fb_admin_reject(req, message, response->errorCode, "Unknown election type %d",
				       body->electionType);
	if (partition)
		return elect(req, partition, message);
	if (!fb_topic_find(req->cluster, name))
		return fb_admin_reject(req, message, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION, "No such topic as %.*s",
				       FB_STR(name));
	return fb_admin_reject(req, message, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION, "No such partition as %.*s-%d",
			       FB_STR(name), index);
}

/* indexes is NULL for all partitions; those that need no election are then left out. */
static void elect_topic(struct fb_request *req, struct kw_str name, const int32_t *indexes, int32_t n,
			struct kw_ElectLeadersResponse_ReplicaElectionResult *out)
{
	out->topic = kw_str_dup(&req->arena, name);
	out->partitionResult.v = kw_alloc(&req->arena, (size_t)n * sizeof(partition_result));
	for (int32_t i = 0; out->partitionResult.v && i < n; i++) {
		partition_result result = {.partitionId = indexes ? indexes[i] : i, .errorMessage = KW_NULL_STR};

		result.errorCode = elect_named(req, name, result.partitionId, &result.errorMessage);
		if (indexes || result.errorCode != KW_ERR_ELECTION_NOT_NEEDED)
			out->partitionResult.v[out->partitionResult.n++] = result;
	}
}

enum fb_outcome fb_elect_leaders(struct fb_request *req)
{
	const struct kw_ElectLeadersRequest *body = req->body;
	const struct kw_ElectLeadersRequest_TopicPartitions *named = body->topicPartitions.v;
	struct kw_ElectLeadersResponse *response = req->response;
	struct fb_cluster *cluster = req->cluster;
	bool all = body->topicPartitions.n < 0;
	int32_t n = body->topicPartitions.n;

	if (body->timeoutMs <= 0)
		return fb_request_fail(req, KW_ERR_REQUEST_TIMED_OUT, NULL);
	if (body->electionType != PREFERRED && body->electionType != UNCLEAN)
		response->errorCode = KW_ERR_INVALID_REQUEST;
	pthread_rwlock_wrlock(&cluster->lock);
	if (all)
		n = response->errorCode ? 0 : (int32_t)cluster->ntopics;
	if (!FB_RESPONSE_ARRAY(req, response->replicaElectionResults,
			       kw_ElectLeadersResponse_ReplicaElectionResult_struct, n))
		return fb_admin_end(req);
	for (int32_t i = 0; i < n; i++) {
		struct kw_ElectLeadersResponse_ReplicaElectionResult *out = &response->replicaElectionResults.v[i];

		if (all)
			elect_topic(req, kw_str(cluster->topics[i]->name), NULL, cluster->topics[i]->npartitions, out);
		else
			elect_topic(req, named[i].topic, named[i].partitions.v, named[i].partitions.n, out);
	}
	fb_wrote(cluster);
	return fb_admin_end(req);
}
