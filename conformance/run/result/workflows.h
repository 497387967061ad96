/* How much of each workflow a run has tested. report/grades.h judges it. */
#ifndef KASSAY_CONFORMANCE_WORKFLOWS_H
#define KASSAY_CONFORMANCE_WORKFLOWS_H

#include "conformance/run/result/result.h"

/* Returns the "workflows" of a result that has "target" and "cases": a new array of {"name", "ability", "cases",
 * "failed", "coverage", "witnesses"}. The suite says which core cases exist. Workflows named in `required`, an array,
 * get "required": true. */
json_t *cf_workflows_cover(json_t *result, const struct cf_suite *suite, json_t *required);

/* Whether a row's failure breaks its workflow. A failure that only --strict reports does not. */
bool cf_row_breaks_workflow(json_t *row);

/* The reason of a row that was not judged, for a summary. The row's own reason has the probe's evidence. */
const char *cf_row_why_untested(json_t *row);

/* An option's callback: appends the comma-separated workflow names to the array *arg, which may be NULL at first. */
int cf_workflows_parse(void *arg, const char *value, struct kt_err *err);

#endif
