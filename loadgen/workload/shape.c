#include "loadgen/workload/shape.h"

#include <string.h>
#include <sys/param.h>

enum { BATCH_BYTES = 1000000 }; /* librdkafka's batch.size, which also fits Kafka's message.max.bytes */
enum { GENERATED_KEY_BYTES = 48, HEADER_OVERHEAD = 10, RECORD_OVERHEAD = 16 };

static int64_t largest_of(const struct kp_samples *samples)
{
	int64_t largest = 0;

	for (size_t i = 0; i < samples->n; i++)
		largest = MAX(largest, samples->v[i].n);
	return largest;
}

int64_t lg_shape_largest_value(const struct lg_shape *shape)
{
	int64_t valid = shape->values.n > 0 ? largest_of(&shape->values) : shape->size_max;
	int64_t invalid = largest_of(&shape->invalid);

	return MAX(valid, invalid);
}

int64_t lg_shape_largest_extras(const struct lg_shape *shape)
{
	int64_t bytes = shape->own_keys.n > 0 ? largest_of(&shape->own_keys)
					      : GENERATED_KEY_BYTES * (shape->key_mode != LG_KEY_NONE);

	if (shape->values.n + shape->invalid.n > 0)
		bytes += (int64_t)strlen(LG_STAMP_HEADER) + LG_STAMP_SIZE + HEADER_OVERHEAD;
	for (int32_t i = 0; i < shape->nheaders; i++)
		bytes += (int64_t)(strlen(shape->headers[i].name) + strlen(shape->headers[i].value)) + HEADER_OVERHEAD;
	return bytes;
}

int64_t lg_shape_per_batch(const struct lg_shape *shape)
{
	int64_t n = BATCH_BYTES / (lg_shape_largest_value(shape) + lg_shape_largest_extras(shape) + RECORD_OVERHEAD);

	return MAX(n, 1);
}

int lg_shape_load(struct lg_shape *shape, const struct lg_shape_files *files, struct kw_arena *arena,
		  struct kt_err *err)
{
	enum kp_sample_format format = (enum kp_sample_format)files->format;

	if (files->values && kp_samples_load(&shape->values, files->values, format, arena, err))
		return err->code;
	if (files->invalid && kp_samples_load(&shape->invalid, files->invalid, format, arena, err))
		return err->code;
	kp_samples_warn_if_converted(&shape->invalid);
	if (!files->keys)
		return 0;
	if (kp_samples_load(&shape->own_keys, files->keys, KP_SAMPLE_LINES, arena, err))
		return err->code;
	shape->key_mode = LG_KEY_COUNT;
	shape->keys = (int64_t)shape->own_keys.n;
	return 0;
}

int lg_shape_add_header(struct lg_shape *shape, const char *name, const char *value, struct kt_err *err)
{
	if (shape->nheaders == LG_HEADERS_MAX)
		return kt_fail(err, KT_ELIMIT, "loadgen supports at most %d configured headers per record",
			       LG_HEADERS_MAX);
	if (strcmp(name, LG_STAMP_HEADER) == 0)
		return kt_fail(err, KT_EUSAGE, "the header name \"%s\" is reserved for loadgen", name);
	shape->headers[shape->nheaders++] = (struct lg_header_spec){name, value};
	return 0;
}

static void read_key(struct kt_obj *obj, struct lg_shape *shape)
{
	static const char *const modes[] = {[LG_KEY_NONE] = "none", [LG_KEY_SEQUENCE] = "sequence", NULL};
	int mode;

	if (json_is_integer(kt_obj_any(obj, "key"))) {
		if (kt_obj_int64(obj, "key", 1, INT32_MAX, &shape->keys))
			shape->key_mode = LG_KEY_COUNT;
	} else if (kt_obj_enum(obj, "key", modes, &mode)) {
		shape->key_mode = (enum lg_key_mode)mode;
	}
}

static void read_headers(struct kt_obj *parent, struct lg_shape *shape)
{
	struct kt_err why = {0};
	const char *name, *value;
	struct kt_obj obj;

	if (!kt_obj_object(parent, "headers", &obj))
		return;
	while (kt_obj_each(&obj, &name))
		if (kt_obj_str(&obj, name, &value) && lg_shape_add_header(shape, name, value, &why))
			kt_obj_fail(&obj, why.code == KT_ELIMIT ? NULL : name, why.code, "%s", why.text);
}

void lg_shape_read_fields(struct lg_shape *shape, struct kt_obj *obj)
{
	read_key(obj, shape);
	read_headers(obj, shape);
}

const char *lg_read_path(struct kt_obj *obj, const char *member, struct kw_arena *arena)
{
	const char *document = obj->doc->name, *slash = strrchr(document, '/'), *path = NULL;

	if (!kt_obj_str(obj, member, &path) || !slash || path[0] == '/')
		return path;
	path = kw_sprintf(arena, "%.*s/%s", (int)(slash - document), document, path);
	if (!path)
		kt_obj_fail(obj, member, KT_ENOMEM, "out of memory");
	return path;
}

void lg_shape_read(struct lg_shape *shape, struct kt_obj *obj, struct kw_arena *arena)
{
	struct lg_shape_files files = {0};
	struct kt_err why = {0};
	char text[500];

	lg_shape_read_fields(shape, obj);
	files.values = lg_read_path(obj, "payloadFile", arena);
	files.invalid = lg_read_path(obj, "invalidPayloadFile", arena);
	files.keys = lg_read_path(obj, "keyFile", arena);
	kt_obj_enum(obj, "payloadFormat", kp_sample_formats, &files.format);
	if (files.values && json_object_get(obj->json, "size"))
		kt_obj_fail(obj, "size", KT_EUSAGE, "cannot be combined with \"payloadFile\"");
	if (files.keys && json_object_get(obj->json, "key"))
		kt_obj_fail(obj, "key", KT_EUSAGE, "cannot be combined with \"keyFile\"");
	if (obj->err->code == 0 && lg_shape_load(shape, &files, arena, &why))
		kt_obj_fail(obj, NULL, why.code, "%s", kt_err_line(&why, text, sizeof text));
}
