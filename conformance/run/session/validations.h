/* A validation is a possible write: a broker may ignore validateOnly for one API, version or type of resource.
 *
 * So a validation of a resource that the run has not created is sent only after a trial (validation_trial.h). If the
 * broker ignores the flag, it is withheld. If the trial has no result, it counts as a write.
 *
 * One proof is kept for each API, version and type of resource, and its trial is made when a case first needs it. The
 * rule grids and `diff` ask for a proof first, and so can go on without one. */
#ifndef KASSAY_CONFORMANCE_VALIDATIONS_H
#define KASSAY_CONFORMANCE_VALIDATIONS_H

#include "conformance/run/session/guard.h"

/* The send guard's part. Withholds the request with an obstacle, or returns whether it may write. */
bool cf_validation_guard(struct cf_guard *guard, const struct cf_sent_request *request);
/* For verbs that validate values which must not be applied even to the run's own resources: what keeps them from
 * sending a request like `body`, in the newest version. The obstacle is CF_NO_OBSTACLE if nothing does. */
struct cf_sighting cf_validation_obstacle(struct cf_guard *guard, int api, json_t *body);
void cf_validation_note_response(struct cf_guard *guard, const struct cf_sent_request *request, json_t *response);
/* Before undo: notes whether a validation has moved a feature level. */
void cf_validation_check_levels(struct cf_undo *undo);

#endif
