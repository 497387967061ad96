#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "lib/payload/json.h"
#include "lib/payload/json_schema_break.h"
#include "lib/payload/schema.h"

struct outcome {
	const struct kp_json_schema *schema;
	char broken[4000], unbroken[1000]; /* each assertion, followed by a semicolon */
};

static void note(void *arg, const char *assertion, struct kw_str text)
{
	struct outcome *outcome = arg;
	char *list = text.n < 0 ? outcome->unbroken : outcome->broken;
	size_t used = strlen(list), size = text.n < 0 ? sizeof outcome->unbroken : sizeof outcome->broken;

	snprintf(list + used, size - used, "%s;", assertion);
	if (text.n < 0)
		return;
	assert_true(kp_json_check((const uint8_t *)text.s, (size_t)text.n, NULL));
	assert_false(
		kp_json_schema_check(outcome->schema, (const uint8_t *)text.s, (size_t)text.n, &(struct kp_fault){0}));
}

static void check(const char *schema_text, const char *sample, const char *broken, const char *unbroken)
{
	struct kp_schema *schema = kp_schema_parse(KP_JSON, schema_text, strlen(schema_text), &(struct kt_err){0});

	assert_non_null(schema);
	struct outcome outcome = {.schema = schema->json};
	struct kp_breaker *breaker = kp_breaker_new(schema->json);

	kp_breaker_vary(breaker, KP_BY_ANY_VALUE, kw_str(sample), note, &outcome);
	kp_breaker_list_unbroken(breaker, note, &outcome);
	assert_string_equal(outcome.unbroken, unbroken);
	if (!strstr(outcome.broken, broken))
		fail_msg("%s lacks %s", outcome.broken, broken);
	kp_breaker_free(breaker);
	kp_schema_free(schema);
}

static void breaks_each_keyword(void **state)
{
	(void)state;
	check("{\"type\":\"integer\",\"minimum\":0,\"exclusiveMaximum\":100,\"multipleOf\":5}", "10",
	      "type;minimum;exclusiveMaximum;multipleOf;", "");
	check("{\"maximum\":9223372036854775807}", "1", "maximum;", "");
	check("{\"type\":\"string\",\"minLength\":2,\"maxLength\":5,\"pattern\":\"^[a-z]*$\"}", "\"abc\"",
	      "type;minLength;maxLength;pattern;", "");
	check("{\"type\":\"string\",\"enum\":[\"EUR\",\"USD\"]}", "\"EUR\"", "enum;", "");
	check("{\"minItems\":1,\"maxItems\":3,\"uniqueItems\":true,\"items\":{\"type\":\"number\"}}", "[1,2]",
	      "minItems;maxItems;items.type;uniqueItems;", "");
	check("{\"contains\":{\"const\":1},\"not\":{\"const\":[1,1]}}", "[1]", "contains;not;", "");
	check("{\"maxProperties\":2,\"propertyNames\":{\"maxLength\":9},\"dependencies\":{\"a\":[\"b\"]}}",
	      "{\"a\":1,\"b\":2}", "maxProperties;propertyNames.maxLength;dependencies.a[0] b;", "");
}

static void reaches_what_the_sample_lacks(void **state)
{
	(void)state;
	check("{\"additionalProperties\":false,"
	      "\"properties\":{\"a\":{\"type\":\"array\",\"items\":{\"type\":\"object\","
	      "\"required\":[\"n\"],\"properties\":{\"n\":{\"type\":\"number\",\"minimum\":3}}}}}}",
	      "{}", "properties.a.items.properties.n.minimum;", "");
	check("{\"anyOf\":[{\"type\":\"null\"},{\"type\":\"string\",\"maxLength\":1}]}", "null", "anyOf[1].maxLength;",
	      "");
	check("{\"type\":[\"null\",\"number\"],\"minimum\":1}", "null", "minimum;", "");
	check("{\"type\":\"object\",\"properties\":{\"next\":{\"$ref\":\"#\"},\"n\":{\"const\":1}}}", "{}",
	      "properties.n.const;", "");
}

static void lists_what_it_cannot_break(void **state)
{
	(void)state;
	check("{\"if\":{\"required\":[\"a\"]},\"then\":{\"required\":[\"b\"]}}", "{}", "", "then.required[0] b;");
	check("{\"if\":{\"required\":[\"a\"]},\"then\":{\"required\":[\"b\"]}}", "{\"a\":1,\"b\":2}",
	      "then.required[0] b;", "");
	check("{\"pattern\":\"^a{2}$\",\"minLength\":2}", "\"aa\"", "pattern;", "minLength;");
}

static void note_text(void *arg, const char *assertion, struct kw_str text)
{
	struct outcome *outcome = arg;

	note(arg, assertion, text);
	size_t used = strlen(outcome->broken);

	snprintf(outcome->broken + used, sizeof outcome->broken - used, "%.*s;", (int)text.n, text.s);
}

/* `variants` has every assertion that is broken in this way, each followed by its text. */
static void check_way(enum kp_break_way way, const char *schema_text, const char *sample, const char *variants)
{
	struct kp_schema *schema = kp_schema_parse(KP_JSON, schema_text, strlen(schema_text), &(struct kt_err){0});

	assert_non_null(schema);
	struct outcome outcome = {.schema = schema->json};
	struct kp_breaker *breaker = kp_breaker_new(schema->json);

	kp_breaker_vary(breaker, way, kw_str(sample), note_text, &outcome);
	assert_string_equal(outcome.broken, variants);
	kp_breaker_free(breaker);
	kp_schema_free(schema);
}

static void breaks_by_values_that_are_nearly_right(void **state)
{
	(void)state;
	check_way(KP_BY_NULL, "{\"properties\":{\"a\":{\"type\":\"string\",\"enum\":[\"x\"]}}}", "{}",
		  "properties.a.type by null;{\"a\":null};");
	check_way(KP_BY_NULL, "{\"enum\":[1]}", "1", "enum by null;null;");
	check_way(KP_BY_NULL, "{\"anyOf\":[{\"type\":\"null\"},{\"type\":\"string\"}]}", "\"a\"", "");
	check_way(KP_BY_NULL, "{\"type\":\"string\",\"nullable\":true}", "\"a\"", "");
	check_way(KP_BY_OTHER_CASE, "{\"enum\":[\"NEW\"]}", "\"NEW\"", "enum by another case;\"new\";");
	check_way(KP_BY_OTHER_CASE, "{\"enum\":[\"NEW\",\"new\"]}", "\"NEW\"", "");
	check_way(KP_BY_PREFIX, "{\"pattern\":\"^a\"}", "\"a\"", "pattern by a prefix;\"! a\";");
	check_way(KP_BY_SUFFIX, "{\"pattern\":\"^a\",\"maxLength\":1}", "\"a\"", "");
	check_way(KP_BY_SUFFIX, "{\"pattern\":\"a$\",\"maxLength\":2}", "\"a\"", "pattern by a suffix;\"a!\";");
	check_way(KP_BY_FRACTION, "{\"minimum\":0,\"maximum\":9}", "1",
		  "minimum by a fraction;-0.001;maximum by a fraction;9.001;");
	check_way(KP_BY_FRACTION, "{\"minimum\":0,\"multipleOf\":0.25}", "1", "minimum by a fraction;-0.25;");
	check_way(KP_BY_FRACTION, "{\"type\":\"integer\",\"minimum\":0}", "1", "");
	check_way(KP_BY_FRACTION, "{\"maximum\":1e18}", "1", "");
}

static void breaks_the_last_item(void **state)
{
	const char *schema = "{\"type\":\"array\",\"items\":{\"minimum\":1}}";

	(void)state;
	check_way(KP_IN_LAST_ITEM, schema, "[1,2,3,4,5]", "items.minimum in the last item;[1,2,3,4,0];");
	check_way(KP_IN_LAST_ITEM, schema, "[7]", "items.minimum in the last item;[7,0];");
	check_way(KP_IN_LAST_ITEM, "{\"items\":{\"items\":{\"required\":[\"a\"]}}}", "[[{\"a\":1}]]",
		  "items.items.required[0] a in the last item;[[{\"a\":1}],[{\"a\":1},{}]];");
	check_way(KP_IN_LAST_ITEM, "{\"maxItems\":1,\"items\":{\"minimum\":1}}", "[7]", "");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(breaks_each_keyword),	      cmocka_unit_test(reaches_what_the_sample_lacks),
		cmocka_unit_test(lists_what_it_cannot_break), cmocka_unit_test(breaks_by_values_that_are_nearly_right),
		cmocka_unit_test(breaks_the_last_item),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
