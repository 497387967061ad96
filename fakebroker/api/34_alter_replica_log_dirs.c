/* AlterReplicaLogDirs (34): kafka-reassign-partitions sends it for plans that name directories. Replicas cannot leave
 * the first directory. */
#include "fakebroker/api/admin.h"

static int16_t check_directory(struct fb_request *req, struct kw_str path)
{
	size_t n;
	const struct kw_str *dirs = fb_log_dirs(req, &n);

	for (size_t i = 0; i < n; i++)
		if (kw_str_eq(dirs[i], path))
			return i == 0 ? 0 : KW_ERR_KAFKA_STORAGE_ERROR;
	return KW_ERR_LOG_DIR_NOT_FOUND;
}

static void move_topic(struct fb_request *req,
		       const struct kw_AlterReplicaLogDirsRequest_AlterReplicaLogDirTopic *topic, int16_t error,
		       struct kw_AlterReplicaLogDirsResponse_AlterReplicaLogDirTopicResult *out)
{
	out->topicName = topic->name;
	if (!FB_RESPONSE_ARRAY(req, out->partitions,
			       kw_AlterReplicaLogDirsResponse_AlterReplicaLogDirPartitionResult_struct,
			       topic->partitions.n))
		return;
	for (int32_t i = 0; i < topic->partitions.n; i++) {
		const struct fb_partition *partition =
			fb_partition_find(req->cluster, topic->name, topic->partitions.v[i]);

		out->partitions.v[i].partitionIndex = topic->partitions.v[i];
		out->partitions.v[i].errorCode = error;
		if (!error && !(partition && fb_partition_is_at(partition, req->node->id)))
			out->partitions.v[i].errorCode =
				partition ? KW_ERR_REPLICA_NOT_AVAILABLE : KW_ERR_UNKNOWN_TOPIC_OR_PARTITION;
	}
}

enum fb_outcome fb_alter_replica_log_dirs(struct fb_request *req)
{
	const struct kw_AlterReplicaLogDirsRequest *body = req->body;
	struct kw_AlterReplicaLogDirsResponse *response = req->response;
	int32_t total = 0, n = 0;

	for (int32_t d = 0; d < body->dirs.n; d++)
		total += body->dirs.v[d].topics.n;
	if (!FB_RESPONSE_ARRAY(req, response->results,
			       kw_AlterReplicaLogDirsResponse_AlterReplicaLogDirTopicResult_struct, total))
		return FB_CLOSE;
	pthread_rwlock_rdlock(&req->cluster->lock);
	for (int32_t d = 0; d < body->dirs.n; d++) {
		int16_t error = check_directory(req, body->dirs.v[d].path);

		for (int32_t t = 0; t < body->dirs.v[d].topics.n; t++)
			move_topic(req, &body->dirs.v[d].topics.v[t], error, &response->results.v[n++]);
	}
	return fb_admin_end(req);
}
