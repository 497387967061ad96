/* The life of a workload's traffic: creates its topics, and deletes its records and topics. */
#include <stdlib.h>
#include <sys/param.h>

#include "lib/client/lease/run_name.h"
#include "lib/client/retry.h"
#include "lib/wire/errors.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/cluster.h"
#include "loadgen/client/dial.h"
#include "loadgen/engine/txn_producer.h"
#include "loadgen/traffic/internal.h"

/* Kafka's controller accepts 10,000 metadata records for one request. */
enum { PARTITIONS_PER_REQUEST = 2000 };

static int64_t soon(void)
{
	return kc_now_ms() + LG_ADMIN_MS;
}

/* ---- creating ---- */

static bool place_replicas(struct lg_traffic *traffic, struct kw_CreateTopicsRequest_CreatableTopic *topic, int32_t t)
{
	const struct lg_roles *roles = &traffic->roles;
	int32_t n = topic->numPartitions, replicas = topic->replicationFactor;
	int32_t *ids = kw_alloc(&traffic->scratch, (size_t)n * (size_t)replicas * sizeof *ids);

	topic->assignments.v = LG_NEW(CreateTopicsRequest_CreatableReplicaAssignment, n);
	if (!ids || !topic->assignments.v)
		return false;
	topic->assignments.n = n;
	topic->numPartitions = topic->replicationFactor = -1;
	for (int32_t p = 0; p < n; p++) {
		topic->assignments.v[p].partitionIndex = p;
		topic->assignments.v[p].brokerIds.v = ids;
		topic->assignments.v[p].brokerIds.n = replicas;
		for (int32_t r = 0; r < replicas; r++)
			*ids++ = roles->brokers[(t + p + r) % roles->nbrokers].id;
	}
	return true;
}

static int replication_factor(const struct lg_traffic *traffic, const struct lg_topic_class *class)
{
	return class->replication_factor ? class->replication_factor
					 : lg_default_replication_factor(traffic->roles.nbrokers);
}

/* The command's configs override the class's cleanup policy. Partitions with weights get known leaders, so that each
 * broker has the same share in every run. */
static bool describe_topic(struct lg_traffic *traffic, struct kw_CreateTopicsRequest_CreatableTopic *topic, int32_t t)
{
	const struct lg_properties *configs = &traffic->spec.configs;
	const struct lg_topic_class *class = traffic->topics[t].class;
	struct kw_CreateTopicsRequest_CreatableTopicConfig *config =
		LG_NEW(CreateTopicsRequest_CreatableTopicConfig, configs->n + 1);

	if (!config)
		return false;
	topic->name = traffic->names[t];
	topic->numPartitions = class->partitions;
	topic->replicationFactor = (int16_t)replication_factor(traffic, class);
	topic->configs.v = config;
	for (int i = 0; i < configs->n; i++, config++) {
		config->name = kw_str(configs->v[i].name);
		config->value = kw_str(configs->v[i].value);
	}
	if (class->cleanup_policy && !lg_config_value(configs, "cleanup.policy")) {
		config->name = kw_str("cleanup.policy");
		config++->value = kw_str(class->cleanup_policy);
	}
	topic->configs.n = (int32_t)(config - topic->configs.v);
	return !(traffic->spec.places_replicas || class->weights) || place_replicas(traffic, topic, t);
}

static int create_topics(struct lg_traffic *traffic, int32_t first, int32_t n, struct kt_err *err)
{
	struct kw_CreateTopicsRequest body = {.timeoutMs = LG_ADMIN_MS};
	struct kc_request request = {.api = KW_API_CreateTopics, .max_version = -1, .body = &body};
	const struct kw_CreateTopicsResponse *response;
	bool had_topics = traffic->has_topics;

	kw_arena_reset(&traffic->scratch);
	body.topics.v = LG_NEW(CreateTopicsRequest_CreatableTopic, n);
	for (; body.topics.n < n; body.topics.n++)
		if (!body.topics.v || !describe_topic(traffic, &body.topics.v[body.topics.n], first + body.topics.n))
			return kt_fail(err, KT_ENOMEM, "out of memory");
	response = lg_call_controller(traffic->cluster, request, &traffic->scratch, err);
	traffic->has_topics = had_topics || !response;
	for (int32_t t = 0; response && t < response->topics.n; t++) {
		int code = response->topics.v[t].errorCode;

		if (code == KW_ERR_TOPIC_ALREADY_EXISTS && traffic->workload->is_shared)
			code = KW_ERR_NONE;
		traffic->has_topics |= code == KW_ERR_NONE || kc_is_retriable(code);
		if (code)
			lg_rejected("CreateTopics", code, response->topics.v[t].errorMessage, err);
	}
	return err->code;
}

/* Repeats a request while its error is retriable or `awaited`. */
static int call_broker(struct lg_traffic *traffic, int32_t node, int api, const void *body, int awaited,
		       struct kt_err *err)
{
	int code = KW_ERR_NONE;
	struct kc_request request = {.route = {.role = KC_BROKER, .index = node},
				     .api = api,
				     .max_version = -1,
				     .body = body,
				     .retry_until = soon(),
				     .also_retries = awaited,
				     .code = &code};

	if (kc_cluster_call(traffic->cluster, &request, soon(), &traffic->scratch, err) && code)
		lg_rejected(kw_api_name(api), code, KW_NULL_STR, err);
	return err->code;
}

/* A broker learns of new topics, and that it leads their partitions, some time after the controller's response. */
static int await_broker(struct lg_traffic *traffic, int32_t node, struct kt_err *err)
{
	const struct lg_roles *roles = &traffic->roles;
	struct kw_ListOffsetsRequest_ListOffsetsPartition *partition;
	struct kw_ListOffsetsRequest offsets = {.replicaId = -1};
	const struct kw_MetadataRequest *metadata;

	kw_arena_reset(&traffic->scratch);
	metadata = lg_roles_request(roles, &traffic->scratch);
	offsets.topics.v = LG_NEW(ListOffsetsRequest_ListOffsetsTopic, roles->ntopics);
	partition = LG_NEW(ListOffsetsRequest_ListOffsetsPartition, roles->npartitions);
	if (!metadata || !offsets.topics.v || !partition)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	for (int32_t t = 0; t < roles->ntopics; t++) {
		struct kw_ListOffsetsRequest_ListOffsetsTopic *topic = &offsets.topics.v[offsets.topics.n];

		topic->name = traffic->names[t];
		topic->partitions.v = partition;
		for (int32_t p = 0; p < traffic->topics[t].class->partitions; p++) {
			if (roles->leaders[traffic->topics[t].first_slot + p] != node)
				continue;
			partition->partitionIndex = p;
			partition++->timestamp = KW_LATEST_TIMESTAMP;
			topic->partitions.n++;
		}
		offsets.topics.n += topic->partitions.n > 0;
	}
	if (call_broker(traffic, node, KW_API_Metadata, metadata, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION, err) ||
	    offsets.topics.n == 0)
		return err->code;
	return call_broker(traffic, node, KW_API_ListOffsets, &offsets, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION, err);
}

static int set_up_topics(struct lg_traffic *traffic, struct kt_err *err)
{
	const struct lg_roles *roles = &traffic->roles;

	for (int32_t t = 0; t < roles->ntopics; t++)
		traffic->replication_factor =
			MAX(traffic->replication_factor, replication_factor(traffic, traffic->topics[t].class));
	if (traffic->replication_factor > roles->nbrokers)
		return kt_fail(err, KT_EUSAGE,
			       "the workload's \"replicationFactor\" is %d, but the cluster has %d broker%s; lower it",
			       traffic->replication_factor, roles->nbrokers, roles->nbrokers == 1 ? "" : "s");
	for (int32_t first = 0, end = 1; first < roles->ntopics && !err->code; first = end++) {
		while (end < roles->ntopics &&
		       roles->first_slots[end + 1] - roles->first_slots[first] <= PARTITIONS_PER_REQUEST)
			end++;
		create_topics(traffic, first, end - first, err);
	}
	if (err->code || lg_roles_await(&traffic->roles, soon(), err))
		return err->code;
	for (int i = 0; i < roles->nbrokers && !err->code; i++)
		await_broker(traffic, roles->brokers[i].id, err);
	lg_traffic_publish_roles(traffic);
	return err->code;
}

static void add_topic(struct lg_traffic *traffic, const struct lg_topic_class *class, int32_t *first_slots)
{
	int32_t t = traffic->roles.ntopics++, first = first_slots[t];
	const char *name = kw_sprintf(&traffic->arena, "%s-%d", traffic->topic_prefix, (int)t);
	uint32_t id = name ? lg_topic_id(name) : 0;

	traffic->names[t] = kw_str(name);
	traffic->topics[t] = (struct lg_traffic_topic){class, first};
	first_slots[t + 1] = first + class->partitions;
	for (int32_t p = 0; p < class->partitions; p++) {
		traffic->slots[first + p] = (struct lg_slot){.topic = t, .partition = p, .leader = -1};
		traffic->load_slots[first + p] = (struct lg_load_slot){name, id, p, class->partitions};
	}
}

static int name_topics(struct lg_traffic *traffic, struct kt_err *err)
{
	const struct lg_workload *workload = traffic->workload;
	size_t topics = (size_t)workload->totals.topics, slots = (size_t)workload->totals.partitions;
	struct kw_arena *arena = &traffic->arena;
	int32_t *first_slots = kw_alloc(arena, (topics + 1) * sizeof *first_slots);

	/* The names of A's and B's topics have the same length. */
	memcpy(traffic->topic_prefix, kc_load_name_new(traffic->prefix, traffic->spec.name), sizeof traffic->prefix);
	if (workload->is_shared)
		kc_run_name_of(traffic->topic_prefix +
				       strlen(kc_load_prefix(traffic->topic_prefix, traffic->spec.name)),
			       (uint32_t)traffic->spec.meeting);
	traffic->roles.topics = traffic->names = kw_alloc(arena, topics * sizeof *traffic->names);
	traffic->topics = kw_alloc(arena, topics * sizeof *traffic->topics);
	traffic->slots = kw_alloc(arena, slots * sizeof *traffic->slots);
	traffic->load_slots = kw_alloc(arena, slots * sizeof *traffic->load_slots);
	traffic->roles.first_slots = first_slots;
	traffic->roles.npartitions = workload->totals.partitions;
	for (const struct lg_topic_class *class = workload->topics; class < workload->topics + workload->ntopics;
	     class ++)
		for (int i = 0; i < class->count && !arena->failed; i++)
			add_topic(traffic, class, first_slots);
	return arena->failed ? kt_fail(err, KT_ENOMEM, "out of memory") : 0;
}

int lg_traffic_open(const struct lg_traffic_spec *spec, struct lg_traffic **out, struct kt_err *err)
{
	struct lg_traffic *traffic = *out = calloc(1, sizeof *traffic);
	const struct lg_workload *workload = spec->workload;
	struct kc_conn *conn;

	if (!traffic)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	traffic->feed.ops = &lg_traffic_ops;
	traffic->spec = *spec;
	traffic->workload = workload;
	kw_arena_init(&traffic->arena, 0);
	kw_arena_init(&traffic->scratch, 0);
	if (name_topics(traffic, err) ||
	    lg_roles_open(&traffic->roles, spec->bootstrap, spec->login,
			  workload->totals.groups + workload->totals.clients, err) ||
	    kc_cluster_open(spec->bootstrap, LG_CLIENT_ID, spec->login, soon(), &traffic->cluster, err) ||
	    kc_cluster_any(traffic->cluster, soon(), &conn, err))
		return err->code;
	traffic->has_kip890 = lg_txn_has_kip890(conn);
	if (lg_traffic_add_clients(traffic, err) || lg_traffic_add_sources(traffic, conn, err) ||
	    lg_traffic_add_lanes(traffic, err) || set_up_topics(traffic, err))
		return err->code;
	/* At a broker's limit, the clients' connections would leave none for the clean-up. */
	if (lg_traffic_prepare(traffic, err))
		lg_traffic_disconnect(traffic);
	return err->code;
}

/* ---- deleting ---- */

/* Kafka rejects DeleteRecords for a topic that is only compacted. */
static bool is_trimmed(const struct lg_traffic *traffic, int32_t slot)
{
	const char *policy = traffic->topics[traffic->slots[slot].topic].class->cleanup_policy;

	return traffic->slots[slot].end > 0 && (!policy || strstr(policy, "delete"));
}

/* With acks=1, the high watermark reaches the acknowledged offsets only after the responses. */
static int delete_records(struct lg_traffic *traffic, int32_t node, struct kt_err *err)
{
	const struct lg_roles *roles = &traffic->roles;
	struct kw_DeleteRecordsRequest request = {.timeoutMs = LG_ADMIN_MS};
	struct kw_DeleteRecordsRequest_DeleteRecordsPartition *partition;

	kw_arena_reset(&traffic->scratch);
	request.topics.v = LG_NEW(DeleteRecordsRequest_DeleteRecordsTopic, roles->ntopics);
	partition = LG_NEW(DeleteRecordsRequest_DeleteRecordsPartition, roles->npartitions);
	if (!request.topics.v || !partition)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	for (int32_t t = 0; t < roles->ntopics; t++) {
		struct kw_DeleteRecordsRequest_DeleteRecordsTopic *topic = &request.topics.v[request.topics.n];

		topic->name = traffic->names[t];
		topic->partitions.v = partition;
		for (int32_t slot = roles->first_slots[t]; slot < roles->first_slots[t + 1]; slot++) {
			if (roles->leaders[slot] != node || !is_trimmed(traffic, slot))
				continue;
			partition->partitionIndex = traffic->slots[slot].partition;
			partition++->offset = traffic->slots[slot].end;
			topic->partitions.n++;
		}
		request.topics.n += topic->partitions.n > 0;
	}
	if (request.topics.n == 0)
		return 0;
	return call_broker(traffic, node, KW_API_DeleteRecords, &request, KW_ERR_OFFSET_OUT_OF_RANGE, err);
}

int lg_traffic_trim(struct lg_traffic *traffic, int64_t bytes, struct kt_err *err)
{
	if (traffic->stored < bytes)
		return 0;
	traffic->stored = 0;
	for (int g = 0; g < traffic->workload->totals.groups; g++) {
		const struct lg_group *group = &traffic->groups[g];

		for (struct lg_reading *it = group->readings; it < group->readings + lg_group_readings(group); it++)
			if (is_trimmed(traffic, it->slot))
				it->position = MAX(it->position, traffic->slots[it->slot].end);
	}
	lg_roles_await(&traffic->roles, soon(), err);
	lg_traffic_publish_roles(traffic);
	for (int i = 0; i < traffic->roles.nbrokers && !err->code; i++)
		delete_records(traffic, traffic->roles.brokers[i].id, err);
	return err->code;
}

int lg_traffic_clear(struct lg_traffic *traffic, int64_t deadline, struct kt_err *err)
{
	if (!traffic->has_topics)
		return 0;
	lg_traffic_close(traffic, false, deadline, &(struct kt_err){0});
	if (traffic->workload->is_shared)
		lg_traffic_leave_topics(traffic, deadline, err);
	else if (lg_cluster_delete_topics(traffic->cluster, traffic->names, traffic->roles.ntopics, deadline,
					  &traffic->scratch, err) == KT_EPEER)
		lg_traffic_trim(traffic, 0, &(struct kt_err){0});
	return err->code && err->code != KT_EPEER ? err->code : lg_traffic_delete_groups(traffic, deadline, err);
}

static void free_clients(struct lg_traffic *traffic)
{
	for (int i = 0; traffic->clients && i < traffic->workload->totals.clients; i++) {
		const struct lg_client *client = &traffic->clients[i];

		if (client->consumer)
			free((char *)client->consumer->id.s);
		if (client->producer) {
			free(client->producer->streams);
			free(client->producer->wrote.v);
		}
	}
}

void lg_traffic_free(struct lg_traffic *traffic)
{
	if (!traffic)
		return;
	lg_traffic_disconnect(traffic);
	lg_roles_fini(&traffic->roles);
	kc_cluster_free(traffic->cluster);
	free_clients(traffic);
	for (int i = 0; i < traffic->nsources; i++) {
		kw_buf_fini(&traffic->sources[i].batches);
		kh_fini(&traffic->sources[i].latency);
	}
	for (int c = 0; c < traffic->workload->nconsumers; c++)
		kh_fini(&traffic->readers[c].end_to_end);
	for (int api = 0; api < LG_APIS; api++)
		kh_fini(&traffic->by_api[api]);
	for (size_t i = 0; i < traffic->nbrokers; i++)
		kh_fini(&traffic->brokers[i].latency);
	free(traffic->brokers);
	kw_buf_fini(&traffic->area);
	kw_buf_fini(&traffic->batches);
	kw_buf_fini(&traffic->value);
	kw_arena_fini(&traffic->arena);
	kw_arena_fini(&traffic->scratch);
	free(traffic);
}
