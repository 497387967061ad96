/* The topic of the blocks: what is written to it is deleted, so it must have no records of anybody else. */
#include <stdlib.h>
#include <sys/param.h>

#include "kw_messages.h"
#include "lib/client/lease/run_name.h"
#include "lib/wire/errors.h"
#include "loadgen/cost/blocks.h"
#include "loadgen/workload/clock.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/cluster.h"
#include "loadgen/client/dial.h"

static int64_t soon(void)
{
	return kc_now_ms() + LG_BLOCK_MS;
}

/* ---- taking it ---- */

/* Gives all partitions the same replicas, so that one request can name them all. */
static int assign(struct lg_blocks *blocks, struct kw_CreateTopicsRequest_CreatableTopic *topic, int32_t *replicas,
		  int32_t n, struct kt_err *err)
{
	topic->assignments.n = topic->numPartitions;
	topic->assignments.v = kw_new_array(&kw_CreateTopicsRequest_CreatableReplicaAssignment_struct,
					    topic->assignments.n, &blocks->arena);
	if (!topic->assignments.v)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	topic->numPartitions = topic->replicationFactor = -1;
	for (int32_t i = 0; i < topic->assignments.n; i++) {
		topic->assignments.v[i].partitionIndex = i;
		topic->assignments.v[i].brokerIds.v = replicas;
		topic->assignments.v[i].brokerIds.n = n;
	}
	return 0;
}

static int copy_configs(struct lg_blocks *blocks, struct kw_CreateTopicsRequest_CreatableTopic *topic,
			const struct lg_blocks *twin, struct kt_err *err)
{
	struct lg_resource resource = {LG_RESOURCE_TOPIC, twin->topic};
	struct lg_properties own;

	if (lg_configs_describe(twin->conn, resource, NULL, LG_CONFIG_OWN, &blocks->arena, &own, err))
		return err->code;
	topic->configs.n = own.n;
	topic->configs.v = kw_new_array(&kw_CreateTopicsRequest_CreatableTopicConfig_struct, own.n, &blocks->arena);
	if (!topic->configs.v && own.n > 0)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	for (int i = 0; i < own.n; i++) {
		topic->configs.v[i].name = kw_str(own.v[i].name);
		topic->configs.v[i].value = kw_str(own.v[i].value);
	}
	return 0;
}

static int copy_topic(struct lg_blocks *blocks, const struct lg_blocks *model,
		      struct kw_CreateTopicsRequest_CreatableTopic *topic, struct kt_err *err)
{
	memmove(blocks->replicas, model->replicas, sizeof blocks->replicas);
	if (assign(blocks, topic, blocks->replicas, model->nreplicas, err))
		return err->code;
	return copy_configs(blocks, topic, model, err);
}

static int make_topic(struct lg_blocks *blocks, const struct lg_blocks *twin, bool is_temporary, struct kt_err *err)
{
	struct kw_CreateTopicsRequest_CreatableTopic topic = {
		.name = kw_str(blocks->topic), .numPartitions = blocks->requests->partitions,
	};
	struct kw_CreateTopicsRequest request = {.topics = {&topic, 1}, .timeoutMs = LG_BLOCK_MS};
	const struct kw_CreateTopicsResponse *response;
	const struct kc_node *nodes;
	struct kc_conn *conn;

	topic.replicationFactor =
		(int16_t)lg_default_replication_factor((int)kc_cluster_nodes(blocks->cluster, &nodes));
	if (twin) {
		copy_topic(blocks, twin, &topic, err);
	} else if (topic.replicationFactor > 1 && topic.numPartitions > 1) {
		for (int i = 0; i < topic.replicationFactor; i++)
			blocks->replicas[i] = nodes[i].id;
		assign(blocks, &topic, blocks->replicas, topic.replicationFactor, err);
	}
	if (err->code || kc_cluster_any(blocks->cluster, soon(), &conn, err) ||
	    !(response = lg_call(conn, KW_API_CreateTopics, -1, &request, &blocks->arena, err)))
		return err->code;
	if (response->topics.n != 1)
		return kt_fail(err, KT_ECORRUPT, "CreateTopics returned %d topics instead of one",
			       (int)response->topics.n);
	if (response->topics.v->errorCode && (twin || response->topics.v->errorCode != KW_ERR_TOPIC_ALREADY_EXISTS))
		return lg_rejected("CreateTopics", response->topics.v->errorCode, response->topics.v->errorMessage,
				   err);
	blocks->temporary = is_temporary;
	return 0;
}

/* The leader of a new partition may not know yet that it is one. */
static int await_offset(struct lg_blocks *blocks, const char *topic, int32_t partition, int64_t which,
			int64_t *offset, struct kt_err *err)
{
	for (int64_t deadline = soon();; lg_pause(20 * LG_MS)) {
		struct kt_err why = {0};
		int code;

		if (lg_list_offset(blocks->conn, topic, partition, which, offset, &code, &why) == 0)
			return 0;
		if ((!lg_code_retriable(code) && code != KW_ERR_UNKNOWN_TOPIC_OR_PARTITION) ||
		    kc_now_ms() >= deadline || lg_stopped())
			return kt_fail(err, why.code, "%s", why.text);
	}
}

/* Records before ours would be deleted with them. */
static int find_empty(struct lg_blocks *blocks, int32_t partition, struct kt_err *err)
{
	int64_t first, *next = &blocks->partitions[partition].next;

	if (await_offset(blocks, blocks->topic, partition, KW_EARLIEST_TIMESTAMP, &first, err) ||
	    await_offset(blocks, blocks->topic, partition, KW_LATEST_TIMESTAMP, next, err) || *next == first)
		return err->code;
	return kt_fail(err, KT_EUSAGE, "topic \"%s\" is not empty (offsets %lld to %lld of partition %d), and the "
		       "measurement would delete its records: choose another with --topic",
		       blocks->topic, (long long)first, (long long)*next - 1, (int)partition);
}

int lg_blocks_check_empty(struct lg_blocks *blocks, struct kt_err *err)
{
	for (int32_t i = 0; i < blocks->requests->partitions && !err->code; i++)
		find_empty(blocks, i, err);
	return err->code;
}

static void take_replicas(struct lg_blocks *blocks, const struct kw_MetadataResponse_MetadataResponsePartition *first)
{
	const int32_t most = sizeof blocks->replicas / sizeof *blocks->replicas;
	const struct kc_node *nodes;

	for (size_t i = kc_cluster_nodes(blocks->cluster, &nodes); i-- > 0;)
		if (nodes[i].id == first->leaderId)
			blocks->leader = nodes[i];
	blocks->replicas[blocks->nreplicas++] = first->leaderId;
	for (int32_t i = 0; i < first->replicaNodes.n && blocks->nreplicas < most; i++)
		if (first->replicaNodes.v[i] != first->leaderId)
			blocks->replicas[blocks->nreplicas++] = first->replicaNodes.v[i];
}

static int find_replicas(struct lg_blocks *blocks, struct kt_err *err)
{
	struct kw_MetadataResponse *metadata;
	int led = 0;

	if (lg_metadata(blocks->conn, blocks->topic, soon(), &blocks->arena, &metadata, err))
		return err->code;
	for (int32_t i = 0; metadata->topics.n == 1 && i < metadata->topics.v->partitions.n; i++) {
		const struct kw_MetadataResponse_MetadataResponsePartition *one = &metadata->topics.v->partitions.v[i];

		if (one->partitionIndex >= blocks->requests->partitions)
			continue;
		if (blocks->nreplicas == 0)
			take_replicas(blocks, one);
		led += one->leaderId == blocks->leader.id;
	}
	if (led == blocks->requests->partitions)
		return 0;
	return kt_fail(err, KT_EPEER,
		       "topic \"%s\" cannot be used: the measurement needs %d partitions that all have the same "
		       "leader; choose another topic with --topic",
		       blocks->topic, blocks->requests->partitions);
}

static bool is_missing(struct lg_blocks *blocks, const char *topic)
{
	const struct kw_MetadataResponse *metadata =
		kc_cluster_metadata(blocks->cluster, topic, soon(), &blocks->arena, &(struct kt_err){0});

	return metadata && metadata->topics.n == 1 &&
	       metadata->topics.v->errorCode == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION;
}

/* Two clusters get the same name, by which they are found to be one. */
int lg_blocks_take_topic(struct lg_blocks *blocks, const struct lg_blocks *twin, struct kt_err *err)
{
	const struct lg_requests *requests = blocks->requests;
	bool is_temporary = twin || (requests->may_rename && is_missing(blocks, requests->topic));
	char prefix[KC_TOPIC_NAME_SIZE], run_name[KC_RUN_NAME_SIZE];

	if (is_temporary)
		snprintf(blocks->topic, sizeof blocks->topic, "%.230s%s-%c", kc_load_prefix(prefix, requests->topic),
			 kc_run_name_of(run_name, kc_first_run_number()), twin ? 'a' : 'b');
	else
		snprintf(blocks->topic, sizeof blocks->topic, "%s", requests->topic);
	blocks->partitions = calloc((size_t)blocks->requests->partitions, sizeof *blocks->partitions);
	if (!blocks->partitions)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	if (make_topic(blocks, twin, is_temporary, err) == 0 &&
	    kc_cluster_leader(blocks->cluster, blocks->topic, 0, soon(), soon(), &blocks->conn, err) == 0 &&
	    find_empty(blocks, 0, err) == 0 && find_replicas(blocks, err) == 0 &&
	    lg_blocks_check_empty(blocks, err) == 0 && !is_temporary && !requests->shares_topic)
		lg_cluster_check_topic(blocks->cluster, blocks->topic, err);
	return err->code;
}

/* ---- deleting ---- */

static int first_refusal(const struct kw_DeleteRecordsResponse *response)
{
	for (int32_t t = 0; t < response->topics.n; t++)
		for (int32_t i = 0; i < response->topics.v[t].partitions.n; i++)
			if (response->topics.v[t].partitions.v[i].errorCode)
				return response->topics.v[t].partitions.v[i].errorCode;
	return 0;
}

/* With acks=1 the high watermark of a topic with several replicas, behind which nothing can be deleted, comes after the
 * answers. */
static int delete_records(struct lg_blocks *blocks, const struct kw_str *topics, int32_t ntopics,
			  int32_t npartitions, const int64_t *offsets, struct kt_err *err)
{
	struct kw_DeleteRecordsRequest request = {.topics.n = ntopics, .timeoutMs = LG_BLOCK_MS};
	struct kw_DeleteRecordsRequest_DeleteRecordsPartition *partitions;
	const struct kw_DeleteRecordsResponse *response;
	int64_t deadline = soon();
	int code;

	kw_arena_reset(&blocks->arena);
	request.topics.v = kw_alloc(&blocks->arena, (size_t)ntopics * sizeof *request.topics.v);
	partitions = kw_alloc(&blocks->arena, (size_t)ntopics * (size_t)npartitions * sizeof *partitions);
	if (!request.topics.v || !partitions)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	for (int32_t t = 0; t < ntopics; t++) {
		request.topics.v[t].name = topics[t];
		request.topics.v[t].partitions.v = partitions;
		request.topics.v[t].partitions.n = npartitions;
		for (int32_t i = 0; i < npartitions; i++, partitions++) {
			partitions->partitionIndex = i;
			partitions->offset = *offsets++;
		}
	}
	while ((response = lg_call(blocks->conn, KW_API_DeleteRecords, -1, &request, &blocks->arena, err)) &&
	       (code = first_refusal(response))) {
		if (code != KW_ERR_OFFSET_OUT_OF_RANGE || kc_now_ms() >= deadline)
			return lg_rejected("DeleteRecords", code, KW_NULL_STR, err);
		lg_pause(10 * LG_MS);
	}
	return err->code;
}

int lg_blocks_trim(struct lg_blocks *blocks, struct kt_err *err)
{
	struct kw_str topic = kw_str(blocks->topic);
	int64_t offsets[LG_BLOCK_PARTITIONS_MAX] = {0};

	for (int i = 0; i < blocks->requests->partitions; i++)
		offsets[i] = blocks->partitions[i].next;
	return delete_records(blocks, &topic, 1, blocks->requests->partitions, offsets, err);
}

int lg_blocks_redial(struct lg_blocks *blocks, int32_t broker, int64_t deadline, struct kt_err *err)
{
	kc_cluster_drop(blocks->cluster, blocks->conn);
	for (bool first = true;; first = false) {
		struct kt_err why = {0};

		blocks->conn = NULL;
		if (broker >= 0)
			kc_cluster_node(blocks->cluster, broker, soon(), &blocks->conn, &why);
		else
			kc_cluster_leader(blocks->cluster, blocks->topic, 0, deadline, soon(), &blocks->conn, &why);
		if (!why.code)
			return 0;
		if (kc_now_ms() >= deadline)
			return kt_fail(err, why.code, "%s", why.text);
		if (first)
			fputs("loadgen cost: waiting for the broker to come back, in order to clean up\n", stderr);
		lg_pause(100 * LG_MS);
	}
}

int lg_blocks_clear(struct lg_blocks *blocks, int64_t deadline, struct kt_err *err)
{
	struct kw_str topic = kw_str(blocks->topic);

	if ((!blocks->temporary && !blocks->written) || lg_blocks_redial(blocks, -1, deadline, err))
		return err->code;
	if (blocks->temporary)
		return lg_cluster_delete_topics(blocks->cluster, &topic, 1, soon(), &blocks->arena, err);
	return lg_blocks_trim(blocks, err);
}
