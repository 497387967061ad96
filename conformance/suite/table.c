#include "conformance/suite/table.h"

#include <string.h>

bool cf_is_table(const char *file)
{
	size_t length = strlen(file), suffix = strlen(CF_TABLE_SUFFIX);

	return length > suffix && strcmp(file + length - suffix, CF_TABLE_SUFFIX) == 0;
}

static void merge(json_t *into, json_t *part, bool is_top)
{
	const char *name;
	json_t *value;

	json_object_foreach (part, name, value) {
		json_t *earlier = json_object_get(into, name);

		if (json_is_array(earlier) && json_is_array(value))
			json_array_extend(earlier, value);
		else if (json_is_object(earlier) && json_is_object(value))
			merge(earlier, value, false);
		else if (is_top && strcmp(name, "title") == 0 && json_is_string(earlier) && json_is_string(value))
			json_object_set_new(
				into, name,
				json_sprintf("%s %s", json_string_value(earlier), json_string_value(value)));
		else
			json_object_set_new(into, name, json_deep_copy(value));
	}
}

static json_t *compose(struct kt_obj *rows, const char *id, json_t *parts)
{
	json_t *cas = json_pack("{s:s}", "id", id), *row = kt_obj_any(rows, id), *element;
	size_t i;

	if (!json_is_array(row))
		kt_obj_fail(rows, id, KT_ETYPE, "must be an array of parts");
	json_array_foreach (row, i, element) {
		json_t *part = json_is_string(element) ? json_object_get(parts, json_string_value(element)) : element;

		if (json_is_object(part))
			merge(cas, part, true);
		else
			kt_obj_fail(rows, id, KT_EUSAGE,
				    "element %zu must be an object, or the name of an object in \"parts\"", i);
	}
	return cas;
}

json_t *cf_table_rows(struct kt_json *doc, struct kt_err *err)
{
	json_t *cases = json_array();
	struct kt_obj table, rows;
	const char *id, *note;

	kt_obj_root(&table, doc, err);
	kt_obj_need(&table, "parts", "cases", NULL);
	kt_obj_str(&table, "note", &note);
	json_t *parts = kt_obj_any(&table, "parts");

	kt_obj_object(&table, "cases", &rows);
	while (kt_obj_each(&rows, &id))
		json_array_append_new(cases, compose(&rows, id, parts));
	kt_obj_done(&rows);
	if (kt_obj_done(&table) == 0)
		return cases;
	json_decref(cases);
	return NULL;
}
