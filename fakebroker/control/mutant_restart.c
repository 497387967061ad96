#include "fakebroker/control/mutant_restart.h"

#include <stdio.h>
#include <string.h>

#include "fakebroker/base/mutants.h"
#include "fakebroker/cluster/transactions.h"
#include "fakebroker/group/consumer.h"
#include "fakebroker/group/groups.h"
#include "fakebroker/group/offsets.h"
#include "fakebroker/group/share_partition.h"

enum { REMEMBERED_MAX = 1024, NAME_SIZE = 250, KEPT_EPOCH_MAX = 4 };

/* The topics at the previous restart. */
static char former_topics[REMEMBERED_MAX][NAME_SIZE];
static size_t nformer_topics;
/* Committed offsets may still point to a lost partition, so it is never freed. */
static struct fb_partition *volatile lost_partitions[REMEMBERED_MAX];
static size_t nlost_partitions;

static void damage_partition(struct fb_partition *partition)
{
	struct fb_log *log = &partition->log;
	bool has_open_transaction = fb_producers_first_unstable(&partition->producers) != FB_NO_TXN;

	if (fb_mutant(FB_M_RESTART_TAIL_LOST) && log->n > log->first)
		fb_log_truncate(log, log->logEndOffset - 1);
	if (fb_mutant(FB_M_RESTART_LOG_START_LOST) && log->n > log->first)
		log->logStartOffset = log->entries[log->first].baseOffset;
	if (fb_mutant(FB_M_RESTART_EMPTY_LOG_RESET) && log->logStartOffset == log->logEndOffset)
		log->logStartOffset = log->logEndOffset = 0;
	if (fb_mutant(has_open_transaction ? FB_M_RESTART_OPEN_LOST : FB_M_RESTART_SEQUENCES_LOST)) {
		fb_producers_fini(&partition->producers);
		fb_producers_init(&partition->producers);
	}
	for (size_t i = 0; fb_mutant(FB_M_RESTART_LAST_SEQUENCE_LOST) && i < partition->producers.n; i++)
		partition->producers.v[i].n -= partition->producers.v[i].n > 1;
	if (fb_mutant(FB_M_RESTART_ABORTS_LOST))
		partition->txns.n = 0;
	if (fb_mutant(FB_M_RESTART_PAST_EPOCHS_LOST))
		partition->epochs.n = 0;
	if (fb_mutant(FB_M_RESTART_EPOCH_RESET) && partition->leaderEpoch > KEPT_EPOCH_MAX)
		partition->leaderEpoch = 0;
}

static void damage_topic(struct fb_cluster *cluster, struct fb_topic *topic)
{
	while (fb_mutant(FB_M_RESTART_GROWTH_LOST) && topic->npartitions > topic->initial_partitions &&
	       nlost_partitions < REMEMBERED_MAX)
		lost_partitions[nlost_partitions++] = topic->partitions[--topic->npartitions];
	if (fb_mutant(FB_M_RESTART_CONFIGS_LOST)) {
		fb_configs_forget(cluster->configs, FB_TOPIC, kw_str(topic->name));
		fb_topic_configure(cluster, topic, &(struct kt_err){0});
	}
	for (size_t i = 0; fb_mutant(FB_M_RESTART_LIMIT_IGNORED) && i < topic->nsettings; i++)
		topic->settings[i].conf.maxMessageBytes = INT32_MAX;
	if (fb_mutant(FB_M_RESTART_TOPIC_ID_LOST)) {
		fb_topic_index_remove(cluster, topic);
		kw_uuid_random(&topic->id);
		fb_topic_index_add(cluster, topic);
	}
	for (int32_t i = 0; i < topic->npartitions; i++) {
		pthread_mutex_lock(&topic->partitions[i]->lock);
		damage_partition(topic->partitions[i]);
		pthread_mutex_unlock(&topic->partitions[i]->lock);
	}
	if (fb_mutant(FB_M_RESTART_TOPICS_LOST))
		fb_topic_delete(cluster, topic);
}

static void revive_topics(struct fb_cluster *cluster)
{
	const int32_t replica = cluster->nodes[0].id;
	struct fb_topic *topic;

	for (size_t i = 0; i < nformer_topics; i++)
		if (!fb_topic_find(cluster, kw_str(former_topics[i])))
			fb_topic_create(cluster, kw_str(former_topics[i]), 1, 1, &replica, &topic, &(struct kt_err){0});
	for (nformer_topics = 0; nformer_topics < cluster->ntopics && nformer_topics < REMEMBERED_MAX; nformer_topics++)
		snprintf(former_topics[nformer_topics], NAME_SIZE, "%s", cluster->topics[nformer_topics]->name);
}

static bool find_group(void *arg, const struct fb_change *value)
{
	if (value->resourceType == FB_GROUP)
		snprintf(arg, NAME_SIZE, "%.*s", (int)value->resourceName.n, value->resourceName.s);
	return true;
}

static void forget_group_config(struct fb_cluster *cluster)
{
	char group[NAME_SIZE] = "";

	fb_configs_each(cluster->configs, find_group, group);
	fb_configs_forget(cluster->configs, FB_GROUP, kw_str(group));
}

static void damage_transactions(struct fb_transactions *transactions)
{
	pthread_mutex_lock(&transactions->lock);
	for (size_t i = 0; i < transactions->n; i++) {
		struct fb_txn *txn = transactions->v[i];

		if (fb_mutant(FB_M_RESTART_TIMEOUT_LOST) && txn->state == FB_TXN_ONGOING)
			txn->timeoutMs = INT32_MAX;
		if (fb_mutant(FB_M_RESTART_OUTCOME_LOST) && txn->state == FB_TXN_COMPLETE_COMMIT)
			txn->state = FB_TXN_EMPTY;
		if (fb_mutant(FB_M_RESTART_SLASH_ID_LOST) && memchr(txn->id.s, '/', (size_t)txn->id.n))
			txn->producerId = -1;
	}
	pthread_mutex_unlock(&transactions->lock);
}

static bool is_rebalancing(const struct fb_group *group)
{
	return group->members && strcmp(fb_group_state_name(group), "Stable") != 0;
}

static void damage_groups(struct fb_groups *groups)
{
	fb_groups_lock(groups);
	FB_HASH_EACH (group, groups->table) {
		bool is_lost = fb_mutant(FB_M_RESTART_REBALANCING_LOST) && is_rebalancing(group);

		while (is_lost && group->type == FB_GROUP_CONSUMER && group->members)
			fb_consumer_remove(group->members);
		while (is_lost && group->offsets)
			fb_offset_remove(group->offsets);
		if (fb_mutant(FB_M_RESTART_SHARES_LOST))
			FB_HASH_EACH (share, group->shares)
				fb_share_initialize(group, share->partition, FB_SHARE_UNSET);
	}
	fb_groups_unlock(groups);
}

void fb_mutant_restart(struct fb_cluster *cluster)
{
	if (!fb_mutated())
		return;
	pthread_rwlock_wrlock(&cluster->lock);
	for (size_t i = cluster->ntopics; i > 0; i--)
		if (!cluster->topics[i - 1]->internal)
			damage_topic(cluster, cluster->topics[i - 1]);
	damage_transactions(cluster->transactions);
	damage_groups(cluster->groups);
	if (fb_mutant(FB_M_RESTART_DELETION_LOST))
		revive_topics(cluster);
	if (fb_mutant(FB_M_RESTART_GROUP_CONFIGS_LOST))
		forget_group_config(cluster);
	if (fb_mutant(FB_M_RESTART_CLUSTER_ID_LOST))
		cluster->id[0] = cluster->id[0] == 'A' ? 'B' : 'A';
	if (fb_mutant(FB_M_RESTART_PRODUCER_IDS_REUSED))
		cluster->next_producer_id = 0;
	pthread_rwlock_unlock(&cluster->lock);
	if (fb_mutant(FB_M_RESTART_GROUPS_LOST))
		fb_groups_clear(cluster);
}
