#include "conformance/run/actors/item_results.h"

#include <stdio.h>
#include <string.h>

#include "conformance/base/match.h"
#include "conformance/run/actors/call.h"
#include "conformance/suite/access.h"
#include "lib/wire/fields.h"

enum { PATH_SIZE = 200, VALUE_SIZE = 200 };

static bool is_key(const struct kw_field *field)
{
	return (field->entity != KW_ENTITY_NONE && field->entity != KW_ENTITY_BROKER_ID &&
		field->entity != KW_ENTITY_PRODUCER_ID && !kw_field_is_array(field)) ||
	       strcmp(field->name, "resourceName") == 0 || strcmp(field->name, "key") == 0;
}

/* Appends an element's first key to the text `item`. Returns whether it has one. */
static bool name_item(const struct kw_struct *schema, json_t *element, char *item, size_t size)
{
	size_t used = strlen(item);

	for (const struct kw_field *field = schema->fields; field < schema->fields + schema->nfields; field++) {
		json_t *key = is_key(field) ? json_object_get(element, field->name) : NULL;

		if (json_is_string(key))
			snprintf(item + used, size - used, "%s%s", used ? " " : "", json_string_value(key));
		else if (json_is_integer(key))
			snprintf(item + used, size - used, " partition %lld", json_integer_value(key));
		else
			continue;
		return true;
	}
	return false;
}

static bool has_error_codes(const struct kw_struct *schema)
{
	for (const struct kw_field *field = schema->fields; field < schema->fields + schema->nfields; field++)
		if (strcmp(field->name, "errorCode") == 0 || (field->sub && has_error_codes(field->sub)))
			return true;
	return false;
}

/* The ledger compares records, and nested items have results of their own. */
static bool is_value(const struct kw_field *field)
{
	return field->type != KW_RECORDS && strcmp(field->name, "errorMessage") != 0 &&
	       !(field->sub && has_error_codes(field->sub));
}

/* Adds path -> value for each field. Lists have no promised order, so one with several elements gives only its size. */
static void add_values(json_t *result, const struct kw_struct *schema, json_t *element, const char *above)
{
	for (const struct kw_field *field = schema->fields; field < schema->fields + schema->nfields; field++) {
		json_t *value = json_object_get(element, field->name);
		char path[PATH_SIZE], size_path[PATH_SIZE + sizeof " of size"];

		if (!value || !is_value(field))
			continue;
		snprintf(path, sizeof path, "%s%s%s", above, *above ? "." : "", field->name);
		if (kw_field_is_array(field)) {
			snprintf(size_path, sizeof size_path, "%s of size", path);
			json_object_set_new(result, size_path, json_integer((json_int_t)json_array_size(value)));
			if (json_array_size(value) != 1)
				continue;
			value = json_array_get(value, 0);
		}
		if (field->sub)
			add_values(result, field->sub, value, path);
		else
			json_object_set(result, path, value);
	}
}

static json_t *error_of(json_t *element)
{
	return json_pack("{s:i}", "errorCode", cf_error_code(element));
}

/* An item is an element that has a key and an error code. */
static void add_results(json_t *results, int api, const struct kw_struct *schema, json_t *value, const char *above)
{
	char item[CF_ITEM_TEXT_SIZE];

	for (size_t i = 0; i < json_array_size(value); i++)
		add_results(results, api, schema, json_array_get(value, i), above);
	if (!json_is_object(value))
		return;
	snprintf(item, sizeof item, "%s", above);
	if (name_item(schema, value, item, sizeof item) && json_object_get(value, "errorCode")) {
		json_t *result = error_of(value);

		if (cf_api_is_read_only(api) && !cf_error_code(value))
			add_values(result, schema, value, "");
		json_array_append_new(cf_array_member(results, item), result);
	}
	for (const struct kw_field *field = schema->fields; field < schema->fields + schema->nfields; field++)
		if (field->sub)
			add_results(results, api, field->sub, json_object_get(value, field->name), item);
}

json_t *cf_item_results(int api, json_t *response)
{
	json_t *results = json_object();

	add_results(results, api, kw_response(api)->root, response, "");
	return results;
}

void cf_item_results_merge(json_t *results, json_t *others)
{
	const char *item;
	json_t *list;

	json_object_foreach (others, item, list)
		for (size_t i = 0; i < json_array_size(list) && json_object_get(results, item); i++)
			json_array_set_new(list, i, error_of(json_array_get(list, i)));
	json_object_update_new(results, others);
}

static void describe(json_t *results, const char *path, char text[CF_ITEM_TEXT_SIZE])
{
	json_t *result = json_array_get(results, 0);
	char value[VALUE_SIZE];

	if (json_array_size(results) != 1)
		snprintf(text, CF_ITEM_TEXT_SIZE, "%s", result ? "several results" : "no result");
	else if (strcmp(path, "errorCode") == 0)
		snprintf(text, CF_ITEM_TEXT_SIZE, "%s", kw_error_name(cf_error_code(result)));
	else
		snprintf(text, CF_ITEM_TEXT_SIZE, "%s %s", path,
			 cf_brief(json_object_get(result, path), value, sizeof value));
}

static const char *differing_path(json_t *first, json_t *second)
{
	const char *path;
	json_t *value;

	if (json_array_size(first) != json_array_size(second))
		return "errorCode";
	for (size_t i = 0; i < json_array_size(first); i++) {
		json_object_foreach (json_array_get(first, i), path, value) {
			json_t *other = json_object_get(json_array_get(second, i), path);

			if (other && !json_equal(value, other))
				return path;
		}
	}
	return NULL;
}

bool cf_item_results_differ(json_t *first, json_t *second, struct cf_item_difference *difference)
{
	const char *path = differing_path(first, second);

	if (path) {
		describe(first, path, difference->first);
		describe(second, path, difference->second);
	}
	return path != NULL;
}
