#include "conformance/replay/call.h"

#include "conformance/base/portable.h"
#include "conformance/pcap/request.h"
#include "conformance/replay/partitions.h"
#include "conformance/run/actors/call.h"
#include "conformance/run/verdict/obstacles.h"
#include "conformance/suite/access.h"
#include "lib/client/retry.h"

/* After one wait in vain the verdict is certain, and later waits get this part of the time. */
enum { LATER = 100, CORRELATION_AT = 4 };

#define SETUP_CLIENT_ID "kassay-replay"

/* ---- partitions of a request ---- */

static bool has_partitions(int api)
{
	return api == KW_API_Produce || api == KW_API_Fetch || api == KW_API_ListOffsets ||
	       api == KW_API_DeleteRecords || api == KW_API_OffsetForLeaderEpoch;
}

static const char *topics_member(int api)
{
	return api == KW_API_Produce ? "topicData" : "topics";
}

static const char *partitions_member(int api)
{
	return api == KW_API_Produce ? "partitionData" : "partitions";
}

/* Returns the name of the part that a partition belongs to, or -1 to drop it. */
typedef int part_fn(void *arg, const char *topic, int32_t partition);

/* Returns a new object of bodies by part. They share the partitions' objects with `body`. */
static json_t *split(const struct cf_replay *replay, int api, json_t *body, part_fn *part_of, void *arg)
{
	json_t *parts = json_object(), *topic, *partition;
	size_t i, k;

	json_array_foreach (json_object_get(body, topics_member(api)), i, topic) {
		json_t *copies = json_object(); /* of this topic, by part */

		json_array_foreach (json_object_get(topic, partitions_member(api)), k, partition) {
			int part = part_of(arg, cf_topic_of(topic, replay->names), cf_partition_index(partition));
			char name[sizeof "-2147483648"];

			if (part < 0)
				continue;
			snprintf(name, sizeof name, "%d", part);
			if (!json_object_get(parts, name)) {
				json_object_set_new(parts, name, json_copy(body));
				json_object_del(json_object_get(parts, name), topics_member(api));
			}
			if (!json_object_get(copies, name)) {
				json_object_set_new(copies, name, json_copy(topic));
				json_object_del(json_object_get(copies, name), partitions_member(api));
				json_array_append(cf_array_member(json_object_get(parts, name), topics_member(api)),
						  json_object_get(copies, name));
			}
			json_array_append(cf_array_member(json_object_get(copies, name), partitions_member(api)),
					  partition);
		}
		json_decref(copies);
	}
	return parts;
}

/* Returns a new body with the partitions of part 0, or NULL if there are none. */
static json_t *select_partitions(const struct cf_replay *replay, int api, json_t *body, part_fn *part_of, void *arg)
{
	json_t *parts = split(replay, api, body, part_of, arg), *selected = json_incref(json_object_get(parts, "0"));

	json_decref(parts);
	return selected;
}

static int by_leader(void *sandbox, const char *topic, int32_t partition)
{
	return cf_sandbox_leader(sandbox, topic, partition);
}

static int if_listed(void *results, const char *topic, int32_t partition)
{
	return cf_result_of(results, topic, partition) ? 0 : -1;
}

static int unless_listed(void *results, const char *topic, int32_t partition)
{
	return cf_result_of(results, topic, partition) ? -1 : 0;
}

/* ---- transient errors ---- */

/* For other APIs, an unknown topic is the result. */
static bool is_retriable(int api, int code)
{
	bool is_unknown = code == KW_ERR_UNKNOWN_TOPIC_OR_PARTITION || code == KW_ERR_UNKNOWN_TOPIC_ID ||
			  code == KW_ERR_INCONSISTENT_TOPIC_ID;

	return kc_is_retriable(code) || (is_unknown && (has_partitions(api) || api == KW_API_AddPartitionsToTxn ||
							api == KW_API_OffsetCommit || api == KW_API_TxnOffsetCommit));
}

/* These follow from the timing of the recorded session. */
static bool is_stale(int api, int code)
{
	return code == KW_ERR_FETCH_SESSION_ID_NOT_FOUND || code == KW_ERR_INVALID_FETCH_SESSION_EPOCH ||
	       code == KW_ERR_FETCH_SESSION_TOPIC_ID_ERROR || code == KW_ERR_UNKNOWN_MEMBER_ID ||
	       code == KW_ERR_ILLEGAL_GENERATION || code == KW_ERR_FENCED_MEMBER_EPOCH ||
	       code == KW_ERR_STALE_MEMBER_EPOCH || (code == KW_ERR_OFFSET_OUT_OF_RANGE && api == KW_API_Fetch) ||
	       (code == KW_ERR_REBALANCE_IN_PROGRESS && api != KW_API_Heartbeat);
}

void cf_step_drop_transient(struct cf_replay *replay, struct cf_replay_step *step)
{
	json_t *results = step->wanted.results, *dropped = json_object(), *rest = NULL, *result;
	const char *key;

	json_object_foreach (results, key, result)
		if (is_retriable(step->api, cf_result_code(result)) || is_stale(step->api, cf_result_code(result)))
			json_object_set_nocheck(dropped, key, result);
	if (json_object_size(dropped) && has_partitions(step->api) && !json_object_get(dropped, ""))
		rest = select_partitions(replay, step->api, step->request.body, unless_listed, dropped);
	if (rest) {
		json_object_update(step->request.body, rest);
		cf_step_leave_out(replay, step, dropped);
		json_object_foreach (dropped, key, result)
			json_object_del(results, key);
	} else if (json_object_size(dropped)) {
		cf_step_conclude(step, CF_STEP_LEFT_OUT, CF_TRANSIENT);
	}
	json_decref(rest);
	json_decref(dropped);
}

/* ---- one attempt ---- */

bool cf_replay_open_topic(struct cf_replay *replay, struct cf_replay_step *step, const char *topic)
{
	struct kt_err why = {0};

	if (cf_sandbox_open_topic(replay->sandbox, topic, &why))
		cf_step_not_sent(replay, step, &why);
	return !why.code;
}

int cf_replay_call_version(const struct cf_replay *replay, int api, int version)
{
	int min, max;

	return cf_target_lists(replay->sandbox->session.target->apis, api, &min, &max) && version > max ? max : version;
}

void cf_replay_assume_version(struct cf_replay *replay, int api, int version)
{
	int min, max;

	if (!cf_target_lists(replay->sandbox->session.target->apis, api, &min, &max))
		cf_replay_assume(replay, "clients can do without %s, which the target lacks", kw_api_name(api));
	else if (version > max)
		cf_replay_assume(replay, "clients fall back from %s v%d to v%d, the target's newest version",
				 kw_api_name(api), version, max);
	else if (version < min)
		cf_replay_assume(replay, "clients move up from %s v%d to v%d, the target's oldest version",
				 kw_api_name(api), version, min);
}

/* An older version may name the topics that the recorded one identified by id. */
static void add_topic_names(const struct cf_replay_call *call, json_t *body)
{
	const char *member = call->api == KW_API_Fetch ? "topic" : "name";
	json_t *lists[] = {json_object_get(body, topics_member(call->api)), cf_collect(body, "groups.topics")}, *topic;
	size_t k;

	for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
		json_array_foreach (lists[i], k, topic)
			if (json_object_get(topic, "topicId") && !json_object_get(topic, member))
				json_object_set_new(topic, member,
						    json_string(cf_topic_of(topic, call->replay->names)));
	json_decref(lists[1]);
}

static void restore_records(const struct cf_replay_call *call, struct kw_ProduceRequest *request)
{
	for (int32_t i = 0; i < request->topicData.n; i++) {
		for (int32_t k = 0; k < request->topicData.v[i].partitionData.n; k++) {
			struct kw_records *records = &request->topicData.v[i].partitionData.v[k].records;
			uint32_t position = 0;

			if (records->n == sizeof position)
				memcpy(&position, records->p, sizeof position);
			if (records->n >= 0 && position < call->nsets)
				*records = (struct kw_records){.p = call->sets[position].bytes.p,
							       .n = (int32_t)call->sets[position].bytes.n};
		}
	}
}

static int encode(const struct cf_replay_call *call, int version, json_t *body, struct kw_buf *frame,
		  struct kt_err *err)
{
	const struct cf_replay_step *step = call->step;
	struct kw_RequestHeader header = {.requestApiKey = (int16_t)call->api,
					  .requestApiVersion = (int16_t)version,
					  .clientId = kw_str(SETUP_CLIENT_ID)};
	json_t *ported = json_deep_copy(body);
	struct kw_arena arena = {0};
	void *request;

	if (call->is_recorded) {
		header.correlationId = (int32_t)kw_rd32(step->request.header.p + CORRELATION_AT);
		header.clientId = cf_client_id_of((struct kw_slice){step->request_frame.p, step->request_frame.n});
	}
	if (version < call->version) {
		add_topic_names(call, ported);
		cf_port_request(&(struct cf_port){.api = call->api, .version = version, .lossy = true}, ported);
	}
	kw_put_u32(frame, 0);
	if (kw_from_json(kw_request(call->api), version, ported, &arena, &request, err) == 0) {
		if (call->api == KW_API_Produce)
			restore_records(call, request);
		kw_encode(&kw_msg_RequestHeader, kw_request_header_version(call->api, version), &header, frame, err);
		kw_encode(kw_request(call->api), version, request, frame, err);
	}
	if (call->is_recorded && version == call->version)
		kw_put(frame, step->request.trailing.p, step->request.trailing.n);
	if (frame->failed)
		kw_buf_fail(frame, err, "the request is too large to send");
	else
		kw_wr32(frame->p, (uint32_t)(frame->n - KW_SIZE_FIELD));
	json_decref(ported);
	kw_arena_fini(&arena);
	return err->code;
}

struct cf_replay_connection *cf_replay_call_send(struct cf_replay_call *call, json_t *body)
{
	int version = cf_replay_call_version(call->replay, call->api, call->version);
	struct cf_preparing how = {.has_target_ids = true,
				   .results = call->is_recorded ? call->step->wanted.results : NULL};
	struct cf_replay_connection *connection = NULL;
	struct kw_buf frame = {0};
	struct kt_err why = {0};

	if (version < call->version && call->is_recorded)
		cf_replay_assume_version(call->replay, call->api, call->version);
	if (encode(call, version, body, &frame, &why))
		cf_step_conclude(call->step, CF_STEP_NOT_CHECKED, "not sent: %s v%d cannot carry the request: %.200s",
				 kw_api_name(call->api), version, why.text);
	else
		connection = cf_connection_send(call->replay, call->step, call->connection,
						(struct kw_slice){frame.p, frame.n}, &how);
	kw_buf_fini(&frame);
	return connection;
}

bool cf_replay_call_receive(struct cf_replay_call *call, struct cf_replay_connection *connection)
{
	struct cf_sandbox *sandbox = call->replay->sandbox;
	struct cf_message response;
	struct kw_slice frame;
	bool is_valid;

	if (!cf_connection_receive(call->replay, call->step, connection, &frame))
		return false;
	is_valid = cf_message_response(&response, call->api,
				       cf_replay_call_version(call->replay, call->api, call->version), frame,
				       sandbox->originals);
	/* Strict clients reject trailing bytes, but the replay can go on as the others do. */
	if (!is_valid || response.trailing.n > 0)
		cf_step_conclude(call->step, CF_STEP_DIFFERENT, "%s: the response %s", kw_api_name(call->api),
				 is_valid ? "has trailing bytes" : "is malformed");
	if (is_valid) {
		cf_ids_learn(&sandbox->session.ids, call->api, response.body);
		if (call->inspect)
			call->inspect(call, &response);
		if (!call->results)
			call->results = json_object();
		json_object_update(call->results, response.results);
		json_decref(call->response);
		call->response = json_incref(response.body);
	}
	cf_message_fini(&response);
	return is_valid;
}

/* ---- the whole call ---- */

static bool awaits_response(const struct cf_replay_call *call)
{
	return call->api != KW_API_Produce || cf_integer(call->body, "acks", -1) != 0;
}

/* Notes the batches of a Produce request in the ledgers, and returns a new object: "TOPIC-N" -> the write's index. The
 * two writes of a partition that is named twice stay in doubt. */
static json_t *note_writes(const struct cf_replay_call *call, json_t *body)
{
	json_t *writes = json_object(), *topic, *data;
	size_t i, k;

	json_array_foreach (call->api == KW_API_Produce ? json_object_get(body, "topicData") : NULL, i, topic)
		json_array_foreach (json_object_get(topic, "partitionData"), k, data)
			json_object_set_new_nocheck(writes,
						    cf_replay_ledger(call->replay,
								     cf_topic_of(topic, call->replay->names),
								     cf_partition_index(data))
							    ->label,
						    json_true());
	for (const struct cf_record_set *set = call->sets; set < call->sets + call->nsets; set++) {
		struct cf_ledger *ledger = cf_replay_ledger(call->replay, set->topic, set->partition);
		json_t *known = json_object_get(writes, ledger->label);

		if (!known)
			continue;
		json_int_t index = (json_int_t)cf_ledger_send(ledger, set->bytes);

		json_object_set_new_nocheck(writes, ledger->label,
					    json_is_true(known) ? json_integer(index) : json_null());
	}
	return writes;
}

static void settle_writes(const struct cf_replay_call *call, json_t *writes)
{
	for (const struct cf_record_set *set = call->sets; set < call->sets + call->nsets; set++) {
		struct cf_ledger *ledger = cf_replay_ledger(call->replay, set->topic, set->partition);
		json_t *result = cf_result_of(call->results, set->topic, set->partition);
		json_int_t index = cf_integer(writes, ledger->label, -1);

		if (result && index >= 0)
			cf_ledger_settle(ledger, (size_t)index, cf_result_code(result),
					 cf_integer(json_object_get(result, "at"), "baseOffset", -1));
	}
}

static bool exchange(struct cf_replay_call *call, json_t *body)
{
	struct cf_replay_connection *connection;

	while ((connection = cf_replay_call_send(call, body))) {
		json_t *writes = note_writes(call, body);
		bool is_done = !awaits_response(call) || cf_replay_call_receive(call, connection);

		if (is_done)
			settle_writes(call, writes);
		json_decref(writes);
		if (is_done || !cf_step_goes_on(call->step))
			return is_done;
		call->may_be_duplicate = true;
	}
	return false;
}

static bool attempt(struct cf_replay_call *call, json_t *body)
{
	json_t *parts = has_partitions(call->api) && call->replay->sandbox->session.target->brokers > 1
				? split(call->replay, call->api, body, by_leader, call->replay->sandbox)
				: json_object();
	const char *leader;
	bool ok = true;
	json_t *part;

	if (json_object_size(parts) <= 1) {
		json_object_clear(parts);
		json_object_set(parts, "any", body);
	}
	json_object_foreach (parts, leader, part)
		ok = ok && exchange(call, part);
	json_decref(parts);
	return ok && awaits_response(call);
}

static bool is_throttled(const struct cf_replay_call *call)
{
	json_t *evidence = json_pack("{s:s, s:O}", "api", kw_api_name(call->api), "response", call->response);
	bool is_held_back = cf_is_throttled(evidence);

	json_decref(evidence);
	return is_held_back;
}

/* Adds the results that need another attempt to `open`. */
static enum cf_progress find_open(struct cf_replay_call *call, json_t *open)
{
	enum cf_progress overall = CF_CALL_DONE;
	const char *key;
	json_t *result;

	/* A quota empties a Fetch response, so it has no result to say what is missing. */
	if (call->api == KW_API_Fetch && is_throttled(call)) {
		json_object_set_new(open, "", json_true());
		return CF_CALL_WAITS;
	}
	json_object_foreach (call->results, key, result) {
		enum cf_progress progress = CF_CALL_DONE;
		int code = cf_result_code(result);

		if (is_retriable(call->api, code)) {
			if (cf_may_have_moved(code))
				cf_sandbox_forget_leaders(call->replay->sandbox);
			/* Even NOT_LEADER_OR_FOLLOWER can follow an append. */
			call->may_be_duplicate |= call->api == KW_API_Produce || !cf_is_transient(code);
			progress = CF_CALL_WAITS;
		} else if (call->progress) {
			progress = call->progress(call, key, result);
		}
		if (progress != CF_CALL_DONE)
			json_object_set_nocheck(open, key, result);
		overall = progress > overall ? progress : overall;
	}
	return overall == CF_CALL_DIFFERS ? CF_CALL_DONE : overall;
}

/* What the target still returns is its result, unless a quota is the cause. Returns whether that is to be compared. */
static bool give_up(struct cf_replay_call *call)
{
	if (is_throttled(call))
		cf_step_conclude(call->step, CF_STEP_NOT_CHECKED, "%s: a quota of the target throttled the request",
				 kw_api_name(call->api));
	call->replay->has_waited_in_vain[call->is_recorded] = true;
	call->may_be_duplicate = false;
	return !is_throttled(call);
}

bool cf_replay_call_run(struct cf_replay_call *call)
{
	struct cf_replay *replay = call->replay;
	int patience = replay->options->timeout_ms / (replay->has_waited_in_vain[call->is_recorded] ? LATER : 1);
	int64_t deadline = kc_now_ms() + patience;
	json_t *body = json_incref(call->body);
	bool ok = true;

	while (body && (ok = attempt(call, body))) {
		json_t *open = json_object();
		enum cf_progress progress = find_open(call, open);

		json_decref(body);
		body = NULL;
		if (progress == CF_CALL_ADVANCES)
			deadline = kc_now_ms() + patience;
		if (progress == CF_CALL_WAITS && !cf_retry_until(deadline))
			ok = give_up(call);
		else if (progress != CF_CALL_DONE && has_partitions(call->api) && !json_object_get(open, ""))
			body = select_partitions(replay, call->api, call->body, if_listed, open);
		else if (progress != CF_CALL_DONE)
			body = json_incref(call->body);
		json_decref(open);
	}
	json_decref(body);
	if (!ok || !call->is_recorded)
		return ok;
	if (call->may_be_duplicate && !call->judges_duplicates && !cf_api_is_read_only(call->api))
		cf_step_doubt(call->step, NULL, CF_SENT_TWICE);
	call->step->got = json_incref(call->results);
	return true;
}

struct cf_replay_call cf_replay_call_of(struct cf_replay *replay, struct cf_replay_step *step)
{
	return (struct cf_replay_call){.replay = replay,
				       .step = step,
				       .connection = step->connection,
				       .api = step->api,
				       .version = step->version,
				       .body = step->request.body,
				       .sets = step->request.sets,
				       .nsets = step->request.nsets,
				       .is_recorded = true};
}

void cf_replay_call_fini(struct cf_replay_call *call)
{
	json_decref(call->results);
	json_decref(call->response);
	call->results = call->response = NULL;
}

json_t *cf_replay_call_set_up(struct cf_replay_call *call)
{
	struct cf_replay_step *step = call->step, own = {.api = call->api, .version = call->version};
	json_t *response = NULL;
	int code;

	call->step = &own;
	code = cf_replay_call_run(call) ? cf_first_error(call->response) : KW_ERR_NONE;
	if (code)
		cf_step_conclude(&own, CF_STEP_NOT_CHECKED, "%s returned %s", kw_api_name(call->api),
				 kw_error_name(code));
	if (own.outcome != CF_STEP_SAME)
		cf_step_conclude(step, CF_STEP_NOT_CHECKED, "the starting state cannot be set up: %s", own.reason);
	else
		response = json_incref(call->response);
	call->step = step;
	cf_replay_call_fini(call);
	return response;
}

json_t *cf_set_up(struct cf_replay *replay, struct cf_replay_step *step, int api, int version, json_t *body)
{
	json_t *response = cf_replay_call_set_up(
		&(struct cf_replay_call){.replay = replay, .step = step, .api = api, .version = version, .body = body});

	json_decref(body);
	return response;
}
