#include "lib/wire/input/objects.h"

#include <stdlib.h>

#include "lib/text/array.h"
#include "lib/wire/compress.h"

enum { CORRELATION_AT = 4, LOOK_BACK = 64, FRAME_MIN = 6 };

void kw_objects_fini(struct kw_objects *objects)
{
	free(objects->v);
	kw_arena_fini(&objects->arena);
	*objects = (struct kw_objects){0};
}

struct kw_slice kw_objects_keep(struct kw_objects *objects, struct kw_slice bytes)
{
	return (struct kw_slice){(uint8_t *)kw_strndup(&objects->arena, (const char *)bytes.p, bytes.n), bytes.n};
}

static int append(struct kw_objects *objects, const struct kw_object *object, struct kt_err *err)
{
	if (!KT_RESERVE(objects->v, objects->cap, objects->n + 1))
		return kt_fail(err, KT_ENOMEM, "out of memory");
	objects->v[objects->n++] = *object;
	return 0;
}

static bool responds_to(struct kw_slice bytes, const struct kw_object *request)
{
	size_t at = (request->as.start == KW_START_SIZE ? KW_SIZE_FIELD : 0) + CORRELATION_AT;

	if (request->as.kind != KW_OBJECT_REQUEST || request->as.start == KW_START_BODY || !request->as.msg ||
	    request->bytes.n < at + sizeof(int32_t) || bytes.n < KW_SIZE_FIELD + sizeof(int32_t))
		return false;
	return kw_rd32(request->bytes.p + at) == kw_rd32(bytes.p + KW_SIZE_FIELD) ||
	       kw_rd32(request->bytes.p + at) == kw_rd32(bytes.p);
}

static int identify(const struct kw_objects *objects, struct kw_slice bytes, const struct kw_reading *hint,
		    struct kw_object *object, struct kt_err *err)
{
	for (size_t back = 1; !hint->kind && back <= objects->n && back <= LOOK_BACK; back++) {
		const struct kw_object *request = &objects->v[objects->n - back];
		struct kw_reading response = {.kind = KW_OBJECT_RESPONSE, .version = request->as.version};

		if (!responds_to(bytes, request))
			continue;
		response.msg = kw_response(request->as.msg->key);
		if (kw_identify(bytes, &response, object, NULL) == 0)
			return 0;
	}
	return kw_identify(bytes, hint, object, err);
}

/* Removes the first frame, or everything if its size is impossible. */
static struct kw_slice take_frame(struct kw_slice *rest)
{
	struct kw_slice frame = *rest;

	if (rest->n > KW_SIZE_FIELD && kw_rd32(rest->p) >= FRAME_MIN && kw_rd32(rest->p) < rest->n - KW_SIZE_FIELD)
		frame.n = KW_SIZE_FIELD + kw_rd32(rest->p);
	rest->p += frame.n;
	rest->n -= frame.n;
	return frame;
}

static bool is_series(const struct kw_objects *objects, struct kw_slice bytes, const struct kw_reading *hint)
{
	struct kw_slice frame = take_frame(&bytes);
	struct kw_object first;

	if (bytes.n == 0 || identify(objects, frame, hint, &first, NULL) || first.as.start != KW_START_SIZE)
		return false;
	if (first.fit == KW_FIT_VALID && first.evidence > 0)
		return true;
	while (bytes.n > 0)
		frame = take_frame(&bytes);
	return frame.n > KW_SIZE_FIELD && kw_rd32(frame.p) == frame.n - KW_SIZE_FIELD;
}

int kw_objects_add(struct kw_objects *objects, struct kw_slice bytes, const struct kw_reading *hint, struct kt_err *err)
{
	struct kt_err why = {0};
	struct kw_object object;
	int code = identify(objects, bytes, hint, &object, &why);

	if (object.fit == KW_FIT_VALID || !is_series(objects, bytes, hint))
		return code ? kt_fail(err, code, "%s", why.text) : append(objects, &object, err);
	for (code = 0; bytes.n > 0 && !code;) {
		struct kw_slice frame = take_frame(&bytes);

		if (identify(objects, frame, hint, &object, NULL))
			objects->skipped += frame.n;
		else
			code = append(objects, &object, err);
	}
	return code;
}

int kw_object_each_records(const struct kw_object *object, kw_records_fn *visit, void *arg)
{
	struct kw_arena arena = {.limit = KW_INFLATE_MAX};
	struct kw_map map = {.arena = &arena};
	int32_t partition = -1;
	int code = 0;
	size_t end;

	if (object->as.kind == KW_OBJECT_BATCHES)
		return visit(arg, -1, object->bytes);
	kw_object_map(object, &map, &end, NULL);
	for (size_t i = 0; i < map.n && !code; i++) {
		struct kw_slice records = kw_object_field(object, &map, &map.v[i]);

		if (map.v[i].type == KW_INT32 && records.n == sizeof partition &&
		    strcasestr(kw_span_name(&map.v[i]), "index"))
			partition = (int32_t)kw_rd32(records.p);
		if (map.v[i].type == KW_RECORDS && records.n > 0 && strcmp(kw_span_name(&map.v[i]), "records") == 0)
			code = visit(arg, partition, records);
	}
	kw_arena_fini(&arena);
	return code;
}
