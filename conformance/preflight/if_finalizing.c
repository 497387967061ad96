/* Finalizing: the features that it raises, what stands in its way, and the rollback that it ends. */
#include <sys/param.h>

#include "conformance/preflight/conditions.h"

static int16_t current_level(const struct cf_upgrade *upgrade)
{
	return upgrade->snapshot->features.v[FB_METADATA_VERSION];
}

int16_t cf_raised_level(const struct cf_upgrade *upgrade, enum fb_feature feature)
{
	int16_t level = fb_levels_at(upgrade->release, upgrade->release->level).v[feature];

	return current_level(upgrade) > 0 && level > upgrade->snapshot->features.v[feature] ? level : 0;
}

bool cf_awaits_finalizing(const struct cf_upgrade *upgrade)
{
	for (enum fb_feature feature = 0; feature < FB_NFEATURES; feature++)
		if (cf_raised_level(upgrade, feature))
			return true;
	return false;
}

const char *cf_finalize_command(struct cf_upgrade *upgrade)
{
	const char *arguments = "upgrade";

	if (!cf_awaits_finalizing(upgrade))
		return NULL;
	for (enum fb_feature feature = 0; feature < FB_NFEATURES; feature++)
		if (cf_raised_level(upgrade, feature))
			arguments = cf_scratch_text(upgrade, "%s --feature %s=%d", arguments, fb_feature_name(feature),
						    cf_raised_level(upgrade, feature));
	return cf_snapshot_text(upgrade->snapshot, "%s",
				cf_tool_command(upgrade, "kafka-features.sh", NULL, arguments));
}

/* The oldest release in the kit's tables stands for all before it, which lack every feature but metadata.version. */
int cf_oldest_usable_release(const struct cf_snapshot *snapshot)
{
	int oldest = cf_kafka_version(fb_level_name(snapshot->features.v[FB_METADATA_VERSION]));

	for (enum fb_feature feature = FB_METADATA_VERSION + 1; oldest && feature < FB_NFEATURES; feature++) {
		size_t i = 0;

		if (!snapshot->features.v[feature])
			continue;
		while (fb_release_at(i + 1) && fb_release_at(i)->supported[feature].max < snapshot->features.v[feature])
			i++;
		oldest = MAX(oldest, cf_kafka_version(fb_release_at(i)->name));
	}
	return oldest;
}

void cf_if_no_downgrade(struct cf_upgrade *upgrade)
{
	if (current_level(upgrade) > 0 && fb_level_changes_metadata(current_level(upgrade), upgrade->release->level))
		cf_found(upgrade, upgrade->hazard->config, upgrade->snapshot->cluster.resource, NULL);
}

/* Kafka 4.0 cannot convert a quorum. The command is a comment, so that no script of remedies finalizes the upgrade. */
void cf_if_quorum_becomes_dynamic(struct cf_upgrade *upgrade)
{
	struct cf_snapshot *snapshot = upgrade->snapshot;

	if (!snapshot->has_static_quorum || upgrade->version < CF_KAFKA(4, 1, 0) || !cf_awaits_finalizing(upgrade))
		return;
	cf_found(upgrade, upgrade->hazard->config, snapshot->cluster.resource, NULL);
	cf_remedy_command(upgrade, cf_snapshot_text(snapshot, "once every node runs %s", upgrade->to),
			  cf_finalize_command(upgrade));
}

/* No response tells which release such a node registered with, or whether it will come back. The hazard's argument is
 * the node's role. */
void cf_if_node_is_retired(struct cf_upgrade *upgrade)
{
	struct cf_snapshot *snapshot = upgrade->snapshot;
	const char *role = upgrade->hazard->argument;

	CF_EACH (node, snapshot->retired) {
		if (!cf_awaits_finalizing(upgrade) || node->is_controller != (strcmp(role, "controller") == 0))
			continue;
		const char *resource = cf_snapshot_text(snapshot, "%s %d", role, node->id);

		cf_found(upgrade, upgrade->hazard->config, resource, NULL);
		if (!node->is_controller)
			cf_remedy_command(upgrade, "only if it will never return",
					  cf_tool_command(upgrade, "kafka-cluster.sh", "unregister",
							  cf_scratch_text(upgrade, "--id %d", node->id)));
		cf_snapshot_miss_as(snapshot, cf_snapshot_text(snapshot, "%s is registered but offline", resource),
				    resource, "it is offline, so its release and configs are unknown");
	}
}
