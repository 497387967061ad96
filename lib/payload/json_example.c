#include "lib/payload/json_example.h"

#include <stdarg.h>
#include <sys/param.h>

#include "lib/wire/buf.h"

enum { EXAMPLE_DEPTH = 8, EXAMPLE_NODES = 1000, SIZE_LIMIT = 100000, RESIZED_BYTES = 4 << 20, NUMBER_SIZE = 64 };

const char *kp_json_format(struct kw_arena *arena, const char *format, ...)
{
	va_list arguments;
	char *text;

	va_start(arguments, format);
	int n = vasprintf(&text, format, arguments);

	va_end(arguments);
	if (n < 0)
		return "";
	const char *copy = kw_strndup(arena, text, (size_t)n);

	free(text);
	return copy ? copy : "";
}

const char *kp_json_from(const struct kp_token *token)
{
	return (const char *)token->p - (token->type == KP_JSON_STRING);
}

const char *kp_json_to(const struct kp_token *token)
{
	return (const char *)token->p + token->n + (token->type == KP_JSON_STRING);
}

const char *kp_json_source(const struct kp_token *token, struct kw_arena *arena)
{
	return kp_json_format(arena, "%.*s", (int)(kp_json_to(token) - kp_json_from(token)), kp_json_from(token));
}

long double kp_json_real(const struct kp_token *token)
{
	char text[NUMBER_SIZE];

	if (!kp_json_is(token, KP_JSON_NUMBER))
		return 0;
	snprintf(text, sizeof text, "%.*s", (int)token->n, (const char *)token->p);
	return strtold(text, NULL);
}

/* Twenty digits hold any 64-bit integer. Fractions get fewer, so that they keep their decimal form. */
const char *kp_json_real_text(long double number, struct kw_arena *arena)
{
	const long double exact_below = 1e15L;

	return kp_json_format(arena, "%.*Lg", number < exact_below && number > -exact_below ? 15 : 20, number);
}

/* ---- edits ---- */

static void put_text(struct kw_buf *out, const char *text)
{
	kw_put(out, text, strlen(text));
}

/* Adds the tokens from `first` to `last` to a container. */
static void put_entry(struct kw_buf *out, const struct kp_token *first, const struct kp_token *last)
{
	put_text(out, out->n > 1 ? "," : "");
	kw_put(out, kp_json_from(first), (size_t)(kp_json_to(last) - kp_json_from(first)));
}

static const char *finish(struct kw_buf *out, const char *end, struct kw_arena *arena)
{
	const char *text = out->failed ? "" : kp_json_format(arena, "%.*s%s", (int)out->n, (const char *)out->p, end);

	kw_buf_fini(out);
	return text;
}

/* Only ASCII without escapes can be cut anywhere, so other text is replaced. */
static void put_characters(struct kw_buf *out, const struct kp_token *string, uint64_t size)
{
	size_t n = string->plain && kp_json_size(string) == string->n ? string->n : 0;

	for (size_t i = 0; i < size; i++)
		kw_put_u8(out, n ? string->p[MIN(i, n - 1)] : 'a');
}

const char *kp_json_resized(const struct kp_token *value, uint64_t size, struct kw_arena *arena)
{
	const struct kp_token *last = NULL;
	bool is_object = value->type == KP_JSON_OBJECT;
	struct kw_buf out;
	uint64_t n = 0;

	if (size > SIZE_LIMIT)
		return "";
	kw_buf_init(&out, RESIZED_BYTES);
	kw_put(&out, kp_json_from(value), 1);
	if (value->type == KP_JSON_STRING) {
		put_characters(&out, value, size);
		return finish(&out, "\"", arena);
	}
	for (const struct kp_token *at = value + 1; at < kp_json_end(value) && n < size; at = kp_json_end(last), n++) {
		last = at + is_object;
		put_entry(&out, at, last);
	}
	for (; n < size && !out.failed; n++) {
		put_text(&out, n ? "," : "");
		if (is_object)
			put_text(&out, kp_json_format(arena, "\"kassay%llu\":", (unsigned long long)n));
		/* Numbers differ, for the sake of uniqueItems. */
		if (!last || last->type == KP_JSON_NUMBER)
			put_text(&out, kp_json_real_text(kp_json_real(last) + (long double)n, arena));
		else
			kw_put(&out, kp_json_from(last), (size_t)(kp_json_to(last) - kp_json_from(last)));
	}
	return finish(&out, is_object ? "}" : "]", arena);
}

const char *kp_json_without(const struct kp_token *object, const struct kp_token *name, struct kw_arena *arena)
{
	struct kw_buf out;

	kw_buf_init(&out, 0);
	put_text(&out, "{");
	KP_EACH_MEMBER (member, object)
		if (!kp_json_equal(member, name, &(int64_t){INT64_MAX}))
			put_entry(&out, member, member + 1);
	return finish(&out, "}", arena);
}

/* ---- examples ---- */

/* A schema can refer to itself, so both the depth and the number of nodes are limited. */
struct guess {
	struct kw_arena *arena;
	int depth, nodes;
};

static const char *example(struct guess *guess, const struct kp_node *node);

static const struct kp_rule *find_rule(const struct kp_node *node, enum kp_rule_kind kind, unsigned types)
{
	for (const struct kp_rule *rule = node->rules; rule; rule = rule->next)
		if (rule->kind == kind && rule->types & types)
			return rule;
	return NULL;
}

static uint64_t least_size(const struct kp_node *node, unsigned types)
{
	const struct kp_rule *rule = find_rule(node, KP_RULE_MIN_SIZE, types);

	return rule ? MIN(MAX(rule->min, 1), (uint64_t)EXAMPLE_NODES) : 1;
}

static const char *example_object(struct guess *guess, const struct kp_members *members)
{
	struct kw_buf out;

	if (!members || !members->required)
		return "{}";
	kw_buf_init(&out, 0);
	put_text(&out, "{");
	KP_EACH_ITEM (name, members->required) {
		const struct kp_node *node = kp_property_slot(members, name->p, name->n)->node;

		put_entry(&out, name, name);
		put_text(&out, ":");
		put_text(&out, node ? example(guess, node) : "1");
	}
	return finish(&out, "}", guess->arena);
}

static const char *example_array(struct guess *guess, const struct kp_node *node)
{
	const struct kp_rule *items = find_rule(node, KP_RULE_ITEMS, KP_ARRAYS);
	const char *text = "";

	for (size_t i = 0; items && i < least_size(node, KP_ARRAYS) && (i < items->n || items->node); i++)
		text = kp_json_format(guess->arena, "%s%s%s", text, i ? "," : "",
				      example(guess, i < items->n ? items->nodes[i] : items->node));
	return kp_json_format(guess->arena, "[%s]", text);
}

static const char *example_number(struct guess *guess, const struct kp_node *node)
{
	const struct kp_rule *min = find_rule(node, KP_RULE_MINIMUM, KP_NUMBERS);
	const struct kp_rule *max = find_rule(node, KP_RULE_MAXIMUM, KP_NUMBERS);

	if (!min && !max)
		return "0";
	return kp_json_real_text(min ? kp_json_real(min->value) + min->exclusive
				     : kp_json_real(max->value) - max->exclusive,
				 guess->arena);
}

/* A value that the schema itself spells out. */
static const struct kp_token *given_value(const struct kp_node *node)
{
	const struct kp_token *list = kp_json_member(node->json, "enum"), *one = kp_json_member(node->json, "const");

	if (!list)
		list = kp_json_member(node->json, "examples");
	if (!one && kp_json_is(list, KP_JSON_ARRAY) && list->span > 1)
		one = list + 1;
	return one;
}

static const char *example_of_type(struct guess *guess, const struct kp_node *node)
{
	const struct kp_rule *members = find_rule(node, KP_RULE_MEMBERS, KP_OBJECTS);
	unsigned types = node->types;

	/* Without `type`, the other keywords show what is meant. */
	for (const struct kp_rule *rule = node->rules; rule && types == KP_ANY_TYPE; rule = rule->next) {
		if (rule->kind == KP_RULE_REF || rule->kind == KP_RULE_DYNAMIC_REF)
			return example(guess, rule->node);
		if ((rule->kind == KP_RULE_ALL_OF || rule->kind == KP_RULE_ANY_OF || rule->kind == KP_RULE_ONE_OF) &&
		    rule->n > 0)
			return example(guess, rule->nodes[0]);
		types &= rule->types;
	}
	if (types & KP_STRINGS)
		return kp_json_resized(&(struct kp_token){.p = (const uint8_t *)"\"\"" + 1, .type = KP_JSON_STRING},
				       least_size(node, KP_STRINGS), guess->arena);
	if (types & (KP_NUMBERS | KP_INTEGERS))
		return example_number(guess, node);
	if (types & KP_OBJECTS)
		return example_object(guess, members ? members->members : NULL);
	if (types & KP_ARRAYS)
		return example_array(guess, node);
	return types & 1U << KP_JSON_BOOLEAN ? "true" : "null";
}

static const char *example(struct guess *guess, const struct kp_node *node)
{
	const struct kp_token *given = given_value(node);

	if (given)
		return kp_json_source(given, guess->arena);
	if (guess->depth == EXAMPLE_DEPTH || ++guess->nodes > EXAMPLE_NODES)
		return "null";
	guess->depth++;
	const char *text = example_of_type(guess, node);

	guess->depth--;
	return text;
}

const char *kp_json_example(const struct kp_node *node, struct kw_arena *arena)
{
	return example(&(struct guess){.arena = arena}, node);
}
