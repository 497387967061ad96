/* A compiled schema of any format. It is immutable, so threads may share it. */
#ifndef KASSAY_PAYLOAD_SCHEMA_H
#define KASSAY_PAYLOAD_SCHEMA_H

#include "lib/payload/fault.h"
#include "lib/payload/sources.h"

enum kp_format { KP_AVRO, KP_PROTOBUF, KP_JSON, KP_FORMATS };

/* "Avro", ...; and as a registry's schemaType: "AVRO", ... */
extern const char *const kp_format_names[], *const kp_schema_types[];

struct kp_schema {
	enum kp_format format;
	struct kp_sources sources;
	bool transforms_fields; /* a registry's rule, such as encryption, changes fields before they are written */
	/* One of these. */
	const struct kp_avro *avro;
	const struct kp_proto_message *proto; /* the file */
	struct kp_json_schema *json;
};

/* Takes the sources, whatever the result. NULL on error. */
struct kp_schema *kp_schema_new(enum kp_format format, struct kp_sources *sources, struct kt_err *err);
/* A schema without references. */
struct kp_schema *kp_schema_parse(enum kp_format format, const char *text, size_t n, struct kt_err *err);
void kp_schema_free(struct kp_schema *schema);

/* What a payload is checked against. */
struct kp_type {
	const struct kp_schema *schema;
	const struct kp_proto_message *message; /* of a Protobuf schema */
	bool strict;				/* Protobuf: reject unknown fields and wrong wire types */
	bool logical;				/* Avro: reject what a logical type's conversion fails on */
	bool portable;				/* JSON: reject valid text that common parsers do not read */
	bool tolerant;				/* Avro: accept what is KP_ODD */
	bool framed;				/* registry serializers write the Avro type "bytes" without a length */
};

/* The type of a schema; for Protobuf, its first message, or the file if it has none. */
struct kp_type kp_type_of(const struct kp_schema *schema);
/* The name that the record name strategies use: an Avro or Protobuf full name, or a JSON Schema's title; may be "". */
const char *kp_type_name(const struct kp_type *type);
/* p is not NULL. visitor may be NULL, and is not called for JSON. */
bool kp_type_check(const struct kp_type *type, const uint8_t *p, size_t n, struct kp_visitor *visitor,
		   struct kp_fault *fault);
/* kp_type_check(), which also settles what a fault means for a consumer: it reads on after a fault that a deserializer
 * would accept, and reports a later one that it would not. */
bool kp_type_diagnose(const struct kp_type *type, const uint8_t *p, size_t n, struct kp_fault *fault);

#endif
