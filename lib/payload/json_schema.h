/* JSON Schema: drafts 04, 06, 07, 2019-09 and 2020-12. Without $schema it is draft-07, as in Confluent's registry,
 * unless it has keywords of a later draft.
 *
 * `format` and the content keywords are annotations. An unknown keyword is ignored, as the specification demands, but a
 * keyword that only another draft asserts is an error, unless the sources are `registered`. No URL is ever fetched.
 */
#ifndef KASSAY_PAYLOAD_JSON_SCHEMA_H
#define KASSAY_PAYLOAD_JSON_SCHEMA_H

#include "lib/payload/fault.h"
#include "lib/payload/json_pattern.h"
#include "lib/payload/sources.h"

/* A check may apply KP_JSON_SCHEMA_DEPTH schemas inside each other, and take up to KP_JSON_SCHEMA_STEPS steps plus
 * KP_JSON_SCHEMA_STEPS_PER_BYTE for each byte of the payload. */
enum { KP_JSON_SCHEMA_DEPTH = 2500, KP_JSON_SCHEMA_STEPS = 1000000, KP_JSON_SCHEMA_STEPS_PER_BYTE = 100 };

struct kp_json_schema;

/* Compiles the first source; a blank one accepts any JSON. A $ref to another document is looked up in the sources by
 * its resolved URI, then as it is written. NULL on error. Free the result before the sources' arena. */
struct kp_json_schema *kp_json_schema_compile(struct kp_sources *sources, struct kt_err *err);
void kp_json_schema_free(struct kp_json_schema *schema);
/* NULL if it has none. */
const char *kp_json_schema_title(const struct kp_json_schema *schema);

/* Why a consumer's verdict may differ from the check's. */
enum kp_json_caveat {
	KP_JSON_FORMAT = 1,		 /* the keyword `format` */
	KP_JSON_FRACTIONAL_MULTIPLE = 2, /* a multipleOf that is not an integer */
	KP_JSON_IGNORED_PARTS = 4,	 /* an unknown $schema, or a keyword of another draft */
	KP_JSON_ASSERTS_NOTHING = 8,	 /* it accepts any JSON */
	KP_JSON_UNKNOWN_KEYWORD = 16,	 /* at the top of a file, which may be a sample record or have a typo */
};
unsigned kp_json_schema_caveats(const struct kp_json_schema *schema);
/* Fails if the text asserts nothing and is probably no schema, such as a sample record. With `shared`, it may be a
 * collection of definitions for other schemas. */
int kp_json_schema_check_intent(const struct kp_json_schema *schema, bool shared, struct kt_err *err);

/* Checks the syntax too. */
bool kp_json_schema_check(const struct kp_json_schema *schema, const uint8_t *p, size_t n, struct kp_fault *fault);

enum kp_json_role {
	KP_JSON_MAP_KEY = 1, /* a name whose value patternProperties or additionalProperties describes */
	KP_JSON_UNLISTED,    /* the value that the check rejects for its enum or const */
};
/* Returns a hash of all failed assertions, also those behind the first, for comparing contents of the same buffer.
 * `roles` is NULL or has n zeroed bytes, and gets the role of each token at the offset of its content. */
uint32_t kp_json_schema_survey(const struct kp_json_schema *schema, const uint8_t *p, size_t n, uint8_t *roles);

/* An assertion about the content of one string, name or number, such as a pattern or a maximum. */
struct kp_assertion {
	const struct kp_rule *rule;
	bool is_of_number;
};

/* p and n are the token's content. */
typedef void kp_assertion_fn(void *arg, const uint8_t *p, size_t n, struct kp_assertion assertion);
/* Reports each such assertion that applies to a token of the text, in any alternative. */
void kp_json_schema_list_assertions(const struct kp_json_schema *schema, const uint8_t *p, size_t n,
				    kp_assertion_fn *on_assertion, void *arg);
/* Equal for contents, without escapes, that the assertion treats alike. It tells the members of an enum apart. */
uint32_t kp_assertion_outcome(struct kp_assertion assertion, const uint8_t *p, size_t n,
			      struct kp_pattern_scratch **scratch);
/* For a multipleOf, the result of kp_number_step(); otherwise 0. */
uint64_t kp_assertion_step(struct kp_assertion assertion, size_t decimals);

#endif
