/* What one failure means for an application. It follows from the failure's kind, the condition of its case, and the API
 * version. */
#ifndef KASSAY_CONFORMANCE_IMPACT_H
#define KASSAY_CONFORMANCE_IMPACT_H

#include "conformance/run/result.h"

/* Returns a new object for a row that failed: {"grade", "consequence", "when", "clients"}, and "unusedVersion" if no
 * current client would meet the failure. `apis` are the target's. */
json_t *cf_row_impact(json_t *row, json_t *apis);
/* The API of the failing step, or else its verb. */
const char *cf_row_api(json_t *row);
/* Returns those members of an impact or a cause as a new string: "CONSEQUENCE, WHEN (CLIENTS)". */
json_t *cf_impact_phrase(json_t *impact);

#endif
