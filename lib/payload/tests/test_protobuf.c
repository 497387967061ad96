/* Protobuf schemas, messages and message indexes. The verdicts are those of protobuf-java; see make check-payloads. */
#include "lib/payload/tests/support.h"

#include "lib/payload/framing.h"

#define ORDER                                                                                                          \
	"syntax = 'proto3'; package shop; import 'google/protobuf/timestamp.proto'; import 'google/type/money.proto';" \
	"message Order { string id = 1 [(confluent.field_meta) = {doc: 'x'}]; repeated Line lines = 2;"                \
	"map<string, int32> tags = 3; repeated fixed32 codes = 4; google.protobuf.Timestamp at = 5;"                   \
	"google.type.Money total = 6; Order next = 7; State state = 1000;"                                             \
	"message Line { string sku = 1; } message Note { int32 n = 1; }"                                               \
	"enum State { option allow_alias = true; NEW = 0; OPEN = 0; } } message Other {}"
#define OLD                                                                                                       \
	"message Old { optional Pair pair = 1; repeated Pair pairs = 2; oneof o { Pair one = 3; int32 two = 4; }" \
	"map<int32, Pair> by_id = 8;"                                                                             \
	"optional string text = 5; optional Flag flag = 6; optional group G = 7 { required int32 g = 1; } }"      \
	"message Pair { required int32 a = 1; required int32 b = 2; }"                                            \
	"message Flag { required E e = 1; enum E { ON = 1; } }"

struct row {
	const char *hex, *fault;
};

static void assert_rows(const char *text, bool strict, const struct row *rows, size_t n)
{
	struct kp_schema *schema = COMPILE(KP_PROTOBUF, text);
	struct kp_type type = kp_type_of(schema);

	type.strict = strict;
	for (size_t i = 0; i < n; i++)
		assert_string_equal(fault_of_hex(type, rows[i].hex), rows[i].fault);
	kp_schema_free(schema);
}

static void test_proto3(void **state)
{
	static const struct row rows[] = {
		{"", ""},
		{"0a0161 12030a0162 1a050a016b1001 220401000000 2501000000 c03e07", ""},
		{"6869 0801 5b08015c", ""},
		{"1200 12030a01ff", "lines[1].sku: the string is not UTF-8 (at byte 6)"},
		{"1a050a03eda080", "tags[0].key: the string is not UTF-8 (at byte 4)"},
		{"0a0561", "id: the data ends after 1 of 5 bytes (at byte 1)"},
		{"2203010000", "codes[0]: the data ends after 3 of 4 bytes (at byte 2)"},
		{"2a020880", "at.seconds: the data ends inside a varint (at byte 3)"},
		{"c03e ffffffffffffffffffff01", "state: a varint is longer than 10 bytes (at byte 2)"},
		{"0000", "a tag has the invalid field number 0 (at byte 0)"},
		{"0e", "id: a tag has the invalid wire type 6 (at byte 0)"},
		{"5c", "#11: an end-group tag has no matching start-group tag (at byte 0)"},
		{"5b0801", "#11: the data ends inside a group (at byte 3)"},
	};
	static const struct row strict[] = {
		{"0a0161 220401000000", ""},
		{"6869", "#13: shop.Order has no field with this number (at byte 0)"},
		{"12020801",
		 "lines[0].sku: the wire type is varint, but the schema requires length-delimited (at byte 2)"},
	};

	(void)state;
	assert_rows(ORDER, false, rows, COUNT(rows));
	assert_rows(ORDER, true, strict, COUNT(strict));
}

static void test_required_fields_count_after_merging(void **state)
{
	static const struct row rows[] = {
		{"0a0408011001 2a01ff 32020801 3b08013c", ""},
		{"0a020801 0a021001", ""},
		{"1a020801 2001", ""},
		{"0a020801", "pair.b: the required field is missing (at byte 4)"},
		{"12020801 12021001", "pairs[0].b: the required field is missing (at byte 4)"},
		{"1a020801 2001 1a021001", "one.a: the required field is missing (at byte 10)"},
		{"32020802", "flag.e: the required field is missing (at byte 4)"},
		{"4200",
		 "by_id[0].value: the map entry has no value, but the value's type has required fields (at byte 2)"},
		{"3b3c", "g.g: the required field is missing (at byte 1)"},
	};

	(void)state;
	assert_rows(OLD, false, rows, COUNT(rows));
}

static void test_depth(void **state)
{
	struct kp_schema *schema = COMPILE(KP_PROTOBUF, ORDER);
	uint8_t bytes[2 * KP_PROTO_DEPTH + 2];

	(void)state;
	memset(bytes, 0x5b, sizeof bytes / 2);
	memset(bytes + sizeof bytes / 2, 0x5c, sizeof bytes / 2);
	assert_string_equal(fault_of(kp_type_of(schema), bytes + 1, sizeof bytes - 2), "");
	assert_non_null(strstr(fault_of(kp_type_of(schema), bytes, sizeof bytes), "more than 100 levels"));
	kp_schema_free(schema);
}

static void test_message_indexes(void **state)
{
	static const char *const cases[][3] = {
		{"00", "shop.Order", NULL},
		{"0202", "shop.Other", NULL},
		/* The map's entry type is nested type 0 for libprotobuf, and does not count for Java. */
		{"040000", "shop.Order.Line", NULL},
		{"040002", "shop.Order.Line", "shop.Order.Note"},
		{"040004", "shop.Order.Note", NULL},
		{"040006", NULL, NULL},
		{"0204", NULL, NULL},
		{"01", NULL, NULL},
		{"04", NULL, NULL},
	};
	struct kp_schema *schema = COMPILE(KP_PROTOBUF, ORDER);

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		const struct kp_proto_message *messages[2];
		struct kw_slice rest = from_hex(cases[i][0]);
		size_t n = kp_indexes_read(schema->proto, &rest, messages);

		assert_int_equal(n, !!cases[i][1] + !!cases[i][2]);
		for (size_t j = 0; j < n; j++)
			assert_string_equal(messages[j]->name, cases[i][1 + j]);
	}
	kp_schema_free(schema);
}

static void test_loading(void **state)
{
	/* A FileDescriptorProto of: syntax = "proto3"; message B { string s = 1; } */
	struct kp_schema *schema = COMPILE(KP_PROTOBUF, "syntax = 'proto3'; import 'a/b.proto'; message A { B b = 1; }",
					   "a/b.proto", "Ig4KAUISCQoBcxgBIAEoCWIGcHJvdG8z");
	char deep[2000] = "";

	(void)state;
	assert_string_equal(fault_of_hex(kp_type_of(schema), "0a030a01ff"), "b.s: the string is not UTF-8 (at byte 4)");
	kp_schema_free(schema);
	assert_not_loaded(KP_PROTOBUF, "syntax = 'proto3';\nmessage A { int32 a; }", "line 2: Missing field number");
	assert_not_loaded(KP_PROTOBUF, "import 'x.proto'; message A {}", "the import \"x.proto\" was not found");
	assert_not_loaded(KP_PROTOBUF, "message A { optional B b = 1; }", "A.b: \"B\" is not defined");
	schema = COMPILE(KP_PROTOBUF, "edition = '2023'; option features.field_presence = IMPLICIT;"
				      "message A { string s = 1; .A a = 2; }");
	assert_string_equal(fault_of_hex(kp_type_of(schema), "12030a01ff"), "a.s: the string is not UTF-8 (at byte 4)");
	kp_schema_free(schema);
	assert_not_loaded(KP_PROTOBUF,
			  "edition = '2023'; message A { A a = 1 [features.message_encoding = DELIMITED]; }",
			  "message_encoding = DELIMITED is not supported");
	assert_not_loaded(KP_PROTOBUF, "edition = '2024'; message A {}", "is not supported; use edition 2023");
	for (size_t i = 0; i < 100; i++)
		memcpy(deep + i * 10, "message A{", 10);
	assert_not_loaded(KP_PROTOBUF, deep, "nested more than 64");
}

/* libprotobuf recurses into the value of an option, and would overflow the stack on a deep one. */
static void test_options_of_a_descriptor_are_not_parsed(void **state)
{
	/* A message M, an enum E whose option has no name, and the file option (o) = {{{, which does not parse. */
	struct kw_slice bytes =
		from_hex("22030a014d2a0f0a014512050a014110001a03ba3e00420fba3e0c12050a016f100142037b7b7b");
	struct kp_sources sources = {0};
	struct kt_err err = {0};
	struct kp_schema *schema;

	(void)state;
	kp_proto_add_descriptors(&sources, (const char *)bytes.p, bytes.n, &err);
	schema = kp_schema_new(KP_PROTOBUF, &sources, &err);
	assert_string_equal(err.text, "");
	kp_schema_free(schema);
}

static void test_the_search_for_required_fields_is_bounded(void **state)
{
	static char text[100000] = "message T { repeated W w = 1; required int32 r = 2; } message W {"
				   "optional T t = 3000;";
	static uint8_t bytes[2000];
	struct kp_schema *schema;
	size_t n = strlen(text);

	(void)state;
	for (int i = 1; i <= 2000; i++)
		n += (size_t)snprintf(text + n, sizeof text - n, "optional int32 f%d = %d;", i, i);
	text[n++] = '}';
	schema = kp_schema_parse(KP_PROTOBUF, text, n, &(struct kt_err){0});
	for (size_t i = 0; i < sizeof bytes; i += 2)
		bytes[i] = 0x0a;
	assert_non_null(strstr(fault_of(kp_type_of(schema), bytes, 20), "r: the required field is missing"));
	assert_non_null(strstr(fault_of(kp_type_of(schema), bytes, sizeof bytes), "takes too many steps"));
	kp_schema_free(schema);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_proto3),
		cmocka_unit_test(test_required_fields_count_after_merging),
		cmocka_unit_test(test_depth),
		cmocka_unit_test(test_message_indexes),
		cmocka_unit_test(test_loading),
		cmocka_unit_test(test_options_of_a_descriptor_are_not_parsed),
		cmocka_unit_test(test_the_search_for_required_fields_is_bounded),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
