/* JSON by RFC 8259, scanned in place: no string is copied and no number converted.
 *
 * A parsed text is a tape: its tokens in order, each container followed by its content, and each member's name by its
 * value. Numbers must fit a double. Unpaired surrogates and \u0000 are accepted.
 */
#ifndef KASSAY_PAYLOAD_JSON_H
#define KASSAY_PAYLOAD_JSON_H

#include "lib/payload/fault.h"
#include "lib/payload/sources.h"

enum { KP_JSON_DEPTH = 2048, KP_JSON_TOKENS = 1 << 21 };

enum kp_json_type { KP_JSON_NULL, KP_JSON_BOOLEAN, KP_JSON_NUMBER, KP_JSON_STRING, KP_JSON_ARRAY, KP_JSON_OBJECT };

struct kp_token {
	const uint8_t *p; /* in the text; a string's bytes are those between the quotes */
	uint32_t n;
	uint8_t type : 7;   /* enum kp_json_type */
	bool plain : 1;	    /* a string without escapes; a number without fraction and exponent */
	uint32_t span : 24; /* tokens of this value, including itself */
};
enum { KP_SPAN_MASK = (1 << 24) - 1, KP_TYPE_MASK = (1 << 7) - 1 };

/* Must not be copied. */
struct kp_tape {
	struct kp_token *v;
	size_t n, capacity;
	struct kp_token few[128];
};

/* Checks the syntax. A valid text needs no memory. fault may be NULL. */
bool kp_json_check(const uint8_t *p, size_t n, struct kp_fault *fault);
/* Fills an uninitialized tape, which needs kp_tape_fini() whatever the result. */
bool kp_json_parse(const uint8_t *p, size_t n, struct kp_tape *tape, struct kp_fault *fault);
void kp_tape_fini(struct kp_tape *tape);
/* Parses a schema, with the tokens in the arena. NULL with an error that names the line. */
const struct kp_token *kp_json_load(const char *text, size_t n, struct kw_arena *arena, struct kt_err *err);

/* ---- tokens (json_value.c) ---- */

static inline const struct kp_token *kp_json_end(const struct kp_token *token)
{
	return token + token->span;
}

#define KP_EACH_ITEM(item, array) \
	for (const struct kp_token *item = (array) + 1; item < kp_json_end(array); item += item->span)
/* A member's value is at name + 1. */
#define KP_EACH_MEMBER(name, object) \
	for (const struct kp_token *name = (object) + 1; name < kp_json_end(object); name += 1 + name[1].span)

static inline bool kp_json_is(const struct kp_token *token, enum kp_json_type type)
{
	return token && token->type == type;
}

/* Items of an array, members of an object, or code points of a string. */
size_t kp_json_size(const struct kp_token *token);
/* Decodes a string into out, which has room for token->n bytes, and returns its length. Unpaired surrogates are
 * encoded like characters. */
size_t kp_json_decode(const struct kp_token *token, uint8_t *out);
/* The decoded string with a NUL, in the arena. NULL if the token is NULL or no string, or without memory. */
char *kp_json_text(const struct kp_token *token, struct kw_arena *arena);
bool kp_json_text_is(const struct kp_token *token, const char *text);
/* If a text is valid JSON but has something that common parsers reject, names that and sets *at; else NULL. */
const char *kp_json_hazard(const uint8_t *p, size_t n, size_t *at);
/* Fails if the text has such a hazard. */
bool kp_json_check_portable(const uint8_t *p, size_t n, struct kp_fault *fault);
/* The value of the last member with that name. NULL if there is none, or if `object` is NULL or no object. */
const struct kp_token *kp_json_member(const struct kp_token *object, const char *name);

/* If the text is an object of exactly "schema" and "payload", as Kafka Connect's JsonConverter demands, returns true
 * and sets the bytes of the schema, unless `schema` is NULL. */
bool kp_json_is_envelope(const uint8_t *p, size_t n, const uint8_t **schema, size_t *size);

/* Equality as JSON Schema defines it: 1.0 equals 1, and the order of members does not count. Subtracts the work from
 * *steps, and gives up with false once that is negative. */
bool kp_json_equal(const struct kp_token *a, const struct kp_token *b, int64_t *steps);
/* Sets *second to an array item, or a member name, that equals an earlier one, or to NULL. False without memory, or if
 * the steps ran out. */
bool kp_json_find_duplicate(const struct kp_token *container, const struct kp_token **second, int64_t *steps);
/* Fails if any object of the text has a name twice. */
bool kp_json_check_unique_names(const uint8_t *p, size_t n, struct kp_fault *fault);
/* The same for a parsed text that begins at p. */
bool kp_json_has_unique_names(const struct kp_token *root, const uint8_t *p, struct kp_fault *fault);

/* Writes the path from root to one of its tokens, such as "items[3].sku". */
void kp_json_path(const struct kp_token *root, const struct kp_token *token, char *out, size_t size);

/* ---- exact decimal numbers (json_number.c) ---- */

struct kp_number {
	const uint8_t *first; /* significant digit; the digits may enclose a decimal point */
	int64_t digits;	      /* without leading and trailing zeros; 0 for the number zero */
	int64_t exponent;     /* the number is 0.DIGITS times ten to this power */
	bool negative;
};

struct kp_number kp_number_of(const struct kp_token *token);
/* Negative, zero or positive, like strcmp(). */
int kp_number_compare(const struct kp_number *a, const struct kp_number *b);
static inline bool kp_number_is_integer(const struct kp_number *number)
{
	return number->digits <= number->exponent || number->digits == 0;
}
enum { KP_DIVISOR_DIGITS = 18 };
/* The divisor is positive and has at most KP_DIVISOR_DIGITS digits. */
bool kp_number_is_multiple(const struct kp_number *number, const struct kp_number *divisor);
/* The least positive integer that is a multiple of such a divisor when its last `decimals` digits are read as a
 * fraction. 0 if it is too large. */
uint64_t kp_number_step(const struct kp_number *divisor, size_t decimals);
/* False unless the token is a non-negative integer. Large values saturate. token may be NULL. */
bool kp_json_count(const struct kp_token *token, uint64_t *count);

#endif
