/* Reads the state that every broker has: features, configs, topics, quotas and ACLs. */
#include "lib/client/effects/readers.h"

#include "lib/config/parse.h"
#include "lib/text/secret.h"
#include "lib/wire/errors.h"

enum { MATCH_NAME, MATCH_DEFAULT };

#define NO_PARTITION "a partition that does not exist"

/* ---- features ---- */

void kc_read_level(struct kc_query *query)
{
	struct kw_ApiVersionsRequest body = {.clientSoftwareName = kw_str("kassay"),
					     .clientSoftwareVersion = kw_str(KASSAY_VERSION)};
	const struct kw_ApiVersionsResponse *response = kc_query_ask(query, &body);
	bool is_finalized = query->claim->state == KC_STATE_FINALIZED_LEVEL;
	int level = 0;

	if (!response)
		return;
	if (kc_query_check(query, response->errorCode, KW_ERR_NONE) && response->supportedFeatures.n <= 0 &&
	    response->finalizedFeatures.n <= 0)
		kt_fail(query->err, KT_EVERSION, "ApiVersions lists no features");
	for (int32_t i = 0; is_finalized && i < response->finalizedFeatures.n; i++)
		if (kw_str_is(response->finalizedFeatures.v[i].name, query->claim->name))
			level = response->finalizedFeatures.v[i].maxVersionLevel;
	for (int32_t i = 0; !is_finalized && i < response->supportedFeatures.n; i++)
		if (kw_str_is(response->supportedFeatures.v[i].name, query->claim->name))
			level = response->supportedFeatures.v[i].maxVersion;
	kc_query_report(query, kw_sprintf(query->arena, "%d", level));
}

/* ---- configs ---- */

/* The number of the items of `part` that `list` has, or that it lacks. */
static size_t count_items(const char *part, const char *list, bool are_listed, struct kw_arena *arena)
{
	size_t npart = 0, nlist = 0, count = 0;
	const struct kw_str *wanted = fb_split_list(fb_trim(kw_str(part)), arena, &npart);
	const struct kw_str *items = fb_split_list(fb_trim(kw_str(list)), arena, &nlist);

	for (size_t i = 0; wanted && items && i < npart; i++) {
		size_t k = 0;

		while (k < nlist && !kw_str_eq(items[k], wanted[i]))
			k++;
		count += (k < nlist) == are_listed;
	}
	return count;
}

/* A broker returns a value in its type's own form, so "TRUE" comes back as "true". Old versions report no type. */
static bool fits_claim(const struct kc_query *query, int type, const char *value)
{
	const struct kc_claim *claim = query->claim;
	struct fb_configdef def = {.name = claim->key, .type = (enum fb_config_type)type};

	if (claim->relation != KC_EQUALS)
		return count_items(claim->value, value, claim->relation == KC_EXCLUDES, query->arena) == 0;
	if (count_items(claim->value, value, false, query->arena) == 0 &&
	    count_items(value, claim->value, false, query->arena) == 0)
		return true;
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

/* Some brokers do not call a topic's value an override if it equals the default. */
static void report_config(const struct kc_query *query,
			  const struct kw_DescribeConfigsResponse_DescribeConfigsResourceResult *entry)
{
	const struct kc_claim *claim = query->claim;
	const struct kw_str *own = own_value(entry, (int)claim->source), *value = own;
	struct kc_reading *reading = query->reading;

	if (!own && claim->value && claim->source == KW_SOURCE_TOPIC && entry->value.n >= 0)
		value = &entry->value;
	if (!value)
		return;
	reading->is_hidden = entry->isSensitive || value->n < 0;
	const char *text = reading->is_hidden ? KT_HIDDEN : kw_strndup(query->arena, value->s, (size_t)value->n);

	reading->value = own ? text : NULL;
	reading->holds = claim->value && text && (reading->is_hidden || fits_claim(query, entry->configType, text));
}

/* A broker has hundreds of configs, so it is asked for only one. A topic that it does not know has none. */
void kc_read_config(struct kc_query *query)
{
	const struct kc_claim *claim = query->claim;
	struct kw_str key = kw_str(claim->key);
	struct kw_DescribeConfigsRequest_DescribeConfigsResource resource = {
		.resourceType = claim->resource_type,
		.resourceName = kw_str(claim->name),
		.configurationKeys = {&key, claim->resource_type == FB_BROKER ? 1 : -1}};
	struct kw_DescribeConfigsRequest body = {.resources = {&resource, 1}, .includeSynonyms = true};
	const struct kw_DescribeConfigsResponse *response = kc_query_ask(query, &body);

	if (!response || !kc_query_has_one(query, response->results.n) ||
	    !kc_query_check(query, response->results.v->errorCode, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION))
		return;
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

static const struct kw_MetadataResponse_MetadataResponseTopic *find_topic(struct kc_query *query)
{
	struct kw_MetadataRequest_MetadataRequestTopic wanted = {.name = kw_str(query->claim->name)};
	struct kw_MetadataRequest body = {.topics = {&wanted, 1}};
	const struct kw_MetadataResponse *response = kc_query_ask(query, &body);

	if (!response || response->topics.n < 1 ||
	    !kc_query_check(query, response->topics.v->errorCode, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION))
		return NULL;
	return response->topics.v;
}

void kc_read_partitions(struct kc_query *query)
{
	const struct kw_MetadataResponse_MetadataResponseTopic *topic = find_topic(query);

	if (!topic || topic->partitions.n < 1)
		return;
	kc_query_report(query, kw_sprintf(query->arena, "%d", (int)topic->partitions.n));
	query->reading->holds |= kw_str_is(kw_str(query->claim->value), KC_PRESENT);
}

static const struct kw_MetadataResponse_MetadataResponsePartition *find_partition(struct kc_query *query)
{
	const struct kw_MetadataResponse_MetadataResponseTopic *topic = find_topic(query);

	query->reading->value = NO_PARTITION;
	for (int32_t i = 0; topic && i < topic->partitions.n; i++)
		if (topic->partitions.v[i].partitionIndex == query->claim->index)
			return &topic->partitions.v[i];
	return NULL;
}

/* During a move, a partition has the new replicas, and then the old ones. */
void kc_read_replicas(struct kc_query *query)
{
	const struct kw_MetadataResponse_MetadataResponsePartition *partition = find_partition(query);

	if (!partition)
		return;
	kc_query_report(query, kc_replicas_text(partition->replicaNodes.v, partition->replicaNodes.n, query->arena));
	for (int32_t n = 1; n < partition->replicaNodes.n; n++)
		query->reading->is_under_way |= kw_str_is(
			kw_str(kc_replicas_text(partition->replicaNodes.v, n, query->arena)), query->claim->value);
}

void kc_read_leader(struct kc_query *query)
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

void kc_read_broker(struct kc_query *query)
{
	const struct kw_MetadataResponse *response = kc_query_ask(query, &(struct kw_MetadataRequest){0});
	bool is_listed = false;

	for (int32_t i = 0; response && i < response->brokers.n; i++)
		is_listed |= response->brokers.v[i].nodeId == query->claim->index;
	kc_query_report(query, is_listed ? KC_RUNNING : KC_STOPPED);
}

/* ---- quotas and ACLs ---- */

void kc_read_quota(struct kc_query *query)
{
	const struct kw_AlterClientQuotasRequest_EntryData *change = query->claim->item;
	struct kw_DescribeClientQuotasRequest body = {.strict = true};
	char text[FB_DOUBLE_TEXT];

	body.components.v = kw_alloc(query->arena, (size_t)change->entity.n * sizeof *body.components.v);
	for (int32_t i = 0; body.components.v && i < change->entity.n; i++)
		body.components.v[body.components.n++] = (struct kw_DescribeClientQuotasRequest_ComponentData){
			.entityType = change->entity.v[i].entityType,
			.matchType = (int8_t)(change->entity.v[i].entityName.n < 0 ? MATCH_DEFAULT : MATCH_NAME),
			.match = change->entity.v[i].entityName};
	const struct kw_DescribeClientQuotasResponse *response = kc_query_ask(query, &body);

	if (!response || !kc_query_check(query, response->errorCode, KW_ERR_NONE) || response->entries.n < 1 ||
	    !kc_query_has_one(query, response->entries.n))
		return;
	for (int32_t i = 0; i < response->entries.v->values.n; i++)
		if (kw_str_is(response->entries.v->values.v[i].key, query->claim->key))
			kc_query_report(query,
					kw_sprintf(query->arena, "%s",
						   fb_double_text(response->entries.v->values.v[i].value, text)));
}

void kc_read_acl(struct kc_query *query)
{
	const struct kw_DescribeAclsResponse *response = kc_query_ask(query, query->claim->item);

	if (!response || !kc_query_check(query, response->errorCode, KW_ERR_NONE))
		return;
	for (int32_t i = 0; i < response->resources.n; i++)
		if (response->resources.v[i].acls.n > 0)
			kc_query_report(query, KC_PRESENT);
}
