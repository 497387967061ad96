#include "conformance/replay/step.h"

#include "conformance/pcap/answer.h"
#include "conformance/pcap/traffic.h"
#include "conformance/replay/commits.h"
#include "conformance/replay/fetch.h"
#include "conformance/replay/groups.h"
#include "conformance/replay/partitions.h"
#include "conformance/replay/produce.h"
#include "conformance/replay/producers.h"
#include "conformance/replay/report.h"
#include "conformance/replay/routing.h"
#include "conformance/replay/times.h"
#include "conformance/target/resend.h"

enum { BROKER_LOGGER_RESOURCE = 8, METADATA_LAG_MS = 5000 };

#define NO_RESPONSE "the capture has no response to compare with"

/* ---- what is left out ---- */

static bool has_rejection(const struct cf_replay_step *step)
{
	const char *key;
	json_t *result;

	json_object_foreach (step->wanted.results, key, result)
		if (!cf_is_routine(step->api, cf_result_code(result)))
			return true;
	return false;
}

static bool has_malformed_batch(const struct cf_replay_step *step)
{
	for (size_t i = 0; i < step->request.nsets; i++)
		if (cf_set_is_malformed(step->request.sets[i].bytes, step->version))
			return true;
	return false;
}

/* Returns why the step is left out, or NULL. A password is sent only to a target that cannot be used without it. */
static const char *reason_to_leave_out(struct cf_replay *replay, const struct cf_replay_step *step,
				       enum cf_traffic traffic)
{
	const struct cf_replay_options *options = replay->options;
	bool is_chosen = options->filter.api >= 0 || options->filter.exchange;

	if (traffic == CF_TRAFFIC_LOGIN)
		return replay->sandbox || (options->login && options->login->sasl) ? "logins" : NULL;
	if (!step->request.body || is_chosen)
		return NULL;
	if (traffic == CF_TRAFFIC_REPLICATION)
		return "replication";
	if (traffic == CF_TRAFFIC_DISCOVERY && replay->has_client_requests && !has_rejection(step) &&
	    !step->broker_closed)
		return "discovery";
	return NULL;
}

/* ---- requests that are sent as they are ---- */

static void compare_frame(struct cf_replay *replay, struct cf_replay_step *step, struct kw_slice frame)
{
	const struct kw_buf *recorded = &step->response_frame;
	int version = cf_answer_content_version(step->api, step->version, frame);
	struct cf_message response;

	if (cf_message_response(&response, step->api, version, frame,
				replay->sandbox ? replay->sandbox->originals : NULL) &&
	    step->wanted.body)
		step->got = json_incref(response.results);
	else if (recorded->n != frame.n || (frame.n && memcmp(recorded->p, frame.p, frame.n) != 0))
		cf_step_conclude(
			step, CF_STEP_DIFFERENT,
			"the recorded response (%zu bytes) and the new one (%zu bytes) differ, and at least one "
			"cannot be decoded",
			recorded->n, frame.n);
	cf_message_fini(&response);
}

/* A broker that has served other requests of this kind may have been stopped, or have dropped an idle connection. */
static bool explains_close(struct cf_replay *replay, const struct cf_replay_step *step)
{
	return !step->request.body || !*cf_replay_served(replay, step->api, step->version) || has_malformed_batch(step);
}

static void send_verbatim(struct cf_replay *replay, struct cf_replay_step *step)
{
	struct cf_replay_connection *connection = cf_connection_send(
		replay, step, step->connection, (struct kw_slice){step->request_frame.p, step->request_frame.n},
		&(struct cf_preparing){.results = step->wanted.results});
	struct kw_slice frame;

	replay->has_verbatim_writes |= step->api == KW_API_Produce;
	if (connection && step->broker_closed)
		cf_connection_expect_close(replay, step, connection, explains_close(replay, step));
	else if (connection && step->has_response && cf_connection_receive(replay, step, connection, &frame) &&
		 step->response_is_whole)
		compare_frame(replay, step, frame);
	if (!step->broker_closed && !step->response_is_whole)
		cf_step_conclude(step, CF_STEP_NOT_COMPARED, NO_RESPONSE);
	/* Nobody reads a response that the target may still send. */
	if (replay->sandbox && !step->has_response)
		cf_connections_close(replay, step->connection);
}

/* ---- other well-formed requests ---- */

static bool is_transaction_api(int api)
{
	return api == KW_API_InitProducerId || api == KW_API_AddPartitionsToTxn || api == KW_API_AddOffsetsToTxn ||
	       api == KW_API_EndTxn || api == KW_API_TxnOffsetCommit;
}

/* Their members and sessions are not translated. */
static bool is_of_other_group_type(int api)
{
	return api == KW_API_ShareGroupHeartbeat || api == KW_API_ShareFetch || api == KW_API_ShareAcknowledge ||
	       api == KW_API_StreamsGroupHeartbeat;
}

static bool names_broker(json_t *request)
{
	json_t *resource;
	size_t i;

	json_array_foreach (json_object_get(request, "resources"), i, resource) {
		json_int_t type = cf_integer(resource, "resourceType", 0);

		if ((type == CF_CONFIG_BROKER || type == BROKER_LOGGER_RESOURCE) && *cf_text(resource, "resourceName"))
			return true;
	}
	return false;
}

/* An offset of -1 stands for the end of the log. Records that the replay has not written need no deletion. */
static void translate_deletion(struct cf_replay *replay, struct cf_replay_step *step, const char *topic,
			       json_t *request)
{
	struct cf_replay_partition *partition = cf_replay_partition(replay, topic, cf_partition_index(request));
	json_t *wanted = cf_result_of(step->wanted.results, topic, cf_partition_index(request));
	int64_t offset = cf_integer(request, "offset", -1);

	if (cf_result_code(wanted) || !cf_replay_open_topic(replay, step, topic))
		return;
	if (offset >= 0 && cf_sandbox_owns(replay->sandbox, topic))
		offset = cf_offsets_start_after_deletion(partition, offset);
	else if (offset >= 0)
		cf_step_doubt(step, wanted, "the topic existed on the target, with other offsets");
	json_object_set_new(request, "offset", json_integer(offset));
	cf_offsets_forget_before(partition, offset < 0 ? INT64_MAX : offset);
}

/* ListOffsets, DeleteRecords and OffsetForLeaderEpoch. */
static void translate_positions(struct cf_replay *replay, struct cf_replay_step *step)
{
	json_t *topic, *partition;
	size_t i, k;

	json_array_foreach (json_object_get(step->request.body, "topics"), i, topic) {
		const char *name = cf_topic_of(topic, replay->names);

		json_array_foreach (json_object_get(topic, "partitions"), k, partition) {
			json_object_del(partition, "currentLeaderEpoch");
			if (step->api == KW_API_DeleteRecords)
				translate_deletion(replay, step, name, partition);
			else
				cf_times_translate_lookup(replay, step, name, partition);
		}
	}
}

/* Brokers learn of a new topic after the response. Until then, the next request would have it created again. */
static void adopt_topic(struct cf_replay *replay, const char *topic)
{
	int64_t deadline = kc_now_ms() + METADATA_LAG_MS;

	cf_sandbox_adopt(replay->sandbox, topic);
	while (!cf_sandbox_has_topic(replay->sandbox, topic) && cf_retry_until(deadline))
		continue;
}

static void note_topic_changes(struct cf_replay *replay, const struct cf_replay_step *step)
{
	const char *key;
	json_t *result;

	json_object_foreach (step->got, key, result) {
		if (cf_result_code(result) || cf_flag(step->request.body, "validateOnly"))
			continue;
		if (step->api == KW_API_CreateTopics)
			adopt_topic(replay, cf_text(result, "topic"));
		else if (step->api == KW_API_CreatePartitions)
			json_object_del(replay->sandbox->growing, cf_text(result, "topic"));
		else if (step->api == KW_API_DeleteTopics)
			cf_partitions_forget(replay, cf_text(result, "topic"));
	}
}

static void replay_other(struct cf_replay *replay, struct cf_replay_step *step)
{
	struct cf_replay_call call = cf_replay_call_of(replay, step);
	const char *key;
	json_t *result;

	json_object_foreach (step->wanted.results, key, result)
		if (cf_result_code(result) == KW_ERR_TOPIC_ALREADY_EXISTS &&
		    !cf_replay_open_topic(replay, step, cf_text(result, "topic")))
			return;
	if (names_broker(call.body))
		cf_step_doubt(step, NULL, "the request names a broker of the recorded cluster");
	if (cf_results_have(step->wanted.results, KW_ERR_INVALID_TRANSACTION_TIMEOUT))
		cf_step_doubt(step, NULL, "transaction.max.timeout.ms is a broker config");
	if (cf_results_have(step->wanted.results, KW_ERR_OFFSET_OUT_OF_RANGE))
		cf_step_doubt(step, NULL, "the capture does not show the partition's offsets");
	if (step->api == KW_API_ListOffsets || step->api == KW_API_DeleteRecords ||
	    step->api == KW_API_OffsetForLeaderEpoch)
		translate_positions(replay, step);
	if (step->api == KW_API_ListOffsets)
		call.progress = cf_times_await_lookup;
	if (cf_step_goes_on(step) && cf_replay_call_run(&call) && is_transaction_api(step->api))
		cf_producers_learn(replay, step, call.response);
	if (step->got && !cf_error_code(call.response) &&
	    (step->api == KW_API_EndTxn || step->api == KW_API_InitProducerId))
		cf_commits_end_transaction(replay, cf_text(call.body, "transactionalId"),
					   cf_flag(call.body, "committed"));
	/* An admin client sends each group or transactional id to its own coordinator. */
	if (!is_transaction_api(step->api) && cf_results_have(step->got, KW_ERR_NOT_COORDINATOR))
		cf_step_doubt(step, NULL, "the request concerns several coordinators");
	note_topic_changes(replay, step);
	cf_replay_call_fini(&call);
}

static void replay_well_formed(struct cf_replay *replay, struct cf_replay_step *step)
{
	if (step->api == KW_API_Produce)
		cf_replay_produce(replay, step);
	else if (!step->wanted.body || (is_transaction_api(step->api) && !cf_producers_prepare(replay, step)))
		cf_step_conclude(step, CF_STEP_NOT_COMPARED, NO_RESPONSE);
	else if (step->api == KW_API_Fetch)
		cf_replay_fetch(replay, step);
	else if (cf_is_group_api(step->api))
		cf_groups_replay(replay, step);
	else
		replay_other(replay, step);
	cf_routing_check(replay, step);
	if (!step->wanted.body)
		cf_step_conclude(step, CF_STEP_NOT_COMPARED, NO_RESPONSE);
}

/* ---- steps ---- */

/* Decodes the step, and gives it an outcome if it is not to be sent. */
static void begin(struct cf_replay *replay, struct cf_replay_step *step)
{
	const struct kw_buf *request = &step->request_frame, *response = &step->response_frame;
	const char *left_out;
	enum cf_traffic traffic;

	step->is_decoded = true;
	if (!step->is_token && !step->is_cut && !step->missing && request->n > KW_SIZE_FIELD)
		cf_message_request(&step->request,
				   (struct kw_slice){request->p + KW_SIZE_FIELD, request->n - KW_SIZE_FIELD},
				   replay->names);
	if (!step->is_token && step->response_is_whole)
		cf_message_response(&step->wanted, step->api, step->response_version,
				    (struct kw_slice){response->p, response->n}, replay->names);
	traffic = step->is_token ? CF_TRAFFIC_LOGIN : cf_traffic_of(step->api, step->version, step->request.body);
	left_out = reason_to_leave_out(replay, step, traffic);
	step->is_verbatim = !replay->sandbox || !step->request.body || step->broker_closed ||
			    traffic != CF_TRAFFIC_CLIENT || is_of_other_group_type(step->api);
	/* Every client negotiates the version of ApiVersions. */
	if (left_out && replay->sandbox && !step->is_token && traffic != CF_TRAFFIC_REPLICATION &&
	    step->api != KW_API_ApiVersions)
		cf_replay_assume_version(replay, step->api, step->version);
	if (left_out)
		cf_step_conclude(step, CF_STEP_LEFT_OUT, "%s", left_out);
	else if (step->missing)
		cf_step_conclude(step, CF_STEP_NOT_CHECKED, "not sent: the capture lacks %llu of the request's bytes",
				 (unsigned long long)step->missing);
	else if (step->is_cut && !step->broker_closed)
		cf_step_conclude(step, CF_STEP_NOT_COMPARED, "not sent: the request ends early");
	else if (!replay->sandbox && cf_api_deletes(step->api))
		cf_step_conclude(step, CF_STEP_NOT_CHECKED,
				 "not sent: nothing is deleted on a target that was not probed");
	else if (!step->is_verbatim)
		cf_step_drop_transient(replay, step);
	else if (is_of_other_group_type(step->api))
		cf_step_doubt(step, NULL, "the state of share groups and streams groups is not set up");
}

void cf_step_run(void *arg, enum cf_event_kind kind, struct cf_replay_step *step)
{
	struct cf_replay *replay = arg;

	if (kind == CF_EVENT_CLOSE)
		cf_connections_close(replay, step->connection);
	if (kind == CF_EVENT_CLOSE || replay->has_stopped)
		return;
	if (!step->is_decoded)
		begin(replay, step);
	if (kind == CF_EVENT_BEGIN) {
		if (step->outcome == CF_STEP_SAME && !step->is_verbatim && step->wanted.body)
			cf_groups_begin_join(replay, step);
		return;
	}
	if (step->api == KW_API_EndTxn)
		cf_producer_may_commit(replay, cf_text(step->request.body, "transactionalId"));
	if (step->outcome == CF_STEP_SAME)
		(step->is_verbatim ? send_verbatim : replay_well_formed)(replay, step);
	if (!replay->err->code)
		cf_report_step(replay, step);
}
