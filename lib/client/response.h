/* Decodes responses as tolerantly as the Java client or librdkafka does, and reports what it has tolerated. */
#ifndef KASSAY_CLIENT_RESPONSE_H
#define KASSAY_CLIENT_RESPONSE_H

#include "lib/text/err.h"
#include "lib/wire/arena.h"
#include "lib/wire/types.h"

enum { KC_API_KEYS = 128 };

enum kc_defect {
	KC_NO_DEFECT,
	KC_TRAILING_BYTES,   /* both clients ignore them */
	KC_INVALID_ENCODING, /* see kw_decode_tolerant(); Java fails, and librdkafka depends on its release and the
				field */
};

struct kc_response {
	void *body; /* struct kw_<Api>Response, in the arena */
	enum kc_defect defect;
	struct kt_err why; /* describes the defect or the failure; its offset counts from the start of the frame */
};

/* Decodes a frame without its size field, after copying it into the arena. Returns 0 or an error of kw_decode(). */
int kc_read_response(int api_key, int version, struct kw_slice frame, struct kw_arena *arena, struct kc_response *out);

/* Call this before using a response. For the first defect of each API in this process, it prints a warning. */
void kc_note_defect(int api_key, int version, const struct kc_response *response);
/* If so, an empty result of that API is no evidence that nothing is there. */
bool kc_has_noted_defect(int api_key);

#endif
