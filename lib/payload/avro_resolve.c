/* Avro's schema resolution.
 *
 * Two schemas need not be compatible as a whole for a record to be readable: a consumer fails only when the data takes
 * a union branch, has an enum symbol or fills an array that its own schema cannot represent. So the result is a copy of
 * the writer's type with a KP_AVRO_MISMATCH in each such place, which the ordinary check then walks.
 *
 * Where Java's library and the specification differ, this follows Java 1.12.0: the names of records matter only for
 * choosing a union's branch, and aliases are applied twice, unless the schemas are already equal.
 */
#include <uthash.h>

#include "lib/payload/avro.h"

enum { ALIAS_ROUNDS = 2 };

enum task { COLLECT, RENAME, COMPARE_EXACTLY, COMPARE_LOOSELY, RESOLVE };

/* The result of a task for one or two types. It is registered before it is complete, because types can be recursive. */
struct memo {
	struct {
		const struct kp_avro *writer, *reader;
		size_t task; /* as wide as a pointer, so that the key has no padding */
	} key;
	struct kp_avro type;
	bool differs; /* of a comparison */
	UT_hash_handle hh;
};

struct alias {
	const struct alias *next;
	const struct kp_avro *record; /* whose field it names; NULL if it names a type */
	const char *from, *to;
};

struct resolver {
	struct kw_arena *arena;
	struct memo *memos;
	struct memo spare;	     /* stands in for every result after a failure */
	const struct alias *aliases; /* of the reader, last first */
	const char *collision;	     /* a name that aliases have given to two members of one type */
	int depth;
	bool too_deep;
};

#define MISMATCH(resolver, ...) \
	((struct kp_avro){.kind = KP_AVRO_MISMATCH, .name = kw_sprintf((resolver)->arena, __VA_ARGS__)})

static const struct kp_avro *resolve(struct resolver *resolver, const struct kp_avro *writer,
				     const struct kp_avro *reader);

/* ---- types ---- */

static bool is_named(const struct kp_avro *type)
{
	return type->kind == KP_AVRO_RECORD || type->kind == KP_AVRO_ENUM || type->kind == KP_AVRO_FIXED;
}

/* The number of fields or branches. */
static int64_t count_children(const struct kp_avro *type)
{
	return type->kind == KP_AVRO_RECORD || type->kind == KP_AVRO_UNION ? type->n : 0;
}

static bool have_same_short_name(const struct kp_avro *a, const struct kp_avro *b)
{
	const char *dot_a = strrchr(a->name, '.'), *dot_b = strrchr(b->name, '.');

	return strcmp(dot_a ? dot_a + 1 : a->name, dot_b ? dot_b + 1 : b->name) == 0;
}

static const char *name_of(const struct kp_avro_member *member)
{
	return member->name ? member->name : member->type->name;
}

static const struct kp_avro_member *find_member(const struct kp_avro *type, const char *name)
{
	for (int64_t i = 0; i < type->n; i++)
		if (strcmp(name_of(&type->members[i]), name) == 0)
			return &type->members[i];
	return NULL;
}

/* Without memory, the copy has no members. */
static struct kp_avro copy_of(struct resolver *resolver, const struct kp_avro *type)
{
	struct kp_avro copy = *type;

	if (!type->members)
		return copy;
	copy.members = kw_alloc(resolver->arena, (size_t)type->n * sizeof *copy.members);
	if (copy.members)
		memcpy(copy.members, type->members, (size_t)type->n * sizeof *copy.members);
	else
		copy.n = 0;
	return copy;
}

/* Finds or adds a memo. Returns true if it is new; the caller then fills it in and calls leave(). */
static bool enter(struct resolver *resolver, enum task task, const struct kp_avro *writer, const struct kp_avro *reader,
		  struct memo **out)
{
	struct memo wanted = {.key = {writer, reader, task}}, *memo;

	HASH_FIND(hh, resolver->memos, &wanted.key, sizeof wanted.key, memo);
	*out = memo ? memo : &resolver->spare;
	resolver->too_deep |= resolver->depth > KP_AVRO_DEPTH;
	if (memo || resolver->too_deep || !(memo = kw_alloc(resolver->arena, sizeof *memo)))
		return false;
	*memo = wanted;
	HASH_ADD(hh, resolver->memos, key, sizeof memo->key, memo);
	resolver->depth++;
	*out = memo;
	return true;
}

static void leave(struct resolver *resolver)
{
	resolver->depth--;
}

/* ---- aliases ---- */

static void add_aliases(struct resolver *resolver, const struct kp_avro *record, const char **names, const char *to)
{
	for (; names && *names; names++) {
		struct alias *alias = kw_alloc(resolver->arena, sizeof *alias);

		if (!alias)
			return;
		*alias = (struct alias){resolver->aliases, record, *names, to};
		resolver->aliases = alias;
	}
}

static void collect_aliases(struct resolver *resolver, const struct kp_avro *reader)
{
	struct memo *memo;

	add_aliases(resolver, NULL, reader->aliases, reader->name);
	if (!enter(resolver, COLLECT, NULL, reader, &memo))
		return;
	if (reader->items)
		collect_aliases(resolver, reader->items);
	for (int64_t i = 0; i < count_children(reader); i++) {
		add_aliases(resolver, reader, reader->members[i].aliases, reader->members[i].name);
		collect_aliases(resolver, reader->members[i].type);
	}
	leave(resolver);
}

/* The reader's name for a field of the record, or with NULL for a type. */
static const char *renamed(const struct resolver *resolver, const struct kp_avro *record, const char *name)
{
	for (const struct alias *alias = resolver->aliases; alias; alias = alias->next) {
		bool applies = record && alias->record ? strcmp(alias->record->name, record->name) == 0
						       : record == alias->record;

		if (applies && strcmp(alias->from, name) == 0)
			return alias->to;
	}
	return name;
}

static const struct kp_avro *apply_aliases(struct resolver *resolver, const struct kp_avro *writer)
{
	struct kp_avro *type;
	struct memo *memo;

	if (!enter(resolver, RENAME, writer, NULL, &memo))
		return &memo->type;
	type = &memo->type;
	*type = copy_of(resolver, writer);
	if (is_named(type))
		type->name = renamed(resolver, NULL, type->name);
	if (type->items)
		type->items = apply_aliases(resolver, type->items);
	for (int64_t i = 0; i < count_children(type); i++) {
		struct kp_avro_member *member = &type->members[i];

		member->type = apply_aliases(resolver, member->type);
		if (member->name)
			member->name = renamed(resolver, type, member->name);
		if (find_member(type, name_of(member)) != member)
			resolver->collision = name_of(member);
	}
	leave(resolver);
	return type;
}

/* ---- unions ---- */

static bool is_promotable(enum kp_avro_kind from, enum kp_avro_kind to)
{
	if (from == KP_AVRO_BYTES || from == KP_AVRO_STRING)
		return to == KP_AVRO_BYTES || to == KP_AVRO_STRING;
	return from >= KP_AVRO_INT && from < to && to <= KP_AVRO_DOUBLE;
}

/* A loose comparison ignores namespaces and defaults. */
static bool are_alike(struct resolver *resolver, enum task task, const struct kp_avro *writer,
		      const struct kp_avro *reader)
{
	bool exact = task == COMPARE_EXACTLY;
	struct memo *memo;

	if (writer->kind != reader->kind || writer->n != reader->n ||
	    (exact ? strcmp(writer->name, reader->name) != 0 : !have_same_short_name(writer, reader)))
		return false;
	if (!enter(resolver, task, writer, reader, &memo))
		return !memo->differs;
	memo->differs = writer->items && !are_alike(resolver, task, writer->items, reader->items);
	for (int64_t i = 0; writer->members && i < writer->n && !memo->differs; i++) {
		const struct kp_avro_member *a = &writer->members[i], *b = &reader->members[i];

		memo->differs = (a->name && strcmp(a->name, b->name) != 0) ||
				(exact && a->has_default != b->has_default) ||
				(a->type && !are_alike(resolver, task, a->type, b->type));
	}
	leave(resolver);
	return !memo->differs;
}

/* Whether two records resolve without a mismatch in their own fields. Deeper ones do not count. */
static bool fields_match(struct resolver *resolver, const struct kp_avro *writer, const struct kp_avro *reader)
{
	const struct kp_avro *record = resolve(resolver, writer, reader);

	for (int64_t i = 0; i < record->n; i++)
		if (record->members[i].type->kind == KP_AVRO_MISMATCH)
			return false;
	return record->kind != KP_AVRO_MISMATCH;
}

/* The branch of the same type and name; else a record with matching fields; else the first promotion; else NULL. */
static const struct kp_avro *choose_branch(struct resolver *resolver, const struct kp_avro *writer,
					   const struct kp_avro *reader)
{
	const struct kp_avro *best = NULL;

	for (int64_t i = 0; i < reader->n; i++) {
		const struct kp_avro *branch = reader->members[i].type;

		if (branch->kind == writer->kind && strcmp(branch->name, writer->name) == 0)
			return branch;
		if (writer->kind == KP_AVRO_RECORD && branch->kind == KP_AVRO_RECORD) {
			if ((!best || have_same_short_name(writer, branch)) && fields_match(resolver, writer, branch))
				best = branch;
		} else if (!best && is_promotable(writer->kind, branch->kind)) {
			best = branch;
		}
	}
	return best;
}

/* ---- resolution; each function changes `type`, which begins as a copy of the writer's ---- */

static void resolve_writer_union(struct resolver *resolver, struct kp_avro *type, const struct kp_avro *writer,
				 const struct kp_avro *reader)
{
	bool paired = are_alike(resolver, COMPARE_LOOSELY, writer, reader);

	for (int64_t i = 0; i < type->n; i++)
		type->members[i].type =
			resolve(resolver, type->members[i].type, paired ? reader->members[i].type : reader);
}

static void resolve_record(struct resolver *resolver, struct kp_avro *type, const struct kp_avro *reader)
{
	for (int64_t i = 0; i < reader->n; i++) {
		const struct kp_avro_member *field = &reader->members[i];

		if (!field->has_default && !find_member(type, field->name)) {
			*type = MISMATCH(resolver,
					 "the reader's field '%.80s' has no valid default, and the writer's record "
					 "%.80s lacks it",
					 field->name, type->name);
			return;
		}
	}
	for (int64_t i = 0; i < type->n; i++) {
		const struct kp_avro_member *field = find_member(reader, type->members[i].name);

		type->members[i].type = resolve(resolver, type->members[i].type, field ? field->type : NULL);
	}
}

static void resolve_enum(struct resolver *resolver, struct kp_avro *type, const struct kp_avro *reader)
{
	for (int64_t i = 0; i < type->n && !reader->has_default; i++) {
		struct kp_avro_member *symbol = &type->members[i];
		struct kp_avro *mismatch;

		if (find_member(reader, symbol->name) || !(mismatch = kw_alloc(resolver->arena, sizeof *mismatch)))
			continue;
		*mismatch = MISMATCH(resolver, "the reader's enum %.80s has neither the symbol %.80s nor a default",
				     reader->name, symbol->name);
		symbol->type = mismatch;
	}
}

/* A field that the reader lacks is passed over, so its strings and symbols are not decoded. */
static void resolve_skipped(struct resolver *resolver, struct kp_avro *type)
{
	type->logical.name = NULL;
	if (type->kind == KP_AVRO_STRING)
		type->kind = KP_AVRO_BYTES;
	if (type->kind == KP_AVRO_ENUM)
		type->kind = KP_AVRO_INT;
	if (type->items)
		type->items = resolve(resolver, type->items, NULL);
	for (int64_t i = 0; i < count_children(type); i++)
		type->members[i].type = resolve(resolver, type->members[i].type, NULL);
}

/* Only dates and timestamps may be negative. */
static bool limits_year(const struct kp_avro *type)
{
	return type->logical.min < 0;
}

static void resolve_plain(struct resolver *resolver, struct kp_avro *type, const struct kp_avro *reader)
{
	bool same = type->kind == reader->kind && (type->kind == KP_AVRO_RECORD || have_same_short_name(type, reader));

	/* Java converts to the reader's logical type. Only Python limits the year, and it converts to the writer's. */
	if (!limits_year(type))
		type->logical = limits_year(reader) ? (struct kp_avro_logical){0} : reader->logical;
	/* The check of a logical type depends on the reader's kind, and these two have the same encoding. */
	if (reader->logical.name && (type->kind == KP_AVRO_BYTES || type->kind == KP_AVRO_STRING) &&
	    is_promotable(type->kind, reader->kind))
		type->kind = reader->kind;
	if (!same && !is_promotable(type->kind, reader->kind))
		*type = MISMATCH(resolver, "the writer's type is %.80s, but the reader expects %.80s", type->name,
				 reader->name);
	else if (type->kind == KP_AVRO_FIXED && type->n != reader->n)
		*type = MISMATCH(resolver, "the writer's fixed type %.80s has %lld bytes, but the reader's has %lld",
				 type->name, (long long)type->n, (long long)reader->n);
	else if (type->kind == KP_AVRO_RECORD)
		resolve_record(resolver, type, reader);
	else if (type->kind == KP_AVRO_ENUM)
		resolve_enum(resolver, type, reader);
	else if (type->items)
		type->items = resolve(resolver, type->items, reader->items);
}

/* Java does not count a mismatch inside a chosen branch against the enclosing record; see fields_match(). A record
 * with one unnamed field hides it in the same way, and takes no bytes. */
static void resolve_reader_union(struct resolver *resolver, struct kp_avro *type, const struct kp_avro *writer,
				 const struct kp_avro *reader)
{
	const struct kp_avro *branch = choose_branch(resolver, writer, reader);
	struct kp_avro_member *only = kw_alloc(resolver->arena, sizeof *only);

	if (!branch || !only) {
		*type = MISMATCH(resolver, "the reader's union has no branch for the writer's type %.80s",
				 writer->name);
		return;
	}
	only->type = resolve(resolver, writer, branch);
	*type = (struct kp_avro){.kind = KP_AVRO_RECORD, .name = writer->name, .n = 1, .members = only};
}

/* reader is NULL within a field that it lacks. */
static const struct kp_avro *resolve(struct resolver *resolver, const struct kp_avro *writer,
				     const struct kp_avro *reader)
{
	struct memo *memo;

	if (!enter(resolver, RESOLVE, writer, reader, &memo))
		return &memo->type;
	memo->type = copy_of(resolver, writer);
	if (!reader)
		resolve_skipped(resolver, &memo->type);
	else if (writer->kind == KP_AVRO_UNION)
		resolve_writer_union(resolver, &memo->type, writer, reader);
	else if (reader->kind == KP_AVRO_UNION)
		resolve_reader_union(resolver, &memo->type, writer, reader);
	else
		resolve_plain(resolver, &memo->type, reader);
	leave(resolver);
	return &memo->type;
}

const struct kp_avro *kp_avro_resolve(const struct kp_avro *writer, const struct kp_avro *reader,
				      struct kw_arena *arena)
{
	struct resolver resolver = {.arena = arena, .spare.type.name = ""};
	struct kp_avro *type = kw_alloc(arena, sizeof *type);

	if (!type)
		return NULL;
	if (reader)
		collect_aliases(&resolver, reader);
	for (int round = 0; reader && resolver.aliases && round < ALIAS_ROUNDS; round++)
		if (!are_alike(&resolver, COMPARE_EXACTLY, writer, reader))
			writer = apply_aliases(&resolver, writer);
	if (resolver.collision)
		*type = MISMATCH(
			&resolver,
			"the reader's aliases give the name '%.80s' to two of the writer's fields or union branches",
			resolver.collision);
	else
		*type = *resolve(&resolver, writer, reader);
	HASH_CLEAR(hh, resolver.memos);
	return arena->failed || resolver.too_deep ? NULL : type;
}
