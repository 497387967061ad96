#include "fakebroker/config/inherited.h"

#include "fakebroker/base/mutants.h"
#include "fakebroker/config/effective.h"
#include "fakebroker/config/mutant_values.h"
#include "lib/config/parse.h"

static bool statics_are_known(const struct fb_inheritance *query, const struct fb_broker_view *broker)
{
	return broker->reported || (broker->foretold && fb_level_keeps_statics(query->cluster, query->level));
}

static const char *with_origin(const struct fb_inheritance *query, const char *message,
			       const struct fb_value_origin *origin, const struct fb_broker_view *broker)
{
	if (!message)
		return "out of memory";
	if (origin->source == FB_SRC_DYNAMIC_DEFAULT)
		return kw_sprintf(query->arena, "%s (inherited from the cluster-wide %.*s)", message,
				  FB_STR(origin->name));
	if (!broker || origin->source == FB_SRC_DEFAULT)
		return message;
	return kw_sprintf(query->arena, "%s (inherited from %.*s of broker %d)", message, FB_STR(origin->name),
			  broker->id);
}

struct fb_inherited fb_inherit(const struct fb_inheritance *query, const struct fb_broker_view *broker)
{
	const struct fb_cluster_view *cluster = query->cluster;
	struct fb_layers layers = {.configs = cluster->configs,
				   .node = broker ? broker->id : cluster->controllerId,
				   .static_node = cluster->controllerId,
				   .pending = query->pending,
				   .npending = query->npending};
	struct fb_inherited found = {0};
	struct fb_value_origin origin;
	const char *message;

	if (broker && statics_are_known(query, broker)) {
		layers.is_reported = true;
		layers.reported = broker->statics;
		layers.nreported = broker->nstatics;
	}
	found.value = fb_inherited_value(&layers, query->def, query->arena, &origin);
	found.source = origin.source;
	if (found.value.n >= 0 && !query->def->sensitive &&
	    !fb_level_check(query->def, query->level, found.value, query->arena, &message))
		found.violation = with_origin(query, message, &origin, broker);
	return found;
}

size_t fb_invalid_inherited(const struct fb_inheritance *query, struct fb_inherited **found)
{
	size_t nbrokers = fb_mutant(FB_M_MV_INHERITS_FROM_CONTROLLER) ? 0 : query->cluster->nbrokers, n = 0;

	*found = kw_alloc(query->arena, (nbrokers + 1) * sizeof **found);
	for (size_t i = 0; *found && (i < nbrokers || i == 0); i++) {
		struct fb_inherited value = fb_inherit(query, nbrokers ? &query->cluster->brokers[i] : NULL);
		size_t same = 0;

		while (same < n && !kw_str_eq((*found)[same].value, value.value))
			same++;
		if (value.violation && same == n)
			(*found)[n++] = value;
	}
	return n;
}

struct kw_str fb_first_heir(const struct fb_inheritance *query)
{
	const struct fb_cluster_view *cluster = query->cluster;

	for (size_t i = 0; i < cluster->ntopics; i++)
		if (fb_configs_dynamic(cluster->configs, FB_TOPIC, cluster->topics[i], kw_str(query->def->name)).n < 0)
			return cluster->topics[i];
	return KW_NULL_STR;
}
