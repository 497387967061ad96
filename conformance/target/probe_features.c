#include "conformance/target/probe_features.h"

#include <stdlib.h>
#include <string.h>

#define REPLICAS "share.coordinator.state.topic.replication.factor"
#define MIN_ISR "share.coordinator.state.topic.min.isr"

enum { KAFKA_REPLICAS = 3, FIRST_STABLE_VERSION = 1 };

void cf_add_feature_settings(struct cf_target *target)
{
	int min, max, level;
	json_t *feature;
	size_t i;

	json_array_foreach (json_object_get(target->apis, "supportedFeatures"), i, feature) {
		const char *name = cf_text(feature, "name");

		cf_feature(target->apis, name, &min, &max, &level);
		json_object_set_new(target->settings, name, json_sprintf("%d", level < 0 ? 0 : level));
	}
}

static bool lists(const struct cf_target *target, int api, int version)
{
	int min, max;

	return cf_target_lists(target->apis, api, &min, &max) && max >= version;
}

/* A Kafka that cannot create its state topic lets members join, but never gives them a partition. Only a broker with a
 * share coordinator has that topic. */
static const char *find_obstacle(const struct cf_target *target)
{
	const char *replicas = cf_text(target->settings, REPLICAS);

	if (!lists(target, KW_API_ShareGroupHeartbeat, FIRST_STABLE_VERSION) ||
	    !lists(target, KW_API_ShareFetch, FIRST_STABLE_VERSION) ||
	    !lists(target, KW_API_ShareAcknowledge, FIRST_STABLE_VERSION))
		return "ApiVersions does not list ShareGroupHeartbeat, ShareFetch and ShareAcknowledge";
	if (strcmp(cf_text(target->settings, "share.version"), "0") == 0)
		return "the feature share.version is 0; raise it to 1 with kafka-features.sh";
	if (!lists(target, KW_API_InitializeShareGroupState, 0))
		return NULL;
	if (strtol(replicas, NULL, 10) > target->brokers)
		return "too few brokers for __share_group_state; set " REPLICAS "=1 and " MIN_ISR "=1";
	if (target->settings_denied && target->brokers < KAFKA_REPLICAS)
		return "there may be too few brokers for __share_group_state; grant DescribeConfigs on the cluster, "
		       "so that " REPLICAS " can be read";
	return NULL;
}

void cf_probe_share_groups(struct cf_target *target)
{
	struct cf_ability *ability = &target->can[CF_CAN_SHARE_GROUPS];
	const char *obstacle = find_obstacle(target);

	ability->present = !obstacle;
	snprintf(ability->evidence, sizeof ability->evidence, "%s",
		 obstacle ? obstacle : "ApiVersions lists the APIs of share groups");
}
