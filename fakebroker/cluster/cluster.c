/* Construction and destruction of the cluster. */
#include "fakebroker/auth/credentials.h"
#include "fakebroker/cluster/acls.h"
#include "fakebroker/cluster/fetch_sessions.h"
#include "fakebroker/cluster/quotas.h"
#include "fakebroker/cluster/releases.h"
#include "fakebroker/cluster/transactions.h"

#include <stdio.h>
#include <stdlib.h>

static int nodes_init(struct fb_cluster *cluster, int nbrokers)
{
	cluster->nodes = calloc((size_t)nbrokers + 1, sizeof *cluster->nodes);
	if (!cluster->nodes)
		return KT_ENOMEM;
	cluster->nnodes = (size_t)nbrokers + 1;
	for (size_t i = 0; i < cluster->nnodes; i++) {
		struct fb_node *node = &cluster->nodes[i];

		node->nlisteners = 1;
		node->release = cluster->release;
		node->controller = i == (size_t)nbrokers;
		node->id = node->controller ? FB_CONTROLLER_ID : (int32_t)i + 1;
		kw_uuid_random(&node->incarnationId);
		kw_uuid_random(&node->logDir);
		if (!node->controller) {
			node->fetch_sessions = fb_fetch_sessions_new();
			if (!node->fetch_sessions)
				return KT_ENOMEM;
		}
	}
	return 0;
}

/* Many readers at once must not keep a writer out. */
static void init_lock(pthread_rwlock_t *lock)
{
	pthread_rwlockattr_t attr;

	pthread_rwlockattr_init(&attr);
	pthread_rwlockattr_setkind_np(&attr, PTHREAD_RWLOCK_PREFER_WRITER_NONRECURSIVE_NP);
	pthread_rwlock_init(lock, &attr);
	pthread_rwlockattr_destroy(&attr);
}

int fb_cluster_new(const struct fb_release *release, int16_t level, int nbrokers, struct fb_cluster **out,
		   struct kt_err *err)
{
	struct fb_cluster *cluster = calloc(1, sizeof *cluster);
	struct kw_uuid id;

	*out = NULL;
	if (!cluster)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	init_lock(&cluster->lock);
	pthread_mutex_init(&cluster->meters_lock, NULL);
	pthread_mutex_init(&cluster->tick_lock, NULL);
	kw_uuid_random(&id);
	kw_uuid_text(id, cluster->id);
	cluster->release = release;
	cluster->levels = fb_levels_at(release, level);
	fb_metadata_init(&cluster->metadata, FB_METADATA_LOG_MAX);
	cluster->registrationVersion = FB_STATICS_VERSION;
	cluster->controllerEpoch = 1;
	cluster->clock = fb_clock_new();
	cluster->transactions = fb_transactions_new();
	cluster->defs = fb_release_defs(cluster, release);
	cluster->configs = cluster->defs ? fb_configs_new(cluster->defs) : NULL;
	if (!cluster->configs || !cluster->clock || !cluster->transactions || nodes_init(cluster, nbrokers) < 0) {
		fb_cluster_free(cluster);
		return kt_fail(err, KT_ENOMEM, "out of memory");
	}
	*out = cluster;
	return 0;
}

void fb_cluster_free(struct fb_cluster *cluster)
{
	if (!cluster)
		return;
	cluster->server = NULL;   /* already freed */
	if (cluster->events)
		cluster->events->destroy(cluster);
	fb_transactions_free(cluster->transactions);
	while (cluster->ntopics)
		fb_topic_unref(cluster->topics[--cluster->ntopics]);
	free(cluster->topics);
	free(cluster->topics_by_id);
	free(cluster->topics_alike);
	json_decref(cluster->registry);
	while (cluster->nbrokers)
		fb_broker_free(cluster->brokers[--cluster->nbrokers]);
	free(cluster->brokers);
	for (size_t i = 0; i < cluster->nnodes; i++) {
		if (cluster->nodes[i].observer)
			fb_observer_unref(cluster->nodes[i].observer);
		for (size_t k = 0; k < cluster->nodes[i].nlisteners; k++)
			fb_auth_fini(&cluster->nodes[i].listeners[k]);
		fb_fetch_sessions_free(cluster->nodes[i].fetch_sessions);
		free(cluster->nodes[i].rack);
		free(cluster->nodes[i].whyStopped);
	}
	fb_scram_clear(&cluster->scram_users);
	free(cluster->nodes);
	fb_authorizer_free(cluster->authorizer);
	fb_quotas_free(cluster->quotas);
	fb_metadata_fini(&cluster->metadata);
	fb_configs_free(cluster->configs);
	fb_release_defs_free(cluster->release_defs);
	free(cluster->control_url);
	json_decref(cluster->observer_choice);
	pthread_rwlock_destroy(&cluster->lock);
	pthread_mutex_destroy(&cluster->meters_lock);
	pthread_mutex_destroy(&cluster->tick_lock);
	fb_clock_free(cluster->clock);
	free(cluster);
}
