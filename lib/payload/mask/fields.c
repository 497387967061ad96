/* A name is a field if many records have it at its path, and the object there is no map. An object is a map if no name
 * is in nearly all of them, or if many records bring a new name, or if it is nested, has values of one type, and
 * several of its names come and go. Even in other objects, names that come and go and have one type may be keys.
 *
 * A map with the same keys in all records passes for a record type. Optional fields that are all strings pass for keys,
 * which is the safe mistake. */
#include "lib/payload/mask/fields.h"

#include <stdlib.h>
#include <uthash.h>

#include "lib/payload/form.h"

enum {
	MANY_RECORDS = 10,
	NEARLY_ALL_PERCENT = 90,
	NEW_NAMES_PERCENT = 25,
	CHANGING_NAMES_OF_MAP = 3,
	PATHS_MAX = 200000,
	/* A set of records has a bit for each record number modulo this prime, so its size is a lower bound. */
	SET_BITS = 61,
};

/* A path. The items of an array have the array's path. */
struct kp_field {
	struct kp_field *members;
	struct kp_field *map_values; /* if it is a map: the paths below all its keys, merged */
	uint64_t records;	     /* a set */
	size_t first_record;
	size_t occurrences;
	size_t objects; /* at this path, with at least one member */
	unsigned types; /* of its values; a bit for each enum kp_lexeme_kind */
	bool has_uncounted, is_field;
	UT_hash_handle hh;
	char name[];
};

static uint64_t set_of(size_t record)
{
	return UINT64_C(1) << record % SET_BITS;
}

static int size_of(uint64_t set)
{
	return __builtin_popcountll(set);
}

static struct kp_field *find(struct kp_field *table, const void *name, size_t n)
{
	struct kp_field *field;

	HASH_FIND(hh, table, name, n, field);
	return field;
}

static void free_table(struct kp_field *table)
{
	struct kp_field *field = table;

	HASH_CLEAR(hh, table);
	for (struct kp_field *next; field; field = next) {
		next = field->hh.next;
		free_table(field->members);
		free_table(field->map_values);
		free(field);
	}
}

void kp_fields_fini(struct kp_fields *fields)
{
	free_table(fields->parts);
}

/* ---- following a path ---- */

struct kp_field_walk kp_fields_walk(const struct kp_fields *fields, struct kp_part_id part)
{
	return (struct kp_field_walk){.next = find(fields->parts, part.name, part.n)};
}

/* The innermost open container, if it is of this kind. */
static struct kp_field *container_of(const struct kp_field_walk *walk, bool is_object)
{
	if (walk->depth == 0 || walk->depth > KP_FIELDS_DEPTH || walk->is_object[walk->depth - 1] != is_object)
		return NULL;
	return walk->open[walk->depth - 1];
}

bool kp_fields_step(struct kp_field_walk *walk, struct kp_lexeme lexeme)
{
	struct kp_field *object = container_of(walk, true);

	if (lexeme.kind == KP_LEX_NAME) {
		walk->next = object && object->members ? find(object->members, lexeme.p, lexeme.n)
			     : object		       ? object->map_values
						       : NULL;
		return walk->next && walk->next->is_field;
	}
	if ((lexeme.kind == KP_LEX_OBJECT || lexeme.kind == KP_LEX_ARRAY) && walk->depth++ < KP_FIELDS_DEPTH) {
		walk->open[walk->depth - 1] = walk->next;
		walk->is_object[walk->depth - 1] = lexeme.kind == KP_LEX_OBJECT;
	}
	walk->depth -= lexeme.kind == KP_LEX_CLOSE && walk->depth > 0;
	walk->next = container_of(walk, false);
	return false;
}

/* ---- counting ---- */

/* NULL if there is no room. */
static struct kp_field *add_occurrence(struct kp_fields *fields, struct kp_field **table, const void *name, size_t n,
				       size_t record)
{
	struct kp_field *field = find(*table, name, n);

	if (!field && fields->paths < PATHS_MAX && (field = calloc(1, sizeof *field + n))) {
		fields->paths++;
		field->first_record = record;
		memcpy(field->name, name, n);
		HASH_ADD_KEYPTR(hh, *table, field->name, n, field);
	}
	if (field) {
		field->records |= set_of(record);
		field->occurrences++;
	}
	return field;
}

void kp_fields_count(struct kp_fields *fields, struct kp_part_id part, size_t record, const uint8_t *p, size_t n)
{
	const uint8_t *next = p + kp_json_start(p, n);
	enum kp_lexeme_kind previous = KP_LEX_END;
	struct kp_field_walk walk = {0};
	struct kp_lexeme lexeme;

	if (next < p + n)
		walk.next = add_occurrence(fields, &fields->parts, part.name, part.n, record);
	for (; (lexeme = kp_lex(&next, p + n)).kind != KP_LEX_END; previous = lexeme.kind) {
		struct kp_field *object = container_of(&walk, true);

		if (object && lexeme.kind == KP_LEX_NAME) {
			object->objects += previous == KP_LEX_OBJECT;
			object->has_uncounted |= !add_occurrence(fields, &object->members, lexeme.p, lexeme.n, record);
		} else if (walk.next && previous == KP_LEX_NAME && lexeme.kind != KP_LEX_CUT_STRING &&
			   !(lexeme.kind == KP_LEX_LITERAL && *lexeme.p == 'n')) {
			walk.next->types |= 1U << lexeme.kind;
		}
		kp_fields_step(&walk, lexeme);
	}
}

/* ---- deciding ---- */

/* Adds the counts of `from` and the paths below it to `to`, and frees it. */
static void merge(struct kp_field *to, struct kp_field *from)
{
	struct kp_field *member = from->members;

	to->records |= from->records;
	to->first_record = from->first_record < to->first_record ? from->first_record : to->first_record;
	to->occurrences += from->occurrences;
	to->objects += from->objects;
	to->types |= from->types;
	to->has_uncounted |= from->has_uncounted;
	HASH_CLEAR(hh, from->members);
	for (struct kp_field *next; member; member = next) {
		size_t n = member->hh.keylen;
		struct kp_field *same = find(to->members, member->name, n);

		next = member->hh.next;
		if (same)
			merge(same, member);
		else
			HASH_ADD_KEYPTR(hh, to->members, member->name, n, member);
	}
	free(from);
}

/* The first key's path becomes that of all keys. */
static void make_map(struct kp_field *object)
{
	struct kp_field *first = object->members, *other = first->hh.next;

	HASH_CLEAR(hh, object->members);
	for (struct kp_field *next; other; other = next) {
		next = other->hh.next;
		merge(first, other);
	}
	HASH_ADD_KEYPTR(hh, object->map_values, first->name, 0, first);
}

static bool is_in_nearly_all(const struct kp_field *member, const struct kp_field *object)
{
	return 100 * member->occurrences >= NEARLY_ALL_PERCENT * object->objects;
}

struct names {
	size_t constant, changing;
	unsigned types;
	uint64_t first_records;
	size_t optional; /* changing ones that more than one record has */
	unsigned optional_types;
};

static struct names names_of(const struct kp_field *object)
{
	struct names names = {0};

	for (const struct kp_field *member = object->members; member; member = member->hh.next) {
		bool is_constant = is_in_nearly_all(member, object);

		++*(is_constant ? &names.constant : &names.changing);
		names.types |= member->types;
		names.first_records |= set_of(member->first_record);
		if (!is_constant && size_of(member->records) > 1) {
			names.optional++;
			names.optional_types |= member->types;
		}
	}
	return names;
}

static void decide(struct kp_field *object, bool is_nested)
{
	struct names names = names_of(object);
	bool are_optional_alike = names.optional > 1 && size_of(names.optional_types) <= 1;

	if (!object->members)
		return;
	if (object->has_uncounted || names.constant == 0 ||
	    100 * size_of(names.first_records) > NEW_NAMES_PERCENT * size_of(object->records) ||
	    (is_nested && size_of(names.types) <= 1 && names.changing >= CHANGING_NAMES_OF_MAP)) {
		make_map(object);
		decide(object->map_values, true);
	}
	for (struct kp_field *member = object->members; member; member = member->hh.next) {
		member->is_field = size_of(member->records) >= MANY_RECORDS &&
				   (is_in_nearly_all(member, object) || !are_optional_alike);
		decide(member, true);
	}
}

void kp_fields_decide(struct kp_fields *fields)
{
	for (struct kp_field *part = fields->parts; part; part = part->hh.next)
		if (part->occurrences >= KP_FIELDS_RECORDS_MIN && size_of(part->records) >= MANY_RECORDS)
			decide(part, false);
}
