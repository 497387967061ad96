#include "lib/payload/schema.h"

#include <stdlib.h>

#include "lib/payload/avro.h"
#include "lib/payload/json.h"
#include "lib/payload/json_schema.h"
#include "lib/payload/protobuf.h"

const char *const kp_format_names[] = {"Avro", "Protobuf", "JSON Schema", NULL};
const char *const kp_schema_types[] = {"AVRO", "PROTOBUF", "JSON", NULL};

struct kp_schema *kp_schema_new(enum kp_format format, struct kp_sources *sources, struct kt_err *err)
{
	struct kp_schema *schema = sources->first && !err->code ? calloc(1, sizeof *schema) : NULL;

	if (!schema) {
		kt_fail(err, KT_ENOMEM, "out of memory");
		kw_arena_fini(&sources->arena);
		return NULL;
	}
	schema->format = format;
	schema->sources = *sources;
	schema->sources.arena.limit = KP_COMPILED_MAX;
	if (format == KP_AVRO)
		schema->avro = kp_avro_compile(&schema->sources, err);
	else if (format == KP_PROTOBUF)
		schema->proto = kp_proto_compile(&schema->sources, err);
	else
		schema->json = kp_json_schema_compile(&schema->sources, err);
	schema->sources.load = NULL;
	if (schema->avro || schema->proto || schema->json)
		return schema;
	if (schema->sources.arena.failed) {
		kt_err_init(err);
		kt_fail(err, KT_ELIMIT, "the schema needs more than %d MiB of memory", KP_COMPILED_MAX >> 20);
	}
	kp_schema_free(schema);
	return NULL;
}

struct kp_schema *kp_schema_parse(enum kp_format format, const char *text, size_t n, struct kt_err *err)
{
	struct kp_sources sources = {0};

	kp_sources_add(&sources, "", text, n, err);
	return kp_schema_new(format, &sources, err);
}

void kp_schema_free(struct kp_schema *schema)
{
	if (!schema)
		return;
	kp_json_schema_free(schema->json);
	kw_arena_fini(&schema->sources.arena);
	free(schema);
}

struct kp_type kp_type_of(const struct kp_schema *schema)
{
	return (struct kp_type){.schema = schema,
				.message = schema->proto && schema->proto->nnested ? schema->proto->nested[0]
										   : schema->proto};
}

const char *kp_type_name(const struct kp_type *type)
{
	const struct kp_schema *schema = type->schema;

	if (schema->json)
		return kp_json_schema_title(schema->json) ? kp_json_schema_title(schema->json) : "";
	return schema->avro ? schema->avro->name : type->message->name;
}

bool kp_type_check(const struct kp_type *type, const uint8_t *p, size_t n, struct kp_visitor *visitor,
		   struct kp_fault *fault)
{
	const struct kp_schema *schema = type->schema;

	if (schema->json)
		return kp_json_schema_check(schema->json, p, n, fault) &&
		       (!type->portable || kp_json_check_portable(p, n, fault));
	if (schema->proto)
		return kp_proto_check(type->message, type->strict, p, n, visitor, fault);
	if (!type->framed || schema->avro->kind != KP_AVRO_BYTES)
		return kp_avro_check(schema->avro,
				     (type->logical ? KP_AVRO_LOGICAL : 0U) | (type->tolerant ? KP_AVRO_TOLERANT : 0U),
				     p, n, visitor, fault);
	if (visitor)
		visitor->visit(visitor, &(struct kp_event){.kind = KP_BYTES, .p = p, .n = n});
	return true;
}

/* Whether the payload is well formed if the contents of its fields do not count. */
static bool has_structure(struct kp_type type, const uint8_t *p, size_t n)
{
	type.logical = false;
	return type.schema->json ? kp_json_check(p, n, NULL) : kp_type_check(&type, p, n, NULL, &(struct kp_fault){0});
}

static bool is_of_type(const void *type, const uint8_t *p, size_t n)
{
	return kp_type_check(type, p, n, NULL, &(struct kp_fault){0});
}

bool kp_type_diagnose(const struct kp_type *type, const uint8_t *p, size_t n, struct kp_fault *fault)
{
	struct kp_type lenient;

	if (kp_type_check(type, p, n, NULL, fault))
		return true;
	lenient = *type;
	lenient.tolerant = true;
	lenient.strict = false;
	if (fault->cause == KP_ODD || fault->cause == KP_POLICY)
		kp_type_check(&lenient, p, n, NULL, fault);
	if (fault->cause == KP_UNREADABLE && type->schema->transforms_fields && has_structure(lenient, p, n))
		fault->cause = KP_UNDECIDED;
	if (!type->schema->json)
		kp_blame_line_ending(p, n, is_of_type, type, fault);
	return false;
}
