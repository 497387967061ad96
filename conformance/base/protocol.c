#include "conformance/base/protocol.h"

#include <string.h>

#include "lib/wire/fields.h"

int cf_find_error(json_t *response, bool (*wanted)(int code))
{
	const char *name;
	json_t *child;
	int code = 0;

	if (json_is_array(response)) {
		for (size_t i = 0; !code && i < json_array_size(response); i++)
			code = cf_find_error(json_array_get(response, i), wanted);
	} else if (json_is_object(response)) {
		code = (int)cf_integer(response, "errorCode", cf_integer(response, "partitionErrorCode", 0));
		code = code && wanted(code) ? code : 0;
		json_object_foreach (response, name, child)
			code = code ? code : cf_find_error(child, wanted);
	}
	return code;
}

static bool is_any(int code)
{
	return code != KW_ERR_NONE;
}

int cf_first_error(json_t *response)
{
	return cf_find_error(response, is_any);
}

bool cf_is_denial(int code)
{
	return code == KW_ERR_TOPIC_AUTHORIZATION_FAILED || code == KW_ERR_GROUP_AUTHORIZATION_FAILED ||
	       code == KW_ERR_CLUSTER_AUTHORIZATION_FAILED || code == KW_ERR_TRANSACTIONAL_ID_AUTHORIZATION_FAILED ||
	       code == KW_ERR_POLICY_VIOLATION || code == KW_ERR_TOPIC_DELETION_DISABLED;
}

enum { ANY_VERSION = -1 };

static bool has_field(const struct kw_struct *schema, int version, const char *name)
{
	for (uint32_t i = 0; i < schema->nfields; i++) {
		const struct kw_field *field = &schema->fields[i];

		if (version != ANY_VERSION && !kw_field_exists(field, version))
			continue;
		if (strcmp(field->name, name) == 0 || (field->sub && has_field(field->sub, version, name)))
			return true;
	}
	return false;
}

static bool is_restored_name(json_t *response, const char *field)
{
	return (strcmp(field, "name") == 0 || strcmp(field, "topic") == 0) && cf_mentions(response, field);
}

void cf_adapt_pattern(const struct kw_struct *schema, int version, json_t *response, json_t *pattern)
{
	const char *name;
	json_t *child;
	void *next;

	for (size_t i = 0; i < json_array_size(pattern); i++)
		cf_adapt_pattern(schema, version, response, json_array_get(pattern, i));
	json_object_foreach_safe (pattern, next, name, child) {
		if (!has_field(schema, version, name) && has_field(schema, ANY_VERSION, name) &&
		    !is_restored_name(response, name))
			json_object_del(pattern, name);
		else if (strcmp(name, "$not") != 0) /* Removing a field there would make the pattern stricter. */
			cf_adapt_pattern(schema, version, response, child);
	}
}

struct cf_sent_request cf_request_decode(const uint8_t *frame, size_t size)
{
	struct cf_sent_request request = {.api = -1, .version = -1};
	const struct kw_msg *message;
	struct kt_err err = {0};
	struct kw_arena arena;
	void *header, *body;
	int header_version;
	size_t used;

	if (size < 2 * sizeof(int16_t))
		return request;
	request.api = (int16_t)kw_rd16(frame);
	request.version = (int16_t)kw_rd16(frame + sizeof(int16_t));
	message = kw_request(request.api);
	header_version = kw_request_header_version(request.api, request.version);
	kw_arena_init(&arena, 0);
	if (message &&
	    kw_decode(&kw_msg_RequestHeader, header_version, frame, size, &arena, &header, &used, &err) == 0 &&
	    kw_decode(message, request.version, frame + used, size - used, &arena, &body, NULL, &err) == 0)
		request.body = kw_to_json(message, request.version, body, &err);
	kw_arena_fini(&arena);
	return request;
}

bool cf_api_deletes(int api)
{
	switch (api) {
	case KW_API_AlterUserScramCredentials:
	case KW_API_DeleteAcls:
	case KW_API_DeleteGroups:
	case KW_API_DeleteRecords:
	case KW_API_DeleteShareGroupOffsets:
	case KW_API_DeleteShareGroupState:
	case KW_API_DeleteTopics:
	case KW_API_ExpireDelegationToken:
	case KW_API_OffsetDelete:
	case KW_API_RemoveRaftVoter:
	case KW_API_UnregisterBroker:
	case KW_API_UnregisterController:
		return true;
	default:
		return false;
	}
}

json_t *cf_describe_configs_body(int type, const char *name)
{
	return json_pack("{s:[{s:i, s:s, s:n}]}", "resources", "resourceType", type, "resourceName", name,
			 "configurationKeys");
}

json_t *cf_describe_config_body(int type, const char *name, const char *config)
{
	return json_pack("{s:[{s:i, s:s, s:[s]}]}", "resources", "resourceType", type, "resourceName", name,
			 "configurationKeys", config);
}

json_t *cf_topic_metadata_body(const char *topic, bool may_create)
{
	return json_pack("{s:[{s:s}], s:b}", "topics", "name", topic, "allowAutoTopicCreation", may_create);
}

json_t *cf_list_offsets_body(const char *topic, int first, int count, int64_t timestamp)
{
	json_t *partitions = json_array();

	for (int i = 0; i < count; i++)
		json_array_append_new(partitions, json_pack("{s:i, s:I}", "partitionIndex", first + i, "timestamp",
							    (json_int_t)timestamp));
	return json_pack("{s:i, s:[{s:s, s:o}]}", "replicaId", -1, "topics", "name", topic, "partitions", partitions);
}

struct kw_str cf_without_port(struct kw_str address)
{
	const char *colon = memrchr(address.s, ':', (size_t)address.n);

	if (colon)
		address.n = (int32_t)(colon - address.s);
	if (address.n >= 2 && address.s[0] == '[')
		return (struct kw_str){address.s + 1, address.n - 2};
	return address;
}
