#include "loadgen/cli/options.h"

#include <string.h>

#include "lib/client/http.h"
#include "lib/text/number.h"
#include "lib/text/textfile.h"

static int set_key(struct lg_shape *shape, const char *key, struct kt_err *err)
{
	shape->own_keys.n = 0;
	if (strcmp(key, "none") == 0)
		shape->key_mode = LG_KEY_NONE;
	else if (strcmp(key, "sequence") == 0)
		shape->key_mode = LG_KEY_SEQUENCE;
	else if (kt_parse_int(key, 1, INT32_MAX, &shape->keys, NULL) == 0)
		shape->key_mode = LG_KEY_COUNT;
	else
		return kt_fail(err, KT_EUSAGE,
			       "--key: must be \"none\", \"sequence\" or the number of distinct keys, not \"%s\"", key);
	return 0;
}

int lg_record_options_apply(const struct lg_record_options *given, struct lg_shape *shape, struct kw_arena *arena,
			    struct kt_err *err)
{
	if (given->key && given->files.keys)
		return kt_fail(err, KT_EUSAGE, "--key cannot be combined with --key-file");
	if (given->key && set_key(shape, given->key, err))
		return err->code;
	for (size_t i = 0; i < given->headers.n; i++) {
		struct lg_property header;

		if (lg_property_cut(arena, given->headers.v[i], &header, err) ||
		    lg_shape_add_header(shape, header.name, header.value, err)) {
			snprintf(err->path, sizeof err->path, "--header");
			return err->code;
		}
	}
	return lg_shape_load(shape, &given->files, arena, err);
}

int lg_allow_errors(struct lg_allowed *allowed, const char *list, struct kt_err *err)
{
	while (list) {
		size_t length = strcspn(list, ",");
		char name[100];

		snprintf(name, sizeof name, "%.*s", (int)length, list);
		if (lg_allowed_add(allowed, kt_trim(name), err))
			return err->code;
		list = list[length] ? list + length + 1 : NULL;
	}
	return 0;
}

int lg_option_worker(void *arg, const char *value, struct kt_err *err)
{
	return lg_worker_parse(arg, value, err);
}

int lg_option_start_at(void *arg, const char *value, struct kt_err *err)
{
	return lg_start_time_parse(value, arg, err);
}

int lg_option_control_token(void *arg, const char *value, struct kt_err *err)
{
	(void)arg;
	(void)err;
	kc_http_set_token(value);
	return 0;
}
