/* A validator may skip any one assertion of a schema. To show that, a variant must break this assertion and no other.
 *
 * The sample and the schema are walked together. At each value, a few replacements are guessed for each assertion. A
 * guess is kept only if the checker rejects the whole text, and accepts it once this assertion is waived. So a wrong
 * guess costs time, but never yields a wrong variant. Where the sample lacks a part of the schema, such as an optional
 * member, an example is inserted and varied instead. An assertion stays unbroken if no guess fits, which is common
 * for patterns of absent members and for conditions, or if the other assertions imply it. */
#include "lib/payload/json_schema_break.h"

#include <ctype.h>

#include "lib/payload/json_example.h"

enum {
	VISITS_MAX = 16, /* of one node for each sample, which also ends recursion */
	ITEMS_MAX = 3,	 /* of an array, after those that have their own schemas */
	DEPTH_MAX = 200,
	CHECKED_BYTES_MAX = 256 << 20,
	CHECK_OVERHEAD = 1000, /* bytes that a check counts as, beyond its text */
	ARENA_BYTES = 128 << 20,
	PATH_SIZE = 200,
};

static const char *const way_texts[KP_BREAK_WAYS] = {
	"", " by null", " by another case", " by a prefix", " by a suffix", " in the last item", " by a fraction"};

/* Of a node or an assertion. A node's own token also stands for its `type`. */
struct mark {
	const struct kp_token *token;
	bool is_broken[KP_BREAK_WAYS], is_listed;
	int visits;
	UT_hash_handle hh;
};

struct kp_breaker {
	const struct kp_json_schema *schema;
	struct mark *marks, spare; /* the spare one serves without memory */
	struct kw_arena lasting, scratch;
	int64_t budget; /* bytes that may still be checked */
	int depth;
	enum kp_break_way way;
	int last_items; /* that enclose the current value */
	kp_variant_fn *found;
	void *arg;
};

/* A value, and the text around it. */
struct site {
	const char *before, *after;
	const struct kp_token *value;
};

struct assertion {
	const struct kp_node *node;
	const struct kp_token *token;
};

#define FORMAT(breaker, ...) kp_json_format(&(breaker)->scratch, __VA_ARGS__)
#define TRY(breaker, assertion, site, ...) try_each(breaker, assertion, site, (const char *const[]){__VA_ARGS__, NULL})

static struct mark *mark_of(struct kp_breaker *breaker, const struct kp_token *token)
{
	struct mark *mark;

	HASH_FIND_PTR(breaker->marks, &token, mark);
	if (mark)
		return mark;
	mark = kw_alloc(&breaker->lasting, sizeof *mark);
	if (!mark)
		return &breaker->spare;
	mark->token = token;
	HASH_ADD_PTR(breaker->marks, token, mark);
	return mark;
}

static void report(struct kp_breaker *breaker, struct assertion assertion, struct kw_str text)
{
	const struct kp_token *token = assertion.token, *type = kp_json_member(token, "type");
	const char *source = assertion.node->resource->source;
	char path[PATH_SIZE], name[3 * PATH_SIZE];
	bool is_name = token->type == KP_JSON_STRING && token != kp_json_member(assertion.node->json, "pattern") &&
		       token != kp_json_member(assertion.node->json, "const");

	kp_json_path(assertion.node->resource->document, token == assertion.node->json && type ? type : token, path,
		     sizeof path);
	snprintf(name, sizeof name, "%.100s%s%s%s%.*s%s", source ? source : "", source && *source ? "#" : "", path,
		 is_name ? " " : "", is_name ? (int)token->n : 0, (const char *)token->p, way_texts[breaker->way]);
	kt_clean(name);
	breaker->found(breaker->arg, name, text);
}

/* Reports the first replacement of the value that breaks only this assertion. A null may break several. */
static void try_each(struct kp_breaker *breaker, struct assertion assertion, struct site site,
		     const char *const *guesses)
{
	for (; *guesses && breaker->budget > 0; guesses++) {
		struct kp_fault fault;
		char *text;
		int n = **guesses ? asprintf(&text, "%s%s%s", site.before, *guesses, site.after) : -1;

		if (n < 0)
			continue;
		breaker->budget -= n + CHECK_OVERHEAD;
		bool fits = !kp_json_schema_check(breaker->schema, (uint8_t *)text, (size_t)n, &fault) &&
			    fault.cause == KP_UNREADABLE &&
			    (breaker->way == KP_BY_NULL ||
			     kp_json_schema_check_waiving(breaker->schema, assertion.token, (uint8_t *)text, (size_t)n,
							  &fault));

		if (fits) {
			mark_of(breaker, assertion.token)->is_broken[breaker->way] = true;
			report(breaker, assertion, (struct kw_str){text, n});
		}
		free(text);
		if (fits)
			return;
	}
}

static bool is_unbroken(struct kp_breaker *breaker, const struct kp_token *token)
{
	return !mark_of(breaker, token)->is_broken[breaker->way];
}

/* Whether the way takes any value that breaks an assertion here. */
static bool takes_any_value(const struct kp_breaker *breaker)
{
	return breaker->way == KP_BY_ANY_VALUE || breaker->last_items > 0;
}

/* ---- guesses ---- */

static const char *number_text(struct kp_breaker *breaker, long double number)
{
	return kp_json_real_text(number, &breaker->scratch);
}

static void break_type(struct kp_breaker *breaker, const struct kp_node *node, struct site site)
{
	struct assertion assertion = {node, node->json};
	const long double half = 0.5L;

	if (node->types == KP_ANY_TYPE || !is_unbroken(breaker, node->json))
		return;
	/* A validator may take any number for an integer. */
	if (node->types & KP_INTEGERS)
		TRY(breaker, assertion, site, number_text(breaker, kp_json_real(site.value) + half),
		    number_text(breaker, kp_json_real(site.value) - half));
	TRY(breaker, assertion, site, "\"1\"", "1", "true", "[]", "{}", "null");
}

/* OpenAPI's `nullable` is not a keyword of JSON Schema, but some validators honour it. */
static void break_by_null(struct kp_breaker *breaker, const struct kp_node *node, struct site site)
{
	const struct kp_token *token =
		node->types & 1U << KP_JSON_NULL ? kp_json_member(node->json, "enum") : node->json;

	if (token && is_unbroken(breaker, token) && !kp_json_member(node->json, "nullable"))
		TRY(breaker, ((struct assertion){node, token}), site, "null");
}

static const char *other_case(struct kp_breaker *breaker, const struct kp_token *string)
{
	char *text = kw_sprintf(&breaker->scratch, "\"%.*s\"", (int)string->n, (const char *)string->p);

	for (unsigned char *c = (unsigned char *)text; c && *c; c++)
		*c = (unsigned char)(isupper(*c) ? tolower(*c) : toupper(*c));
	return text;
}

/* A newline is no suffix to try, because Java and Python let `$` match before it. */
static void break_nearly(struct kp_breaker *breaker, struct assertion assertion, const struct kp_rule *rule,
			 struct site site)
{
	const char *text = (const char *)site.value->p;
	int n = (int)site.value->n;

	if (breaker->way == KP_BY_OTHER_CASE && (rule->kind == KP_RULE_ENUM || rule->kind == KP_RULE_CONST))
		TRY(breaker, assertion, site, other_case(breaker, site.value));
	else if (breaker->way == KP_BY_PREFIX && rule->kind == KP_RULE_PATTERN)
		TRY(breaker, assertion, site, FORMAT(breaker, "\"! %.*s\"", n, text),
		    FORMAT(breaker, "\"!%.*s\"", n, text));
	else if (breaker->way == KP_BY_SUFFIX && rule->kind == KP_RULE_PATTERN)
		TRY(breaker, assertion, site, FORMAT(breaker, "\"%.*s !\"", n, text),
		    FORMAT(breaker, "\"%.*s!\"", n, text));
}

static void break_number(struct kp_breaker *breaker, struct assertion assertion, const struct kp_rule *rule,
			 struct site site)
{
	long double bound = kp_json_real(rule->value), outward = rule->kind == KP_RULE_MINIMUM ? -1 : 1;
	long double step = kp_json_real(kp_json_member(assertion.node->json, "multipleOf"));
	long double value = kp_json_real(site.value);

	if (rule->kind == KP_RULE_MULTIPLE_OF)
		TRY(breaker, assertion, site, number_text(breaker, value + 1), number_text(breaker, value - 1),
		    number_text(breaker, value + step / 2), number_text(breaker, value - step / 2));
	else
		TRY(breaker, assertion, site, kp_json_source(rule->value, &breaker->scratch),
		    number_text(breaker, bound + outward), number_text(breaker, bound + outward * step),
		    number_text(breaker, bound * 2));
}

/* Most validators compare doubles, so a fraction that a double cannot hold beside the bound is no fair test. */
static void break_by_fraction(struct kp_breaker *breaker, struct assertion assertion, const struct kp_rule *rule,
			      struct site site)
{
	const long double fraction = 0.001L, largest_bound = 1e11L;
	long double bound = kp_json_real(rule->value), outward = rule->kind == KP_RULE_MINIMUM ? -1 : 1;
	long double step = kp_json_real(kp_json_member(assertion.node->json, "multipleOf"));

	if ((rule->kind == KP_RULE_MINIMUM || rule->kind == KP_RULE_MAXIMUM) && bound < largest_bound &&
	    bound > -largest_bound && step < 1)
		TRY(breaker, assertion, site, number_text(breaker, bound + outward * (step > 0 ? step : fraction)));
}

/* For assertions that allow few values. The first guesses keep the value's type and size, which others may assert. */
static void break_choice(struct kp_breaker *breaker, struct assertion assertion, struct site site)
{
	const struct kp_token *value = site.value;
	const char *text = (const char *)value->p;
	int n = value->type == KP_JSON_STRING && value->n > 0 ? (int)value->n : 0;
	long double number = kp_json_real(value);

	if (n > 0)
		TRY(breaker, assertion, site, FORMAT(breaker, "\"%.*sq\"", n - 1, text),
		    FORMAT(breaker, "\"%.*sQ\"", n - 1, text), FORMAT(breaker, "\"!%.*s\"", n - 1, text + 1),
		    FORMAT(breaker, "\"%.*s!\"", n, text));
	if (is_unbroken(breaker, assertion.token))
		TRY(breaker, assertion, site, KP_ANY_STRING, "\"!\"", "\"\"", number_text(breaker, number + 1),
		    number_text(breaker, number - 1), "987654321", "true", "false", "[]", "{}", "null");
}

static void break_array(struct kp_breaker *breaker, struct assertion assertion, const struct kp_rule *rule,
			struct site site)
{
	size_t size = kp_json_size(site.value);
	const char *first = size ? kp_json_source(site.value + 1, &breaker->scratch) : "1";

	if (rule->kind == KP_RULE_UNIQUE) {
		TRY(breaker, assertion, site, FORMAT(breaker, "[%s,%s]", first, first),
		    FORMAT(breaker, "[%s,%s", first, kp_json_source(site.value, &breaker->scratch) + 1));
		return;
	}
	TRY(breaker, assertion, site, "[]", FORMAT(breaker, "[%s]", first), "[\"kassay\"]", "[0]");
}

static void break_required(struct kp_breaker *breaker, const struct kp_node *node, const struct kp_token *names,
			   struct site site)
{
	if (!kp_json_is(names, KP_JSON_ARRAY) || !takes_any_value(breaker))
		return;
	KP_EACH_ITEM (name, names)
		if (is_unbroken(breaker, name) && breaker->budget > 0)
			TRY(breaker, ((struct assertion){node, name}), site,
			    kp_json_without(site.value, name, &breaker->scratch));
}

/* Whether the rule asserts something itself, instead of applying subschemas. */
static bool is_assertion(const struct kp_rule *rule)
{
	switch (rule->kind) {
	case KP_RULE_MIN_SIZE:
		return rule->min > 0;
	case KP_RULE_CONST:
	case KP_RULE_ENUM:
	case KP_RULE_NOT:
	case KP_RULE_MINIMUM:
	case KP_RULE_MAXIMUM:
	case KP_RULE_MULTIPLE_OF:
	case KP_RULE_MAX_SIZE:
	case KP_RULE_PATTERN:
	case KP_RULE_CONTAINS:
	case KP_RULE_UNIQUE:
		return true;
	default:
		return false;
	}
}

static void break_rule(struct kp_breaker *breaker, const struct kp_node *node, const struct kp_rule *rule,
		       struct site site)
{
	struct assertion assertion = {node, rule->value};

	if (rule->types == KP_NUMBERS)
		break_number(breaker, assertion, rule, site);
	else if (rule->kind == KP_RULE_MIN_SIZE)
		TRY(breaker, assertion, site, kp_json_resized(site.value, rule->min - 1, &breaker->scratch));
	else if (rule->kind == KP_RULE_MAX_SIZE)
		TRY(breaker, assertion, site, kp_json_resized(site.value, rule->max + 1, &breaker->scratch));
	else if (rule->types == KP_ARRAYS)
		break_array(breaker, assertion, rule, site);
	else if (rule->kind == KP_RULE_NOT)
		TRY(breaker, assertion, site, kp_json_example(rule->node, &breaker->scratch));
	else
		break_choice(breaker, assertion, site);
}

/* ---- the walk ---- */

static void walk(struct kp_breaker *breaker, const struct kp_node *node, struct site site);

static bool can_visit(struct kp_breaker *breaker, const struct kp_node *node)
{
	return node && breaker->budget > 0 && !breaker->scratch.failed && breaker->depth < DEPTH_MAX &&
	       mark_of(breaker, node->json)->visits < VISITS_MAX;
}

/* Walks a member's value or name, or an item. */
static void walk_child(struct kp_breaker *breaker, const struct kp_node *node, struct site site,
		       const struct kp_token *child)
{
	const char *from = kp_json_from(site.value), *rest = kp_json_to(child);

	if (can_visit(breaker, node))
		walk(breaker, node,
		     (struct site){FORMAT(breaker, "%s%.*s", site.before, (int)(kp_json_from(child) - from), from),
				   FORMAT(breaker, "%.*s%s", (int)(kp_json_to(site.value) - rest), rest, site.after),
				   child});
}

/* Walks an example of the node in place of the site's value. */
static void walk_example(struct kp_breaker *breaker, const struct kp_node *node, struct site site)
{
	const char *text = can_visit(breaker, node) ? kp_json_example(node, &breaker->scratch) : "";

	site.value = *text ? kp_json_load(text, strlen(text), &breaker->scratch, &(struct kt_err){0}) : NULL;
	if (site.value)
		walk(breaker, node, site);
}

/* Walks an example at the end of an array or, with a name, of an object. */
static void walk_added(struct kp_breaker *breaker, const struct kp_node *node, struct site site, const char *name)
{
	if (can_visit(breaker, node))
		walk_example(
			breaker, node,
			(struct site){.before = FORMAT(breaker, "%s%.*s%s%s%s", site.before, (int)site.value->n - 1,
						       kp_json_from(site.value), site.value->span > 1 ? "," : "",
						       name ? name : "", name ? ":" : ""),
				      .after = FORMAT(breaker, "%c%s", name ? '}' : ']', site.after)});
}

/* Walks the last of several items. An only item gets a copy behind it. */
static void walk_last_item(struct kp_breaker *breaker, const struct kp_node *node, struct site site,
			   const struct kp_token *last)
{
	breaker->last_items++;
	if (last != site.value + 1)
		walk_child(breaker, node, site, last);
	else if (can_visit(breaker, node))
		walk(breaker, node,
		     (struct site){FORMAT(breaker, "%s[%s,", site.before, kp_json_source(last, &breaker->scratch)),
				   FORMAT(breaker, "]%s", site.after), last});
	breaker->last_items--;
}

static void walk_items(struct kp_breaker *breaker, const struct kp_rule *rule, struct site site)
{
	size_t i = 0, others = breaker->way == KP_IN_LAST_ITEM ? 0 : ITEMS_MAX;
	const struct kp_token *last = NULL;

	KP_EACH_ITEM (item, site.value) {
		if (i < rule->n + others)
			walk_child(breaker, i < rule->n ? rule->nodes[i] : rule->node, site, item);
		last = item;
		i++;
	}
	if (i > rule->n && breaker->way == KP_IN_LAST_ITEM)
		walk_last_item(breaker, rule->node, site, last);
	if (i <= rule->n)
		walk_added(breaker, i < rule->n ? rule->nodes[i] : rule->node, site, NULL);
}

static const struct kp_node *property_node(struct kp_breaker *breaker, const struct kp_members *members,
					   const struct kp_token *name)
{
	uint8_t *text = kw_alloc(&breaker->scratch, name->n + 1);

	return text ? kp_property_slot(members, text, kp_json_decode(name, text))->node : NULL;
}

static void walk_members(struct kp_breaker *breaker, const struct kp_node *node, const struct kp_rule *rule,
			 struct site site)
{
	const struct kp_token *properties = kp_json_member(node->json, "properties");
	const struct kp_members *members = rule->members;

	break_required(breaker, node, members->required, site);
	KP_EACH_MEMBER (name, site.value) {
		const struct kp_node *own = property_node(breaker, members, name);

		walk_child(breaker, own ? own : rule->node, site, name + 1);
		for (size_t i = 0; i < members->npatterns && !own; i++)
			walk_child(breaker, members->patterns[i].node, site, name + 1);
	}
	walk_added(breaker, rule->node, site, KP_ANY_STRING);
	if (!properties)
		return;
	KP_EACH_MEMBER (name, properties) {
		const char *text = kp_json_text(name, &breaker->scratch);

		if (text && !kp_json_member(site.value, text))
			walk_added(breaker, property_node(breaker, members, name), site,
				   kp_json_source(name, &breaker->scratch));
	}
}

static void walk_rule(struct kp_breaker *breaker, const struct kp_node *node, const struct kp_rule *rule,
		      struct site site)
{
	switch (rule->kind) {
	case KP_RULE_ALL_OF:
	case KP_RULE_ANY_OF:
	case KP_RULE_ONE_OF:
		for (size_t i = 0; i < rule->n; i++) {
			walk(breaker, rule->nodes[i], site);
			if (rule->kind != KP_RULE_ALL_OF)
				walk_example(breaker, rule->nodes[i], site);
		}
		break;
	case KP_RULE_IF:
		walk(breaker, rule->nodes[0], site);
		walk(breaker, rule->nodes[1], site);
		break;
	case KP_RULE_ITEMS:
		walk_items(breaker, rule, site);
		break;
	case KP_RULE_MEMBERS:
		walk_members(breaker, node, rule, site);
		break;
	case KP_RULE_PROPERTY_NAMES:
		KP_EACH_MEMBER (name, site.value)
			walk_child(breaker, rule->node, site, name);
		break;
	case KP_RULE_UNEVALUATED:
		walk_added(breaker, rule->node, site, site.value->type == KP_JSON_OBJECT ? KP_ANY_STRING : NULL);
		break;
	case KP_RULE_DEPENDENCY:
		break_required(breaker, node, rule->value + 1, site);
		walk(breaker, rule->node, site);
		break;
	default:
		walk(breaker, rule->node, site);
	}
}

static void walk(struct kp_breaker *breaker, const struct kp_node *node, struct site site)
{
	if (!can_visit(breaker, node))
		return;
	mark_of(breaker, node->json)->visits++;
	breaker->depth++;
	if (takes_any_value(breaker))
		break_type(breaker, node, site);
	else if (breaker->way == KP_BY_NULL)
		break_by_null(breaker, node, site);
	for (const struct kp_rule *rule = node->rules; rule; rule = rule->next) {
		if (!(rule->types >> site.value->type & 1))
			continue;
		if (!is_assertion(rule))
			walk_rule(breaker, node, rule, site);
		else if (is_unbroken(breaker, rule->value) && takes_any_value(breaker))
			break_rule(breaker, node, rule, site);
		else if (is_unbroken(breaker, rule->value) && breaker->way == KP_BY_FRACTION)
			break_by_fraction(breaker, (struct assertion){node, rule->value}, rule, site);
		else if (is_unbroken(breaker, rule->value) && site.value->type == KP_JSON_STRING)
			break_nearly(breaker, (struct assertion){node, rule->value}, rule, site);
	}
	/* A nullable member's other assertions need a value. */
	if (site.value->type == KP_JSON_NULL && node->types & ~(1U << KP_JSON_NULL) &&
	    mark_of(breaker, node->json)->visits == 1)
		walk_example(breaker, node, site);
	breaker->depth--;
}

void kp_breaker_vary(struct kp_breaker *breaker, enum kp_break_way way, struct kw_str sample, kp_variant_fn *found,
		     void *arg)
{
	kw_arena_fini(&breaker->scratch);
	kw_arena_init(&breaker->scratch, ARENA_BYTES);
	struct site site = {"", "", kp_json_load(sample.s, (size_t)sample.n, &breaker->scratch, &(struct kt_err){0})};

	breaker->way = way;
	breaker->found = found;
	breaker->arg = arg;
	for (struct mark *mark = breaker->marks; mark; mark = mark->hh.next)
		mark->visits = 0;
	if (site.value)
		walk(breaker, breaker->schema->root, site);
}

/* ---- the assertions that remain ---- */

static void list_assertion(struct kp_breaker *breaker, const struct kp_node *node, const struct kp_token *token)
{
	if (is_unbroken(breaker, token))
		report(breaker, (struct assertion){node, token}, KW_NULL_STR);
}

static void list_required(struct kp_breaker *breaker, const struct kp_node *node, const struct kp_token *names)
{
	if (kp_json_is(names, KP_JSON_ARRAY))
		KP_EACH_ITEM (name, names)
			list_assertion(breaker, node, name);
}

static void list_node(struct kp_breaker *breaker, const struct kp_node *node);

static void list_subschemas(struct kp_breaker *breaker, const struct kp_node *node, const struct kp_rule *rule)
{
	const struct kp_members *members = rule->members;

	if (rule->kind == KP_RULE_DEPENDENCY)
		list_required(breaker, node, rule->value + 1);
	if (members) {
		list_required(breaker, node, members->required);
		for (size_t i = 0; i <= members->mask; i++)
			list_node(breaker, members->slots[i].node);
		for (size_t i = 0; i < members->npatterns; i++)
			list_node(breaker, members->patterns[i].node);
	}
	for (size_t i = 0; i < (rule->kind == KP_RULE_IF ? 2 : rule->n); i++)
		list_node(breaker, rule->nodes[i]);
	if (rule->kind != KP_RULE_IF) /* its own subschema only chooses a branch */
		list_node(breaker, rule->node);
}

static void list_node(struct kp_breaker *breaker, const struct kp_node *node)
{
	if (!node || mark_of(breaker, node->json)->is_listed || breaker->depth == KP_JSON_SCHEMA_DEPTH)
		return;
	mark_of(breaker, node->json)->is_listed = true;
	breaker->depth++;
	/* A list of values implies their type. */
	if (node->types != KP_ANY_TYPE && !kp_json_member(node->json, "enum") && !kp_json_member(node->json, "const"))
		list_assertion(breaker, node, node->json);
	for (const struct kp_rule *rule = node->rules; rule; rule = rule->next) {
		if (is_assertion(rule))
			list_assertion(breaker, node, rule->value);
		else
			list_subschemas(breaker, node, rule);
	}
	breaker->depth--;
}

void kp_breaker_list_unbroken(struct kp_breaker *breaker, kp_variant_fn *found, void *arg)
{
	breaker->way = KP_BY_ANY_VALUE;
	breaker->found = found;
	breaker->arg = arg;
	list_node(breaker, breaker->schema->root);
}

struct kp_breaker *kp_breaker_new(const struct kp_json_schema *schema)
{
	struct kp_breaker *breaker = calloc(1, sizeof *breaker);

	if (!breaker)
		return NULL;
	breaker->schema = schema;
	breaker->budget = CHECKED_BYTES_MAX;
	kw_arena_init(&breaker->lasting, 0);
	kw_arena_init(&breaker->scratch, ARENA_BYTES);
	return breaker;
}

void kp_breaker_free(struct kp_breaker *breaker)
{
	if (!breaker)
		return;
	HASH_CLEAR(hh, breaker->marks);
	kw_arena_fini(&breaker->lasting);
	kw_arena_fini(&breaker->scratch);
	free(breaker);
}
