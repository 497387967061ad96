/* The distinct values of an incident, and their replacements.
 *
 * A replacement is the first unused variation of the value's template that meets the value's conditions. So it depends
 * on the value's form and on the order of appearance, and on nothing else. A value without such a variation stays.
 */
#ifndef KASSAY_PAYLOAD_MASK_VALUES_H
#define KASSAY_PAYLOAD_MASK_VALUES_H

#include <uthash.h>

#include "lib/payload/json_schema.h"
#include "lib/payload/mask/template.h"

/* An assertion of a JSON Schema, and its outcome for the original. */
struct kp_condition {
	struct kp_assertion assertion;
	uint32_t outcome;
};

struct kp_value {
	size_t n, order;
	struct kp_usage usage;
	uint64_t largest; /* magnitude that fits into every varint that holds it */
	struct kp_condition *conditions;
	size_t nconditions, capacity;
	bool is_public;	      /* it stays, as a name in a schema does */
	bool is_partly_kept;  /* a condition needs some of its characters */
	bool is_replaced;     /* `replacement` is set */
	uint8_t *replacement; /* n bytes */
	UT_hash_handle by_text, by_replacement;
	uint8_t text[];
};

/* Zeroed at first. */
struct kp_values {
	struct kp_value *by_text, *by_replacement;
	struct kp_counter *counters;
	struct kp_pattern_scratch *scratch;
	size_t failed_size; /* of a value that took too many checks, or lacked memory; else 0 */
};

/* A further condition for kp_values_revise(). */
struct kp_trial {
	bool (*accepts)(struct kp_trial *self, const uint8_t *replacement);
};

/* Finds or adds a value, and adds to its usage. n is not 0. NULL without memory. */
struct kp_value *kp_values_add(struct kp_values *values, const uint8_t *p, size_t n, struct kp_usage usage);
void kp_values_require(struct kp_values *values, struct kp_value *value, struct kp_assertion assertion);
/* Chooses a replacement for each value that has none. */
void kp_values_replace(struct kp_values *values);
/* Chooses another replacement for one value. If it then stays, the value that it has replaced gets another one too. */
void kp_values_revise(struct kp_values *values, struct kp_value *value, struct kp_trial *trial);
void kp_values_fini(struct kp_values *values);

/* Of an integer in decimal digits, with or without a minus sign. */
uint64_t kp_magnitude_of(const uint8_t *p, size_t n);

#endif
