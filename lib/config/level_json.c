#include "lib/config/level_json.h"

#include <string.h>

#include "lib/config/levels.h"

int16_t fb_level_read(struct kt_obj *obj, const char *feature)
{
	const char *name = json_string_value(kt_obj_any(obj, "level"));
	int level = 0;

	kt_obj_need(obj, "level", NULL);
	if (!name || strcmp(feature, "metadata.version") != 0) {
		kt_obj_int(obj, "level", INT16_MIN, INT16_MAX, &level);
		return (int16_t)level;
	}
	if (fb_level_find(name) < 0)
		kt_obj_fail(obj, "level", KT_EUNKNOWN,
			    "there is no metadata.version %.60s; use a level such as 29, a name such as \"4.2-IV1\" "
			    "or a release such as \"4.2\"",
			    name);
	return fb_level_find(name);
}
