#include "fakebroker/cluster/mutant_hooks.h"

#include <poll.h>

#include "fakebroker/base/mutants.h"
#include "lib/wire/errors.h"

enum { CLOSED_EARLY_MS = 300 };

bool fb_mutant_rejects_marker(const struct fb_topic *topic)
{
	return fb_mutant(FB_M_CHAIN_ON_MARKERS) && topic->settings->chain;
}

static bool has_validators(const struct fb_cluster *cluster, int32_t node)
{
	return fb_configs_static(cluster->configs, node, kw_str("record.validator.classes")).n > 0;
}

int16_t fb_mutant_obstruction(struct fb_cluster *cluster, const struct fb_node *node, int api)
{
	int16_t error = KW_ERR_NONE;

	pthread_rwlock_rdlock(&cluster->lock);
	if (fb_mutant(FB_M_CHAIN_ON_COORDINATORS) && api == KW_API_OffsetCommit && has_validators(cluster, node->id))
		error = KW_ERR_UNKNOWN_SERVER_ERROR;
	for (size_t i = 0; fb_mutant(FB_M_CHAIN_ON_FOLLOWERS) && api == KW_API_Produce && i < cluster->nbrokers; i++)
		if (cluster->brokers[i]->view.id != node->id && has_validators(cluster, cluster->brokers[i]->view.id))
			error = KW_ERR_NOT_ENOUGH_REPLICAS;
	pthread_rwlock_unlock(&cluster->lock);
	return error;
}

void fb_mutant_stopping(struct fb_cluster *cluster, struct fb_node *node)
{
	if (!fb_mutant(FB_M_CLOSED_EARLY))
		return;
	fb_node_close_observer(cluster, node);
	poll(NULL, 0, CLOSED_EARLY_MS);
}

void fb_mutant_joining(struct fb_cluster *cluster, struct fb_register_view *request, struct kw_arena *arena)
{
	struct fb_static_config *statics = kw_alloc(arena, (request->nstatics + 1) * sizeof *statics);

	for (size_t i = 0; fb_mutant(FB_M_MV_STATICS_FORGOTTEN) && i < cluster->nbrokers; i++)
		if (!cluster->brokers[i]->own)
			cluster->brokers[i]->view.nstatics = 0;
	if (!statics)
		return;
	for (size_t i = 0; i < request->nstatics; i++) {
		statics[i] = request->statics[i];
		if (fb_mutant(FB_M_MV_SECRETS_REPORTED))
			statics[i] = (struct fb_static_config){
				statics[i].name,
				fb_configs_static(cluster->configs, request->brokerId, statics[i].name), false};
	}
	if (fb_mutant(FB_M_MV_DEFAULTS_REPORTED))
		statics[request->nstatics++] = (struct fb_static_config){kw_str("num.io.threads"), kw_str("8"), false};
	request->statics = statics;
}
