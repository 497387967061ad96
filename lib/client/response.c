#include "lib/client/response.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>

#include "kw_messages.h"
#include "lib/client/client.h"
#include "lib/wire/message.h"

enum { STRAY_BYTES_MAX = 8 };

static atomic_bool has_defect[KC_API_KEYS];

void kc_note_defect(int api_key, int version, const struct kc_response *response)
{
	char line[sizeof response->why];

	if (!response->defect || api_key >= KC_API_KEYS || atomic_exchange(&has_defect[api_key], true))
		return;
	kt_err_line(&response->why, line, sizeof line);
	fprintf(stderr, "%s: warning: a malformed response to %s v%d was used, and may have been misread: %s\n",
		program_invocation_short_name, kw_api_name(api_key), version, line);
}

bool kc_has_noted_defect(int api_key)
{
	return has_defect[api_key];
}

/* A response in a wrong layout can look like one with a tolerable defect: a zero of another field passes for a null or
 * an empty list, and the rest for trailing bytes. Two signs give that away. No broker has an empty list of APIs, and a
 * forbidden null together with more than a few extra bytes is more likely one mistake than two. */
static bool is_misread(int api_key, const struct kc_response *response, size_t extra)
{
	const struct kw_ApiVersionsResponse *versions = response->body;

	if (api_key == KW_API_ApiVersions)
		return response->defect == KC_INVALID_ENCODING || versions->apiKeys.n == 0;
	return response->defect == KC_INVALID_ENCODING && extra > STRAY_BYTES_MAX;
}

static int decode_body(int api_key, int version, struct kw_slice body, struct kw_arena *arena, struct kc_response *out)
{
	const struct kw_msg *msg = kw_response(api_key);
	size_t used;
	int rc = kw_decode(msg, version, body.p, body.n, arena, &out->body, &used, &out->why);

	if (rc == 0 && used < body.n) {
		out->defect = KC_TRAILING_BYTES;
		kt_fail(&out->why, KT_ECORRUPT, "%zu %s the body of %s, where the response must end", body.n - used,
			body.n - used == 1 ? "byte follows" : "bytes follow", msg->name);
	} else if (rc == KT_ECORRUPT &&
		   kw_decode_tolerant(msg, version, body.p, body.n, arena, &out->body, &used, NULL) == 0) {
		out->defect = KC_INVALID_ENCODING;
	} else {
		return rc;
	}
	return is_misread(api_key, out, body.n - used) ? KT_ECORRUPT : 0;
}

int kc_read_response(int api_key, int version, struct kw_slice frame, struct kw_arena *arena, struct kc_response *out)
{
	uint8_t *copy = kw_alloc(arena, frame.n);
	size_t head;
	void *header;
	int rc;

	out->defect = KC_NO_DEFECT;
	kt_err_init(&out->why);
	if (!kw_response(api_key))
		return kt_fail(&out->why, KT_EVERSION, "unknown API key %d", api_key);
	if (!copy)
		return kt_fail(&out->why, KT_ENOMEM, "out of memory for a response of %zu bytes", frame.n);
	if (frame.n > 0)
		memcpy(copy, frame.p, frame.n);
	rc = kw_decode(&kw_msg_ResponseHeader, kw_response_header_version(api_key, version), copy, frame.n, arena,
		       &header, &head, &out->why);
	if (rc < 0)
		return rc;
	rc = decode_body(api_key, version, (struct kw_slice){copy + head, frame.n - head}, arena, out);
	if (out->why.has_offset)
		out->why.offset += head;
	return rc;
}

int kc_decode(int api_key, int version, const uint8_t *p, size_t n, struct kw_arena *arena, int32_t *correlation,
	      void **response, struct kt_err *err)
{
	struct kc_response read;
	int rc = kc_read_response(api_key, version, (struct kw_slice){p, n}, arena, &read);

	if (correlation && n >= sizeof *correlation)
		*correlation = (int32_t)kw_rd32(p);
	if (rc == 0) {
		kc_note_defect(api_key, version, &read);
		*response = read.body;
	} else if (err && !err->code) {
		*err = read.why;
		if (kw_api_name(api_key)) {
			err->code = 0; /* the path and the offset stay */
			kt_fail(err, rc, "the response to %s %d cannot be read: %s", kw_api_name(api_key), version,
				read.why.text);
		}
	}
	return rc;
}
