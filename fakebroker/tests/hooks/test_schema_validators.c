/* The built-in validators that know schemas. */
#include "fakebroker/tests/support/judged.h"

#include "lib/text/base64.h"

#define SCHEMAS "fixtures/schemas/"

/* ---- AvroSchema ---- */

static struct kw_bytes hex(const char *text)
{
	static uint8_t bytes[256];

	return (struct kw_bytes){bytes, (int32_t)kt_hex_decode(text, strlen(text), bytes)};
}

#define PAYMENT "0e" "d00f" "00"                  /* order 7, 1000 cents, no note */
#define ORDER "02" "026b" "00" "01" "00" "00" "deadbeef"

static const char *judge_hex(const char *classes, const struct setting *settings, const char *text)
{
	struct kw_record record = {.key = {NULL, -1}, .value = hex(text)};

	return judge(classes, settings, &record);
}

static void test_avro_schema(void **state)
{
	static const struct setting one[] = {{"record.validator.AvroSchema.schemas", SCHEMAS "payment.avsc"}, {0}};
	static const struct setting two[] = {
		{"record.validator.AvroSchema.schemas", SCHEMAS "order.avsc, " SCHEMAS "payment.avsc"}, {0},
	};
	static const struct setting none[] = {{"record.validator.AvroSchema.schemas", SCHEMAS "none.avsc"}, {0}};
	static const struct setting text[] = {{"record.validator.AvroSchema.schemas", SCHEMAS "allowed.txt"}, {0}};
	static const struct setting hole[] = {{"record.validator.AvroSchema.schemas", SCHEMAS "order.avsc,"}, {0}};

	(void)state;
	assert_null(judge_hex("AvroSchema", one, PAYMENT));
	assert_string_equal(judge_hex("AvroSchema", one, ORDER),
			    "AvroSchema: the value does not match the schema shop.Payment: note: the union has no "
			    "branch with index -54 (at byte 2)");
	assert_null(judge_hex("AvroSchema", two, PAYMENT));
	assert_null(judge_hex("AvroSchema", two, ORDER));
	assert_string_equal(judge_hex("AvroSchema", two, "0e"),
			    "AvroSchema: the value matches none of the 2 schemas; the error for the last schema "
			    "(shop.Payment) is: cents: the "
			    "data ends inside a varint (at byte 1)");
	assert_refused("AvroSchema", none, KT_EPLUGIN,
		       "validator AvroSchema: fixtures/schemas/none.avsc: cannot be opened: No such file or directory");
	assert_refused("AvroSchema", text, KT_EPLUGIN, "validator AvroSchema: fixtures/schemas/allowed.txt: cannot "
		       "load the Avro schema: invalid JSON in line 1: expected a value");
	assert_refused("AvroSchema", hole, KT_EPLUGIN,
		       "validator AvroSchema: option 'schemas' has an entry that is empty");
	assert_refused("AvroSchema", NULL, KT_EPLUGIN,
		       "validator AvroSchema: option 'schemas' is not set: it must be a non-empty string");
}

/* ---- SchemaId ---- */

static void test_schema_id(void **state)
{
	static const struct setting list[] = {{"record.validator.SchemaId.ids", "7, 4294967295"}, {0}};
	static const struct setting file[] = {
		{"record.validator.SchemaId.ids.file", SCHEMAS "allowed.txt"},
		{"record.validator.SchemaId.ids", "9"}, {0},
	};
	static const struct setting odd[] = {{"record.validator.SchemaId.ids", "7,x"}, {0}};
	static const struct setting large[] = {{"record.validator.SchemaId.ids", "4294967296"}, {0}};
	static const struct {
		const char *hex, *text;
	} cases[] = {
		{"0000000007", NULL},
		{"00ffffffff" "61", NULL},
		{"0000000008", "SchemaId: the value has schema id 8, which is not allowed"},
		{"7b22613a7d", "SchemaId: the value has no schema id: unknown magic byte 0x7b; the data is plain text "
			       "(at byte 0)"},
		{"00000000", "SchemaId: the value is too short for a schema id (at byte 4)"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		const char *text = judge_hex("SchemaId", list, cases[i].hex);

		assert_int_equal(!text, !cases[i].text);
		if (text)
			assert_string_equal(text, cases[i].text);
	}
	assert_null(judge_hex("SchemaId", file, "0000000001"));
	assert_null(judge_hex("SchemaId", file, "0000000002"));
	assert_null(judge_hex("SchemaId", file, "0000000009"));
	assert_non_null(judge_hex("SchemaId", file, "0000000003"));
	assert_refused("SchemaId", NULL, KT_EPLUGIN,
		       "validator SchemaId: one of the options 'ids', 'ids.file' and 'guids' must be set");
	assert_refused("SchemaId", odd, KT_EPLUGIN, "validator SchemaId: 'x' is not a schema id");
	assert_refused("SchemaId", large, KT_EPLUGIN, "validator SchemaId: '4294967296' is not a schema id");
}

/* ---- PayloadSchema ---- */

static void assert_payloads(const char *schemas)
{
	const struct setting settings[] = {{"record.validator.PayloadSchema.schemas", schemas}, {0}};
	static const struct {
		const char *hex, *text;
	} cases[] = {
		{"0000000001" ORDER, NULL},
		{"0000000002" PAYMENT, NULL},
		{"0000000003" "7b7d", NULL},
		{"0000000004" "7b7d", "PayloadSchema: the value has the unknown schema id 4 (at byte 1)"},
		{"0000000002" PAYMENT "00", "PayloadSchema: the value does not match schema 2 (Avro shop.Payment): "
					    "1 byte is left over after the end of the value (at byte 9)"},
		{"0000000002", "PayloadSchema: the value does not match schema 2 (Avro shop.Payment): order: the "
			       "data ends inside a varint (at byte 5)"},
		{"0000000003" "5b5d", "PayloadSchema: the value does not match schema 3 (JSON Schema Refund): "
				      "expected an object, found an array (at byte 5)"},
		{"0000000003", "PayloadSchema: the value does not match schema 3 (JSON Schema Refund): expected a "
			       "value, but the text ends (at byte 5)"},
		{"00000000", "PayloadSchema: the value is too short for a schema id (at byte 4)"},
		{"0100000001", "PayloadSchema: the value has the magic byte 0x01, but is too short for a schema GUID "
			       "(at byte 5)"},
	};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		const char *text = judge_hex("PayloadSchema", settings, cases[i].hex);

		if (cases[i].text && text)
			assert_string_equal(text, cases[i].text);
		assert_int_equal(!text, !cases[i].text);
	}
}

static void test_payload_schema(void **state)
{
	(void)state;
	assert_payloads(SCHEMAS "registry");
	assert_payloads(SCHEMAS "list.txt");
}

/* A file with this text, and what PayloadSchema says of it. */
static void assert_list(const char *text, const char *wanted)
{
	char path[] = "/tmp/kassay-schemas-XXXXXX", reason[1024];
	struct kp_folder folder = {0};
	struct kt_err err = {0};
	int fd = mkstemp(path);

	assert_true(fd >= 0);
	assert_int_equal(write(fd, text, strlen(text)), strlen(text));
	close(fd);
	assert_true(kp_folder_read(&folder, path, NULL, &err) < 0);
	kp_folder_fini(&folder);
	unlink(path);
	if (!strstr(kt_err_line(&err, reason, sizeof reason), wanted))
		fail_msg("%s: '%s', not '%s'", text, reason, wanted);
}

static void test_bad_lists_of_schemas(void **state)
{
	char cwd[2048], text[4400];

	(void)state;
	assert_non_null(getcwd(cwd, sizeof cwd));
	snprintf(text, sizeof text, "1 = %s/" SCHEMAS "order.avsc\n1=%s/" SCHEMAS "registry/3.json\n", cwd, cwd);
	assert_list(text, " defines the schema id 1 twice");
	assert_list("# nothing\n\n", " contains no schema");
	assert_list("1\n", "the line that begins with '1' must be 'ID = FILE', where ID is a number or a GUID");
	assert_list("one = x.avsc\n", "the line that begins with 'one' must be 'ID = FILE', where ID is a number or "
				      "a GUID");
	assert_list("1 = x.xsd\n", "x.xsd: the file name must end with .avsc, .json, .proto or .desc");
	assert_list("1 = none.avsc\n", "none.avsc: cannot be opened: No such file or directory");
}

static void test_registry_serializers(void **state)
{
	static const struct setting bytes[] = {
		{"record.validator.PayloadSchema.schemas", "fakebroker/tests/data/schemas_bytes"}, {0}};
	static const struct setting protobuf[] = {
		{"record.validator.PayloadSchema.schemas", "fakebroker/tests/data/schemas_protobuf"}, {0}};
	static const struct setting guids[] = {
		{"record.validator.SchemaId.guids", "ab000000-0000-0000-0000-000000000007"}, {0}};
	static const struct setting short_guid[] = {{"record.validator.SchemaId.guids", "ab"}, {0}};
	uint8_t id[17] = {1, 0xab, [16] = 7};
	struct kw_header header = {kw_str("__value_schema_id"), {id, sizeof id}};
	struct kw_record record = {.value = {(const uint8_t *)"\0\0\0\0\1hello", 10}, .headers = &header};

	(void)state;
	assert_null(judge("PayloadSchema", bytes, &record));
	assert_null(judge_hex("PayloadSchema", protobuf, "0000000002" "00"));
	assert_non_null(judge("SchemaId", guids, &record));
	record.nheaders = 1;
	assert_null(judge("SchemaId", guids, &record));
	/* A message of default values has no bytes. */
	record.value.n = 0;
	assert_null(judge("SchemaId", guids, &record));
	/* The header decides, even if no GUID is configured. */
	record.value = (struct kw_bytes){(const uint8_t *)"\0\0\0\0\2\0", 6};
	assert_non_null(judge("PayloadSchema", protobuf, &record));
	assert_non_null(judge("SchemaId", (struct setting[]){{"record.validator.SchemaId.ids", "2"}, {0}}, &record));
	assert_non_null(judge("PayloadSchema", bytes, &record));
	record.value = (struct kw_bytes){(const uint8_t *)"\4hi", 3};
	assert_null(judge("PayloadSchema", bytes, &record));
	id[16]++;
	assert_string_equal(judge("PayloadSchema", bytes, &record),
			    "PayloadSchema: the value has the unknown schema id ab000000-0000-0000-0000-000000000008 "
			    "(in the record header)");
	assert_non_null(judge("SchemaId", guids, &record));
	assert_refused("SchemaId", short_guid, KT_EPLUGIN, "validator SchemaId: 'ab' is not a schema GUID");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_registry_serializers),
		cmocka_unit_test(test_avro_schema),
		cmocka_unit_test(test_schema_id),
		cmocka_unit_test(test_payload_schema),
		cmocka_unit_test(test_bad_lists_of_schemas),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
