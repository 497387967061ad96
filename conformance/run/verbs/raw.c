/* raw: bytes as they are, frame size included unless "size" asks for it. */
#include <stdlib.h>
#include <string.h>

#include "conformance/run/verbs/verbs.h"
#include "conformance/target/handshake.h"
#include "lib/client/login.h"
#include "lib/text/base64.h"

static const struct cf_arg raw_args[] = {
	{"hex", CF_ARG_STR, true, "the bytes in hex; spaces are ignored"},
	{"size", CF_ARG_BOOL, false, "prepend the correct frame size"},
	{"first", CF_ARG_BOOL, false, "send the bytes as the first of a new connection, which then ends; not with TLS "
				      "or SASL"},
	{"halfClose", CF_ARG_BOOL, false, "half-close the connection after the bytes"},
	{"answer", CF_ARG_OBJECT, false, "{\"api\": NAME, \"version\": N}: decode the response as this API "
					 "and version"},
	{"answers", CF_ARG_INT, false, "number of responses to read; the expectation checks {\"correlationIds\": "
	 "[..]}"},
	{"to", CF_ARG_STR, false, "\"broker\" (default) or \"controller\""},
	{0},
};

static int bytes_of(json_t *args, struct kw_buf *buf, struct kt_err *err)
{
	const char *hex = json_string_value(json_object_get(args, "hex"));
	size_t n = strlen(hex);
	uint8_t *p = malloc(n / 2 + 1);
	long size = p ? kt_hex_decode(hex, n, p) : -1;

	if (!p)
		kt_fail(err, KT_ENOMEM, "out of memory");
	else if (size < 0)
		kt_fail(err, KT_ESYNTAX, "hex: must be pairs of hexadecimal digits");
	if (size >= 0) {
		if (json_is_true(json_object_get(args, "size")))
			kw_put_u32(buf, (uint32_t)size);
		kw_put(buf, p, (size_t)size);
	}
	free(p);
	return err->code;
}

int cf_read_raw(struct cf_link *link, json_t *answer, struct cf_outcome *out, struct kt_err *err)
{
	const char *name = json_string_value(json_object_get(answer, "api"));
	int api = name ? kw_api_key(name) : -1, version = (int)json_integer_value(json_object_get(answer, "version"));

	if (answer && api < 0)
		return kt_fail(err, KT_EUSAGE,
			       "answer: must name a known Kafka API, as in {\"api\": \"Metadata\", \"version\": 12}");
	cf_run_take_answer(link, api, version, out, err);
	if (api >= 0)
		json_object_set_new(out->evidence, "rawRequest", json_sprintf("%s v%d", name, version));
	if (api == KW_API_ApiVersions && !link->unasked && json_object_get(out->evidence, "unreadable") &&
	    cf_java_can_read_versions(out->evidence, version))
		json_object_set_new(out->evidence, "javaCanRead", json_true());
	return err->code;
}

static void read_several(struct cf_link *link, int n, struct cf_outcome *out)
{
	json_t *ids = json_array();
	int32_t correlation;

	for (int i = 0; i < n; i++) {
		struct kt_err why = {0};

		if (cf_link_receive_any(link, out->evidence, &correlation, &why)) {
			out->session_ended = cf_link_session_ended(link);
			break;
		}
		json_array_append_new(ids, json_integer(correlation));
		out->answered = true;
	}
	out->subject = json_pack("{s:o}", "correlationIds", ids);
}

/* Replaces the link's connection by one on which nothing has been sent. */
static int connect_again(struct cf_link *link, struct kt_err *err)
{
	if (link->login && (link->login->sasl || link->login->tls))
		return kt_fail(err, KT_EABSENT, "the case needs a listener without TLS and SASL");
	cf_link_close(link);
	return kc_connect(link->host, link->port, CF_CLIENT_ID, kc_now_ms() + link->timeout, &link->conn, err);
}

static int verb_raw(struct cf_session *session, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	json_t *answers = json_object_get(args, "answers");
	struct cf_link *link = cf_session_link(session, json_string_value(json_object_get(args, "to")), NULL, err);
	struct kt_err why = {0};
	struct kw_buf buf;

	kw_buf_init(&buf, 0);
	if (!link || bytes_of(args, &buf, err) || (cf_flag(args, "first") && connect_again(link, err)))
		goto out;
	out->evidence = json_object();
	if (cf_link_send(link, buf.p, buf.n, out->evidence, &why) == 0) {
		if (json_is_true(json_object_get(args, "halfClose")))
			kc_shutdown_write(link->conn);
		if (answers)
			read_several(link, (int)json_integer_value(answers), out);
		else
			cf_read_raw(link, json_object_get(args, "answer"), out, err);
	}
	if (cf_flag(args, "first")) {
		cf_link_close(link); /* it knows no versions, so it cannot take another request */
		out->fate = CF_NO_CONNECTION;
	}
out:
	kw_buf_fini(&buf);
	return err->code;
}

const struct cf_verb cf_raw_verb = {
	.name = "raw",
	.help = "sends raw bytes",
	.args = raw_args,
	.with_session = verb_raw,
	.flags = CF_VERB_NEEDS_EXPECT,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, "correlationIds", "answers"}),
};
