/* Read-only lookups of nodes and brokers. Calls nothing else in this folder. */
#include "fakebroker/cluster/cluster.h"

int64_t fb_cluster_now(const struct fb_cluster *cluster)
{
	return fb_clock_now(cluster->clock);
}

struct fb_node *fb_cluster_node(const struct fb_cluster *cluster, int32_t id)
{
	for (size_t i = 0; i < cluster->nnodes; i++)
		if (cluster->nodes[i].id == id)
			return &cluster->nodes[i];
	return NULL;
}

struct fb_node *fb_cluster_controller(const struct fb_cluster *cluster)
{
	return &cluster->nodes[cluster->nnodes - 1];
}

struct fb_broker *fb_cluster_broker(struct fb_cluster *cluster, int32_t id)
{
	for (size_t i = 0; i < cluster->nbrokers; i++)
		if (cluster->brokers[i]->view.id == id)
			return cluster->brokers[i];
	return NULL;
}

bool fb_node_runs(const struct fb_cluster *cluster, int32_t id)
{
	const struct fb_node *node = fb_cluster_node(cluster, id);

	return node && !node->controller && !node->stopped;
}

const struct fb_node *fb_cluster_running(const struct fb_cluster *cluster, size_t from)
{
	size_t brokers = cluster->nnodes - 1;

	for (size_t i = 0; i < brokers; i++) {
		const struct fb_node *node = &cluster->nodes[(from + i) % brokers];

		if (!node->stopped)
			return node;
	}
	return NULL;
}

int32_t fb_cluster_any(const struct fb_cluster *cluster)
{
	const struct fb_node *node = fb_cluster_running(cluster, 0);

	return node ? node->id : -1;
}

int64_t fb_cluster_setting(const struct fb_cluster *cluster, const char *name, int64_t fallback)
{
	return fb_configs_long(cluster->configs, FB_BROKER, KW_NULL_STR, cluster->nodes[0].id, name, fallback);
}
