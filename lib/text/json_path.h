/* Looks up a part of a JSON value by its path. */
#ifndef KASSAY_TEXT_JSON_PATH_H
#define KASSAY_TEXT_JSON_PATH_H

#include <jansson.h>

/* The value at a path like "topics[0].name" or "topics[name=t].partitions[0]", where [member=text] is the first element
 * whose member has this text or number; "" is json itself. NULL if there is none. Borrowed. */
json_t *kt_json_at(json_t *json, const char *path);

#endif
