/* Members of JSON objects, with a default where one is absent or of another type. */
#ifndef KASSAY_LOADGEN_MEMBERS_H
#define KASSAY_LOADGEN_MEMBERS_H

#include <jansson.h>

static inline double lg_number(const json_t *object, const char *name)
{
	return json_number_value(json_object_get(object, name));
}

static inline json_int_t lg_integer(const json_t *object, const char *name)
{
	return json_integer_value(json_object_get(object, name));
}

static inline const char *lg_string(const json_t *object, const char *name)
{
	const char *text = json_string_value(json_object_get(object, name));

	return text ? text : "";
}

#endif
