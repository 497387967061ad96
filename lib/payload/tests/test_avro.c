/* Avro schemas and values. libavro must read what is accepted. */
#include "lib/payload/tests/support.h"

#include <avro.h>

struct row {
	const char *schema, *hex;
	const char *fault; /* empty if it is a value */
};

#define NODE "{'type': 'record', 'name': 'Node', 'fields': [{'name': 'next', 'type': ['null', 'Node']}]}"
#define PAIR                                                                                               \
	"{'type': 'record', 'name': 'Pair', 'namespace': 'a.b', 'fields': [{'name': 'x', 'type': 'int'}, " \
	"{'name': 'ys', 'type': {'type': 'array', 'items': {'type': 'map', 'values': 'string'}}}]}"

static const struct row rows[] = {
	{"'null'", "", ""},
	{"'null'", "00", "1 byte is left over after the end of the value (at byte 0)"},
	{"'boolean'", "01", ""},
	{"'boolean'", "02", "a boolean is 0x02, but must be 0 or 1 (at byte 0)"},
	{"'boolean'", "", "the data ends after 0 of 1 bytes (at byte 0)"},
	{"'int'", "feffffff0f", ""},
	{"'int'", "8080808010", "the value does not fit into a 32-bit Avro int (at byte 0)"},
	{"'int'", "80", "the data ends inside a varint (at byte 0)"},
	{"'long'", "ffffffffffffffffff01", ""},
	{"'long'", "ffffffffffffffffffff01", "a varint is longer than 10 bytes (at byte 0)"},
	{"'float'", "0000803f", ""},
	{"'float'", "000080", "the data ends after 3 of 4 bytes (at byte 0)"},
	{"'double'", "000000000000f03f", ""},
	{"'bytes'", "0400ff", ""},
	{"'bytes'", "0600ff", "the data ends after 2 of 3 bytes (at byte 0)"},
	{"'bytes'", "01", "the length -1 is negative (at byte 0)"},
	{"'bytes'", "feffffffffffffffff01", "the data ends after 0 of 9223372036854775807 bytes (at byte 0)"},
	{"'string'", "06e282ac", ""},
	{"'string'", "0461ff", "the string is not UTF-8 (at byte 2)"},
	{"'string'", "0261 62", "1 byte is left over after the end of the value (at byte 2)"},
	{"{'type': 'fixed', 'name': 'F', 'size': 3}", "010203", ""},
	{"{'type': 'fixed', 'name': 'F', 'size': 3}", "0102", "the data ends after 2 of 3 bytes (at byte 0)"},
	{"{'type': 'enum', 'name': 'E', 'symbols': ['A', 'B']}", "02", ""},
	{"{'type': 'enum', 'name': 'E', 'symbols': ['A', 'B']}", "04",
	 "the enum has no symbol with index 2 (at byte 0)"},
	{"{'type': 'enum', 'name': 'E', 'symbols': ['A', 'B']}", "01",
	 "the enum has no symbol with index -1 (at byte 0)"},
	/* 2^32 is no other name for 0. */
	{"['null', 'int']", "8080808020", "the union has no branch with index 4294967296 (at byte 0)"},
	{"['null', 'int']", "0206", ""},
	{"['null', 'int']", "04", "the union has no branch with index 2 (at byte 0)"},
	{"{'type': 'array', 'items': 'int'}", "00", ""},
	{"{'type': 'array', 'items': 'int'}", "0402 0400", ""},
	{"{'type': 'array', 'items': 'int'}", "0402 04 020600", ""},
	{"{'type': 'array', 'items': 'int'}", "0304 0204 00", ""},
	{"{'type': 'array', 'items': 'int'}", "0306 0204 00",
	 "a block of array or map items declares 3 bytes, but its items take 2 (at byte 4)"},
	{"{'type': 'array', 'items': 'int'}", "0364 0204 00",
	 "a block of array or map items has an invalid size (at byte 0)"},
	{"{'type': 'array', 'items': 'int'}", "ffffffffffffffffff01 00",
	 "a block of array or map items has an invalid size (at byte 0)"},
	{"{'type': 'array', 'items': 'int'}", "0402", "[1]: the data ends inside a varint (at byte 2)"},
	{"{'type': 'array', 'items': 'null'}", "d00f 00", ""},
	{"{'type': 'array', 'items': 'null'}", "feffffffffffffffff01 00",
	 "[65547]: the array or map declares too many items for the size of the data (at byte 10)"},
	{"{'type': 'map', 'values': 'boolean'}", "02 0261 01 00", ""},
	{"{'type': 'map', 'values': 'boolean'}", "02 02ff 01 00", "[0]: the string is not UTF-8 (at byte 2)"},
	{NODE, "0202 00", ""},
	{NODE, "0202 04", "next.next.next: the union has no branch with index 2 (at byte 2)"},
	{PAIR, "0202 02 026b 0476 7700 00", ""},
	{PAIR, "0202 02 026b 0a76 7700 00", "ys[0][0]: the data ends after 4 of 5 bytes (at byte 5)"},
};

/* libavro's answer: the bytes left over, or -1. */
static long ask_libavro(const char *text, const uint8_t *p, size_t n)
{
	avro_reader_t reader = avro_reader_memory((const char *)p, (int64_t)n);
	avro_value_iface_t *iface;
	avro_schema_t schema;
	avro_value_t value;
	const char *json = quoted(text);
	size_t left = 0;
	long rc = -1;

	assert_int_equal(avro_schema_from_json_length(json, strlen(json), &schema), 0);
	iface = avro_generic_class_from_schema(schema);
	assert_int_equal(avro_generic_value_new(iface, &value), 0);
	if (avro_value_read(reader, &value) == 0) {
		char byte;

		while (avro_read(reader, &byte, 1) == 0)
			left++;
		rc = (long)left;
	}
	avro_value_decref(&value);
	avro_value_iface_decref(iface);
	avro_schema_decref(schema);
	avro_reader_free(reader);
	return rc;
}

static void test_values(void **state)
{
	(void)state;
	for (size_t i = 0; i < COUNT(rows); i++) {
		struct kp_schema *schema = COMPILE(KP_AVRO, rows[i].schema);
		struct kw_slice bytes = from_hex(rows[i].hex);

		assert_string_equal(fault_of(kp_type_of(schema), bytes.p, bytes.n), rows[i].fault);
		if (!*rows[i].fault)
			assert_int_equal(ask_libavro(rows[i].schema, bytes.p, bytes.n), 0);
		for (size_t n = 0; !*rows[i].fault && n < bytes.n; n++)
			assert_string_not_equal(fault_of(kp_type_of(schema), bytes.p, n), "");
		kp_schema_free(schema);
	}
}

static void test_schemas_that_java_reads(void **state)
{
	static const char *const cases[][3] = {
		{"// owner\n{'type': 'error', /* ' */ 'name': 'E', 'doc': 'http://x', 'fields': ["
		 "{'name': 'a', 'type': 'bytes', 'default': '\\u0000'},"
		 "{'name': 'b', 'type': 'float', 'default': 100000000000000000000},"
		 "{'name': 'c', 'type': {'type': 'fixed', 'name': 'F', 'size': 2}}]}",
		 "00 00000000 0000", "E"},
		{"{'type': 'record', 'name': 'R', 'namespace': 'n', 'fields': ["
		 "{'name': 'a', 'type': {'type': 'enum', 'name': 'E', 'namespace': '', 'symbols': ['A']}},"
		 "{'name': 'b', 'type': 'E'}]}",
		 "0000", "n.R"},
		{"['null', {'type': 'enum', 'name': 'E', 'symbols': []}]", "00", "union"},
		{"{'type': 'long', 'logicalType': 'timestamp-millis'}", "02", "long"},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct kp_schema *schema = COMPILE(KP_AVRO, cases[i][0]);
		struct kp_type type = kp_type_of(schema);

		assert_string_equal(fault_of_hex(type, cases[i][1]), "");
		assert_string_equal(kp_type_name(&type), cases[i][2]);
		kp_schema_free(schema);
	}
}

static void test_schema_errors(void **state)
{
	(void)state;
	assert_not_loaded(KP_AVRO, "{'type': 'fixed', 'name': 'F', 'size': '4'}",
			  "an integer from 0 to 2147483647, without quotes");
	assert_not_loaded(KP_AVRO, "{\n'type': 'int',}", "invalid JSON in line 2: expected a member name");
	assert_not_loaded(KP_AVRO, "['null', 'Money']", "the type 'Money' in the schema is not defined");
	assert_not_loaded(KP_AVRO, "[" NODE "," NODE "]", "the type 'Node' is defined twice");
	assert_not_loaded(KP_AVRO, "{'type': 'record', 'name': 'R', 'fields': [{'name': 'a'}]}",
			  "the field 'a' in R has no type");
}

/* A reference need not be named after its type, and may come before or after those that it needs. */
static void test_references(void **state)
{
	struct kp_schema *schema =
		COMPILE(KP_AVRO, "['null', 'x.Line']", "line",
			"{'type': 'record', 'name': 'x.Line', 'fields': [{'name': 'unit', 'type': 'Unit'}]}", "x.Unit",
			"{'type': 'enum', 'name': 'x.Unit', 'symbols': ['KG']}");

	(void)state;
	assert_string_equal(fault_of_hex(kp_type_of(schema), "0200"), "");
	assert_string_equal(fault_of_hex(kp_type_of(schema), "0202"),
			    "unit: the enum has no symbol with index 1 (at byte 1)");
	kp_schema_free(schema);
}

static void test_limits(void **state)
{
	struct kp_schema *list = COMPILE(KP_AVRO, NODE);
	struct kp_schema *endless =
		COMPILE(KP_AVRO, "{'type': 'record', 'name': 'R', 'fields': [{'name': 'r', 'type': 'R'}]}");
	char doubling[4096] = "'null'", inner[4096];
	uint8_t bytes[1000];

	(void)state;
	memset(bytes, 2, sizeof bytes);
	assert_non_null(strstr(fault_of(kp_type_of(list), bytes, sizeof bytes), "1000 levels deep (at byte 500)"));
	bytes[499] = 0;
	assert_string_equal(fault_of(kp_type_of(list), bytes, 500), "");
	assert_non_null(strstr(fault_of(kp_type_of(endless), bytes, 1), "1000 levels deep (at byte 0)"));
	kp_schema_free(list);
	kp_schema_free(endless);
	/* 2^40 fields in no bytes. */
	for (int i = 0; i < 40; i++) {
		memcpy(inner, doubling, sizeof inner);
		snprintf(doubling, sizeof doubling,
			 "{'type':'record','name':'R%d','fields':[{'name':'a','type':%.3900s},"
			 "{'name':'b','type':'R%d'}]}",
			 i + 1, i ? inner : "{'type':'fixed','name':'R0','size':0}", i);
	}
	endless = COMPILE(KP_AVRO, doubling);
	assert_non_null(strstr(fault_of(kp_type_of(endless), "", 0), "too many fields"));
	kp_schema_free(endless);
}

static void test_logical_types(void **state)
{
	/* The type, the logical type, the last valid value and an invalid one. */
	static const char *const cases[][4] = {
		{"int", "date", "c082e602", "c282e602"},
		{"int", "date", "f3e457", "f5e457"},
		{"int", "time-millis", "feefb252", "80f0b252"},
		{"long", "time-micros", "00", "01"},
		{"long", "timestamp-millis", "feeffea1fa9d73", "80f0fea1fa9d73"},
		{"bytes", "decimal', 'precision': 4, 'x': '", "0200", "00"},
		{"string", "uuid", "4831323365343536372d453839622d313264332d613435362d343236363134313734303030", "00"},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		char text[200];
		struct kp_schema *schema;
		struct kp_type type;

		snprintf(text, sizeof text, "{'type': '%s', 'logicalType': '%s'}", cases[i][0], cases[i][1]);
		type = kp_type_of(schema = COMPILE(KP_AVRO, text));
		assert_string_equal(fault_of_hex(type, cases[i][3]), "");
		type.logical = true;
		assert_string_equal(fault_of_hex(type, cases[i][2]), "");
		assert_non_null(strstr(fault_of_hex(type, cases[i][3]), "the value of the logical type"));
		kp_schema_free(schema);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_values),	      cmocka_unit_test(test_schemas_that_java_reads),
		cmocka_unit_test(test_schema_errors), cmocka_unit_test(test_references),
		cmocka_unit_test(test_limits),	      cmocka_unit_test(test_logical_types),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
