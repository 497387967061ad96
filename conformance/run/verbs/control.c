/* control: the kit's control API, where a fakebroker tells what its hooks saw. */
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/client/http.h"
#include "conformance/base/vars.h"
#include "conformance/run/session/ledgers.h"
#include "conformance/run/verbs/verbs.h"

#define PARTITIONS_ROUTE "/v1/partitions/"

static const struct cf_arg control_args[] = {
	{"path", CF_ARG_STR, true, "\"/v1/observer\""},
	{"method", CF_ARG_STR, false, "HTTP method (default: GET)"},
	{"body", CF_ARG_ANY, false, "JSON body of the HTTP request"},
	{"at", CF_ARG_PATH, false, "path within {\"status\", \"body\"} that the expectation checks"},
	{0},
};

static bool writes(json_t *args)
{
	return json_object_get(args, "method") && strcmp(cf_text(args, "method"), "GET") != 0;
}

int cf_verb_control(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	const char *method = json_string_value(json_object_get(args, "method"));
	const char *at = json_string_value(json_object_get(args, "at"));
	json_t *body = json_object_get(args, "body"), *whole;
	char url[600], *text = body ? json_dumps(body, JSON_ENCODE_ANY) : NULL, *answer = NULL;
	json_error_t why;
	int status = 0;

	out->fate = CF_NO_CONNECTION;
	if (writes(args))
		cf_ledgers_give_up(run);
	snprintf(url, sizeof url, "%s%s", run->target->control_url, json_string_value(json_object_get(args, "path")));
	if (kc_http(method ? method : "GET", url, text, run->target->profile->timeout, &status, &answer, err) == 0) {
		out->answered = true;
		out->body = json_loads(answer, JSON_DECODE_ANY, &why);
		whole = json_pack("{s:i, s:O}", "status", status, "body", out->body ? out->body : json_null());
		out->subject = json_incref(cf_at(whole, at ? at : ""));
		out->evidence = json_pack("{s:s, s:O, s:o}", "url", url, "request", body ? body : json_null(),
					  "response", whole);
	}
	free(text);
	free(answer);
	return err->code;
}

static unsigned control_flags(json_t *args)
{
	bool starts_node = fnmatch("/v1/nodes/*start", cf_text(args, "path"), 0) == 0;

	if (!writes(args))
		return 0;
	return CF_VERB_HIDES_CHANGES | CF_VERB_REMOVES_RECORDS | (starts_node ? CF_VERB_RESTARTS_NODE : 0);
}

/* A step that changes anything but a topic of its case changes the cluster. */
static void cluster_access(json_t *args, cf_access_fn *visit, void *arg)
{
	static const char own_topic[] = PARTITIONS_ROUTE "${";

	if (writes(args) && strncmp(cf_text(args, "path"), own_topic, strlen(own_topic)) != 0)
		visit(arg, &(struct cf_access){CF_CONTROL, CF_CLUSTER, "", "Alter", true});
}

static void topic_access(json_t *args, cf_access_fn *visit, void *arg)
{
	const char *path = cf_text(args, "path");
	char topic[256];

	if (writes(args) && sscanf(path, PARTITIONS_ROUTE "%255[^/]", topic) == 1)
		visit(arg, &(struct cf_access){CF_CONTROL, CF_TOPIC, strstr(path, "/../") ? path : topic, "Alter",
					       true});
}

const struct cf_verb cf_control_verb = {
	.name = "control",
	.help = "sends a request to the fakebroker's control API",
	.args = control_args,
	.with_run = cf_verb_control,
	.flags = CF_VERB_NEEDS_EXPECT | CF_VERB_NEEDS_OBSERVER,
	.more_flags = control_flags,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, "status body(?)", NULL}),
	.more_accesses = cluster_access,
	.control_accesses = topic_access,
};
