#include "conformance/base/addresses.h"

#include "conformance/base/member.h"
#include "lib/wire/fields.h"

/* Returns the field with the broker's id, or NULL if the struct is no address. */
static const struct kw_field *find_node(const struct kw_struct *schema)
{
	if (!kw_field_find(schema, "host") || !kw_field_find(schema, "port"))
		return NULL;
	for (const struct kw_field *field = schema->fields; field < schema->fields + schema->nfields; field++)
		if (field->entity == KW_ENTITY_BROKER_ID)
			return field;
	return NULL;
}

static bool is_in(const struct kw_field *field, int version)
{
	return field->versions.min <= version && version <= field->versions.max;
}

static bool has_addresses(const struct kw_struct *schema, int version)
{
	if (find_node(schema) && is_in(kw_field_find(schema, "host"), version))
		return true;
	for (const struct kw_field *field = schema->fields; field < schema->fields + schema->nfields; field++)
		if (field->sub && is_in(field, version) && has_addresses(field->sub, version))
			return true;
	return false;
}

bool cf_response_has_addresses(int api, int version)
{
	return kw_response(api) && has_addresses(kw_response(api)->root, version);
}

static void collect(const struct kw_struct *schema, json_t *object, json_t *addresses)
{
	const struct kw_field *node = find_node(schema);

	if (node && json_object_get(object, "host") && cf_integer(object, "errorCode", 0) == 0)
		json_array_append_new(addresses,
				      json_pack("{s:I, s:s, s:I}", "nodeId", cf_integer(object, node->name, -1), "host",
						cf_text(object, "host"), "port", cf_integer(object, "port", 0)));
	for (const struct kw_field *field = schema->fields; field < schema->fields + schema->nfields; field++) {
		json_t *value = field->sub ? json_object_get(object, field->name) : NULL, *element;
		size_t i;

		if (json_is_object(value))
			collect(field->sub, value, addresses);
		json_array_foreach (value, i, element)
			collect(field->sub, element, addresses);
	}
}

json_t *cf_response_addresses(int api, json_t *response)
{
	json_t *addresses = json_array();

	collect(kw_response(api)->root, response, addresses);
	return addresses;
}
