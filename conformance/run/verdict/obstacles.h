/* Finds the obstacle that explains the result of a step. base/attempts.h says what follows from it. */
#ifndef KASSAY_CONFORMANCE_OBSTACLES_H
#define KASSAY_CONFORMANCE_OBSTACLES_H

#include "conformance/run/session/run.h"
#include "conformance/run/verdict/judge.h"

#define CF_QUOTA_REASON \
	"a broker quota throttled the request and may have caused the failure, so the case is inconclusive"

/* These set j->obstacle and j->excuse, or leave them empty. */

/* For one try of a step; `out` is the outcome of its verb. */
void cf_explain_step(const struct cf_run *run, const struct cf_step *step, const struct cf_outcome *out,
		     struct cf_judgement *j);
/* For a step that has still failed after its wait. It may send requests. */
void cf_explain_failure(struct cf_run *run, struct cf_judgement *j);
/* For a case whose topics could not be created. */
void cf_explain_set_up(const struct cf_run *run, struct cf_judgement *j);

/* Gives an obstacle a reason of its own, in place of the step's, and returns it. */
enum cf_obstacle cf_because(struct cf_judgement *j, enum cf_obstacle obstacle, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* Whether a quota has rejected this request, or has emptied its response. `evidence` is that of an outcome. */
bool cf_is_throttled(json_t *evidence);

#endif
