/* Protobuf schemas, and the check that bytes are one message.
 *
 * libprotobuf parses and links the schema in protobuf_load.cc, which copies it into the tables below. Payloads are
 * checked against the tables alone, with the verdicts of protobuf-java's DynamicMessage.
 */
#ifndef KASSAY_PAYLOAD_PROTOBUF_H
#define KASSAY_PAYLOAD_PROTOBUF_H

#include "lib/payload/fault.h"
#include "lib/payload/sources.h"

struct kt_err;

enum { KP_PROTO_DEPTH = 100, KP_PROTO_DENSE = 64 };
/* Finding a missing required field costs a step for each field of each message's type. */
enum { KP_PROTO_STEPS = 100000, KP_PROTO_STEPS_PER_BYTE = 64 };

/* As in FieldDescriptorProto. */
enum kp_proto_type {
	KP_PROTO_DOUBLE = 1,
	KP_PROTO_FLOAT,
	KP_PROTO_INT64,
	KP_PROTO_UINT64,
	KP_PROTO_INT32,
	KP_PROTO_FIXED64,
	KP_PROTO_FIXED32,
	KP_PROTO_BOOL,
	KP_PROTO_STRING,
	KP_PROTO_GROUP,
	KP_PROTO_MESSAGE,
	KP_PROTO_BYTES,
	KP_PROTO_UINT32,
	KP_PROTO_ENUM,
	KP_PROTO_SFIXED32,
	KP_PROTO_SFIXED64,
	KP_PROTO_SINT32,
	KP_PROTO_SINT64,
};

enum kp_wire_type { KP_WIRE_VARINT, KP_WIRE_I64, KP_WIRE_LEN, KP_WIRE_BEGIN_GROUP, KP_WIRE_END_GROUP, KP_WIRE_I32 };

struct kp_proto_symbol {
	const char *name;
	int32_t number;
};

struct kp_proto_enum {
	const struct kp_proto_symbol *symbols; /* by number */
	size_t n;
};

struct kp_proto_field {
	const char *name;
	uint32_t number;
	uint8_t type, wire; /* enum kp_proto_type, enum kp_wire_type */
	bool repeated, required;
	bool proto3;	       /* strings must be UTF-8, and enums are open */
	int oneof;	       /* -1 if it is in none */
	uint64_t required_bit; /* one of the message's required_bits, or 0 */
	const struct kp_proto_message *message;
	const struct kp_proto_enum *enumeration;
};

struct kp_proto_message {
	const char *name;		     /* the full name */
	const struct kp_proto_field *fields; /* by number */
	size_t nfields;
	uint8_t dense[KP_PROTO_DENSE];		/* for small numbers, 1 + the field's index, or 0 */
	uint64_t required_bits;			/* all 64 if there are as many required fields or more */
	const struct kp_proto_message **nested; /* in the order of the descriptor, with map entries */
	size_t nnested;
	const struct kp_proto_message **by_name; /* of a file: its messages at any depth, sorted by their full names */
	size_t nmessages;
	bool is_map_entry;
	bool has_required; /* at any depth */
};

/* Compiles the first source. Each source is .proto text, or a FileDescriptorProto in base64. The result stands for the
 * file: it has no fields, and its nested types are the top-level messages. NULL on error. */
const struct kp_proto_message *kp_proto_compile(struct kp_sources *sources, struct kt_err *err);
/* Adds the files of a binary FileDescriptorSet or FileDescriptorProto to empty sources, the last file first. */
int kp_proto_add_descriptors(struct kp_sources *sources, const char *p, size_t n, struct kt_err *err);

/* A source as a binary FileDescriptorProto without custom options, in the arena. Empty on error. */
struct kw_slice kp_proto_descriptor(const struct kp_source *source, struct kw_arena *arena);

/* With `strict`, unknown fields and wrong wire types are faults. p is not NULL; visitor may be. */
bool kp_proto_check(const struct kp_proto_message *message, bool strict, const uint8_t *p, size_t n,
		    struct kp_visitor *visitor, struct kp_fault *fault);

/* The message with that full or simple name, at any depth, or NULL. */
const struct kp_proto_message *kp_proto_find(const struct kp_proto_message *file, const char *name);

#endif
