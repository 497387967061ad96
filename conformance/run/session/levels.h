/* Reads, moves and restores the level of metadata.version, and waits for updates of any feature. */
#ifndef KASSAY_CONFORMANCE_SESSION_LEVELS_H
#define KASSAY_CONFORMANCE_SESSION_LEVELS_H

#include "conformance/run/session/undo.h"

/* The finalized level as one node shows it; -1 if it shows none. */
int cf_level_at(struct cf_link *link);
/* Waits until the broker and the controller show the level. */
int cf_level_await(struct cf_session *session, int level, struct kt_err *err);
/* Moves to the level, and waits until they show it. */
int cf_level_move(struct cf_undo *undo, int level, struct kt_err *err);
/* Returns the part of an UpdateFeatures response that has the result of its only update. Up to version 1, errors are
 * per feature. Borrowed. */
json_t *cf_features_told(json_t *answer);

/* Gives metadata.version a restore point before a request may change it, or else blocks the step. */
void cf_level_save(struct cf_undo *undo, const struct cf_sent_request *request);
/* A broker learns of a new level after the controller. Waits until the broker with this id shows the result of the
 * session's updates, and fails if it does not. */
int cf_levels_await_updates(struct cf_undo *undo, const char *broker, struct kt_err *err);
/* The same before the restore points of features are compared, if there are any. */
int cf_levels_confirm(struct cf_undo *undo, struct kt_err *err);
/* Returns to the saved level, if there is one. A broker that shows that update has applied the earlier ones, so they
 * count as confirmed, unless the points of validations were compared without them. */
int cf_level_restore(struct cf_undo *undo, struct kt_err *err);

#endif
