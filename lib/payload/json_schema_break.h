/* Makes invalid variants of a valid JSON text, each of which breaks one assertion of its schema. */
#ifndef KASSAY_PAYLOAD_JSON_SCHEMA_BREAK_H
#define KASSAY_PAYLOAD_JSON_SCHEMA_BREAK_H

#include "lib/payload/json_schema.h"
#include "lib/wire/types.h"

/* Remembers which assertions earlier samples have broken. */
struct kp_breaker;

/* A validator that has an assertion may still apply it too loosely, which only a particular value shows. */
enum kp_break_way {
	KP_BY_ANY_VALUE,
	KP_BY_NULL,	  /* which it may take for an absent member */
	KP_BY_OTHER_CASE, /* of an enum's member or a const */
	KP_BY_PREFIX,	  /* of a string that matches a pattern */
	KP_BY_SUFFIX,
	KP_IN_LAST_ITEM, /* of an array that has several */
	KP_BY_FRACTION,	 /* just beyond a bound, which rounding would hide */
	KP_BREAK_WAYS
};

/* `assertion` is a path in the schema, such as "properties.id.minimum", followed by any particular way. The arguments
 * last only for the call. */
typedef void kp_variant_fn(void *arg, const char *assertion, struct kw_str text);

/* NULL without memory. The schema must outlive it. */
struct kp_breaker *kp_breaker_new(const struct kp_json_schema *schema);
void kp_breaker_free(struct kp_breaker *breaker);

/* Calls `found` with variants of the sample for the assertions that are still unbroken in this way. The work of all
 * calls together is limited, after which the remaining assertions stay unbroken. */
void kp_breaker_vary(struct kp_breaker *breaker, enum kp_break_way way, struct kw_str sample, kp_variant_fn *found,
		     void *arg);
/* Calls `found`, with a null text, for each assertion that KP_BY_ANY_VALUE did not break. */
void kp_breaker_list_unbroken(struct kp_breaker *breaker, kp_variant_fn *found, void *arg);

#endif
