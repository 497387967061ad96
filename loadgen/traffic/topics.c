/* The life of a workload's traffic: creates its topics, and deletes its records and topics. */
#include <stdlib.h>
#include <sys/param.h>

#include "lib/client/lease/run_name.h"
#include "lib/client/retry.h"
#include "lib/wire/errors.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/cluster.h"
#include "loadgen/client/dial.h"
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
	int32_t n = topic->numPartitions, replicas = traffic->replication_factor;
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

static bool describe_topic(struct lg_traffic *traffic, struct kw_CreateTopicsRequest_CreatableTopic *topic, int32_t t)
{
	const struct lg_properties *configs = &traffic->spec.configs;

	topic->name = traffic->topics[t];
	topic->numPartitions = traffic->workload->partitions;
	topic->replicationFactor = (int16_t)traffic->replication_factor;
	topic->configs.v = LG_NEW(CreateTopicsRequest_CreatableTopicConfig, configs->n);
	for (; topic->configs.n < configs->n && topic->configs.v; topic->configs.n++) {
		topic->configs.v[topic->configs.n].name = kw_str(configs->v[topic->configs.n].name);
		topic->configs.v[topic->configs.n].value = kw_str(configs->v[topic->configs.n].value);
	}
	return topic->configs.n == configs->n && (!traffic->spec.places_replicas || place_replicas(traffic, topic, t));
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
	partition = LG_NEW(ListOffsetsRequest_ListOffsetsPartition, roles->ntopics * roles->npartitions);
	if (!metadata || !offsets.topics.v || !partition)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	for (int32_t t = 0; t < roles->ntopics; t++) {
		struct kw_ListOffsetsRequest_ListOffsetsTopic *topic = &offsets.topics.v[offsets.topics.n];

		topic->name = traffic->topics[t];
		topic->partitions.v = partition;
		for (int32_t p = 0; p < roles->npartitions; p++) {
			if (roles->leaders[t * roles->npartitions + p] != node)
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
	const struct lg_workload *workload = traffic->workload;
	int32_t step = MAX(1, PARTITIONS_PER_REQUEST / workload->partitions);
	int brokers = traffic->roles.nbrokers;

	traffic->replication_factor =
		workload->replication_factor ? workload->replication_factor : lg_default_replication_factor(brokers);
	if (traffic->replication_factor > brokers)
		return kt_fail(err, KT_EUSAGE,
			       "the workload's \"replicationFactor\" is %d, but the cluster has %d broker%s; lower it",
			       traffic->replication_factor, brokers, brokers == 1 ? "" : "s");
	for (int32_t first = 0; first < workload->topics && !err->code; first += step)
		create_topics(traffic, first, MIN(step, workload->topics - first), err);
	if (err->code || lg_roles_await(&traffic->roles, soon(), err))
		return err->code;
	for (int i = 0; i < traffic->roles.nbrokers && !err->code; i++)
		await_broker(traffic, traffic->roles.brokers[i].id, err);
	return err->code;
}

static int name_topics(struct lg_traffic *traffic, struct kt_err *err)
{
	const struct lg_workload *workload = traffic->workload;
	size_t topics = (size_t)workload->topics, slots = topics * (size_t)workload->partitions;
	struct kw_arena *arena = &traffic->arena;

	/* The names of A's and B's topics have the same length. */
	kc_load_name_new(traffic->prefix, traffic->spec.name);
	traffic->topics = kw_alloc(arena, topics * sizeof *traffic->topics);
	traffic->topic_checksums = kw_alloc(arena, topics * sizeof *traffic->topic_checksums);
	traffic->ends = kw_alloc(arena, slots * sizeof *traffic->ends);
	traffic->bytes = kw_alloc(arena, slots * sizeof *traffic->bytes);
	traffic->failed.v = kw_alloc(arena, slots * sizeof *traffic->failed.v);
	for (int t = 0; t < workload->topics && !arena->failed; t++) {
		const char *name = kw_sprintf(arena, "%s-%d", traffic->prefix, t);

		traffic->topics[t] = kw_str(name);
		traffic->topic_checksums[t] = name ? lg_topic_id(name) : 0;
	}
	traffic->roles.topics = traffic->topics;
	traffic->roles.ntopics = workload->topics;
	traffic->roles.npartitions = workload->partitions;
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
			  workload->groups + workload->transactions.clients, err) ||
	    kc_cluster_open(spec->bootstrap, LG_CLIENT_ID, spec->login, soon(), &traffic->cluster, err) ||
	    kc_cluster_any(traffic->cluster, soon(), &conn, err) || lg_traffic_add_clients(traffic, conn, err) ||
	    set_up_topics(traffic, err) || lg_traffic_init_transactions(traffic, err) || lg_traffic_join(traffic, err))
		return err->code;
	lg_traffic_publish_roles(traffic);
	return 0;
}

/* ---- deleting ---- */

/* With acks=1, the high watermark reaches the acknowledged offsets only after the responses. */
static int delete_records(struct lg_traffic *traffic, int32_t node, struct kt_err *err)
{
	const struct lg_roles *roles = &traffic->roles;
	struct kw_DeleteRecordsRequest request = {.timeoutMs = LG_ADMIN_MS};
	struct kw_DeleteRecordsRequest_DeleteRecordsPartition *partition;

	kw_arena_reset(&traffic->scratch);
	request.topics.v = LG_NEW(DeleteRecordsRequest_DeleteRecordsTopic, roles->ntopics);
	partition = LG_NEW(DeleteRecordsRequest_DeleteRecordsPartition, roles->ntopics * roles->npartitions);
	if (!request.topics.v || !partition)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	for (int32_t t = 0, slot = 0; t < roles->ntopics; t++) {
		struct kw_DeleteRecordsRequest_DeleteRecordsTopic *topic = &request.topics.v[request.topics.n];

		topic->name = traffic->topics[t];
		topic->partitions.v = partition;
		for (int32_t p = 0; p < roles->npartitions; p++, slot++) {
			if (roles->leaders[slot] != node || traffic->ends[slot] == 0)
				continue;
			partition->partitionIndex = p;
			partition++->offset = traffic->ends[slot];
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
	for (struct lg_client *client = traffic->clients; client < traffic->clients + traffic->workload->clients;
	     client++)
		for (int32_t i = 0; i < client->nassigned; i++)
			client->assigned[i].position = traffic->ends[lg_assigned_slot(traffic, &client->assigned[i])];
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
	lg_groups_stop(traffic);
	lg_traffic_abort_transactions(traffic, deadline);
	if (lg_cluster_delete_topics(traffic->cluster, traffic->topics, traffic->workload->topics, deadline,
				     &traffic->scratch, err) &&
	    err->code != KT_EPEER)
		return err->code;
	if (err->code)
		lg_traffic_trim(traffic, 0, &(struct kt_err){0});
	return lg_traffic_delete_groups(traffic, deadline, err);
}

void lg_traffic_free(struct lg_traffic *traffic)
{
	if (!traffic)
		return;
	lg_groups_stop(traffic);
	lg_roles_fini(&traffic->roles);
	kc_cluster_free(traffic->cluster);
	for (int i = 0; traffic->clients && i < traffic->workload->clients; i++)
		free((char *)traffic->clients[i].member.s);
	for (int i = 0; i < traffic->nsources; i++)
		kw_buf_fini(&traffic->sources[i].batches);
	kw_buf_fini(&traffic->area);
	kw_buf_fini(&traffic->batches);
	kw_buf_fini(&traffic->value);
	kw_arena_fini(&traffic->arena);
	kw_arena_fini(&traffic->scratch);
	free(traffic);
}
