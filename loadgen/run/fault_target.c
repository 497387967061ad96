#include "loadgen/run/fault_target.h"

#include <string.h>

#include "lib/client/route.h"
#include "lib/wire/errors.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/dial.h"
#include "loadgen/run/workloads.h"
#include "loadgen/workload/clock.h"

enum { LOOKUP_MS = 30000 };

#define BACKOFF (100 * LG_MS)
#define METADATA_LOG "__cluster_metadata"

struct lookup {
	const struct lg_run_phase *phase;
	const struct lg_fault *fault;
	struct kc_cluster *cluster;
	struct kw_arena arena;
	int64_t deadline;
	struct kc_node node;
};

static int locate(struct lookup *lookup, struct kc_route route, struct kt_err *err)
{
	int code;

	return kc_cluster_locate(lookup->cluster, route, lookup->deadline, &lookup->node.id, &code, err);
}

/* With fewer keys than partitions, only the first partitions of a single topic get writes. */
static int32_t written_partitions(const struct lg_load *load)
{
	return load->phase->workload ? load->npartitions : lg_spread(&load->phase->shape, load->npartitions);
}

static int find_replica(struct lookup *lookup, struct kt_err *err)
{
	const struct lg_load *load = &lookup->phase->load;
	const char *topic = load->phase->topic;
	int32_t index = lookup->fault->partition;
	const struct kw_MetadataResponse *metadata;

	if (lookup->fault->latest > 0)
		index %= written_partitions(load);
	if (index >= load->npartitions)
		return kt_fail(err, KT_EUSAGE, "topic %s%s has no partition %d", topic, load->slots ? "-*" : "",
			       (int)index);
	topic = lg_load_topic(load, index);
	index = lg_load_partition(load, index);
	if (lookup->fault->target == LG_TARGET_LEADER)
		return locate(lookup, (struct kc_route){KC_LEADER, topic, index}, err);
	metadata = kc_cluster_metadata(lookup->cluster, topic, lookup->deadline, &lookup->arena, err);
	for (int32_t p = 0; metadata && metadata->topics.n == 1 && p < metadata->topics.v->partitions.n; p++) {
		const struct kw_MetadataResponse_MetadataResponsePartition *partition =
			&metadata->topics.v->partitions.v[p];

		if (partition->partitionIndex == index && partition->replicaNodes.n == 1)
			return kt_fail(err, KT_EUSAGE, "partition %s-%d has no follower, because it has one replica",
				       topic, (int)index);
		for (int32_t i = 0; partition->partitionIndex == index && i < partition->isrNodes.n; i++) {
			lookup->node.id = partition->isrNodes.v[i];
			if (lookup->node.id != partition->leaderId)
				return 0;
		}
	}
	return kt_fail(err, KT_EPEER, "partition %s-%d has no follower in its ISR", topic, (int)index);
}

/* That of the first group or transactional id. */
static int find_workload_coordinator(struct lookup *lookup, struct kt_err *err)
{
	const struct lg_roles *roles = &lookup->phase->workload->traffic->roles;
	bool of_group = lookup->fault->target == LG_TARGET_GROUP_COORDINATOR;

	for (int i = 0; i < roles->ncoordinators; i++)
		if ((roles->coordinators[i].route.role == KC_GROUP_COORDINATOR) == of_group)
			return locate(lookup, roles->coordinators[i].route, err);
	return kt_fail(err, KT_EUSAGE, "the workload of phase %s has no %s", lookup->phase->load.phase->name,
		       of_group ? "consumer group" : "transactions");
}

static int find_coordinator(struct lookup *lookup, struct kt_err *err)
{
	const struct lg_run_phase *phase = lookup->phase;
	const struct lg_consumer_group *copy = phase->groups[LG_COPY];
	const struct lg_consumer_group *group = phase->groups[LG_CONSUME] ? phase->groups[LG_CONSUME] : copy;
	bool of_group = lookup->fault->target == LG_TARGET_GROUP_COORDINATOR;
	char id[LG_TRANSACTIONAL_ID_SIZE];

	if (phase->workload)
		return find_workload_coordinator(lookup, err);
	if (of_group ? !group : !copy && phase->load.phase->transaction == 0)
		return kt_fail(err, KT_EUSAGE, "phase %s has no %s", phase->load.phase->name,
			       of_group ? "consumer group" : "transactions");
	if (copy && lookup->fault->prefers_copy)
		group = copy;
	if (of_group)
		return locate(lookup, (struct kc_route){.role = KC_GROUP_COORDINATOR, .name = group->id}, err);
	if (phase->load.phase->transaction > 0)
		lg_load_transactional_id(&phase->load, id);
	else
		snprintf(id, sizeof id, "%s-0", copy->id); /* of the first copier */
	return locate(lookup, (struct kc_route){.role = KC_TRANSACTION_COORDINATOR, .name = id}, err);
}

/* With KRaft, Metadata names a random broker as the controller, so it is used only without DescribeQuorum. */
static int find_controller(struct lookup *lookup, struct kt_err *err)
{
	struct kw_DescribeQuorumRequest_PartitionData partition = {0};
	struct kw_DescribeQuorumRequest_TopicData topic = {.topicName = kw_str(METADATA_LOG),
							   .partitions = {&partition, 1}};
	struct kw_DescribeQuorumRequest body = {.topics = {&topic, 1}};
	int code = KW_ERR_NONE;
	struct kc_request request = {.api = KW_API_DescribeQuorum, .max_version = -1, .body = &body, .code = &code};
	struct kt_err why = {0};
	const struct kw_DescribeQuorumResponse *response =
		kc_cluster_call(lookup->cluster, &request, lookup->deadline, &lookup->arena, &why);

	if (why.code == KT_EVERSION)
		return locate(lookup, (struct kc_route){.role = KC_CONTROLLER}, err);
	if (!response)
		return kt_fail(err, why.code, "%s", why.text);
	if (code)
		return lg_rejected("DescribeQuorum", code, KW_NULL_STR, err);
	if (response->topics.n != 1 || response->topics.v->partitions.n != 1)
		return kt_fail(err, KT_ECORRUPT, "the DescribeQuorum response does not describe the metadata log");
	lookup->node.id = response->topics.v->partitions.v->leaderId;
	for (int32_t i = 0; i < response->nodes.n; i++) {
		const struct kw_DescribeQuorumResponse_Node *node = &response->nodes.v[i];

		if (node->nodeId != lookup->node.id || node->listeners.n <= 0)
			continue;
		snprintf(lookup->node.host, sizeof lookup->node.host, "%.*s", node->listeners.v->host.n,
			 node->listeners.v->host.s);
		/* Faults without commands are a fakebroker's, whose controller can be probed. */
		if (!lookup->phase->load.plan->fault_commands[lookup->fault->kind].start)
			lookup->node.port = node->listeners.v->port;
	}
	return 0;
}

static int find(struct lookup *lookup, struct kt_err *err)
{
	int target = lookup->fault->target, rc;
	const struct kc_node *broker;

	kw_arena_reset(&lookup->arena);
	if (target == LG_TARGET_LEADER || target == LG_TARGET_FOLLOWER)
		rc = find_replica(lookup, err);
	else
		rc = target == LG_TARGET_CONTROLLER ? find_controller(lookup, err) : find_coordinator(lookup, err);
	if (rc == 0 && lookup->node.id < 0)
		return kt_fail(err, KT_EPEER, "the cluster has no %s", lg_fault_target_names[target]);
	if (rc == 0 && (broker = kc_cluster_find(lookup->cluster, lookup->node.id)))
		lookup->node = *broker;
	return rc;
}

static int find_until(const struct lg_run_phase *phase, const struct lg_fault *fault, int64_t deadline,
		      struct kc_node *node, struct kt_err *err)
{
	const struct lg_plan *plan = phase->load.plan;
	struct lookup lookup = {.phase = phase, .fault = fault, .deadline = deadline};
	struct kt_err why = {0};

	if (kc_cluster_open(lg_plan_brokers(plan), LG_CLIENT_ID, &plan->login, lookup.deadline, &lookup.cluster, err))
		return err->code;
	kw_arena_init(&lookup.arena, 64 << 20);
	while (find(&lookup, &why) && why.code != KT_EUSAGE && kc_now_ms() < lookup.deadline && !lg_stopped()) {
		kt_err_init(&why);
		lg_pause(BACKOFF);
	}
	*node = lookup.node;
	kw_arena_fini(&lookup.arena);
	kc_cluster_free(lookup.cluster);
	return why.code ? kt_fail(err, why.code, "%s", why.text) : 0;
}

static bool lists(const int32_t *nodes, int32_t n, int32_t node)
{
	while (n-- > 0)
		if (nodes[n] == node)
			return true;
	return false;
}

static int check_writes(const struct lg_load *load, const struct lg_fault *fault, int32_t node, struct kt_err *err)
{
	int32_t written = written_partitions(load);
	bool of_leader = fault->target == LG_TARGET_LEADER, is_involved = false;
	const char *topic = load->phase->topic;
	const struct kw_MetadataResponse *metadata;
	struct kw_arena arena;

	if ((!of_leader && fault->target != LG_TARGET_FOLLOWER) || fault->latest > 0 || fault->partition < written)
		return 0;
	kw_arena_init(&arena, 64 << 20);
	metadata = lg_look_up(lg_plan_brokers(load->plan), &load->plan->login, topic, kc_now_ms() + LOOKUP_MS, &arena,
			      err);
	for (int32_t p = 0; metadata && metadata->topics.n == 1 && p < metadata->topics.v->partitions.n; p++) {
		const struct kw_MetadataResponse_MetadataResponsePartition *partition =
			&metadata->topics.v->partitions.v[p];

		if (partition->partitionIndex < written && (partition->leaderId == node) == of_leader)
			is_involved |= lists(partition->replicaNodes.v, partition->replicaNodes.n, node);
	}
	kw_arena_fini(&arena);
	if (is_involved)
		return 0;
	return kt_fail(
		err, KT_EUSAGE,
		"node %d is the %s of no partition that gets writes; choose a partition of %s below %d, or more keys",
		(int)node, lg_fault_target_names[fault->target], topic, (int)written);
}

int lg_fault_target(const struct lg_run_phase *phase, const struct lg_fault *fault, struct kc_node *node,
		    struct kt_err *err)
{
	int rc = find_until(phase, fault, kc_now_ms() + LOOKUP_MS, node, err);

	return rc ? rc : check_writes(&phase->load, fault, node->id, err);
}

int32_t lg_fault_role_holder(const struct lg_run_phase *phase, const struct lg_fault *fault, int64_t deadline)
{
	struct kc_node node = {0};

	return find_until(phase, fault, deadline, &node, &(struct kt_err){0}) ? -1 : node.id;
}

bool lg_node_is_in_sync(const struct lg_plan *plan, const char *topic, int32_t node)
{
	const struct kw_MetadataResponse *metadata;
	struct kt_err ignored = {0};
	struct kw_arena arena;
	bool in_sync;

	kw_arena_init(&arena, 64 << 20);
	metadata = lg_look_up(lg_plan_brokers(plan), &plan->login, topic, kc_now_ms() + LOOKUP_MS, &arena, &ignored);
	in_sync = metadata && metadata->topics.n == 1 && metadata->topics.v->errorCode == KW_ERR_NONE;
	for (int32_t p = 0; in_sync && p < metadata->topics.v->partitions.n; p++) {
		const struct kw_MetadataResponse_MetadataResponsePartition *partition =
			&metadata->topics.v->partitions.v[p];

		in_sync = !lists(partition->replicaNodes.v, partition->replicaNodes.n, node) ||
			  lists(partition->isrNodes.v, partition->isrNodes.n, node);
	}
	kw_arena_fini(&arena);
	return in_sync;
}
