#include "fakebroker/cluster/failover.h"

#include "fakebroker/cluster/metadata_records.h"
#include "fakebroker/cluster/on_demand.h"
#include "lib/config/parse.h"
#include "fakebroker/config/topicname.h"
#include "fakebroker/log/truncate.h"

/* Locks the cluster, also when it fails. */
static int begin(struct fb_cluster *cluster, struct kw_str topic, int32_t index, struct fb_partition **partition,
		 struct kt_err *err)
{
	pthread_rwlock_wrlock(&cluster->lock);
	*partition = fb_partition_find(cluster, topic, index);
	return *partition ? 0 : kt_fail(err, KT_EUNKNOWN, "partition %.*s-%d does not exist", FB_STR(topic), index);
}

static int end(struct fb_cluster *cluster, int code)
{
	fb_wrote(cluster);
	pthread_rwlock_unlock(&cluster->lock);
	return code;
}

static int check_running(const struct fb_cluster *cluster, int32_t node, struct kt_err *err)
{
	return fb_node_runs(cluster, node) ? 0 : kt_fail(err, KT_ERANGE, "node %d is not a running broker", node);
}

static int move(struct fb_cluster *cluster, struct fb_partition *partition, int32_t node, struct kt_err *err)
{
	if (node != FB_NO_LEADER && check_running(cluster, node, err) < 0)
		return KT_ERANGE;
	pthread_mutex_lock(&partition->lock);
	fb_partition_set_leader(cluster, partition, node);
	pthread_mutex_unlock(&partition->lock);
	return 0;
}

int fb_move_leader(struct fb_cluster *cluster, struct kw_str topic, int32_t index, int32_t node, struct kt_err *err)
{
	struct fb_partition *partition;
	int code = begin(cluster, topic, index, &partition, err);

	return end(cluster, code ? code : move(cluster, partition, node, err));
}

int fb_move_coordinator(struct fb_cluster *cluster, enum fb_coordinator_type type, struct kw_str key, int32_t node,
			struct kt_err *err)
{
	const char *topic = type == FB_GROUP_COORDINATOR ? FB_OFFSETS_TOPIC : FB_TRANSACTIONS_TOPIC;
	struct fb_partition *partition;

	fb_topic_ensure(cluster, &cluster->nodes[0], topic);
	pthread_rwlock_wrlock(&cluster->lock);
	partition = fb_coordinator_partition(cluster, topic, key);
	return end(cluster,
		   partition ? move(cluster, partition, node, err)
			     : kt_fail(err, KT_EUNKNOWN,
				       "cannot move the coordinator: the internal topic %s does not exist and cannot "
				       "be created",
				       topic));
}

static int check_isr(const struct fb_cluster *cluster, const struct fb_partition *partition, const struct fb_ids *isr,
		     struct kt_err *err)
{
	for (int32_t i = 0; i < isr->n; i++) {
		if (check_running(cluster, isr->v[i], err) < 0)
			return KT_ERANGE;
		if (!fb_partition_is_at(partition, isr->v[i]))
			return kt_fail(err, KT_ERANGE,
				       "broker %d cannot be in the ISR, because it holds no replica of the partition",
				       isr->v[i]);
		if (fb_ids_contain(&(struct fb_ids){isr->v, i}, isr->v[i]))
			return kt_fail(err, KT_ERANGE, "the ISR lists broker %d twice", isr->v[i]);
	}
	if (partition->leader == FB_NO_LEADER)
		return kt_fail(err, KT_ERANGE, "cannot set the ISR of a partition that has no leader");
	if (!fb_ids_contain(isr, partition->leader))
		return kt_fail(err, KT_ERANGE, "the ISR must include the partition's leader (broker %d)",
			       partition->leader);
	return 0;
}

int fb_set_isr(struct fb_cluster *cluster, struct kw_str topic, int32_t index, const struct fb_ids *isr,
	       struct kt_err *err)
{
	struct fb_partition *partition;
	int code = begin(cluster, topic, index, &partition, err);

	if (!code)
		code = check_isr(cluster, partition, isr, err);
	if (!code)
		fb_partition_set_isr(cluster, partition, isr);
	return end(cluster, code);
}

/* Under the partition's lock, so that no batch of the old epoch is appended after the truncation. */
static int truncate_and_elect(struct fb_cluster *cluster, struct fb_partition *partition, int32_t node, int64_t offset,
			      struct kt_err *err)
{
	struct fb_log *log = &partition->log;

	if (offset < log->logStartOffset || offset > log->logEndOffset)
		return kt_fail(err, KT_ERANGE,
			       "cannot truncate the log to offset %lld: the log start offset is %lld and the log "
			       "end offset is %lld",
			       (long long)offset, (long long)log->logStartOffset, (long long)log->logEndOffset);
	if (fb_truncate(log, &partition->producers, &partition->txns, offset) < 0)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	fb_partition_set_leader(cluster, partition, node);
	return 0;
}

int fb_elect_unclean(struct fb_cluster *cluster, struct kw_str topic, int32_t index, int32_t node, int64_t offset,
		     struct kt_err *err)
{
	struct fb_partition *partition;
	int code = begin(cluster, topic, index, &partition, err);

	if (!code)
		code = check_running(cluster, node, err);
	if (!code) {
		pthread_mutex_lock(&partition->lock);
		code = truncate_and_elect(cluster, partition, node, offset, err);
		pthread_mutex_unlock(&partition->lock);
	}
	return end(cluster, code);
}
