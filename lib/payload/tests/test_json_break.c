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

	kp_breaker_vary(breaker, kw_str(sample), note, &outcome);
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

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(breaks_each_keyword),
		cmocka_unit_test(reaches_what_the_sample_lacks),
		cmocka_unit_test(lists_what_it_cannot_break),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
