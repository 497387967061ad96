/* observing and observed: what the target's observer was called with, through the channel that the profile names. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "conformance/run/session/exchanges.h"
#include "conformance/run/session/restart.h"
#include "conformance/run/verbs/verbs.h"
#include "conformance/target/probe_hooks.h"

/* The name of the observer that writes to the channel; null in a profile whose target has it in force all the time. */
#define JOURNAL "observer.journal"

enum { POLL_MS = 20 };

static const struct cf_arg observing_args[] = {
	{"class", CF_ARG_STR, false,
	 "the observers to configure (default: the observer that writes the observation file)"},
	{0},
};

static const struct cf_arg observed_args[] = {
	{"call", CF_ARG_STR, false, "select only this observer callback: configure, observe_produce, record, close"},
	{"instance", CF_ARG_STR, false, "select only calls to this observer instance"},
	{"api", CF_ARG_STR, false, "select only observed requests of this API"},
	{"topic", CF_ARG_STR, false, "select only observed requests that name this topic"},
	{0},
};

/* ---- the channel ---- */

static bool is(json_t *args, const char *name, json_t *line, const char *member)
{
	const char *wanted = json_string_value(json_object_get(args, name));
	const char *got = json_string_value(json_object_get(line, member));

	return !wanted || (got && strcmp(wanted, got) == 0);
}

static bool names_topic(json_t *args, json_t *line)
{
	json_t *partitions = json_object_get(line, "partitions"), *partition;
	bool wanted = json_object_get(args, "topic") != NULL;
	size_t i;

	json_array_foreach(partitions, i, partition)
		if (is(args, "topic", partition, "topic"))
			return true;
	return !wanted;
}

/* Of the broker that the case talks to: others see requests of their own. */
static bool is_wanted(const struct cf_session *session, json_t *args, json_t *line)
{
	json_t *node = json_object_get(line, "node");

	return (!node || json_integer_value(node) == session->target->broker_id) && is(args, "call", line, "call") &&
	       is(args, "instance", line, "instance") && is(args, "api", line, "api") && names_topic(args, line) &&
	       is(args, "clientId", line, "clientId");
}

/* A short journal leaves out what follows from its other members. */
static json_t *complete(json_t *line)
{
	const char *api = kw_api_name((int)cf_integer(line, "apiKey", -1));

	if (api && strcmp(cf_text(line, "call"), "record") == 0)
		json_object_update_missing_new(line, json_pack("{s:s, s:b}", "api", api, "hasResponse", true));
	return line;
}

/* A line that is still being written ends the list. */
static int read_lines(const struct cf_session *session, FILE *f, json_t *args, json_t *lines, struct kt_err *err)
{
	char *text = NULL;
	size_t cap = 0;
	ssize_t n;
	int number = 0;

	while (!err->code && (n = getline(&text, &cap, f)) > 0 && text[n - 1] == '\n') {
		json_error_t why;
		json_t *line = json_loadb(text, (size_t)n, JSON_REJECT_DUPLICATES, &why);

		number++;
		if (!json_is_object(line))
			kt_fail(err, KT_ESYNTAX,
				"%s: line %d of this case's observer output is not a JSON object: %s",
				session->target->observations, number, line ? "it is a JSON array" : why.text);
		else if (is_wanted(session, args, complete(line)))
			json_array_append(lines, line);
		json_decref(line);
	}
	free(text);
	return err->code;
}

/* What the file has gained since it had that size, as far as it is wanted. One that is not there may come to be: the
 * target makes it. */
int cf_observations_read(const struct cf_session *session, int64_t from, json_t *args, json_t *lines,
			 struct kt_err *err)
{
	const char *file = session->target->observations;
	FILE *f = fopen(file, "r");

	if (from < 0)
		kt_fail(err, KT_EUSAGE, "the step needs an earlier `observing` or `restart` step");
	else if (!f || fseeko(f, from, SEEK_SET) != 0)
		kt_fail(err, errno == ENOENT ? KT_ENET : KT_EFILE, "%s: %s", file, strerror(errno));
	else
		read_lines(session, f, args, lines, err);
	if (f)
		fclose(f);
	return err->code;
}

/* ---- observing ---- */

static int64_t size_of(const char *file)
{
	struct stat stat_;

	return stat(file, &stat_) == 0 ? (int64_t)stat_.st_size : 0;
}

/* A broker may answer an alteration before it is in force: the observer's own first line says when it is. One that was
   in force already writes none, and costs the time-out. */
static void await_configure(const struct cf_session *session, int64_t from)
{
	int64_t deadline = kc_now_ms() + session->target->profile->timeout;
	json_t *args = json_pack("{s:s}", "call", "configure"), *lines = json_array();
	struct timespec poll = {.tv_nsec = POLL_MS * 1000000L};

	while (json_array_size(lines) == 0 && kc_now_ms() < deadline) {
		struct kt_err err = {0};

		if (cf_observations_read(session, from, args, lines, &err) || json_array_size(lines) == 0)
			nanosleep(&poll, NULL);
	}
	json_decref(args);
	json_decref(lines);
}

void cf_observations_begin(struct cf_run *run)
{
	cf_exchanges_begin(run);
	run->observing.exchanges_from = size_of(run->target->observations);
	if (run->observing.observed_from < 0)
		run->observing.observed_from = run->observing.exchanges_from;
}

/* An earlier case may have failed to undo its change of the observer. */
static bool is_replaced(const struct cf_target *target)
{
	json_t *config = cf_describe_broker_config(target, CF_OBSERVER_CLASS, &(struct kt_err){0});
	bool differs = *cf_text(config, "value") &&
		       strcmp(cf_text(config, "value"), cf_text(target->profile->names, JOURNAL)) != 0;

	json_decref(config);
	return differs;
}

/* The journal's class, or JSON null if it has been configured at startup. */
static json_t *journal_class(const struct cf_target *target)
{
	if (cf_has_test_plugin(target, CF_OBSERVER_CLASS)
		    ? !target->can[CF_CAN_CONTROL].present || !is_replaced(target)
		    : target->can[CF_CAN_OBSERVER].present && !target->can[CF_CAN_DYNAMIC_OBSERVER].present)
		return json_null();
	return json_object_get(target->profile->names, JOURNAL);
}

static int verb_observing(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	json_t *class = json_object_get(args, "class"), *alter;
	int64_t from = size_of(run->target->observations);
	int code;

	cf_observations_begin(run);
	if (!class)
		class = journal_class(run->target);
	if (json_is_null(class)) {
		out->answered = true;
		out->fate = CF_NO_CONNECTION;
		out->subject = json_pack("{s:i}", "errorCode", 0);
		return 0;
	}
	alter = json_pack("{s:s, s:{s:O}}", "resource", "broker:", "set", "observer.class.name", class);
	code = cf_verb_alter(&run->session, alter, out, err);
	json_decref(alter);
	if (code == 0 && out->answered && cf_error_code(out->subject) == 0)
		await_configure(&run->session, from);
	cf_observations_begin(run);
	return code;
}

/* ---- observed ---- */

static int verb_observed(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	const char *file = run->target->observations;
	json_t *lines = json_array(), *first, *last;
	size_t n;

	out->fate = CF_NO_CONNECTION;
	cf_observations_read(&run->session, run->observing.observed_from, args, lines, err);
	n = json_array_size(lines);
	first = n ? json_array_get(lines, 0) : json_null();
	last = n ? json_array_get(lines, n - 1) : json_null();
	if (!err->code) {
		out->answered = true;
		out->body = json_pack("{s:I, s:O, s:O, s:O}", "n", (json_int_t)n, "first", first, "last", last, "lines",
				      lines);
		out->subject = json_incref(out->body);
		out->evidence = json_pack("{s:s, s:O, s:O}", "file", file, "request", args, "response", out->body);
	}
	json_decref(lines);
	return err->code;
}

const struct cf_verb cf_observing_verb = {
	.name = "observing",
	.help = "configures the observer that writes the observation file",
	.args = observing_args,
	.with_run = verb_observing,
	.flags = CF_VERB_NEEDS_EXPECT | CF_VERB_NEEDS_OBSERVER,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, CF_CALL_MEMBERS, NULL}),
	.accesses = CF_ACCESSES({KW_API_IncrementalAlterConfigs, CF_CLUSTER, "class", "AlterConfigs", true}),
};

static const char *observed_symptom(const char *field, json_t *subject)
{
	if (cf_integer(subject, "n", 0) == 0)
		return "the observer is not called";
	return strcmp(field, "n") == 0 ? "the observer is called too often or too rarely"
				       : "the observer gets wrong data, or its calls in a wrong order";
}

const struct cf_verb cf_observed_verb = {
	.name = "observed",
	.help = "reads the observer calls recorded since the `observing` step",
	.args = observed_args,
	.with_run = verb_observed,
	.flags = CF_VERB_NEEDS_EXPECT | CF_VERB_OBSERVES | CF_VERB_NEEDS_OBSERVER,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT,
				 "n first" CF_OBSERVATION_MEMBERS " last" CF_OBSERVATION_MEMBERS
				 " lines" CF_OBSERVATION_MEMBERS, NULL}),
	.symptom = observed_symptom,
};
