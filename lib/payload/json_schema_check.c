/* Applies a compiled JSON Schema to a tape.
 *
 * A failure is only noted, because anyOf and the like discard most of them; the last one is put into words at the end.
 * `seen` has a flag for each item or member that a rule has evaluated. It is NULL unless an unevaluated keyword of an
 * enclosing schema needs it.
 */
#include "lib/payload/json_schema_tree.h"

#include "lib/wire/batch.h"

enum { SHORT_STRING = 128, LEAST_STEPS = 20000, BASE_STEPS_PER_BYTE = 1000 };
enum {
	LIST_RULES = 1 << KP_RULE_CONST | 1 << KP_RULE_ENUM,
	CONTENT_RULES = LIST_RULES | 1 << KP_RULE_MINIMUM | 1 << KP_RULE_MAXIMUM | 1 << KP_RULE_MULTIPLE_OF |
			1 << KP_RULE_PATTERN,
};

/* The resources that were entered, innermost first. */
struct scope {
	const struct scope *outer;
	const struct kp_resource *resource;
};

struct run {
	struct kp_failure failure;
	const struct scope *scope;
	int64_t steps;
	int depth;
	const char *limit; /* why the run was given up, at limit_token; every later step fails */
	const struct kp_token *limit_token;
	struct kp_pattern_scratch *scratch;
	const struct kp_token *waived; /* the assertion that may fail, or NULL */
	struct survey *survey;	       /* NULL in a check */
};

/* In a survey no failure ends the run, so every assertion is evaluated, in every alternative. */
struct survey {
	const uint8_t *start;
	uint8_t *roles;
	uint32_t failures;
	kp_assertion_fn *report; /* may be NULL */
	void *arg;
};

static bool apply(struct run *run, const struct kp_node *node, const struct kp_token *token, bool *seen);

/* Returns whether the run goes on. */
static bool note_failure(struct run *run, struct kp_failure failure)
{
	run->failure = failure;
	if (run->survey) {
		const void *identity[] = {failure.token->p, failure.node, failure.rule, failure.name};

		run->survey->failures = kw_crc32c(run->survey->failures, identity, sizeof identity);
	}
	return run->survey;
}

static bool fail(struct run *run, const struct kp_rule *rule, const struct kp_token *token, uint64_t count)
{
	return note_failure(run, (struct kp_failure){.token = token, .rule = rule, .count = count});
}

static void report_assertion(const struct run *run, const struct kp_rule *rule, const struct kp_token *token)
{
	bool is_of_number = token->type == KP_JSON_NUMBER;

	if (run->survey && run->survey->report && (is_of_number || token->type == KP_JSON_STRING))
		run->survey->report(run->survey->arg, token->p, token->n, (struct kp_assertion){rule, is_of_number});
}

static bool give_up(struct run *run, const struct kp_token *token, const char *why)
{
	if (!run->limit) {
		run->limit = why;
		run->limit_token = token;
	}
	run->steps = -1;
	return false;
}

static size_t size_of(struct run *run, const struct kp_token *token)
{
	size_t n = kp_json_size(token);

	run->steps -= (int64_t)(n / 8);
	return n;
}

/* ---- strings ---- */

struct string {
	const uint8_t *p;
	size_t n;
	uint8_t *heap, few[SHORT_STRING];
};

/* Unpaired surrogates become U+FFFD, so that the result is UTF-8. */
static bool open_string(struct run *run, const struct kp_token *token, struct string *string)
{
	uint8_t *out = string->few;

	string->heap = NULL;
	string->p = token->p;
	string->n = token->n;
	if (token->plain)
		return true;
	run->steps -= token->n / 8;
	if (token->n > sizeof string->few && !(out = string->heap = malloc(token->n)))
		return give_up(run, token, "out of memory");
	string->p = out;
	string->n = kp_json_decode(token, out);
	for (size_t i = 0; i + 2 < string->n; i++)
		if (out[i] == 0xed && out[i + 1] >= 0xa0)
			memcpy(out + i, "\xef\xbf\xbd", 3);
	return true;
}

__attribute__((noinline)) static bool matches(struct run *run, const struct kp_pattern *pattern,
					      const struct kp_token *token)
{
	struct string string;
	int rc = open_string(run, token, &string)
			 ? kp_pattern_search(pattern, string.p, string.n, &run->scratch, &run->steps)
			 : 0;

	free(string.heap);
	return rc >= 0 ? rc
		       : give_up(run, token,
				 "validation stopped: matching the schema's pattern takes too many steps "
				 "or more than 32 MiB of memory");
}

__attribute__((noinline)) static const struct kp_property *
find_escaped(struct run *run, const struct kp_members *members, const struct kp_token *name)
{
	struct string string;
	bool ok = open_string(run, name, &string);
	const struct kp_property *property = kp_property_slot(members, string.p, ok ? string.n : 0);

	free(string.heap);
	return property;
}

/* ---- arrays ---- */

static bool apply_items(struct run *run, const struct kp_rule *rule, const struct kp_token *array, bool *seen)
{
	size_t i = 0;

	KP_EACH_ITEM (item, array) {
		const struct kp_node *node = i < rule->n ? rule->nodes[i] : rule->node;

		if (!node)
			break;
		if (!apply(run, node, item, NULL))
			return false;
		if (seen)
			seen[i] = true;
		i++;
	}
	return true;
}

static bool apply_contains(struct run *run, const struct kp_rule *rule, const struct kp_token *array, bool *seen)
{
	uint64_t count = 0;
	size_t i = 0;

	KP_EACH_ITEM (item, array) {
		bool ok = apply(run, rule->node, item, NULL);

		if (run->limit)
			return false;
		if (ok && seen && rule->annotates)
			seen[i] = true;
		count += ok;
		i++;
	}
	return (count >= rule->min && count <= rule->max) || fail(run, rule, array, count);
}

static bool apply_unique(struct run *run, const struct kp_rule *rule, const struct kp_token *array)
{
	const struct kp_token *second;

	if (!kp_json_find_duplicate(array, &second, &run->steps))
		return give_up(run, array, "validation stopped: the array is too large to check for uniqueItems");
	return !second || fail(run, rule, second, 0);
}

/* ---- objects ---- */

static bool has_member(struct run *run, const struct kp_token *object, const struct kp_token *wanted)
{
	KP_EACH_MEMBER (name, object)
		if (kp_json_equal(name, wanted, &run->steps))
			return true;
	return false;
}

static bool has_all(struct run *run, const struct kp_rule *rule, const struct kp_token *object,
		    const struct kp_token *names)
{
	KP_EACH_ITEM (name, names)
		if (!has_member(run, object, name) && name != run->waived &&
		    !note_failure(run, (struct kp_failure){.token = object, .rule = rule, .name = name}))
			return false;
	return true;
}

/* The schemas `true` and `false` only allow or forbid further members. */
static bool describes_values(const struct kp_node *node)
{
	return node && node->json->type == KP_JSON_OBJECT && kp_json_size(node->json) > 0;
}

static bool apply_members(struct run *run, const struct kp_rule *rule, const struct kp_token *object, bool *seen)
{
	const struct kp_members *members = rule->members;
	uint64_t present = 0;
	size_t index = 0;

	KP_EACH_MEMBER (name, object) {
		const struct kp_property *property =
			name->plain ? kp_property_slot(members, name->p, name->n) : find_escaped(run, members, name);
		bool known = property->node;

		run->steps--;
		present |= property->required_bit;
		report_assertion(run, rule, name);
		if (known && !apply(run, property->node, name + 1, NULL))
			return false;
		for (size_t i = 0; i < members->npatterns && !run->limit; i++) {
			if (!matches(run, members->patterns[i].pattern, name))
				continue;
			known = true;
			if (!apply(run, members->patterns[i].node, name + 1, NULL))
				return false;
		}
		if (!known && rule->node && !apply(run, rule->node, name + 1, NULL))
			return rule->node->types ? false : fail(run, rule, name, 0);
		if (run->survey && run->survey->roles && !property->node && (known || describes_values(rule->node)))
			run->survey->roles[name->p - run->survey->start] = KP_JSON_MAP_KEY;
		if (seen && (known || rule->node))
			seen[index] = true;
		index++;
	}
	return (present == members->required_bits && present != UINT64_MAX) ||
	       has_all(run, rule, object, members->required);
}

static bool apply_property_names(struct run *run, const struct kp_rule *rule, const struct kp_token *object)
{
	KP_EACH_MEMBER (name, object)
		if (!apply(run, rule->node, name, NULL))
			return fail(run, rule, name, 0);
	return true;
}

static bool apply_dependency(struct run *run, const struct kp_rule *rule, const struct kp_token *object, bool *seen)
{
	if (!has_member(run, object, rule->value))
		return true;
	return rule->node ? apply(run, rule->node, object, seen) : has_all(run, rule, object, rule->value + 1);
}

static bool apply_unevaluated(struct run *run, const struct kp_rule *rule, const struct kp_token *token, bool *seen)
{
	bool named = token->type == KP_JSON_OBJECT;

	for (const struct kp_token *child = token + 1; child < kp_json_end(token); child = kp_json_end(child + named)) {
		if (!*seen && !apply(run, rule->node, child + named, NULL))
			return rule->node->types ? false : fail(run, rule, child, 0);
		*seen++ = true;
	}
	return true;
}

/* ---- subschemas on the same value ---- */

static bool apply_rules(struct run *run, const struct kp_node *node, const struct kp_token *token, bool *seen);

/* Calls `function` with flags of its own, and adds them to `seen`, which may be NULL, only if it passes. */
static bool isolate(__typeof__(apply) *function, struct run *run, const struct kp_node *node,
		    const struct kp_token *token, bool *seen)
{
	size_t n = size_of(run, token);
	bool *own = calloc(n + 1, sizeof *own);
	bool ok = own ? function(run, node, token, own) : give_up(run, token, "out of memory");

	for (size_t i = 0; ok && seen && i < n; i++)
		seen[i] |= own[i];
	free(own);
	return ok;
}

static bool try(struct run *run, const struct kp_node *node, const struct kp_token *token, bool *seen)
{
	return seen ? isolate(apply, run, node, token, seen) : apply(run, node, token, NULL);
}

/* How well a failed alternative fits: the further it came, the more likely it is the one that the producer meant. */
static uintptr_t progress(const struct kp_failure *failure)
{
	const struct kp_token *reached = failure->name ? kp_json_end(failure->token) - 1 : failure->token;
	bool selects = !failure->rule || failure->rule->kind == KP_RULE_CONST || failure->rule->kind == KP_RULE_ENUM;

	return (uintptr_t)reached + !selects;
}

static bool apply_alternatives(struct run *run, const struct kp_rule *rule, const struct kp_token *token, bool *seen)
{
	struct kp_failure best = {.token = token, .rule = rule};
	uintptr_t furthest = (uintptr_t)token;
	uint64_t passed = 0;

	for (size_t i = 0; i < rule->n && !run->limit; i++) {
		if (try(run, rule->nodes[i], token, seen)) {
			passed++;
			if (rule->kind == KP_RULE_ANY_OF && !seen && !run->survey)
				break;
		} else if (!run->limit && progress(&run->failure) > furthest) {
			best = run->failure;
			furthest = progress(&best);
		}
	}
	if (passed > 0)
		return passed == 1 || rule->kind == KP_RULE_ANY_OF || fail(run, rule, token, passed);
	run->failure = best;
	return false;
}

/* The outermost resource with the anchor wins. */
static const struct kp_node *dynamic_target(struct run *run, const struct kp_rule *rule)
{
	const struct kp_node *node = rule->node;

	for (const struct scope *scope = run->scope; scope; scope = scope->outer, run->steps--)
		for (const struct kp_anchor *anchor = scope->resource->anchors; anchor && run->steps-- >= 0;
		     anchor = anchor->next)
			if (anchor->dynamic && strcmp(anchor->name, rule->anchor) == 0)
				node = anchor->node;
	return node;
}

/* ---- rules ---- */

__attribute__((noinline)) static bool apply_number(struct run *run, const struct kp_rule *rule,
						   const struct kp_token *token)
{
	struct kp_number number = kp_number_of(token);
	int order;

	run->steps -= token->n / 8;
	if (rule->kind == KP_RULE_MULTIPLE_OF)
		return kp_number_is_multiple(&number, &rule->number);
	order = kp_number_compare(&number, &rule->number);
	return order == 0 ? !rule->exclusive : (order > 0) == (rule->kind == KP_RULE_MINIMUM);
}

static bool is_listed(struct run *run, const struct kp_rule *rule, const struct kp_token *token)
{
	if (rule->members && token->type == KP_JSON_STRING && token->plain)
		return kp_property_slot(rule->members, token->p, token->n)->name;
	KP_EACH_ITEM (value, rule->value)
		if (kp_json_equal(value, token, &run->steps))
			return true;
	return false;
}

/* A plain string has between n / 4 and n code points, which often decides without counting. */
static bool apply_size(struct run *run, const struct kp_rule *rule, const struct kp_token *token)
{
	bool is_min = rule->kind == KP_RULE_MIN_SIZE;
	const struct kp_token *second;
	size_t n;

	if (token->type == KP_JSON_STRING && token->plain &&
	    (is_min ? (token->n + 3) / 4 >= rule->min : token->n <= rule->max))
		return true;
	n = size_of(run, token);
	if (is_min && token->type == KP_JSON_OBJECT && rule->min > 1 && n >= rule->min &&
	    (!kp_json_find_duplicate(token, &second, &run->steps) || second))
		return give_up(run, token, "minProperties cannot be checked for this object");
	return (is_min ? n >= rule->min : n <= rule->max) || fail(run, rule, token, n);
}

static inline bool apply_rule(struct run *run, const struct kp_rule *rule, const struct kp_token *token, bool *seen)
{
	const struct kp_node *branch;

	if (CONTENT_RULES >> rule->kind & 1)
		report_assertion(run, rule, token);
	switch (rule->kind) {
	case KP_RULE_REF:
		return apply(run, rule->node, token, seen);
	case KP_RULE_DYNAMIC_REF:
		return apply(run, dynamic_target(run, rule), token, seen);
	case KP_RULE_CONST:
		return kp_json_equal(rule->value, token, &run->steps) || fail(run, rule, token, 0);
	case KP_RULE_ENUM:
		return is_listed(run, rule, token) || fail(run, rule, token, 0);
	case KP_RULE_ALL_OF:
		for (size_t i = 0; i < rule->n; i++)
			if (!apply(run, rule->nodes[i], token, seen))
				return false;
		return true;
	case KP_RULE_ANY_OF:
	case KP_RULE_ONE_OF:
		return apply_alternatives(run, rule, token, seen);
	case KP_RULE_NOT:
		return !apply(run, rule->node, token, NULL) || fail(run, rule, token, 0);
	case KP_RULE_IF:
		branch = rule->nodes[!try(run, rule->node, token, seen)];
		if (run->survey && rule->nodes[1])
			apply(run, rule->nodes[1], token, seen);
		return !branch || apply(run, branch, token, seen);
	case KP_RULE_MINIMUM:
	case KP_RULE_MAXIMUM:
	case KP_RULE_MULTIPLE_OF:
		return apply_number(run, rule, token) || fail(run, rule, token, 0);
	case KP_RULE_MIN_SIZE:
	case KP_RULE_MAX_SIZE:
		return apply_size(run, rule, token);
	case KP_RULE_PATTERN:
		return matches(run, rule->pattern, token) || fail(run, rule, token, 0);
	case KP_RULE_ITEMS:
		return apply_items(run, rule, token, seen);
	case KP_RULE_CONTAINS:
		return apply_contains(run, rule, token, seen);
	case KP_RULE_UNIQUE:
		return apply_unique(run, rule, token);
	case KP_RULE_MEMBERS:
		return apply_members(run, rule, token, seen);
	case KP_RULE_PROPERTY_NAMES:
		return apply_property_names(run, rule, token);
	case KP_RULE_DEPENDENCY:
		return apply_dependency(run, rule, token, seen);
	case KP_RULE_UNEVALUATED:
		return apply_unevaluated(run, rule, token, seen);
	}
	return false;
}

static bool apply_rules(struct run *run, const struct kp_node *node, const struct kp_token *token, bool *seen)
{
	const struct scope *outer = run->scope, scope = {outer, node->resource};
	bool ok = ++run->depth <= KP_JSON_SCHEMA_DEPTH ||
		  give_up(run, token, "validation stopped: the subschemas are nested too deeply");

	if (!outer || outer->resource != node->resource)
		run->scope = &scope;
	for (const struct kp_rule *rule = node->rules; ok && rule; rule = rule->next)
		ok = !(rule->types >> token->type & 1) || apply_rule(run, rule, token, seen) ||
		     rule->value == run->waived;
	run->scope = outer;
	run->depth--;
	return ok;
}

/* In draft-04, 1.0 is not an integer. */
__attribute__((noinline)) static bool is_whole(const struct kp_node *node, const struct kp_token *token)
{
	struct kp_number number = kp_number_of(token);

	return node->resource->draft != KP_DRAFT_04 && kp_number_is_integer(&number);
}

static inline bool apply(struct run *run, const struct kp_node *node, const struct kp_token *token, bool *seen)
{
	if (--run->steps < 0)
		return give_up(run, token, "validation stopped: the value takes too many steps to check");
	if (!(node->types >> token->type & 1) &&
	    !(token->type == KP_JSON_NUMBER && node->types & KP_INTEGERS && (token->plain || is_whole(node, token))) &&
	    node->json != run->waived)
		return note_failure(run, (struct kp_failure){.token = token, .node = node});
	if (!node->rules)
		return true;
	if (node->has_unevaluated && token->type >= KP_JSON_ARRAY)
		return isolate(apply_rules, run, node, token, seen);
	return apply_rules(run, node, token, seen);
}

/* ---- the result ---- */

static void report(const struct run *run, const struct kp_token *root, const uint8_t *p, struct kp_fault *fault)
{
	const struct kp_failure *failure = &run->failure;
	const struct kp_token *token = run->limit ? run->limit_token : failure->token;
	/* Most parsers keep only the last member of a name, so theirs may be another verdict. */
	bool repeats = !kp_json_has_unique_names(root, p, fault);
	char text[sizeof fault->text];
	size_t n;

	if (run->limit)
		snprintf(text, sizeof text, "%s", run->limit);
	else
		kp_failure_describe(failure, text, sizeof text);
	kp_fail(fault, NULL, (size_t)(token->p - p) - (token->type == KP_JSON_STRING), "%s%s", text,
		repeats ? "; the JSON text has a duplicate property name, which may be the cause" : "");
	fault->cause = run->limit || repeats ? KP_UNDECIDED : KP_UNREADABLE;
	kp_json_path(root, token, fault->path, sizeof fault->path);
	n = strlen(fault->path);
	if (failure->name && !run->limit)
		snprintf(fault->path + n, sizeof fault->path - n, "%s%.*s", n ? "." : "", (int)failure->name->n,
			 (const char *)failure->name->p);
	kt_clean(fault->path);
}

/* Nested alternatives can take exponential time, so a run has a budget of steps that grows with the payload. A batch
 * can have many small records, so those below about 1 KB do not get the whole fixed part. */
static int64_t budget(const struct kp_json_schema *schema, size_t n)
{
	int64_t base = LEAST_STEPS + (int64_t)schema->size + (int64_t)n * BASE_STEPS_PER_BYTE;

	return (base < KP_JSON_SCHEMA_STEPS ? base : KP_JSON_SCHEMA_STEPS) + (int64_t)n * KP_JSON_SCHEMA_STEPS_PER_BYTE;
}

bool kp_json_schema_check_waiving(const struct kp_json_schema *schema, const struct kp_token *waived, const uint8_t *p,
				  size_t n, struct kp_fault *fault)
{
	struct run run = {.steps = budget(schema, n), .waived = waived};
	struct kp_tape tape;
	bool ok = kp_json_parse(p, n, &tape, fault);

	if (ok) {
		ok = apply(&run, schema->root, tape.v, NULL);
		/* A comparison that ran out of steps has returned false, which `not` would turn into a pass. */
		if (run.steps < 0)
			ok = give_up(&run, tape.v, "validation stopped: the value takes too many steps to check");
		if (!ok)
			report(&run, tape.v, p, fault);
	}
	kp_pattern_scratch_free(run.scratch);
	kp_tape_fini(&tape);
	return ok;
}

bool kp_json_schema_check(const struct kp_json_schema *schema, const uint8_t *p, size_t n, struct kp_fault *fault)
{
	return kp_json_schema_check_waiving(schema, NULL, p, n, fault);
}

uint32_t kp_json_schema_survey(const struct kp_json_schema *schema, const uint8_t *p, size_t n, uint8_t *roles)
{
	struct survey survey = {.start = p, .roles = roles};
	struct run run = {.steps = budget(schema, n)};
	const struct kp_failure *first = &run.failure;
	struct kp_tape tape;

	if (kp_json_parse(p, n, &tape, &(struct kp_fault){0})) {
		if (roles && !apply(&run, schema->root, tape.v, NULL) && !run.limit && first->rule &&
		    (first->rule->kind == KP_RULE_ENUM || first->rule->kind == KP_RULE_CONST))
			roles[first->token->p - p] = KP_JSON_UNLISTED;
		run = (struct run){.steps = budget(schema, n), .scratch = run.scratch, .survey = &survey};
		apply(&run, schema->root, tape.v, NULL);
	}
	kp_pattern_scratch_free(run.scratch);
	kp_tape_fini(&tape);
	return survey.failures;
}

void kp_json_schema_list_assertions(const struct kp_json_schema *schema, const uint8_t *p, size_t n,
				    kp_assertion_fn *on_assertion, void *arg)
{
	struct run run = {.steps = budget(schema, n), .survey = &(struct survey){.report = on_assertion, .arg = arg}};
	struct kp_tape tape;

	if (kp_json_parse(p, n, &tape, &(struct kp_fault){0}))
		apply(&run, schema->root, tape.v, NULL);
	kp_pattern_scratch_free(run.scratch);
	kp_tape_fini(&tape);
}

uint32_t kp_assertion_outcome(struct kp_assertion assertion, const uint8_t *p, size_t n,
			      struct kp_pattern_scratch **scratch)
{
	struct run run = {.steps = KP_JSON_SCHEMA_STEPS + (int64_t)n * KP_JSON_SCHEMA_STEPS_PER_BYTE,
			  .scratch = *scratch};
	struct kp_token token = {p, (uint32_t)n, assertion.is_of_number ? KP_JSON_NUMBER : KP_JSON_STRING, true, 1};
	const struct kp_rule *rule = assertion.rule;
	uint32_t outcome;

	if (kp_utf8_valid(p, n) < n)
		return 0;
	token.plain = !assertion.is_of_number || !memchr(p, '.', n);
	if (rule->kind == KP_RULE_MEMBERS) {
		outcome = kp_property_slot(rule->members, p, n)->name != NULL;
		for (size_t i = 0; i < rule->members->npatterns; i++)
			outcome = 3 * outcome + matches(&run, rule->members->patterns[i].pattern, &token);
	} else {
		outcome = apply_rule(&run, rule, &token, NULL);
	}
	*scratch = run.scratch;
	return outcome && LIST_RULES >> rule->kind & 1 ? kw_crc32c(0, p, n) | 1 : outcome;
}
