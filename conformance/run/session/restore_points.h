/* Restore points: a value of the cluster that a request may change, with the requests that read and restore it. They
 * are the only undo of configs, quotas and feature levels.
 *
 * A point is JSON, because the undo journal stores it:
 *
 *	{"what": TEXT, "broker": ID, "read": {"api", "body"}, "path": PATH, "value": ..., "restore": {"api", "body"}}
 *
 * "value" is what the response to "read" had at "path" before, or null. Both requests go to that broker. A point for a
 * change that a case makes on purpose also has "change"; any other guards a validation. */
#ifndef KASSAY_CONFORMANCE_RESTORE_POINTS_H
#define KASSAY_CONFORMANCE_RESTORE_POINTS_H

#include "conformance/run/session/undo.h"

/* The values of "change". */
#define CF_CONFIG_CHANGE "config"
#define CF_LEVEL_CHANGE "feature"
#define CF_VALIDATION ""
/* How the "what" of a config begins. */
#define CF_CONFIG_WHAT "the config "

/* Returns a new point with the current value, or NULL with err. `body` is taken. */
json_t *cf_restore_point_new(const struct cf_target *target, const char *what, const char *broker, int read_api,
			     json_t *body, const char *path, struct kt_err *err);
/* The same for the finalized level of a feature. */
json_t *cf_feature_point_new(const struct cf_target *target, const char *feature, const char *broker,
			     struct kt_err *err);
/* Completes a point. `body` is taken. */
void cf_restore_point_set_request(json_t *point, int restore_api, json_t *body);

/* These return a new, complete point for a change. `value` is null if the config is not set on that resource; the
 * point's "path" is then the config's name. */
json_t *cf_config_point(const char *resource, const char *name, json_t *value);
json_t *cf_level_point(const struct cf_target *target, int level);
/* Returns a new body of UpdateFeatures that moves a feature from one level to another. */
json_t *cf_level_request(const char *feature, int from, int to);

bool cf_is_point_for(json_t *point, const char *change);
bool cf_is_feature_point(json_t *point);
/* The index of the undo's point for this kind of change, and with this "what" unless that is NULL; or the number of its
 * points. */
size_t cf_restore_point_find(const struct cf_undo *undo, const char *change, const char *what);
bool cf_has_level_point(const struct cf_undo *undo);

/* Whether the value is still the same. False with err if it cannot be read. */
bool cf_restore_point_holds(const struct cf_target *target, json_t *point, struct kt_err *err);
/* Sends the point's request if it may be needed, and waits until the point holds. */
int cf_restore_point_restore(const struct cf_target *target, json_t *point, struct kt_err *err);

#endif
