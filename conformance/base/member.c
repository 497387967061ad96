#include "conformance/base/member.h"

#include <stdlib.h>
#include <string.h>

#include "lib/text/err.h"

#include "lib/text/json_path.h"

const char *cf_text(json_t *object, const char *name)
{
	const char *s = json_string_value(json_object_get(object, name));

	return s ? s : "";
}

json_int_t cf_integer(json_t *object, const char *name, json_int_t fallback)
{
	json_t *value = json_object_get(object, name);

	return json_is_integer(value) ? json_integer_value(value) : fallback;
}

bool cf_flag(json_t *object, const char *name)
{
	return json_is_true(json_object_get(object, name));
}

json_t *cf_collect(json_t *json, const char *path)
{
	return kt_json_collect(json, path);
}

json_t *cf_find_by(json_t *array, const char *member, const char *text)
{
	json_t *object;
	size_t i;

	json_array_foreach (array, i, object)
		if (strcmp(cf_text(object, member), text) == 0)
			return object;
	return NULL;
}

json_t *cf_array_member(json_t *object, const char *name)
{
	if (!json_object_get(object, name))
		json_object_set_new(object, name, json_array());
	return json_object_get(object, name);
}

json_t *cf_object_member(json_t *object, const char *name)
{
	if (!json_object_get(object, name))
		json_object_set_new(object, name, json_object());
	return json_object_get(object, name);
}

bool cf_contains(json_t *array, json_t *value)
{
	for (size_t i = 0; i < json_array_size(array); i++)
		if (json_equal(json_array_get(array, i), value))
			return true;
	return false;
}

void cf_append_unique(json_t *array, json_t *value)
{
	if (!cf_contains(array, value))
		json_array_append(array, value);
	json_decref(value);
}

void cf_remove_equal(json_t *array, json_t *value)
{
	for (size_t i = json_array_size(array); i-- > 0;)
		if (json_equal(json_array_get(array, i), value))
			json_array_remove(array, i);
}

bool cf_mentions(json_t *json, const char *word)
{
	const char *name;
	json_t *child;
	size_t i;

	json_array_foreach (json, i, child)
		if (cf_mentions(child, word))
			return true;
	json_object_foreach (json, name, child)
		if (strcmp(name, word) == 0 || cf_mentions(child, word))
			return true;
	return json_is_string(json) && strcmp(json_string_value(json), word) == 0;
}

json_t *cf_clean_json(const char *s)
{
	char *text = strdup(s);
	json_t *json;

	if (!text)
		return NULL;
	kt_clean(text);
	json = json_string(text);
	free(text);
	return json;
}
