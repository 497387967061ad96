/* send: any request. */
#include <string.h>

#include "conformance/run/verbs/consumed.h"
#include "conformance/run/session/creation.h"
#include "conformance/run/verbs/stored.h"
#include "conformance/run/verbs/verbs.h"

static const struct cf_arg send_args[] = {
	{"api", CF_ARG_STR, true, "name of the Kafka API, such as \"CreateTopics\""},
	CF_VERSION_ARG,
	{"body", CF_ARG_OBJECT, true, "the request as JSON"},
	{"to", CF_ARG_STR, false, "destination: \"broker\" (default), \"controller\", \"leader\" or \"follower\" "
				 "(of \"topic\"), or "
				  "\"coordinator\" (of \"groupId\" or \"transactionalId\")"},
	{"topic", CF_ARG_STR, false, "the topic whose leader gets the request"},
	{"partition", CF_ARG_INT, false, "the partition whose leader gets the request (default: 0)"},
	{"transactionalId", CF_ARG_STR, false, "the transactional id whose coordinator gets the request"},
	{"groupId", CF_ARG_STR, false, "the group whose coordinator gets the request"},
	{"other", CF_ARG_BOOL, false, "true: send the request to a broker other than the leader or coordinator"},
	{"await", CF_ARG_BOOL, false, "false: do not wait for the response; a later `receive` step reads it"},
	{"oneWay", CF_ARG_BOOL, false, "true: no response is due, as for Produce with acks=0; with \"await\": false, "
				       "the connection is not checked either"},
	{"join", CF_ARG_BOOL, false, "true: keep the frame back, and send it in one TCP segment with the next one"},
	{"waitMs", CF_ARG_INT, false, "time to wait for the response, in ms; if none arrives, the request stays "
				      "pending"},
	CF_DECODE_ARG,
	CF_STORED_ARG,
	{"adapt", CF_ARG_BOOL, false, "true: omit the fields of \"body\" that do not exist in the API version that "
				      "is sent"},
	{"at", CF_ARG_PATH, false, "path of the part of the response that the expectation checks"},
	{"tags", CF_ARG_ARRAY, false, "[{\"tag\": N, \"hex\": \"..\"}]: unknown tagged fields after the body"},
	{"edits", CF_ARG_EDITS, false, "edits of the encoded frame, see docs/reference/records.md"},
	{0},
};

int cf_send(struct cf_session *session, struct cf_send_options options, json_t *args, struct cf_request *request,
	    struct kt_err *err)
{
	json_t *version = json_object_get(args, "version"), *body = json_object_get(args, "body");
	int api = kw_api_key(cf_text(args, "api"));

	if (api < 0)
		return kt_fail(err, KT_EUSAGE, "unknown API \"%s\"", cf_text(args, "api"));
	*request = (struct cf_request){.link = cf_session_step_link(session, options.actor, args, NULL, err),
					 .port = {.api = api, .lossy = cf_flag(args, "adapt")},
					 .verbatim = json_is_integer(version) && !cf_flag(args, "adapt")};
	if (!request->link)
		return err->code;
	body = api == KW_API_CreateTopics && options.adapts_creation ? cf_creation_adapt(session, body)
										  : json_incref(body);
	if (cf_flag(args, "join"))
		cf_link_cork(request->link, true);
	cf_request_send(session, request, cf_versions_below(session, options.below_version, api, version), body, args,
			err);
	if (!cf_flag(args, "join"))
		cf_link_cork(request->link, false);
	return err->code;
}

static int leave_pending(struct cf_session *session, const char *actor, struct cf_request *request,
			 struct cf_outcome *out, struct kt_err *err)
{
	cf_request_skip(request, out);
	out->fate = CF_NO_CONNECTION;
	if (session->npending < CF_PENDING) {
		snprintf(session->pending[session->npending].actor, CF_ACTOR_SIZE, "%s", actor);
		session->pending[session->npending++].request = *request;
		return 0;
	}
	cf_request_fini(request);
	return kt_fail(err, KT_ELIMIT,
		       "the case has too many requests waiting for a response; the limit is %d", CF_PENDING);
}

static int exchange(struct cf_session *session, struct cf_send_options options, json_t *args, struct cf_outcome *out,
		    struct kt_err *err)
{
	struct cf_request request = {0};

	if (cf_send(session, options, args, &request, err) == 0 && cf_flag(args, "oneWay")) {
		cf_request_skip(&request, out);
		if (json_is_false(json_object_get(args, "await")))
			out->fate = CF_NO_CONNECTION;
		cf_request_fini(&request);
		return 0;
	}
	if (!err->code && (json_is_false(json_object_get(args, "await")) || cf_request_is_held(&request, args)))
		return leave_pending(session, options.actor, &request, out, err);
	cf_request_receive(&request, out, err);
	if (cf_flag(args, "stored"))
		cf_outcome_list_batches(out);
	else if (cf_flag(args, "decode"))
		cf_outcome_consume(out);
	cf_outcome_select(out, "%s", cf_text(args, "at"));
	return err->code;
}

/* Many cases make a member static only so that it joins in one step. A broker that asks it to join again with a member
 * id is no obstacle to clients, so it is none here, unless the step expects that error. */
static bool must_rejoin(const struct cf_session *session, json_t *args, const struct cf_outcome *out)
{
	json_t *body = json_object_get(args, "body");

	if (kw_api_key(cf_text(args, "api")) != KW_API_JoinGroup || !*cf_text(body, "groupInstanceId") ||
	    *cf_text(body, "memberId") || cf_error_code(out->body) != KW_ERR_MEMBER_ID_REQUIRED)
		return false;
	for (size_t i = 0; session->current->step && i < session->current->step->nalternatives; i++)
		if (strcmp(cf_text(session->current->step->alternatives[i].json, "error"), "MEMBER_ID_REQUIRED") == 0)
			return false;
	return session->current->step && session->acts_as_client;
}

int cf_send_and_receive(struct cf_session *session, struct cf_send_options options, json_t *args,
			struct cf_outcome *out, struct kt_err *err)
{
	json_t *again;

	if (exchange(session, options, args, out, err) || !must_rejoin(session, args, out))
		return err->code;
	again = json_deep_copy(args);
	json_object_set(json_object_get(again, "body"), "memberId", json_object_get(out->body, "memberId"));
	exchange(session, options, again, out, err);
	json_decref(again);
	return err->code;
}

static int verb_send(struct cf_session *session, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	return cf_send_and_receive(session, session->current->options, args, out, err);
}

const struct cf_verb cf_send_verb = {
	.name = "send",
	.help = "sends any request, with its body given as JSON",
	.args = send_args,
	.with_session = verb_send,
	.flags = CF_VERB_NEEDS_EXPECT | CF_VERB_TAKES_REQUEST,
	.subjects = CF_SUBJECTS({CF_RESPONSE, CF_IN_PARTITIONS("appended(records " CF_BATCH_MEMBERS ")"), "stored"},
				{CF_RESPONSE, CF_IN_PARTITIONS("nextOffset batchCount " CF_RECORDS_MEMBERS), "decode"}),
	.more_accesses = cf_send_access,
};
