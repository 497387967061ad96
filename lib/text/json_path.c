#include "lib/text/json_path.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

static bool member_is(json_t *element, const char *name, const char *text)
{
	json_t *value = json_object_get(element, name);
	char number[32];

	if (json_is_string(value))
		return strcmp(json_string_value(value), text) == 0;
	if (!json_is_integer(value))
		return false;
	snprintf(number, sizeof number, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
	return strcmp(number, text) == 0;
}

static json_t *element(json_t *array, char *inside)
{
	char *text = strchr(inside, '=');
	json_t *value;
	size_t i;

	if (!text)
		return json_array_get(array, (size_t)strtoul(inside, NULL, 10));
	*text++ = '\0';
	json_array_foreach (array, i, value)
		if (member_is(value, inside, text))
			return value;
	return NULL;
}

json_t *kt_json_at(json_t *json, const char *path)
{
	char part[300];

	while (json && *path) {
		size_t n;

		if (*path == '[') {
			n = strcspn(path, "]");
			if (path[n] != ']' || n > sizeof part)
				return NULL;
			memcpy(part, path + 1, n - 1);
			part[n - 1] = '\0';
			json = element(json, part);
			path += n + 1;
		} else {
			path += *path == '.';
			n = strcspn(path, ".[");
			if (n == 0 || n >= sizeof part)
				return NULL;
			memcpy(part, path, n);
			part[n] = '\0';
			json = json_object_get(json, part);
			path += n;
		}
	}
	return json;
}
