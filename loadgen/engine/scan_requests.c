/* The Metadata, ListOffsets and Fetch requests of a scanner, and what their responses mean for each scan. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "lib/wire/errors.h"
#include "loadgen/client/admin.h"
#include "loadgen/client/consumer_protocol.h"
#include "loadgen/engine/scan_internal.h"
#include "loadgen/measure/ledger.h"
#include "loadgen/workload/clock.h"

enum { FETCH_VERSION = 11, METADATA_FORBIDS_CREATION = 4 };

/* ---- requests ---- */

static bool starts_topic(const struct lg_scan_call *call, size_t i)
{
	return i == 0 || strcmp(call->states[i]->scan->topic, call->states[i - 1]->scan->topic) != 0;
}

static void adapt_metadata(void *body, int version)
{
	((struct kw_MetadataRequest *)body)->allowAutoTopicCreation = version < METADATA_FORBIDS_CREATION;
}

static bool build_metadata(struct lg_scan_call *call, int32_t ntopics)
{
	struct kw_MetadataRequest *body = kw_new(kw_request(KW_API_Metadata), &call->arena);
	struct kw_MetadataRequest_MetadataRequestTopic *topics =
		kw_new_array(&kw_MetadataRequest_MetadataRequestTopic_struct, ntopics, &call->arena);

	if (!body || !topics)
		return false;
	body->topics.v = topics;
	body->topics.n = ntopics;
	for (size_t i = 0; i < call->n; i++)
		if (starts_topic(call, i))
			(topics++)->name = kw_str(call->states[i]->scan->topic);
	call->request = (struct kc_request){
		.api = KW_API_Metadata, .min_version = 1, .max_version = -1, .body = body, .adapt = adapt_metadata};
	return true;
}

static bool build_list_offsets(struct lg_scan_call *call, int32_t ntopics)
{
	struct kw_ListOffsetsRequest *body = kw_alloc(&call->arena, sizeof *body);
	struct kw_ListOffsetsRequest_ListOffsetsTopic *topics =
		kw_new_array(&kw_ListOffsetsRequest_ListOffsetsTopic_struct, ntopics, &call->arena);
	struct kw_ListOffsetsRequest_ListOffsetsPartition *partitions =
		kw_new_array(&kw_ListOffsetsRequest_ListOffsetsPartition_struct, (int32_t)call->n, &call->arena);

	if (!body || !topics || !partitions)
		return false;
	*body = (struct kw_ListOffsetsRequest){.replicaId = -1, .topics = {topics, 0}};
	for (size_t i = 0; i < call->n; i++) {
		const struct lg_scan *scan = call->states[i]->scan;

		if (starts_topic(call, i))
			topics[body->topics.n++] = (struct kw_ListOffsetsRequest_ListOffsetsTopic){
				.name = kw_str(scan->topic), .partitions = {&partitions[i], 0}};
		topics[body->topics.n - 1].partitions.n++;
		partitions[i].partitionIndex = scan->partition;
		partitions[i].timestamp =
			call->stage == LG_SCAN_LOG_START ? KW_EARLIEST_TIMESTAMP : KW_LATEST_TIMESTAMP;
	}
	call->request =
		(struct kc_request){.api = KW_API_ListOffsets, .max_version = LG_OFFSET_QUERY_VERSION, .body = body};
	return true;
}

/* The order of the partitions never changes, and each may fill the response. So a leader serves them one after the
 * other, and few are partly read at any time. */
static bool build_fetch(struct lg_scan_call *call, int32_t ntopics, int32_t bytes)
{
	struct kw_FetchRequest *body = kw_alloc(&call->arena, sizeof *body);
	struct kw_FetchRequest_FetchTopic *topics = kw_alloc(&call->arena, (size_t)ntopics * sizeof *topics);
	struct kw_FetchRequest_FetchPartition *partitions = kw_alloc(&call->arena, call->n * sizeof *partitions);

	if (!body || !topics || !partitions)
		return false;
	*body = lg_fetch_request(topics, 0, bytes);
	body->isolationLevel = call->states[0]->scan->committed ? 1 : 0;
	for (size_t i = 0; i < call->n; i++) {
		const struct lg_scan *scan = call->states[i]->scan;

		if (starts_topic(call, i))
			topics[body->topics.n++] = (struct kw_FetchRequest_FetchTopic){
				.topic = kw_str(scan->topic), .partitions = {&partitions[i], 0}};
		topics[body->topics.n - 1].partitions.n++;
		partitions[i] = lg_fetch_partition(scan->partition, scan->cursor.position, bytes);
	}
	call->request = (struct kc_request){.api = KW_API_Fetch, .max_version = FETCH_VERSION, .body = body};
	return true;
}

bool lg_scan_build_request(struct lg_scan_call *call, int32_t fetch_bytes)
{
	int32_t ntopics = 0;

	for (size_t i = 0; i < call->n; i++)
		ntopics += starts_topic(call, i);
	if (call->stage == LG_SCAN_LEADER)
		return build_metadata(call, ntopics);
	return call->stage == LG_SCAN_FETCH ? build_fetch(call, ntopics, fetch_bytes)
					    : build_list_offsets(call, ntopics);
}

/* ---- responses ---- */

/* The index of the call's first scan that is not ordered before the partition. */
static size_t lower_bound(const struct lg_scan_call *call, struct kw_str topic, int32_t partition)
{
	size_t low = 0, high = call->n;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (lg_scan_compare(topic, partition, call->states[middle]->scan) > 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* The scan that a part of the response is for. NULL if it was not asked for, or is repeated. */
static struct lg_scan_state *claim(const struct lg_scan_call *call, struct kw_str topic, int32_t partition)
{
	size_t i = lower_bound(call, topic, partition);

	if (i == call->n || !call->states[i]->is_asked || lg_scan_compare(topic, partition, call->states[i]->scan) != 0)
		return NULL;
	call->states[i]->is_asked = false;
	return call->states[i];
}

static void reject(struct lg_scan_pass *pass, struct lg_scan_state *state, const char *api, int code)
{
	struct kt_err why = {0};

	lg_rejected(api, code, KW_NULL_STR, &why);
	lg_scan_retry(pass, state, LG_SCAN_LEADER, &why);
}

static void fetch_or_end(struct lg_scan_pass *pass, struct lg_scan_state *state)
{
	state->stage = LG_SCAN_FETCH;
	if (state->scan->cursor.position >= state->scan->cursor.log_end)
		lg_scan_end(pass, state);
}

/* ---- Metadata ---- */

static void apply_no_leader(struct lg_scan_pass *pass, struct lg_scan_state *state, int code)
{
	struct lg_scan *scan = state->scan;
	struct kt_err why = {0};

	if (code != KW_ERR_UNKNOWN_TOPIC_OR_PARTITION)
		state->missing_since = 0;
	else if (!state->missing_since)
		state->missing_since = lg_now();
	/* A broker that has just started may not know all topics yet. */
	if (state->missing_since &&
	    lg_now() - state->missing_since > (int64_t)(pass->scanner->plan->verify_timeout * 1e9) / 3) {
		scan->log_start = scan->cursor.log_end = scan->cursor.position = 0;
		scan->missing = true;
		lg_scan_end(pass, state);
		return;
	}
	kt_fail(&why, KT_EPEER, "cannot find the leader of partition %s-%d: %s (%d)", scan->topic, (int)scan->partition,
		kw_error_name(code), code);
	lg_scan_retry(pass, state, LG_SCAN_LEADER, &why);
}

static void apply_topic(struct lg_scan_pass *pass, const struct lg_scan_call *call,
			const struct kw_MetadataResponse_MetadataResponseTopic *topic)
{
	struct lg_scan_state *state;

	for (size_t i = lower_bound(call, topic->name, 0);
	     topic->errorCode && i < call->n && kw_str_is(topic->name, call->states[i]->scan->topic); i++)
		if ((state = claim(call, topic->name, call->states[i]->scan->partition)))
			apply_no_leader(pass, state, topic->errorCode);
	for (int32_t p = 0; p < topic->partitions.n; p++) {
		state = claim(call, topic->name, topic->partitions.v[p].partitionIndex);
		if (state && topic->partitions.v[p].leaderId < 0) {
			apply_no_leader(pass, state, KW_ERR_LEADER_NOT_AVAILABLE);
		} else if (state) {
			state->leader = topic->partitions.v[p].leaderId;
			state->missing_since = 0;
			state->stage = LG_SCAN_LOG_START;
		}
	}
}

static void apply_metadata(struct lg_scan_pass *pass, const struct lg_scan_call *call)
{
	const struct kw_MetadataResponse *response = call->response;

	for (int32_t t = 0; t < response->topics.n; t++)
		apply_topic(pass, call, &response->topics.v[t]);
	for (size_t i = 0; i < call->n; i++)
		if (call->states[i]->is_asked)
			apply_no_leader(pass, call->states[i], KW_ERR_UNKNOWN_TOPIC_OR_PARTITION);
}

/* ---- ListOffsets ---- */

/* The scan is not located while the high watermark may still catch up. */
static void apply_log_end(struct lg_scan_pass *pass, struct lg_scan_state *state, int64_t end)
{
	struct lg_scan *scan = state->scan;
	struct kt_err why = {0};

	if (scan->log_start < 0 || scan->log_start > end || end > LG_OFFSET_MAX) {
		kt_fail(&why, KT_ECORRUPT, "ListOffsets returned the invalid offset range %lld to %lld",
			(long long)scan->log_start, (long long)end);
		lg_scan_retry(pass, state, LG_SCAN_LEADER, &why);
		return;
	}
	if (!state->is_located) {
		state->waiting_since = 0;
		if (!state->grace_end)
			state->grace_end = lg_now() + scan->grace;
		scan->cursor.log_end = scan->until > 0 ? MIN(end, scan->until) : end;
		scan->cursor.position = scan->from <= end ? scan->from : 0;
		state->is_located = end >= scan->expected_end || lg_now() >= state->grace_end;
	}
	scan->cursor.position = MAX(scan->cursor.position, scan->log_start);
	if (state->is_located)
		fetch_or_end(pass, state);
	else
		lg_scan_postpone(state, LG_SCAN_LEADER);
}

static void apply_offsets(struct lg_scan_pass *pass, const struct lg_scan_call *call)
{
	const struct kw_ListOffsetsResponse *response = call->response;
	struct kt_err omitted = {0};

	for (int32_t t = 0; t < response->topics.n; t++) {
		const struct kw_ListOffsetsResponse_ListOffsetsTopicResponse *topic = &response->topics.v[t];

		for (int32_t p = 0; p < topic->partitions.n; p++) {
			struct lg_scan_state *state = claim(call, topic->name, topic->partitions.v[p].partitionIndex);

			if (!state)
				continue;
			if (topic->partitions.v[p].errorCode) {
				reject(pass, state, "ListOffsets", topic->partitions.v[p].errorCode);
			} else if (call->stage == LG_SCAN_LOG_END) {
				apply_log_end(pass, state, topic->partitions.v[p].offset);
			} else {
				state->scan->log_start = topic->partitions.v[p].offset;
				state->stage = LG_SCAN_LOG_END;
			}
		}
	}
	kt_fail(&omitted, KT_ECORRUPT, "ListOffsets did not return the requested partition");
	for (size_t i = 0; i < call->n; i++)
		if (call->states[i]->is_asked)
			lg_scan_retry(pass, call->states[i], LG_SCAN_LEADER, &omitted);
}

/* ---- Fetch ---- */

/* A broker owes a whole batch only to the first partition that has records. So a partition that gets none is stuck only
 * if no earlier one has advanced; otherwise it waits for its turn. */
static void apply_no_records(struct lg_scan_pass *pass, struct lg_scan_state *state, bool is_behind_others)
{
	struct kt_err why = {0};

	if (is_behind_others) {
		state->waiting_since = 0;
		return;
	}
	kt_fail(&why, KT_ETIMEOUT, "the Fetch response has no records, although the end offset has not been reached%s",
		state->scan->committed ? "; a transaction may be open" : "");
	lg_scan_retry(pass, state, LG_SCAN_FETCH, &why);
}

static bool is_cut_off(const struct kw_records *records)
{
	return records->n > 0 &&
	       kw_batch_parse(records->p, (size_t)records->n, &(struct kw_batch){0}, NULL) == KT_ETRUNC;
}

/* Returns whether the scan has advanced. */
static bool apply_records(struct lg_scan_pass *pass, struct lg_scan_state *state,
			  const struct kw_FetchResponse_PartitionData *data, bool is_behind_others)
{
	struct lg_cursor *cursor = &state->scan->cursor;
	int64_t before = cursor->position;
	struct kt_err why = {0};

	if (data->errorCode) {
		reject(pass, state, "Fetch", data->errorCode);
		return false;
	}
	if (state->scan->follow)
		cursor->log_end = MAX(cursor->log_end, MIN(data->highWatermark, LG_OFFSET_MAX));
	if (!(is_behind_others && is_cut_off(&data->records)) && lg_cursor_read(cursor, data, &why)) {
		lg_scan_retry(pass, state, LG_SCAN_LEADER, &why);
	} else if (cursor->position == before) {
		apply_no_records(pass, state, is_behind_others);
	} else {
		state->waiting_since = 0;
		fetch_or_end(pass, state);
	}
	return cursor->position > before;
}

static void apply_fetch(struct lg_scan_pass *pass, const struct lg_scan_call *call)
{
	const struct kw_FetchResponse *response = call->response;
	bool has_advanced = false;

	for (int32_t t = 0; t < response->responses.n && !response->errorCode; t++) {
		const struct kw_FetchResponse_FetchableTopicResponse *topic = &response->responses.v[t];

		for (int32_t p = 0; p < topic->partitions.n; p++) {
			struct lg_scan_state *state = claim(call, topic->topic, topic->partitions.v[p].partitionIndex);

			if (state)
				has_advanced |= apply_records(pass, state, &topic->partitions.v[p], has_advanced);
		}
	}
	/* A throttled response has no partitions. */
	for (size_t i = 0; i < call->n; i++) {
		if (response->errorCode)
			reject(pass, call->states[i], "Fetch", response->errorCode);
		else if (call->states[i]->is_asked)
			apply_no_records(pass, call->states[i], has_advanced);
	}
}

void lg_scan_apply_response(struct lg_scan_pass *pass, struct lg_scan_call *call)
{
	for (size_t i = 0; i < call->n; i++)
		call->states[i]->is_asked = true;
	if (!call->response) {
		for (size_t i = 0; i < call->n; i++) {
			call->states[i]->missing_since = 0;
			lg_scan_retry(pass, call->states[i], LG_SCAN_LEADER, &call->failure);
		}
	} else if (call->stage == LG_SCAN_LEADER) {
		apply_metadata(pass, call);
	} else if (call->stage == LG_SCAN_FETCH) {
		apply_fetch(pass, call);
	} else {
		apply_offsets(pass, call);
	}
}
