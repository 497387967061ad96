#include "conformance/base/member.h"

#include <string.h>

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

static void collect(json_t *json, const char *path, json_t *found)
{
	size_t length = strcspn(path, "."), i;
	json_t *element;

	if (json_is_array(json)) {
		json_array_foreach (json, i, element)
			collect(element, path, found);
	} else if (length > 0) {
		collect(json_object_getn(json, path, length), path + length + (path[length] == '.'), found);
	} else if (json && !json_is_null(json)) {
		json_array_append(found, json);
	}
}

json_t *cf_collect(json_t *json, const char *path)
{
	json_t *found = json_array();

	collect(json, path, found);
	return found;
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
