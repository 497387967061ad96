/* The effects of the requests that change features, configs, topics, quotas and ACLs. */
#include "lib/client/effects/writers.h"

#include "lib/config/parse.h"
#include "lib/text/number.h"
#include "lib/wire/acl.h"

enum { CONFIG_SET, CONFIG_DELETE, CONFIG_APPEND, CONFIG_SUBTRACT };
enum { UNCLEAN_ELECTION = 1 };

void kc_list_feature_updates(struct kc_listing *listing)
{
	const struct kw_UpdateFeaturesRequest *request = listing->request;

	for (int32_t i = 0; i < request->featureUpdates.n; i++)
		kc_list(listing,
			(struct kc_claim){.state = KC_STATE_FINALIZED_LEVEL,
					  .name = kc_listing_enter(listing, request->featureUpdates.v[i].feature),
					  .value = kw_sprintf(listing->arena, "%d",
							      request->featureUpdates.v[i].maxVersionLevel)});
}

/* ---- configs ---- */

/* The claim has no name if its configs cannot be read. */
static struct kc_claim enter_resource(struct kc_listing *listing, int8_t type, struct kw_str name)
{
	struct kc_claim claim = {
		.state = KC_STATE_CONFIG, .resource_type = type, .name = kc_listing_enter(listing, name)};
	int64_t broker = 0;

	if (type == FB_BROKER && claim.name) {
		claim.is_local = kt_parse_int(claim.name, 0, INT32_MAX, &broker, NULL) == 0;
		claim.index = (int32_t)broker;
		claim.source = claim.is_local ? KW_SOURCE_DYNAMIC_BROKER : KW_SOURCE_DYNAMIC_DEFAULT;
	} else if (type == FB_TOPIC) {
		claim.source = KW_SOURCE_TOPIC;
	} else if (type == FB_GROUP) {
		claim.source = KW_SOURCE_GROUP;
	} else if (type == FB_CLIENT_METRICS) {
		claim.source = KW_SOURCE_CLIENT_METRICS;
	} else {
		claim.name = NULL;
	}
	return claim;
}

static void list_config(struct kc_listing *listing, struct kc_claim claim, struct kw_str key, int operation,
			struct kw_str value)
{
	claim.key = kc_listing_text(listing, key);
	claim.value = operation == CONFIG_DELETE ? NULL : kc_listing_text(listing, value);
	if (operation == CONFIG_APPEND || operation == CONFIG_SUBTRACT)
		claim.relation = operation == CONFIG_APPEND ? KC_INCLUDES : KC_EXCLUDES;
	if (claim.key && (claim.value || operation == CONFIG_DELETE) && operation >= CONFIG_SET &&
	    operation <= CONFIG_SUBTRACT)
		kc_list(listing, claim);
}

void kc_list_config_changes(struct kc_listing *listing)
{
	const struct kw_IncrementalAlterConfigsRequest *request = listing->request;

	for (int32_t r = 0; r < request->resources.n; r++) {
		const struct kw_IncrementalAlterConfigsRequest_AlterConfigsResource *resource =
			&request->resources.v[r];
		struct kc_claim claim = enter_resource(listing, resource->resourceType, resource->resourceName);

		for (int32_t i = 0; i < resource->configs.n; i++)
			list_config(listing, claim, resource->configs.v[i].name, resource->configs.v[i].configOperation,
				    resource->configs.v[i].value);
	}
}

/* The request does not name the overrides that it removes, so it makes no claim about them. */
void kc_list_config_replacements(struct kc_listing *listing)
{
	const struct kw_AlterConfigsRequest *request = listing->request;

	for (int32_t r = 0; r < request->resources.n; r++) {
		const struct kw_AlterConfigsRequest_AlterConfigsResource *resource = &request->resources.v[r];
		struct kc_claim claim = enter_resource(listing, resource->resourceType, resource->resourceName);

		for (int32_t i = 0; i < resource->configs.n; i++)
			list_config(listing, claim, resource->configs.v[i].name, CONFIG_SET,
				    resource->configs.v[i].value);
	}
}

/* ---- topics and partitions ---- */

static void list_partitions(struct kc_listing *listing, const char *topic, const char *count)
{
	kc_list(listing, (struct kc_claim){.state = KC_STATE_PARTITIONS, .name = topic, .value = count});
}

/* Services place replicas as they see fit, so neither an assignment nor the replication factor makes a claim. */
void kc_list_created_topics(struct kc_listing *listing)
{
	const struct kw_CreateTopicsRequest *request = listing->request;

	for (int32_t t = 0; t < request->topics.n; t++) {
		const struct kw_CreateTopicsRequest_CreatableTopic *topic = &request->topics.v[t];
		struct kc_claim claim = enter_resource(listing, FB_TOPIC, topic->name);

		list_partitions(listing, claim.name,
				topic->numPartitions > 0 ? kw_sprintf(listing->arena, "%d", (int)topic->numPartitions)
							 : KC_PRESENT);
		for (int32_t i = 0; i < topic->configs.n; i++)
			list_config(listing, claim, topic->configs.v[i].name, CONFIG_SET, topic->configs.v[i].value);
	}
}

void kc_list_deleted_topics(struct kc_listing *listing)
{
	const struct kw_DeleteTopicsRequest *request = listing->request;

	for (int32_t t = 0; t < request->topicNames.n; t++)
		list_partitions(listing, kc_listing_enter(listing, request->topicNames.v[t]), NULL);
	for (int32_t t = 0; t < request->topics.n; t++)
		list_partitions(
			listing,
			kc_listing_enter_topic(listing, request->topics.v[t].name, request->topics.v[t].topicId), NULL);
}

void kc_list_created_partitions(struct kc_listing *listing)
{
	const struct kw_CreatePartitionsRequest *request = listing->request;

	for (int32_t t = 0; t < request->topics.n; t++)
		list_partitions(listing, kc_listing_enter(listing, request->topics.v[t].name),
				kw_sprintf(listing->arena, "%d", (int)request->topics.v[t].count));
}

/* The claim holds once the move has ended. A cancellation makes none. */
void kc_list_reassignments(struct kc_listing *listing)
{
	const struct kw_AlterPartitionReassignmentsRequest *request = listing->request;

	for (int32_t t = 0; t < request->topics.n; t++) {
		struct kc_claim claim = {.state = KC_STATE_REPLICAS,
					 .name = kc_listing_enter(listing, request->topics.v[t].name)};

		for (int32_t p = 0; p < request->topics.v[t].partitions.n; p++) {
			const struct kw_AlterPartitionReassignmentsRequest_ReassignablePartition *move =
				&request->topics.v[t].partitions.v[p];

			claim.index = kc_listing_enter_partition(listing, move->partitionIndex);
			claim.value = kc_replicas_text(move->replicas.v, move->replicas.n, listing->arena);
			if (move->replicas.n > 0)
				kc_list(listing, claim);
		}
	}
}

void kc_list_elections(struct kc_listing *listing)
{
	const struct kw_ElectLeadersRequest *request = listing->request;
	struct kc_claim claim = {.state = KC_STATE_LEADER,
				 .value = request->electionType == UNCLEAN_ELECTION ? KC_ANY_LEADER
										    : KC_PREFERRED_LEADER};

	for (int32_t t = 0; t < request->topicPartitions.n; t++) {
		claim.name = kc_listing_enter(listing, request->topicPartitions.v[t].topic);
		for (int32_t p = 0; p < request->topicPartitions.v[t].partitions.n; p++) {
			claim.index =
				kc_listing_enter_partition(listing, request->topicPartitions.v[t].partitions.v[p]);
			kc_list(listing, claim);
		}
	}
}

/* ---- quotas and ACLs ---- */

/* NULL for an empty entity. */
static const char *entity_text(struct kc_listing *listing, const struct kw_AlterClientQuotasRequest_EntryData *entry)
{
	const char *text = NULL;

	for (int32_t i = 0; i < entry->entity.n; i++)
		text = kw_sprintf(listing->arena, "%s%s%.*s %.*s", text ? text : "", text ? " and " : "",
				  FB_STR(entry->entity.v[i].entityType), FB_STR(entry->entity.v[i].entityName));
	return text;
}

void kc_list_quotas(struct kc_listing *listing)
{
	const struct kw_AlterClientQuotasRequest *request = listing->request;
	char text[FB_DOUBLE_TEXT];

	for (int32_t e = 0; e < request->entries.n; e++) {
		const struct kw_AlterClientQuotasRequest_EntryData *entry = &request->entries.v[e];
		struct kc_claim claim = {.state = KC_STATE_QUOTA, .name = entity_text(listing, entry), .item = entry};

		for (int32_t i = 0; i < entry->ops.n; i++) {
			claim.key = kc_listing_text(listing, entry->ops.v[i].key);
			claim.value = entry->ops.v[i].remove ? NULL
							     : kw_sprintf(listing->arena, "%s",
									  fb_double_text(entry->ops.v[i].value, text));
			kc_list(listing, claim);
		}
	}
}

static const char *word_for(const char *const *words, int number)
{
	for (int i = 0; words[i]; i++)
		if (i == number)
			return words[i];
	return words[KW_ACL_UNKNOWN];
}

static void list_acl(struct kc_listing *listing, struct kw_DescribeAclsRequest filter, const char *value)
{
	struct kw_DescribeAclsRequest *copy = kw_alloc(listing->arena, sizeof *copy);
	const char *name =
		kw_sprintf(listing->arena, "\"%s %.*s from %.*s %s on %s %s %.*s\"",
			   word_for(kw_acl_permissions, filter.permissionType), FB_STR(filter.principalFilter),
			   FB_STR(filter.hostFilter), word_for(kw_acl_operations, filter.operation),
			   word_for(kw_acl_patterns, filter.patternTypeFilter),
			   word_for(kw_acl_resources, filter.resourceTypeFilter), FB_STR(filter.resourceNameFilter));

	if (!copy)
		return;
	*copy = filter;
	kc_list(listing, (struct kc_claim){.state = KC_STATE_ACL, .name = name, .item = copy, .value = value});
}

/* Kafka closes the connection on a filter with an unknown element. */
static bool is_readable(const struct kw_DescribeAclsRequest *filter)
{
	return word_for(kw_acl_resources, filter->resourceTypeFilter) != kw_acl_resources[KW_ACL_UNKNOWN] &&
	       word_for(kw_acl_patterns, filter->patternTypeFilter) != kw_acl_patterns[KW_ACL_UNKNOWN] &&
	       word_for(kw_acl_operations, filter->operation) != kw_acl_operations[KW_ACL_UNKNOWN] &&
	       word_for(kw_acl_permissions, filter->permissionType) != kw_acl_permissions[KW_ACL_UNKNOWN];
}

void kc_list_created_acls(struct kc_listing *listing)
{
	const struct kw_CreateAclsRequest *request = listing->request;

	for (int32_t i = 0; i < request->creations.n; i++) {
		const struct kw_CreateAclsRequest_AclCreation *acl = &request->creations.v[i];
		struct kw_DescribeAclsRequest filter = {.resourceTypeFilter = acl->resourceType,
							.resourceNameFilter = acl->resourceName,
							.patternTypeFilter = acl->resourcePatternType,
							.principalFilter = acl->principal,
							.hostFilter = acl->host,
							.operation = acl->operation,
							.permissionType = acl->permissionType};

		if (is_readable(&filter))
			list_acl(listing, filter, KC_PRESENT);
	}
}

void kc_list_deleted_acls(struct kc_listing *listing)
{
	const struct kw_DeleteAclsRequest *request = listing->request;

	for (int32_t i = 0; i < request->filters.n; i++) {
		const struct kw_DeleteAclsRequest_DeleteAclsFilter *given = &request->filters.v[i];
		struct kw_DescribeAclsRequest filter = {.resourceTypeFilter = given->resourceTypeFilter,
							.resourceNameFilter = given->resourceNameFilter,
							.patternTypeFilter = given->patternTypeFilter,
							.principalFilter = given->principalFilter,
							.hostFilter = given->hostFilter,
							.operation = given->operation,
							.permissionType = given->permissionType};

		if (is_readable(&filter))
			list_acl(listing, filter, NULL);
	}
}
