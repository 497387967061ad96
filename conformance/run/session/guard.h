/* The send guard, which keeps a request from changing what its run does not own.
 *
 * It decodes each frame after all edits. Unless the target allows cluster-wide changes, it blocks writes to anything
 * outside the session's own names, and ids that may belong to another client (base/ids.h). At every level of
 * permission, it withholds requests that could make the broker apply a validation (validations.h) or log a secret
 * (broker_configs.h). A permitted write is recorded for undo before it is sent. */
#ifndef KASSAY_CONFORMANCE_SESSION_GUARD_H
#define KASSAY_CONFORMANCE_SESSION_GUARD_H

#include "conformance/run/session/undo.h"

struct cf_guard {
	struct cf_session *session;
	struct cf_undo *undo;
	bool keeps_to_own_names;   /* other cases run meanwhile, and rely on that (suite/footprint.h) */
	bool reports_effects;	   /* a change that never shows in a trial of validateOnly is a violation */
	json_t *sensitive_configs; /* broker resource name -> a sensitive config that it had at first, or "" */
};

void cf_guard_init(struct cf_guard *guard, struct cf_undo *undo);
void cf_guard_fini(struct cf_guard *guard);
/* Checks link->request before it is sent. KT_EUSAGE if it is blocked; the step has then met an obstacle. */
int cf_guard_request(struct cf_guard *guard, const struct cf_link *link, struct kt_err *err);
/* The same for what the current step may change through the fakebroker's control API. `args` are expanded. */
int cf_guard_step(struct cf_session *session, json_t *args, struct kt_err *err);
/* Replaces the ids in a recorded frame, which lacks its size field, with ids that the guard permits. */
void cf_guard_adapt(struct cf_session *session, uint8_t *frame, size_t size);

#endif
