/* Looks up parts of a JSON value by their path; path.h has the syntax. */
#ifndef KASSAY_TEXT_JSON_PATH_H
#define KASSAY_TEXT_JSON_PATH_H

#include <jansson.h>

#include "lib/text/path.h"

/* The selectors of a path that leads to at most one value. */
enum { KT_PATH_SINGLE = KT_PATH_INDEX | KT_PATH_WHERE | KT_PATH_QUOTED };

/* The value at a path like "topics[0].name" or "topics[name=t].partitions[0]", where [member=text] is the first element
 * whose member has this text or number; "" is json itself. Borrowed. NULL if there is none, or if the path fails
 * kt_path_check() with KT_PATH_SINGLE. */
json_t *kt_json_at(json_t *json, const char *path);
/* A new array of all values other than null at a path like "topics.name". An array without a selector, or with [*],
 * stands for its elements, also at the end of the path. The array is empty if the path is invalid. */
json_t *kt_json_collect(json_t *json, const char *path);

#endif
