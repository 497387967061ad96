#include "conformance/base/portable.h"

#include <string.h>

#include "lib/text/json_path.h"
#include "lib/wire/fields.h"

enum { MOVED_MAX = 4 };

/* From `version` on, the members `from` of the request are the members `to` of the only element of `batch`. The members
 * of the response's `result` belong at its top level. */
static const struct batching {
	int api, version;
	const char *batch, *result;
	struct {
		const char *from, *to;
	} moved[MOVED_MAX];
} batchings[] = {
	{KW_API_OffsetFetch,
	 8,
	 "groups",
	 "groups[0]",
	 {{"groupId", "groupId"}, {"topics", "topics"}, {"memberId", "memberId"}, {"memberEpoch", "memberEpoch"}}},
	{KW_API_LeaveGroup, 3, "members", "members[0]", {{"memberId", "memberId"}}},
	{KW_API_FindCoordinator, 4, "coordinatorKeys", "coordinators[0]", {{"key", NULL}}},
	{KW_API_AddPartitionsToTxn,
	 4,
	 "transactions",
	 "resultsByTransaction[0]",
	 {{"v3AndBelowTransactionalId", "transactionalId"},
	  {"v3AndBelowProducerId", "producerId"},
	  {"v3AndBelowProducerEpoch", "producerEpoch"},
	  {"v3AndBelowTopics", "topics"}}},
};

static const struct batching *find_batching(const struct cf_port *port)
{
	for (size_t i = 0; i < sizeof batchings / sizeof *batchings; i++)
		if (batchings[i].api == port->api && port->version >= batchings[i].version)
			return &batchings[i];
	return NULL;
}

static bool move_into_batch(const struct batching *how, json_t *body)
{
	json_t *first, *element;

	if (!how || json_object_get(body, how->batch) || !(first = json_object_get(body, how->moved[0].from)))
		return false;
	element = how->moved[0].to ? json_object() : json_incref(first);
	for (size_t i = 0; i < MOVED_MAX && how->moved[i].from; i++) {
		json_object_set(element, how->moved[i].to, json_object_get(body, how->moved[i].from));
		json_object_del(body, how->moved[i].from);
	}
	json_object_set_new(body, how->batch, json_pack("[o]", element));
	return true;
}

static void list_deleted_topics(const struct cf_port *port, json_t *body)
{
	enum { FIRST_WITH_IDS = 6 };
	json_t *names = json_object_get(body, "topicNames"), *topics, *name;
	size_t i;

	if (port->api != KW_API_DeleteTopics || port->version < FIRST_WITH_IDS || !names ||
	    json_object_get(body, "topics"))
		return;
	topics = json_array();
	json_array_foreach (names, i, name)
		json_array_append_new(topics, json_pack("{s:O}", "name", name));
	json_object_set_new(body, "topics", topics);
}

/* The name field of a struct that identifies its topic by id alone in this version, or NULL. */
static const char *replaced_name(const struct kw_struct *schema, int version)
{
	const struct kw_field *id = kw_field_find(schema, "topicId");

	for (uint32_t i = 0; id && kw_field_exists(id, version) && i < schema->nfields; i++)
		if (schema->fields[i].entity == KW_ENTITY_TOPIC && !kw_field_exists(&schema->fields[i], version))
			return schema->fields[i].name;
	return NULL;
}

static bool is_default(const struct kw_field *field, json_t *value)
{
	if (json_is_null(value))
		return field->flags & KW_F_DEFAULT_NULL;
	if (json_is_array(value))
		return json_array_size(value) == 0;
	if (json_is_string(value))
		return strcmp(json_string_value(value), field->def_str ? field->def_str : "") == 0;
	return !json_is_object(value) && (json_is_true(value) ? 1 : json_integer_value(value)) == field->def_int;
}

static bool may_drop(const struct cf_port *port, const struct kw_field *field, json_t *value)
{
	return (field->flags & KW_F_IGNORABLE) || is_default(field, value) ||
	       (port->lossy && strcmp(field->name, "validateOnly") != 0);
}

/* Clients take the zero id for none, and then name the topic. */
static bool has_no_id(const struct cf_port *port, json_t *body)
{
	return port->topic_ids && json_object_size(port->topic_ids) == 0 &&
	       strcmp(cf_text(body, "topicId"), KW_ZERO_UUID) == 0;
}

static const char *port_struct(const struct cf_port *port, const struct kw_struct *schema, json_t *body)
{
	const char *by_name = replaced_name(schema, port->version), *misfit = NULL;

	for (size_t i = 0; !misfit && i < json_array_size(body); i++)
		misfit = port_struct(port, schema, json_array_get(body, i));
	if (by_name && json_object_get(body, by_name) && has_no_id(port, body))
		return by_name;
	if (by_name && json_object_get(body, by_name) && !json_object_get(body, "topicId") &&
	    json_object_set(body, "topicId", json_object_get(port->topic_ids, cf_text(body, by_name))) &&
	    (!port->lossy || port->needs_ids))
		return by_name;
	for (uint32_t i = 0; !misfit && i < schema->nfields; i++) {
		const struct kw_field *field = &schema->fields[i];
		json_t *value = json_object_get(body, field->name);

		if (!value)
			continue;
		if (!kw_field_exists(field, port->version)) {
			if (!may_drop(port, field, value))
				return field->name;
			json_object_del(body, field->name);
		} else if (json_is_null(value) && !kw_in(field->nullable, port->version)) {
			return field->name;
		} else if (field->sub) {
			misfit = port_struct(port, field->sub, value);
		}
	}
	return misfit;
}

const char *cf_port_request(struct cf_port *port, json_t *body)
{
	port->batched = move_into_batch(find_batching(port), body);
	list_deleted_topics(port, body);
	return port_struct(port, kw_request(port->api)->root, body);
}

static void add_names(const struct cf_port *port, const struct kw_struct *schema, json_t *body)
{
	const char *by_name = replaced_name(schema, port->version), *name;
	json_t *id;

	for (size_t i = 0; i < json_array_size(body); i++)
		add_names(port, schema, json_array_get(body, i));
	json_object_foreach (port->topic_ids, name, id)
		if (by_name && json_equal(id, json_object_get(body, "topicId")))
			json_object_set_new(body, by_name, json_string(name));
	for (uint32_t i = 0; json_is_object(body) && i < schema->nfields; i++)
		if (schema->fields[i].sub)
			add_names(port, schema->fields[i].sub, json_object_get(body, schema->fields[i].name));
}

void cf_port_response(const struct cf_port *port, json_t *body)
{
	json_t *result = port->batched ? kt_json_at(body, find_batching(port)->result) : NULL;

	add_names(port, kw_response(port->api)->root, body);
	if (cf_integer(body, "errorCode", 0) == 0)
		json_object_update(body, result);
	json_object_set(body, "resultsByTopicV3AndBelow", json_object_get(result, "topicResults"));
	if (kw_field_find(kw_response(port->api)->root, "errorCode") && !json_object_get(body, "errorCode"))
		json_object_set_new(body, "errorCode", json_integer(KW_ERR_NONE));
}
