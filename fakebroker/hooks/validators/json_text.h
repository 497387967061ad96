/* JSON as records and Avro schemas have it, where jansson and libavro differ from the specifications. */
#ifndef KASSAY_FAKEBROKER_HOOKS_JSON_TEXT_H
#define KASSAY_FAKEBROKER_HOOKS_JSON_TEXT_H

#include <jansson.h>

/* Like json_loadb(), but by RFC 8259: rejects NUL bytes, and accepts \u0000 in keys and unpaired surrogates. Those
 * escapes are read as private-use characters. */
json_t *fb_json_load(const char *text, size_t n, size_t flags, json_error_t *error);

/* Rewrites an Avro schema for libavro: no comments or defaults, and errors as records. The caller frees the result.
 * NULL with *error on failure. Otherwise error->text is empty, or names the type or field that libavro will reject. */
char *fb_json_plain_avro(const char *text, size_t n, json_error_t *error);

#endif
