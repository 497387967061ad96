/* A feature's level in JSON. */
#ifndef KASSAY_CONFIG_LEVEL_JSON_H
#define KASSAY_CONFIG_LEVEL_JSON_H

#include "lib/text/json.h"

/* Reads the required member "level": a number or, for metadata.version, any text that fb_level_find() knows. Errors are
 * in obj. */
int16_t fb_level_read(struct kt_obj *obj, const char *feature);

#endif
