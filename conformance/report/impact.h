/* What one failure means for an application. It follows from the failure's kind, the condition of its case, the API
 * version, and what the witnesses have done. */
#ifndef KASSAY_CONFORMANCE_IMPACT_H
#define KASSAY_CONFORMANCE_IMPACT_H

#include "conformance/run/result/result.h"

/* Returns a new object for a row that failed: {"grade", "consequence", "when", "clients"}, and "unusedVersion" if none
 * of the newest clients would meet the failure. The result's workflows must have been judged. */
json_t *cf_row_impact(json_t *row, json_t *result);
/* Whether a workflow's witnesses have done their task with the request that has failed in a row, or without its API. */
bool cf_is_refuted(json_t *row, json_t *result, const char *workflow);
/* Returns a new array with the clients whose newest version of an API is older than `oldest`. */
json_t *cf_clients_before(const char *api, json_int_t oldest);
/* The name of a client that cannot connect, with its release if older ones may connect. */
const char *cf_locked_out_name(json_t *name);
/* Whether the failing step ran a real client. */
bool cf_row_is_client(json_t *row);
/* The name of that client. */
const char *cf_row_client_name(json_t *row);
/* The API of the failing step, or else its verb. */
const char *cf_row_api(json_t *row);
/* The same, unless the row is that of a basic which has stopped at another API. */
const char *cf_row_broken_api(json_t *row);
/* Returns those members of an impact or a cause as a new string: "CONSEQUENCE, WHEN (CLIENTS)". With
 * "whenVaries", the condition is given as an example. */
json_t *cf_impact_phrase(json_t *impact);

#endif
