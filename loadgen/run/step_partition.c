#include "loadgen/run/step_partition.h"

#include <string.h>

#include "lib/client/route.h"
#include "lib/wire/errors.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/cluster.h"
#include "loadgen/client/dial.h"
#include "loadgen/workload/clock.h"

#define POLL_INTERVAL (100 * LG_MS)

static int elect_leader(struct kc_cluster *cluster, const struct lg_step *step, const void *body,
			struct kw_arena *arena, struct lg_step_result *result, struct kt_err *err)
{
	struct kc_request request = {.api = KW_API_ElectLeaders, .min_version = 1, .max_version = -1, .body = body};
	const struct kw_ElectLeadersResponse *response = lg_call_controller(cluster, request, arena, err);
	const struct kw_ElectLeadersResponse_PartitionResult *partition;

	if (!response)
		return err->code;
	lg_step_take_response(result, response->errorCode, KW_NULL_STR);
	if (response->errorCode)
		return 0;
	if (response->replicaElectionResults.n != 1 || response->replicaElectionResults.v->partitionResult.n != 1)
		return kt_fail(err, KT_ECORRUPT, "the ElectLeaders response does not list exactly one partition");
	partition = response->replicaElectionResults.v->partitionResult.v;
	/* As with kafka-leader-election.sh, it is no failure if the wanted leader leads already. */
	if (partition->errorCode != KW_ERR_ELECTION_NOT_NEEDED || step->error == KW_ERR_ELECTION_NOT_NEEDED)
		lg_step_take_response(result, partition->errorCode, partition->errorMessage);
	return 0;
}

static int request_move(struct kc_cluster *cluster, const void *body, struct kw_arena *arena,
			struct lg_step_result *result, struct kt_err *err)
{
	struct kc_request request = {.api = KW_API_AlterPartitionReassignments, .max_version = -1, .body = body};
	const struct kw_AlterPartitionReassignmentsResponse *response =
		lg_call_controller(cluster, request, arena, err);

	if (!response)
		return err->code;
	lg_step_take_response(result, response->errorCode, response->errorMessage);
	if (response->errorCode)
		return 0;
	if (response->responses.n != 1 || response->responses.v->partitions.n != 1)
		return kt_fail(err, KT_ECORRUPT,
			       "the AlterPartitionReassignments response does not list exactly one partition");
	lg_step_take_response(result, response->responses.v->partitions.v->errorCode,
			      response->responses.v->partitions.v->errorMessage);
	return 0;
}

/* False also if the broker does not tell. */
static bool lists_no_move(struct kc_cluster *cluster, const struct lg_step *step, struct kw_arena *arena)
{
	int32_t index = step->partition;
	struct kw_ListPartitionReassignmentsRequest_ListPartitionReassignmentsTopics topic = {
		.name = kw_str(step->resource), .partitionIndexes = {&index, 1}};
	struct kw_ListPartitionReassignmentsRequest body = {.timeoutMs = LG_ADMIN_MS, .topics = {&topic, 1}};
	struct kc_request request = {.api = KW_API_ListPartitionReassignments, .max_version = -1, .body = &body};
	const struct kw_ListPartitionReassignmentsResponse *response =
		lg_call_controller(cluster, request, arena, &(struct kt_err){0});

	return response && !response->errorCode && (response->topics.n == 0 || response->topics.v->partitions.n == 0);
}

/* A move that only adds replicas shows the final list from its start, so the ISR has to be complete too. With another
 * list and no move in progress there is nothing to wait for, and reading the effect back decides. */
static bool move_has_ended(struct kc_cluster *cluster, const struct lg_step *step, struct kw_arena *arena)
{
	const struct kw_MetadataResponse *metadata;

	kw_arena_reset(arena);
	metadata = kc_cluster_metadata(cluster, step->resource, kc_now_ms() + LG_ADMIN_MS, arena, &(struct kt_err){0});
	for (int32_t p = 0; metadata && metadata->topics.n == 1 && p < metadata->topics.v->partitions.n; p++) {
		const struct kw_MetadataResponse_MetadataResponsePartition *partition =
			&metadata->topics.v->partitions.v[p];

		if (partition->partitionIndex != step->partition)
			continue;
		if (partition->replicaNodes.n == step->nreplicas &&
		    memcmp(partition->replicaNodes.v, step->replicas,
			   (size_t)step->nreplicas * sizeof *step->replicas) == 0)
			return partition->isrNodes.n == step->nreplicas;
		return lists_no_move(cluster, step, arena);
	}
	return false;
}

static int move_replicas(struct kc_cluster *cluster, const struct lg_step *step, const void *body,
			 struct kw_arena *arena, struct lg_step_result *result, struct kt_err *err)
{
	int64_t deadline = lg_now() + (int64_t)(step->timeout * 1e9);

	if (request_move(cluster, body, arena, result, err) || result->error)
		return err->code;
	for (; !move_has_ended(cluster, step, arena); lg_pause(POLL_INTERVAL))
		if (lg_now() >= deadline || lg_stopped())
			return kt_fail(err, KT_ETIMEOUT,
				       "the move of partition %s-%d was accepted, but had not ended %s", step->resource,
				       step->partition,
				       lg_stopped() ? "when the run was stopped" : "by the step's timeout");
	return 0;
}

static bool is_in_plan(const struct lg_plan *plan, const char *topic)
{
	bool found = false;

	for (int i = 0; i < plan->ntopics; i++)
		found |= strcmp(plan->topics[i].name, topic) == 0;
	for (int i = 0; i < plan->nphases; i++)
		found |= strcmp(plan->phases[i].topic, topic) == 0;
	return found;
}

void lg_step_partition(const struct lg_plan *plan, const struct lg_step *step, const void *request,
		       struct lg_step_result *result, struct kt_err *err)
{
	struct kc_cluster *cluster;
	struct kw_arena arena;

	/* A shorter list of replicas or an unclean election destroys data. */
	if (!is_in_plan(plan, step->resource))
		kt_fail(err, KT_EUSAGE, "topic %s is not one of the scenario's topics", step->resource);
	if (err->code || kc_cluster_new(lg_plan_brokers(plan), LG_CLIENT_ID, &plan->login, &cluster, err))
		return;
	kw_arena_init(&arena, 64 << 20);
	if (step->action == LG_STEP_MOVE ? move_replicas(cluster, step, request, &arena, result, err)
					 : elect_leader(cluster, step, request, &arena, result, err))
		result->done = false;
	kw_arena_fini(&arena);
	kc_cluster_free(cluster);
}
