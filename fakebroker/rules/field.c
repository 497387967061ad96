#include "fakebroker/rules/field.h"

#include "fakebroker/request/respond.h"
#include "fakebroker/rules/glob.h"
#include "lib/text/path.h"
#include "lib/wire/fields.h"

/* ---- paths ---- */

/* Moves past "[N]", "[*]" or "[]", if that is next. */
static int32_t read_index(struct kt_path *path)
{
	struct kt_path_step step;

	if (*path->rest == '[' && kt_path_next(path, &step, NULL) > 0 && step.kind == KT_PATH_INDEX)
		return step.index;
	return FB_ALL_ELEMENTS;
}

int fb_field_resolve(struct fb_field *out, const struct kw_msg *msg, const char *path, const char **rest,
		     struct kt_err *err)
{
	struct kt_path cursor = kt_path_open(path, KT_PATH_INDEX | KT_PATH_ALL);
	const struct kw_struct *st = msg->root;

	out->depth = 0;
	if (kt_path_check(path, cursor.selectors, err))
		return KT_ESYNTAX;
	while (!rest || strcmp(cursor.rest + (*cursor.rest == '.'), "_taggedFields") != 0) {
		const struct kw_field *field;
		struct kt_path_step step;
		char name[80];

		kt_path_next(&cursor, &step, NULL);
		snprintf(name, sizeof name, "%.*s", (int)step.name_length, step.name ? step.name : "");
		field = kw_field_find(st, name);
		if (!field)
			return kw_field_unknown(st, name, err);
		out->steps[out->depth].field = field;
		out->steps[out->depth++].index = kw_field_is_array(field) ? read_index(&cursor) : FB_ALL_ELEMENTS;
		if (!*cursor.rest || (rest && field->type == KW_RECORDS))
			break;
		if (*cursor.rest != '.' || !field->sub || out->depth == FB_PATH_DEPTH)
			return kt_fail(err, KT_ESYNTAX, "invalid field path: \"%.60s\" cannot follow %s", cursor.rest,
				       name);
		st = field->sub;
	}
	if (rest)
		*rest = cursor.rest;
	return 0;
}

static const struct kw_field *last_field(const struct fb_field *f)
{
	return f->steps[f->depth - 1].field;
}

static bool exists_in(const struct fb_field *f, int version)
{
	for (int i = 0; i < f->depth; i++)
		if (!kw_field_exists(f->steps[i].field, version))
			return false;
	return true;
}

/* ---- values ---- */

/* A condition is on single values, so the last array of its path is entered too. */
static bool enters(const struct fb_field *f, int step, bool is_condition)
{
	return step + 1 < f->depth ||
	       (kw_field_is_array(last_field(f)) && (is_condition || f->steps[step].index != FB_ALL_ELEMENTS));
}

/* The values of a field that is entered, as an array. */
static struct kw_arr values_of(const struct kw_field *field, void *at)
{
	if (kw_field_is_array(field))
		return *(struct kw_arr *)at;
	if (kw_is_pointer(field))
		at = *(void **)at;
	return (struct kw_arr){at, at != NULL};
}

/* Has the codec read a message that holds nothing but the value. */
static int decode_value(struct fb_field *f, const struct kw_msg *msg, int version, json_t *value,
			struct kw_arena *arena, struct kt_err *err)
{
	bool is_condition = msg->kind == KW_REQUEST;
	json_t *json = json_incref(value);
	void *at;
	int rc;

	for (int i = f->depth - 1; i >= 0; i--) {
		bool wraps = kw_field_is_array(f->steps[i].field) && enters(f, i, is_condition);

		json = json_pack(wraps ? "{s:[o]}" : "{s:o}", f->steps[i].field->name, json);
	}
	rc = json ? kw_from_json(msg, version, json, arena, &at, err) : kt_fail(err, KT_ENOMEM, "out of memory");
	json_decref(json);
	for (int i = 0; rc == 0 && i < f->depth; i++) {
		at = kw_field_at(f->steps[i].field, at);
		if (enters(f, i, is_condition))
			at = values_of(f->steps[i].field, at).v;
		f->value = at;
	}
	return rc;
}

static void read_range(struct fb_field *f, struct kt_obj *obj, const char *path)
{
	struct kt_obj range;

	f->min = INT64_MIN;
	f->max = INT64_MAX;
	kt_obj_object(obj, path, &range);
	kt_obj_int64(&range, "min", INT64_MIN, INT64_MAX, &f->min);
	kt_obj_int64(&range, "max", f->min, INT64_MAX, &f->max);
	kt_obj_done(&range);
}

static int read_field(struct fb_field *f, struct kt_obj *obj, const char *path, const struct kw_msg *msg, int version,
		      struct kw_arena *arena, struct kt_err *err)
{
	json_t *value = json_object_get(obj->json, path);
	int type;

	if (fb_field_resolve(f, msg, path, NULL, err))
		return err->code;
	if (version < 0)
		for (version = msg->versions.max; version > 0 && !exists_in(f, version);)
			version--;
	if (!exists_in(f, version))
		return kt_fail(err, KT_EVERSION, "%s v%d does not have this field", msg->name, version);
	type = last_field(f)->type;
	if (msg->kind == KW_REQUEST && (type == KW_STRUCT || type == KW_RECORDS))
		return kt_fail(err, KT_ETYPE,
			       "is a structure or record set and cannot be compared; name a field inside it, or use "
			       "match.record to match records");
	if (msg->kind != KW_REQUEST || type < KW_INT8 || type > KW_INT64 || !json_is_object(value))
		return decode_value(f, msg, version, value, arena, err);
	read_range(f, obj, path);
	return 0;
}

struct fb_field *fb_fields_read(struct kt_obj *obj, const struct kw_msg *msg, int version, struct kw_arena *arena)
{
	struct fb_field *first = NULL, **tail = &first;
	const char *path;

	while (kt_obj_each(obj, &path)) {
		struct kt_err why = {0};

		*tail = kw_alloc(arena, sizeof **tail);
		if (!*tail) {
			kt_obj_fail(obj, path, KT_ENOMEM, "out of memory");
			break;
		}
		**tail = (struct fb_field){0};
		if (read_field(*tail, obj, path, msg, version, arena, &why))
			kt_obj_fail(obj, path, why.code, "%s", why.text);
		tail = &(*tail)->next;
	}
	if (!first)
		kt_obj_fail(obj, NULL, KT_ERANGE, "at least one field is expected");
	return first;
}

/* ---- conditions ---- */

static bool is_selected(const struct fb_field *f, int step, int32_t i)
{
	return f->steps[step].index == FB_ALL_ELEMENTS || f->steps[step].index == i;
}

static bool value_matches(const struct fb_field *f, const void *at, struct kw_arena *arena)
{
	const struct kw_field *field = last_field(f);
	const struct kw_bytes *bytes = at, *wanted = f->value;
	const struct kw_str *text = at, *pattern = f->value;

	if (!f->value)
		return kw_field_integer(field, at) >= f->min && kw_field_integer(field, at) <= f->max;
	if (field->type == KW_BYTES)
		return bytes->n == wanted->n && (bytes->n <= 0 || memcmp(bytes->p, wanted->p, (size_t)bytes->n) == 0);
	if (field->type != KW_STRING)
		return memcmp(at, f->value, kw_type_size(field)) == 0;
	if (text->n < 0 || pattern->n <= 0)
		return text->n == pattern->n;
	return fb_glob_matches(kw_strndup(arena, pattern->s, (size_t)pattern->n), *text);
}

static bool matches_below(const struct fb_field *f, int step, const void *at, struct kw_arena *arena)
{
	const struct kw_field *field;
	struct kw_arr values;

	if (step == f->depth)
		return value_matches(f, at, arena);
	field = f->steps[step].field;
	values = values_of(field, kw_field_at(field, at));
	for (int32_t i = 0; i < values.n; i++)
		if (is_selected(f, step, i) && matches_below(f, step + 1, kw_element_at(field, &values, i), arena))
			return true;
	return false;
}

bool fb_field_matches(const struct fb_field *field, struct fb_request *req)
{
	return req->body && exists_in(field, req->version) && matches_below(field, 0, req->body, &req->arena);
}

/* ---- assignments ---- */

struct assignment {
	const struct fb_field *f;
	struct fb_request *req;
	fb_target_test *test;
	const void *arg;
};

/* Like values_of(), but first copies what the field points to, which may be shared with a rule or a constant. */
static struct kw_arr own_values(const struct kw_field *field, void *at, struct kw_arena *arena)
{
	struct kw_arr values = values_of(field, at);
	void *copy;

	if (values.n <= 0 || values.v == at)
		return values;
	copy = kw_alloc(arena, (size_t)values.n * kw_type_size(field));
	if (!copy)
		return (struct kw_arr){0};
	*(void **)at = memcpy(copy, values.v, (size_t)values.n * kw_type_size(field));
	return (struct kw_arr){copy, values.n};
}

static bool set_below(const struct assignment *a, int step, void *parent, struct fb_target target)
{
	const struct kw_field *field = a->f->steps[step].field;
	void *at = kw_field_at(field, parent);
	struct kw_arr values;
	bool any = false;

	if (!a->test(a->req, &target, a->arg))
		return false;
	if (!enters(a->f, step, false)) {
		memcpy(at, a->f->value, kw_field_size(field));
		return true;
	}
	values = own_values(field, at, &a->req->arena);
	for (int32_t i = 0; i < values.n; i++) {
		void *element = kw_element_at(field, &values, i);

		if (!is_selected(a->f, step, i))
			continue;
		if (step + 1 < a->f->depth) {
			any |= set_below(a, step + 1, element, fb_target_enter(target, field->sub, element));
		} else {
			memcpy(element, a->f->value, kw_type_size(field));
			any = true;
		}
	}
	return any;
}

bool fb_field_set(const struct fb_field *field, struct fb_request *req, fb_target_test *test, const void *arg)
{
	const struct assignment a = {field, req, test, arg};

	return exists_in(field, fb_response_version(req)) && set_below(&a, 0, req->response, (struct fb_target){0});
}
