/* Snapshots of the cluster for the checks in config/. */
#include "fakebroker/cluster/cluster.h"

static bool topic_exists(void *arg, struct kw_str name)
{
	return fb_topic_find(arg, name) != NULL;
}

static bool node_exists(void *arg, int32_t id)
{
	return id == FB_CONTROLLER_ID || fb_cluster_broker(arg, id) != NULL;
}

static struct fb_cluster_view *view_of(void *arg, struct kw_arena *arena)
{
	return fb_cluster_view(arg, arena);
}

struct fb_config_facts fb_cluster_facts(struct fb_cluster *cluster, const struct fb_node *self)
{
	return (struct fb_config_facts){
		.self = self->id,
		.controller = self->controller,
		.level = cluster->levels.v[FB_METADATA_VERSION],
		.elr = cluster->levels.v[FB_ELR_VERSION] >= 1,
		.groups = fb_configdefs_has(cluster->defs, FB_GROUP),
		.topicExists = topic_exists,
		.imitates = atomic_load(&self->imitates),
		.controllerImitates = atomic_load(&fb_cluster_controller(cluster)->imitates),
		.nodeExists = node_exists,
		.view = view_of,
		.arg = cluster,
	};
}

/* What one of our brokers will say of its static configurations. */
static bool foretell(const struct fb_cluster *cluster, struct fb_broker_view *view, struct kw_arena *arena)
{
	struct fb_static_config *statics = NULL;
	int n = fb_configs_report(cluster->configs, view->id, arena, &statics);

	view->foretold = true;
	view->statics = statics;
	view->nstatics = n < 0 ? 0 : (size_t)n;
	return n >= 0;
}

/* Did one of our nodes register it, whether it runs or not? */
static bool is_ours(const struct fb_cluster *cluster, const struct fb_broker *broker)
{
	const struct fb_node *node = fb_cluster_node(cluster, broker->view.id);

	return node && kw_uuid_eq(node->incarnationId, broker->view.incarnationId);
}

/* Are its static values known before it tells them? Not to a controller that could not be told. */
static bool will_report(const struct fb_cluster *cluster, const struct fb_broker *broker)
{
	return cluster->registrationVersion >= FB_STATICS_VERSION && !broker->view.reported && is_ours(cluster, broker);
}

struct fb_cluster_view *fb_cluster_view(struct fb_cluster *cluster, struct kw_arena *arena)
{
	struct fb_cluster_view *view = kw_alloc(arena, sizeof *view);
	struct fb_broker_view *brokers = kw_alloc(arena, cluster->nbrokers * sizeof *brokers);
	struct kw_str *topics = kw_alloc(arena, cluster->ntopics * sizeof *topics);

	if (!view || !brokers || !topics)
		return NULL;
	for (size_t i = 0; i < cluster->nbrokers; i++) {
		const struct fb_broker *broker = cluster->brokers[i];

		brokers[i] = broker->view;
		brokers[i].live = fb_broker_in_session(cluster, broker);
		if (will_report(cluster, broker) && !foretell(cluster, &brokers[i], arena))
			return NULL;
	}
	for (size_t i = 0; i < cluster->ntopics; i++)
		topics[i] = kw_str(cluster->topics[i]->name);
	*view = (struct fb_cluster_view){
		.clusterId = kw_str(cluster->id),
		.controllerId = FB_CONTROLLER_ID,
		.release = cluster->release,
		.levels = cluster->levels,
		.brokers = brokers,
		.nbrokers = cluster->nbrokers,
		.topics = topics,
		.ntopics = cluster->ntopics,
		.configs = cluster->configs,
		.imitates = atomic_load(&fb_cluster_controller(cluster)->imitates),
	};
	return view;
}
