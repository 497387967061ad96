/* The number of a schema, then bytes: libavro must read every accepted value to its last byte. Then the input as
 * a schema, a NUL and a value. */
#include <avro.h>

#include "lib/payload/fuzz/payload.h"
#include "lib/payload/reader.h"

FUZZ_TARGET

#define MEMORY_MAX (64u << 20)

#define NODE                                                                                                  \
	"{\"type\": \"record\", \"name\": \"Node\", \"fields\": [{\"name\": \"name\", \"type\": \"string\"}," \
	" {\"name\": \"nodes\", \"type\": {\"type\": \"array\", \"items\": \"Node\"}}]}"

static const char *const texts[] = {
	"[\"null\", \"boolean\", \"int\", \"long\", \"float\", \"double\", \"bytes\", \"string\"]",
	(NODE),
	"{\"type\": \"map\", \"values\": {\"type\": \"array\", \"items\": [\"null\", \"bytes\"]}}",
	"{\"type\": \"array\", \"items\": \"null\"}",
	"{\"type\": \"array\", \"items\": {\"type\": \"fixed\", \"name\": \"F\", \"size\": 3}}",
	"{\"type\": \"array\", \"items\": {\"type\": \"enum\", \"name\": \"E\", \"symbols\": [\"A\", \"B\"]}}",
};

enum { SCHEMAS = sizeof texts / sizeof texts[0] };

static size_t in_use;

/* libavro may take some memory for what was found to be a value, but no more. */
static void *take(void *arg, void *p, size_t old, size_t size)
{
	(void)arg;
	in_use += size - old;
	FUZZ_CHECK(in_use <= MEMORY_MAX);
	if (size == 0) {
		free(p);
		return NULL;
	}
	return realloc(p, size);
}

static void ask_libavro(avro_value_iface_t *iface, const uint8_t *p, size_t n)
{
	avro_reader_t reader = avro_reader_memory((const char *)p, (int64_t)n);
	avro_value_t value;
	char byte;

	FUZZ_CHECK(avro_generic_value_new(iface, &value) == 0);
	FUZZ_CHECK(avro_value_read(reader, &value) == 0);
	FUZZ_CHECK(avro_read(reader, &byte, 1) != 0);
	avro_value_decref(&value);
	avro_reader_free(reader);
}

static bool check(const struct kp_schema *schema, const uint8_t *p, size_t n)
{
	struct kp_type type = kp_type_of(schema);
	struct kp_fault fault;
	bool ok = kp_type_check(&type, p, n, NULL, &fault);

	FUZZ_CHECK(ok || (fault.at <= n && *fault.text));
	return ok;
}

/* The input as a writer's schema, a NUL, a reader's schema, a NUL and a value. */
static void resolve(const uint8_t *p, size_t n)
{
	struct kp_schema *schemas[2] = {NULL, NULL};
	struct kt_err err = {0};
	const uint8_t *nul;

	for (int i = 0; i < 2 && !err.code && (nul = memchr(p, 0, n)); i++) {
		schemas[i] = kp_schema_parse(KP_AVRO, (const char *)p, (size_t)(nul - p), &err);
		n -= (size_t)(nul + 1 - p);
		p = nul + 1;
	}
	if (schemas[1]) {
		struct kp_reader *reader = kp_reader_new(schemas[1]);
		struct kp_type writer = kp_type_of(schemas[0]);
		struct kp_fault fault;

		FUZZ_CHECK(kp_reader_diagnose(reader, &writer, p, n, &fault) || (fault.at <= n && *fault.text));
		kp_reader_free(reader);
	}
	kp_schema_free(schemas[0]);
	kp_schema_free(schemas[1]);
}

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	static struct kp_schema *schemas[SCHEMAS];
	static avro_value_iface_t *ifaces[SCHEMAS];
	struct kt_err err = {0};

	avro_set_allocator(take, NULL);
	for (int i = 0; i < SCHEMAS && !schemas[i]; i++) {
		avro_schema_t schema;

		FUZZ_CHECK(schemas[i] = kp_schema_parse(KP_AVRO, texts[i], strlen(texts[i]), &err));
		FUZZ_CHECK(avro_schema_from_json_length(texts[i], strlen(texts[i]), &schema) == 0);
		FUZZ_CHECK(ifaces[i] = avro_generic_class_from_schema(schema));
	}
	if (n == 0)
		return 0;
	if (check(schemas[p[0] % SCHEMAS], p + 1, n - 1))
		ask_libavro(ifaces[p[0] % SCHEMAS], p + 1, n - 1);
	fuzz_payload(KP_AVRO, p, n);
	resolve(p, n);
	return 0;
}
