/* Restore points: a value of the cluster that a request may change, with the requests that read and restore it.
 *
 * A point is JSON, because the undo journal stores it:
 *
 *	{"what": TEXT, "broker": ID, "read": {"api", "body"}, "path": PATH, "value": ..., "restore": {"api", "body"}}
 *
 * "value" is what the response to "read" had at "path" before, or null. Both requests go to that broker. */
#ifndef KASSAY_CONFORMANCE_RESTORE_POINTS_H
#define KASSAY_CONFORMANCE_RESTORE_POINTS_H

#include "conformance/run/session/state.h"

/* Returns a new point with the current value, or NULL with err. `body` is taken. */
json_t *cf_restore_point_new(const struct cf_target *target, const char *what, const char *broker, int read_api,
			     json_t *body, const char *path, struct kt_err *err);
/* Completes a point, and adds it to the run's undo and its journal. `body` is taken. */
void cf_restore_point_keep(struct cf_run *run, json_t *point, int restore_api, json_t *body);
/* Whether the value is still the same. False with err if it cannot be read. */
bool cf_restore_point_holds(const struct cf_target *target, json_t *point, struct kt_err *err);
/* Unless the point holds, sends its request and waits until it does. */
int cf_restore_point_restore(const struct cf_target *target, json_t *point, struct kt_err *err);

#endif
