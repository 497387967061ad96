/* The controller's table of registered brokers. */
#include <stdlib.h>

#include "fakebroker/base/mutants.h"
#include "fakebroker/cluster/metadata_records.h"

void fb_broker_free(struct fb_broker *broker)
{
	kw_arena_fini(&broker->arena);
	free(broker);
}

void fb_cluster_unregister(struct fb_cluster *cluster, int32_t id)
{
	for (size_t i = 0; i < cluster->nbrokers; i++) {
		if (cluster->brokers[i]->view.id != id)
			continue;
		fb_write_unregistration(cluster, cluster->brokers[i]);
		fb_wrote(cluster);
		fb_broker_free(cluster->brokers[i]);
		cluster->nbrokers--;
		memmove(&cluster->brokers[i], &cluster->brokers[i + 1],
			(cluster->nbrokers - i) * sizeof *cluster->brokers);
		return;
	}
}

static void *copy_array(struct kw_arena *arena, const void *v, size_t n, size_t size)
{
	void *p = kw_alloc(arena, n * size);

	if (p && n)
		memcpy(p, v, n * size);
	return p;
}

/* As in Kafka's map, the last of a name wins. */
static int copy_listeners(struct fb_broker *broker, const struct fb_register_view *request)
{
	struct fb_twins *twins;
	struct kw_arena arena;

	kw_arena_init(&arena, 0);
	twins = fb_listener_twins(request, &arena);
	broker->listeners = kw_alloc(&broker->arena, request->nlisteners * sizeof *broker->listeners);
	for (size_t i = 0; twins && broker->listeners && i < request->nlisteners; i++) {
		const struct fb_listener_view *l = &request->listeners[twins[i].last];

		if (twins[i].first == i)
			broker->listeners[broker->nlisteners++] = (struct fb_endpoint){
				kw_strndup(&broker->arena, l->name.s, (size_t)l->name.n),
				kw_strndup(&broker->arena, l->host.s, (size_t)l->host.n),
				l->port,
				l->securityProtocol,
			};
	}
	kw_arena_fini(&arena);
	return twins && !broker->arena.failed ? 0 : KT_ENOMEM;
}

static int fill_broker(struct fb_broker *broker, const struct fb_register_view *request, bool keep_statics)
{
	struct kw_arena *arena = &broker->arena;
	struct fb_feature_range *features = copy_array(arena, request->features, request->nfeatures, sizeof *features);
	struct fb_static_config *statics = copy_array(arena, request->statics, request->nstatics, sizeof *statics);
	struct kw_uuid *dirs = copy_array(arena, request->logDirs, request->nlogDirs, sizeof *dirs);

	if (!features || !statics || !dirs || copy_listeners(broker, request))
		return KT_ENOMEM;
	for (size_t i = 0; i < request->nfeatures; i++)
		features[i].name = kw_str_dup(arena, features[i].name);
	for (size_t i = 0; i < request->nstatics; i++) {
		statics[i].name = kw_str_dup(arena, statics[i].name);
		statics[i].value = statics[i].sensitive ? KW_NULL_STR : kw_str_dup(arena, statics[i].value);
	}
	broker->rack = request->rack.n < 0 ? NULL : kw_strndup(arena, request->rack.s, (size_t)request->rack.n);
	broker->view = (struct fb_broker_view){
		.id = request->brokerId,
		.incarnationId = request->incarnationId,
		.features = features,
		.nfeatures = request->nfeatures,
		.logDirs = dirs,
		.nlogDirs = request->nlogDirs,
		.reported = keep_statics,
		.statics = statics,
		.nstatics = keep_statics ? request->nstatics : 0,
	};
	return arena->failed ? KT_ENOMEM : 0;
}

/* Room for one more. */
static int reserve_broker(struct fb_cluster *cluster)
{
	struct fb_broker **v = realloc(cluster->brokers, (cluster->nbrokers + 1) * sizeof *v);

	if (!v)
		return KT_ENOMEM;
	cluster->brokers = v;
	return 0;
}

static void insert_broker(struct fb_cluster *cluster, struct fb_broker *broker)
{
	struct fb_broker **v = cluster->brokers;
	size_t i = 0;

	while (i < cluster->nbrokers && v[i]->view.id < broker->view.id)
		i++;
	memmove(&v[i + 1], &v[i], (cluster->nbrokers - i) * sizeof *v);
	v[i] = broker;
	cluster->nbrokers++;
}

static void replace_broker(struct fb_cluster *cluster, struct fb_broker *old, struct fb_broker *broker)
{
	size_t i = 0;

	while (cluster->brokers[i] != old)
		i++;
	cluster->brokers[i] = broker;
	fb_broker_free(old);
}

/* As a registration leaves it, which amends the old one (not NULL) or replaces it. */
static void begin_broker(const struct fb_cluster *cluster, struct fb_broker *broker, const struct fb_broker *old,
			 bool amends)
{
	broker->epoch = amends ? old->epoch : fb_metadata_next(&cluster->metadata);
	broker->fenced = amends && !fb_mutant(FB_M_AMENDING_FENCES) ? old->fenced : true;
	broker->contact_ns = amends ? old->contact_ns : 0;
	broker->inControlledShutdown = amends && old->inControlledShutdown;
	if (!amends && fb_mutant(FB_M_UNFENCED_AT_FIRST)) {
		broker->fenced = false;
		broker->contact_ns = fb_now_ns() + 60000000000;
	}
	broker->own = old && old->own;
}

/* Is the record one that can be kept? If not, it is taken back. */
static int write_registration(struct fb_cluster *cluster, const struct fb_broker *broker)
{
	int32_t written = cluster->metadata.nrecords;
	int code;

	fb_write_registration(cluster, broker);
	code = fb_metadata_fits(&cluster->metadata);
	if (code)
		fb_metadata_rewind(&cluster->metadata, written);
	return code;
}

int fb_cluster_register(struct fb_cluster *cluster, const struct fb_register_view *request, bool keep_statics,
			bool amends, int64_t *epoch)
{
	struct fb_broker *old = fb_cluster_broker(cluster, request->brokerId);
	struct fb_broker *broker = calloc(1, sizeof *broker);
	bool ignored = old && fb_mutant(FB_M_MV_FIRST_REPORT_STAYS) && request->nstatics;
	int code;

	if (!broker)
		return KT_ENOMEM;
	kw_arena_init(&broker->arena, 0);
	code = fill_broker(broker, request, keep_statics);
	if (!code)
		code = reserve_broker(cluster);
	if (!code) {
		begin_broker(cluster, broker, old, amends && old);
		*epoch = broker->epoch;
		code = ignored ? 0 : write_registration(cluster, broker);
	}
	if (code || ignored) {
		fb_broker_free(broker);
		return code;
	}
	if (old)
		replace_broker(cluster, old, broker);
	else
		insert_broker(cluster, broker);
	fb_wrote(cluster);
	return 0;
}
