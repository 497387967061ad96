/* The JSON scanner and JSON Schema: reasons, limits and load errors. make check-json-schema covers each keyword. */
#include "lib/payload/tests/support.h"

#include "lib/payload/json.h"

#define DRAFT_2020 "{'$schema': 'https://json-schema.org/draft/2020-12/schema', "

static void assert_fault(const char *text, const char *json, const char *fault)
{
	struct kp_schema *schema = COMPILE(KP_JSON, text);

	assert_string_equal(fault_of(kp_type_of(schema), quoted(json), strlen(json)), fault);
	kp_schema_free(schema);
}

static void test_syntax(void **state)
{
	static const char *const cases[][2] = {
		{" {'a': [1, -0.5e+3, true, null, '\\ud800 \xc3\xa9 a long string of plain ASCII']} ", ""},
		{"1.7e308", ""},
		{"1.8e308", "a number is out of the range of a double (at byte 0)"},
		{"{'a': [1, {'b': tru}]}", "a[1].b: expected a value (at byte 16)"},
		{"{'a': 'K\xf6ln'}", "a: a string is not UTF-8 (at byte 8)"},
		{"{'a': 'cut", "a: the text ends inside a string (at byte 10)"},
		{"{'a': [1", "a: expected ',' or ']', but the text ends (at byte 8)"},
		{"'a\tb'", "a string has an unescaped control character (at byte 2)"},
		{"'\\x'", "a string has an invalid escape (at byte 1)"},
		{"01", "unexpected text follows the JSON value (at byte 1)"},
		{"[1.]", "expected a digit (at byte 3)"},
		{"\xef\xbb\xbf{}", "expected a value, found a byte order mark (at byte 0)"},
		{"[}", "expected a value (at byte 1)"},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		assert_fault("", cases[i][0], cases[i][1]);
		assert_int_equal(kp_json_check((const uint8_t *)quoted(cases[i][0]), strlen(cases[i][0]), NULL),
				 !*cases[i][1]);
	}
}

static void test_reasons(void **state)
{
	static const char *const cases[][3] = {
		{"{'properties': {'n': {'type': 'integer'}}}", "{'\\u006e': '7'}",
		 "n: expected an integer, found a string (at byte 11)"},
		{"{'items': {'required': ['sku']}}", "[{'sku': 1}, {}]",
		 "[1].sku: the required property is missing (at byte 13)"},
		{"{'additionalProperties': false}", "{'x': 1}",
		 "x: the schema's additionalProperties forbids this property (at byte 1)"},
		{"{'oneOf': [{'type': 'null'}, {'properties': {'a': {'minimum': 1}}}]}", "{'a': 0}",
		 "a: the number violates the schema's 'minimum' of 1 (at byte 6)"},
		{"{'anyOf': [{'properties': {'kind': {'const': 1}}}, {'required': ['x']}]}", "{'kind': 2}",
		 "x: the required property is missing (at byte 0)"},
		{"{'anyOf': [{'type': 'null'}, {'type': 'string'}]}", "1",
		 "the value matches 0 of the schemas in 'anyOf', but must match at least one (at byte 0)"},
		{"{'const': {'a': 1, 'b': 2}}", "{'a': 1, 'a': 1}",
		 "the value differs from the schema's const value; the JSON text has a duplicate property name, "
		 "which may be the cause (at byte "
		 "0)"},
		{"{'minProperties': 2}", "{'a': 1, 'a': 1}",
		 "minProperties cannot be checked for this object; the JSON text has a duplicate property name, "
		 "which may be the cause (at byte "
		 "0)"},
		{"{'prefixItems': [{'type': 'null'}]}", "[1]", "[0]: expected null, found a number (at byte 1)"},
		{"{'pattern': '\\\\d'}", "''", "the string does not match the pattern \\d (at byte 0)"},
		{"{'multipleOf': 0.01}", "19.99", ""},
		{"{'maximum': 9223372036854775807}", "9223372036854775808",
		 "the number violates the schema's 'maximum' of 9223372036854775807 (at byte 0)"},
		{"{'maxLength': 1}", "'\\ud83d\\ude00'", ""},
		{"{'uniqueItems': true}", "[{'a': 1, 'b': 2}, {'b': 2.0, 'a': 1}]",
		 "[1]: the item is a duplicate, but uniqueItems is set (at byte 19)"},
		{"{'pattern': '^(?!x)[\\\\w-.]+\\\\u0041$'}", "'a-.A'", ""},
		{"{'pattern': '^a$'}", "'a\\n'", "the string does not match the pattern ^a$ (at byte 0)"},
		{DRAFT_2020 "'anyOf': [{'properties': {'a': true}}], 'unevaluatedProperties': false}",
		 "{'a': 1, 'b': 2}", "b: the schema's unevaluatedProperties forbids this property (at byte 9)"},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++)
		assert_fault(cases[i][0], cases[i][1], cases[i][2]);
}

/* So many items are searched in several passes, which must still find the first duplicate. */
static void test_large_unique_array(void **state)
{
	enum { ITEMS = 300000, SIZE = 8 * ITEMS };
	struct kp_schema *schema = COMPILE(KP_JSON, "{'uniqueItems': true}");
	char *text = test_malloc(SIZE);
	size_t n = 0;

	(void)state;
	for (int i = 0; i < ITEMS; i++)
		n += (size_t)snprintf(text + n, SIZE - n, "%c%d", i ? ',' : '[', i);
	text[n] = ']';
	assert_string_equal(fault_of(kp_type_of(schema), text, n + 1), "");
	for (int first = 0; first < 4; first++) {
		size_t end = n + (size_t)snprintf(text + n, SIZE - n, ",%d,4,5,6,7,8,9]", first);

		assert_non_null(strstr(fault_of(kp_type_of(schema), text, end), "[300000]: the item is a duplicate"));
	}
	test_free(text);
	kp_schema_free(schema);
}

static void test_what_is_not_supported_does_not_load(void **state)
{
	(void)state;
	assert_not_loaded(KP_JSON, "{'$schema': 'http://json-schema.org/draft-03/schema#'}", "is not a supported");
	assert_not_loaded(KP_JSON,
			  "{'$schema': 'http://json-schema.org/draft-07/schema#', 'items': {'prefixItems': []}}",
			  "items.prefixItems: this keyword is not part of draft-07");
	assert_not_loaded(KP_JSON, DRAFT_2020 "'items': [{}]}", "items: a schema must be an object or a boolean");
	assert_not_loaded(KP_JSON, "{'pattern': '('}", "pattern: cannot compile the pattern");
	assert_not_loaded(KP_JSON, "{'type': 'int'}", "type: must be 'null', 'boolean'");
	assert_not_loaded(KP_JSON, "{'required': true}", "required: must be an array");
	assert_not_loaded(KP_JSON, "{'$ref': 'a.json'}", "the referenced document 'a.json' was not found");
	assert_not_loaded(KP_JSON, "{'$ref': '#/definitions/a'}", "subschema '#/definitions/a' was not found");
	assert_not_loaded(KP_JSON, "{\n\nx", "invalid JSON in line 3");
}

static void test_references(void **state)
{
	struct kp_schema *schema = COMPILE(KP_JSON, "{'$id': 'urn:x:order', 'items': {'$ref': 'line.json#/$defs/n'}}",
					   "line.json", "{'$defs': {'n': {'type': 'null'}}}");

	(void)state;
	assert_string_equal(fault_of(kp_type_of(schema), "[null,1]", 8),
			    "[1]: expected null, found a number (at byte 6)");
	kp_schema_free(schema);
}

/* A limit is never an accept, not even under `not`. */
static void test_limits(void **state)
{
	struct kp_schema *letters = COMPILE(KP_JSON, "{'pattern': '^([a-z]+ ?)+$'}");
	struct kp_schema *doubling = COMPILE(KP_JSON, "{'items': {'allOf': [{'$ref': '#'}, {'$ref': '#'}]}}");
	static char text[100002];

	(void)state;
	assert_fault("{'not': {'$ref': '#'}}", "1",
		     "validation stopped: the subschemas are nested too deeply (at byte 0)");
	memset(text, '[', 40);
	memset(text + 40, ']', 40);
	assert_non_null(strstr(fault_of(kp_type_of(doubling), text, 80), "takes too many steps"));
	kp_schema_free(doubling);
	memset(text, 'a', sizeof text);
	text[0] = text[sizeof text - 1] = '"';
	assert_string_equal(fault_of(kp_type_of(letters), text, sizeof text), "");
	memcpy(text + 40, "!\"", 2);
	assert_non_null(strstr(fault_of(kp_type_of(letters), text, 42), "does not match the pattern"));
	memset(text, '[', sizeof text);
	assert_non_null(strstr(fault_of(kp_type_of(letters), text, sizeof text), "2048 levels deep (at byte 2048)"));
	kp_schema_free(letters);
}

static void test_patterns_on_long_strings(void **state)
{
	static const char *const cases[][2] = {
		{"{'pattern': '^[A-Za-z0-9+/=]*$'}", ""},
		{"{'pattern': '^(?!\\\\s*$)(.|\\\\n)*$'}", ""},
		{"{'pattern': '^(?=a)[0-9]'}", "does not match the pattern"},
		{"{'not': {'pattern': '(?=[a-z]*[0-9])'}}", "takes too many steps"},
	};
	static char text[200000];

	(void)state;
	memset(text, 'a', sizeof text);
	text[0] = text[sizeof text - 1] = '"';
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct kp_schema *schema = COMPILE(KP_JSON, cases[i][0]);
		const char *fault = fault_of(kp_type_of(schema), text, sizeof text);

		assert_true(*cases[i][1] ? strstr(fault, cases[i][1]) != NULL : !*fault);
		kp_schema_free(schema);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_syntax),
		cmocka_unit_test(test_reasons),
		cmocka_unit_test(test_large_unique_array),
		cmocka_unit_test(test_what_is_not_supported_does_not_load),
		cmocka_unit_test(test_references),
		cmocka_unit_test(test_limits),
		cmocka_unit_test(test_patterns_on_long_strings),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
