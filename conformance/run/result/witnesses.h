/* The tasks of real clients. Each is a case of the family "client", and a result lists them as "witnesses". */
#ifndef KASSAY_CONFORMANCE_RESULT_WITNESSES_H
#define KASSAY_CONFORMANCE_RESULT_WITNESSES_H

#include "conformance/run/result/result.h"

enum cf_witness_state {
	CF_WITNESS_DONE,
	CF_WITNESS_FAILED,
	CF_WITNESS_UNSUPPORTED, /* the broker or the client lacks what the task needs */
	CF_WITNESS_OPEN,	/* it was skipped, denied or inconclusive, or failed in its set-up */
};

/* The values of a witness's "task". */
extern const char *const cf_witness_states[CF_WITNESS_OPEN + 1];

/* Returns CF_WITNESS_OPEN for an unknown word. */
enum cf_witness_state cf_witness_state_find(const char *word);

/* The report of the client that a row has run (client/child.h), or NULL. */
json_t *cf_row_client_report(json_t *row);
/* Whether the client of a row or a view has failed its task, and not only a step that prepares it. */
bool cf_row_fails_task(json_t *row);

/* Returns a new array for the rows of one workflow, by id: {"case", "name", "client", "task", "reason", "release",
 * "outdated", "versions"} for each task. The last three are missing if the client did not start. */
json_t *cf_witnesses_among(json_t *rows, bool has_java);

#endif
