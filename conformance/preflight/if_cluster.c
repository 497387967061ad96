/* Conditions on the cluster's quorum and feature levels. */
#include "conformance/preflight/conditions.h"
#include "lib/config/mvrules.h"

static void found_in_cluster(struct cf_upgrade *upgrade, const char *detail)
{
	cf_found(upgrade, upgrade->hazard->config, upgrade->snapshot->cluster.resource, detail);
}

/* 0 with ZooKeeper, and before Kafka 3.3. */
static int16_t current_level(const struct cf_upgrade *upgrade)
{
	return upgrade->snapshot->features.v[FB_METADATA_VERSION];
}

void cf_if_zookeeper(struct cf_upgrade *upgrade)
{
	if (upgrade->snapshot->uses_zookeeper)
		found_in_cluster(upgrade, NULL);
}

void cf_if_old_metadata_version(struct cf_upgrade *upgrade)
{
	struct cf_snapshot *snapshot = upgrade->snapshot;
	int16_t level = current_level(upgrade), oldest = upgrade->release->supported[FB_METADATA_VERSION].min;

	if (snapshot->uses_zookeeper || !snapshot->version || level >= oldest)
		return;
	if (snapshot->version < cf_kafka_version(fb_level_name(oldest))) {
		found_in_cluster(upgrade, "the running release cannot raise it; upgrade to 3.9 first");
		return;
	}
	found_in_cluster(upgrade,
			 cf_snapshot_text(snapshot, "it is %s, and must be at least %s",
					  level > 0 ? fb_level_name(level) : "not finalized", fb_level_name(oldest)));
	cf_remedy_command(upgrade, NULL,
			  cf_tool_command(upgrade, "kafka-features.sh", NULL,
					  cf_scratch_text(upgrade, "upgrade --metadata %s", fb_level_name(oldest))));
}

void cf_if_voters_missing(struct cf_upgrade *upgrade)
{
	const char *name = upgrade->hazard->config;

	CF_EACH (node, upgrade->snapshot->nodes) {
		if (!upgrade->snapshot->has_static_quorum || !node->is_controller || !node->file_lacks_voters)
			continue;
		cf_found(upgrade, name, node->properties.resource, NULL);
		if (upgrade->snapshot->voters)
			cf_remedy_set(upgrade, &node->properties, name, upgrade->snapshot->voters);
	}
}

/* The restart of a cluster's only controller is an outage in any case. */
void cf_if_quorum_has_no_spare_voter(struct cf_upgrade *upgrade)
{
	struct cf_snapshot *snapshot = upgrade->snapshot;
	const char *behind = "";
	int voters = 0, caught_up = 0;

	CF_EACH (node, snapshot->nodes) {
		voters += node->is_voter;
		caught_up += node->is_caught_up;
		if (node->is_voter && !node->is_caught_up)
			behind = cf_snapshot_text(snapshot, "%s; voter %d is down or behind", behind, node->id);
	}
	int majority = voters / 2 + 1;

	if (voters > 1 && caught_up <= majority)
		found_in_cluster(upgrade,
				 cf_snapshot_text(snapshot, "%d of %d voters are caught up, and a majority needs %d%s",
						  caught_up, voters, majority, behind));
}

void cf_if_early_jbod(struct cf_upgrade *upgrade)
{
	const struct fb_configdef *def = fb_configdef_find(upgrade->target, FB_BROKER, kw_str(upgrade->hazard->config));

	CF_EACH (node, upgrade->snapshot->nodes) {
		struct cf_resolved dirs = cf_node_resolve(upgrade->snapshot, node, def->name);
		const char *message;

		if (node->is_broker && dirs.value && current_level(upgrade) > 0 &&
		    !cf_is_explained(upgrade, def->name, NULL) &&
		    !fb_mv_check(def, current_level(upgrade), kw_str(dirs.value), &upgrade->snapshot->arena, &message))
			cf_found_setting(upgrade, dirs.layer, def->name);
	}
}

void cf_if_transactions_span_brokers(struct cf_upgrade *upgrade)
{
	if (cf_snapshot_count_brokers(upgrade->snapshot) > 1 &&
	    cf_snapshot_find_topic(upgrade->snapshot, "__transaction_state"))
		found_in_cluster(upgrade, NULL);
}
