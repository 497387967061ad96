#include "lib/client/response.h"

#include "kw_messages.h"
#include "lib/client/client.h"
#include "lib/wire/message.h"

/* A null list of APIs is how a response in another version's layout begins, so ApiVersions is read strictly. */
static int decode_body(int api_key, int version, struct kw_slice body, struct kw_arena *arena, struct kc_response *out,
		       size_t *used)
{
	const struct kw_msg *msg = kw_response(api_key);
	int rc = kw_decode(msg, version, body.p, body.n, arena, &out->body, used, &out->why);

	if (rc != KT_ECORRUPT || api_key == KW_API_ApiVersions)
		return rc;
	/* Bytes that are left over as well suggest a wrong layout, in which the null was part of another field. */
	if (kw_decode_tolerant(msg, version, body.p, body.n, arena, &out->body, used, NULL) || *used < body.n)
		return rc;
	out->defect = KC_INVALID_ENCODING;
	return 0;
}

int kc_read_response(int api_key, int version, struct kw_slice frame, struct kw_arena *arena, struct kc_response *out)
{
	uint8_t *copy = kw_alloc(arena, frame.n);
	size_t head, used;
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
	rc = decode_body(api_key, version, (struct kw_slice){copy + head, frame.n - head}, arena, out, &used);
	if (out->why.has_offset)
		out->why.offset += head;
	if (rc < 0 || head + used == frame.n)
		return rc;
	size_t extra = frame.n - head - used;

	out->defect = KC_TRAILING_BYTES;
	kt_fail(&out->why, KT_ECORRUPT, "%zu %s the body of %s, where the response must end", extra,
		extra == 1 ? "byte follows" : "bytes follow", kw_response(api_key)->name);
	return 0;
}

int kc_decode(int api_key, int version, const uint8_t *p, size_t n, struct kw_arena *arena, int32_t *correlation,
	      void **response, struct kt_err *err)
{
	struct kc_response read;
	int rc = kc_read_response(api_key, version, (struct kw_slice){p, n}, arena, &read);

	if (correlation && n >= sizeof *correlation)
		*correlation = (int32_t)kw_rd32(p);
	if (rc == 0)
		*response = read.body;
	else if (err && !err->code)
		*err = read.why;
	return rc;
}
