/* When finalizing enables eligible leader replicas (ELR, KIP-966), the active controller deletes each broker's dynamic
 * min.insync.replicas. If the cluster has no dynamic default, it sets one to its own static value, which then overrides
 * the brokers' files. Any controller can be the active one. */
#include <inttypes.h>
#include <sys/param.h>

#include "conformance/preflight/conditions.h"

#define MIN_ISR "min.insync.replicas"

enum { DEFAULT_MIN_ISR = 1 };

/* The values that the cluster may have after finalizing. */
struct outcome {
	int64_t lowest, highest; /* by the controllers that are known */
	bool is_certain;	 /* all are known */
};

static bool enables_elr(const struct cf_upgrade *upgrade)
{
	return !upgrade->snapshot->features.v[FB_ELR_VERSION] &&
	       fb_levels_at(upgrade->release, upgrade->release->level).v[FB_ELR_VERSION];
}

static struct outcome outcome_of(const struct cf_snapshot *snapshot)
{
	const struct cf_setting *cluster = cf_layer_find(&snapshot->cluster, MIN_ISR);
	struct outcome outcome = {INT64_MAX, 0, true};

	if (cluster) {
		outcome.lowest = outcome.highest = cf_value_number(cluster->value, DEFAULT_MIN_ISR);
		return outcome;
	}
	CF_EACH (node, snapshot->nodes) {
		const struct cf_setting *own = cf_layer_find(&node->properties, MIN_ISR);

		if (!node->is_controller)
			continue;
		if (own ? !own->value : !node->is_known) {
			outcome.is_certain = false;
			continue;
		}
		int64_t value = cf_value_number(own ? own->value : NULL, DEFAULT_MIN_ISR);

		outcome.lowest = MIN(outcome.lowest, value);
		outcome.highest = MAX(outcome.highest, value);
	}
	outcome.is_certain &= outcome.highest > 0;
	return outcome;
}

/* 0 if the node is no broker, or is not known. */
static int64_t current_value(const struct cf_snapshot *snapshot, const struct cf_server *node)
{
	if (!node->is_broker || !node->is_known)
		return 0;
	return cf_value_number(cf_node_resolve(snapshot, node, MIN_ISR).value, DEFAULT_MIN_ISR);
}

/* Whether a cluster value would raise a broker's, and leave a topic that inherits it without a replica to spare. */
static bool endangers_writes(const struct cf_snapshot *snapshot, int64_t value)
{
	bool raises = false;

	CF_EACH (node, snapshot->nodes)
		raises |= node->is_broker && current_value(snapshot, node) < value;
	CF_EACH (topic, snapshot->topics)
		if (raises && topic->replicas <= value && !cf_layer_find(&topic->configs, MIN_ISR))
			return true;
	return false;
}

/* `next` is 0 if it is unknown. The remedy takes the highest of the brokers' values, so that no guarantee is lost. */
static void report(struct cf_upgrade *upgrade, const struct cf_server *broker, int64_t next)
{
	struct cf_snapshot *snapshot = upgrade->snapshot;
	int64_t now = current_value(snapshot, broker), highest = 0;

	cf_found(upgrade, MIN_ISR, broker->properties.resource,
		 next ? cf_snapshot_text(snapshot, "%" PRId64 " becomes %" PRId64, now, next)
		      : cf_snapshot_text(snapshot, "%" PRId64 " becomes 1 unless the controllers' files set it too",
					 now));
	CF_EACH (node, snapshot->nodes)
		highest = MAX(highest, current_value(snapshot, node));
	const char *value = cf_snapshot_text(snapshot, "%" PRId64, highest);

	if (endangers_writes(snapshot, highest))
		cf_remedy_set_later(upgrade,
				    "the brokers differ, and their highest value would stop writes to "
				    "some topics during a restart; choose one",
				    &snapshot->cluster, MIN_ISR, value);
	else
		cf_remedy_set(upgrade, &snapshot->cluster, MIN_ISR, value);
}

void cf_if_min_isr_falls(struct cf_upgrade *upgrade)
{
	struct outcome outcome = outcome_of(upgrade->snapshot);

	CF_EACH (node, upgrade->snapshot->nodes)
		if (enables_elr(upgrade) && current_value(upgrade->snapshot, node) > outcome.lowest)
			report(upgrade, node, outcome.lowest);
}

void cf_if_min_isr_may_fall(struct cf_upgrade *upgrade)
{
	struct outcome outcome = outcome_of(upgrade->snapshot);

	CF_EACH (node, upgrade->snapshot->nodes) {
		int64_t now = current_value(upgrade->snapshot, node);

		if (enables_elr(upgrade) && !outcome.is_certain && now > DEFAULT_MIN_ISR && now <= outcome.lowest)
			report(upgrade, node, 0);
	}
}

void cf_if_min_isr_rises(struct cf_upgrade *upgrade)
{
	struct outcome outcome = outcome_of(upgrade->snapshot);

	CF_EACH (node, upgrade->snapshot->nodes) {
		int64_t now = current_value(upgrade->snapshot, node);

		if (enables_elr(upgrade) && now && now <= outcome.lowest && now < outcome.highest &&
		    !cf_is_explained(upgrade, MIN_ISR, node->properties.resource))
			report(upgrade, node, outcome.highest);
	}
}

void cf_if_elr_is_enabled(struct cf_upgrade *upgrade)
{
	if (enables_elr(upgrade))
		cf_found(upgrade, upgrade->hazard->config, upgrade->snapshot->cluster.resource, NULL);
}

void cf_if_min_isr_above_one(struct cf_upgrade *upgrade)
{
	CF_EACH (layer, &upgrade->snapshot->cluster) {
		const struct cf_setting *setting = cf_layer_find(layer, MIN_ISR);

		if (setting && cf_value_number(setting->value, 0) > DEFAULT_MIN_ISR)
			cf_found_setting(upgrade, layer, MIN_ISR);
	}
}
