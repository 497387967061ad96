#include "conformance/base/member.h"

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

void cf_append_unique(json_t *array, json_t *value)
{
	size_t i = 0;

	while (i < json_array_size(array) && !json_equal(json_array_get(array, i), value))
		i++;
	if (i == json_array_size(array))
		json_array_append(array, value);
	json_decref(value);
}
