/* Payloads as JSON, for people. */
#ifndef KASSAY_PAYLOAD_DECODE_H
#define KASSAY_PAYLOAD_DECODE_H

#include <jansson.h>

#include "lib/payload/schema.h"

enum { KP_DECODED_VALUES = 500, KP_DECODED_BYTES = 200 };

/* Decodes up to the first fault, and at most KP_DECODED_VALUES values. Unknown Protobuf fields are named "#NUMBER".
 * Without a type, or with a JSON Schema, it is kp_decode_untyped(). */
json_t *kp_decode(const struct kp_type *type, const uint8_t *p, size_t n);
/* JSON as it is, text as a string, and anything else as {"hex": ...}; the last two cut at KP_DECODED_BYTES. */
json_t *kp_decode_untyped(const uint8_t *p, size_t n);

#endif
