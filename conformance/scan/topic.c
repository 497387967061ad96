#include "conformance/scan/topic.h"

#include <poll.h>

#include "lib/client/retry.h"
#include "lib/wire/errors.h"

enum { CALL_MS = 10000, BACKOFF_MS = 200, APPEARS_MS = 3000, WAIT_MS = 500, FETCH_BYTES = 1 << 20 };
/* The last versions that take a topic's name and a single group. */
enum { FETCH_MAX = 12, LIST_OFFSETS_MAX = 7, METADATA_MAX = 12, FIND_COORDINATOR_MAX = 3, OFFSET_FETCH_MAX = 7 };
enum { ANY_BROKER = -1, MALFORMED = KW_ERR_UNKNOWN_SERVER_ERROR };

struct call {
	int api, min_version, max_version;
	const void *request;
	int32_t partition; /* whose leader it goes to, or ANY_BROKER */
	const char *group; /* if not NULL, it goes to this group's coordinator */
	int (*error_of)(const void *response);
	struct kw_arena *arena;
	const void *response;
	int code; /* of the last response */
};

static int call_once(struct cf_topic *topic, struct call *call, struct kt_err *err);

/* ---- routing and retries ---- */

static int coordinator_error(const void *response)
{
	return ((const struct kw_FindCoordinatorResponse *)response)->errorCode;
}

static int route(struct cf_topic *topic, struct call *call, int64_t deadline, struct kc_conn **conn, struct kt_err *err)
{
	struct kw_FindCoordinatorRequest request = {.key = kw_str(call->group)};
	struct call find = {.api = KW_API_FindCoordinator,
			    .max_version = FIND_COORDINATOR_MAX,
			    .request = &request,
			    .partition = ANY_BROKER,
			    .error_of = coordinator_error,
			    .arena = call->arena};
	int rc;

	if (topic->leader && topic->leader_of == call->partition) {
		*conn = topic->leader;
		return 0;
	}
	topic->leader = NULL;
	if (call->partition != ANY_BROKER) {
		rc = kc_cluster_leader(topic->cluster, topic->name, call->partition, kc_now_ms() + APPEARS_MS, deadline,
				       conn, err);
		topic->leader = rc ? NULL : *conn;
		topic->leader_of = call->partition;
		return rc;
	}
	if (!call->group)
		return kc_cluster_any(topic->cluster, deadline, conn, err);
	rc = call_once(topic, &find, err);
	call->code = find.code;
	return rc ? rc
		  : kc_cluster_node(topic->cluster, ((const struct kw_FindCoordinatorResponse *)find.response)->nodeId,
				    deadline, conn, err);
}

static int call_once(struct cf_topic *topic, struct call *call, struct kt_err *err)
{
	int64_t deadline = kc_now_ms() + CALL_MS;
	struct kc_conn *conn;
	void *response;
	int version;

	call->code = KW_ERR_NONE;
	if (route(topic, call, deadline, &conn, err))
		return err->code;
	version = kc_version(conn, call->api, call->max_version);
	if (version < call->min_version)
		return kt_fail(err, KT_EVERSION,
			       "the broker does not support %s in any of the required versions (%d to %d)",
			       kw_api_name(call->api), call->min_version, call->max_version);
	if (kc_call(conn, call->api, version, call->request, deadline, call->arena, &response, err)) {
		kc_cluster_drop(topic->cluster, conn);
		return err->code;
	}
	call->response = response;
	call->code = call->error_of(response);
	return call->code
		       ? kt_fail(err, KT_EPEER, "%s failed with %s", kw_api_name(call->api), kw_error_name(call->code))
		       : 0;
}

static bool is_transient(const struct call *call, int rc)
{
	if (call->code == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION)
		return call->api != KW_API_Metadata;
	if (call->code)
		return kc_is_retriable(call->code);
	return rc == KT_ENET || rc == KT_ECLOSED || rc == KT_ETIMEOUT || rc == KT_EUNKNOWN ||
	       (rc == KT_EPEER && call->partition != ANY_BROKER);
}

static int send_call(struct cf_topic *topic, struct call *call, struct kt_err *err)
{
	int64_t deadline = kc_now_ms() + topic->retry_ms;

	for (;;) {
		struct kt_err why = {0};

		if (call_once(topic, call, &why) == 0)
			return 0;
		topic->leader = NULL;
		/* A signal ends the wait, and with it the retries. */
		if (!is_transient(call, why.code) || kc_now_ms() >= deadline || poll(NULL, 0, BACKOFF_MS) < 0)
			return kt_fail(err, call->code == KW_ERR_OFFSET_OUT_OF_RANGE ? KT_ERANGE : why.code, "%s",
				       why.text);
	}
}

/* ---- requests ---- */

static int metadata_error(const void *response)
{
	const struct kw_MetadataResponse *metadata = response;

	return metadata->topics.n == 1 ? metadata->topics.v->errorCode : MALFORMED;
}

int cf_topic_partitions(struct cf_topic *topic, int32_t *n, struct kt_err *err)
{
	struct kw_MetadataRequest_MetadataRequestTopic named = {.name = kw_str(topic->name)};
	struct kw_MetadataRequest request = {.topics = {&named, 1}, .allowAutoTopicCreation = false};
	struct kw_arena arena = {0};
	struct call call = {.api = KW_API_Metadata,
			    .min_version = 4,
			    .max_version = METADATA_MAX,
			    .request = &request,
			    .partition = ANY_BROKER,
			    .error_of = metadata_error,
			    .arena = &arena};
	struct kt_err why = {0};

	if (send_call(topic, &call, &why) == 0) {
		const struct kw_MetadataResponse *metadata = call.response;

		*n = metadata->topics.v->partitions.n;
		topic->id = metadata->topics.v->topicId;
	}
	kw_arena_fini(&arena);
	if (call.code == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION || call.code == KW_ERR_INVALID_TOPIC_EXCEPTION)
		return kt_fail(err, KT_EABSENT, "the cluster has no topic '%s'", topic->name);
	return why.code ? kt_fail(err, why.code, "cannot describe topic '%s': %s", topic->name, why.text) : 0;
}

static int list_offsets_error(const void *response)
{
	const struct kw_ListOffsetsResponse *list = response;

	return list->topics.n == 1 && list->topics.v->partitions.n == 1 ? list->topics.v->partitions.v->errorCode
									: MALFORMED;
}

int cf_topic_offset(struct cf_topic *topic, int32_t partition, int64_t timestamp, int64_t *offset, struct kt_err *err)
{
	struct kw_ListOffsetsRequest_ListOffsetsPartition wanted = {
		.partitionIndex = partition, .currentLeaderEpoch = -1, .timestamp = timestamp, .maxNumOffsets = 1};
	struct kw_ListOffsetsRequest_ListOffsetsTopic named = {.name = kw_str(topic->name), .partitions = {&wanted, 1}};
	struct kw_ListOffsetsRequest request = {
		.replicaId = -1, .isolationLevel = topic->read_committed, .topics = {&named, 1}};
	struct kw_arena arena = {0};
	struct call call = {.api = KW_API_ListOffsets,
			    .min_version = 2,
			    .max_version = LIST_OFFSETS_MAX,
			    .request = &request,
			    .partition = partition,
			    .error_of = list_offsets_error,
			    .arena = &arena};
	int rc = send_call(topic, &call, err);

	if (rc == 0)
		*offset = ((const struct kw_ListOffsetsResponse *)call.response)->topics.v->partitions.v->offset;
	kw_arena_fini(&arena);
	return rc;
}

static int offset_fetch_error(const void *response)
{
	const struct kw_OffsetFetchResponse *fetched = response;

	for (int32_t t = 0; !fetched->errorCode && t < fetched->topics.n; t++)
		for (int32_t p = 0; p < fetched->topics.v[t].partitions.n; p++)
			if (fetched->topics.v[t].partitions.v[p].errorCode)
				return fetched->topics.v[t].partitions.v[p].errorCode;
	return fetched->errorCode;
}

int cf_topic_committed(struct cf_topic *topic, const char *group, int32_t n, int64_t *offsets, struct kt_err *err)
{
	struct kw_arena arena = {0};
	int32_t *indexes = kw_alloc(&arena, (size_t)n * sizeof *indexes);
	struct kw_OffsetFetchRequest_OffsetFetchRequestTopic named = {.name = kw_str(topic->name),
								      .partitionIndexes = {indexes, n}};
	struct kw_OffsetFetchRequest request = {.groupId = kw_str(group), .topics = {&named, 1}};
	struct call call = {.api = KW_API_OffsetFetch,
			    .min_version = 1,
			    .max_version = OFFSET_FETCH_MAX,
			    .request = &request,
			    .partition = ANY_BROKER,
			    .group = group,
			    .error_of = offset_fetch_error,
			    .arena = &arena};
	const struct kw_OffsetFetchResponse *response;
	struct kt_err why = {0};

	if (!indexes)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	for (int32_t i = 0; i < n; i++) {
		indexes[i] = i;
		offsets[i] = -1;
	}
	response = send_call(topic, &call, &why) ? NULL : call.response;
	for (int32_t i = 0; response && response->topics.n > 0 && i < response->topics.v->partitions.n; i++) {
		const struct kw_OffsetFetchResponse_OffsetFetchResponsePartition *found =
			&response->topics.v->partitions.v[i];

		if (found->partitionIndex >= 0 && found->partitionIndex < n)
			offsets[found->partitionIndex] = found->committedOffset;
	}
	kw_arena_fini(&arena);
	if (!why.code || call.code == KW_ERR_GROUP_ID_NOT_FOUND)
		return 0;
	return kt_fail(err, why.code, "cannot fetch the offsets of group '%s': %s", group, why.text);
}

static int fetch_error(const void *response)
{
	const struct kw_FetchResponse *fetched = response;

	if (fetched->errorCode)
		return fetched->errorCode;
	/* A throttled response has no partitions. */
	if (fetched->responses.n == 0 && fetched->throttleTimeMs > 0)
		return KW_ERR_REQUEST_TIMED_OUT;
	return fetched->responses.n == 1 && fetched->responses.v->partitions.n == 1
		       ? fetched->responses.v->partitions.v->errorCode
		       : MALFORMED;
}

int cf_topic_fetch(struct cf_topic *topic, int32_t partition, int64_t offset, struct kw_arena *arena,
		   const struct kw_FetchResponse_PartitionData **data, struct kt_err *err)
{
	struct kw_FetchRequest *request = kw_new(&kw_msg_FetchRequest, arena);
	struct kw_FetchRequest_FetchPartition *wanted = kw_new_array(&kw_FetchRequest_FetchPartition_struct, 1, arena);
	struct kw_FetchRequest_FetchTopic named = {.topic = kw_str(topic->name), .partitions = {wanted, 1}};
	struct call call = {.api = KW_API_Fetch,
			    .min_version = topic->read_committed ? 4 : 0,
			    .max_version = FETCH_MAX,
			    .request = request,
			    .partition = partition,
			    .error_of = fetch_error,
			    .arena = arena};

	if (!request || !wanted)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	request->maxWaitMs = WAIT_MS;
	request->minBytes = 1;
	request->isolationLevel = topic->read_committed;
	request->topics.v = &named;
	request->topics.n = 1;
	wanted->partition = partition;
	wanted->fetchOffset = offset;
	wanted->partitionMaxBytes = FETCH_BYTES;
	if (send_call(topic, &call, err))
		return err->code;
	*data = ((const struct kw_FetchResponse *)call.response)->responses.v->partitions.v;
	return 0;
}
