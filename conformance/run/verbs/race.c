/* race: requests that are on their way at the same time, each on a connection of its own. */
#include "conformance/run/verbs/verbs.h"

enum { MOST = 8 };

static const struct cf_arg race_args[] = {
	{"requests", CF_ARG_ARRAY, true, "up to 8 concurrent requests, each with the arguments of a `send` step"},
	{0},
};

static const char *const actors[MOST] = {"#1", "#2", "#3", "#4", "#5", "#6", "#7", "#8"};

/* One answer, or null; what is wrong with one is told for all. */
static json_t *answer_of(struct cf_request *request, struct cf_outcome *out, struct kt_err *err)
{
	static const char *const ways[] = {"requestHex", "responseHex"};
	struct cf_outcome one = {0};
	json_t *answer;

	cf_request_receive(request, &one, err);
	if (out->fate == CF_KEPT)
		out->fate = cf_link_fate(request->link, one.evidence);
	for (size_t i = 0; i < sizeof ways / sizeof *ways; i++)
		json_array_extend(json_object_get(out->evidence, ways[i]), json_object_get(one.evidence, ways[i]));
	json_object_set(out->evidence, "unreadable", json_object_get(one.evidence, "unreadable"));
	out->answered = out->answered || one.answered;
	out->session_ended = out->session_ended || one.session_ended;
	answer = one.body ? json_incref(one.body) : json_null();
	cf_outcome_fini(&one);
	return answer;
}

static int verb_race(struct cf_session *session, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	json_t *list = json_object_get(args, "requests"), *answers;
	struct cf_request requests[MOST] = {0};
	struct cf_send_options options = session->current->options;
	size_t n = json_array_size(list);

	if (n == 0 || n > MOST)
		return kt_fail(err, KT_EUSAGE, "requests: must contain 1 to %d requests", MOST);
	/* All connections are open before the first request leaves. */
	for (size_t i = 0; i < 2 * n && err->code == KT_OK; i++) {
		options.actor = actors[i % n];
		if (i < n)
			cf_session_step_link(session, options.actor, json_array_get(list, i), NULL, err);
		else
			cf_send(session, options, json_array_get(list, i - n), &requests[i - n], err);
	}
	session->current->routing.used = NULL;
	answers = json_array();
	out->evidence = json_pack("{s:O, s:O, s:[], s:[]}", "request", list, "response", answers, "requestHex",
				  "responseHex");
	out->subject = json_pack("{s:o}", "answers", answers);
	for (size_t i = 0; i < n; i++) {
		if (err->code == KT_OK)
			json_array_append_new(answers, answer_of(&requests[i], out, err));
		cf_request_fini(&requests[i]);
		cf_session_disconnect(session, actors[i]);
	}
	return err->code;
}

static void race_accesses(json_t *args, cf_access_fn *visit, void *arg)
{
	json_t *request;
	size_t i;

	json_array_foreach(json_object_get(args, "requests"), i, request)
		cf_send_access(request, visit, arg);
}

const struct cf_verb cf_race_verb = {
	.name = "race",
	.help = "sends several requests concurrently",
	.args = race_args,
	.with_session = verb_race,
	.flags = CF_VERB_NEEDS_EXPECT | CF_VERB_RACES,
	.subjects = CF_SUBJECTS({CF_RESPONSES, "answers(@)", NULL}),
	.more_accesses = race_accesses,
};
