/* Typed access to members of JSON objects. Every function accepts NULL. */
#ifndef KASSAY_CONFORMANCE_MEMBER_H
#define KASSAY_CONFORMANCE_MEMBER_H

#include <jansson.h>
#include <stdbool.h>

/* Returns "" if the member is missing or not a string. */
const char *cf_text(json_t *object, const char *name);
/* Returns `fallback` if the member is missing or not an integer. */
json_int_t cf_integer(json_t *object, const char *name, json_int_t fallback);
/* True only if the member is the boolean true. */
bool cf_flag(json_t *object, const char *name);
/* Returns a new array of the non-null values at a dotted path. Arrays on the way are flattened, so
 * "topics.partitions" yields the partitions of all topics. */
json_t *cf_collect(json_t *json, const char *path);
/* Return the array, or the object, that is a member of object; it is added if it is missing. Borrowed. */
json_t *cf_array_member(json_t *object, const char *name);
json_t *cf_object_member(json_t *object, const char *name);
/* Returns the first object in array whose member is the string `text`, or NULL. Borrowed. */
json_t *cf_find_by(json_t *array, const char *member, const char *text);
/* Whether array has an element equal to value. */
bool cf_contains(json_t *array, json_t *value);
/* Whether a key or a string anywhere in `json` equals `word`. */
bool cf_mentions(json_t *json, const char *word);
/* Appends value to array unless an equal element exists. Takes the reference. */
void cf_append_unique(json_t *array, json_t *value);
/* Removes each element of array that is equal to value. The array must not hold the only reference to value. */
void cf_remove_equal(json_t *array, json_t *value);
/* The value of any bytes, as kt_clean() leaves them: of a text that was cut, a path, a word of a command line. */
json_t *cf_clean_json(const char *s);

#endif
