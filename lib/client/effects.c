/* The table of requests that change state, and the claims that follow from each. read_back.c checks them. */
#include "lib/client/effects.h"

#include <string.h>

#include "lib/config/configdef.h"
#include "lib/text/number.h"

enum { CONFIG_SET = 0, CONFIG_DELETE = 1, UNCLEAN_ELECTION = 1 };

void kc_effects_add(struct kc_effects *effects, struct kc_claim claim, struct kw_arena *arena)
{
	if (effects->n == effects->capacity) {
		size_t capacity = 2 * effects->capacity + 1;
		struct kc_effect *grown = kw_alloc(arena, capacity * sizeof *grown);

		if (!grown)
			return;
		if (effects->n > 0)
			memcpy(grown, effects->v, effects->n * sizeof *grown);
		effects->v = grown;
		effects->capacity = capacity;
	}
	effects->v[effects->n++] = (struct kc_effect){.claim = claim};
}

static const char *text_of(struct kw_str text, struct kw_arena *arena)
{
	return text.n > 0 ? kw_strndup(arena, text.s, (size_t)text.n) : "";
}

static void of_feature_updates(const void *body, struct kw_arena *arena, struct kc_effects *effects)
{
	const struct kw_UpdateFeaturesRequest *request = body;

	effects->is_validation = request->validateOnly;
	for (int32_t i = 0; i < request->featureUpdates.n; i++) {
		struct kc_claim claim = {.state = KC_STATE_FINALIZED_LEVEL,
					 .name = text_of(request->featureUpdates.v[i].feature, arena),
					 .value =
						 kw_sprintf(arena, "%d", request->featureUpdates.v[i].maxVersionLevel)};

		kc_effects_add(effects, claim, arena);
	}
}

/* The result of APPEND and SUBTRACT depends on the earlier value, so they make no claim. */
static void of_resource(const struct kw_IncrementalAlterConfigsRequest_AlterConfigsResource *resource,
			struct kw_arena *arena, struct kc_effects *effects)
{
	struct kc_claim claim = {.state = KC_STATE_CONFIG,
				 .resource_type = resource->resourceType,
				 .name = text_of(resource->resourceName, arena),
				 .source = KC_SOURCE_TOPIC};
	int64_t broker = 0;

	if (resource->resourceType == FB_BROKER && claim.name) {
		claim.is_local = kt_parse_int(claim.name, 0, INT32_MAX, &broker, NULL) == 0;
		claim.index = (int32_t)broker;
		claim.source = claim.is_local ? KC_SOURCE_BROKER : KC_SOURCE_BROKER_DEFAULT;
	} else if (resource->resourceType != FB_TOPIC) {
		return;
	}
	for (int32_t i = 0; i < resource->configs.n; i++) {
		const struct kw_IncrementalAlterConfigsRequest_AlterableConfig *config = &resource->configs.v[i];

		claim.key = text_of(config->name, arena);
		claim.value = config->configOperation == CONFIG_SET ? text_of(config->value, arena) : NULL;
		if (config->configOperation == CONFIG_SET || config->configOperation == CONFIG_DELETE)
			kc_effects_add(effects, claim, arena);
	}
}

static void of_config_changes(const void *body, struct kw_arena *arena, struct kc_effects *effects)
{
	const struct kw_IncrementalAlterConfigsRequest *request = body;

	effects->is_validation = request->validateOnly;
	for (int32_t i = 0; i < request->resources.n; i++)
		of_resource(&request->resources.v[i], arena, effects);
}

/* The claim holds once the move has ended. A cancellation makes none. */
static void of_reassignments(const void *body, struct kw_arena *arena, struct kc_effects *effects)
{
	const struct kw_AlterPartitionReassignmentsRequest *request = body;

	for (int32_t t = 0; t < request->topics.n; t++) {
		struct kc_claim claim = {.state = KC_STATE_REPLICAS, .name = text_of(request->topics.v[t].name, arena)};

		for (int32_t p = 0; p < request->topics.v[t].partitions.n; p++) {
			const struct kw_AlterPartitionReassignmentsRequest_ReassignablePartition *move =
				&request->topics.v[t].partitions.v[p];

			claim.index = move->partitionIndex;
			claim.value = kc_replicas_text(move->replicas.v, move->replicas.n, arena);
			if (move->replicas.n > 0)
				kc_effects_add(effects, claim, arena);
		}
	}
}

static void of_elections(const void *body, struct kw_arena *arena, struct kc_effects *effects)
{
	const struct kw_ElectLeadersRequest *request = body;
	struct kc_claim claim = {.state = KC_STATE_LEADER,
				 .value = request->electionType == UNCLEAN_ELECTION ? KC_ANY_LEADER
										    : KC_PREFERRED_LEADER};

	for (int32_t t = 0; t < request->topicPartitions.n; t++) {
		claim.name = text_of(request->topicPartitions.v[t].topic, arena);
		for (int32_t p = 0; p < request->topicPartitions.v[t].partitions.n; p++) {
			claim.index = request->topicPartitions.v[t].partitions.v[p];
			kc_effects_add(effects, claim, arena);
		}
	}
}

/* Each kind of claim has its reading API in claim.c. */
static const struct {
	int api;
	void (*list_effects)(const void *request, struct kw_arena *arena, struct kc_effects *effects);
} writers[] = {
	{KW_API_UpdateFeatures, of_feature_updates},		/* the levels in ApiVersions */
	{KW_API_IncrementalAlterConfigs, of_config_changes},	/* the values and sources in DescribeConfigs */
	{KW_API_AlterPartitionReassignments, of_reassignments}, /* the replicas in Metadata */
	{KW_API_ElectLeaders, of_elections},			/* the leaders in Metadata */
};

void kc_effects_of(int api, const void *request, struct kw_arena *arena, struct kc_effects *effects)
{
	*effects = (struct kc_effects){0};
	for (size_t i = 0; i < sizeof writers / sizeof *writers; i++)
		if (writers[i].api == api)
			writers[i].list_effects(request, arena, effects);
}
