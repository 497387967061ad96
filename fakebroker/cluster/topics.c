/* Topics and their partitions. */
#include <stdlib.h>

#include "fakebroker/cluster/cluster.h"
#include "fakebroker/config/topicname.h"
#include "lib/wire/errors.h"

struct fb_topic *fb_topic_ref(struct fb_topic *topic)
{
	atomic_fetch_add(&topic->refs, 1);
	return topic;
}

static void partition_free(struct fb_partition *partition)
{
	fb_log_fini(&partition->log);
	fb_producers_fini(&partition->producers);
	fb_txns_fini(&partition->txns);
	fb_epochs_fini(&partition->epochs);
	pthread_mutex_destroy(&partition->lock);
	free(partition);
}

void fb_topic_unref(struct fb_topic *topic)
{
	if (!topic || atomic_fetch_sub(&topic->refs, 1) != 1)
		return;
	for (int32_t i = 0; i < topic->npartitions; i++)
		partition_free(topic->partitions[i]);
	fb_topic_settings_free(topic->settings, topic->nsettings);
	free(topic->partitions);
	free(topic->name);
	free(topic);
}

int16_t fb_partition_judge_epoch(const struct fb_partition *partition, int32_t currentLeaderEpoch)
{
	if (currentLeaderEpoch == -1 || currentLeaderEpoch == partition->leaderEpoch)
		return 0;
	return currentLeaderEpoch < partition->leaderEpoch ? KW_ERR_FENCED_LEADER_EPOCH : KW_ERR_UNKNOWN_LEADER_EPOCH;
}

/* Our brokers in the order in which they are taken: those that run, those that are registered, the others. */
struct tiers {
	int32_t ids[FB_MAX_NODES];
	size_t end[3];
};

static void list_brokers(struct fb_cluster *cluster, struct tiers *tiers)
{
	size_t n = 0;

	for (size_t tier = 0; tier < 3; tier++) {
		for (size_t i = 0; i + 1 < cluster->nnodes; i++) {
			const struct fb_node *node = &cluster->nodes[i];

			if (tier == (!node->stopped ? 0 : fb_cluster_broker(cluster, node->id) ? 1 : 2))
				tiers->ids[n++] = node->id;
		}
		tiers->end[tier] = n;
	}
}

static bool rack_is_used(const struct fb_cluster *cluster, const struct fb_ids *replicas, int32_t id)
{
	const char *rack = fb_cluster_node(cluster, id)->rack;

	for (int32_t i = 0; rack && i < replicas->n; i++)
		if (kw_str_is(kw_str(fb_cluster_node(cluster, replicas->v[i])->rack), rack))
			return true;
	return false;
}

/* Assigns replicas round robin from `start`, unused racks first. Stopped brokers are used only if the running ones do
 * not suffice. */
static void assign(const struct fb_cluster *cluster, const struct tiers *tiers, size_t start, int32_t rf,
		   struct fb_ids *replicas)
{
	for (size_t tier = 0, from = 0; tier < 3; from = tiers->end[tier++]) {
		size_t n = tiers->end[tier] - from;

		for (size_t i = 0; i < 2 * n && replicas->n < rf; i++) {
			int32_t id = tiers->ids[from + (start + from + i) % n];

			if (!fb_ids_contain(replicas, id) && (i >= n || !rack_is_used(cluster, replicas, id)))
				replicas->v[replicas->n++] = id;
		}
	}
}

static struct fb_partition *partition_new(const struct fb_cluster *cluster, struct fb_topic *topic, int32_t index,
					  size_t log_max)
{
	size_t brokers = cluster->nnodes - 1;
	struct fb_partition *partition = calloc(1, sizeof *partition + 3 * brokers * sizeof *partition->ids);

	if (!partition || fb_epochs_begin(&partition->epochs, 0, 0) < 0) {
		free(partition);
		return NULL;
	}
	partition->topic = topic;
	partition->index = index;
	partition->replicas.v = partition->ids;
	partition->isr.v = partition->ids + brokers;
	partition->elr.v = partition->ids + 2 * brokers;
	pthread_mutex_init(&partition->lock, NULL);
	fb_log_init(&partition->log, log_max);
	fb_producers_init(&partition->producers);
	return partition;
}

int fb_topic_grow(struct fb_cluster *cluster, struct fb_topic *topic, int32_t npartitions, int32_t rf,
		  const int32_t *replicas)
{
	size_t log_max = (size_t)fb_cluster_setting(cluster, "kit.log.max.bytes", 0);
	struct fb_partition **v = realloc(topic->partitions, (size_t)npartitions * sizeof *v);
	struct tiers tiers;

	if (!v)
		return KT_ENOMEM;
	topic->partitions = v;
	list_brokers(cluster, &tiers);
	for (int32_t i = topic->npartitions; i < npartitions; i++) {
		v[i] = partition_new(cluster, topic, i, log_max);
		if (!v[i]) {
			while (i > topic->npartitions)
				partition_free(v[--i]);
			return KT_ENOMEM;
		}
		while (replicas && v[i]->replicas.n < rf)
			v[i]->replicas.v[v[i]->replicas.n++] = *replicas++;
		assign(cluster, &tiers, cluster->ntopics + (size_t)i, rf, &v[i]->replicas);
		fb_partition_begin(cluster, v[i]);
		if (topic->settings)
			fb_partition_set_segments(v[i]);
	}
	topic->npartitions = npartitions;
	cluster->topics_version++;
	return 0;
}

int fb_topic_create(struct fb_cluster *cluster, struct kw_str name, int32_t npartitions, int32_t rf,
		    const int32_t *replicas, struct fb_topic **out, struct kt_err *err)
{
	struct fb_topic *topic = calloc(1, sizeof *topic);

	*out = NULL;
	if (!topic)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	atomic_init(&topic->refs, 1);
	topic->name = strndup(name.s, (size_t)name.n);
	kw_uuid_random(&topic->id);
	atomic_init(&topic->producers_seen_ms, fb_cluster_now(cluster));
	topic->initial_partitions = npartitions;
	topic->internal = fb_topic_is_internal(name);
	if (!topic->name || fb_topic_grow(cluster, topic, npartitions, rf, replicas) < 0 ||
	    fb_topic_configure(cluster, topic, err) < 0 || fb_topic_index_add(cluster, topic) < 0) {
		fb_topic_unref(topic);
		return err && err->code ? err->code : kt_fail(err, KT_ENOMEM, "out of memory");
	}
	*out = topic;
	return 0;
}

void fb_topic_delete(struct fb_cluster *cluster, struct fb_topic *topic)
{
	if (cluster->events)
		cluster->events->topic_deleting(cluster, topic);
	fb_topic_index_remove(cluster, topic);
	fb_configs_forget(cluster->configs, FB_TOPIC, kw_str(topic->name));
	fb_topic_unref(topic);
}
