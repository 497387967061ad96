/* pause: lets time pass. */
#include <poll.h>

#include "conformance/run/verbs/verbs.h"

enum { PAUSE_MAX_MS = 5000 };

const struct cf_arg cf_args_pause[] = {
	{"ms", CF_ARG_INT, true, "length of the pause in ms, at most 5000"},
	{0},
};

int cf_verb_pause(struct cf_session *session, json_t *args, struct cf_outcome *out, struct kt_err *err)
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
