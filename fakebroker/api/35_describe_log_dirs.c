/* DescribeLogDirs (35): the sizes of the node's replicas. Logs are kept in memory, so that is the volume reported. */
#include <unistd.h>

#include "fakebroker/api/admin.h"

typedef struct kw_DescribeLogDirsResponse_DescribeLogDirsTopic topic_result;
typedef struct kw_DescribeLogDirsResponse_DescribeLogDirsPartition partition_result;

/* indexes is NULL for all partitions. Topics without a replica here are left out. */
static void describe_topic(struct fb_request *req, struct fb_topic *topic, const int32_t *indexes, int32_t n,
			   struct kw_DescribeLogDirsResponse_DescribeLogDirsResult *dir)
{
	topic_result out = {
		.name = kw_str_dup(&req->arena, kw_str(topic->name)),
		.partitions.v = kw_alloc(&req->arena, (size_t)n * sizeof(partition_result)),
	};

	for (int32_t i = 0; out.partitions.v && i < n; i++) {
		struct fb_partition *partition = fb_topic_partition(topic, indexes ? indexes[i] : i);

		if (!partition || !fb_partition_is_at(partition, req->node->id))
			continue;
		pthread_mutex_lock(&partition->lock);
		out.partitions.v[out.partitions.n++] = (partition_result){
			.partitionIndex = partition->index, .partitionSize = (int64_t)partition->log.bytes};
		pthread_mutex_unlock(&partition->lock);
	}
	if (out.partitions.n > 0)
		dir->topics.v[dir->topics.n++] = out;
}

static void describe_replicas(struct fb_request *req, struct kw_DescribeLogDirsResponse_DescribeLogDirsResult *dir)
{
	const struct kw_DescribeLogDirsRequest *body = req->body;
	bool all = body->topics.n < 0;
	size_t n = all ? req->cluster->ntopics : (size_t)body->topics.n;

	dir->topics.v = kw_alloc(&req->arena, n * sizeof(topic_result));
	for (size_t i = 0; dir->topics.v && i < n; i++) {
		struct fb_topic *topic =
			all ? req->cluster->topics[i] : fb_topic_find(req->cluster, body->topics.v[i].topic);

		if (all)
			describe_topic(req, topic, NULL, topic->npartitions, dir);
		else if (topic)
			describe_topic(req, topic, body->topics.v[i].partitions.v, body->topics.v[i].partitions.n, dir);
	}
}

enum fb_outcome fb_describe_log_dirs(struct fb_request *req)
{
	struct kw_DescribeLogDirsResponse *response = req->response;
	int64_t page = sysconf(_SC_PAGESIZE);
	const struct kw_str *dirs;
	size_t n;

	pthread_rwlock_rdlock(&req->cluster->lock);
	dirs = fb_log_dirs(req, &n);
	if (n > 0 && FB_RESPONSE_ARRAY(req, response->results, kw_DescribeLogDirsResponse_DescribeLogDirsResult_struct,
				       (int32_t)n))
		describe_replicas(req, &response->results.v[0]);
	for (int32_t i = 0; i < response->results.n; i++) {
		response->results.v[i].logDir = dirs[i];
		response->results.v[i].totalBytes = page * sysconf(_SC_PHYS_PAGES);
		response->results.v[i].usableBytes = page * sysconf(_SC_AVPHYS_PAGES);
	}
	return fb_admin_end(req);
}
