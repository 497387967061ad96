/* A witness is a case of the family "client": a real client begins with the ordinary task of the case's workflow. */
#ifndef KASSAY_CONFORMANCE_RESULT_WITNESSES_H
#define KASSAY_CONFORMANCE_RESULT_WITNESSES_H

#include "conformance/run/result/result.h"

#define CF_WITNESS_FAMILY "client"

/* What became of a witness's task. */
#define CF_TASK_DONE "done"
#define CF_TASK_FAILED "failed"
#define CF_TASK_OPEN "open" /* the client could not begin it, or the attempts disagree */

/* The report of the client that a row has run (client/child.h), or NULL. */
json_t *cf_row_client_report(json_t *row);
/* Whether a row or a view is that of a witness which has failed its own task. */
bool cf_row_fails_task(json_t *row);

/* Returns a new array for the rows of one workflow, by id: {"case", "task", "client", "release", "versions"} for each
 * witness that was to run. The last three are missing if its case ended before the client started. */
json_t *cf_witnesses_among(json_t *rows);

#endif
