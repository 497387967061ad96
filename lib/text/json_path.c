#include "lib/text/json_path.h"

#include <string.h>

static bool is_selected(json_t *element, const struct kt_path_step *where)
{
	json_t *value = json_object_getn(element, where->name, where->name_length);
	const char *text = json_string_value(value);
	char number[32];

	if (json_is_integer(value)) {
		snprintf(number, sizeof number, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
		text = number;
	}
	return text && strlen(text) == where->value_length && memcmp(text, where->value, where->value_length) == 0;
}

static json_t *enter(json_t *json, const struct kt_path_step *step)
{
	json_t *value, *name;
	size_t i;

	switch (step->kind) {
	case KT_PATH_NAME:
		return json_object_getn(json, step->name, step->name_length);
	case KT_PATH_INDEX:
		return json_array_get(json, (size_t)step->index);
	case KT_PATH_QUOTED:
		name = json_loadb(step->name, step->name_length, JSON_DECODE_ANY, NULL);
		value = json_object_get(json, json_string_value(name));
		json_decref(name);
		return value;
	case KT_PATH_WHERE:
		json_array_foreach (json, i, value)
			if (is_selected(value, step))
				return value;
		break;
	case KT_PATH_ALL:
		break;
	}
	return NULL;
}

json_t *kt_json_at(json_t *json, const char *path)
{
	struct kt_path cursor = kt_path_open(path, KT_PATH_SINGLE);
	struct kt_path_step step;
	int rc = 0;

	while (json && (rc = kt_path_next(&cursor, &step, NULL)) > 0)
		json = enter(json, &step);
	return rc < 0 ? NULL : json;
}

static void collect(json_t *json, struct kt_path path, json_t *found)
{
	struct kt_path after = path;
	struct kt_path_step step;
	int rc = kt_path_next(&after, &step, NULL);
	json_t *element;
	size_t i;

	if (rc < 0 || !json || json_is_null(json))
		return;
	if (json_is_array(json) && (step.kind == KT_PATH_NAME || step.kind & (KT_PATH_ALL | KT_PATH_QUOTED))) {
		json_array_foreach (json, i, element)
			collect(element, step.kind == KT_PATH_ALL ? after : path, found);
	} else if (rc > 0) {
		collect(enter(json, &step), after, found);
	} else {
		json_array_append(found, json);
	}
}

json_t *kt_json_collect(json_t *json, const char *path)
{
	json_t *found = json_array();

	collect(json, kt_path_open(path, KT_PATH_SINGLE | KT_PATH_ALL), found);
	return found;
}
