/* The responses of a read-only schema registry that has the schemas of a folder. */
#ifndef KASSAY_PAYLOAD_REGISTRY_PAGES_H
#define KASSAY_PAYLOAD_REGISTRY_PAGES_H

#include "lib/payload/folder.h"

/* Adds the schemas of a topic to `pages`, an object. An id that already has another schema keeps it, with KT_EUSAGE. */
int kp_pages_add(json_t *pages, const struct kp_folder *folder, const char *topic, struct kt_err *err);
/* A copy of the response to a path such as "schemas/ids/1", or NULL. `pages` may be NULL. With `serialized`, a Protobuf
 * schema is a descriptor in base64. */
json_t *kp_pages_get(const json_t *pages, const char *path, bool serialized);

#endif
