#include "loadgen/run/step_request.h"

#include <string.h>

#include "lib/text/number.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/dial.h"

static void *copy(const void *value, size_t size, struct kw_arena *arena)
{
	void *copied = kw_alloc(arena, size);

	return copied ? memcpy(copied, value, size) : NULL;
}

#define COPY(value, arena) copy(&(value), sizeof(value), arena)

static struct lg_alteration alteration_of(const struct lg_step *step)
{
	return (struct lg_alteration){.resource = {step->resource_type, step->resource},
				      .changes = step->changes,
				      .validate_only = step->validate_only};
}

static void *feature_request(const struct lg_step *step, struct kw_arena *arena)
{
	struct kw_UpdateFeaturesRequest_FeatureUpdateKey update = {
		.feature = kw_str(step->feature), .maxVersionLevel = (int16_t)step->level, .upgradeType = LG_UPGRADE};
	struct kw_UpdateFeaturesRequest request = {.timeoutMs = LG_ADMIN_MS,
						   .featureUpdates = {COPY(update, arena), 1},
						   .validateOnly = step->validate_only};

	return COPY(request, arena);
}

static void *move_request(const struct lg_step *step, struct kw_arena *arena)
{
	struct kw_AlterPartitionReassignmentsRequest_ReassignablePartition partition = {
		.partitionIndex = step->partition, .replicas = {COPY(step->replicas, arena), step->nreplicas}};
	struct kw_AlterPartitionReassignmentsRequest_ReassignableTopic topic = {
		.name = kw_str(step->resource), .partitions = {COPY(partition, arena), 1}};
	struct kw_AlterPartitionReassignmentsRequest request = {
		.timeoutMs = LG_ADMIN_MS, .allowReplicationFactorChange = true, .topics = {COPY(topic, arena), 1}};

	return COPY(request, arena);
}

static void *election_request(const struct lg_step *step, struct kw_arena *arena)
{
	struct kw_ElectLeadersRequest_TopicPartitions topic = {.topic = kw_str(step->resource),
							       .partitions = {COPY(step->partition, arena), 1}};
	struct kw_ElectLeadersRequest request = {.electionType = (int8_t)step->unclean,
						 .topicPartitions = {COPY(topic, arena), 1},
						 .timeoutMs = LG_ADMIN_MS};

	return COPY(request, arena);
}

void *lg_step_request(const struct lg_step *step, struct kw_arena *arena, int *api)
{
	struct lg_alteration alteration = alteration_of(step);
	void *request = NULL;

	if (step->action == LG_STEP_FEATURE) {
		*api = KW_API_UpdateFeatures;
		request = feature_request(step, arena);
	} else if (step->action == LG_STEP_CONFIG) {
		*api = KW_API_IncrementalAlterConfigs;
		request = lg_alteration_request(&alteration, arena);
	} else if (step->action == LG_STEP_MOVE) {
		*api = KW_API_AlterPartitionReassignments;
		request = move_request(step, arena);
	} else if (step->action == LG_STEP_ELECT) {
		*api = KW_API_ElectLeaders;
		request = election_request(step, arena);
	}
	return arena->failed ? NULL : request;
}

/* Kafka wants the configuration of one broker to be sent to that broker (ConfigAdminManager). */
int lg_step_connect(const struct lg_plan *plan, const struct lg_step *step, struct kc_conn **conn, struct kt_err *err)
{
	struct kc_route route = {.role = KC_ANY_BROKER};
	struct lg_dialed_route dialed;
	int64_t node;

	if (step->action == LG_STEP_CONFIG && step->resource_type == LG_RESOURCE_BROKER &&
	    kt_parse_int(step->resource, 0, INT32_MAX, &node, NULL) == 0)
		route = (struct kc_route){.role = KC_BROKER, .index = (int32_t)node};
	lg_dial_route(lg_plan_brokers(plan), &plan->login, route, kc_now_ms() + LG_ADMIN_MS, &dialed, err);
	*conn = dialed.conn;
	return err->code;
}

static void update_features(const struct lg_step *step, struct kc_conn *conn, struct kw_UpdateFeaturesRequest *request,
			    struct kw_arena *arena, struct lg_step_result *result, struct kt_err *err)
{
	const struct kw_UpdateFeaturesResponse *response;

	if (kc_version(conn, KW_API_UpdateFeatures, -1) == 0)
		request->featureUpdates.v->allowDowngrade = step->type != LG_UPGRADE;
	else
		request->featureUpdates.v->upgradeType = (int8_t)step->type;
	response = lg_call(conn, KW_API_UpdateFeatures, -1, request, arena, err);
	if (!response)
		return;
	lg_step_take_response(result, response->errorCode, response->errorMessage);
	/* Versions 0 and 1 have an error for each feature. */
	for (int32_t i = 0; i < response->results.n && result->error == 0; i++)
		lg_step_take_response(result, response->results.v[i].errorCode, response->results.v[i].errorMessage);
}

void lg_step_send(const struct lg_step *step, struct kc_conn *conn, void *request, struct kw_arena *arena,
		  struct lg_step_result *result, struct kt_err *err)
{
	struct lg_alteration alteration = alteration_of(step);

	if (step->action == LG_STEP_FEATURE)
		update_features(step, conn, request, arena, result, err);
	else if (lg_configs_alter(conn, &alteration, arena, err) == 0)
		lg_step_take_response(result, alteration.code, alteration.message);
}
