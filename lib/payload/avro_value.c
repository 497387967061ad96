/* Walks an Avro value. Each step returns the next byte, or NULL after it has set the fault. */
#include "lib/payload/avro.h"

#include <ctype.h>
#include <inttypes.h>

#include "lib/wire/varint.h"

/* Records may take no bytes either. */
enum { RECORDS_PER_BYTE = 64 };

struct walk {
	const uint8_t *start, *end;
	int64_t items, records; /* how many more are allowed */
	int depth;
	struct kp_visitor *visitor;
	struct kp_fault *fault;
	bool logical, tolerant;
	int passed; /* invalid enums and booleans */
};

#define FAIL(walk, path, p, ...) (kp_fail((walk)->fault, path, (size_t)((p) - (walk)->start), __VA_ARGS__), NULL)
#define FAIL_AS(cause, walk, path, p, ...) \
	((void)KP_FAIL_AS(cause, (walk)->fault, path, (size_t)((p) - (walk)->start), __VA_ARGS__), NULL)
#define EMIT(walk, path, ...)                                                                            \
	do {                                                                                             \
		if ((walk)->visitor)                                                                     \
			(walk)->visitor->visit((walk)->visitor,                                          \
					       &(struct kp_event){.field = (path)->field, __VA_ARGS__}); \
	} while (0)

static const uint8_t *check_value(struct walk *walk, const struct kp_avro *type, const struct kp_path *path,
				  const uint8_t *p);

static bool skims(const struct walk *walk)
{
	return walk->visitor && walk->visitor->skims;
}

static bool passes_fault(struct walk *walk)
{
	return skims(walk) && walk->passed++ < KP_MAX_SKIMS;
}

/* ---- scalars ---- */

static inline const uint8_t *read_long(struct walk *walk, const struct kp_path *path, const uint8_t *p, int64_t *v)
{
	int used = kw_get_varlong(p, walk->end, v);

	if (used > 0)
		return p + used;
	*v = 0;
	return FAIL(walk, path, p, used ? "a varint is longer than 10 bytes" : "the data ends inside a varint");
}

static inline const uint8_t *read_index(struct walk *walk, const struct kp_avro *type, const struct kp_path *path,
					const uint8_t *p, int64_t *v)
{
	const uint8_t *next = read_long(walk, path, p, v);

	if (!next || (*v >= 0 && *v < type->n && next - p <= KW_VARINT_MAX))
		return next;
	return FAIL(walk, path, p, "the %s has no %s with index %" PRId64,
		    type->kind == KP_AVRO_ENUM ? "enum" : "union", type->kind == KP_AVRO_ENUM ? "symbol" : "branch",
		    *v);
}

static const uint8_t *check_integer(struct walk *walk, bool is_int, const struct kp_path *path, const uint8_t *p)
{
	int64_t v;
	const uint8_t *next = read_long(walk, path, p, &v);

	if (!next)
		return NULL;
	/* Java reads five bytes, and drops the bits that do not fit. */
	if (is_int &&
	    (next - p > KW_VARINT_MAX || ((v < INT32_MIN || v > INT32_MAX) && !walk->tolerant && !skims(walk))))
		return FAIL_AS(next - p > KW_VARINT_MAX ? KP_UNREADABLE : KP_ODD, walk, path, p,
			       "the value does not fit into a 32-bit Avro int");
	EMIT(walk, path, .kind = KP_VARINT, .p = p, .n = (size_t)(next - p), .integer = v);
	return next;
}

static void emit_fixed(struct walk *walk, enum kp_avro_kind kind, const struct kp_path *path, const uint8_t *p,
		       size_t n)
{
	if (kind == KP_AVRO_BOOLEAN)
		EMIT(walk, path, .kind = KP_BOOLEAN, .p = p, .n = n, .integer = *p);
	else if (kind == KP_AVRO_FIXED)
		EMIT(walk, path, .kind = KP_BYTES, .p = p, .n = n);
	else
		EMIT(walk, path, .kind = KP_REAL, .p = p, .n = n, .real = kp_real_at(p, n));
}

static const uint8_t *check_fixed(struct walk *walk, enum kp_avro_kind kind, int64_t n, const struct kp_path *path,
				  const uint8_t *p)
{
	if (n > walk->end - p)
		return FAIL(walk, path, p, "the data ends after %td of %" PRId64 " bytes", walk->end - p, n);
	if (kind == KP_AVRO_BOOLEAN && *p > 1 && !walk->tolerant && !passes_fault(walk))
		return FAIL_AS(KP_ODD, walk, path, p, "a boolean is 0x%02x, but must be 0 or 1", *p);
	if (walk->visitor)
		emit_fixed(walk, kind, path, p, (size_t)n);
	return p + n;
}

static const uint8_t *check_bytes(struct walk *walk, enum kp_event_kind kind, const struct kp_path *path,
				  const uint8_t *p)
{
	int64_t n;
	const uint8_t *data = read_long(walk, path, p, &n);
	size_t good;

	if (!data)
		return NULL;
	if (n < 0)
		return FAIL(walk, path, p, "the length %" PRId64 " is negative", n);
	if (n > walk->end - data)
		return FAIL(walk, path, p, "the data ends after %td of %" PRId64 " bytes", walk->end - data, n);
	if (kind != KP_BYTES && (good = kp_utf8_valid(data, (size_t)n)) < (size_t)n && !skims(walk)) {
		EMIT(walk, path, .kind = kind, .p = data, .n = good);
		return FAIL(walk, path, data + good, "the string is not UTF-8");
	}
	EMIT(walk, path, .kind = kind, .p = data, .n = (size_t)n);
	return data + n;
}

static const uint8_t *check_enum(struct walk *walk, const struct kp_avro *type, const struct kp_path *path,
				 const uint8_t *p)
{
	int64_t symbol;
	const uint8_t *next = read_index(walk, type, path, p, &symbol);

	if (!next)
		return p < walk->end && *p < 0x80 && passes_fault(walk) ? p + 1 : NULL;
	if (type->members[symbol].type)
		return check_value(walk, type->members[symbol].type, path, p);
	EMIT(walk, path, .kind = KP_SYMBOL, .symbol = type->members[symbol].name);
	return next;
}

static bool is_uuid(const uint8_t *p, int64_t n)
{
	static const char form[] = "hhhhhhhh-hhhh-hhhh-hhhh-hhhhhhhhhhhh";

	for (int64_t i = 0; i < n && form[i]; i++)
		if (form[i] == '-' ? p[i] != '-' : !isxdigit(p[i]))
			return false;
	return n == sizeof form - 1;
}

/* Each of these types begins with a number: the value itself, or its size. */
static const uint8_t *check_logical(struct walk *walk, const struct kp_avro *type, const struct kp_path *path,
				    const uint8_t *p)
{
	const struct kp_avro_logical *logical = &type->logical;
	const uint8_t *next = check_value(walk, &(struct kp_avro){.kind = type->kind}, path, p);
	int64_t v;

	if (!next)
		return NULL;
	read_long(walk, path, p, &v);
	if (type->kind == KP_AVRO_STRING ? is_uuid(next - v, v) : v >= logical->min && v <= logical->max)
		return next;
	return FAIL(walk, path, p, "the value of the logical type %s %s", logical->name, logical->fault);
}

/* ---- values made of values ---- */

static const uint8_t *check_record(struct walk *walk, const struct kp_avro *type, const struct kp_path *path,
				   const uint8_t *p)
{
	struct kp_path field = {path, NULL, -1};

	walk->records -= type->n;
	if (walk->records < 0)
		return FAIL_AS(KP_UNDECIDED, walk, path, p,
			       "validation stopped: the decoded value has too many fields "
			       "(the limit is %d, plus %d per byte of data)",
			       KP_AVRO_ITEMS, RECORDS_PER_BYTE);
	EMIT(walk, path, .kind = KP_BEGIN_OBJECT);
	for (int64_t i = 0; i < type->n; i++) {
		field.field = type->members[i].name;
		if (!(p = check_value(walk, type->members[i].type, &field, p)))
			return NULL;
	}
	EMIT(walk, path, .kind = KP_END);
	return p;
}

/* A negative count is followed by the block's size in bytes; otherwise *size is -1. */
static const uint8_t *read_block(struct walk *walk, const struct kp_path *path, const uint8_t *p, int64_t *count,
				 int64_t *size)
{
	const uint8_t *next = read_long(walk, path, p, count);

	*size = -1;
	if (!next || *count >= 0)
		return next;
	if (*count == INT64_MIN || !(next = read_long(walk, path, next, size)))
		return FAIL(walk, path, p, "a block of array or map items has an invalid size");
	if (!walk->tolerant && (*size < 0 || *size > walk->end - next))
		return FAIL_AS(KP_ODD, walk, path, p, "a block of array or map items has an invalid size");
	*count = -*count;
	return next;
}

/* An array or a map: blocks of items, the last of which is empty. */
static const uint8_t *check_blocks(struct walk *walk, const struct kp_avro *type, const struct kp_path *path,
				   const uint8_t *p)
{
	struct kp_path item = {path, NULL, 0};
	int64_t count, size;

	EMIT(walk, path, .kind = type->kind == KP_AVRO_MAP ? KP_BEGIN_OBJECT : KP_BEGIN_ARRAY);
	while ((p = read_block(walk, path, p, &count, &size)) && count > 0) {
		const uint8_t *start = p;

		for (; count > 0; count--, item.index++) {
			if (walk->items-- == 0)
				return FAIL_AS(KP_UNDECIDED, walk, &item, p,
					       "the array or map declares too many items for the size of the data");
			if (type->kind == KP_AVRO_MAP && !(p = check_bytes(walk, KP_MAP_KEY, &item, p)))
				return NULL;
			if (!(p = check_value(walk, type->items, &item, p)))
				return NULL;
		}
		if (size >= 0 && p - start != size && !walk->tolerant)
			return FAIL_AS(KP_ODD, walk, path, p,
				       "a block of array or map items declares %" PRId64
				       " bytes, but its items take %td",
				       size, p - start);
	}
	if (p)
		EMIT(walk, path, .kind = KP_END);
	return p;
}

static const uint8_t *check_nested(struct walk *walk, const struct kp_avro *type, const struct kp_path *path,
				   const uint8_t *p)
{
	int64_t branch;

	if (++walk->depth > KP_AVRO_DEPTH)
		return FAIL_AS(KP_UNDECIDED, walk, path, p, "the value is nested more than %d levels deep",
			       KP_AVRO_DEPTH);
	if (type->kind == KP_AVRO_RECORD)
		p = check_record(walk, type, path, p);
	else if (type->kind != KP_AVRO_UNION)
		p = check_blocks(walk, type, path, p);
	else if ((p = read_index(walk, type, path, p, &branch)))
		p = check_value(walk, type->members[branch].type, path, p);
	walk->depth--;
	return p;
}

static const uint8_t *check_value(struct walk *walk, const struct kp_avro *type, const struct kp_path *path,
				  const uint8_t *p)
{
	if (type->logical.name && walk->logical)
		return check_logical(walk, type, path, p);
	switch (type->kind) {
	case KP_AVRO_NULL:
		EMIT(walk, path, .kind = KP_NULL);
		return p;
	case KP_AVRO_BOOLEAN:
		return check_fixed(walk, type->kind, 1, path, p);
	case KP_AVRO_INT:
	case KP_AVRO_LONG:
		return check_integer(walk, type->kind == KP_AVRO_INT, path, p);
	case KP_AVRO_FLOAT:
		return check_fixed(walk, type->kind, sizeof(float), path, p);
	case KP_AVRO_DOUBLE:
		return check_fixed(walk, type->kind, sizeof(double), path, p);
	case KP_AVRO_FIXED:
		return check_fixed(walk, type->kind, type->n, path, p);
	case KP_AVRO_BYTES:
		return check_bytes(walk, KP_BYTES, path, p);
	case KP_AVRO_STRING:
		return check_bytes(walk, KP_STRING, path, p);
	case KP_AVRO_ENUM:
		return check_enum(walk, type, path, p);
	case KP_AVRO_MISMATCH:
		return FAIL(walk, path, p, "%s", type->name);
	default:
		return check_nested(walk, type, path, p);
	}
}

bool kp_avro_check(const struct kp_avro *type, unsigned flags, const uint8_t *p, size_t n, struct kp_visitor *visitor,
		   struct kp_fault *fault)
{
	int64_t items = (int64_t)n + KP_AVRO_ITEMS;
	struct walk walk = {p,
			    p + n,
			    items,
			    KP_AVRO_ITEMS + (int64_t)n * RECORDS_PER_BYTE,
			    0,
			    visitor,
			    fault,
			    flags & KP_AVRO_LOGICAL,
			    flags & KP_AVRO_TOLERANT,
			    0};
	const uint8_t *end = check_value(&walk, type, &(struct kp_path){.index = -1}, p);

	if (!end || end == walk.end || walk.tolerant)
		return end != NULL;
	return KP_FAIL_AS(KP_ODD, fault, NULL, (size_t)(end - p), "%td byte%s left over after the end of the value",
			  walk.end - end, walk.end - end == 1 ? " is" : "s are");
}
