/* Walks a Protobuf message. Each step returns the next byte, or NULL after it has set the fault.
 *
 * The occurrences of a singular submessage are merged, so one of them may lack a required field. The walk only notes
 * that case; find_missing() then merges as a parser would.
 */
#include "lib/payload/protobuf.h"

#include <stdio.h>
#include <stdlib.h>

#include "lib/text/array.h"
#include "lib/wire/types.h"
#include "lib/wire/varint.h"

struct walk {
	int64_t steps; /* left for finding required fields */
	const uint8_t *start;
	bool strict, may_lack_required;
	int depth;
	struct kp_visitor *visitor;
	struct kp_fault *fault;
	const uint8_t *group_end; /* the end tag of the group that was walked last */
};

/* The field that is being read. */
struct cursor {
	struct kp_path path;
	const struct kp_proto_field *field; /* NULL if it is unknown */
	uint32_t number;
	const uint8_t *end; /* of its message */
};

#define FAIL(walk, path, p, ...) (kp_fail((walk)->fault, path, (size_t)((p) - (walk)->start), __VA_ARGS__), NULL)
#define FAIL_AS(cause, walk, path, p, ...) \
	((void)KP_FAIL_AS(cause, (walk)->fault, path, (size_t)((p) - (walk)->start), __VA_ARGS__), NULL)

static const struct kp_proto_message unknown_message = {.name = "an unknown group"};
static const char *const wire_names[] = {"varint", "64-bit", "length-delimited", "group", "end of group", "32-bit"};

static const uint8_t *check_message(struct walk *walk, const struct kp_proto_message *message,
				    const struct kp_path *path, uint32_t group, const uint8_t *p, const uint8_t *end);

/* ---- lookups ---- */

static int by_field_number(const void *number, const void *field)
{
	uint32_t a = *(const uint32_t *)number, b = ((const struct kp_proto_field *)field)->number;

	return (a > b) - (a < b);
}

static inline const struct kp_proto_field *find_field(const struct kp_proto_message *message, uint32_t number)
{
	if (number < KP_PROTO_DENSE)
		return message->dense[number] ? &message->fields[message->dense[number] - 1] : NULL;
	return message->nfields
		       ? bsearch(&number, message->fields, message->nfields, sizeof *message->fields, by_field_number)
		       : NULL;
}

static int by_symbol_number(const void *number, const void *symbol)
{
	int32_t a = *(const int32_t *)number, b = ((const struct kp_proto_symbol *)symbol)->number;

	return (a > b) - (a < b);
}

static const struct kp_proto_symbol *find_symbol(const struct kp_proto_enum *enumeration, uint64_t value)
{
	return bsearch(&(int32_t){(int32_t)value}, enumeration->symbols, enumeration->n, sizeof *enumeration->symbols,
		       by_symbol_number);
}

const struct kp_proto_message *kp_proto_find(const struct kp_proto_message *file, const char *name)
{
	const struct kp_proto_message *found = NULL;

	for (size_t i = 0; i < file->nnested; i++) {
		const char *full = file->nested[i]->name, *dot = strrchr(full, '.');

		if (strcmp(full, name) == 0 || (dot && strcmp(dot + 1, name) == 0))
			return file->nested[i];
	}
	for (size_t i = 0; i < file->nnested && !found; i++)
		found = kp_proto_find(file->nested[i], name);
	return found;
}

/* ---- events ---- */

static void emit(struct walk *walk, const struct cursor *cursor, struct kp_event event)
{
	char number[16];

	snprintf(number, sizeof number, "#%u", (unsigned)cursor->number);
	event.field = cursor->field ? cursor->field->name : number;
	event.repeated = cursor->field && cursor->field->repeated;
	walk->visitor->visit(walk->visitor, &event);
}

static void emit_number(struct walk *walk, const struct cursor *cursor, int wire, const uint8_t *p, size_t n)
{
	struct kp_event event = {.kind = wire == KP_WIRE_VARINT ? KP_VARINT : KP_FIXED_INT, .p = p, .n = n};
	int type = cursor->field ? cursor->field->type : KP_PROTO_UINT64;
	const struct kp_proto_symbol *symbol;
	uint64_t bits = 0;

	if (wire == KP_WIRE_VARINT)
		kw_get_leb128(p, p + n, KW_VARLONG_MAX, &bits);
	else
		bits = kp_fixed_at(p, n);
	event.integer = (int64_t)bits;
	event.is_enum = type == KP_PROTO_ENUM;
	event.is_unsigned = type == KP_PROTO_UINT64 || type == KP_PROTO_FIXED64;
	if (type == KP_PROTO_INT32 || type == KP_PROTO_SFIXED32 || type == KP_PROTO_ENUM)
		event.integer = (int32_t)bits;
	else if (type == KP_PROTO_SINT32 || type == KP_PROTO_SINT64)
		event.integer = (int64_t)(bits >> 1 ^ -(bits & 1));
	else if (type == KP_PROTO_BOOL)
		event.kind = KP_BOOLEAN;
	else if (type == KP_PROTO_FLOAT || type == KP_PROTO_DOUBLE)
		event = (struct kp_event){.kind = KP_REAL, .p = p, .n = n, .real = kp_real_at(p, n)};
	if (type == KP_PROTO_ENUM && (symbol = find_symbol(cursor->field->enumeration, bits)))
		event = (struct kp_event){.kind = KP_SYMBOL, .symbol = symbol->name};
	emit(walk, cursor, event);
}

/* ---- values ---- */

static inline const uint8_t *read_varint(struct walk *walk, const struct kp_path *path, const uint8_t *p,
					 const uint8_t *end, uint64_t *v)
{
	int used;

	if (__builtin_expect(p < end && *p < 0x80, 1)) {
		*v = *p;
		return p + 1;
	}
	used = kw_get_leb128(p, end, KW_VARLONG_MAX, v);
	if (used > 0)
		return p + used;
	*v = 0;
	return FAIL(walk, path, p, used ? "a varint is longer than 10 bytes" : "the data ends inside a varint");
}

static inline const uint8_t *check_number(struct walk *walk, const struct cursor *cursor, int wire, const uint8_t *p,
					  const uint8_t *end)
{
	ptrdiff_t size = wire == KP_WIRE_I32 ? 4 : 8;
	const uint8_t *next;
	uint64_t value;

	if (wire == KP_WIRE_VARINT)
		next = read_varint(walk, &cursor->path, p, end, &value);
	else if (end - p >= size)
		next = p + size;
	else
		next = FAIL(walk, &cursor->path, p, "the data ends after %td of %td bytes", end - p, size);
	if (next && walk->visitor)
		emit_number(walk, cursor, wire, p, (size_t)(next - p));
	return next;
}

static const uint8_t *check_nested(struct walk *walk, const struct cursor *cursor, uint32_t group, const uint8_t *p,
				   const uint8_t *end)
{
	if (++walk->depth > KP_PROTO_DEPTH)
		return FAIL_AS(KP_UNDECIDED, walk, &cursor->path, p, "messages are nested more than %d levels deep",
			       KP_PROTO_DEPTH);
	if (walk->visitor)
		emit(walk, cursor, (struct kp_event){.kind = KP_BEGIN_OBJECT});
	p = check_message(walk, cursor->field ? cursor->field->message : &unknown_message, &cursor->path, group, p,
			  end);
	if (p && walk->visitor)
		emit(walk, cursor, (struct kp_event){.kind = KP_END});
	walk->depth--;
	return p;
}

/* After a fault in a field that ends at `end`. */
static const uint8_t *skim(struct walk *walk, const struct cursor *cursor, const uint8_t *end)
{
	const uint8_t *at = walk->start + walk->fault->at;

	if (!walk->visitor || !walk->visitor->skims || walk->fault->cause == KP_UNDECIDED)
		return NULL;
	emit(walk, cursor, (struct kp_event){.kind = KP_UNPARSED, .p = at, .n = (size_t)(end - at)});
	return end;
}

static inline const uint8_t *check_delimited(struct walk *walk, const struct cursor *cursor, const uint8_t *p)
{
	const struct kp_proto_field *field = cursor->field;
	bool is_string = field && field->type == KP_PROTO_STRING;
	uint64_t length;
	const uint8_t *data = read_varint(walk, &cursor->path, p, cursor->end, &length), *end;
	size_t n = (uint32_t)length, good = n; /* Java drops the upper bits */

	if (!data)
		return NULL;
	if (n > (size_t)(cursor->end - data))
		return FAIL(walk, &cursor->path, p, "the data ends after %td of %zu bytes", cursor->end - data, n);
	end = data + n;
	if (field && field->message)
		return check_nested(walk, cursor, 0, data, end) ? end : skim(walk, cursor, end);
	if (field && field->wire != KP_WIRE_LEN) {
		while (data && data < end)
			data = check_number(walk, cursor, field->wire, data, end);
		return data ? data : skim(walk, cursor, end);
	}
	if (is_string && field->proto3 && !(walk->visitor && walk->visitor->skims))
		good = kp_utf8_valid(data, n);
	if (walk->visitor)
		emit(walk, cursor, (struct kp_event){.kind = is_string ? KP_STRING : KP_BYTES, .p = data, .n = good});
	return good == n ? end : FAIL(walk, &cursor->path, data + good, "the string is not UTF-8");
}

static inline const uint8_t *check_value(struct walk *walk, const struct cursor *cursor, int wire, const uint8_t *p)
{
	if (wire == KP_WIRE_LEN)
		return check_delimited(walk, cursor, p);
	if (wire == KP_WIRE_BEGIN_GROUP)
		return check_nested(walk, cursor, cursor->number, p, cursor->end);
	return check_number(walk, cursor, wire, p, cursor->end);
}

static inline bool takes_wire_type(const struct kp_proto_field *field, int wire)
{
	return field->wire == wire || (wire == KP_WIRE_LEN && field->repeated && !field->message);
}

/* A field that the message does not have, or not with this wire type. Parsers skip it. */
static const uint8_t *check_unknown(struct walk *walk, const struct kp_proto_message *message, struct cursor cursor,
				    int wire, const uint8_t *tag, const uint8_t *p)
{
	const struct kp_proto_field *known = cursor.field;
	char name[16];

	snprintf(name, sizeof name, "#%u", (unsigned)cursor.number);
	cursor.path = (struct kp_path){cursor.path.up, known ? known->name : name, -1};
	cursor.field = NULL;
	if (cursor.number == 0)
		return FAIL(walk, cursor.path.up, tag, "a tag has the invalid field number 0");
	if (wire > KP_WIRE_I32)
		return FAIL(walk, &cursor.path, tag, "a tag has the invalid wire type %d", wire);
	if (wire == KP_WIRE_END_GROUP)
		return FAIL(walk, &cursor.path, tag, "an end-group tag has no matching start-group tag");
	if (walk->strict && known)
		return FAIL_AS(KP_POLICY, walk, &cursor.path, tag, "the wire type is %s, but the schema requires %s",
			       wire_names[wire], wire_names[known->wire]);
	if (walk->strict)
		return FAIL_AS(KP_POLICY, walk, &cursor.path, tag, "%s has no field with this number", message->name);
	return check_value(walk, &cursor, wire, p);
}

/* A map entry without a value has the default one, which lacks any required field. */
static inline bool needs_value(const struct kp_proto_message *message)
{
	const struct kp_proto_message *value =
		message->is_map_entry && message->nfields == 2 ? message->fields[1].message : NULL;

	return value && value->required_bits;
}

/* The index of a repeated field counts its adjacent occurrences, which is how serializers write them. */
static const uint8_t *check_message(struct walk *walk, const struct kp_proto_message *message,
				    const struct kp_path *path, uint32_t group, const uint8_t *p, const uint8_t *end)
{
	struct cursor cursor = {.path.up = path, .end = end};
	uint64_t present = 0, tag;

	while (p < end) {
		const uint8_t *value = read_varint(walk, path, p, end, &tag);
		const struct kp_proto_field *previous = cursor.field, *field;
		int wire = (int)(tag & 7);

		if (!value)
			return NULL;
		cursor.number = (uint32_t)tag >> 3;
		cursor.field = field = find_field(message, cursor.number);
		if (__builtin_expect(field && takes_wire_type(field, wire), 1)) {
			cursor.path.field = field->name;
			cursor.path.index = !field->repeated ? -1 : field == previous ? cursor.path.index + 1 : 0;
			present |= field->enumeration ? 0 : field->required_bit;
			p = check_value(walk, &cursor, wire, value);
		} else if (group && wire == KP_WIRE_END_GROUP && cursor.number == group) {
			walk->group_end = p;
			p = end = value;
			group = 0;
		} else {
			p = check_unknown(walk, message, cursor, wire, p, value);
		}
		if (!p)
			return NULL;
	}
	walk->may_lack_required |= present != message->required_bits || present == UINT64_MAX || needs_value(message);
	return group ? FAIL(walk, path, p, "the data ends inside a group") : p;
}

/* ---- required fields; the bytes are known to be well formed ---- */

/* What is left of one field after merging. */
struct merged {
	bool present;
	struct kw_slice *v; /* the occurrences of a submessage */
	size_t n, capacity;
};

static const uint8_t *merge_field(struct walk *walk, const struct kp_proto_message *message, struct merged *merged,
				  const uint8_t *p, const uint8_t *end)
{
	uint64_t tag, first = 0;
	const uint8_t *value = read_varint(walk, NULL, p, end, &tag), *data = value;
	struct cursor cursor = {.path.index = -1, .number = (uint32_t)tag >> 3, .end = end};
	const struct kp_proto_field *field = find_field(message, cursor.number);
	int wire = (int)(tag & 7);

	p = check_value(walk, &cursor, wire, value);
	if (!p || !field || field->wire != wire)
		return p;
	if (wire == KP_WIRE_LEN || wire == KP_WIRE_VARINT)
		data = read_varint(walk, NULL, value, end, &first);
	if (field->enumeration && !field->proto3 && !find_symbol(field->enumeration, first))
		return p;
	walk->steps -= field->oneof >= 0 ? (int64_t)message->nfields : 0;
	for (size_t i = 0; field->oneof >= 0 && i < message->nfields; i++)
		if (message->fields[i].oneof == field->oneof && &message->fields[i] != field)
			merged[i].n = 0;
	merged += field - message->fields;
	merged->present = true;
	if (!field->message || !field->message->has_required)
		return p;
	if (!KT_RESERVE(merged->v, merged->capacity, merged->n + 1))
		return FAIL_AS(KP_UNDECIDED, walk, NULL, p, "out of memory");
	merged->v[merged->n++] = (struct kw_slice){data, (size_t)((wire == KP_WIRE_LEN ? p : walk->group_end) - data)};
	return p;
}

static bool find_missing(struct walk *walk, const struct kp_proto_message *message, const struct kp_path *path,
			 const struct kw_slice *parts, size_t nparts)
{
	struct merged *merged = calloc(message->nfields + 1, sizeof *merged);
	const uint8_t *end = parts[nparts - 1].p + parts[nparts - 1].n;
	bool ok = merged || FAIL_AS(KP_UNDECIDED, walk, path, end, "out of memory");

	walk->steps -= (int64_t)message->nfields;
	for (size_t i = 0; ok && i < nparts; i++)
		for (const uint8_t *p = parts[i].p; ok && walk->steps >= 0 && p < parts[i].p + parts[i].n;)
			ok = (p = merge_field(walk, message, merged, p, parts[i].p + parts[i].n));
	if (ok && walk->steps < 0)
		ok = FAIL_AS(KP_UNDECIDED, walk, path, end,
			     "validation stopped: checking required fields takes too many steps");
	for (size_t i = 0; ok && i < message->nfields; i++) {
		const struct kp_proto_field *field = &message->fields[i];
		struct kp_path step = {path, field->name, -1};

		if (field->required && !merged[i].present)
			ok = FAIL(walk, &step, end, "the required field is missing");
		else if (i == 1 && !merged[i].n && needs_value(message))
			ok = FAIL(walk, &step, end,
				  "the map entry has no value, but the value's type has required fields");
		else if (merged[i].n && !field->repeated)
			ok = find_missing(walk, field->message, &step, merged[i].v, merged[i].n);
		for (step.index = 0; ok && field->repeated && (size_t)step.index < merged[i].n; step.index++)
			ok = find_missing(walk, field->message, &step, &merged[i].v[step.index], 1);
	}
	for (size_t i = 0; merged && i < message->nfields; i++)
		free(merged[i].v);
	free(merged);
	return ok;
}

bool kp_proto_check(const struct kp_proto_message *message, bool strict, const uint8_t *p, size_t n,
		    struct kp_visitor *visitor, struct kp_fault *fault)
{
	struct walk walk = {.start = p, .strict = strict, .visitor = visitor, .fault = fault};

	if (visitor)
		visitor->visit(visitor, &(struct kp_event){.kind = KP_BEGIN_OBJECT});
	if (!check_message(&walk, message, NULL, 0, p, p + n))
		return false;
	return !walk.may_lack_required ||
	       find_missing(&(struct walk){.start = p,
					   .fault = fault,
					   .steps = KP_PROTO_STEPS + (int64_t)n * KP_PROTO_STEPS_PER_BYTE},
			    message, NULL, &(struct kw_slice){p, n}, 1);
}
