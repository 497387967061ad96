/* pause: lets time pass. */
#include <poll.h>

#include "conformance/run/verbs/verbs.h"

enum { PAUSE_MAX_MS = 5000 };

static const struct cf_arg pause_args[] = {
	{"ms", CF_ARG_INT, true, "length of the pause in ms, at most 5000"},
	{0},
};

static int verb_pause(struct cf_session *session, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	json_int_t ms = cf_integer(args, "ms", 0);

	(void)session;
	if (ms < 1 || ms > PAUSE_MAX_MS)
		return kt_fail(err, KT_EUSAGE, "ms: must be between 1 and %d", PAUSE_MAX_MS);
	poll(NULL, 0, (int)ms);
	out->answered = true;
	out->fate = CF_NO_CONNECTION;
	return 0;
}

const struct cf_verb cf_pause_verb = {
	.name = "pause",
	.help = "waits for a fixed time, to test timeouts",
	.args = pause_args,
	.with_session = verb_pause,
	.flags = CF_VERB_WAITS,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, "", NULL}),
};
