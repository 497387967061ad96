/* Avro schemas, and the check that bytes are one value of a schema (Avro 1.12 specification, binary encoding).
 *
 * libavro is not used. It rejects schemas that Java accepts and has no references. Its readers allocate whatever a
 * length says, recurse without a limit, and cut the indexes of unions and enums to 32 bits.
 */
#ifndef KASSAY_PAYLOAD_AVRO_H
#define KASSAY_PAYLOAD_AVRO_H

#include "lib/payload/fault.h"
#include "lib/payload/sources.h"

enum { KP_AVRO_DEPTH = 1000 };
/* Items may take no bytes, so their number is limited to this plus the size of the payload. */
enum { KP_AVRO_ITEMS = 65536 };

/* The primitive types come first. */
enum kp_avro_kind {
	KP_AVRO_NULL,
	KP_AVRO_BOOLEAN,
	KP_AVRO_INT,
	KP_AVRO_LONG,
	KP_AVRO_FLOAT,
	KP_AVRO_DOUBLE,
	KP_AVRO_BYTES,
	KP_AVRO_STRING,
	KP_AVRO_RECORD,
	KP_AVRO_ENUM,
	KP_AVRO_FIXED,
	KP_AVRO_ARRAY,
	KP_AVRO_MAP,
	KP_AVRO_UNION,
	KP_AVRO_MISMATCH, /* only from kp_avro_resolve(): no value is readable, and `name` says why */
};

/* A field, a branch of a union (no name) or a symbol (no type, unless it is a mismatch). */
struct kp_avro_member {
	const char *name;
	const struct kp_avro *type;
	const char **aliases; /* ends with NULL; may be NULL */
	bool has_default;
};

/* A logical type whose conversion fails on some values of the underlying type. */
struct kp_avro_logical {
	const char *name;
	int64_t min, max;  /* of an int or a long; of the size of bytes */
	const char *fault; /* for a value outside them, or a string that is not a UUID */
};

struct kp_avro {
	enum kp_avro_kind kind;
	const char *name; /* the full name, or that of the kind: "shop.Order", "string" */
	int64_t n;	  /* members; the bytes of a fixed */
	struct kp_avro_member *members;
	const struct kp_avro *items;	/* of an array or a map */
	struct kp_avro_logical logical; /* its name is NULL if there is nothing to check */
	const char **aliases;		/* full names; ends with NULL; may be NULL */
	bool has_default;		/* of an enum */
};

/* Compiles the first source. Comments are allowed; default values are not checked. A name that it does not
 * define is looked up in the other sources. NULL on error. */
const struct kp_avro *kp_avro_compile(struct kp_sources *sources, struct kt_err *err);

/* The writer's type as a consumer with the reader's type sees it: kp_avro_check() fails on the values that the consumer
 * cannot read. With a NULL reader, only the structure counts. The result refers to both types. NULL if the arena is
 * full or the types are nested too deeply. */
const struct kp_avro *kp_avro_resolve(const struct kp_avro *writer, const struct kp_avro *reader,
				      struct kw_arena *arena);

enum {
	KP_AVRO_LOGICAL = 1,  /* check logical types too */
	KP_AVRO_TOLERANT = 2, /* accept the faults that are KP_ODD, which Java's and Python's decoders read */
};

/* Allocates nothing. p is not NULL; visitor may be. */
bool kp_avro_check(const struct kp_avro *type, unsigned flags, const uint8_t *p, size_t n, struct kp_visitor *visitor,
		   struct kp_fault *fault);

#endif
