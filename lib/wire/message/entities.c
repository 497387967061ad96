#include "lib/wire/fields.h"

static void collect_struct(const struct kw_struct *st, json_t *object, enum kw_entity entity, json_t *found);

static void collect_value(const struct kw_field *field, json_t *value, enum kw_entity entity, json_t *found)
{
	json_t *element;
	size_t i;

	if (json_is_array(value)) {
		json_array_foreach (value, i, element)
			collect_value(field, element, entity, found);
	} else if (value && field->sub) {
		collect_struct(field->sub, value, entity, found);
	} else if (value && !json_is_null(value) && field->entity == entity) {
		json_array_append(found, value);
	}
}

static void collect_struct(const struct kw_struct *st, json_t *object, enum kw_entity entity, json_t *found)
{
	for (const struct kw_field *field = st->fields; field < st->fields + st->nfields; field++) {
		collect_value(field, json_object_get(object, field->name), entity, found);
		if (field->alias)
			collect_value(field, json_object_get(object, field->alias), entity, found);
	}
}

json_t *kw_json_entities(const struct kw_msg *msg, json_t *body, enum kw_entity entity)
{
	json_t *found = json_array();

	collect_struct(msg->root, body, entity, found);
	return found;
}
