#include "conformance/suite/access.h"

#include <stdio.h>
#include <string.h>

#include "lib/wire/fields.h"

/* The schema says which fields name a topic, a group or a transactional id. For the cluster, `name` is the path of a
 * field whose presence makes the rule apply. */
static const struct cf_access rules[] = {
	{KW_API_Produce, CF_TOPIC, NULL, "Write", true},
	{KW_API_Produce, CF_TOPIC_ID, NULL, "Write", true},
	{KW_API_Produce, CF_TRANSACTIONAL_ID, NULL, "Write", true},
	{KW_API_Fetch, CF_TOPIC, NULL, "Read", false},
	{KW_API_Fetch, CF_TOPIC_ID, NULL, "Read", false},
	{KW_API_ListOffsets, CF_TOPIC, NULL, "Describe", false},
	{KW_API_OffsetForLeaderEpoch, CF_TOPIC, NULL, "Describe", false},
	{KW_API_DescribeProducers, CF_TOPIC, NULL, "Read", false},
	{KW_API_Metadata, CF_TOPIC, NULL, "Describe", false},
	{KW_API_CreateTopics, CF_TOPIC, NULL, "Create", true},
	{KW_API_CreatePartitions, CF_TOPIC, NULL, "Alter", true},
	{KW_API_AlterPartitionReassignments, CF_TOPIC, NULL, "Describe", true},
	{KW_API_AlterPartitionReassignments, CF_CLUSTER, "", "Alter", false},
	{KW_API_DeleteTopics, CF_TOPIC, NULL, "Delete", true},
	{KW_API_DeleteTopics, CF_TOPIC_ID, NULL, "Delete", true},
	{KW_API_DeleteRecords, CF_TOPIC, NULL, "Delete", true},
	{KW_API_InitProducerId, CF_TRANSACTIONAL_ID, NULL, "Write", true},
	{KW_API_AddPartitionsToTxn, CF_TRANSACTIONAL_ID, NULL, "Write", true},
	{KW_API_AddPartitionsToTxn, CF_TOPIC, NULL, "Write", true},
	{KW_API_AddPartitionsToTxn, CF_CLUSTER, "transactions", "ClusterAction", false},
	{KW_API_AddOffsetsToTxn, CF_TRANSACTIONAL_ID, NULL, "Write", true},
	{KW_API_AddOffsetsToTxn, CF_GROUP, NULL, "Read", true},
	{KW_API_TxnOffsetCommit, CF_TRANSACTIONAL_ID, NULL, "Write", true},
	{KW_API_TxnOffsetCommit, CF_GROUP, NULL, "Read", true},
	{KW_API_EndTxn, CF_TRANSACTIONAL_ID, NULL, "Write", true},
	{KW_API_DescribeTransactions, CF_TRANSACTIONAL_ID, NULL, "Describe", false},
	{KW_API_WriteTxnMarkers, CF_TOPIC, NULL, "Write", true},
	{KW_API_WriteTxnMarkers, CF_CLUSTER, "", "ClusterAction", false},
	{KW_API_OffsetCommit, CF_GROUP, NULL, "Read", true},
	{KW_API_OffsetFetch, CF_GROUP, NULL, "Describe", false},
	{KW_API_OffsetDelete, CF_GROUP, NULL, "Delete", true},
	{KW_API_JoinGroup, CF_GROUP, NULL, "Read", true},
	{KW_API_SyncGroup, CF_GROUP, NULL, "Read", true},
	{KW_API_Heartbeat, CF_GROUP, NULL, "Read", true},
	{KW_API_LeaveGroup, CF_GROUP, NULL, "Read", true},
	{KW_API_ConsumerGroupHeartbeat, CF_GROUP, NULL, "Read", true},
	{KW_API_ConsumerGroupDescribe, CF_GROUP, NULL, "Describe", false},
	{KW_API_DescribeGroups, CF_GROUP, NULL, "Describe", false},
	{KW_API_DeleteGroups, CF_GROUP, NULL, "Delete", true},
	{KW_API_ShareGroupHeartbeat, CF_GROUP, NULL, "Read", true},
	{KW_API_ShareGroupDescribe, CF_GROUP, NULL, "Describe", false},
	{KW_API_ShareFetch, CF_GROUP, NULL, "Read", true},
	{KW_API_ShareFetch, CF_TOPIC_ID, NULL, "Read", false},
	{KW_API_ShareAcknowledge, CF_GROUP, NULL, "Read", true},
	{KW_API_ShareAcknowledge, CF_TOPIC_ID, NULL, "Read", false},
	{KW_API_DescribeShareGroupOffsets, CF_GROUP, NULL, "Describe", false},
	{KW_API_AlterShareGroupOffsets, CF_GROUP, NULL, "Read", true},
	{KW_API_DeleteShareGroupOffsets, CF_GROUP, NULL, "Delete", true},
	{KW_API_AlterClientQuotas, CF_CLUSTER, "", "AlterConfigs", true},
	{KW_API_BrokerRegistration, CF_CLUSTER, "", "ClusterAction", true},
	{KW_API_BrokerHeartbeat, CF_CLUSTER, "", "ClusterAction", true},
};

const char *cf_resource_name(enum cf_resource resource)
{
	static const char *const names[] = {"Topic", "Topic", "Group", "TransactionalId", "Cluster"};

	return names[resource];
}

static bool starts_with(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

bool cf_has_topic_characters(const char *name)
{
	static const char valid[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";

	return *name && !name[strspn(name, valid)];
}

bool cf_is_legal_topic_name(const char *name)
{
	enum { LENGTH_MAX = 249 };

	return cf_has_topic_characters(name) && strlen(name) <= LENGTH_MAX && strcmp(name, ".") != 0 &&
	       strcmp(name, "..") != 0;
}

bool cf_is_config_type(json_int_t type)
{
	return __builtin_popcountll((uint64_t)type) == 1;
}

bool cf_api_is_read_only(int api)
{
	switch (api) {
	case KW_API_ApiVersions:
	case KW_API_ConsumerGroupDescribe:
	case KW_API_DescribeAcls:
	case KW_API_DescribeClientQuotas:
	case KW_API_DescribeCluster:
	case KW_API_DescribeConfigs:
	case KW_API_DescribeDelegationToken:
	case KW_API_DescribeGroups:
	case KW_API_DescribeLogDirs:
	case KW_API_DescribeProducers:
	case KW_API_DescribeQuorum:
	case KW_API_DescribeShareGroupOffsets:
	case KW_API_DescribeTopicPartitions:
	case KW_API_DescribeTransactions:
	case KW_API_DescribeUserScramCredentials:
	case KW_API_Fetch:
	case KW_API_FindCoordinator:
	case KW_API_ListConfigResources:
	case KW_API_ListGroups:
	case KW_API_ListOffsets:
	case KW_API_ListPartitionReassignments:
	case KW_API_ListTransactions:
	case KW_API_Metadata:
	case KW_API_OffsetFetch:
	case KW_API_OffsetForLeaderEpoch:
	case KW_API_SaslAuthenticate:
	case KW_API_SaslHandshake:
	case KW_API_ShareGroupDescribe:
	case KW_API_StreamsGroupDescribe:
		return true;
	default:
		return false;
	}
}

bool cf_api_changes_offsets(int api)
{
	switch (api) {
	case KW_API_AddOffsetsToTxn:
	case KW_API_AlterShareGroupOffsets:
	case KW_API_DeleteGroups:
	case KW_API_DeleteShareGroupOffsets:
	case KW_API_OffsetCommit:
	case KW_API_OffsetDelete:
	case KW_API_TxnOffsetCommit:
		return true;
	default:
		return false;
	}
}

/* Metadata can create topics, and a follower's Fetch can move the high watermark. */
static bool writes(const struct cf_access *rule, json_t *body)
{
	if (rule->api == KW_API_Metadata)
		return !json_is_false(json_object_get(body, "allowAutoTopicCreation"));
	if (rule->api == KW_API_Fetch)
		return cf_integer(body, "replicaId",
				  cf_integer(json_object_get(body, "replicaState"), "replicaId", -1)) >= 0;
	return rule->writes && !cf_flag(body, "validateOnly");
}

static json_t *resource_names(const struct cf_access *rule, json_t *body)
{
	static const enum kw_entity entities[] = {[CF_TOPIC] = KW_ENTITY_TOPIC,
						  [CF_TOPIC_ID] = KW_ENTITY_TOPIC_ID,
						  [CF_GROUP] = KW_ENTITY_GROUP,
						  [CF_TRANSACTIONAL_ID] = KW_ENTITY_TRANSACTIONAL_ID,
						  [CF_CLUSTER] = KW_ENTITY_NONE};

	if (rule->name)
		return cf_collect(body, rule->name);
	return kw_json_entities(kw_request(rule->api), body, entities[rule->resource]);
}

static void apply_rule(const struct cf_access *rule, json_t *body, cf_access_fn *visit, void *arg)
{
	json_t *names = resource_names(rule, body), *name;
	struct cf_access access = *rule;
	size_t i;

	access.writes = writes(rule, body);
	access.name = "";
	json_array_foreach (names, i, name) {
		if (rule->resource != CF_CLUSTER)
			access.name = json_is_string(name) ? json_string_value(name) : "(not UTF-8)";
		visit(arg, &access);
	}
	json_decref(names);
}

static struct cf_access config_access(int api, json_int_t type, const char *name, json_t *request)
{
	struct cf_access access = {api, CF_CLUSTER, "", "DescribeConfigs", false};

	if (type == CF_CONFIG_TOPIC || type == CF_CONFIG_GROUP) {
		access.resource = type == CF_CONFIG_TOPIC ? CF_TOPIC : CF_GROUP;
		access.name = name;
	}
	if (api != KW_API_DescribeConfigs) {
		access.operation = "AlterConfigs";
		access.writes = !cf_flag(request, "validateOnly") && cf_is_config_type(type);
	}
	return access;
}

/* A downgrade can destroy metadata, so validateOnly is not trusted with one. */
static bool is_harmless_validation(json_t *body)
{
	enum { SAFE_DOWNGRADE = 2, UNSAFE_DOWNGRADE = 3 };
	json_t *update;
	size_t i;

	json_array_foreach (json_object_get(body, "featureUpdates"), i, update) {
		json_int_t type = cf_integer(update, "upgradeType", 0);

		if (type == SAFE_DOWNGRADE || type == UNSAFE_DOWNGRADE)
			return false;
	}
	return cf_flag(body, "validateOnly");
}

void cf_request_access(int api, json_t *body, cf_access_fn *visit, void *arg)
{
	bool known = cf_api_is_read_only(api);
	json_t *resource;
	size_t i;

	if (api == KW_API_AlterConfigs || api == KW_API_IncrementalAlterConfigs || api == KW_API_DescribeConfigs) {
		json_array_foreach (json_object_get(body, "resources"), i, resource) {
			struct cf_access access = config_access(api, cf_integer(resource, "resourceType", 0),
								cf_text(resource, "resourceName"), body);

			visit(arg, &access);
		}
		return;
	}
	for (i = 0; i < sizeof rules / sizeof *rules; i++) {
		if (rules[i].api == api) {
			known = true;
			apply_rule(&rules[i], body, visit, arg);
		}
	}
	if (!known)
		visit(arg, &(struct cf_access){api, CF_CLUSTER, "", "Alter",
					       api != KW_API_UpdateFeatures || !is_harmless_validation(body)});
}

/* ---- cases ---- */

void cf_config_access(int api, json_t *args, cf_access_fn *visit, void *arg)
{
	const char *resource = cf_text(args, "resource"), *colon = strchr(resource, ':');
	int type = CF_CONFIG_BROKER;
	struct cf_access access;

	if (starts_with(resource, "topic:"))
		type = CF_CONFIG_TOPIC;
	else if (starts_with(resource, "group:"))
		type = CF_CONFIG_GROUP;
	access = config_access(api, type, colon ? colon + 1 : "", args);
	visit(arg, &access);
}

/* No harmless request shows that UpdateFeatures honors validateOnly, and a new level may be irreversible. The names of
 * Kafka's features end in ".version". */
static bool may_move_level(json_t *args)
{
	json_t *update;
	size_t i;

	json_array_foreach (json_object_get(json_object_get(args, "body"), "featureUpdates"), i, update)
		if (strstr(cf_text(update, "feature"), ".version") &&
		    strcmp(cf_text(update, "maxVersionLevel"), "$level") != 0)
			return true;
	return json_object_get(args, "rules") != NULL;
}

void cf_send_access(json_t *args, cf_access_fn *visit, void *arg)
{
	int api = kw_api_key(cf_text(args, "api"));

	if (api == KW_API_UpdateFeatures && may_move_level(args))
		visit(arg, &(struct cf_access){api, CF_CLUSTER, "", "Alter", true});
	else if (api >= 0)
		cf_request_access(api, json_object_get(args, "body"), visit, arg);
}

const char *cf_group_of(json_t *args)
{
	return *cf_text(args, "group") ? cf_text(args, "group") : "$run";
}

static void step_access(const struct cf_step *step, cf_access_fn *visit, void *arg)
{
	/* Threads share the case, so its reference counts must not change. */
	json_t *args = json_deep_copy(step->args);

	for (const struct cf_access *rule = step->verb->accesses; rule && rule->operation; rule++)
		apply_rule(rule, args, visit, arg);
	if (step->verb->more_accesses)
		step->verb->more_accesses(args, visit, arg);
	json_decref(args);
}

void cf_case_access(const struct cf_case *cas, cf_access_fn *visit, void *arg)
{
	for (size_t i = 0; i < json_object_size(cas->topics); i++) {
		visit(arg, &(struct cf_access){KW_API_CreateTopics, CF_TOPIC, "$run", "Create", true});
		visit(arg, &(struct cf_access){KW_API_DescribeConfigs, CF_TOPIC, "$run", "DescribeConfigs", false});
		visit(arg, &(struct cf_access){KW_API_DeleteTopics, CF_TOPIC, "$run", "Delete", true});
	}
	for (size_t i = 0; i < cas->steps.n; i++)
		step_access(&cas->steps.v[i], visit, arg);
	for (size_t i = 0; i < cas->cleanup.n; i++)
		step_access(&cas->cleanup.v[i], visit, arg);
}

static void add_api(void *set, const struct cf_access *access)
{
	if (access->api >= 0 && access->api < KC_API_KEYS)
		((struct cf_api_set *)set)->has[access->api] = true;
}

struct cf_api_set cf_case_apis(const struct cf_case *cas)
{
	struct cf_api_set set = {0};

	cf_case_access(cas, add_api, &set);
	return set;
}

struct cf_api_set cf_case_step_apis(const struct cf_case *cas)
{
	struct cf_api_set set = {0};

	for (size_t i = 0; i < cas->steps.n; i++)
		step_access(&cas->steps.v[i], add_api, &set);
	return set;
}

static void find_cluster_write(void *found, const struct cf_access *access)
{
	*(bool *)found |= access->writes && access->resource == CF_CLUSTER;
}

bool cf_case_changes_cluster(const struct cf_case *cas)
{
	bool found = false;

	cf_case_access(cas, find_cluster_write, &found);
	return found;
}

static void find_other_write(void *found, const struct cf_access *access)
{
	*(bool *)found |= access->writes && access->resource == CF_CLUSTER && access->api != KW_API_UpdateFeatures;
}

bool cf_case_changes_only_levels(const struct cf_case *cas)
{
	bool found = false;

	cf_case_access(cas, find_other_write, &found);
	return !found;
}
