/* produce: the batches of one partition, in the form of lib/wire/batch.h. */
#include "conformance/run/verbs/verbs.h"

enum { ACKS_ALL = -1 };

static const struct cf_arg produce_args[] = {
	{"topic", CF_ARG_STR, true, "name of the topic"},
	{"partition", CF_ARG_INT, false, "partition index (default: 0)"},
	{"ifPresent", CF_ARG_BOOL, false, "true: skip the step if an auto-created topic lacks the partition"},
	{"batches", CF_ARG_ARRAY, true, "valid or invalid batches, as described in docs/reference/records.md"},
	{"acks", CF_ARG_INT, false, "acks of the request (default: -1); with 0, expect \"answer\": \"none\""},
	{"transactionalId", CF_ARG_STR, false, "transactional id of the request (default: null)"},
	{"timeoutMs", CF_ARG_INT, false, "timeout of the Produce request in ms (default: 5000)"},
	{"other", CF_ARG_BOOL, false, "true: send the request to a broker that is not the leader"},
	{"to", CF_ARG_STR, false, "\"broker\": send the request to the tested broker, without looking for a leader"},
	CF_VERSION_ARG,
	{0},
};

static int verb_produce(struct cf_session *session, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	json_int_t partition = cf_integer(args, "partition", 0), acks = cf_integer(args, "acks", ACKS_ALL);
	const char *topic = cf_text(args, "topic");

	session->current->skipped =
		cf_flag(args, "ifPresent") && cf_topic_partitions(session, topic, INT32_MAX) <= partition;
	if (session->current->skipped)
		return 0;
	struct cf_request request = {
		.link = cf_session_step_link(session, session->current->options.actor, args, "leader", err),
		.port.api = KW_API_Produce};

	if (!request.link)
		return err->code;
	cf_request_send(session, &request, cf_step_versions(session, KW_API_Produce, json_object_get(args, "version")),
			 json_pack("{s:O?, s:I, s:I, s:[{s:s, s:[{s:I, s:{s:O}}]}]}", "transactionalId",
				   json_object_get(args, "transactionalId"), "acks", acks, "timeoutMs",
				   cf_integer(args, "timeoutMs", 5000), "topicData", "name", topic, "partitionData",
				   "index", partition, "records", "batches", json_object_get(args, "batches")),
			 NULL, err);
	if (acks == 0)
		cf_request_skip(&request, out);
	else
		cf_request_receive(&request, out, err);
	cf_request_fini(&request);
	cf_outcome_select(out, "responses[name=%s].partitionResponses[index=%lld]", topic, (long long)partition);
	return err->code;
}

const struct cf_verb cf_produce_verb = {
	.name = "produce",
	.help = "sends a Produce request with valid or invalid batches for one partition",
	.args = produce_args,
	.with_session = verb_produce,
	.flags = CF_VERB_NEEDS_EXPECT | CF_VERB_HAS_API,
	.api = KW_API_Produce,
	.accesses = CF_ACCESSES({KW_API_Produce, CF_TOPIC, "topic", "Write", true}),
};
