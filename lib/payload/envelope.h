/* The content of the envelope that Kafka Connect's JsonConverter reads with schemas.enable=true. */
#ifndef KASSAY_PAYLOAD_ENVELOPE_H
#define KASSAY_PAYLOAD_ENVELOPE_H

#include "lib/payload/fault.h"

/* For a text of which kp_json_is_envelope() holds: checks its schema, and its payload against that. */
bool kp_envelope_check(const uint8_t *p, size_t n, struct kp_fault *fault);

#endif
