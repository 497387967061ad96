/* Recognizes binary data that has passed through a string. */
#ifndef KASSAY_PAYLOAD_LOSSY_H
#define KASSAY_PAYLOAD_LOSSY_H

#include "lib/payload/schema.h"

/* Whether a key or value has U+FFFD at all, which is quick to find out. */
bool kp_has_replacement(struct kw_slice data);
/* Whether it was probably decoded as UTF-8 and encoded again. Its payload begins at `payload_at`. Without
 * type->schema, only the bytes before that are evidence. */
bool kp_was_text(const struct kp_type *type, struct kw_slice data, size_t payload_at);

#endif
