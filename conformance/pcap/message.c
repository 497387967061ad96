#include "conformance/pcap/message.h"

#include "lib/wire/compress.h"
#include "lib/wire/fields.h"
#include "lib/wire/input/object.h"

/* ---- names ---- */

static const char *translate(json_t *names, const char *name)
{
	const char *other = json_string_value(json_object_get(names, name));

	return other ? other : name;
}

const char *cf_topic_of(json_t *object, json_t *names)
{
	static const char *const members[] = {"name", "topic", "topicName", "topicId"};

	for (size_t i = 0; i < sizeof members / sizeof *members; i++)
		if (*cf_text(object, members[i]))
			return translate(names, cf_text(object, members[i]));
	return "";
}

int32_t cf_partition_index(json_t *object)
{
	return (int32_t)cf_integer(object, "partitionIndex",
				   cf_integer(object, "index", cf_integer(object, "partition", -1)));
}

/* ---- results ---- */

struct resource {
	char key[CF_RESULT_KEY_SIZE];
	const char *topic; /* or NULL */
};

static void extend_key(struct resource *resource, const char *separator, const char *name)
{
	size_t n = strlen(resource->key);

	snprintf(resource->key + n, sizeof resource->key - n, "%s%s", n ? separator : "", name);
}

/* Returns false if the object names nothing. */
static bool identify(const struct kw_struct *schema, json_t *object, json_t *names, struct resource *resource)
{
	char number[sizeof "-9223372036854775808"];

	for (const struct kw_field *field = schema->fields; field < schema->fields + schema->nfields; field++) {
		json_t *value = json_object_get(object, field->name);

		if (field->entity == KW_ENTITY_PARTITION && json_is_integer(value)) {
			snprintf(number, sizeof number, "%lld", json_integer_value(value));
			extend_key(resource, "-", number);
			return true;
		}
		if (!json_is_string(value) || (!field->entity && strcmp(field->name, "resourceName") != 0))
			continue;
		if (field->entity == KW_ENTITY_TOPIC || field->entity == KW_ENTITY_TOPIC_ID) {
			resource->topic = cf_topic_of(object, names);
			extend_key(resource, " ", resource->topic);
		} else {
			extend_key(resource, " ", translate(names, json_string_value(value)));
		}
		return true;
	}
	return false;
}

static void add_results(json_t *results, const struct kw_struct *schema, json_t *object, json_t *names,
			const struct resource *resource)
{
	const char *error = kw_field_find(schema, "errorCode") ? "errorCode" : "partitionErrorCode";

	if (kw_field_find(schema, error))
		json_object_set_new_nocheck(results, resource->key,
					    json_pack("{s:I, s:s*, s:O}", "errorCode", cf_integer(object, error, 0),
						      "topic", resource->topic, "at", object));
	for (const struct kw_field *field = schema->fields; field < schema->fields + schema->nfields; field++) {
		json_t *elements = field->sub ? json_object_get(object, field->name) : NULL, *element;
		size_t i;

		json_array_foreach (elements, i, element) {
			struct resource inner = *resource;
			char position[CF_RESULT_KEY_SIZE];

			if (!identify(field->sub, element, names, &inner)) {
				snprintf(position, sizeof position, "%s[%zu]", field->name, i);
				extend_key(&inner, " ", position);
			}
			add_results(results, field->sub, element, names, &inner);
		}
	}
}

json_t *cf_result_of(json_t *results, const char *topic, int32_t partition)
{
	char key[CF_RESULT_KEY_SIZE];

	snprintf(key, sizeof key, "%s-%d", topic, (int)partition);
	return json_object_get(results, key);
}

bool cf_results_have(json_t *results, int code)
{
	const char *key;
	json_t *result;

	json_object_foreach (results, key, result)
		if (cf_result_code(result) == code)
			return true;
	return false;
}

/* ---- records ---- */

/* The partitions of a Produce request or a Fetch response, in their order on the wire. */
static void each_records_field(const struct kw_struct *schema, void *value, struct cf_message *message)
{
	for (const struct kw_field *field = schema->fields; field < schema->fields + schema->nfields; field++) {
		const struct kw_arr *array = kw_field_at(field, value);
		struct kw_records *records = kw_field_at(field, value);

		for (int32_t i = 0; field->sub && kw_field_is_array(field) && i < array->n; i++)
			each_records_field(field->sub, kw_element_at(field, array, i), message);
		if (field->type != KW_RECORDS)
			continue;
		if (message->sets && records->n >= 0) {
			struct cf_record_set *set = &message->sets[message->nsets];

			set->bytes = (struct kw_slice){records->p, (size_t)records->n};
			set->decoded = value;
			set->position = (uint32_t)message->nsets;
			*records = (struct kw_records){.p = (uint8_t *)&set->position, .n = sizeof set->position};
		}
		message->nsets++;
	}
}

/* As base64, the records would dominate the time and memory. */
static bool take_records(const struct kw_msg *msg, void *body, struct cf_message *message)
{
	each_records_field(msg->root, body, message);
	message->sets = kw_alloc(&message->arena, message->nsets * sizeof *message->sets);
	message->nsets = 0;
	if (message->sets)
		each_records_field(msg->root, body, message);
	return message->sets != NULL;
}

static void name_record_sets(struct cf_message *message, const char *topics, const char *partitions, json_t *names)
{
	struct cf_record_set *set = message->sets;
	json_t *topic, *partition;
	size_t i, k;

	json_array_foreach (json_object_get(message->body, topics), i, topic) {
		const char *name = kw_sprintf(&message->arena, "%s", cf_topic_of(topic, names));

		json_array_foreach (json_object_get(topic, partitions), k, partition) {
			set->topic = name ? name : "";
			set->partition = cf_partition_index(partition);
			set->topic_json = topic;
			set->json = partition;
			set++;
		}
	}
}

/* ---- frames ---- */

static bool decode(struct cf_message *message, const struct kw_msg *msg, int version, struct kw_slice frame,
		   json_t *names)
{
	bool is_request = msg && msg->kind == KW_REQUEST;
	bool has_records = msg == &kw_msg_ProduceRequest || msg == &kw_msg_FetchResponse;
	size_t head, used;
	void *header, *body;

	*message = (struct cf_message){.arena.limit = KW_INFLATE_MAX};
	if (!msg || frame.n == 0 ||
	    kw_decode(is_request ? &kw_msg_RequestHeader : &kw_msg_ResponseHeader,
		      (is_request ? kw_request_header_version : kw_response_header_version)(msg->key, version), frame.p,
		      frame.n, &message->arena, &header, &head, NULL) ||
	    kw_decode(msg, version, frame.p + head, frame.n - head, &message->arena, &body, &used, NULL) ||
	    kw_recode_strings(msg, body, &message->arena) || (has_records && !take_records(msg, body, message)))
		return false;
	message->header = (struct kw_slice){frame.p, head};
	message->trailing = (struct kw_slice){frame.p + head + used, frame.n - head - used};
	message->body = kw_to_json(msg, version, body, &(struct kt_err){0});
	if (!message->body)
		message->nsets = 0;
	else if (has_records)
		name_record_sets(message, is_request ? "topicData" : "responses",
				 is_request ? "partitionData" : "partitions", names);
	return message->body != NULL;
}

bool cf_message_request(struct cf_message *message, struct kw_slice frame, json_t *names)
{
	bool has_api = frame.n >= 2 * sizeof(int16_t);

	return decode(message, has_api ? kw_request((int16_t)kw_rd16(frame.p)) : NULL,
		      has_api ? (int16_t)kw_rd16(frame.p + sizeof(int16_t)) : -1, frame, names);
}

bool cf_message_response(struct cf_message *message, int api, int version, struct kw_slice frame, json_t *names)
{
	if (!decode(message, kw_response(api), version, frame, names))
		return false;
	message->results = json_object();
	add_results(message->results, kw_response(api)->root, message->body, names, &(struct resource){0});
	return true;
}

void cf_message_fini(struct cf_message *message)
{
	json_decref(message->body);
	json_decref(message->results);
	kw_arena_fini(&message->arena);
	*message = (struct cf_message){0};
}

struct kw_slice cf_frame_content(const struct cf_frame *frame)
{
	if (!frame || frame->cut || frame->bad_size || frame->missing || frame->bytes.n < KW_SIZE_FIELD)
		return (struct kw_slice){0};
	return (struct kw_slice){frame->bytes.p + KW_SIZE_FIELD, frame->bytes.n - KW_SIZE_FIELD};
}

bool cf_is_routine(int api, int code)
{
	switch (code) {
	case KW_ERR_NONE:
	case KW_ERR_OFFSET_OUT_OF_RANGE:
	case KW_ERR_UNKNOWN_TOPIC_OR_PARTITION:
	case KW_ERR_UNKNOWN_TOPIC_ID:
	case KW_ERR_INCONSISTENT_TOPIC_ID:
	case KW_ERR_LEADER_NOT_AVAILABLE:
	case KW_ERR_NOT_LEADER_OR_FOLLOWER:
	case KW_ERR_REPLICA_NOT_AVAILABLE:
	case KW_ERR_BROKER_NOT_AVAILABLE:
	case KW_ERR_REQUEST_TIMED_OUT:
	case KW_ERR_NETWORK_EXCEPTION:
	case KW_ERR_FENCED_LEADER_EPOCH:
	case KW_ERR_UNKNOWN_LEADER_EPOCH:
	case KW_ERR_OFFSET_NOT_AVAILABLE:
	case KW_ERR_OFFSET_MOVED_TO_TIERED_STORAGE:
	case KW_ERR_NOT_CONTROLLER:
	case KW_ERR_REBOOTSTRAP_REQUIRED:
	case KW_ERR_THROTTLING_QUOTA_EXCEEDED:
	case KW_ERR_COORDINATOR_LOAD_IN_PROGRESS:
	case KW_ERR_COORDINATOR_NOT_AVAILABLE:
	case KW_ERR_NOT_COORDINATOR:
	case KW_ERR_MEMBER_ID_REQUIRED:
	case KW_ERR_REBALANCE_IN_PROGRESS:
	case KW_ERR_ILLEGAL_GENERATION:
	case KW_ERR_UNKNOWN_MEMBER_ID:
	case KW_ERR_FENCED_MEMBER_EPOCH:
	case KW_ERR_STALE_MEMBER_EPOCH:
	case KW_ERR_GROUP_ID_NOT_FOUND:
	case KW_ERR_UNSTABLE_OFFSET_COMMIT:
	case KW_ERR_CONCURRENT_TRANSACTIONS:
	case KW_ERR_DUPLICATE_SEQUENCE_NUMBER:
	case KW_ERR_OPERATION_NOT_ATTEMPTED:
	case KW_ERR_FETCH_SESSION_ID_NOT_FOUND:
	case KW_ERR_INVALID_FETCH_SESSION_EPOCH:
	case KW_ERR_SHARE_SESSION_NOT_FOUND:
	case KW_ERR_INVALID_SHARE_SESSION_EPOCH:
	case KW_ERR_UNKNOWN_SUBSCRIPTION_ID:
	case KW_ERR_TOPIC_ALREADY_EXISTS:
	case KW_ERR_ELECTION_NOT_NEEDED:
		return true;
	case KW_ERR_UNSUPPORTED_VERSION:
		return api == KW_API_ApiVersions;
	default:
		return false;
	}
}
