/* JSON texts for json_schema_break.c: examples of a schema, and edits of a value. A text that does not fit in the
 * arena is "", which is no JSON and so never becomes a variant. */
#ifndef KASSAY_PAYLOAD_JSON_EXAMPLE_H
#define KASSAY_PAYLOAD_JSON_EXAMPLE_H

#include "lib/payload/json_schema_tree.h"

/* Stands for any name or string that a schema does not list. */
#define KP_ANY_STRING "\"kassay\""

/* A guess at a value that the node accepts. It ignores patterns and conditions. */
const char *kp_json_example(const struct kp_node *node, struct kw_arena *arena);

const char *kp_json_format(struct kw_arena *arena, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* The first byte of a token's text and the byte after it, including a string's quotes. */
const char *kp_json_from(const struct kp_token *token);
const char *kp_json_to(const struct kp_token *token);
const char *kp_json_source(const struct kp_token *token, struct kw_arena *arena);
/* A number's value, or 0 if the token is NULL or no number. */
long double kp_json_real(const struct kp_token *token);
const char *kp_json_real_text(long double number, struct kw_arena *arena);

/* A string, array or object with exactly `size` characters, items or members. It is cut at the end, or filled with its
 * last character or item, or with new members. */
const char *kp_json_resized(const struct kp_token *value, uint64_t size, struct kw_arena *arena);
/* The object without the members of that name. */
const char *kp_json_without(const struct kp_token *object, const struct kp_token *name, struct kw_arena *arena);

#endif
