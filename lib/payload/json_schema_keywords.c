/* Compiles the keywords of one schema object into rules. */
#include "lib/payload/json_schema_tree.h"

#include "lib/text/array.h"

enum { SHORT_ENUM = 16 };

/* The keyword that is being compiled. */
struct context {
	struct kp_compiler *compiler;
	struct kp_node *node;
	struct kp_rule **end; /* of the node's list */
	const struct kp_token *value;
	struct kp_rule *members; /* the rule that four keywords share, once it exists */
};

struct keyword {
	const char *name;
	enum kp_draft first, last;
	bool (*compile)(struct context *context, struct kp_rule *rule); /* NULL: another keyword reads it */
	enum kp_rule_kind kind;
	unsigned types;
};

#define FAIL(context, at, ...) kp_compile_fail((context)->compiler, (context)->node->resource, at, __VA_ARGS__)

static bool expect(struct context *context, const struct kp_token *value, enum kp_json_type type)
{
	static const char *const names[] = {"null", "a boolean", "a number", "a string", "an array", "an object"};

	return value->type == type || FAIL(context, value, "must be %s", names[type]);
}

static const struct kp_token *sibling(const struct context *context, const char *name)
{
	return kp_json_member(context->node->json, name);
}

static enum kp_draft draft_of(const struct context *context)
{
	return context->node->resource->draft;
}

static void *allocate(struct context *context, size_t size)
{
	void *memory = kw_alloc(context->compiler->arena, size);

	if (!memory)
		FAIL(context, context->value, "out of memory");
	return memory;
}

/* Appends a copy to the node's rules. */
static struct kp_rule *keep(struct context *context, const struct kp_rule *rule)
{
	struct kp_rule *kept = allocate(context, sizeof *kept);

	if (kept) {
		*kept = *rule;
		*context->end = kept;
		context->end = &kept->next;
	}
	return kept;
}

/* An absent subschema is no error. */
static bool subschema(struct context *context, const struct kp_token *json, const struct kp_node **node)
{
	return !json || (*node = kp_compile_node(context->compiler, json, context->node->resource));
}

static bool subschemas(struct context *context, const struct kp_token *array, struct kp_rule *rule)
{
	if (!expect(context, array, KP_JSON_ARRAY) ||
	    !(rule->nodes = allocate(context, kp_json_size(array) * sizeof *rule->nodes)))
		return false;
	KP_EACH_ITEM (item, array)
		if (!subschema(context, item, &rule->nodes[rule->n++]))
			return false;
	return true;
}

static const uint8_t *decode(struct context *context, const struct kp_token *string, size_t *n)
{
	uint8_t *text = expect(context, string, KP_JSON_STRING) ? allocate(context, string->n) : NULL;

	*n = text ? kp_json_decode(string, text) : 0;
	return text;
}

static const struct kp_pattern *pattern_of(struct context *context, const struct kp_token *string)
{
	struct kp_json_schema *schema = context->compiler->schema;
	struct kp_pattern *pattern = NULL;
	struct kt_err why = {0};
	size_t n;
	const char *text = (const char *)decode(context, string, &n);

	if (text && KT_RESERVE(schema->patterns, schema->capacity, schema->npatterns + 1))
		pattern = kp_pattern_new(text, n, &why);
	if (pattern)
		return schema->patterns[schema->npatterns++] = pattern;
	FAIL(context, string, "cannot compile the pattern: %s", why.code ? why.text : "out of memory");
	return NULL;
}

/* A hash table for up to n names. */
static struct kp_members *new_members(struct context *context, size_t n)
{
	struct kp_members *members = allocate(context, sizeof *members);
	size_t size = 4;

	while (size <= 3 * n)
		size *= 2;
	if (!members || !(members->slots = allocate(context, size * sizeof *members->slots)))
		return NULL;
	members->mask = size - 1;
	return members;
}

static struct kp_property *property_of(struct context *context, const struct kp_members *members,
				       const struct kp_token *name)
{
	size_t n;
	const uint8_t *text = decode(context, name, &n);
	struct kp_property *property = text ? kp_property_slot(members, text, n) : NULL;

	if (property) {
		property->name = text;
		property->n = n;
	}
	return property;
}

/* ---- any type ---- */

static bool add_type(struct context *context, const struct kp_token *name)
{
	static const char *const names[] = {"null", "boolean", "number", "string", "array", "object", "integer"};

	for (unsigned i = 0; i < sizeof names / sizeof *names; i++) {
		if (kp_json_text_is(name, names[i])) {
			context->node->types |= 1U << i;
			return true;
		}
	}
	return FAIL(context, name, "must be 'null', 'boolean', 'number', 'integer', 'string', 'array' or 'object'");
}

static bool compile_type(struct context *context, struct kp_rule *rule)
{
	context->node->types = 0;
	if (rule->value->type != KP_JSON_ARRAY)
		return add_type(context, rule->value);
	KP_EACH_ITEM (name, rule->value)
		if (!add_type(context, name))
			return false;
	return true;
}

static bool compile_const(struct context *context, struct kp_rule *rule)
{
	return keep(context, rule);
}

static bool compile_enum(struct context *context, struct kp_rule *rule)
{
	if (!expect(context, rule->value, KP_JSON_ARRAY))
		return false;
	if (kp_json_size(rule->value) <= SHORT_ENUM)
		return keep(context, rule);
	if (!(rule->members = new_members(context, kp_json_size(rule->value))))
		return false;
	KP_EACH_ITEM (value, rule->value)
		if (value->type == KP_JSON_STRING && !property_of(context, rule->members, value))
			return false;
	return keep(context, rule);
}

static bool compile_reference(struct context *context, struct kp_rule *rule)
{
	return (rule = keep(context, rule)) && kp_compile_reference(context->compiler, context->node, rule);
}

static bool compile_definitions(struct context *context, struct kp_rule *rule)
{
	if (rule->value->type == KP_JSON_OBJECT)
		KP_EACH_MEMBER (name, rule->value)
			if (name[1].type == KP_JSON_OBJECT && !subschema(context, name + 1, &rule->node))
				return false;
	return true;
}

static bool compile_one(struct context *context, struct kp_rule *rule)
{
	context->node->has_unevaluated |= rule->kind == KP_RULE_UNEVALUATED;
	return subschema(context, rule->value, &rule->node) && keep(context, rule);
}

/* A subschema that another keyword applies, or none; references may still point into it. */
static bool compile_unapplied(struct context *context, struct kp_rule *rule)
{
	return subschema(context, rule->value, &rule->node);
}

static bool compile_list(struct context *context, struct kp_rule *rule)
{
	return subschemas(context, rule->value, rule) && keep(context, rule);
}

static bool compile_if(struct context *context, struct kp_rule *rule)
{
	return (rule->nodes = allocate(context, 2 * sizeof *rule->nodes)) &&
	       subschema(context, sibling(context, "then"), &rule->nodes[0]) &&
	       subschema(context, sibling(context, "else"), &rule->nodes[1]) && compile_one(context, rule);
}

/* ---- numbers, strings and sizes ---- */

static bool compile_number(struct context *context, struct kp_rule *rule)
{
	if (!expect(context, rule->value, KP_JSON_NUMBER))
		return false;
	rule->number = kp_number_of(rule->value);
	return keep(context, rule);
}

/* In draft-04 the exclusive keywords are booleans that modify the bound. */
static bool compile_bound(struct context *context, struct kp_rule *rule)
{
	const struct kp_token *flag =
		sibling(context, rule->kind == KP_RULE_MINIMUM ? "exclusiveMinimum" : "exclusiveMaximum");

	rule->exclusive = draft_of(context) == KP_DRAFT_04 && flag && *flag->p == 't';
	return compile_number(context, rule);
}

static bool compile_exclusive(struct context *context, struct kp_rule *rule)
{
	rule->exclusive = true;
	return draft_of(context) == KP_DRAFT_04 ? expect(context, rule->value, KP_JSON_BOOLEAN)
						: compile_number(context, rule);
}

static bool compile_multiple(struct context *context, struct kp_rule *rule)
{
	if (!compile_number(context, rule))
		return false;
	if (!kp_number_is_integer(&rule->number))
		context->compiler->schema->caveats |= KP_JSON_FRACTIONAL_MULTIPLE;
	return (!rule->number.negative && rule->number.digits > 0 && rule->number.digits <= KP_DIVISOR_DIGITS) ||
	       FAIL(context, rule->value, "must be positive, with at most %d significant digits", KP_DIVISOR_DIGITS);
}

uint64_t kp_assertion_step(struct kp_assertion assertion, size_t decimals)
{
	return assertion.is_of_number && assertion.rule->kind == KP_RULE_MULTIPLE_OF
		       ? kp_number_step(&assertion.rule->number, decimals)
		       : 0;
}

static bool read_count(struct context *context, const struct kp_token *value, uint64_t *count)
{
	return !value || kp_json_count(value, count) || FAIL(context, value, "must be a non-negative integer");
}

static bool compile_size(struct context *context, struct kp_rule *rule)
{
	return read_count(context, rule->value, rule->kind == KP_RULE_MIN_SIZE ? &rule->min : &rule->max) &&
	       keep(context, rule);
}

static bool compile_pattern(struct context *context, struct kp_rule *rule)
{
	return (rule->pattern = pattern_of(context, rule->value)) && keep(context, rule);
}

/* ---- arrays ---- */

static bool compile_prefix_items(struct context *context, struct kp_rule *rule)
{
	return subschema(context, sibling(context, "items"), &rule->node) && compile_list(context, rule);
}

static bool compile_items(struct context *context, struct kp_rule *rule)
{
	if (draft_of(context) == KP_DRAFT_2020)
		return sibling(context, "prefixItems") || compile_one(context, rule);
	if (rule->value->type != KP_JSON_ARRAY)
		return compile_one(context, rule);
	return subschema(context, sibling(context, "additionalItems"), &rule->node) && compile_list(context, rule);
}

static bool compile_contains(struct context *context, struct kp_rule *rule)
{
	rule->min = 1;
	rule->max = UINT64_MAX;
	rule->annotates = draft_of(context) == KP_DRAFT_2020;
	if (draft_of(context) < KP_DRAFT_2019)
		return compile_one(context, rule);
	return read_count(context, sibling(context, "minContains"), &rule->min) &&
	       read_count(context, sibling(context, "maxContains"), &rule->max) && compile_one(context, rule);
}

static bool compile_unique(struct context *context, struct kp_rule *rule)
{
	return expect(context, rule->value, KP_JSON_BOOLEAN) && (*rule->value->p == 'f' || keep(context, rule));
}

/* ---- objects ---- */

static struct kp_members *members_of(struct context *context, struct kp_rule *rule)
{
	const struct kp_token *lists[] = {sibling(context, "properties"), sibling(context, "required")};
	size_t needed = 0;

	if (context->members)
		return context->members->members;
	for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
		needed += lists[i] ? kp_json_size(lists[i]) : 0;
	if (!(rule->members = new_members(context, needed)) || !(context->members = keep(context, rule)))
		return NULL;
	return rule->members;
}

static bool compile_properties(struct context *context, struct kp_rule *rule)
{
	struct kp_members *members = members_of(context, rule);
	struct kp_property *property;

	if (!members || !expect(context, rule->value, KP_JSON_OBJECT))
		return false;
	KP_EACH_MEMBER (name, rule->value)
		if (!(property = property_of(context, members, name)) || !subschema(context, name + 1, &property->node))
			return false;
	return true;
}

static bool compile_required(struct context *context, struct kp_rule *rule)
{
	struct kp_members *members = members_of(context, rule);
	struct kp_property *property;

	if (!members || !expect(context, rule->value, KP_JSON_ARRAY))
		return false;
	members->required = rule->value;
	KP_EACH_ITEM (name, rule->value) {
		if (!(property = property_of(context, members, name)))
			return false;
		if (!property->required_bit)
			members->required_bits |= property->required_bit = members->required_bits + 1;
	}
	return true;
}

static bool compile_pattern_properties(struct context *context, struct kp_rule *rule)
{
	struct kp_members *members = members_of(context, rule);

	if (!members || !expect(context, rule->value, KP_JSON_OBJECT) ||
	    !(members->patterns = allocate(context, kp_json_size(rule->value) * sizeof *members->patterns)))
		return false;
	KP_EACH_MEMBER (name, rule->value) {
		struct kp_pattern_property *property = &members->patterns[members->npatterns++];

		if (!(property->pattern = pattern_of(context, name)) || !subschema(context, name + 1, &property->node))
			return false;
	}
	return true;
}

static bool compile_additional(struct context *context, struct kp_rule *rule)
{
	return members_of(context, rule) && subschema(context, rule->value, &context->members->node);
}

static bool compile_dependencies(struct context *context, struct kp_rule *rule)
{
	if (!expect(context, context->value, KP_JSON_OBJECT))
		return false;
	KP_EACH_MEMBER (name, context->value) {
		rule->value = name;
		rule->node = NULL;
		if ((name[1].type != KP_JSON_ARRAY && !subschema(context, name + 1, &rule->node)) ||
		    !keep(context, rule))
			return false;
	}
	return true;
}

/* ---- the table ---- */

#define ALWAYS KP_DRAFT_04, KP_DRAFT_2020
#define SINCE(draft) KP_DRAFT_##draft, KP_DRAFT_2020

enum { SEEN_BESIDE_OLD_REF = 3 };

/* Rules are checked in this order. The unevaluated keywords must come last. */
static const struct keyword keywords[] = {
	{"definitions", ALWAYS, compile_definitions, 0, 0},
	{"$defs", ALWAYS, compile_definitions, 0, 0},
	{"$ref", ALWAYS, compile_reference, KP_RULE_REF, KP_ANY_TYPE},
	{"$recursiveRef", KP_DRAFT_2019, KP_DRAFT_2019, compile_reference, KP_RULE_DYNAMIC_REF, KP_ANY_TYPE},
	{"$dynamicRef", SINCE(2020), compile_reference, KP_RULE_DYNAMIC_REF, KP_ANY_TYPE},
	{"type", ALWAYS, compile_type, 0, 0},
	{"const", SINCE(06), compile_const, KP_RULE_CONST, KP_ANY_TYPE},
	{"enum", ALWAYS, compile_enum, KP_RULE_ENUM, KP_ANY_TYPE},
	{"minimum", ALWAYS, compile_bound, KP_RULE_MINIMUM, KP_NUMBERS},
	{"maximum", ALWAYS, compile_bound, KP_RULE_MAXIMUM, KP_NUMBERS},
	{"exclusiveMinimum", ALWAYS, compile_exclusive, KP_RULE_MINIMUM, KP_NUMBERS},
	{"exclusiveMaximum", ALWAYS, compile_exclusive, KP_RULE_MAXIMUM, KP_NUMBERS},
	{"multipleOf", ALWAYS, compile_multiple, KP_RULE_MULTIPLE_OF, KP_NUMBERS},
	{"minLength", ALWAYS, compile_size, KP_RULE_MIN_SIZE, KP_STRINGS},
	{"maxLength", ALWAYS, compile_size, KP_RULE_MAX_SIZE, KP_STRINGS},
	{"pattern", ALWAYS, compile_pattern, KP_RULE_PATTERN, KP_STRINGS},
	{"minItems", ALWAYS, compile_size, KP_RULE_MIN_SIZE, KP_ARRAYS},
	{"maxItems", ALWAYS, compile_size, KP_RULE_MAX_SIZE, KP_ARRAYS},
	{"prefixItems", SINCE(2020), compile_prefix_items, KP_RULE_ITEMS, KP_ARRAYS},
	{"items", ALWAYS, compile_items, KP_RULE_ITEMS, KP_ARRAYS},
	{"additionalItems", KP_DRAFT_04, KP_DRAFT_2019, compile_unapplied, 0, 0},
	{"minContains", SINCE(2019), NULL, 0, 0},
	{"maxContains", SINCE(2019), NULL, 0, 0},
	{"contains", SINCE(06), compile_contains, KP_RULE_CONTAINS, KP_ARRAYS},
	{"uniqueItems", ALWAYS, compile_unique, KP_RULE_UNIQUE, KP_ARRAYS},
	{"minProperties", ALWAYS, compile_size, KP_RULE_MIN_SIZE, KP_OBJECTS},
	{"maxProperties", ALWAYS, compile_size, KP_RULE_MAX_SIZE, KP_OBJECTS},
	{"properties", ALWAYS, compile_properties, KP_RULE_MEMBERS, KP_OBJECTS},
	{"required", ALWAYS, compile_required, KP_RULE_MEMBERS, KP_OBJECTS},
	{"patternProperties", ALWAYS, compile_pattern_properties, KP_RULE_MEMBERS, KP_OBJECTS},
	{"additionalProperties", ALWAYS, compile_additional, KP_RULE_MEMBERS, KP_OBJECTS},
	{"propertyNames", SINCE(06), compile_one, KP_RULE_PROPERTY_NAMES, KP_OBJECTS},
	{"dependencies", ALWAYS, compile_dependencies, KP_RULE_DEPENDENCY, KP_OBJECTS},
	{"dependentRequired", SINCE(2019), compile_dependencies, KP_RULE_DEPENDENCY, KP_OBJECTS},
	{"dependentSchemas", SINCE(2019), compile_dependencies, KP_RULE_DEPENDENCY, KP_OBJECTS},
	{"allOf", ALWAYS, compile_list, KP_RULE_ALL_OF, KP_ANY_TYPE},
	{"anyOf", ALWAYS, compile_list, KP_RULE_ANY_OF, KP_ANY_TYPE},
	{"oneOf", ALWAYS, compile_list, KP_RULE_ONE_OF, KP_ANY_TYPE},
	{"not", ALWAYS, compile_one, KP_RULE_NOT, KP_ANY_TYPE},
	{"if", SINCE(07), compile_if, KP_RULE_IF, KP_ANY_TYPE},
	{"then", SINCE(07), compile_unapplied, 0, 0},
	{"else", SINCE(07), compile_unapplied, 0, 0},
	{"unevaluatedItems", SINCE(2019), compile_one, KP_RULE_UNEVALUATED, KP_ARRAYS},
	{"unevaluatedProperties", SINCE(2019), compile_one, KP_RULE_UNEVALUATED, KP_OBJECTS},
};

bool kp_has_unknown_keyword(const struct kp_token *object)
{
	static const char *const annotations[] = {
		"$schema",	"$id",	      "id",	  "$anchor",	 "$dynamicAnchor",  "$recursiveAnchor",
		"$vocabulary",	"$comment",   "title",	  "description", "default",	    "examples",
		"format",	"deprecated", "readOnly", "writeOnly",	 "contentEncoding", "contentMediaType",
		"contentSchema"};
	size_t known = 0;

	for (size_t i = 0; i < sizeof keywords / sizeof *keywords; i++)
		known += kp_json_member(object, keywords[i].name) != NULL;
	for (size_t i = 0; i < sizeof annotations / sizeof *annotations; i++)
		known += kp_json_member(object, annotations[i]) != NULL;
	return kp_json_is(object, KP_JSON_OBJECT) && known < kp_json_size(object);
}

bool kp_compile_keywords(struct kp_compiler *compiler, struct kp_node *node)
{
	struct context context = {.compiler = compiler, .node = node, .end = &node->rules};
	enum kp_draft draft = draft_of(&context);
	bool only_ref = draft <= KP_DRAFT_07 && sibling(&context, "$ref");

	if (kp_json_is(sibling(&context, "format"), KP_JSON_STRING))
		compiler->schema->caveats |= KP_JSON_FORMAT;
	for (size_t i = 0; i < (only_ref ? SEEN_BESIDE_OLD_REF : sizeof keywords / sizeof *keywords); i++) {
		const struct keyword *keyword = &keywords[i];
		bool is_foreign = draft < keyword->first || draft > keyword->last;

		if (!(context.value = sibling(&context, keyword->name)))
			continue;
		compiler->too_early |= draft < keyword->first;
		if (is_foreign && compiler->lenient) {
			compiler->schema->caveats |= KP_JSON_IGNORED_PARTS;
			continue;
		}
		if (is_foreign)
			return FAIL(&context, context.value,
				    "this keyword is not part of %s; to use it, $schema must specify %s",
				    kp_draft_names[draft],
				    kp_draft_names[draft < keyword->first ? keyword->first : keyword->last]);
		if (keyword->compile && !keyword->compile(&context, &(struct kp_rule){.kind = keyword->kind,
										      .types = keyword->types,
										      .keyword = keyword->name,
										      .value = context.value}))
			return false;
	}
	return true;
}
