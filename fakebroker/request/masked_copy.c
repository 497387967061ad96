/* Copies a request or its response for an observer, with secrets masked. */
#include "fakebroker/cluster/secrets.h"
#include "fakebroker/hooks/observer_message.h"
#include "fakebroker/request/request.h"
#include "lib/text/secret.h"

enum { SIZE_FIELD = 4 };

static const void *find_field(const struct kw_struct *st, const char *data, const char *name, enum kw_type type)
{
	for (uint32_t i = 0; i < st->nfields; i++)
		if (st->fields[i].type == type && strcmp(st->fields[i].name, name) == 0)
			return data + st->fields[i].offset;
	return NULL;
}

static bool is_secret_config(const struct fb_cluster *cluster, const struct kw_struct *st, const char *data,
			     struct kw_str value)
{
	const struct kw_str *name = find_field(st, data, "name", KW_STRING);
	const bool *sensitive = find_field(st, data, "isSensitive", KW_BOOL);

	return (sensitive && *sensitive) || (name && name->n > 0 && fb_hides_config(cluster, *name, value));
}

/* An Envelope's data is another message, which may hold secrets. */
static bool is_secret_bytes(const char *field)
{
	return kt_is_secret_field(field) || strcmp(field, "requestData") == 0 || strcmp(field, "responseData") == 0;
}

/* Returns whether anything was masked. With `quotes`, error messages are masked too. */
static bool mask_struct(const struct fb_cluster *cluster, const struct kw_struct *st, char *data, bool quotes)
{
	bool masked = false;

	for (const struct kw_field *field = st->fields; field < st->fields + st->nfields; field++) {
		void *value = data + field->offset;
		struct kw_arr *array = value;
		struct kw_bytes *bytes = value;
		struct kw_str *text = value;

		if (field->flags & KW_F_ARRAY) {
			for (int32_t i = 0; field->type == KW_STRUCT && i < array->n; i++)
				masked |= mask_struct(cluster, field->sub,
						      (char *)array->v + (size_t)i * field->sub->size, quotes);
		} else if (field->type == KW_BYTES && bytes->n > 0 && is_secret_bytes(field->name)) {
			*bytes = (struct kw_bytes){(const uint8_t *)KT_HIDDEN, sizeof KT_HIDDEN - 1};
			masked = true;
		} else if (field->type == KW_STRING && text->n > 0 &&
			   ((quotes && strcmp(field->name, "errorMessage") == 0) ||
			    (strcmp(field->name, "value") == 0 && is_secret_config(cluster, st, data, *text)))) {
			*text = kw_str(KT_HIDDEN);
			masked = true;
		}
	}
	return masked;
}

/* The error message of a rejected config may quote its value. */
static bool sent_secret(const struct fb_request *req)
{
	const struct fb_message_copy request = {
		{.p = req->frame->p, .n = req->frame->n}, kw_request(req->api->key), req->version};
	struct kw_arena arena;
	size_t header_size;

	kw_arena_init(&arena, 0);
	void *body = fb_message_decode(&request, &arena, &header_size);
	bool found = body && mask_struct(req->cluster, request.msg->root, body, false);

	kw_arena_fini(&arena);
	return found;
}

/* A frame that cannot be searched for secrets becomes unavailable. */
static void mask(const struct fb_cluster *cluster, struct fb_message_copy *copy, bool quotes)
{
	struct kw_buf masked = {0};
	struct kw_arena arena;
	size_t header_size;

	kw_arena_init(&arena, 0);
	void *body = fb_message_decode(copy, &arena, &header_size);

	if (!body) {
		copy->msg = NULL;
	} else if (mask_struct(cluster, copy->msg->root, body, quotes)) {
		kw_put(&masked, copy->bytes.p, header_size);
		if (kw_encode(copy->msg, copy->version, body, &masked, NULL))
			copy->msg = NULL;
		kw_buf_fini(&copy->bytes);
		copy->bytes = masked;
	}
	kw_arena_fini(&arena);
}

static void flatten(const struct kw_buf *frame, struct kw_buf *out)
{
	size_t at = SIZE_FIELD;

	for (const struct kw_ref *ref = frame->refs; ref && ref < frame->refs + frame->nrefs; ref++) {
		kw_put(out, frame->p + at, ref->at - at);
		kw_put(out, ref->data.p, ref->data.n);
		at = ref->at;
	}
	kw_put(out, frame->p + at, frame->n - at);
}

void fb_request_copy_message(const void *request, bool is_response, struct fb_message_copy *copy)
{
	const struct fb_request *req = request;

	*copy = (struct fb_message_copy){.version = req->version};
	if (!is_response)
		kw_put(&copy->bytes, req->frame->p, req->frame->n);
	else if (req->response_frame && req->response_frame->n >= SIZE_FIELD)
		flatten(req->response_frame, &copy->bytes);
	if (copy->bytes.failed || copy->bytes.n == 0)
		return;
	copy->msg = is_response ? kw_response(req->api->key) : kw_request(req->api->key);
	if (is_response && req->header_version_override >= 0)
		copy->version = req->header_version_override;
	if (!req->cluster->shows_secrets)
		mask(req->cluster, copy, is_response && sent_secret(req));
}
