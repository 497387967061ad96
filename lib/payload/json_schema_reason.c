/* Puts a failed assertion of a JSON Schema into words. */
#include "lib/payload/json_schema_tree.h"

#include <inttypes.h>

enum { SHOWN = 80 };

static void describe_type(const struct kp_failure *failure, char *out, size_t size)
{
	static const char *const names[] = {"null",	"a boolean", "a number",  "a string",
					    "an array", "an object", "an integer"};
	size_t n = 0;

	for (unsigned i = 0; i < sizeof names / sizeof *names; i++)
		if (failure->node->types >> i & 1)
			n += (size_t)snprintf(out + n, size - n, "%s%s", n ? " or " : "expected ", names[i]);
	if (n)
		snprintf(out + n, size - n, ", found %s", names[failure->token->type]);
	else
		snprintf(out, size, "the schema forbids any value here");
}

static void describe_pattern(const struct kp_token *pattern, char *out, size_t size)
{
	uint8_t *text = malloc(pattern->n + 1);
	size_t n = text ? kp_json_decode(pattern, text) : 0;

	snprintf(out, size, "the string does not match the pattern %.*s", n < SHOWN ? (int)n : SHOWN,
		 text ? (const char *)text : "");
	free(text);
}

static void describe_rule(const struct kp_failure *failure, char *out, size_t size)
{
	const struct kp_rule *rule = failure->rule;
	int n = rule->value->n < SHOWN ? (int)rule->value->n : SHOWN;
	const char *value = (const char *)rule->value->p;

	if (failure->name && rule->kind == KP_RULE_DEPENDENCY)
		snprintf(out, size, "the property is required when '%.*s' is present", n, value);
	else if (failure->name)
		snprintf(out, size, "the required property is missing");
	else if (rule->kind == KP_RULE_MEMBERS)
		snprintf(out, size, "the schema's additionalProperties forbids this property");
	else if (rule->kind == KP_RULE_UNEVALUATED || rule->kind == KP_RULE_PROPERTY_NAMES)
		snprintf(out, size, "the schema's %s forbids this %s", rule->keyword,
			 rule->kind == KP_RULE_PROPERTY_NAMES ? "property name"
			 : rule->types == KP_ARRAYS	      ? "array item"
							      : "property");
	else if (rule->kind == KP_RULE_UNIQUE)
		snprintf(out, size, "the item is a duplicate, but uniqueItems is set");
	else if (rule->kind == KP_RULE_ENUM)
		snprintf(out, size, "the value is not one of the schema's enum values");
	else if (rule->kind == KP_RULE_CONST)
		snprintf(out, size, "the value differs from the schema's const value");
	else if (rule->kind == KP_RULE_NOT)
		snprintf(out, size, "the value matches the schema under 'not', which is forbidden");
	else if (rule->kind == KP_RULE_ANY_OF || rule->kind == KP_RULE_ONE_OF)
		snprintf(out, size, "the value matches %" PRIu64 " of the schemas in '%s', but must match %s one",
			 failure->count, rule->keyword, rule->kind == KP_RULE_ONE_OF ? "exactly" : "at least");
	else if (rule->kind == KP_RULE_CONTAINS)
		snprintf(out, size, "too %s array items match the schema under 'contains'",
			 failure->count < rule->min ? "few" : "many");
	else if (rule->kind == KP_RULE_PATTERN)
		describe_pattern(rule->value, out, size);
	else if (rule->kind == KP_RULE_MIN_SIZE || rule->kind == KP_RULE_MAX_SIZE)
		snprintf(out, size, "the %s (%" PRIu64 ") violates the schema's '%s' of %.*s",
			 failure->token->type == KP_JSON_OBJECT ? "number of properties" : "length", failure->count,
			 rule->keyword, n, value);
	else
		snprintf(out, size, "the number violates the schema's '%s' of %.*s", rule->keyword, n, value);
}

void kp_failure_describe(const struct kp_failure *failure, char *out, size_t size)
{
	(failure->rule ? describe_rule : describe_type)(failure, out, size);
}
