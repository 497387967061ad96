#include "conformance/base/names.h"

#include <string.h>

bool cf_names_have(const struct cf_names *names, const char *name)
{
	for (size_t i = 0; i < names->n; i++)
		if (strcmp(names->v[i], name) == 0)
			return true;
	return false;
}

void cf_names_add(struct cf_names *names, const char *name)
{
	if (name && names->n < CF_MAX_NAMES && !cf_names_have(names, name))
		names->v[names->n++] = name;
}

void cf_names_remove(struct cf_names *names, const char *name)
{
	size_t kept = 0;

	for (size_t i = 0; i < names->n; i++)
		if (strcmp(names->v[i], name) != 0)
			names->v[kept++] = names->v[i];
	names->n = kept;
}

struct cf_names cf_names_read(json_t *array)
{
	struct cf_names names = {0};

	for (size_t i = 0; i < json_array_size(array); i++)
		cf_names_add(&names, json_string_value(json_array_get(array, i)));
	return names;
}

json_t *cf_names_json(const struct cf_names *names)
{
	json_t *array = json_array();

	for (size_t i = 0; i < names->n; i++)
		json_array_append_new(array, json_string(names->v[i]));
	return array;
}
