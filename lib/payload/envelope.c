/* JsonConverter is lenient about scalars: it reads any value as the number 0, as false or as a null string. It fails on
 * a malformed schema, a missing required value and a container of the wrong kind. Logical types, defaults, base64 and
 * the entries of maps are not checked here. */
#include "lib/payload/envelope.h"

#include <stdio.h>

#include "lib/payload/json.h"

enum { STEPS = 1000000, STEPS_PER_BYTE = 100 };

struct walk {
	const uint8_t *text;
	const struct kp_token *root;
	int64_t steps;
	struct kp_fault *fault;
};

static bool fail(struct walk *walk, const struct kp_token *token, const char *text)
{
	kp_fail(walk->fault, NULL, (size_t)(token->p - walk->text), "%s", text);
	kp_json_path(walk->root, token, walk->fault->path, sizeof walk->fault->path);
	return false;
}

static bool is_null(const struct kp_token *token)
{
	return !token || token->type == KP_JSON_NULL;
}

static bool has_type(const struct kp_token *schema, const char *type)
{
	return kp_json_text_is(kp_json_member(schema, "type"), type);
}

/* ---- the schema ---- */

static bool check_schema(struct walk *walk, const struct kp_token *schema);

static bool check_part(struct walk *walk, const struct kp_token *schema, const char *name)
{
	const struct kp_token *part = kp_json_member(schema, name);

	return is_null(part) ? fail(walk, schema, "an array needs 'items', and a map 'keys' and 'values'")
			     : check_schema(walk, part);
}

static bool check_schema(struct walk *walk, const struct kp_token *schema)
{
	static const char *const scalars[] = {"string",	 "int64", "int32",  "int16", "int8",
					      "boolean", "float", "double", "bytes"};
	const struct kp_token *type = kp_json_member(schema, "type"), *fields;

	for (size_t i = 0; i < sizeof scalars / sizeof *scalars; i++)
		if (kp_json_text_is(type, scalars[i]))
			return true;
	if (kp_json_text_is(type, "array"))
		return check_part(walk, schema, "items");
	if (kp_json_text_is(type, "map"))
		return check_part(walk, schema, "keys") && check_part(walk, schema, "values");
	if (!kp_json_text_is(type, "struct"))
		return fail(walk, schema, "'type' is not one of Connect's, such as int32, string or struct");
	fields = kp_json_member(schema, "fields");
	if (!kp_json_is(fields, KP_JSON_ARRAY))
		return fail(walk, schema, "a struct needs the array 'fields'");
	KP_EACH_ITEM (field, fields) {
		if (!kp_json_is(kp_json_member(field, "field"), KP_JSON_STRING))
			return fail(walk, field, "a field needs its name in 'field'");
		if (!check_schema(walk, field))
			return false;
	}
	return true;
}

/* ---- the payload ---- */

static bool check_value(struct walk *walk, const struct kp_token *schema, const struct kp_token *value);

static bool is_optional(const struct kp_token *schema)
{
	const struct kp_token *optional = kp_json_member(schema, "optional");

	return kp_json_is(optional, KP_JSON_BOOLEAN) && *optional->p == 't';
}

static bool may_be_null(const struct kp_token *schema)
{
	return is_optional(schema) || !is_null(kp_json_member(schema, "default"));
}

static bool check_field(struct walk *walk, const struct kp_token *field, const struct kp_token *object)
{
	const struct kp_token *name = kp_json_member(field, "field"), *value = NULL;
	char text[sizeof walk->fault->text];

	KP_EACH_MEMBER (member, object) {
		if (kp_json_equal(member, name, &walk->steps))
			value = member + 1;
	}
	if (walk->steps < 0)
		return false;
	if (!value && !may_be_null(field)) {
		snprintf(text, sizeof text, "the required field '%.*s' is missing", (int)name->n,
			 (const char *)name->p);
		return fail(walk, object, text);
	}
	if (!is_null(value) && value->type != KP_JSON_STRING && has_type(field, "string") && !is_optional(field))
		return fail(walk, value, "expected a string");
	return !value || check_value(walk, field, value);
}

static bool check_value(struct walk *walk, const struct kp_token *schema, const struct kp_token *value)
{
	walk->steps -= schema->span;
	if (walk->steps < 0)
		return false;
	if (is_null(value))
		return may_be_null(schema) ||
		       fail(walk, value, "the value is null, but is not optional and has no default");
	if (has_type(schema, "map") && has_type(kp_json_member(schema, "keys"), "string"))
		return value->type == KP_JSON_OBJECT || fail(walk, value, "expected an object");
	if (has_type(schema, "map"))
		return value->type == KP_JSON_ARRAY || fail(walk, value, "expected an array of pairs");
	if (has_type(schema, "struct")) {
		const struct kp_token *fields = kp_json_member(schema, "fields");

		if (value->type != KP_JSON_OBJECT)
			return fail(walk, value, "expected an object");
		KP_EACH_ITEM (field, fields) {
			if (!check_field(walk, field, value))
				return false;
		}
	} else if (has_type(schema, "array") && value->type == KP_JSON_ARRAY) {
		KP_EACH_ITEM (item, value) {
			if (!check_value(walk, kp_json_member(schema, "items"), item))
				return false;
		}
	}
	return true;
}

bool kp_envelope_check(const uint8_t *p, size_t n, struct kp_fault *fault)
{
	struct kp_tape tape;
	bool ok = kp_json_parse(p, n, &tape, fault);
	struct walk walk = {p, tape.v, STEPS + STEPS_PER_BYTE * (int64_t)n, fault};
	const struct kp_token *schema = ok ? kp_json_member(tape.v, "schema") : NULL;

	if (!is_null(schema))
		ok = check_schema(&walk, schema) && check_value(&walk, schema, kp_json_member(tape.v, "payload"));
	kp_tape_fini(&tape);
	if (walk.steps < 0)
		return KP_FAIL_AS(KP_UNDECIDED, fault, NULL, 0, "validation stopped after %d steps, plus %d per byte",
				  STEPS, STEPS_PER_BYTE);
	return ok;
}
