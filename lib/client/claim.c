#include "lib/client/claim.h"

#include <string.h>

#include "lib/config/parse.h"
#include "lib/text/secret.h"
#include "lib/wire/errors.h"

/* The first versions with features, with the sources of configs, and that do not create a missing topic. */
enum { FEATURES_VERSION = 3, SOURCES_VERSION = 1, NO_CREATION_VERSION = 4 };
enum { API_VERSIONS_MAX = 4 }; /* later versions name the cluster and the node */

#define NO_PARTITION "a partition that does not exist"

struct query {
	struct kc_cluster *cluster;
	const struct kc_claim *claim;
	struct kc_request request; /* with the route and the API filled in */
	int64_t deadline;
	struct kw_arena *arena;
	struct kc_reading *reading;
	struct kt_err *err;
};

static const void *ask(struct query *query, const void *body)
{
	query->request.body = body;
	return kc_cluster_call(query->cluster, &query->request, query->deadline, query->arena, query->err);
}

static void fail_with(const struct query *query, int code)
{
	kt_fail(query->err, KT_EPEER, "%s returned %s (%d)", kw_api_name(query->request.api), kw_error_name(code),
		code);
}

static void report(const struct query *query, const char *value)
{
	query->reading->value = value;
	query->reading->holds = value && strcmp(value, query->claim->value) == 0;
}

/* ---- features ---- */

static void read_level(struct query *query)
{
	struct kw_ApiVersionsRequest body = {.clientSoftwareName = kw_str("kassay"),
					     .clientSoftwareVersion = kw_str(KASSAY_VERSION)};
	const struct kw_ApiVersionsResponse *response = ask(query, &body);
	bool is_finalized = query->claim->state == KC_STATE_FINALIZED_LEVEL;
	int level = 0;

	if (!response)
		return;
	if (response->errorCode)
		fail_with(query, response->errorCode);
	else if (response->supportedFeatures.n <= 0 && response->finalizedFeatures.n <= 0)
		kt_fail(query->err, KT_EVERSION, "ApiVersions lists no features");
	for (int32_t i = 0; is_finalized && i < response->finalizedFeatures.n; i++)
		if (kw_str_is(response->finalizedFeatures.v[i].name, query->claim->name))
			level = response->finalizedFeatures.v[i].maxVersionLevel;
	for (int32_t i = 0; !is_finalized && i < response->supportedFeatures.n; i++)
		if (kw_str_is(response->supportedFeatures.v[i].name, query->claim->name))
			level = response->supportedFeatures.v[i].maxVersion;
	report(query, kw_sprintf(query->arena, "%d", level));
}

/* ---- configs ---- */

/* A broker returns a value in its type's own form, so "TRUE" comes back as "true". Old versions report no type. */
static bool is_same_value(const struct query *query, int type, const char *value)
{
	const struct kc_claim *claim = query->claim;
	struct fb_configdef def = {.name = claim->key,
				   .type = (enum fb_config_type)type,
				   .validator = {.kind = type == FB_LIST ? FB_V_LIST : FB_V_NONE, .empty_ok = true}};

	if (type < FB_BOOLEAN || type > FB_PASSWORD)
		return fb_same_topic_value(claim->key, value, claim->value);
	return kw_str_eq(fb_canonical(&def, kw_str(value), query->arena),
			 fb_canonical(&def, kw_str(claim->value), query->arena));
}

/* The entry has the value that is in effect, which may come from another source or name. Its synonyms have all. */
static const struct kw_str *own_value(const struct kw_DescribeConfigsResponse_DescribeConfigsResourceResult *entry,
				      int source)
{
	bool is_own = entry->configSource == source;

	for (int32_t i = 0; i < entry->synonyms.n; i++) {
		if (entry->synonyms.v[i].source != source)
			continue;
		if (kw_str_eq(entry->synonyms.v[i].name, entry->name))
			return &entry->synonyms.v[i].value;
		is_own = false;
	}
	return is_own ? &entry->value : NULL;
}

static void report_config(const struct query *query,
			  const struct kw_DescribeConfigsResponse_DescribeConfigsResourceResult *entry)
{
	const struct kw_str *value = own_value(entry, (int)query->claim->source);
	struct kc_reading *reading = query->reading;

	if (!value)
		return;
	reading->is_hidden = entry->isSensitive || value->n < 0;
	reading->value = reading->is_hidden ? KT_HIDDEN : kw_strndup(query->arena, value->s, (size_t)value->n);
	reading->holds = query->claim->value && reading->value &&
			 (reading->is_hidden || is_same_value(query, entry->configType, reading->value));
}

static void read_config(struct query *query)
{
	const struct kc_claim *claim = query->claim;
	struct kw_str key = kw_str(claim->key);
	struct kw_DescribeConfigsRequest_DescribeConfigsResource resource = {.resourceType = claim->resource_type,
									     .resourceName = kw_str(claim->name),
									     .configurationKeys = {&key, 1}};
	struct kw_DescribeConfigsRequest body = {.resources = {&resource, 1}, .includeSynonyms = true};
	const struct kw_DescribeConfigsResponse *response = ask(query, &body);

	if (!response)
		return;
	if (response->results.n != 1) {
		kt_fail(query->err, KT_ECORRUPT, "DescribeConfigs returned %d resources instead of one",
			(int)response->results.n);
		return;
	}
	/* A topic that the broker does not know has no configs. */
	if (response->results.v->errorCode && response->results.v->errorCode != KW_ERR_UNKNOWN_TOPIC_OR_PARTITION)
		fail_with(query, response->results.v->errorCode);
	query->reading->holds = !claim->value;
	for (int32_t i = 0; i < response->results.v->configs.n; i++)
		if (kw_str_eq(response->results.v->configs.v[i].name, key))
			report_config(query, &response->results.v->configs.v[i]);
}

/* ---- partitions and brokers ---- */

const char *kc_replicas_text(const int32_t *replicas, int32_t n, struct kw_arena *arena)
{
	const char *text = "";

	for (int32_t i = 0; text && i < n; i++)
		text = kw_sprintf(arena, "%s%s%d", text, i > 0 ? ", " : "", (int)replicas[i]);
	return text ? kw_sprintf(arena, "[%s]", text) : NULL;
}

static const struct kw_MetadataResponse_MetadataResponsePartition *find_partition(struct query *query)
{
	struct kw_MetadataRequest_MetadataRequestTopic wanted = {.name = kw_str(query->claim->name)};
	struct kw_MetadataRequest body = {.topics = {&wanted, 1}};
	const struct kw_MetadataResponse *response = ask(query, &body);

	query->reading->value = NO_PARTITION;
	if (!response || response->topics.n != 1)
		return NULL;
	if (response->topics.v->errorCode && response->topics.v->errorCode != KW_ERR_UNKNOWN_TOPIC_OR_PARTITION)
		fail_with(query, response->topics.v->errorCode);
	for (int32_t i = 0; i < response->topics.v->partitions.n; i++)
		if (response->topics.v->partitions.v[i].partitionIndex == query->claim->index)
			return &response->topics.v->partitions.v[i];
	return NULL;
}

static void read_replicas(struct query *query)
{
	const struct kw_MetadataResponse_MetadataResponsePartition *partition = find_partition(query);

	if (partition)
		report(query, kc_replicas_text(partition->replicaNodes.v, partition->replicaNodes.n, query->arena));
}

static void read_leader(struct query *query)
{
	const struct kw_MetadataResponse_MetadataResponsePartition *partition = find_partition(query);

	if (!partition)
		return;
	if (partition->leaderId < 0) {
		query->reading->value = "none";
		return;
	}
	query->reading->value = kw_sprintf(query->arena, "broker %d", (int)partition->leaderId);
	query->reading->holds = strcmp(query->claim->value, KC_ANY_LEADER) == 0 ||
				(partition->replicaNodes.n > 0 && partition->leaderId == partition->replicaNodes.v[0]);
}

static void read_broker(struct query *query)
{
	const struct kw_MetadataResponse *response = ask(query, &(struct kw_MetadataRequest){0});
	bool is_listed = false;

	for (int32_t i = 0; response && i < response->brokers.n; i++)
		is_listed |= response->brokers.v[i].nodeId == query->claim->index;
	report(query, is_listed ? KC_RUNNING : KC_STOPPED);
}

/* ---- the table ---- */

static const struct reader {
	void (*read)(struct query *query);
	int api, min_version, max_version;
	bool drifts;
} readers[] = {
	[KC_STATE_FINALIZED_LEVEL] = {read_level, KW_API_ApiVersions, FEATURES_VERSION, API_VERSIONS_MAX, false},
	[KC_STATE_SUPPORTED_LEVEL] = {read_level, KW_API_ApiVersions, FEATURES_VERSION, API_VERSIONS_MAX, false},
	[KC_STATE_CONFIG] = {read_config, KW_API_DescribeConfigs, SOURCES_VERSION, -1, false},
	[KC_STATE_REPLICAS] = {read_replicas, KW_API_Metadata, NO_CREATION_VERSION, -1, false},
	[KC_STATE_LEADER] = {read_leader, KW_API_Metadata, NO_CREATION_VERSION, -1, true},
	[KC_STATE_BROKER] = {read_broker, KW_API_Metadata, NO_CREATION_VERSION, -1, true},
};

int kc_claim_read(struct kc_cluster *cluster, const struct kc_claim *claim, int32_t broker, int64_t deadline,
		  struct kw_arena *arena, struct kc_reading *reading, struct kt_err *err)
{
	const struct reader *reader = &readers[claim->state];
	struct kc_request request = {.route = {.role = KC_BROKER, .index = broker},
				     .api = reader->api,
				     .min_version = reader->min_version,
				     .max_version = reader->max_version,
				     .is_patient = true};

	*reading = (struct kc_reading){0};
	reader->read(&(struct query){cluster, claim, request, deadline, arena, reading, err});
	if (arena->failed)
		kt_fail(err, KT_ENOMEM, "out of memory");
	return err->code;
}

bool kc_claim_drifts(const struct kc_claim *claim)
{
	return readers[claim->state].drifts;
}

const char *kc_claim_subject(const struct kc_claim *claim, struct kw_arena *arena)
{
	switch (claim->state) {
	case KC_STATE_FINALIZED_LEVEL:
		return claim->name;
	case KC_STATE_SUPPORTED_LEVEL:
		return kw_sprintf(arena, "its highest supported %s", claim->name);
	case KC_STATE_CONFIG:
		if (claim->source == KC_SOURCE_BROKER_DEFAULT)
			return kw_sprintf(arena, "the cluster default of %s", claim->key);
		return kw_sprintf(arena, "%s%s of %s %s", claim->source == KC_SOURCE_STATIC ? "the static " : "",
				  claim->key, claim->resource_type == FB_TOPIC ? "topic" : "broker", claim->name);
	case KC_STATE_REPLICAS:
		return kw_sprintf(arena, "the replicas of %s-%d", claim->name, (int)claim->index);
	case KC_STATE_LEADER:
		return kw_sprintf(arena, "the leader of %s-%d", claim->name, (int)claim->index);
	case KC_STATE_BROKER:
		return kw_sprintf(arena, "broker %d", (int)claim->index);
	}
	return NULL;
}
