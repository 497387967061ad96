/* No case fails for an API or a version that the broker does not list, but some clients do not go on without it. Such
 * a gap gets a row of its own, setup.offered.WORKFLOW.API, so that a baseline or a profile can cover it. */
#ifndef KASSAY_CONFORMANCE_GAPS_H
#define KASSAY_CONFORMANCE_GAPS_H

#include <jansson.h>

#define CF_GAP_PREFIX "setup.offered."

/* Returns a new array with a row for each gap in a workflow that the broker offers, and of which `rows` have judged a
 * case. `apis` are the target's. The rows have a kind (cf_kind_is_gap()), but no verdict yet. */
json_t *cf_gap_rows(json_t *rows, json_t *apis);

#endif
