/* Overwrites the user data of a record in place, without changing its size or what a check says about it.
 *
 * The caller adds the record's fields, which are split into values: strings, numbers and bytes. All values are masked
 * at once. If that changes the verdict they are masked one by one, and a value that matters character by character. So
 * only what the verdict depends on is left, such as a member of an enum or the fixed part of a pattern.
 */
#ifndef KASSAY_PAYLOAD_MASK_H
#define KASSAY_PAYLOAD_MASK_H

#include <jansson.h>

#include "lib/payload/schema.h"

struct kp_masker {
	bool (*unchanged)(void *arg); /* whether the verdict is still the original one */
	void *arg;
	json_t *aliases;      /* NULL keeps names; otherwise the caller's object, which is empty at first */
	bool keeps_capitals;  /* JSON words in capitals that no schema describes */
	size_t kept;	      /* values of which a part had to stay; adds up over records */
	bool kept_names;      /* JSON had member names that no schema has, which may be data */
	bool kept_unlisted;   /* a JSON word that its enum rejects */
	bool kept_envelopes;  /* the schemas in Kafka Connect's envelopes, with their default values */
	bool has_opaque;      /* bytes that could not be parsed were masked, and with them any structure */
	bool has_undescribed; /* JSON strings that no schema describes were masked, and may have been enums */
	/* Zeroed at first. */
	struct kp_masked *values;
	size_t n, capacity;
	bool failed;
};

/* Adds a payload. type may be NULL. The structure of JSON stays, and so do the strings that its schema has.
 * Without aliases, all member names stay but the keys of a map, and so does the value that an enum rejects. */
void kp_mask_add(struct kp_masker *masker, const struct kp_type *type, uint8_t *p, size_t n);
/* Masks what was added, and forgets it. False without memory, or if it would take too many checks of `size` bytes. */
bool kp_mask_apply(struct kp_masker *masker, size_t size);
/* The same for the value of a header. Binary data stays binary. */
void kp_mask_add_header(struct kp_masker *masker, uint8_t *p, size_t n);
/* The same for the name of a header. Needs aliases. */
void kp_mask_add_name(struct kp_masker *masker, uint8_t *p, size_t n);

/* Masks bytes at once. Control characters stay control characters, and UTF-8 stays valid or invalid. */
void kp_mask_bytes(uint8_t *p, size_t n);

#endif
