/* Overwrites the user data of records in place. Sizes stay, equal values stay equal and distinct ones distinct, and a
 * check says the same about each record.
 *
 * The caller passes over the records several times, and adds the parts of each. They are split into values: strings,
 * numbers and bytes. The first pass only collects those. Later ones write their replacements, and repeat the record's
 * check. A replacement that changes its verdict is revised, so only what the verdict depends on is left, such as the
 * fixed part of a pattern. Earlier records then have an outdated replacement, and need another pass.
 */
#ifndef KASSAY_PAYLOAD_MASK_MASK_H
#define KASSAY_PAYLOAD_MASK_MASK_H

#include <jansson.h>

#include "lib/payload/mask/fields.h"
#include "lib/payload/mask/site.h"
#include "lib/payload/schema.h"

/* The JSON names that stay, besides those in a schema. */
enum kp_kept_names {
	KP_NO_NAMES,	/* nor any shape of a string, nor a word that an enum rejects */
	KP_FIELD_NAMES, /* those that `fields` has found */
	KP_ALL_NAMES,	/* but for the keys of a schema's maps; also words in capitals that no schema describes */
};

enum kp_unmasked { KP_UNMASKED_NAMES, KP_UNMASKED_VALUES, KP_UNMASKED_KINDS };

/* Zeroed except for the first member. */
struct kp_masker {
	enum kp_kept_names names;
	struct kp_fields fields; /* the caller fills it before the first pass */
	/* Results. */
	json_t *unmasked[KP_UNMASKED_KINDS]; /* that no schema lists, as the keys of objects; they may be any bytes */
	bool kept_names;		     /* JSON names that are neither in a schema nor fields, and may be data */
	bool kept_fields;		     /* JSON names that are in no schema, but are fields */
	bool masked_names;		     /* JSON names that KP_ALL_NAMES would keep */
	bool kept_unlisted;		     /* a JSON word that its enum rejects */
	bool kept_envelopes;		     /* the schemas in Kafka Connect's envelopes, with their default values */
	bool has_opaque;      /* bytes that could not be parsed were masked, and with them any structure */
	bool has_undescribed; /* JSON strings that no schema describes were masked, and may have been enums */
	bool has_revised;     /* in this pass */
	size_t failed_size;   /* of a record that took too many checks, or lacked memory; else 0 */
	/* Private. */
	bool is_writing, lacks_memory;
	struct kp_values values;
	json_t *reals; /* their ordinals, by their bytes */
	struct kp_site *sites;
	size_t nsites, capacity;
};

/* Adds a key, a value or a header's value. type may be NULL. The structure of JSON stays. */
void kp_mask_add(struct kp_masker *masker, struct kp_part_id part, const struct kp_type *type, uint8_t *p, size_t n);
/* Adds bytes as one value. Control characters stay control characters, and UTF-8 stays valid or invalid. */
void kp_mask_add_text(struct kp_masker *masker, uint8_t *p, size_t n);
/* Adds bytes of an unknown format as one value. */
void kp_mask_add_opaque(struct kp_masker *masker, uint8_t *p, size_t n);

/* Records a name or value that stays, so that the user can be shown it. */
void kp_mask_note_unmasked(struct kp_masker *masker, enum kp_unmasked kind, const void *p, size_t n);

/* Tells whether a record's verdict is still the original one. */
struct kp_verdict_check {
	bool (*is_unchanged)(struct kp_verdict_check *self);
};

/* Ends a record of `size` bytes, and after the first pass masks it. check may be NULL. */
void kp_mask_end_record(struct kp_masker *masker, size_t size, struct kp_verdict_check *check);
/* Returns whether another pass would change the result. */
bool kp_mask_end_pass(struct kp_masker *masker);
/* After the last pass: records the replacements that have characters of their originals. Returns their number. */
size_t kp_mask_note_partly_kept(struct kp_masker *masker);
void kp_mask_fini(struct kp_masker *masker);

#endif
