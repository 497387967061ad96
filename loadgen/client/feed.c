#include "loadgen/client/feed.h"

#include "kw_messages.h"

int lg_exchange_encode(const struct lg_exchange *exchange, struct kw_str client_id, const void *request,
		       struct kw_buf *out, struct kt_err *err)
{
	int key = lg_api_keys[exchange->api], version = exchange->version;
	struct kw_RequestHeader header = {.requestApiKey = (int16_t)key,
					  .requestApiVersion = (int16_t)version,
					  .correlationId = exchange->correlation,
					  .clientId = client_id};
	size_t start = out->n;

	kw_put_u32(out, 0);
	if (kw_encode(&kw_msg_RequestHeader, kw_request_header_version(key, version), &header, out, err) ||
	    kw_encode(kw_request(key), version, request, out, err))
		return err->code;
	kw_wr32(out->p + start, (uint32_t)(out->n - start - sizeof(uint32_t)));
	return 0;
}

void *lg_exchange_decode(const struct lg_exchange *exchange, struct kw_slice frame, struct kw_arena *arena,
			 struct kt_err *err)
{
	int key = lg_api_keys[exchange->api];
	int32_t correlation;
	void *response;

	kw_arena_reset(arena);
	if (kc_decode(key, exchange->version, frame.p, frame.n, arena, &correlation, &response, err))
		return NULL;
	if (correlation == exchange->correlation)
		return response;
	kt_fail(err, KT_ECORRUPT, "a %s response has correlation id %d instead of %d", kw_api_name(key),
		(int)correlation, (int)exchange->correlation);
	return NULL;
}
