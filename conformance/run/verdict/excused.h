/* Sets aside the part of a response that an obstacle accounts for, so that judge.c can compare the rest. */
#ifndef KASSAY_CONFORMANCE_EXCUSED_H
#define KASSAY_CONFORMANCE_EXCUSED_H

#include "conformance/suite/step.h"

/* Whether this error says that the broker has not served a resource: a retriable error or a denial. */
bool cf_is_obstacle_error(int error);
/* Returns a copy of a subject in which each resource with such an error fits any pattern, and so does each missing
 * response of a race. NULL if there is neither. */
json_t *cf_mark_undecided(json_t *subject, bool is_race);

/* Returns a copy of such a step's expanded alternatives that asks only for as much of the log as `subject` has. NULL if
 * it has no less than they ask for. */
json_t *cf_expect_prefixes(json_t *expected, json_t *subject);

#endif
