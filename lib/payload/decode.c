#include "lib/payload/decode.h"

#include <math.h>

#include "lib/payload/shape.h"
#include "lib/text/base64.h"

enum { JSON_MAX = 16 << 10 };

struct decoder {
	struct kp_visitor visitor;
	json_t *root, *key;
	json_t *open[KP_DECODED_VALUES]; /* borrowed */
	size_t depth, values;
};

static json_t *bytes_json(const uint8_t *p, size_t n, bool as_text)
{
	size_t shown = n < KP_DECODED_BYTES ? n : KP_DECODED_BYTES;
	char text[2 * KP_DECODED_BYTES + sizeof "..."];

	if (as_text)
		memcpy(text, p, shown = kt_utf8_valid(p, shown));
	else
		kt_hex_encode(p, shown, text);
	size_t size = as_text ? shown : 2 * shown;

	memcpy(text + size, "...", sizeof "...");
	size += shown < n ? strlen("...") : 0;
	return as_text ? json_stringn(text, size) : json_pack("{s:s%}", "hex", text, size);
}

json_t *kp_decode_untyped(const uint8_t *p, size_t n)
{
	json_t *json = n > 0 && n <= JSON_MAX ? json_loadb((const char *)p, n, JSON_ALLOW_NUL, NULL) : NULL;

	return json ? json : bytes_json(n ? p : (const uint8_t *)"", n, n == 0 || kp_is_text(p, n));
}

static json_t *value_of(const struct kp_event *event)
{
	switch (event->kind) {
	case KP_BEGIN_OBJECT:
		return json_object();
	case KP_BEGIN_ARRAY:
		return json_array();
	case KP_BOOLEAN:
		return json_boolean(event->integer);
	case KP_VARINT:
	case KP_FIXED_INT:
		return event->is_unsigned && event->integer < 0
			       ? json_sprintf("%llu", (unsigned long long)event->integer)
			       : json_integer(event->integer);
	case KP_REAL:
		return isfinite(event->real) ? json_real(event->real) : json_sprintf("%f", event->real);
	case KP_MAP_KEY:
	case KP_STRING:
	case KP_BYTES:
		return bytes_json(event->p, event->n, event->kind != KP_BYTES);
	case KP_SYMBOL:
		return json_string(event->symbol);
	default:
		return json_null();
	}
}

/* Takes the value. False if it was not added. */
static bool add(struct decoder *decoder, const struct kp_event *event, json_t *value)
{
	json_t *parent = decoder->depth ? decoder->open[decoder->depth - 1] : NULL;
	const char *name = event->field ? event->field : json_string_value(decoder->key);

	if (!parent)
		return (decoder->root = value);
	if (event->repeated) {
		if (!json_is_array(json_object_get(parent, name)))
			json_object_set_new(parent, name, json_array());
		parent = json_object_get(parent, name);
	}
	return (json_is_array(parent) ? json_array_append_new(parent, value)
				      : json_object_set_new(parent, name, value)) == 0;
}

static void visit(struct kp_visitor *visitor, const struct kp_event *event)
{
	struct decoder *decoder = (struct decoder *)visitor;
	json_t *value;

	if (decoder->values == KP_DECODED_VALUES)
		return;
	if (event->kind == KP_END) {
		decoder->depth--;
		return;
	}
	decoder->values++;
	value = value_of(event);
	if (event->kind == KP_MAP_KEY) {
		json_decref(decoder->key);
		decoder->key = value;
	} else if (!add(decoder, event, value)) {
		decoder->values = KP_DECODED_VALUES;
	} else if (event->kind == KP_BEGIN_OBJECT || event->kind == KP_BEGIN_ARRAY) {
		decoder->open[decoder->depth++] = value;
	}
}

json_t *kp_decode(const struct kp_type *type, const uint8_t *p, size_t n)
{
	struct decoder decoder = {.visitor.visit = visit};
	struct kp_fault ignored;

	if (type && type->schema && type->schema->format != KP_JSON && n > 0)
		kp_type_check(type, p, n, &decoder.visitor, &ignored);
	json_decref(decoder.key);
	if (decoder.root && (!json_is_object(decoder.root) || json_object_size(decoder.root) > 0))
		return decoder.root;
	json_decref(decoder.root);
	return kp_decode_untyped(p, n);
}
