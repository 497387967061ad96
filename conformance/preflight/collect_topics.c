#include <stdlib.h>
#include <sys/param.h>

#include "conformance/base/protocol.h"
#include "conformance/preflight/collect.h"
#include "lib/client/retry.h"

enum { TOPICS_PER_REQUEST = 500 };

struct reader {
	struct cf_collector *collector;
	json_t *names; /* of the topics so far, as keys */
	size_t unread;
	const char *first_unread, *first_failure;
};

/* An offline partition or a denied topic is no reason to repeat a whole request. */
static int ignore_errors(const void *response)
{
	(void)response;
	return KW_ERR_NONE;
}

/* Returns NULL if the topic is already known. */
static struct cf_known_topic *add_topic(struct reader *reader, struct kw_str name)
{
	if (name.n <= 0 || json_object_getn(reader->names, name.s, (size_t)name.n))
		return NULL;
	json_object_setn_new_nocheck(reader->names, name.s, (size_t)name.n, json_true());
	return cf_snapshot_add_topic(reader->collector->snapshot, name);
}

/* Metadata omits a broker that is down, but not its replicas. */
static void add_replicas(struct cf_snapshot *snapshot, const struct kw_MetadataResponse_MetadataResponseTopic *topic)
{
	for (int32_t i = 0; i < topic->partitions.n; i++)
		for (int32_t k = 0; k < topic->partitions.v[i].replicaNodes.n; k++) {
			struct cf_server *node =
				cf_snapshot_add_node(snapshot, topic->partitions.v[i].replicaNodes.v[k], true);

			if (node && !node->is_known && !node->failure)
				node->failure = "it has replicas, but is offline";
		}
}

static bool is_offline(const struct kw_MetadataResponse_MetadataResponsePartition *partition, int32_t broker)
{
	for (int32_t i = 0; i < partition->offlineReplicas.n; i++)
		if (partition->offlineReplicas.v[i] == broker)
			return true;
	return false;
}

static struct cf_known_partition state_of(struct cf_snapshot *snapshot,
					  const struct kw_MetadataResponse_MetadataResponsePartition *listed)
{
	size_t ids = (size_t)MAX(listed->replicaNodes.n, 0) + (size_t)MAX(listed->isrNodes.n, 0);
	struct cf_known_partition state = {.index = listed->partitionIndex,
					   .has_leader = listed->leaderId >= 0 && !is_offline(listed, listed->leaderId),
					   .assignment = kw_alloc(&snapshot->arena, (ids + 1) * sizeof(int32_t))};

	if (!state.assignment)
		return state;
	for (; state.replicas < listed->replicaNodes.n; state.replicas++)
		state.assignment[state.replicas] = listed->replicaNodes.v[state.replicas];
	state.isr = state.assignment + state.replicas;
	for (int32_t i = 0; i < listed->isrNodes.n; i++)
		if (!is_offline(listed, listed->isrNodes.v[i]))
			state.isr[state.in_sync++] = listed->isrNodes.v[i];
	return state;
}

static int by_index(const void *a, const void *b)
{
	const struct cf_known_partition *x = a, *y = b;

	return (x->index > y->index) - (x->index < y->index);
}

static void add_states(struct cf_snapshot *snapshot, struct cf_known_topic *topic,
		       const struct kw_MetadataResponse_MetadataResponseTopic *listed)
{
	if (topic->partitions <= 0) {
		cf_snapshot_miss(snapshot, cf_snapshot_text(snapshot, "the partitions of %s", topic->configs.resource),
				 cf_snapshot_text(snapshot, "Metadata returned none, with the error code %s",
						  kw_error_name(listed->errorCode)));
		return;
	}
	topic->states = kw_alloc(&snapshot->arena, (size_t)topic->partitions * sizeof *topic->states);
	for (int32_t i = 0; topic->states && i < topic->partitions; i++)
		topic->states[i] = state_of(snapshot, &listed->partitions.v[i]);
	if (topic->states)
		qsort(topic->states, (size_t)topic->partitions, sizeof *topic->states, by_index);
}

static int list_topics(struct reader *reader, struct kt_err *err)
{
	struct kw_MetadataRequest all = {.topics.n = -1};
	struct kc_request request = {.api = KW_API_Metadata,
				     .min_version = CF_METADATA_WITHOUT_CREATION,
				     .body = &all,
				     .error_of = ignore_errors};
	const struct kw_MetadataResponse *response = cf_collect_call(reader->collector, request, err);

	if (!response)
		return err->code;
	if (response->errorCode)
		return kt_fail(err, KT_EPEER, "Metadata returned %s", kw_error_name(response->errorCode));
	for (int32_t i = 0; i < response->topics.n; i++) {
		const struct kw_MetadataResponse_MetadataResponseTopic *listed = &response->topics.v[i];
		struct cf_known_topic *topic = add_topic(reader, listed->name);

		if (!topic)
			continue;
		topic->is_internal = listed->isInternal;
		topic->partitions = listed->partitions.n;
		topic->replicas = listed->partitions.n > 0 ? listed->partitions.v->replicaNodes.n : 0;
		add_replicas(reader->collector->snapshot, listed);
		add_states(reader->collector->snapshot, topic, listed);
	}
	return 0;
}

static bool list_stored_topics(struct reader *reader, int32_t broker)
{
	struct kw_DescribeLogDirsRequest all = {.topics.n = -1};
	struct kc_request request = {.route = {.role = KC_BROKER, .index = broker},
				     .api = KW_API_DescribeLogDirs,
				     .body = &all,
				     .error_of = ignore_errors};

	kw_arena_reset(&reader->collector->responses);
	const struct kw_DescribeLogDirsResponse *response =
		cf_collect_call(reader->collector, request, &(struct kt_err){0});

	for (int32_t i = 0; response && i < response->results.n; i++)
		for (int32_t k = 0; k < response->results.v[i].topics.n; k++)
			add_topic(reader, response->results.v[i].topics.v[k].name);
	return response && response->results.n > 0 && !kc_first_error(KW_API_DescribeLogDirs, response);
}

/* Metadata silently omits the topics that the principal may not describe, and one topic can stop a broker. The log
 * directories list every topic to a principal with Describe on the cluster. */
static void list_hidden_topics(struct reader *reader)
{
	struct cf_snapshot *snapshot = reader->collector->snapshot;

	CF_EACH (node, snapshot->nodes) {
		const char *authorizer = cf_node_resolve(snapshot, node, "authorizer.class.name").value;

		if (authorizer && *authorizer && !list_stored_topics(reader, node->id)) {
			cf_snapshot_miss(snapshot, "topics that ACLs may hide",
					 "DescribeLogDirs failed; it needs Describe on the cluster, "
					 "and every log directory online");
			return;
		}
	}
}

static bool was_deleted(struct cf_collector *collector, const struct cf_known_topic *topic)
{
	struct kw_MetadataRequest_MetadataRequestTopic wanted = {.name = kw_str(topic->configs.entity)};
	struct kw_MetadataRequest one = {.topics = {&wanted, 1}, .allowAutoTopicCreation = false};
	struct kc_request request = {.api = KW_API_Metadata, .min_version = CF_METADATA_WITHOUT_CREATION, .body = &one};
	const struct kw_MetadataResponse *response = cf_collect_call(collector, request, &(struct kt_err){0});

	return response && response->topics.n == 1 &&
	       response->topics.v->errorCode == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION;
}

/* Returns the reason why the topic could not be read, or NULL. */
static const char *store_configs(struct cf_collector *collector, struct cf_known_topic *topic,
				 const struct kw_DescribeConfigsResponse *response)
{
	const struct kw_DescribeConfigsResponse_DescribeConfigsResult *result = NULL;
	struct kw_str name = kw_str(topic->configs.entity);

	for (int32_t i = 0; !result && i < response->results.n; i++)
		if (kw_str_eq(response->results.v[i].resourceName, name))
			result = &response->results.v[i];
	if (result && result->errorCode == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION && was_deleted(collector, topic))
		return NULL;
	if (result && result->errorCode)
		return cf_snapshot_text(collector->snapshot, "DescribeConfigs returned %s",
					kw_error_name(result->errorCode));
	if (!result || result->configs.n <= 0)
		return "DescribeConfigs returned no configs";
	for (int32_t i = 0; i < result->configs.n; i++)
		if (result->configs.v[i].configSource == KW_SOURCE_TOPIC)
			cf_snapshot_set(collector->snapshot, &topic->configs, result->configs.v[i].name,
					result->configs.v[i].value);
	topic->is_read = true;
	return NULL;
}

/* Describes a batch of topics, unless an earlier request failed with `err`. Returns the topic after the batch. */
static struct cf_known_topic *describe_batch(struct reader *reader, struct cf_known_topic *topic, struct kt_err *err)
{
	struct kw_DescribeConfigsRequest_DescribeConfigsResource resources[TOPICS_PER_REQUEST];
	struct kw_DescribeConfigsRequest batch = {.resources.v = resources};
	struct kc_request request = {
		.api = KW_API_DescribeConfigs, .min_version = 1, .body = &batch, .error_of = ignore_errors};
	struct cf_known_topic *end = topic;

	for (; end && batch.resources.n < TOPICS_PER_REQUEST; end = end->next)
		resources[batch.resources.n++] = (struct kw_DescribeConfigsRequest_DescribeConfigsResource){
			.resourceType = CF_CONFIG_TOPIC,
			.resourceName = kw_str(end->configs.entity),
			.configurationKeys.n = -1};
	kw_arena_reset(&reader->collector->responses);
	const void *response = err->code ? NULL : cf_collect_call(reader->collector, request, err);

	for (; topic != end; topic = topic->next) {
		const char *failure = response ? store_configs(reader->collector, topic, response) : err->text;

		if (failure && reader->unread++ == 0) {
			reader->first_unread = topic->configs.entity;
			reader->first_failure = failure;
		}
	}
	return end;
}

int cf_collect_topics(struct cf_collector *collector, struct kt_err *err)
{
	struct cf_snapshot *snapshot = collector->snapshot;
	struct reader reader = {.collector = collector, .names = json_object()};
	struct kt_err failure = {0};

	if (list_topics(&reader, err) == 0)
		list_hidden_topics(&reader);
	json_decref(reader.names);
	for (struct cf_known_topic *topic = snapshot->topics; topic;)
		topic = describe_batch(&reader, topic, &failure);
	if (reader.unread)
		cf_snapshot_miss(snapshot,
				 reader.unread == 1 ? cf_snapshot_text(snapshot, "topic %s", reader.first_unread)
						    : cf_snapshot_text(snapshot, "%zu topics, such as %s",
								       reader.unread, reader.first_unread),
				 cf_snapshot_text(snapshot,
						  "%s. preflight needs Describe and DescribeConfigs on all topics",
						  reader.first_failure));
	return err->code;
}
