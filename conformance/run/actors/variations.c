#include "conformance/run/actors/variations.h"

#include <stdio.h>
#include <string.h>

#include "conformance/base/ids.h"
#include "conformance/suite/access.h"
#include "lib/wire/fields.h"

enum { UNKNOWN_PARTITION = 999, PATH_SIZE = 200 };

struct walk {
	int api, version;
	const char *prefix;
	json_t *root; /* is changed in place, and restored */
	json_t *variations;
};

/* Returns a new value of the field's type that names nothing, or NULL. */
static json_t *unknown_value(const struct walk *walk, const struct kw_field *field)
{
	if (field->entity == KW_ENTITY_PARTITION)
		return json_integer(UNKNOWN_PARTITION);
	if (field->entity == KW_ENTITY_TOPIC_ID)
		return json_string(CF_UNUSED_TOPIC_ID);
	return field->type == KW_STRING ? json_sprintf("%s-unknown", walk->prefix) : NULL;
}

static bool identifies_item(const struct kw_field *field)
{
	return !kw_field_is_array(field) &&
	       (field->entity != KW_ENTITY_NONE || strcmp(field->name, "resourceName") == 0);
}

/* Returns a new element like `item` that names nothing, or NULL. */
static json_t *unknown_item(const struct walk *walk, const struct kw_field *field, json_t *item)
{
	if (!field->sub)
		return unknown_value(walk, field);
	for (uint32_t i = 0; i < field->sub->nfields; i++) {
		const struct kw_field *key = &field->sub->fields[i];
		json_t *unknown =
			identifies_item(key) && json_object_get(item, key->name) ? unknown_value(walk, key) : NULL;

		if (unknown) {
			json_t *copy = json_deep_copy(item);

			json_object_set_new(copy, key->name, unknown);
			return copy;
		}
	}
	return NULL;
}

/* Returns a copy of the request in which the field has `value`, which is taken. */
static json_t *changed(const struct walk *walk, json_t *parent, const char *field, json_t *value)
{
	json_t *original = json_incref(json_object_get(parent, field)), *copy;

	json_object_set_new(parent, field, value);
	copy = json_deep_copy(walk->root);
	json_object_set_new(parent, field, original);
	return copy;
}

/* Takes `value`, and adds nothing for NULL. Returns the variation, borrowed. */
static json_t *add(const struct walk *walk, json_t *parent, const struct kw_field *field, const char *path,
		   const char *change, json_t *value)
{
	json_t *variation;

	if (!value)
		return NULL;
	variation = json_pack("{s:o, s:o}", "name", json_sprintf("%s=%s", path, change), "body",
			      changed(walk, parent, field->name, value));
	return json_array_append_new(walk->variations, variation) == 0 ? variation : NULL;
}

static void vary_array(const struct walk *walk, json_t *parent, const struct kw_field *field, const char *path)
{
	json_t *item = json_array_get(json_object_get(parent, field->name), 0);
	json_t *unknown = item ? unknown_item(walk, field, item) : NULL;

	if (!item)
		return;
	add(walk, parent, field, path, "empty", json_array());
	add(walk, parent, field, path, "repeated", json_pack("[OO]", item, item));
	if (!unknown)
		return;
	if (!field->sub)
		add(walk, parent, field, path, "unknown", json_pack("[O]", unknown));
	json_t *alone = changed(walk, parent, field->name, json_pack("[O]", unknown));

	json_object_set(add(walk, parent, field, path, "unknown-first", json_pack("[OO]", unknown, item)), "alone",
			alone);
	json_object_set(add(walk, parent, field, path, "unknown-last", json_pack("[OO]", item, unknown)), "alone",
			alone);
	json_decref(alone);
	json_decref(unknown);
}

/* These keep a request from creating or changing anything. */
static bool is_safeguard(const struct kw_field *field)
{
	return strcmp(field->name, "validateOnly") == 0 || strcmp(field->name, "allowAutoTopicCreation") == 0;
}

static void vary_scalar(const struct walk *walk, json_t *parent, const struct kw_field *field, const char *path)
{
	/* The empty group id is valid, and another client may use it. A topic with the empty name could damage a broker
	 * that ignores validateOnly. */
	bool may_be_empty = field->entity == KW_ENTITY_GROUP
				    ? cf_api_is_read_only(walk->api)
				    : field->entity != KW_ENTITY_TOPIC || walk->api != KW_API_CreateTopics;

	if (field->type == KW_BOOL && !is_safeguard(field))
		add(walk, parent, field, path, "negated", json_boolean(!cf_flag(parent, field->name)));
	if (field->type == KW_STRING && may_be_empty)
		add(walk, parent, field, path, "empty", json_string(""));
	add(walk, parent, field, path, "unknown", unknown_value(walk, field));
}

static void vary_struct(const struct walk *walk, const struct kw_struct *schema, json_t *parent, const char *above)
{
	for (const struct kw_field *field = schema->fields; field < schema->fields + schema->nfields; field++) {
		json_t *value = json_object_get(parent, field->name);
		char path[PATH_SIZE];

		if (!value || !kw_field_exists(field, walk->version) || field->type == KW_RECORDS)
			continue;
		snprintf(path, sizeof path, "%s%s%s", above, *above ? "." : "", field->name);
		/* Clients identify an item by its name or its id, and never send it without both. */
		if (kw_in(field->nullable, walk->version) && !json_is_null(value) &&
		    !(*above && identifies_item(field)))
			add(walk, parent, field, path, "null", json_null());
		if (kw_field_is_array(field))
			vary_array(walk, parent, field, path);
		else
			vary_scalar(walk, parent, field, path);
		if (field->sub)
			vary_struct(walk, field->sub, json_is_array(value) ? json_array_get(value, 0) : value, path);
	}
}

json_t *cf_variations(int api, int version, json_t *body, const char *prefix)
{
	const struct walk walk = {api, version, prefix, json_deep_copy(body), json_array()};

	vary_struct(&walk, kw_request(api)->root, walk.root, "");
	json_decref(walk.root);
	return walk.variations;
}
