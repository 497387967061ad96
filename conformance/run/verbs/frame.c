/* frame: recorded bytes, sent again under another topic's name. */
#include <stdlib.h>
#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/run/session/request.h"
#include "conformance/run/verbs/verbs.h"
#include "lib/text/base64.h"

enum { FRAME_MAX = 100 << 20 };

static const struct cf_arg frame_args[] = {
	{"hex", CF_ARG_STR, true, "the recorded frame in hex, including its size field; spaces are ignored"},
	{"edits", CF_ARG_EDITS, false,
	 "byte-level edits of the frame (see docs/reference/records.md); offset 0 is the start of the size field"},
	{"rename", CF_ARG_OBJECT, false, "map of recorded topic names to new names; it is applied after the edits, "
					 "and length fields are corrected"},
	{"answer", CF_ARG_OBJECT, false, "{\"api\": NAME, \"version\": N}: decode the response as this API "
					 "and version"},
	{"at", CF_ARG_PATH, false, "path of the part of the response that the expectation checks"},
	{"topic", CF_ARG_STR, false, "send to this topic's leader instead of the tested broker"},
	{0},
};

static int put_hex(struct kw_buf *buf, const char *hex, struct kt_err *err)
{
	size_t n = hex ? strlen(hex) : 0;
	uint8_t *p = malloc(n / 2 + 1);
	long size = p && hex ? kt_hex_decode(hex, n, p) : -1;

	if (size >= 0)
		kw_put(buf, p, (size_t)size);
	free(p);
	return size < 0 ? kt_fail(err, KT_ESYNTAX, "hex: must be pairs of hexadecimal digits") : 0;
}

/* The edits, and those that rename topics, which come last: edits count offsets in the recording. */
static json_t *all_edits(json_t *args)
{
	json_t *edits = json_copy(json_object_get(args, "edits")), *to;
	const char *from;

	if (!edits)
		edits = json_array();
	json_object_foreach(json_object_get(args, "rename"), from, to)
		json_array_append_new(edits, json_pack("{s:s, s:s, s:O}", "edit", "rename", "from", from, "to", to));
	return edits;
}

static int verb_frame(struct cf_session *session, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	const char *topic = json_string_value(json_object_get(args, "topic")),
		   *at = json_string_value(json_object_get(args, "at"));
	struct cf_link *link = cf_session_link(session, topic ? "leader" : "broker", topic, err);
	struct kt_err why = {0};
	json_t *edits = NULL;
	bool bad_edits = false;
	struct kw_buf frame;

	kw_buf_init(&frame, FRAME_MAX);
	if (!link || put_hex(&frame, json_string_value(json_object_get(args, "hex")), err))
		goto out;
	out->evidence = json_object();
	edits = all_edits(args);
	if (cf_link_send_edited(link, &frame, edits, out->evidence, &bad_edits, &why) == 0)
		cf_read_raw(link, json_object_get(args, "answer"), out, err);
	if (bad_edits) {
		why.code = KT_EUSAGE;
		*err = why;
	}
	if (at || out->subject == out->body)
		cf_outcome_select(out, "%s", at ? at : "");
out:
	kw_buf_fini(&frame);
	json_decref(edits);
	return err->code;
}

const struct cf_verb cf_frame_verb = {
	.name = "frame",
	.help = "sends a recorded request with its topics renamed",
	.args = frame_args,
	.with_session = verb_frame,
	.flags = CF_VERB_NEEDS_EXPECT | CF_VERB_HAS_API,
	.api = KW_API_Produce,
	.accesses = CF_ACCESSES({KW_API_Produce, CF_TOPIC, "topic", "Write", true}),
};
