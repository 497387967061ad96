/* A site is a place in a record that holds a value. Sites of different encodings can hold the same value: a key, a
 * JSON number and an Avro long all hold the text "42". */
#ifndef KASSAY_PAYLOAD_MASK_SITE_H
#define KASSAY_PAYLOAD_MASK_SITE_H

#include "lib/payload/mask/values.h"

enum kp_encoding {
	KP_AS_IS,
	KP_AS_JSON_STRING, /* without its quotes; it may be malformed */
	KP_AS_VARINT,
	KP_AS_ZIGZAG,
	KP_AS_FIXED_INT,
	KP_AS_REAL, /* it has no value, and becomes the number `ordinal` */
};

struct kp_site {
	enum kp_encoding encoding;
	uint8_t *p;
	size_t n;
	struct kp_value *value;
	size_t ordinal;
	size_t saved_at; /* where the masker keeps the original bytes */
};

/* Resolves the escapes of a JSON string into out, which has room for n bytes. Returns the length. */
size_t kp_site_unescape(const uint8_t *p, size_t n, uint8_t *out);
/* Overwrites the site, and keeps its size. `text` has the length and the form of the site's value. */
void kp_site_write(const struct kp_site *site, const uint8_t *text);

#endif
