#include "loadgen/measure/added_headers.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

static void count_name(void *arg, struct kw_str name)
{
	struct lg_added_headers *added = arg;
	char text[LG_ADDED_NAME_SIZE] = "";
	int at = 0;

	for (int32_t i = 0; i < name.n && i < LG_ADDED_NAME_SIZE - 1; i++)
		text[i] = isascii(name.s[i]) && isprint(name.s[i]) ? name.s[i] : '?';
	while (at < added->n && at < LG_ADDED_NAMES && strcmp(added->v[at].name, text) != 0)
		at++;
	if (at == added->n)
		snprintf(added->v[added->n++].name, LG_ADDED_NAME_SIZE, "%s", at < LG_ADDED_NAMES ? text : "(other)");
	added->v[at].records++;
}

void lg_added_headers_count(struct lg_added_headers *added, const struct kw_record *record,
			    const struct lg_stamp *stamp)
{
	lg_record_each_added_header(record, stamp, count_name, added);
}

json_t *lg_added_headers_json(const struct lg_added_headers *added)
{
	json_t *object = json_object();

	for (int i = 0; i < added->n; i++)
		json_object_set_new(object, added->v[i].name, json_integer(added->v[i].records));
	return object;
}
