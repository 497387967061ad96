#include "fakebroker/request/mutant_fields.h"

#include "fakebroker/base/mutants.h"
#include "kw_messages.h"

static const struct mutation {
	enum fb_mutant mutant;
	const struct kw_msg *message;
	const char *path;	 /* dotted, through arrays, to the structs that are changed */
	const char *when, *then; /* JSON: the fields that a struct must have, and their replacements */
} mutations[] = {
	{FB_M_BASE_OFFSET_ZERO, &kw_msg_ProduceResponse, "responses.partitionResponses", "{\"errorCode\": 0}",
	 "{\"baseOffset\": 0}"},
	{FB_M_APPEND_TIME_MISSING, &kw_msg_ProduceResponse, "responses.partitionResponses", "{}",
	 "{\"logAppendTimeMs\": -1}"},
	{FB_M_EMPTY_FETCH_UNMARKED, &kw_msg_FetchResponse, "responses.partitions", "{\"records\": \"\"}",
	 "{\"lastStableOffset\": -1}"},
	{FB_M_LOG_START_MISSING, &kw_msg_FetchResponse, "responses.partitions", "{}", "{\"logStartOffset\": -1}"},
	{FB_M_NEVER_WAITS, &kw_msg_FetchRequest, "", "{}", "{\"maxWaitMs\": 0}"},
	{FB_M_MIN_BYTES_IGNORED, &kw_msg_FetchRequest, "", "{}", "{\"minBytes\": 1}"},
	{FB_M_ALWAYS_WAITS, &kw_msg_FetchRequest, "", "{}", "{\"minBytes\": 10000000}"},
	{FB_M_NO_MATCH_ZERO, &kw_msg_ListOffsetsResponse, "topics.partitions", "{\"errorCode\": 0, \"offset\": -1}",
	 "{\"offset\": 0}"},
	{FB_M_TIMESTAMP_MISSING, &kw_msg_ListOffsetsResponse, "topics.partitions", "{}", "{\"timestamp\": -1}"},
	{FB_M_EPOCH_END_MISSING, &kw_msg_OffsetForLeaderEpochResponse, "topics.partitions", "{}",
	 "{\"endOffset\": -1}"},
	{FB_M_CONTROLLER_MISSING, &kw_msg_MetadataResponse, "", "{}", "{\"controllerId\": -1}"},
	{FB_M_ISR_MISSING, &kw_msg_MetadataResponse, "topics.partitions", "{}", "{\"isrNodes\": []}"},
	{FB_M_ALL_INTERNAL, &kw_msg_MetadataResponse, "topics", "{}", "{\"isInternal\": true}"},
	{FB_M_NULL_MEANS_NONE, &kw_msg_MetadataRequest, "", "{\"topics\": null}", "{\"topics\": []}"},
	{FB_M_EMPTY_MEANS_ALL, &kw_msg_MetadataRequest, "", "{\"topics\": []}", "{\"topics\": null}"},
	{FB_M_COUNTS_MISSING, &kw_msg_CreateTopicsResponse, "topics", "{}", "{\"numPartitions\": -1}"},
	{FB_M_CREATED_CONFIGS_MISSING, &kw_msg_CreateTopicsResponse, "topics", "{}", "{\"configs\": []}"},
	{FB_M_ONE_PARTITION, &kw_msg_CreateTopicsRequest, "topics", "{\"numPartitions\": 2}", "{\"numPartitions\": 1}"},
	{FB_M_VALIDATE_CREATES, &kw_msg_CreateTopicsRequest, "", "{}", "{\"validateOnly\": false}"},
	{FB_M_UNKNOWN_DELETED, &kw_msg_DeleteTopicsResponse, "responses", "{\"errorCode\": 3}", "{\"errorCode\": 0}"},
	{FB_M_TYPE_MISSING, &kw_msg_DescribeConfigsResponse, "results.configs", "{}", "{\"configType\": 0}"},
	{FB_M_SYNONYMS_MISSING, &kw_msg_DescribeConfigsResponse, "results.configs", "{}", "{\"synonyms\": []}"},
	{FB_M_KEYS_IGNORED, &kw_msg_DescribeConfigsRequest, "resources", "{\"resourceType\": 2}",
	 "{\"configurationKeys\": null}"},
	{FB_M_OVERRIDE_AS_DEFAULT, &kw_msg_DescribeConfigsResponse, "results.configs", "{\"configSource\": 1}",
	 "{\"configSource\": 5}"},
	{FB_M_DEFAULT_AS_OVERRIDE, &kw_msg_DescribeConfigsResponse, "results.configs", "{\"configSource\": 5}",
	 "{\"configSource\": 1}"},
	{FB_M_GROUPS_JOIN_ERROR_HIDDEN, &kw_msg_JoinGroupResponse, "", "{}", "{\"errorCode\": 0}"},
	{FB_M_GROUPS_SYNC_ERROR_HIDDEN, &kw_msg_SyncGroupResponse, "", "{}", "{\"errorCode\": 0}"},
	{FB_M_GROUPS_HEARTBEAT_ERROR_HIDDEN, &kw_msg_HeartbeatResponse, "", "{}", "{\"errorCode\": 0}"},
	{FB_M_GROUPS_LEAVE_ERROR_HIDDEN, &kw_msg_LeaveGroupResponse, "members", "{}", "{\"errorCode\": 0}"},
	{FB_M_GROUPS_DELETE_ERROR_HIDDEN, &kw_msg_DeleteGroupsResponse, "results", "{}", "{\"errorCode\": 0}"},
	{FB_M_GROUPS_CONSUMER_ERROR_HIDDEN, &kw_msg_ConsumerGroupHeartbeatResponse, "", "{}", "{\"errorCode\": 0}"},
	{FB_M_OFFSETS_COMMIT_ERROR_HIDDEN, &kw_msg_OffsetCommitResponse, "topics.partitions", "{}",
	 "{\"errorCode\": 0}"},
	{FB_M_OFFSETS_DELETE_GROUP_ERROR_HIDDEN, &kw_msg_OffsetDeleteResponse, "", "{}", "{\"errorCode\": 0}"},
	{FB_M_OFFSETS_DELETE_PARTITION_ERROR_HIDDEN, &kw_msg_OffsetDeleteResponse, "topics.partitions", "{}",
	 "{\"errorCode\": 0}"},
	{FB_M_PARTITIONS_CREATE_ERROR_HIDDEN, &kw_msg_CreatePartitionsResponse, "results", "{}", "{\"errorCode\": 0}"},
};

static void patch(json_t *json, const char *path, json_t *when, json_t *then)
{
	size_t length = strcspn(path, "."), i;
	const char *name;
	json_t *value;

	json_array_foreach (json, i, value)
		patch(value, path, when, then);
	if (!json_is_object(json))
		return;
	if (length > 0) {
		patch(json_object_getn(json, path, length), path + length + (path[length] == '.'), when, then);
		return;
	}
	json_object_foreach (when, name, value)
		if (!json_equal(json_object_get(json, name), value))
			return;
	json_object_update_existing(json, then);
}

static void *mutate(const struct mutation *mutation, int version, void *value, struct kw_arena *arena)
{
	json_t *when = json_loads(mutation->when, 0, NULL), *then = json_loads(mutation->then, 0, NULL);
	struct kt_err err = {0};
	json_t *json = kw_to_json(mutation->message, version, value, &err);
	void *changed;

	patch(json, mutation->path, when, then);
	if (json && kw_from_json(mutation->message, version, json, arena, &changed, &err) == 0)
		value = changed;
	json_decref(json);
	json_decref(when);
	json_decref(then);
	return value;
}

void *fb_mutate_fields(const struct kw_msg *message, int version, void *value, struct kw_arena *arena)
{
	for (size_t i = 0; i < sizeof mutations / sizeof *mutations; i++)
		if (mutations[i].message == message && fb_mutant(mutations[i].mutant))
			value = mutate(&mutations[i], version, value, arena);
	return value;
}
