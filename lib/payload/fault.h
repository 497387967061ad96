/* What the checks of all payload formats share: the fault that they report, and the visitor that they can call. */
#ifndef KASSAY_PAYLOAD_FAULT_H
#define KASSAY_PAYLOAD_FAULT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/text/utf8.h"

/* What a rejection means for a consumer. A validator rejects all of these; scan and inspect tell them apart. */
enum kp_cause {
	KP_UNREADABLE,	    /* a common deserializer fails */
	KP_UNDECIDED,	    /* the check reached one of its limits, or the result depends on the consumer */
	KP_ODD,		    /* deserializers read it */
	KP_UNKNOWN_ID,	    /* the schema was not found, for which the source of the schemas may be to blame */
	KP_FOREIGN_FRAMING, /* the same, for an id of AWS Glue or Apicurio */
	KP_POLICY,	    /* it breaks a rule that the user has asked for */
	KP_OUTLIER,	    /* it lacks the format of most other records */
	KP_INCOMPATIBLE,    /* it is intact, but the consumer's own schema cannot read it */
};

/* The first fault of a payload. A check that passes does not write to it. */
struct kp_fault {
	enum kp_cause cause;
	size_t at;	/* byte offset in the payload */
	char path[200]; /* "items[3].sku"; empty for the payload as a whole */
	char text[280]; /* never quotes a string of the payload */
};

/* One step from the root of a value down to a part of it. Steps live on the stack of the check. */
struct kp_path {
	const struct kp_path *up; /* NULL at the root */
	const char *field;	  /* may be NULL */
	int64_t index;		  /* -1 if there is none */
};

/* Fills the fault, as KP_UNREADABLE, and returns false. path may be NULL. */
bool kp_fail(struct kp_fault *fault, const struct kp_path *path, size_t at, const char *fmt, ...)
	__attribute__((format(printf, 4, 5), cold));
/* The same with another cause. */
#define KP_FAIL_AS(cause_, fault, ...) (kp_fail(fault, __VA_ARGS__), (fault)->cause = (cause_), false)
/* Writes "path: text (at byte N)", where N counts from `base`. Returns out. */
const char *kp_fault_line(const struct kp_fault *fault, size_t base, char *out, size_t size);

typedef bool kp_payload_test(const void *arg, const uint8_t *p, size_t n);
/* If invalid data is valid without its final LF or CRLF, makes that the fault's text and place. */
void kp_blame_line_ending(const uint8_t *p, size_t n, kp_payload_test *is_valid, const void *arg,
			  struct kp_fault *fault);

enum kp_event_kind {
	KP_BEGIN_OBJECT,
	KP_BEGIN_ARRAY,
	KP_END,
	KP_MAP_KEY, /* a string that names the next value */
	KP_NULL,
	KP_BOOLEAN,
	KP_VARINT,
	KP_FIXED_INT,
	KP_REAL,
	KP_STRING,
	KP_BYTES,
	KP_SYMBOL,
	KP_UNPARSED, /* the rest of a damaged Protobuf field, for a visitor that skims */
};

struct kp_event {
	enum kp_event_kind kind;
	const char *field; /* NULL for the root and for the items of arrays and maps */
	bool repeated;	   /* Protobuf: one of the field's values */
	const uint8_t *p;  /* a scalar's bytes, without length or tag */
	size_t n;
	int64_t integer;
	bool is_unsigned;
	bool is_enum; /* a number that has no symbol */
	double real;
	const char *symbol;
};

/* Of the invalid enums and booleans that a walk passes. More show data of another type, which must not stay unmasked.
 */
enum { KP_MAX_SKIMS = 2 };

/* Receives the parts of a binary payload in wire order, up to the first fault. */
struct kp_visitor {
	void (*visit)(struct kp_visitor *self, const struct kp_event *event);
	bool skims; /* the walk goes on after a fault in a field whose end is known */
};

/* A little-endian integer of 4 or 8 bytes, and the same bytes as a float or double. */
uint64_t kp_fixed_at(const uint8_t *p, size_t n);
double kp_real_at(const uint8_t *p, size_t n);

/* kt_utf8_valid(), without a call for ASCII. */
static inline size_t kp_utf8_valid(const uint8_t *p, size_t n)
{
	uint8_t bits = 0;

	if (n > 24)
		return kt_utf8_valid(p, n);
	for (size_t i = 0; i < n; i++)
		bits |= p[i];
	return bits < 0x80 ? n : kt_utf8_valid(p, n);
}

#endif
