/* No case fails for an API or a version that the broker does not list, but some clients do not go on without it. */
#ifndef KASSAY_CONFORMANCE_GAPS_H
#define KASSAY_CONFORMANCE_GAPS_H

#include <jansson.h>

#include "conformance/base/workflow.h"

/* Returns a new array with an impact (impact.h) for each such gap in a workflow. "lacks" names the API. `apis` are the
 * target's. */
json_t *cf_gaps_of(const struct cf_workflow *workflow, json_t *apis);

#endif
