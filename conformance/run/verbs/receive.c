/* receive: the response to a request that `send` did not await. */
#include <string.h>

#include "conformance/run/verbs/consumed.h"
#include "conformance/run/verbs/stored.h"
#include "conformance/run/verbs/verbs.h"

static const struct cf_arg receive_args[] = {
	{"at", CF_ARG_PATH, false, "path of the part of the response that the expectation checks"},
	{"waitMs", CF_ARG_INT, false,
	 "time to wait for the response, in ms; if none arrives, the request stays pending"},
	CF_DECODE_ARG,
	CF_STORED_ARG,
	{0},
};

static int verb_receive(struct cf_session *session, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	struct cf_pending *oldest = session->pending, *end = session->pending + session->npending;
	struct cf_link *link;

	while (oldest < end && strcmp(oldest->actor, session->current->options.actor) != 0)
		oldest++;
	if (oldest == end)
		return kt_fail(err, KT_EUSAGE,
			       "no request is waiting for a response; set \"await\": false in an earlier step that "
			       "has the same \"as\" value");
	if (cf_request_is_held(&oldest->request, args)) {
		cf_request_skip(&oldest->request, out);
		out->fate = CF_NO_CONNECTION;
		return 0;
	}
	link = oldest->request.link;
	cf_request_receive(&oldest->request, out, err);
	if (cf_flag(args, "stored"))
		cf_outcome_list_batches(out);
	else if (cf_flag(args, "decode"))
		cf_outcome_consume(out);
	cf_outcome_select(out, "%s", cf_text(args, "at"));
	memmove(oldest, oldest + 1, (size_t)(end - oldest - 1) * sizeof *oldest);
	session->npending--;
	session->current->routing.used = link;
	/* A ping on the connection would discard the responses that are still to come. */
	for (size_t i = 0; i < session->npending; i++)
		if (session->pending[i].request.link == link)
			out->fate = CF_NO_CONNECTION;
	return err->code;
}

const struct cf_verb cf_receive_verb = {
	.name = "receive",
	.help = "reads the response to a request that `send` left pending",
	.args = receive_args,
	.with_session = verb_receive,
	.flags = CF_VERB_NEEDS_EXPECT,
	.subjects = CF_SUBJECTS({CF_RESPONSE, CF_IN_PARTITIONS("appended(records " CF_BATCH_MEMBERS ")"), "stored"},
				{CF_RESPONSE, CF_IN_PARTITIONS("nextOffset batchCount " CF_RECORDS_MEMBERS), "decode"}),
};
