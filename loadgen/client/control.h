/* A fakebroker's control API. */
#ifndef KASSAY_LOADGEN_CONTROL_H
#define KASSAY_LOADGEN_CONTROL_H

#include <jansson.h>

#include "lib/client/login.h"

/* Reads the API's URL from the broker config kit.control.url. KT_EVERSION if the cluster has none. */
int lg_control_find(const char *bootstrap, const struct kc_login *login, struct kw_arena *arena, const char **url,
		    struct kt_err *err);
/* Returns the response as a new reference, or NULL. body may be NULL. Any status but 200 is KT_EPEER. */
json_t *lg_control_call(const char *control, const char *method, const char *path, const json_t *body,
			struct kt_err *err);

#endif
