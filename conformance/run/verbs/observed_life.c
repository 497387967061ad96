/* observedLife: checks the calls of the observers that the tested broker had between the case's two restarts. */
#include <string.h>

#include "conformance/base/member.h"
#include "conformance/run/verbs/verbs.h"

enum { LONGEST_TIMEOUT_MS = 3600000 };

static const struct cf_arg observed_life_args[] = {
	{"topic", CF_ARG_STR, true, "check the observer instances that saw a request for this topic"},
	{"requests", CF_ARG_INT, false, "the least number of requests of a restart's traffic that they must have seen"},
	{"hangs", CF_ARG_BOOL, false, "true: their close() hangs, and the broker must not wait for it"},
	{0},
};

struct life {
	json_t *close; /* its line, borrowed */
	json_int_t requests;
	bool is_configured;
	bool has_successor; /* another instance was configured after close() had begun */
};

static bool is_call(json_t *line, const char *call)
{
	return strcmp(cf_text(line, "call"), call) == 0;
}

/* The line "overdue" is written from within a close() that hangs. After a successor's start it means nothing, because
 * the thread survives if a broker restarts within its process. */
static void follow(struct life *life, json_t *line, struct kt_err *err)
{
	const char *call = cf_text(line, "call");

	if (is_call(line, "overdue")) {
		if (!life->has_successor)
			kt_fail(err, KT_EWRONG,
				"the broker gave the observer's close() %lld ms, but was still up %lld ms after that",
				cf_integer(life->close, "timeoutMs", 0), cf_integer(life->close, "hangMs", 0));
	} else if (life->close) {
		kt_fail(err, KT_EWRONG, "the broker called the observer's %s() after close()", call);
	} else if (is_call(line, "configure") && life->is_configured) {
		kt_fail(err, KT_EWRONG, "the broker called the observer's configure() twice");
	} else if (!is_call(line, "configure") && !life->is_configured) {
		kt_fail(err, KT_EWRONG, "the broker called the observer's %s() before configure()", call);
	}
	life->is_configured = true;
	life->requests += cf_integer(line, "apiKey", -1) == KW_API_Metadata &&
			  cf_integer(line, "apiVersion", -1) == CF_TRAFFIC_VERSION;
	if (is_call(line, "close"))
		life->close = line;
}

/* Returns the number of Metadata requests that the instance saw. */
static json_int_t check_instance(json_t *lines, json_t *instance, bool hangs, struct kt_err *err)
{
	struct life life = {0};
	json_int_t timeout;
	json_t *line;
	size_t i;

	json_array_foreach (lines, i, line) {
		if (json_equal(json_object_get(line, "instance"), instance))
			follow(&life, line, err);
		else
			life.has_successor |= life.close && is_call(line, "configure");
	}
	timeout = cf_integer(life.close, "timeoutMs", 0);
	if (!life.close)
		kt_fail(err, KT_EWRONG, "the broker stopped without calling the observer's close()");
	else if (timeout <= 0 || timeout > LONGEST_TIMEOUT_MS)
		kt_fail(err, KT_EWRONG, "the broker gave the observer's close() %lld ms, which is no usable timeout",
			timeout);
	else if (hangs && cf_integer(life.close, "hangMs", 0) == 0)
		kt_fail(err, KT_EABSENT,
			"the test observer ignores observer.JournalObserver.hang.ms: its close line has no \"hangMs\"");
	return life.requests;
}

static int verb_observed_life(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	json_t *lines = json_array(), *on_topic = json_array(), *instances = json_array(), *item;
	json_int_t requests = 0;
	size_t i;

	out->fate = CF_NO_CONNECTION;
	out->kind = CF_KIND_WRONG_VALUE;
	if (cf_observations_read(&run->session, run->observing.observed_from, args, on_topic, err) == 0)
		cf_observations_read(&run->session, run->observing.observed_from, NULL, lines, err);
	json_array_foreach (on_topic, i, item)
		cf_append_unique(instances, json_string(cf_text(item, "instance")));
	if (json_array_size(instances) == 0)
		kt_fail(err, KT_EWRONG, "no request for the case's topic reached the observer");
	json_array_foreach (instances, i, item)
		requests += check_instance(lines, item, cf_flag(args, "hangs"), err);
	if (requests < cf_integer(args, "requests", 0))
		kt_fail(err, KT_EWRONG,
			"the broker responded to at least %lld Metadata requests until it stopped, but only %lld "
			"reached the observer",
			cf_integer(args, "requests", 0), requests);
	out->answered = true;
	out->subject = json_pack("{s:o, s:I}", "instances", instances, "requests", requests);
	json_decref(lines);
	json_decref(on_topic);
	return err->code;
}

const struct cf_verb cf_observed_life_verb = {
	.name = "observedLife",
	.help = "checks an observer's calls from configure() to close()",
	.args = observed_life_args,
	.with_run = verb_observed_life,
	.flags = CF_VERB_OBSERVES | CF_VERB_NEEDS_OBSERVER,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, "instances(?) requests", NULL}),
};
