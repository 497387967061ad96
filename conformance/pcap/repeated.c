#include "conformance/pcap/repeated.h"

#include "lib/wire/fields.h"

/* In a list of partitions, each element may name the topic. */
static bool is_entry_of_topic(const struct kw_struct *schema)
{
	bool names_topic = false;

	for (const struct kw_field *field = schema->fields; field < schema->fields + schema->nfields; field++) {
		if (field->flags & KW_F_ARRAY)
			continue;
		if (field->entity == KW_ENTITY_PARTITION)
			return false;
		names_topic |= field->entity == KW_ENTITY_TOPIC || field->entity == KW_ENTITY_TOPIC_ID;
	}
	return names_topic;
}

/* Sets `repeats` to the largest number of entries that a topic has in one list, where that is more than 1. */
static void count_repeats(const struct kw_struct *schema, json_t *object, json_t *repeats)
{
	for (const struct kw_field *field = schema->fields; field < schema->fields + schema->nfields; field++) {
		json_t *elements = field->sub ? json_object_get(object, field->name) : NULL, *element;
		json_t *counts = json_array_size(elements) > 1 && is_entry_of_topic(field->sub) ? json_object() : NULL;
		size_t i;

		json_array_foreach (elements, i, element) {
			const char *topic = counts ? cf_topic_of(element, NULL) : "";
			json_int_t count = json_integer_value(json_object_get(counts, topic)) + 1;

			if (*topic)
				json_object_set_new_nocheck(counts, topic, json_integer(count));
			if (count > 1 && count > json_integer_value(json_object_get(repeats, topic)))
				json_object_set_new_nocheck(repeats, topic, json_integer(count));
			if (!counts)
				count_repeats(field->sub, element, repeats);
		}
		json_decref(counts);
	}
}

bool cf_find_repeated_topic(const struct cf_exchange *exchange, const struct cf_message *response, char *topic,
			    size_t size)
{
	json_t *returned = json_object(), *asked = json_object(), *count;
	struct cf_message request = {0};
	bool is_found = false;
	const char *name;

	if (response->body)
		count_repeats(kw_response(exchange->api)->root, response->body, returned);
	/* Kafka itself lists the partitions of a fetch session in any order. */
	if (json_object_size(returned) > 0 && cf_message_request(&request, cf_frame_content(exchange->request), NULL) &&
	    cf_integer(request.body, "sessionEpoch", 0) <= 0) {
		count_repeats(kw_request(exchange->api)->root, request.body, asked);
		json_object_foreach (returned, name, count) {
			if (is_found || json_integer_value(count) <= json_integer_value(json_object_get(asked, name)))
				continue;
			snprintf(topic, size, "%s", name);
			is_found = true;
		}
	}
	cf_message_fini(&request);
	json_decref(returned);
	json_decref(asked);
	return is_found;
}
