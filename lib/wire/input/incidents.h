/* The incident files that come with the kit. */
#ifndef KASSAY_WIRE_INPUT_INCIDENTS_H
#define KASSAY_WIRE_INPUT_INCIDENTS_H

#include <jansson.h>
#include <limits.h>

#include "lib/text/err.h"

/* For both functions, `data` is the kit's data directory. NULL means $KASSAY_DATA, or the one beside the program. */

/* A new array of {"id", "name", "served", "title"}; served is "yes" if fakebroker can serve the incident. */
json_t *kw_incidents_list(const char *data);
/* Finds an incident by id or name. KT_EUNKNOWN, with the nearest name. */
int kw_incident_find(const char *data, const char *name, char path[PATH_MAX], struct kt_err *err);

#endif
