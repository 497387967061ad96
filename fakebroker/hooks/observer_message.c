#include "fakebroker/hooks/observer_message.h"

#include <stdlib.h>

#include "kw_messages.h"
#include "lib/text/json_path.h"

void *fb_message_decode(const struct fb_message_copy *copy, struct kw_arena *arena, size_t *offset)
{
	const struct kw_buf *bytes = &copy->bytes;
	void *decoded = NULL;

	if (!copy->msg)
		return NULL;
	bool is_request = copy->msg->kind == KW_REQUEST;
	int header_version = is_request ? kw_request_header_version(copy->msg->key, copy->version)
					: kw_response_header_version(copy->msg->key, copy->version);

	if (kw_decode(is_request ? &kw_msg_RequestHeader : &kw_msg_ResponseHeader, header_version, bytes->p, bytes->n,
		      arena, &decoded, offset, NULL) ||
	    kw_decode(copy->msg, copy->version, bytes->p + *offset, bytes->n - *offset, arena, &decoded, NULL, NULL))
		return NULL;
	return decoded;
}

static struct fb_observed_message *load(const struct kassay_message *view)
{
	struct fb_observed_message *message = (struct fb_observed_message *)view;

	if (!message->loaded)
		message->exchange->copy_message(message->exchange->source, message->is_response, &message->copy);
	message->loaded = true;
	return message;
}

static json_t *value_at(const struct kassay_message *view, const char *path)
{
	struct fb_observed_message *message = load(view);
	size_t offset;
	void *body = message->json ? NULL : fb_message_decode(&message->copy, &message->arena, &offset);

	if (body)
		message->json = kw_to_json(message->copy.msg, message->copy.version, body, NULL);
	return kt_json_at(message->json, path);
}

static const char *get_json(const struct kassay_message *view, const char *path)
{
	char *text = json_dumps(value_at(view, path), JSON_COMPACT | JSON_ENCODE_ANY);
	const char *kept = text ? kw_strndup(&load(view)->arena, text, strlen(text)) : NULL;

	free(text);
	return kept;
}

static struct kassay_str get_string(const struct kassay_message *view, const char *path)
{
	json_t *value = value_at(view, path);

	return (struct kassay_str){json_string_value(value),
				   json_is_string(value) ? (int32_t)json_string_length(value) : -1};
}

static int64_t get_integer(const struct kassay_message *view, const char *path, int64_t fallback)
{
	json_t *value = value_at(view, path);

	if (json_is_boolean(value))
		return json_is_true(value);
	return json_is_integer(value) ? json_integer_value(value) : fallback;
}

static int32_t get_count(const struct kassay_message *view, const char *path)
{
	json_t *value = value_at(view, path);

	return json_is_array(value) ? (int32_t)json_array_size(value) : -1;
}

static struct kassay_bytes get_bytes(const struct kassay_message *view)
{
	const struct fb_message_copy *copy = &load(view)->copy;

	return copy->msg ? (struct kassay_bytes){copy->bytes.p, (int32_t)copy->bytes.n}
			 : (struct kassay_bytes){NULL, -1};
}

void fb_observed_message_init(struct fb_observed_message *message, const struct fb_exchange *exchange, bool is_response)
{
	*message = (struct fb_observed_message){
		.view = {sizeof message->view, get_string, get_integer, get_count, get_json, get_bytes},
		.exchange = exchange,
		.is_response = is_response,
	};
	kw_arena_init(&message->arena, 0);
}

void fb_observed_message_fini(struct fb_observed_message *message)
{
	kw_buf_fini(&message->copy.bytes);
	json_decref(message->json);
	kw_arena_fini(&message->arena);
}
