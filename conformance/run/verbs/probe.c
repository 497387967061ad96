/* probe: is the target still there? */
#include <string.h>

#include "conformance/run/verbs/verbs.h"

static const struct cf_arg probe_args[] = {
	{"on", CF_ARG_STR, false, "the connection to send the follow-up request on: \"same\" (default) or \"new\""},
	{"to", CF_ARG_STR, false, "\"broker\" (default) or \"controller\""},
	{0},
};

static int verb_probe(struct cf_session *session, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	const char *on = json_string_value(json_object_get(args, "on")),
		   *to = json_string_value(json_object_get(args, "to"));
	struct cf_link *link = cf_session_link(session, to, NULL, err);
	bool controller = to && strcmp(to, "controller") == 0;
	const char *name = controller ? "ApiVersions" : "Metadata";
	struct cf_request request = {.port.api = kw_api_key(name), .verbatim = true};
	int version;

	if (link && on && strcmp(on, "new") == 0) {
		cf_link_close(link);
		link = cf_session_link(session, to, NULL, err);
	}
	if (!link)
		return err->code;
	version = controller ? 0 : CF_LATEST;
	request.link = link;
	cf_request_send(session, &request, (struct cf_versions){version, version, version},
			controller ? json_object() : json_pack("{s:[]}", "topics"), NULL, err);
	if (cf_request_receive(&request, out, err))
		return err->code;
	return out->answered ? 0 : kt_fail(err, KT_ECLOSED,
					   "the broker no longer responds to a valid follow-up request");
}

const struct cf_verb cf_probe_verb = {
	.name = "probe",
	.help = "checks that the broker still responds to a valid request",
	.args = probe_args,
	.with_session = verb_probe,
};
