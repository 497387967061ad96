/* Compiles Avro schemas. Names are resolved as in Java: in the enclosing namespace first, then without one. */
#include "lib/payload/avro.h"

#include <stdlib.h>
#include <uthash.h>

#include "lib/payload/json.h"

static const struct kp_avro primitives[] = {
	{.kind = KP_AVRO_NULL, .name = "null"},	  {.kind = KP_AVRO_BOOLEAN, .name = "boolean"},
	{.kind = KP_AVRO_INT, .name = "int"},	  {.kind = KP_AVRO_LONG, .name = "long"},
	{.kind = KP_AVRO_FLOAT, .name = "float"}, {.kind = KP_AVRO_DOUBLE, .name = "double"},
	{.kind = KP_AVRO_BYTES, .name = "bytes"}, {.kind = KP_AVRO_STRING, .name = "string"},
};

/* Python's dates end with the year 9999, and so do those of most databases. */
#define DAY 86400LL
#define YEARS(per_day) -719162 * (per_day), 2932897 * (per_day)-1, "is outside the years 1 to 9999"
#define TIME(per_day) 0, (per_day)-1, "is not a time of day"
#define LOGICAL(type, text, ...)                                                   \
	{                                                                          \
		.kind = KP_AVRO_##type, .name = (text), .logical = { __VA_ARGS__ } \
	}

static const struct kp_avro logical_types[] = {
	LOGICAL(INT, "int", "date", YEARS(1LL)),
	LOGICAL(INT, "int", "time-millis", TIME(DAY * 1000)),
	LOGICAL(LONG, "long", "time-micros", TIME(DAY * 1000000)),
	LOGICAL(LONG, "long", "timestamp-millis", YEARS(DAY * 1000)),
	LOGICAL(LONG, "long", "timestamp-micros", YEARS(DAY * 1000000)),
	LOGICAL(LONG, "long", "local-timestamp-millis", YEARS(DAY * 1000)),
	LOGICAL(LONG, "long", "local-timestamp-micros", YEARS(DAY * 1000000)),
	LOGICAL(BYTES, "bytes", "decimal", 1, INT64_MAX, "is empty (0 bytes)"),
	LOGICAL(STRING, "string", "uuid", 0, 0, "is not 32 hexadecimal digits in the form 8-4-4-4-12"),
};

struct named {
	struct kp_avro type;
	const struct kp_source *source;
	UT_hash_handle hh;
};

struct compiler {
	struct kp_sources *sources;
	struct kw_arena *arena;
	struct named *names;
	const struct kp_source *current, *started[KP_REFERENCES_MAX + 1];
	size_t nstarted;
	int depth;
	struct kt_err *err;
};

/* Where a type stands. */
struct scope {
	const char *space; /* "" if there is no namespace */
	const char *owner; /* the enclosing record, for errors */
};

static const struct kp_avro *compile_type(struct compiler *compiler, const struct kp_token *json, struct scope scope);

__attribute__((format(printf, 2, 3))) static void *fail(struct compiler *compiler, const char *fmt, ...)
{
	char text[400];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	if (compiler->arena->failed)
		kt_fail(compiler->err, KT_ENOMEM, "out of memory");
	kt_fail(compiler->err, KT_ESYNTAX, "%s%s%s", compiler->current->name, *compiler->current->name ? ": " : "",
		text);
	return NULL;
}

/* ---- sources ---- */

static size_t comment_size(const char *at)
{
	if (strncmp(at, "//", 2) == 0)
		return strcspn(at, "\r\n");
	const char *end = strncmp(at, "/*", 2) == 0 ? strstr(at + 2, "*/") : NULL;

	return end ? (size_t)(end + 2 - at) : 0;
}

/* Keeps line breaks, so that errors name the right line. */
static void blank_comments(char *text)
{
	bool in_string = false;

	for (char *at = text; *at; at++) {
		size_t size = in_string ? 0 : comment_size(at);

		for (size_t i = 0; i < size; i++)
			at[i] = at[i] == '\n' ? '\n' : ' ';
		if (*at == '/' && !in_string)
			return; /* a syntax error */
		if (*at == '"')
			in_string = !in_string;
		else if (*at == '\\' && at[1])
			at++;
	}
}

/* NULL on error, and if the source was started before. */
static const struct kp_avro *compile_source(struct compiler *compiler, const struct kp_source *source)
{
	const struct kp_source *outer = compiler->current;
	const struct kp_token *json = NULL;
	const struct kp_avro *type;
	struct kt_err syntax = {0};
	char *text;

	for (size_t i = 0; i < compiler->nstarted; i++)
		if (compiler->started[i] == source)
			return NULL;
	compiler->started[compiler->nstarted++] = compiler->current = source;
	text = kw_strndup(compiler->arena, source->text, source->n);
	if (text) {
		blank_comments(text);
		json = kp_json_load(text, source->n, compiler->arena, &syntax);
	}
	type = json ? compile_type(compiler, json, (struct scope){"", "the schema"})
		    : fail(compiler, "%s", syntax.text);
	compiler->current = outer;
	return type;
}

/* ---- names ---- */

static struct named *find_named(const struct compiler *compiler, const char *name)
{
	struct named *named;

	HASH_FIND_STR(compiler->names, name, named);
	return named;
}

static const char *qualify(struct compiler *compiler, const char *name, const char *space)
{
	return strchr(name, '.') || !*space ? name : kw_sprintf(compiler->arena, "%s.%s", space, name);
}

/* A reference is usually named after its type, but need not be. */
static const struct kp_avro *resolve(struct compiler *compiler, const char *name, struct scope scope)
{
	const struct kp_source *source, *other = compiler->sources->first->next;
	struct named *named = NULL;
	const char *full;

	for (size_t i = 0; i < sizeof primitives / sizeof *primitives; i++)
		if (strcmp(name, primitives[i].name) == 0)
			return &primitives[i];
	full = qualify(compiler, name + (*name == '.'), *name == '.' ? "" : scope.space);
	for (bool asked = false; full && !compiler->err->code; asked = true) {
		if ((named = find_named(compiler, full)) || (named = find_named(compiler, name)))
			return &named->type;
		source = asked ? other : kp_sources_get(compiler->sources, full, compiler->err);
		if (source)
			compile_source(compiler, source);
		if (asked && !other)
			break;
		other = asked ? other->next : other;
	}
	return fail(compiler, "the type '%.80s' in %.80s is not defined", name, scope.owner);
}

/* Java accepts any letter, so all non-ASCII characters pass. */
static bool is_name(const char *name, bool dotted)
{
	const char *last = dotted && strrchr(name, '.') ? strrchr(name, '.') + 1 : name;

	if (!*last || (*last >= '0' && *last <= '9'))
		return false;
	for (const uint8_t *p = (const uint8_t *)last; *p; p++)
		if (*p < 0x80 && *p != '_' && (uint8_t)((*p | 0x20) - 'a') > 'z' - 'a' && (uint8_t)(*p - '0') > 9)
			return false;
	return true;
}

static const char *read_name(struct compiler *compiler, const struct kp_token *json, const char *what,
			     struct scope scope)
{
	const char *name = kp_json_text(kp_json_member(json, "name"), compiler->arena);

	if (!name)
		return fail(compiler, "a %s in %.80s has no name", what, scope.owner);
	if (!is_name(name, strcmp(what, "field") != 0))
		return fail(compiler,
			    "'%.80s' in %.80s is not a valid name: use letters, digits and _, "
			    "and do not begin with a digit",
			    name, scope.owner);
	return name;
}

static const char *namespace_of(struct compiler *compiler, const char *name)
{
	const char *dot = strrchr(name, '.');

	return kw_strndup(compiler->arena, name, dot ? (size_t)(dot - name) : 0);
}

/* Aliases do not matter in a writer's schema, so malformed ones are ignored. */
static const char **read_aliases(struct compiler *compiler, const struct kp_token *json, const char *space)
{
	const struct kp_token *list = kp_json_member(json, "aliases");
	const char **aliases;
	size_t n = 0;

	if (!kp_json_is(list, KP_JSON_ARRAY))
		return NULL;
	aliases = kw_alloc(compiler->arena, (kp_json_size(list) + 1) * sizeof *aliases);
	if (!aliases || !space)
		return fail(compiler, "out of memory");
	KP_EACH_ITEM (item, list) {
		const char *alias = kp_json_text(item, compiler->arena);

		if (alias)
			aliases[n++] = *alias == '.' ? alias + 1 : qualify(compiler, alias, space);
	}
	return aliases;
}

/* A schema may repeat a type of one of its references. */
static struct kp_avro *define(struct compiler *compiler, const struct kp_token *json, enum kp_avro_kind kind,
			      struct scope scope)
{
	const char *name = read_name(compiler, json, "type", scope);
	const char *space = kp_json_text(kp_json_member(json, "namespace"), compiler->arena);
	struct named *named = kw_alloc(compiler->arena, sizeof *named), *earlier;

	if (name)
		name = *name == '.' ? name + 1 : qualify(compiler, name, space ? space : scope.space);
	if (!name || !named)
		return fail(compiler, "out of memory");
	earlier = find_named(compiler, name);
	if (earlier && earlier->source == compiler->current)
		return fail(compiler, "the type '%.80s' is defined twice", name);
	if (earlier)
		HASH_DEL(compiler->names, earlier);
	*named = (struct named){.type = {.kind = kind, .name = name}, .source = compiler->current};
	named->type.aliases = read_aliases(compiler, json, namespace_of(compiler, name));
	HASH_ADD_KEYPTR(hh, compiler->names, name, strlen(name), named);
	return &named->type;
}

/* ---- types ---- */

static struct kp_avro_member *make_members(struct compiler *compiler, struct kp_avro *type, const struct kp_token *list,
					   const char *what)
{
	if (!kp_json_is(list, KP_JSON_ARRAY))
		return fail(compiler, "the type '%.80s' must have an array of %s", type->name, what);
	type->n = (int64_t)kp_json_size(list);
	type->members = kw_alloc(compiler->arena, (size_t)type->n * sizeof *type->members);
	return type->members ? type->members : fail(compiler, "out of memory");
}

/* Finds only the common mistake of null for a type that is not nullable. */
static bool is_usable_default(const struct kp_avro *type, const struct kp_token *value)
{
	return value && (value->type != KP_JSON_NULL || type->kind == KP_AVRO_NULL || type->kind == KP_AVRO_UNION);
}

static const struct kp_avro *compile_record(struct compiler *compiler, struct kp_avro *type,
					    const struct kp_token *json)
{
	const struct kp_token *fields = kp_json_member(json, "fields");
	struct kp_avro_member *member = make_members(compiler, type, fields, "fields");
	struct scope scope = {namespace_of(compiler, type->name), type->name};

	if (!member || !scope.space)
		return fail(compiler, "out of memory");
	KP_EACH_ITEM (field, fields) {
		const struct kp_token *field_type = kp_json_member(field, "type");

		if (!(member->name = read_name(compiler, field, "field", scope)))
			return NULL;
		if (!field_type)
			return fail(compiler, "the field '%.80s' in %.80s has no type", member->name, type->name);
		member->aliases = read_aliases(compiler, field, "");
		if (!(member->type = compile_type(compiler, field_type, scope)))
			return NULL;
		member->has_default = is_usable_default(member->type, kp_json_member(field, "default"));
		member++;
	}
	return type;
}

static const struct kp_avro *compile_enum(struct compiler *compiler, struct kp_avro *type, const struct kp_token *json)
{
	const struct kp_token *symbols = kp_json_member(json, "symbols");
	struct kp_avro_member *member = make_members(compiler, type, symbols, "symbols");

	if (!member)
		return NULL;
	type->has_default = kp_json_is(kp_json_member(json, "default"), KP_JSON_STRING);
	KP_EACH_ITEM (symbol, symbols)
		if (!(member++->name = kp_json_text(symbol, compiler->arena)))
			return fail(compiler, "a symbol of the enum '%.80s' is not a string", type->name);
	return type;
}

static const struct kp_avro *compile_fixed(struct compiler *compiler, struct kp_avro *type, const struct kp_token *json)
{
	const struct kp_token *size = kp_json_member(json, "size");
	uint64_t n;

	if (!size)
		return fail(compiler, "the fixed type '%.80s' has no 'size'", type->name);
	if (!kp_json_count(size, &n) || n > INT32_MAX)
		return fail(compiler, "the size of '%.80s' must be an integer from 0 to %d%s", type->name, INT32_MAX,
			    size->type == KP_JSON_STRING ? ", without quotes" : "");
	type->n = (int64_t)n;
	return type;
}

static const struct kp_avro *compile_collection(struct compiler *compiler, const struct kp_token *json, bool is_map,
						struct scope scope)
{
	const struct kp_token *items = kp_json_member(json, is_map ? "values" : "items");
	struct kp_avro *type = kw_alloc(compiler->arena, sizeof *type);

	if (!items || !type)
		return fail(compiler, "%s in %.80s has no '%s'", is_map ? "a map" : "an array", scope.owner,
			    is_map ? "values" : "items");
	*type = (struct kp_avro){.kind = is_map ? KP_AVRO_MAP : KP_AVRO_ARRAY,
				 .name = is_map ? "map" : "array",
				 .items = compile_type(compiler, items, scope)};
	return type->items ? type : NULL;
}

static const struct kp_avro *compile_union(struct compiler *compiler, const struct kp_token *json, struct scope scope)
{
	struct kp_avro *type = kw_alloc(compiler->arena, sizeof *type);
	struct kp_avro_member *member = type ? make_members(compiler, type, json, "branches") : NULL;

	if (!member)
		return fail(compiler, "out of memory");
	type->kind = KP_AVRO_UNION;
	type->name = "union";
	KP_EACH_ITEM (branch, json)
		if (!(member++->type = compile_type(compiler, branch, scope)))
			return NULL;
	return type;
}

/* As the specification demands, a logical type that is unknown or does not fit its underlying type is ignored. */
static const struct kp_avro *annotate(const struct kp_avro *type, const struct kp_token *json)
{
	const struct kp_token *logical = kp_json_member(json, "logicalType");

	for (size_t i = 0; type && i < sizeof logical_types / sizeof *logical_types; i++)
		if (type->kind == logical_types[i].kind && kp_json_text_is(logical, logical_types[i].logical.name) &&
		    (type->kind != KP_AVRO_BYTES || kp_json_member(json, "precision")))
			return &logical_types[i];
	return type;
}

static const struct kp_avro *compile_object(struct compiler *compiler, const struct kp_token *json, struct scope scope)
{
	const struct kp_token *kind = kp_json_member(json, "type");
	struct kp_avro *type;

	if (!kind && compiler->depth == 1 && kp_json_is(kp_json_member(json, "schema"), KP_JSON_STRING))
		return fail(compiler, KP_IS_REGISTRY_RESPONSE);
	if (!kind)
		return fail(compiler, "a type definition in %.80s has no 'type' attribute", scope.owner);
	if (kp_json_text_is(kind, "record") || kp_json_text_is(kind, "error"))
		return (type = define(compiler, json, KP_AVRO_RECORD, scope)) ? compile_record(compiler, type, json)
									      : NULL;
	if (kp_json_text_is(kind, "enum"))
		return (type = define(compiler, json, KP_AVRO_ENUM, scope)) ? compile_enum(compiler, type, json) : NULL;
	if (kp_json_text_is(kind, "fixed"))
		return (type = define(compiler, json, KP_AVRO_FIXED, scope)) ? compile_fixed(compiler, type, json)
									     : NULL;
	if (kp_json_text_is(kind, "array") || kp_json_text_is(kind, "map"))
		return compile_collection(compiler, json, kp_json_text_is(kind, "map"), scope);
	return annotate(compile_type(compiler, kind, scope), json);
}

static const struct kp_avro *compile_type(struct compiler *compiler, const struct kp_token *json, struct scope scope)
{
	const char *name = kp_json_text(json, compiler->arena);
	const struct kp_avro *type;

	if (++compiler->depth > KP_AVRO_DEPTH)
		type = fail(compiler, "types are nested more than %d levels deep", KP_AVRO_DEPTH);
	else if (name)
		type = resolve(compiler, name, scope);
	else if (json->type == KP_JSON_ARRAY)
		type = compile_union(compiler, json, scope);
	else if (json->type == KP_JSON_OBJECT)
		type = compile_object(compiler, json, scope);
	else
		type = fail(compiler, "a type in %.80s must be a type name, an object or an array", scope.owner);
	compiler->depth--;
	return type;
}

const struct kp_avro *kp_avro_compile(struct kp_sources *sources, struct kt_err *err)
{
	struct compiler compiler = {.sources = sources, .arena = &sources->arena, .err = err};
	const struct kp_avro *type = compile_source(&compiler, sources->first);

	HASH_CLEAR(hh, compiler.names);
	return err->code ? NULL : type;
}
